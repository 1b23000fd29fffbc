# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The conditions that count as a problem. test_catalog_fixes.py checks that the fixes are safe."""

from __future__ import annotations

from typing import Any

import pytest

from evernat.cli import status
from evernat.health import catalog, outage, takeover, troubles
from evernat.pacemaker.cluster import Step
from tests.support.node.recorded import NOW, changed, seen_in_zones

UNBARRED = {"attributes": {"barred": "0"}}
NOBODY = {"holder": "", "takers": {}}
STANDBY = {"standby": True}
NO_TAKER = {"takers": {"nat-b": False}}
CHECK, ACL = "cut-off: the source/dest check is on", "cut-off: the network ACL acl-1 lets nothing in"


@pytest.mark.parametrize(
    ("facts", "told"),
    [
        ({}, []),
        ({"b": UNBARRED}, ["unguarded nat-b"]),
        ({"b": UNBARRED, "pair": {"since": NOW - 1}}, []),  # it has just moved
        ({"b": UNBARRED, "pair": {"step": Step("start", "nat-b", NOW)}}, []),
        ({"b": UNBARRED, "pair": {"since": NOW - 10}}, ["unguarded nat-b"]),
        ({"b": {"attributes": {"barred": "1", "path": "0"}}}, ["path nat-b"]),
        ({"check_error": "no answer"}, ["unprepared nat-a"]),
        ({"pair": NO_TAKER, "b": {"is_given_up": True}}, ["failed nat-b"]),
        ({"pair": NO_TAKER, "b": UNBARRED}, ["unguarded nat-b", "unready nat-b"]),
        ({"here": "nat-b", "ec2": ["it refuses"]}, ["ec2 nat-b"]),
        ({"b": {**UNBARRED, "online": False}}, ["host-lost nat-b"]),
        ({"b": {**UNBARRED, "leaves": True}}, ["host-lost nat-b"]),
        ({"b": {"monitor_message": "so", "online": False}}, ["host-lost nat-b"]),
        ({"a": {"monitor_message": "so"}}, []),  # this host knows better by itself
        ({"b": {"is_given_up": True}}, ["failed nat-b"]),
        ({"a": {"attributes": {"barred": "0", "replica": "0"}}}, []),  # it serves, so it has all connections
        ({"pair": {"takers": {"nat-b": False}}}, ["unready nat-b"]),
        ({"pair": {"takers": {"nat-b": False}, "is_maintained": True}}, ["maintenance "]),
        ({"here": "nat-b", "not_forwarding": ["so", "do"]}, []),
        ({"pair": {**NOBODY, "step": Step("stop", "nat-a", NOW)}}, []),  # a stop serves until the interface leaves
        ({"pair": {**NOBODY, "step": Step("start", "nat-a", NOW)}}, ["unserved "]),
        ({"here": "nat-b", "pair": NOBODY, "barred_code": "", "b": {"attributes": {"replica": "0"}}}, ["unserved "]),
        ({"a": STANDBY, "b": STANDBY}, ["host-standby nat-a", "host-standby nat-b"]),
        ({"pair": {"banned": {"nat-a": "my-own", "nat-b": "my-other"}}}, ["by-hand nat-a", "by-hand nat-b"]),
        ({"pair": {"preferred": ["nat-a", "nat-b"]}}, ["by-hand nat-a", "by-hand nat-b"]),
        ({"pair": {"fencing": ["nat-a", "nat-b"]}}, ["fencing nat-a", "fencing nat-b"]),
        ({"b": {"monitor_message": "so"}}, ["elsewhere nat-b"]),
        ({"clock": ["10 min behind"]}, ["clock nat-a"]),
        ({"fast_path": "it lost packets"}, ["fast-path nat-a"]),
        ({"here": "nat-b", "barred": 0, "barred_code": "released"}, []),
    ],
)
def test_states_that_are_problems(facts: dict[str, Any], told: list[str]) -> None:
    assert [f"{each.kind} {each.host}" for each in troubles.find_all([changed(**facts)])] == told
    assert [f"{each.kind} {each.host}" for each in troubles.find(changed(**facts))] == told


def test_each_problem_of_all_egress_ips_is_listed_with_the_worst_first() -> None:
    first, second = seen_in_zones("nat-a")
    first.drift, second.drift = ["a security group is missing"], ["a route table is missing", CHECK]
    told = [(each.kind, each.service) for each in troubles.find_all([first, second])]
    assert told == [("cut-off", "nat-b"), ("drift", "nat-a"), ("drift", "nat-b")]


def test_without_pacemaker_a_node_still_reports_its_own_problems() -> None:
    found = changed(faults=["link ens6 is down"], watcher="it hangs", no_replication="it does not run")
    found.cluster = None
    assert [each.kind for each in troubles.find(found)] == ["broken", "watcher", "no-cluster"]


@pytest.mark.parametrize(
    ("facts", "words"),
    [
        ({"b": UNBARRED}, "it would take the floating ENI from nat-a, which is active"),
        ({"a": {"attributes": {"barred": "1"}}}, "the cluster may take the floating ENI from it"),
        ({"b": {"leaves": True}}, "nat-b is shutting down"),
        (
            {"b": {"is_given_up": True}},
            "nat-b failed too often; for now, Pacemaker does not start the floating ENI there",
        ),
        ({"pair": NO_TAKER}, "Pacemaker would not start the floating ENI there"),
        ({"b": {"leaves": True, "joins": True, "online": False}}, "nat-b is not in the cluster"),
        ({"b": {"online": False}}, "nat-b is not in the cluster: no standby could take over the floating ENI"),
        ({"b": {"joins": True, "online": False}}, "nat-b is joining the cluster: it could not take over yet"),
        ({"pair": {"is_maintained": True}}, "maintenance mode: the standby would not take over"),
        ({"b": STANDBY}, "nat-b is in Pacemaker's standby mode: it would not take over"),
        ({"fast_path": "it lost packets"}, "nat-a: it lost packets"),
        ({"b": {"watches": False}}, "no watcher runs on nat-b: it would not take over"),
        ({"b": {"attributes": {"barred": "1", "replica": "0"}}}, "some connections: a failover would lose them"),
    ],
)
def test_the_text_of_a_problem(facts: dict[str, Any], words: str) -> None:
    assert words in troubles.find(changed(**facts))[0].text


@pytest.mark.parametrize(
    ("facts", "text"),
    [
        ({"a": {"leaves": True}}, "nat-a is shutting down"),  # it serves, and nat-b will take over
        ({"b": {"failed": "start eni: no link came"}}, "an operation failed on nat-b: start eni: no link came"),
    ],
)
def test_a_trouble_claims_no_harm_that_it_does_not_do(facts: dict[str, Any], text: str) -> None:
    assert [each.text for each in troubles.find(changed(**facts))] == [text]


@pytest.mark.parametrize(
    ("facts", "waits"),
    [
        ({"b": {"joined": NOW - 1, "watches": False}}, True),
        ({"b": {"joined": NOW - 3600, "watches": False}}, False),
        ({"b": {"joined": NOW - 1, **STANDBY}}, False),
        ({"b": {"joined": NOW - 1, "online": False}}, False),
        ({"b": {"joined": NOW - 1, "leaves": True}}, False),
        ({"here": "nat-b", "uptime": 5.0, "barred_code": "", "pair": {**NOBODY, "is_quorate": False}}, True),
        ({"uptime": 5.0, "b": STANDBY}, False),
        ({"b": {"joined": NOW - 1, **UNBARRED}}, True),
        ({"b": {"joined": NOW - 1}, "pair": NO_TAKER}, True),
        ({"b": {"joined": None, "watches": False}}, False),
    ],
)
def test_waiting_is_advised_only_for_transient_problems(facts: dict[str, Any], waits: bool) -> None:
    assert troubles.find(changed(**facts))[0].remedy.startswith("wait") == waits


@pytest.mark.parametrize(
    ("facts", "role"), [({"leaves": True}, "is shutting down"), ({"online": False}, "could NOT take over {}")]
)
def test_a_host_that_leaves_right_after_it_came_is_not_joining(facts: dict[str, Any], role: str) -> None:
    found = changed(pair=NO_TAKER, b={"joined": NOW - 1, **facts})
    assert (takeover.is_joining(found, "nat-b"), status.role(found, "nat-b")) == (False, role)


@pytest.mark.parametrize("facts", [{"b": {"taken_back": NOW + 90}}, {"b": {"online": False}, "gone": {"nat-b": NOW}}])
def test_a_node_that_aws_is_replacing_raises_no_alert(facts: dict[str, Any]) -> None:
    (trouble,) = troubles.find(changed(**facts))
    assert (trouble.level, trouble.passes) == (catalog.INFO, True)


def test_in_maintenance_mode_a_broken_host_is_not_left_to_pacemaker() -> None:
    def remedies(is_maintained: bool) -> list[bool]:
        found = troubles.find(changed(pair={"is_maintained": is_maintained}, faults=["link ens6 is down"]))
        return [each.remedy.endswith("Pacemaker repairs nothing until then") for each in found]

    assert (remedies(True), remedies(False)) == ([True, False], [False])


def test_a_firewall_is_blamed_for_the_replication_alone() -> None:
    found = changed(
        "nat-b", b={"attributes": {"barred": "1", "replica": "0"}, **STANDBY}, blocked_by=["ip filter INPUT"]
    )
    assert [each.kind for each in troubles.find(found) if "UDP port 3780" in each.remedy] == ["replication"]


@pytest.mark.parametrize(
    ("facts", "is_ready"),
    [
        ({}, True),
        ({"barred_code": "no-ec2"}, False),
        ({"b": {"leaves": True}}, False),
        ({"b": {"watches": False}}, False),
    ],
)
def test_which_nodes_would_take_over(facts: dict[str, Any], is_ready: bool) -> None:
    found = changed("nat-b", **facts)
    assert [troubles.is_ready(found, name) for name in ("nat-a", "nat-b", "nat-c")] == [True, is_ready, False]


@pytest.mark.parametrize(
    ("facts", "said", "passes"),
    [
        ({"pair": {**NOBODY, "step": Step("start", "nat-b", NOW)}}, " yet: nat-b is taking over", True),
        ({"pair": {**NOBODY, "step": Step("stop", "nat-a", NOW)}}, ": no node may take over", True),
        ({"pair": {**NOBODY, "preferred": ["nat-a"]}}, ": no node may take over", True),
        ({"pair": {**NOBODY, "takers": {"nat-b": True}, "idle_fences": ["gone"]}}, " yet: nat-b will take over", True),
        ({"pair": NOBODY, "a": STANDBY}, ", because nat-a is in Pacemaker's standby mode", False),
    ],
)
def test_the_reason_why_no_node_is_active(facts: dict[str, Any], said: str, passes: bool) -> None:
    trouble = troubles.find(changed("nat-b", barred_code="", **facts))[0]
    assert (trouble.message, trouble.passes) == (f"no node is active for the floating ENI{said}", passes)
    assert (trouble.remedy == outage.WAIT_FIX) == ("yet" in said)


@pytest.mark.parametrize(
    ("facts", "remedy"),
    [
        ({"drift": [ACL]}, "revert the change in AWS: the playbook site"),
        ({"b": {"monitor_message": ACL}}, "revert the change in AWS: the playbook site"),
        ({"drift": [ACL, CHECK]}, "evernat.aws.site"),
        ({"b": {"monitor_message": "not-forwarding: the route table of subnet-1"}}, "evernat trace"),
        ({"pair": {"banned": {"nat-b": "my-own"}}}, "rsc_location[@id='my-own']"),
        ({"here": "nat-b", "pair": {"fencing": ["nat-a"]}}, "allow UDP 5405, 3780 and 4789"),  # it serves, unheard
        ({"no_replication": "it does not run", "blocked_by": ["ip filter INPUT"]}, "systemctl start conntrackd"),
        ({"limits": ["pps"], "instance_type": "t4g.micro"}, "provision_instance_type: t4g.small"),
        ({"limits": ["linklocal"], "instance_type": "t3.micro"}, "larger types have the same limit"),
    ],
)
def test_the_remedy_is_one_that_helps(facts: dict[str, Any], remedy: str) -> None:
    assert remedy in troubles.find(changed(**facts))[0].remedy


@pytest.mark.parametrize(("is_maintained", "expected"), [(True, ["broken"]), (False, [])])
def test_a_lost_nat_address_is_critical_while_no_monitor_runs(is_maintained: bool, expected: list[str]) -> None:
    found = seen_in_zones()[0]
    found.here, found.cluster.is_maintained = False, is_maintained
    assert [each.kind for each in troubles.find(found) if each.level == "critical"] == expected
