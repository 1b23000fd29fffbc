# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""No fix in `evernat status` or the manual breaks connections or NAT, in any state."""

from __future__ import annotations

import itertools
import re
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from _evernat_core.maintenance_window import Window
from _evernat_core.problems import KINDS
from evernat.cli import status
from evernat.egress.condition import Condition
from evernat.health import catalog, fixes, outage, remedies, snapshot, troubles
from evernat.health.snapshot import Snapshot
from evernat.health.translator_state import TranslatorState
from evernat.pacemaker.cluster import Step
from evernat.state import alarms, managed, patching, subnets, terraform
from evernat.watcher.decision import ELSEWHERE, PARTITIONED
from tests.support.node.recorded import seen, seen_in_zones

DOCS = Path(__file__).parents[4] / "docs"
RUNBOOK = DOCS / "reference/problems.md"
PROGRAMS = (
    r"systemctl|crm_\w+|cibadmin|corosync-\w+|conntrackd?|evernat(?:-router)?|ansible-playbook|journalctl"
    r"|stonith_admin|aws|nft|terraform"
)
COMMAND = re.compile(rf"(?:^|(?<=run )|(?<=see )|(?<=after )|(?<=, )|(?<=; ))(?:sudo )?((?:{PROGRAMS}) [^;,:]+)")

# Commands that may be typed in any state. They only look, or put right what is missing, or end what somebody has left.
HARMLESS = (
    r"crm_mon -1rfL?",
    r"ss --tcp --udp --numeric --processes",
    r"touch /run/evernat-subnets\.accepted",
    r"crm_simulate --live-check --show-scores",
    r"journalctl .*",
    r"evernat (status|trace|top).*",
    r"aws autoscaling (describe-scaling-activities|set-desired-capacity) .*",
    r"aws cloudformation describe-stacks .*",
    r"evernat-router (apply|check)",
    # These refuse what would leave the clients without NAT.
    r"ansible-playbook (-i \S+ )?evernat\.aws\.(site|configure|verify|upgrade|finish_bypass).*",
    r"evernat (move --from \S+|patch --now)",
    r"terraform (plan|apply)",
    r"systemctl (start (conntrackd|pacemaker|evernat-events\.path)|status .*).*",
    r"systemctl restart evernat-egress",  # accepted connections do not depend on the daemon
    r"systemctl kill --signal KILL --kill-whom main pacemaker",  # nothing moves: its daemons go on
    r"crm_resource --resource \S+ --meta --delete-parameter (target-role|is-managed)",
    r"crm_resource --resource \S+ --clear",
    r"crm_resource --resource watch\S*-clone --(cleanup|refresh)",
    r"crm_standby( --node \S+)? --delete",
    r"crm_attribute --type crm_config --name maintenance-mode --delete",
    r"cibadmin --delete --xpath .*rsc_location.*",
    r"cibadmin --delete-all --force --xpath \S+'(cli-|is-managed)'\S+",
)
# Those that may not, each with what the page must say beside it.
RISKY = {
    # It empties the replica, and that may be all that is left of the connections.
    r"systemctl restart conntrackd": "both instances are in the cluster",
    # The next changed setting restarts what the cluster has forgotten.
    r"crm_resource --cleanup": "neither instance is active",
    r"crm_resource --resource DEVICE --cleanup": "a fence device does not run",
    # These take it from whoever has it.
    r"aws ec2 attach-network-interface .*": "neither instance is active",
    r"stonith_admin --confirm HOST": "stopped or terminated",
    r"corosync-cmapctl -s quorum\.cancel_wait_for_all u8 1": "terminate the other instance",
    r"nft insert rule inet filter forward accept": "drops forwarded packets",
    r"ansible-playbook evernat\.aws\.bypass .*": "their connections break",
    # A running `terraform apply` fails if its stack is deleted.
    r"aws cloudformation delete-stack .*": "After `destroy`",
}


def is_harmless(command: str) -> bool:
    """Words may follow it."""
    return any(re.match(rf"(?:{known})(?= |$)", command) for known in HARMLESS)


OF_ROLLOUT = {"change-failed", "not-syncing"}
HOLDERS = {"nat-a": "nat-a", "nat-b": "nat-b", "nobody": ""}
OTHERS: dict[str, Callable[[Snapshot], object]] = {
    "is there": lambda found: None,
    "is lost": lambda found: setattr(found.cluster.hosts[other(found)], "online", False),
    "is lost, and serves": lambda found: (
        setattr(found.cluster.hosts[other(found)], "online", False),
        setattr(found, "barred_code", ELSEWHERE),
    ),
    "shuts down": lambda found: setattr(found.cluster.hosts[other(found)], "leaves", True),
}


def other(found: Snapshot) -> str:
    assert found.cluster
    return next(name for name in found.cluster.hosts if name != found.name)


def all_wrong(found: Snapshot) -> None:
    """Each trouble that a host can see, at once."""
    pair = found.cluster
    assert pair
    for host in pair.hosts.values():
        host.attributes.update({"path-failed": "1"}, replica="0", path="0", barred="2")
        host.standby, host.watches, host.failed, host.monitor_message = (
            True,
            False,
            "start eni: no",
            "a rule is missing",
        )
    pair.banned = {"nat-a": "cli-ban-eni-on-nat-a", "nat-b": "my-own"}
    pair.preferred, pair.fencing, pair.idle_fences = ["nat-a"], ["nat-b"], ["gone"]
    found.missing_daemons = ["pacemaker-fenced"]
    found.faults, found.check_error, found.repeated = ["ip_forward is 0"], "no answer", ["repaired 3 times"]
    found.watcher, found.cut_from = "the watcher does not work", ["nat-b"]
    found.no_replication, found.crowding = "conntrackd ended with 1", ["nearly full"]
    found.drift = ["DeleteOnTermination is on", "the source/dest check is on", "[bypass] rtb-1 uses nat-1"]
    found.cutover = ["rtb-2"]
    found.not_forwarding = ["not-forwarding: a chain drops them"]
    found.ec2, found.clock, found.fast_path = ["UnauthorizedOperation"], ["10 min behind"], "packets did not leave"
    found.metadata = ["this node cannot refresh its credentials"]
    found.restarts, found.rights = ["corosync.service"], ["ec2:DescribeNetworkAcls"]
    found.limits, found.updates, found.outdated = ["pps"], ["corosync"], ["its kernel is old"]
    found.outdated_nodes = ["nat-b"]
    found.nat64 = TranslatorState("it does not run")
    found.egress = Condition("enforce", None)
    found.unserved_subnets = [subnets.Unserved("subnet-1", "10.0.5.0/24", "rtb-1", subnets.NOT_LISTED, True)]
    found.undelivered = [("setup", "evernat-events.path has failed")]
    found.lacks_ssm_agent, found.alarm_metrics = True, alarms.Published('{"error": "AccessDenied"}')
    found.patch_settings = patching.Settings(Window(0, 3600), "needed", 600, since=1)
    found.patch_progress = patching.Progress(turn="nat-b" if found.here else "", last_result=patching.FAILED)
    found.patch_progress = found.patch_progress._replace(source_error="no Release file")
    found.cloud_init_failures = ["scripts_user"]
    found.end_of_support = ("Debian 11", "2026-08-31")
    if found.tool == managed.TERRAFORM:
        found.terraform = terraform.State({"checked": 0, "failed": {"host": "nat-b", "reason": "a bad value"}})


def states(tool: str = managed.SITE) -> Iterator[tuple[str, Snapshot]]:
    """Who serves, what the other host does, what is wrong besides, and whether Pacemaker may act."""
    for here, holder, fate, worse, maintained, zones in itertools.product(
        ("nat-a", "nat-b"), HOLDERS, OTHERS, (False, True), (False, True), (False, True)
    ):
        found = seen_in_zones(here)[0] if zones else seen(here)
        assert found.cluster
        found.tool = tool
        found.cluster.holder, found.here = HOLDERS[holder], HOLDERS[holder] == here
        found.barred_code = ELSEWHERE if holder not in (here, "nobody") else "released"
        found.cluster.hosts[other(found)].attributes["replica"] = "0"
        found.cluster.is_maintained = maintained
        if worse:
            all_wrong(found)
        OTHERS[fate](found)
        if not found.cluster.hosts[other(found)].online and holder == other(found):
            found.cluster.holder = ""  # what a lost host has, the cluster doesn't know
        yield f"{here}: {holder} serves, the other host {fate}, {worse=} {maintained=} {zones=}", found


@pytest.mark.parametrize("tool", managed.TOOLS)
def test_no_remedy_costs_connections_or_nat_in_any_state(tool: str) -> None:
    kinds: set[str] = set()
    for name, found in states(tool):
        for trouble in troubles.find(found):
            kinds.add(trouble.kind)
            assert trouble.remedy, trouble.kind
            assert "{" not in trouble.remedy, trouble.remedy
            for command in COMMAND.findall(trouble.remedy):
                assert is_harmless(command), f"{name}: {trouble.kind} advises: {command}"
    known_elsewhere = {"no-cluster", "no-quorum"}
    assert set(KINDS) - kinds - known_elsewhere == (set() if tool == "terraform" else OF_ROLLOUT)


# What a fix must not mention, by the tool that built the cluster.
OF_SITE = r"\bsite\b|provision_|pair\.yml|ansible-playbook evernat"
OF_TERRAFORM = r"[Tt]erraform|instance_types|image_id|untracked_flows|evernat-apply"
FOREIGN = {
    "site": rf"{OF_TERRAFORM}|INVENTORY|\.configure",
    "configure": rf"{OF_SITE}|{OF_TERRAFORM}",
    "terraform": rf"{OF_SITE}|\.configure",
}


def all_fixes(tool: str) -> Iterator[tuple[str, str]]:
    """Yield each kind's default fix, and the fixes in all states, for a cluster with three replication ports."""
    for kind in KINDS.keys() - OF_ROLLOUT:
        found, trouble = seen(), catalog.Trouble(kind, "nat-a", "")
        found.tool, found.sync_ports = tool, "4000-4002"
        remedies.choose(trouble, found)
        yield kind, trouble.remedy
    for place, (_name, found) in enumerate(states(tool)):
        found.sync_ports = "4000-4002"
        if place % 3 == 0:
            found.instance_type, found.limits, found.blocked_by = "t3.micro", ["conntrack"], ["inet filter input"]
            found.drift, found.no_replication = ["cut-off: the network ACL acl-1 lets nothing in"], ""
        yield from ((trouble.kind, trouble.remedy) for trouble in troubles.find(found))


@pytest.mark.parametrize("tool", managed.TOOLS)
def test_each_fix_applies_to_the_tool_that_built_the_cluster(tool: str) -> None:
    tables = {name: table for name, table in vars(fixes).items() if name.isupper() and isinstance(table, dict)}
    assert all(table.keys() == {*managed.TOOLS} for table in tables.values())
    assert tables.pop("BY_KIND")[tool].keys() <= KINDS.keys()
    by_finding = [each for name in ("FURTHER_STEPS", "INSTEAD_OF_DEPLOYING") for each in tables.pop(name)[tool].items()]
    for name, fix in {*all_fixes(tool), *by_finding, *((name, table[tool]) for name, table in tables.items())}:
        assert not re.search(FOREIGN[tool], fix), f"{name}: {fix}"
        assert tool != "terraform" or "INVENTORY" not in fix or "output inventory" in fix, f"{name}: {fix}"
        assert tool != "site" or "ansible-playbook" not in fix or " -e @pair.yml" in fix, f"{name}: {fix}"


@pytest.mark.parametrize("tool", managed.TOOLS)
def test_fixes_name_the_real_replication_ports(tool: str) -> None:
    found = set(all_fixes(tool))
    assert [fix for _kind, fix in found if "3780" in fix or "{" in fix] == []
    assert {kind for kind, fix in found if "4000-4002" in fix} >= {"host-lost", "replication", "fencing"}
    assert all("ports 4000-4002" in fix for kind, fix in found if kind == "replication" and "UDP" in fix)


@pytest.mark.parametrize(
    ("tool", "groups", "name"),
    [
        ("site", {}, "nat-b"),
        ("configure", {}, "GROUP"),
        ("terraform", {"nat-a": "nat-a-1AB", "nat-b": "nat-b-2CD"}, "nat-b-2CD"),
        ("terraform", {"nat-b": "x; reboot"}, "GROUP"),
    ],
)
def test_the_fix_names_the_real_auto_scaling_group(tool: str, groups: dict[str, str], name: str) -> None:
    found = seen()
    assert found.cluster
    found.tool, found.terraform = tool, terraform.State({"groups": groups})
    found.cluster.hosts["nat-b"].online, found.gone = False, {"nat-b": found.at - 700}
    (trouble,) = troubles.find(found)
    assert f"--auto-scaling-group-name {name}, " in trouble.remedy


@pytest.mark.parametrize(
    "command", ["systemctl restart conntrackd", "crm_resource --cleanup", "evernat-router fast-path on"]
)
def test_the_table_knows_what_harms(command: str) -> None:
    assert COMMAND.findall(f"wait; run {command}, or don't") == [command]
    assert not is_harmless(command)


def test_the_runbook_warns_beside_each_risky_command() -> None:
    text = RUNBOOK.read_text() + (DOCS / "troubleshooting.md").read_text()
    steps = re.split(r"^(?=#|\d+\. )", text, flags=re.M)
    commands = [(step, line) for step in steps for line in re.findall(r"^ *\$ (?:sudo )?(.+)$", step, re.M)]
    assert len(commands) > 20
    for step, command in commands:
        if not is_harmless(command):
            conditions = [words for known, words in RISKY.items() if re.fullmatch(known, command)]
            assert conditions, f"judge this command: {command}"
            assert conditions[0] in " ".join(step.split()), f"{command}: say that {conditions[0]}"


def test_the_page_leads_from_an_outage_to_each_reason() -> None:
    section = RUNBOOK.read_text().partition("### `unserved`")[2].partition("###")[0]
    assert {*re.findall(r"#([\w-]+)\)", section)} == {
        *outage.CLUSTER_CAUSES,
        *outage.NODE_CAUSES,
        "bypass-the-cluster",
    }


def lost_in_maintenance() -> Snapshot:
    """As on a pair whose active host lost its power while somebody had forgotten the maintenance mode."""
    found = seen("nat-b")
    assert found.cluster
    found.cluster.holder, found.barred_code, found.cluster.is_maintained = "", "released", True
    found.cluster.hosts["nat-a"].online = False
    found.cluster.hosts["nat-b"].attributes["replica"] = "0"
    found.cluster.takers = {"nat-a": False, "nat-b": False}
    return found


def test_during_an_outage_no_fix_restarts_the_replication() -> None:
    """Its replica is all that is left of the connections."""
    found = lost_in_maintenance()
    found.no_replication = "no answer within 2 s"
    named = troubles.find(found)
    assert [each.kind for each in named] == ["unserved", "maintenance", "host-lost"]
    assert named[0].text == "no node is active for the floating ENI, because Pacemaker is in maintenance mode"
    assert "--name maintenance-mode --delete" in named[0].remedy
    assert not named[0].passes


REASONS: dict[str, tuple[Callable[[Snapshot], object], str, str]] = {
    "standby mode": (
        lambda found: setattr(found.cluster.hosts["nat-b"], "standby", True),
        "nat-b is in Pacemaker's standby mode", "crm_standby --node nat-b --delete",
    ),
    "a ban": (
        lambda found: found.cluster.banned.update({"nat-b": "cli-ban-eni-on-nat-b"}),
        "nat-b is banned from the floating ENI", "--clear",
    ),
    "a failed operation": (
        lambda found: setattr(found.cluster.hosts["nat-b"], "failed", "start eni: no link came"),
        "an operation failed on nat-b: start eni: no link came", "fix the reason",
    ),
    "EC2 refuses": (
        lambda found: found.ec2.append("this node could not take over: UnauthorizedOperation"),
        "nat-b reports: this node could not take over: UnauthorizedOperation", "evernat.aws.verify",
    ),
    "EC2 can't be reached": (
        lambda found: found.__dict__.update(barred=1, barred_code="no-ec2"),
        "nat-b reports: this node may not take over: no active node responds, but the EC2", "evernat.aws.verify",
    ),
    "no watcher": (
        lambda found: setattr(found.cluster.hosts["nat-b"], "watches", False),
        "no watcher runs on nat-b", "watch-clone",
    ),
    "a host that can't be fenced": (
        lambda found: found.cluster.fencing.append("nat-a"), "nat-a is waiting to be fenced", "stop protection",
    ),
    "nothing but the lost host": (lambda found: None, "nat-a is not in the cluster", "start nat-a"),
}  # fmt: skip


@pytest.mark.parametrize("name", REASONS)
def test_an_alert_starts_with_the_reason_and_its_fix(name: str) -> None:
    change, text, remedy = REASONS[name]
    found = lost_in_maintenance()
    assert found.cluster
    found.cluster.is_maintained = False
    change(found)
    first = troubles.find(found)[0]
    assert first.kind == "unserved"
    assert first.text.startswith(f"no node is active for the floating ENI, because {text}")
    assert remedy in first.remedy


def test_a_fence_device_reports_why_it_does_not_run() -> None:
    found = seen()
    assert found.cluster
    found.cluster.idle_fences = ["gone"]
    found.cluster.hosts["nat-b"].failed = "gone monitor: i-1 is protected from being stopped"
    (trouble,) = troubles.find(found)
    why = "because of gone monitor: i-1 is protected from being stopped: a lost node might not be fenced"
    assert trouble.text == f"the fence device gone does not run, {why}"


def test_a_start_that_fails_again_and_again_is_no_reason_to_wait() -> None:
    found = lost_in_maintenance()
    assert found.cluster
    found.cluster.is_maintained, found.cluster.step = False, Step("start", "nat-b", found.at - 2)
    assert troubles.find(found)[0].remedy.startswith("wait")
    found.cluster.hosts["nat-b"].failed_starts = {("7", ""): "UnauthorizedOperation: no"}
    first = troubles.find(found)[0]
    assert first.text.endswith("yet: nat-b is taking over. The last attempt on nat-b failed: UnauthorizedOperation: no")
    assert first.remedy.startswith("fix this reason")
    found.cluster.step, found.cluster.takers = None, {"nat-a": True, "nat-b": True}
    found.cluster.hosts["nat-a"].online = True
    assert "nat-a or nat-b will take over. The last attempt on nat-b failed" in troubles.find(found)[0].text


@pytest.mark.parametrize("why", snapshot.PEER_ACTIVE_REASONS)
def test_a_lost_host_that_serves_is_left_running(why: str) -> None:
    found = lost_in_maintenance()
    assert found.cluster
    found.cluster.is_maintained, found.barred_code = False, why
    found.cluster.takers = {"nat-a": True, "nat-b": True}
    (trouble,) = troubles.find(found)
    assert trouble.text == "nat-a is active for the floating ENI, but the nodes cannot reach each other"
    assert trouble.remedy.startswith("leave nat-a running")
    assert troubles.is_ready(found, "nat-b") != (why == PARTITIONED)  # that host leaves it alone for ten minutes
    for port in ("5405", "3780", "4789", "ICMP echo", "the floating ENI's address"):
        assert port in trouble.remedy
    found.cluster.is_quorate = False  # it has booted since, and must not be told to serve alone
    assert [each.kind for each in troubles.find(found)] == ["host-lost"]


def test_with_three_nodes_the_clients_without_a_standby_are_named() -> None:
    """The one that is ready stood beside "no standby could take over"."""
    snapshots = seen_in_zones("nat-a")
    for found in snapshots:
        assert found.cluster
        found.cluster.hosts["nat-b"].online = False
        found.cluster.holder = "nat-a"
    (trouble,) = (each for each in troubles.find_all(snapshots) if each.kind == "host-lost")
    assert trouble.text == "nat-b is not in the cluster: no standby could take over the clients of nat-a and nat-b"
    snapshots[1].cluster = seen_in_zones("nat-a")[0].cluster  # two hosts that are there
    (trouble,) = (each for each in troubles.find_all(snapshots) if each.kind == "host-lost")
    assert trouble.text == "nat-b is not in the cluster: no standby could take over the clients of nat-a"
    assert status.exit_code(snapshots[0], [trouble]) == 1
