# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measure the memory of tools/assess.py for 20 and for 200 NAT gateways, each with 14 days of metrics.

Each account is read in a process of its own, from stand-ins for boto3's clients, which pass over botocore's parsing.
"""

from __future__ import annotations

import argparse
import re
import subprocess
import sys
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path
from types import SimpleNamespace
from typing import Any

GATEWAYS = (20, 200)
ZONES = "ab"  # each VPC has a gateway in both
MOST_GROWTH = 2.0
Json = dict[str, Any]


class Clients:
    """EC2 and CloudWatch."""

    meta = SimpleNamespace(region_name="eu-west-1")

    def __init__(self, gateways: int) -> None:
        self._page: dict[str, list[Json]] = {"NatGateways": [], "Subnets": [], "RouteTables": []}
        created = datetime.now(UTC) - timedelta(days=100)
        for number in range(gateways):
            vpc, zone = divmod(number, len(ZONES))
            subnet = {"VpcId": f"vpc-{vpc}", "SubnetId": f"subnet-{number}", "AvailabilityZone": ZONES[zone]}
            gateway = {"NatGatewayId": f"nat-{number}", "State": "available", "CreateTime": created}
            table = {"RouteTableId": f"rtb-{number}", "Routes": [{"DestinationCidrBlock": "0.0.0.0/0", **gateway}]}
            self._page["Subnets"].append(subnet)
            self._page["NatGateways"].append({**subnet, **gateway})
            self._page["RouteTables"].append({**subnet, **table, "Associations": [subnet]})

    def get_paginator(self, call: str) -> Any:
        return SimpleNamespace(paginate=partial(self._pages, call))

    def describe_account_attributes(self, **_options: Any) -> Json:
        return {}

    describe_addresses = describe_account_attributes

    def _pages(self, call: str, **options: Any) -> Iterator[Json]:
        if call != "get_metric_data":
            yield self._page
            return
        start, minute = options["StartTime"], timedelta(minutes=1)
        times = [start + number * minute for number in range((options["EndTime"] - start) // minute)]
        is_volume = options["MetricDataQueries"][0]["MetricStat"]["Metric"]["MetricName"].startswith("Bytes")
        values = [(1e8 if is_volume else 1e3) + number for number in range(len(times))]
        yield {"MetricDataResults": [{"Timestamps": times, "Values": values}]}


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.set_defaults(runs=1)


def run(options: argparse.Namespace) -> dict[str, Any]:
    mebibytes = {}
    for gateways in GATEWAYS:
        command = [sys.executable, "-m", __name__, str(gateways)]
        mebibytes[gateways] = max(float(subprocess.check_output(command, timeout=900)) for _ in range(options.runs))
        print(f"{gateways} gateways: {mebibytes[gateways]:.0f} MiB")
    growth = mebibytes[GATEWAYS[-1]] / mebibytes[GATEWAYS[0]]
    failures = [f"the memory grows by a factor of {growth:.1f}"] if growth > MOST_GROWTH else []
    return {"mebibytes": mebibytes, "failures": failures}


def _peak_memory(gateways: int) -> float:
    from tools import assess

    clients = Clients(gateways)
    savings = sum("Saving" in line for line in assess.format_lines(assess.Account(clients, clients), [], "terraform"))
    if savings * len(ZONES) != gateways:
        raise RuntimeError(f"the assessment found a saving in only {savings} VPCs")
    # getrusage would report the larger peak of the process that has started this one.
    [kibibytes] = re.findall(r"VmHWM:\s+(\d+)", Path("/proc/self/status").read_text())
    return int(kibibytes) / 1024


if __name__ == "__main__":
    print(_peak_memory(int(sys.argv[1])))
