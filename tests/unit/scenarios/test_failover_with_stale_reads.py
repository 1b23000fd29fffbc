# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test two AZs with EC2 reads that lag by seconds: no node takes over from an active peer or gives up."""

from __future__ import annotations

import contextlib
import threading
from functools import partial
from types import SimpleNamespace
from typing import Any

import pytest

from _evernat_core import api
from _evernat_core.api import ApiError
from _evernat_core.drift import Expected
from evernat.aws import denials, hedging
from evernat.pacemaker import ocf
from evernat.resources.eip import claim_tags, client, dry_run, migrate, takeover_loop
from evernat.resources.eip.association import FOREIGN, HERE, UNASSOCIATED, WITH_PEER, Association
from evernat.resources.eip.client import Client
from evernat.resources.eip.switchover_mover import SwitchoverMover
from evernat.state.flags import HELD, LEAVING, UNCLAIMED, Flag
from evernat.util.deadline import Deadline
from evernat.watcher.checks.drift_scan import DriftScanner, Outcome
from evernat.watcher.modes import eip
from evernat.watcher.partition import eip_witness
from evernat.watcher.partition.eip_witness import UNMARKED_SECONDS, Witness

# Where ansible-test runs this, conftest.py makes the agents' library known.
from tests.support.node.fixtures import Recorder
from tests.support.node.stale_ec2 import EIP, PLACES, TABLE, A, B, StaleEc2
from tests.support.virtual_time import VirtualClock

AGES = pytest.mark.parametrize("age", [0.0, 2.0, 5.0])


@pytest.fixture
def time(monkeypatch: pytest.MonkeyPatch) -> VirtualClock:
    found = VirtualClock()
    for module in (api, client, denials, eip_witness, hedging, takeover_loop):
        monkeypatch.setattr(module, "time", found)
    return found


def settings_of(host: str) -> Any:
    other = B if host == A else A
    return SimpleNamespace(
        service_id=EIP, allocation_id=EIP, elastic_ip=EIP, service=SimpleNamespace(resource="eip"),
        interface_id=PLACES[host][0], private_ip=PLACES[host][1], peer_ip=PLACES[other][1],
        route_tables=[TABLE],
    )  # fmt: skip


def witness_on(host: str, ec2: Any, monkeypatch: pytest.MonkeyPatch) -> Witness:
    def connect(*_delays: Any, **_options: Any) -> Client:
        monkeypatch.setattr(eip_witness, "_instance_id", lambda: host)
        return Client(ec2, EIP)

    witness = Witness(settings_of(host), Recorder())
    monkeypatch.setattr(witness, "_connect", connect)
    return witness


def start_on(host: str, ec2: Any, time: VirtualClock, log: Recorder, answers: bool = False) -> SwitchoverMover:
    deps: Any = SimpleNamespace(
        elastic_ip=Client(ec2, EIP),
        api_health=hedging.ApiHealth(),
        connect_separately=lambda: SimpleNamespace(read_routes=lambda tables, timeout: {}),
        clock=time,
        answers=lambda: answers,
        instance_id=lambda timeout: host,
    )
    call: Any = SimpleNamespace(settings=settings_of(host), action="start", log=log, deadline=Deadline(60, time.now))
    return SwitchoverMover(call, deps)


# --- a start


@AGES
def test_a_start_sees_a_claim_that_was_written_a_second_ago(time: VirtualClock, log: Recorder, age: float) -> None:
    ec2 = StaleEc2(time, age)
    time.sleep(60)
    Client(ec2, EIP).claim(A, 30)  # type: ignore[arg-type]
    time.sleep(1)
    with pytest.raises(ocf.Failure, match="has claimed it, so it is active"):
        start_on(B, ec2, time, log).take(False, Deadline(60, time.now))
    assert ec2.state["place"] == PLACES[A]


@AGES
def test_a_start_ends_the_association_that_is_there_now(time: VirtualClock, log: Recorder, age: float) -> None:
    """The service has just moved by plan, and its new host is lost: an old answer still names the other one."""
    ec2 = StaleEc2(time, age)
    time.sleep(60)
    ec2.lead_to(*PLACES[B])
    time.sleep(1)
    start_on(A, ec2, time, log).take(False, Deadline(60, time.now))
    assert ec2.state["place"] == PLACES[A]


def test_the_watchers_read_is_not_repeated(time: VirtualClock, log: Recorder, monkeypatch: pytest.MonkeyPatch) -> None:
    ec2 = StaleEc2(time, 5)
    time.sleep(60)
    threads = set(threading.enumerate())
    assert witness_on(B, ec2, monkeypatch).read_claim().seconds_left == 0
    for thread in set(threading.enumerate()) - threads:  # the watcher also reads the routes, in the background
        thread.join(60)
    Flag(EIP, UNCLAIMED).set()  # as Claims does after that reading
    ec2.calls.clear()
    start_on(B, ec2, time, log).take(False, Deadline(60, time.now))
    assert ec2.calls == ["DescribeAddresses", "AssociateAddress", "ReplaceRoute"]


@AGES
def test_a_switchover_leaves_an_address_that_another_node_has_just_taken(
    time: VirtualClock, log: Recorder, age: float
) -> None:
    ec2 = StaleEc2(time, age)
    time.sleep(60)
    ec2.lead_to("eni-0cccccccccccccccc", "10.0.9.9")
    time.sleep(1)
    with pytest.raises(ocf.Failure, match="outside this cluster"):
        start_on(B, ec2, time, log, answers=True).check(lambda timeout: "", Deadline(60, time.now))
    assert ec2.state["place"][1] == "10.0.9.9"


# --- the watcher


@AGES
def test_a_later_read_sees_a_claim(time: VirtualClock, age: float, monkeypatch: pytest.MonkeyPatch) -> None:
    ec2 = StaleEc2(time, age)
    ec2.clock_error = -300.0  # the hosts' clocks are fast, and EC2's counts
    time.sleep(600)
    serving, other = (witness_on(host, ec2, monkeypatch) for host in (A, B))
    assert other.read_claim().seconds_left == 0
    serving.claim(30)
    assert 30 - age * 1.2 - 2 <= other.read_claim().seconds_left <= 30.5  # the tag has whole seconds


@AGES
def test_only_what_ec2_refuses_is_lost(time: VirtualClock, age: float, monkeypatch: pytest.MonkeyPatch) -> None:
    ec2 = StaleEc2(time, age)
    time.sleep(60)
    old, new = (witness_on(host, ec2, monkeypatch) for host in (A, B))
    ec2.lead_to(*PLACES[B])
    assert [new.reconcile_address(doubts, False) for doubts in (False, True)] == [HERE, HERE]
    assert old.reconcile_address(True, False) == WITH_PEER
    time.sleep(age)
    assert old.reconcile_address(False, False) == WITH_PEER


@AGES
def test_an_address_that_an_operator_has_disassociated_stays_so(
    time: VirtualClock, age: float, monkeypatch: pytest.MonkeyPatch
) -> None:
    ec2 = StaleEc2(time, age)
    time.sleep(60)
    serving = witness_on(A, ec2, monkeypatch)
    ec2.DisassociateAddress({"AssociationId": ec2.state["association"]})
    time.sleep(age)
    assert {serving.reconcile_address(doubts, False) for doubts in (True, False)} == {UNASSOCIATED}
    assert ec2.state["association"] == ""


def test_a_claim_may_have_been_renewed_while_ec2_was_asked(time: VirtualClock, monkeypatch: pytest.MonkeyPatch) -> None:
    """The answer is of the moment at which the question began. So the claim's seconds count from then on."""
    ec2 = StaleEc2(time, 5)
    time.sleep(60)
    serving, other = (witness_on(host, ec2, monkeypatch) for host in (A, B))
    serving.claim(4)
    began = time.now()
    assert other.read_claim().seconds_left > 0
    assert time.now() - began > 4


def test_without_the_right_to_mark_a_host_waits(time: VirtualClock, monkeypatch: pytest.MonkeyPatch) -> None:
    """A role that an earlier release has made may write the claims' tag alone."""
    ec2 = StaleEc2(time, 5)
    ec2.denied = {claim_tags.MARK_TAG_KEY}
    time.sleep(60)
    serving, other = (witness_on(host, ec2, monkeypatch) for host in (A, B))
    serving.claim(30)
    began = time.now()
    assert other.read_claim().seconds_left > 0
    assert time.now() - began >= UNMARKED_SECONDS


def test_answers_that_stay_old_are_no_answers(time: VirtualClock, monkeypatch: pytest.MonkeyPatch) -> None:
    ec2 = StaleEc2(time, 50)
    time.sleep(60)
    with pytest.raises(ApiError, match="returned only stale data"):
        witness_on(B, ec2, monkeypatch).read_claim()
    assert len(ec2.calls) < 20


@pytest.mark.parametrize(
    ("place", "is_sure", "writes"),
    [
        (PLACES[A], True, []),
        (PLACES[A], False, ["AssociateAddress"]),
        (("eni-0cccccccccccccccc", "10.0.9.9"), True, []),
        (("eni-0cccccccccccccccc", "10.0.9.9"), False, []),
    ],
)
def test_only_the_other_host_wins_it_and_only_a_doubt_costs_a_write(
    time: VirtualClock, monkeypatch: pytest.MonkeyPatch, place: tuple[str, str], is_sure: bool, writes: list[str]
) -> None:
    ec2 = StaleEc2(time, 0)
    ec2.lead_to(*place)
    assert witness_on(A, ec2, monkeypatch).reconcile_address(not is_sure, True) in (HERE, FOREIGN)
    assert [call for call in ec2.calls if call != "DescribeAddresses"] == writes


def test_a_claim_ends_by_ec2s_clock(time: VirtualClock, monkeypatch: pytest.MonkeyPatch) -> None:
    """The first answer tells how wrong this host's is."""
    ec2 = StaleEc2(time, 0)
    usual = ec2.ask

    def ask(parameters: Any, timeout: float) -> Any:
        answer = usual(parameters, timeout)
        ec2.clock_error = 300.0
        return answer

    monkeypatch.setattr(ec2, "ask", ask)
    Client(ec2, EIP).claim(A, 30)  # type: ignore[arg-type]
    until = int(ec2.state["tags"][claim_tags.CLAIM_TAG_KEY].split()[1])
    assert abs(until - (time.time() + 300 + 30)) < 1


# --- the rehearsals


@pytest.mark.parametrize(
    "action",
    [
        "AssociateAddress",
        "DisassociateAddress",
        "ReplaceRoute",
        "CreateRoute",
        claim_tags.CLAIM_TAG_KEY,
        claim_tags.MARK_TAG_KEY,
    ],
)
def test_each_right_that_is_missing_is_named(time: VirtualClock, action: str) -> None:
    ec2: Any = StaleEc2(time, 0)
    seen = Association(EIP, "eipassoc-1", *PLACES[A])
    calls = dry_run.calls(seen, *PLACES[B], [TABLE])
    assert dry_run.refused(ec2, calls, 10) == {}
    ec2.denied = {action}
    (name,) = dry_run.refused(ec2, calls, 10)
    assert action in name


@pytest.mark.parametrize("code", ["Timeout", "RequestLimitExceeded"])
def test_an_ec2_that_cannot_be_asked_has_refused_nothing(time: VirtualClock, code: str) -> None:
    ec2: Any = StaleEc2(time, 0)
    ec2.refusals = {"CreateTags": ApiError(code)}
    with pytest.raises(ApiError, match=code):
        dry_run.refused(ec2, dry_run.calls(Association(EIP), *PLACES[B], [TABLE]), 10)


def regular_check(ec2: StaleEc2, monkeypatch: pytest.MonkeyPatch, is_attached: bool = True) -> Outcome:
    """Of host B, which does not serve."""
    interface, private_ip = PLACES[B]
    client: Any = ec2
    own: Any = SimpleNamespace(
        interface_id=interface, private_ip=private_ip, elastic_ip=EIP, route_tables=[TABLE], ip_elsewhere=PLACES[A][1],
        mac_address="02:00:00:00:00:02",
    )  # fmt: skip
    monkeypatch.setattr(eip, "has_interface", lambda mac: is_attached)
    account = DriftScanner(
        Expected(interface, private_ip, EIP, (), [TABLE]),
        (),
        lambda: (client, lambda timeout: B),
        partial(eip.dry_run_takeover, own),
        ec2.time.now,
    )
    monkeypatch.setattr(account, "_describe", lambda client, end: None)
    return account.scan_from_standby()


@pytest.mark.parametrize("action", ["DescribeAddresses", "AssociateAddress", "DisassociateAddress", "CreateRoute"])
def test_the_regular_check_names_what_a_takeover_lacks(
    time: VirtualClock, monkeypatch: pytest.MonkeyPatch, action: str
) -> None:
    ec2 = StaleEc2(time, 0)
    assert (regular_check(ec2, monkeypatch).trouble, regular_check(ec2, monkeypatch).found) == ("", [])
    ec2.denied = {action}
    assert action in regular_check(ec2, monkeypatch).trouble
    assert "UnauthorizedOperation" in regular_check(ec2, monkeypatch).trouble


@pytest.mark.parametrize("is_denied", [False, True])
def test_the_regular_check_just_after_a_move_judges_the_new_association(
    time: VirtualClock, monkeypatch: pytest.MonkeyPatch, is_denied: bool
) -> None:
    ec2 = StaleEc2(time, 5.0, holder=B)
    time.sleep(60)
    ec2.lead_to(*PLACES[A])
    ec2.denied = {"DisassociateAddress"} if is_denied else set()
    trouble = regular_check(ec2, monkeypatch).trouble
    assert trouble.endswith("not authorized to perform: ec2:DisassociateAddress") if is_denied else trouble == ""


def test_a_free_address_is_no_trouble_and_the_check_is_bounded(
    time: VirtualClock, monkeypatch: pytest.MonkeyPatch
) -> None:
    ec2, given = StaleEc2(time, 0, holder=""), list[float]()
    for module in (eip, dry_run):
        monkeypatch.setattr(module, "time", time)
    monkeypatch.setattr(ec2, "dry_run", lambda parameters, timeout: given.append(timeout))
    assert regular_check(ec2, monkeypatch).trouble == ""
    assert 0 < max(given) <= 60


def test_a_new_instance_without_its_interface_could_not_take_over(
    time: VirtualClock, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert "is not attached" in regular_check(StaleEc2(time, 0), monkeypatch, is_attached=False).trouble


@pytest.mark.parametrize("code", ["OperationNotPermitted", "InvalidRouteTableID.NotFound", "SomethingNew"])
def test_an_unexpected_refusal_is_an_error(time: VirtualClock, monkeypatch: pytest.MonkeyPatch, code: str) -> None:
    """It counted as a pass, and the takeover would have met it."""
    ec2 = StaleEc2(time, 0)
    ec2.refusals = {"ReplaceRoute": ApiError(code, "says EC2")}
    assert f"EC2 would refuse ReplaceRoute: {code}: says EC2" in regular_check(ec2, monkeypatch).trouble
    ec2.refusals = {"CreateTags": ApiError(code, "says EC2")}
    outcome = regular_check(ec2, monkeypatch)
    assert outcome.trouble == ""
    assert outcome.found is not None
    assert f"EC2 would refuse CreateTags (evernat:serves): {code}" in outcome.found[0].reason


def test_a_host_that_may_write_no_tags_can_take_over(time: VirtualClock, monkeypatch: pytest.MonkeyPatch) -> None:
    """It is named, and keeps no service from going home."""
    ec2 = StaleEc2(time, 0)
    ec2.denied = {"CreateTags"}
    outcome = regular_check(ec2, monkeypatch)
    assert outcome.trouble == ""
    assert outcome.found is not None
    assert "may not call CreateTags (evernat:serves), CreateTags (evernat:asked)" in outcome.found[0].reason


def test_there_is_no_failback_without_the_elastic_ip(time: VirtualClock, monkeypatch: pytest.MonkeyPatch) -> None:
    ec2 = StaleEc2(time, 0)
    ec2.lead_to("eni-0cccccccccccccccc", "10.0.9.9")
    assert "outside this cluster" in regular_check(ec2, monkeypatch).trouble


@pytest.mark.parametrize(
    ("holder", "flags", "repairs"),
    [
        (A, [HELD], ["route"]),
        (A, [], []),
        (A, [HELD, LEAVING], []),
        (B, [HELD], []),
        ("", [], ["elastic_ip"]),
    ],
)
def test_drift_repair_writes_only_the_owners_routes_and_a_free_address(time, holder, flags, repairs):
    for name in flags:
        Flag(EIP, name).set()
    ec2 = StaleEc2(time, 0, holder)
    assert [kind for kind in ("elastic_ip", "route") if eip.may_repair(settings_of(A), ec2, kind, 5.0)] == repairs


# --- a planned move


@pytest.mark.parametrize(("kept", "begins"), [(True, False), (None, False), (False, True)])
def test_a_move_to_the_host_that_serves_already_is_done(
    monkeypatch: pytest.MonkeyPatch, log: Recorder, kept: bool | None, begins: bool
) -> None:
    """Both hosts served for 8 s, and a second pause cost an outage. kept: None where EC2 does not answer."""

    def keep(*_unused: Any) -> bool:
        if kept is None:
            raise ApiError("Timeout")
        return kept

    def share(_unused: Any) -> None:
        raise ocf.Failure("it has begun")

    ended: list[Any] = []
    config = SimpleNamespace(link_config=lambda: None, service_id=EIP, replication=False, named={}, mark=70)
    settings = SimpleNamespace(**{**vars(settings_of(B)), **vars(config)})
    for module, name, stand_in in (
        (migrate, "Lock", lambda *_unused: contextlib.nullcontext()),
        (SwitchoverMover, "check", lambda *_unused: None),
        (migrate, "_record_success", ended.append),
        (migrate.attributes, "publish", lambda *_unused: None),
        (migrate.attributes, "read", lambda *_unused: "none"),
        (migrate.netconfig, "read_view", lambda _config: SimpleNamespace(link=1)),
        (migrate.netconfig, "faults", lambda *_unused: []),
        (migrate.netconfig, "tear_down", lambda _config: None),
        (migrate.mirror, "disable", lambda _mark: None),
        (migrate.mirror, "enable", share),
    ):
        monkeypatch.setattr(module, name, stand_in)
    call: Any = SimpleNamespace(settings=settings, action="migrate_from", log=log, deadline=Deadline(60), environ={})
    tools: Any = SimpleNamespace(elastic_ip=SimpleNamespace(keep=keep), clock=VirtualClock())
    if begins:
        with pytest.raises(ocf.Failure, match="it has begun"):
            migrate.migrate_from(call, tools)
    else:
        assert migrate.migrate_from(call, tools) == 0
    assert len(ended) == (not begins)
