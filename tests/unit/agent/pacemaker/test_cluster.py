# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test parsing Pacemaker's state: the active node during a move, failures and timestamps."""

from __future__ import annotations

from typing import Any
from xml.etree import ElementTree

import pytest

from evernat.pacemaker import cluster
from evernat.pacemaker.names import Service
from tests.support.node.recorded import ZONES_CIB

NODES = '<nodes><node name="nat-a" online="true"/><node name="nat-b" online="true"/></nodes>'
STATES = {
    "it serves": ("Started", "", ["nat-b"], {"nat-b": [(5, "start", 0), (6, "monitor", 0)]}, "nat-b"),
    "its first monitor runs": ("Started", "Monitoring", ["nat-b"], {"nat-b": [(5, "start", 0)]}, "nat-b"),
    "it starts": ("Starting", "Starting", ["nat-b"], {"nat-b": [(-1, "start", -1)]}, ""),
    "it was named too early": ("Started", "", ["nat-b"], {"nat-b": [(5, "stop", 0)]}, ""),
    "a probe had found nothing": ("Started", "", ["nat-b"], {"nat-b": [(5, "monitor", 7)]}, ""),
    "the other one was told of the move": (
        "Started",
        "",
        ["nat-b"],
        {"nat-a": [(7, "migrate_to", 0)], "nat-b": [(5, "monitor", 7)]},
        "nat-a",
    ),
    "the other one stops": (
        "Stopping",
        "",
        ["nat-a", "nat-b"],
        {"nat-a": [(-1, "stop", -1)], "nat-b": [(8, "migrate_from", 0)]},
        "nat-b",
    ),
    "it was stopped before": ("Started", "", ["nat-b"], {"nat-b": [(4, "stop", 0), (5, "start", 0)]}, "nat-b"),
    "it stops alone": ("Stopping", "", ["nat-b"], {"nat-b": [(5, "start", 0)]}, ""),
    "it has stopped once, and the other one stops now": (
        "Stopping",
        "",
        ["nat-a", "nat-b"],
        {"nat-a": [(-1, "stop", -1)], "nat-b": [(4, "stop", 0), (8, "migrate_from", 0)]},
        "nat-b",
    ),
    "the other one has no history": ("Started", "", ["nat-b"], {"nat-a": [], "nat-b": [(5, "stop", 0)]}, ""),
    "its stop is pending": ("Started", "Stopping", ["nat-b"], {"nat-b": [(5, "start", 0)]}, ""),
    "both start": ("Starting", "", ["nat-a", "nat-b"], {}, ""),
    "it stops": ("Stopping", "Stopping", ["nat-b"], {"nat-b": [(5, "start", 0), (-1, "stop", -1)]}, ""),
}


@pytest.mark.parametrize("name", STATES)
def test_the_active_node_is_parsed(name: str) -> None:
    """Two readers of crm_mon differed in half of these states."""
    role, pending, hosts, history, holder = STATES[name]
    done = "".join(
        f'<node name="{host}"><resource_history id="eni">'
        + "".join(f'<operation_history call="{call}" task="{task}" rc="{rc}"/>' for call, task, rc in operations)
        + "</resource_history></node>"
        for host, operations in history.items()
    )
    has = "".join(f'<node name="{host}"/>' for host in hosts)
    is_pending = f' pending="{pending}"' if pending else ""
    resource = f'<resource id="eni" role="{role}" managed="true"{is_pending}>{has}</resource>'
    monitor = f"<r>{NODES}<resources>{resource}</resources><node_history>{done}</node_history></r>"
    found = cluster.parse(monitor, "<cib/>")
    assert found.holder == holder
    assert found.is_shared is (len(hosts) > 1)


def parsed(monitor: str, cib: str = "") -> cluster.Cluster:
    return cluster.parse(f"<r>{NODES}{monitor}</r>", f"<cib>{cib}</cib>")


def eni(state: str = 'role="Started" managed="true"') -> str:
    return f'<resources><resource id="eni" {state}><node name="nat-a"/></resource></resources>'


def history(attributes: str = "", done: str = "") -> str:
    of_eni = f'<resource_history id="eni" {attributes}>{done}</resource_history>'
    return f'<node_history><node name="nat-a">{of_eni}</node></node_history>'


OPTIONS = '<summary><current_dc with_quorum="false"/><cluster_options {}/></summary>'
FENCINGS = '<fence_event status="success" target="nat-a"/><fence_event status="pending" target="nat-b"/>'
FENCES = (
    '<resource id="idle" resource_agent="stonith:fence_aws" role="Stopped"/><resource id="other" role="Stopped"/>'
    '<resource id="runs" resource_agent="stonith:fence_aws" role="Started"><node name="nat-a"/></resource>'
)
FAILED = eni('role="Started" failed="true"')


@pytest.mark.parametrize(
    ("monitor", "name", "value"),
    [
        (OPTIONS.format('no-quorum-policy="ignore"'), "is_quorate", True),
        (OPTIONS.format('no-quorum-policy="stop"'), "is_quorate", False),
        (OPTIONS.format('maintenance-mode="true"') + eni(), "is_maintained", True),
        (eni('managed="false"'), "is_maintained", True),
        (OPTIONS.format('maintenance-mode="true"') + eni('managed="false"'), "is_unmanaged", False),
        (eni('role="Migrating"'), "is_shared", True),
        (eni('role="Migrating"'), "holder", "nat-a"),
        ('<bans><ban resource="eni" id="eni-planned-move" node="nat-a"/></bans>', "banned", {}),
        ('<bans><ban resource="eni" id="eni-where-starts-fail-less-than-3-rule" node="nat-a"/></bans>', "banned", {}),
        (f"<fence_history>{FENCINGS}</fence_history>", "fencing", ["nat-b"]),
        (f"<resources>{FENCES}</resources>", "idle_fences", ["idle"]),
        (FAILED + history(done='<operation_history call="6" task="monitor" rc="0"/>'), "holder", "nat-a"),
        (FAILED + history(done='<operation_history call="5" task="start" rc="0"/>'), "holder", ""),
        (FAILED, "holder", ""),
        *(("", name, False) for name in ("is_shared", "is_disabled")),
    ],
)
def test_the_cluster_state_is_parsed_from_crm_mon(monitor: str, name: str, value: Any) -> None:
    assert getattr(parsed(monitor), name) == value


@pytest.mark.parametrize(
    ("count", "most", "is_given_up"), [("2", 3, False), ("3", 3, True), ("INFINITY", 1000000, True)]
)
def test_pacemaker_gives_a_host_up_after_so_many_failures(count: str, most: int, is_given_up: bool) -> None:
    assert (
        parsed(history(f'fail-count="{count}" migration-threshold="{most}"')).hosts["nat-a"].is_given_up is is_given_up
    )


@pytest.mark.parametrize(
    ("operation", "code", "told"),
    [
        ("eni_start_0", 1, "eni start: Timed Out"),
        ("fence_monitor_60000", 1, "fence monitor: Timed Out"),
        ("eni_monitor_5000", 190, ""),  # it complains, and serves
    ],
)
def test_a_failure_is_reported_even_without_a_reason(operation: str, code: int, told: str) -> None:
    failure = f'<failure node="nat-a" op_key="{operation}" exitcode="{code}" exitstatus="Timed Out"/>'
    host = parsed(f"<failures>{failure}</failures>").hosts["nat-a"]
    assert (host.failed, bool(host.failed_starts)) == (told, operation == "eni_start_0")


def state(name: str, *operations: tuple[str, str, int], status: int = 0, crmd: str = "online") -> str:
    """operations: of which resource, what, and when."""
    done = "".join(
        f'<lrm_resource id="{of}"><lrm_rsc_op operation="{task}" op-status="{status}" last-rc-change="{at}"/>'
        "</lrm_resource>"
        for of, task, at in operations
    )
    return f'<status><node_state uname="{name}" crmd="{crmd}">{done}</node_state></status>'


def test_a_host_serves_since_its_own_last_start() -> None:
    own = ("eni", "start", 100), ("eni", "migrate_from", 200), ("eni", "monitor", 300), ("watch", "start", 400)
    assert parsed(eni(), state("nat-a", *own) + state("nat-b", ("eni", "start", 500))).since == 200
    assert parsed(eni(), state("nat-a", *reversed(own))).since == 200
    assert parsed(eni(), state("nat-a", *own).replace("last-rc-change", "other")).since is None


@pytest.mark.parametrize("resource", ["eni", "watch"])
def test_a_monitor_message_is_reported_even_without_a_reason(resource: str) -> None:
    cib = state("nat-a", (resource, "monitor", 100)).replace("op-status", 'rc-code="190" op-status')
    assert parsed("", cib).hosts["nat-a"].monitor_message == "no reason was given"


@pytest.mark.parametrize(("crmd", "joined"), [("90", 90), ("online", 100), ("0", 100)])
def test_a_nodes_join_time_comes_from_pacemaker_or_from_its_first_operation(crmd: str, joined: int) -> None:
    cib = state("nat-a", ("eni", "monitor", 300), ("watch", "start", 100), crmd=crmd)
    assert parsed("", cib).hosts["nat-a"].joined == joined


def test_it_is_not_known_when_a_host_without_operations_has_joined() -> None:
    assert parsed("", state("nat-a")).hosts["nat-a"].joined is None


@pytest.mark.parametrize(
    ("name", "of", "task", "moves"),
    [
        ("nat-a", "eni", "start", True),
        ("nat-a", "eni", "monitor", False),
        ("nat-a", "watch", "start", False),
        ("lost", "eni", "start", False),
    ],
)
def test_only_a_members_start_or_stop_of_the_service_is_a_move(name: str, of: str, task: str, moves: bool) -> None:
    lost = '<nodes><node name="lost" online="false" pending="true"/></nodes>'
    found = parsed(lost, state(name, (of, task, 100), status=-1))
    assert (found.step is not None, found.hosts["lost"].joins) == (moves, False)


@pytest.mark.parametrize("action", ["start", "move", "recover", "migrate"])
def test_a_host_could_take_over_only_if_the_scheduler_names_it(action: str) -> None:
    answer = f'<r><actions><rsc_action action="{action}" resource="eni" source="nat-a" dest="nat-b"/></actions></r>'
    assert [cluster.would_start_on(answer, name) for name in ("nat-a", "nat-b")] == [False, True]
    assert not cluster.would_start_on(answer.replace(f'"{action}"', '"stop"').replace("dest", "node"), "nat-b")


def test_with_a_host_per_zone_the_scheduler_is_asked_about_one_service() -> None:
    service = Service("nat-a")
    asked = ElementTree.fromstring(cluster.failover_cib(ZONES_CIB, "nat-b", service))
    assert [each.get("name") for each in asked.iterfind(".//nvpair[@value='1']") if "barred" in each.get("name")] == [
        "barred-nat-b"
    ]
    assert [each.get("rsc") for each in asked.iter("rsc_location") if each.get("id").startswith("lost-")] == [
        "eip-nat-a"
    ]
    answer = '<r><actions><rsc_action action="start" resource="eip-nat-a" node="nat-b"/></actions></r>'
    assert [cluster.would_start_on(answer, "nat-b", each) for each in (service, Service("nat-b"))] == [True, False]


def test_the_scheduler_is_asked_with_all_other_nodes_offline() -> None:
    nodes = "".join(f'<node id="{name}" uname="{name}"/>' for name in "abc")
    asked = cluster.failover_cib(f"<cib><configuration><nodes>{nodes}</nodes><constraints/></configuration></cib>", "a")
    assert [each.get("node") for each in ElementTree.fromstring(asked).iter("rsc_location")] == ["b", "c"]


def test_a_services_home_is_the_host_that_its_constraint_names() -> None:
    cib = ZONES_CIB.replace('rsc="eip-nat-a" node="nat-a"', 'rsc="eip-nat-a" node="nat-b"')
    assert [cluster.parse("<r/>", each, Service("nat-a")).home for each in (cib, "<cib/>")] == ["nat-b", "nat-a"]


def test_a_cib_that_is_no_xml_is_refused_and_none_has_the_interface_alone() -> None:
    assert [each.resource for each in cluster.services("")] == ["eni"]
    with pytest.raises(ValueError, match="invalid XML"):
        cluster.services("<cib")


def test_the_loss_of_one_of_two_links_is_reported() -> None:
    links = "   LINK: 0 udp (10.0.1.4->10.0.2.4) enabled connected\n   LINK: 1 udp (10.0.1.5->10.0.2.5) enabled\n"
    assert cluster.lost_links(f"nodeid: 2 reachable\n{links}") == ["2"]


def test_a_failure_of_another_service_is_not_this_ones() -> None:
    failure = '<failure node="nat-a" op_key="eip-nat-b_start_0" exitcode="1" exitstatus="error"/>'
    assert parsed(f"<failures>{failure}</failures>").hosts["nat-a"].failed == ""


def test_other_nodes_and_egress_ips_hide_nothing_about_this_one() -> None:
    failed = ("nat-c", "eip-nat-a"), ("nat-a", "eip-nat-b"), ("nat-a", "watch-nat-a")
    failures = "".join(f'<failure node="{host}" op_key="{of}_start_0" exitstatus="error"/>' for host, of in failed)
    given_up = '<resource_history id="eip-nat-a" fail-count="INFINITY"/>'
    hosts = "".join(f'<node name="{host}">{given_up}</node>' for host in ("nat-c", "nat-a"))
    others = (
        f'<node_attributes>{hosts}</node_attributes><resources><resource role="Started">{hosts}</resource></resources>'
    )
    monitor = f"<r>{NODES}{others}<failures>{failures}</failures><node_history>{hosts}</node_history></r>"
    host = cluster.parse(monitor, "<cib/>", Service("nat-a")).hosts["nat-a"]
    assert (host.failed, host.is_given_up) == ("watch-nat-a start: error", True)
