# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the egress filter on instances that configure themselves, from monitor mode to its removal."""

from __future__ import annotations

import pytest

from tests.support.e2e.egress_sites import RESET, Connections, attempt, sites
from tests.support.netns.egress_cases import REACHED, REFUSED, curl
from tests.support.terraform.cluster import cluster_on_lab
from tests.support.terraform.tofu import Failed

pytestmark = pytest.mark.usefixtures("installed")
ALLOWED, FORBIDDEN = "api.example", "neighbor.example"  # at the same address
# Close to the limit, and larger than user data or a command-line argument can be.
MANY_NAMES = 'flatten([for domain in range(99) : formatlist("host%d.domain%d.example", range(100), domain)])'
LEFTOVERS = "{ nft list ruleset; ls /etc/evernat /etc/systemd/system /run /var/lib /var/lib/private; } | grep egress"


def enforcing(more):
    """Return settings that enforce the pasted list and the entries of an HCL expression."""
    return {"router_egress": {"mode": "enforce", "allow": f"${{concat(local.router_egress.allow, {more})}}"}}


def outcomes(lab):
    return [attempt(lab, curl(f"https://{name}")) for name in (ALLOWED, FORBIDDEN)]


def test_allowed_connections_survive_from_monitoring_to_removal(tmp_path):
    with (
        cluster_on_lab("tfegress", tmp_path, zones=2) as cluster,
        sites(cluster.lab),
        Connections(cluster.lab, ALLOWED) as allowed,
        Connections(cluster.lab, FORBIDDEN) as forbidden,
    ):
        lab = cluster.lab

        print("Monitor, and paste the generated list.")
        zones = {"a": cluster.zone(0), "b": cluster.zone(1)}
        cluster.apply(zones=zones, settings={"router_egress": {"mode": "monitor"}})
        instances = cluster.instances()
        allowed.open(4)
        assert attempt(lab, curl(f"https://{ALLOWED}")) == REACHED  # adds the clients' DNS server

        def generated():
            return cluster.run(instances["nat-a"], "evernat", "egress", "list", "--hcl", check=False)

        cluster.wait_until("the list is complete", lambda: all(each in generated() for each in (ALLOWED, "udp/53")))
        (cluster.tofu.folder / "pasted.tf").write_text(f"locals {{\n{generated()}}}\n")
        forbidden.open(4)

        print("A bad entry never reaches the instances.")
        before = cluster.objects("pair.json")
        cluster.set(settings=enforcing('["a*.example"]'))
        with pytest.raises(Failed, match=r'"a\*\.example"'):
            cluster.tofu.apply()
        assert cluster.objects("pair.json") == before

        print("Enforce.")
        cluster.apply(settings=enforcing(MANY_NAMES))
        assert cluster.instances() == instances
        assert outcomes(lab) == [REACHED, REFUSED]
        assert forbidden.finish() == {RESET: 4}

        print("Replace the standby while no mirror can be reached, and switch over to it.")
        cluster.wait_mirror_saved()
        lab.has_mirrors = False
        lab.ec2.terminate_instances(InstanceIds=[instances["nat-b"]])
        cluster.wait_in_service(without=[instances["nat-b"]])
        cluster.run(instances["nat-a"], "evernat", "move", "nat-b", "--service", "nat-a", timeout=300)
        assert outcomes(lab) == [REACHED, REFUSED]

        print("Remove the setting.")
        cluster.apply(settings=None)
        assert outcomes(lab) == [REACHED, REACHED]
        for instance in cluster.instances().values():
            assert cluster.run(instance, "sh", "-c", LEFTOVERS, check=False) == ""

        print("Enforce without monitoring first, while clients connect.")
        with allowed.opening(interval=2.0):
            cluster.apply(settings=enforcing("[]"))
        assert outcomes(lab) == [REACHED, REFUSED]
        assert allowed.finish().keys() == {REACHED}
