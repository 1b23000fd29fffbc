# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Time the Terraform module on a lab: from `apply` to a working NAT, and from instance termination to full recovery.

Each run creates a cluster with a floating ENI on a new lab, and terminates its active instance under traffic.
"""

from __future__ import annotations

import argparse
import os
import sys
import tempfile
import time
from pathlib import Path

from lab.benchmark import calls
from lab.benchmark.results import summary
from lab.lab import Delays
from tests.support.terraform.cluster import Clients, cluster_on_lab, dead_connections


def measure(cluster):
    """Return the seconds of one run."""
    lab, mark, began = cluster.lab, cluster.lab.aws.calls.mark(), time.monotonic()
    cluster.tofu.apply()
    applied = time.monotonic()
    [routed] = [call.monotonic for call in lab.aws.calls.mutating(mark) if call.action == "CreateRoute"]
    with Clients(lab) as clients:
        clients.add("client")
        lost, terminated = cluster.holder, time.monotonic()
        lab.ec2.terminate_instances(InstanceIds=[lost])
        cluster.wait_in_service(without=[lost])
        whole = time.monotonic()
        died = dead_connections(clients.stop())
    if died:
        sys.exit(f"connections died: {died}")
    return {"apply to route": routed - began, "apply to its end": applied - began, "replacement": whole - terminated}


def count_calls():
    with tempfile.TemporaryDirectory() as folder, cluster_on_lab("tfcalls", Path(folder)) as cluster:
        cluster.set(zones={"a": cluster.zone(0)}, failover="elastic_ip")
        cluster.tofu.apply()
        failures = calls.count(cluster.lab)["failures"]
    if failures:
        sys.exit("\n".join(failures))


def main():
    parser = argparse.ArgumentParser(prog="tests/e2e/terraform/bench", description=__doc__)
    parser.add_argument("--runs", type=int, default=5, metavar="N", help="default: %(default)s")
    parser.add_argument(
        "--calls", action="store_true", help="instead, count the AWS calls of a settled single-AZ Elastic IP cluster"
    )
    options, runs = parser.parse_args(), []
    if options.calls:
        count_calls()
        return
    print(f"Injected delays: {Delays()}, Auto Scaling {Delays().scaling:g} s")
    for _number in range(options.runs):
        with tempfile.TemporaryDirectory() as folder, cluster_on_lab("tfbench", Path(folder)) as cluster:
            cluster.set(zones={"a": cluster.zone(0)})
            runs.append(measure(cluster))
        print({name: round(seconds) for name, seconds in runs[-1].items()}, f"load {os.getloadavg()[1]:.1f}")
    for name in runs[0] if runs else ():
        print(name, {key: round(value) for key, value in summary([run[name] for run in runs]).items()})


if __name__ == "__main__":
    main()
