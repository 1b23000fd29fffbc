# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test when a node may take the Elastic IP, which calls it makes, and when it writes routes."""

from __future__ import annotations

import os
import threading
import time
from collections.abc import Callable
from contextlib import nullcontext
from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

import pytest

from _evernat_core.api import ApiError
from evernat.kernel import netconfig, netlink
from evernat.kernel.netconfig import PermanentLinkConfig, View
from evernat.kernel.netlink import Address, Link, Route, Rule
from evernat.pacemaker import commands, ocf
from evernat.resources.eip import claim_tags, cleanup, route_mover, switchover_mover, takeover
from evernat.resources.eip.association import Association
from evernat.resources.eip.client import Client
from evernat.resources.eip.routes import ACTIVE, Target
from evernat.resources.eip.routes import Route as ClientRoute
from evernat.state import change_marker, cutover, managed
from evernat.state.flags import HELD, PEER_UP, Flag
from evernat.util.deadline import Deadline
from evernat.watcher.modes import eip
from tests.support.node.eip_bench import (
    EIP,
    ME,
    OWN_ENI,
    OWN_IP,
    PARAMETERS,
    PEER,
    PEER_ENI,
    PEER_IP,
    TABLES,
    Bench,
    a_mark,
)

# Where ansible-test runs this, conftest.py makes the agents' library known.
from tests.support.node.fixtures import Recorder


@pytest.fixture
def bench(log: Recorder) -> Callable[..., Bench]:
    return lambda holder="", answers=False, swaps=False: Bench(log, holder, answers, swaps)


@pytest.mark.parametrize(
    ("holder", "calls"),
    [("", ["describe", "associate"]), (PEER, ["describe", "reassociate"]), (ME, ["describe"])],
)
def test_the_address_is_taken_from_a_silent_node(bench: Callable[..., Bench], holder: str, calls: list[str]) -> None:
    made = bench(holder)
    outcome = made.take()
    assert made.ec2.calls == [*calls, "route", "route"]
    assert made.ec2.place == (OWN_ENI, OWN_IP, ME)
    assert made.ec2.routes == dict.fromkeys(TABLES, OWN_ENI)
    assert outcome.previous_instance_id == (PEER if holder == PEER else None)


def test_a_host_that_answers_keeps_it(bench: Callable[..., Bench]) -> None:
    made = bench(PEER, answers=True)
    with pytest.raises(ocf.Failure, match="that node answers probes, so it is active"):
        made.take()
    assert made.ec2.calls == ["describe"]
    made.take(fenced=True)
    assert made.ec2.routes


def test_a_node_that_claims_the_address_keeps_it(bench: Callable[..., Bench]) -> None:
    made = bench(PEER)
    made.ec2.claim = f"{PEER} 1010"
    with pytest.raises(ocf.Failure, match="has claimed it, so it is active"):
        made.take()
    made.ec2.claim = f"{PEER} 999"
    made.take()


def test_the_claim_of_a_peer_that_pacemaker_has_stopped_is_ignored(bench):
    Flag(EIP, PEER_UP).set("joined")
    made = bench(PEER)
    made.ec2.claim = f"{PEER} 1010"
    made.take()
    assert made.ec2.place == (OWN_ENI, OWN_IP, ME)


def test_an_active_peer_that_rejoins_during_the_start_keeps_the_address(bench):
    Flag(EIP, PEER_UP).set("split")
    made = bench(PEER)
    made.deps.are_members = lambda hosts: True
    with pytest.raises(ocf.Failure, match="has rejoined the cluster"):
        made.take()
    assert made.ec2.place == (PEER_ENI, PEER_IP, PEER)


def test_an_address_that_an_operator_has_moved_stays_there(bench: Callable[..., Bench]) -> None:
    made = bench(PEER)
    made.ec2.place = ("eni-0cccccccccccccccc", "10.0.9.9", "i-0cccccccccccccccc")
    with pytest.raises(ocf.Failure, match="outside this cluster"):
        made.take()
    with pytest.raises(ocf.Failure, match="outside this cluster"):
        made.take(fenced=True)
    with pytest.raises(ocf.Failure, match="outside this cluster"):
        made.switch_over()
    assert not {"reassociate", "disassociate", "associate"} & set(made.ec2.calls)


def test_it_is_taken_from_this_hosts_former_interface_though_the_other_host_answers(
    bench: Callable[..., Bench],
) -> None:
    made = bench(PEER, answers=True)
    made.ec2.place = ("eni-0cccccccccccccccc", OWN_IP, "")
    made.take()
    assert made.ec2.place == (OWN_ENI, OWN_IP, ME)


def test_the_loser_of_the_race_writes_no_route(bench: Callable[..., Bench]) -> None:
    made = bench()

    def win(action: str) -> None:
        if action == "associate" and not made.ec2.association:
            made.ec2.place, made.ec2.association = (PEER_ENI, PEER_IP, PEER), "eipassoc-the-others"

    made.ec2.before = win
    with pytest.raises(ocf.Failure, match=f"lost the race: {EIP} is associated with {PEER_IP} of {PEER_ENI}"):
        made.take()
    assert "disassociate" not in made.ec2.calls
    assert made.ec2.routes == {}


def test_a_node_that_was_paused_after_the_association_writes_no_route(bench):
    made = bench()
    made.service._call.log = lambda level, step="", **fields: made.clock.sleep(6 if step == "route" else 0)
    made.take()
    assert made.ec2.routes == {}


def test_a_node_that_was_paused_after_its_read_reads_again(bench):
    made = bench(PEER)

    def pause_during_the_probes():
        made.clock.sleep(6)
        made.ec2.claim = f"{PEER} 1010"

    made.deps.answers = pause_during_the_probes
    with pytest.raises(ocf.Failure, match="has claimed it"):
        made.take()
    assert "reassociate" not in made.ec2.calls


@pytest.mark.parametrize(
    ("holder", "errors", "answers", "resumes"),
    [(ME, [], False, True), (ME, ["Timeout"], False, True), (ME, ["Timeout"], True, False), (PEER, [], False, False)],
)
def test_the_last_holder_resumes_unless_the_peer_has_the_address(bench, holder, errors, answers, resumes):
    Flag(EIP, HELD).set()
    made = bench(holder, answers)
    made.ec2.errors["keep"] = errors
    assert (made.service.is_ours(), Flag(EIP, HELD).is_set()) == (resumes, holder == ME)


def test_a_start_without_ec2_gives_way_to_a_peer_that_may_not_need_it(bench):
    Flag(EIP, PEER_UP).set("joined")
    made = bench(PEER)
    made.ec2.errors["describe"], began = ["Unavailable"] * 999, made.clock.now()
    with pytest.raises(ocf.Failure, match="the peer may not need it"):
        made.take()
    assert made.clock.now() - began < 7


@pytest.mark.parametrize("code", ["RequestLimitExceeded", "Timeout", "InternalError"])
@pytest.mark.parametrize("action", ["describe", "reassociate", "disassociate", "associate", "route"])
def test_an_error_is_no_end(bench: Callable[..., Bench], action: str, code: str) -> None:
    made = bench(PEER, swaps=action in ("disassociate", "associate"))
    made.ec2.errors[action] = [code, code]
    made.take()
    assert made.ec2.place == (OWN_ENI, OWN_IP, ME)
    assert made.ec2.routes == dict.fromkeys(TABLES, OWN_ENI)


def test_a_busy_ec2_is_asked_for_the_same_again(bench: Callable[..., Bench]) -> None:
    """Where it refuses most calls, a read before each write would take the longest.

    The first refusal alone is followed by a look: the other host's claim may have met the same, and be there by now.
    """
    made = bench(PEER)
    made.ec2.errors["reassociate"] = ["RequestLimitExceeded"] * 4
    made.take()
    assert made.ec2.calls[:8] == ["describe", "reassociate", "mark", "describe", *["reassociate"] * 4]


def test_a_free_address_is_requested_without_another_read(bench):
    made = bench(PEER, swaps=True)
    made.ec2.errors["associate"] = ["RequestLimitExceeded"] * 30
    made.take()
    assert made.ec2.calls[:33] == ["describe", "disassociate", *["associate"] * 31]


def test_the_compare_and_swap_follows_if_ec2_objects_to_the_peers_state(bench):
    made = bench(PEER)
    made.ec2.errors["reassociate"] = ["IncorrectInstanceState"]
    made.take()
    assert made.ec2.calls[:5] == ["describe", "reassociate", "describe", "disassociate", "associate"]


def test_a_host_that_is_back_while_ec2_is_busy_keeps_it(bench: Callable[..., Bench]) -> None:
    made = bench(PEER)
    made.ec2.errors["reassociate"] = ["RequestLimitExceeded"] * 9
    made.service._deps.answers = lambda: made.ec2.calls.count("reassociate") >= 4
    with pytest.raises(ocf.Failure, match="that node answers probes, so it is active"):
        made.take()
    assert made.ec2.calls.count("reassociate") == 4
    assert made.ec2.place[2] == PEER


@pytest.mark.parametrize("ended", [True, False])
def test_an_end_without_an_answer_is_no_reason_to_wait(bench: Callable[..., Bench], ended: bool) -> None:
    """EC2 gives nobody an address that leads elsewhere, so the next call tells."""
    made = bench(PEER, swaps=True)
    made.ec2.errors["disassociate"] = ["Timeout"]
    made.ec2.before = lambda action: made.ec2.end() if ended and action == "disassociate" else None
    began = made.clock.now()
    made.take()
    assert made.clock.now() == began
    assert made.ec2.calls[:3] == ["describe", "disassociate", "associate"]
    assert made.ec2.place == (OWN_ENI, OWN_IP, ME)


def test_an_end_without_an_answer_is_not_repeated_after_a_fence_either(bench: Callable[..., Bench]) -> None:
    made = bench(PEER, swaps=True)
    made.ec2.errors["disassociate"] = ["Timeout"]
    made.take(fenced=True)
    assert made.ec2.calls[:3] == ["describe", "disassociate", "associate"]


def test_an_old_read_is_repeated_before_a_write(bench: Callable[..., Bench]) -> None:
    made = bench(PEER)
    made.ec2.errors["reassociate"] = ["RequestLimitExceeded"] * 40
    made.take()
    assert made.ec2.calls.count("describe") >= 4
    assert made.ec2.calls.count("mark") == 1  # the same trouble all along


def test_a_denied_end_of_what_is_over_is_no_denial(bench: Callable[..., Bench]) -> None:
    """EC2 can't tell whose an association was that is over, so it denies that."""
    made = bench(PEER, swaps=True)

    def end(action: str) -> None:
        if action == "disassociate":
            made.ec2.place, made.ec2.association = ("", "", ""), ""

    made.ec2.before = end
    made.ec2.errors["disassociate"] = ["UnauthorizedOperation"]
    made.take()
    denied = bench(PEER, swaps=True)
    denied.ec2.errors["disassociate"] = ["UnauthorizedOperation"] * 9
    with pytest.raises(ocf.Failure, match="UnauthorizedOperation"):
        denied.take()
    assert denied.ec2.calls.count("disassociate") == 4  # a refusal may pass


@pytest.mark.parametrize(
    ("action", "code", "fenced", "calls"),
    [
        ("describe", "RequestLimitExceeded", False, "describe mark describe reassociate"),
        ("describe", "Timeout", False, "describe mark describe reassociate"),
        ("reassociate", "RequestLimitExceeded", True, "describe reassociate reassociate"),
        ("disassociate", "InvalidAssociationID.NotFound", False, "describe disassociate associate"),
        ("disassociate", "UnauthorizedOperation", False, "describe disassociate associate"),
    ],
)
def test_a_start_after_one_that_failed_gets_over_an_error(
    bench: Callable[..., Bench], action: str, code: str, fenced: bool, calls: str
) -> None:
    """It does not begin anew after a refusal. The other host's claim counts only if that host was not fenced."""
    made = bench(PEER, swaps=action == "disassociate")
    made.service.failed, made.ec2.errors[action] = 1, [code]
    made.ec2.before = lambda called: made.ec2.end() if called == "associate" else None
    made.take(fenced)
    assert made.ec2.calls == [*calls.split(), "route", "route"]


@pytest.mark.parametrize(("asker", "age", "claimed"), [(ME, 60, ""), (PEER, 0, ""), (ME, 5, f"{PEER} 998")])
def test_a_response_that_may_hide_a_claim_is_requested_again(
    bench: Callable[..., Bench], asker: str, age: float, claimed: str
) -> None:
    """One that is old, of unknown age, or of a moment at which the last claim still held."""
    made = bench(PEER)
    made.ec2.mark, made.ec2.claim = claim_tags.mark(EIP, asker, time.time() - age)["Tag.1.Value"], claimed
    made.ec2.before = lambda action: setattr(made.ec2, "claim", f"{PEER} 1030") if action == "mark" else None
    with pytest.raises(ocf.Failure, match="has claimed it, so it is active"):
        made.take()


def test_a_withdrawn_claim_blocks_no_failover(bench: Callable[..., Bench]) -> None:
    made = bench(PEER)
    made.ec2.claim = f"{PEER} 1030"
    made.ec2.before = lambda action: setattr(made.ec2, "claim", f"{PEER} 0") if action == "mark" else None
    made.take()
    assert made.ec2.place[2] == ME


def test_one_answer_with_another_holder_is_no_lost_race(bench: Callable[..., Bench]) -> None:
    made = bench()
    answers = [Association(EIP, mark=a_mark()), Association(EIP, "old", PEER_ENI, PEER_IP), Association(EIP)]
    made.ec2.describe = lambda timeout: answers.pop(0)  # type: ignore[method-assign]
    made.ec2.errors["associate"], began = ["Resource.AlreadyAssociated"], made.clock.now()
    made.take()
    assert made.ec2.place[2] == ME
    assert made.clock.now() - began == pytest.approx(takeover.REREAD_INTERVAL)
    assert "mark" not in made.ec2.calls  # an old answer is no trouble of EC2's


@pytest.mark.parametrize(
    ("action", "code", "reason"),
    [
        ("associate", "Resource.AlreadyAssociated", "gave up after"),
        ("describe", "RequestLimitExceeded", "gave up after"),
    ],
)
def test_errors_without_end_fail_the_start_and_ec2_is_not_hammered(
    bench: Callable[..., Bench], action: str, code: str, reason: str
) -> None:
    made = bench()
    made.ec2.errors[action] = [code] * 1000  # more than the pauses leave time for
    with pytest.raises(ocf.Failure, match=reason):
        made.take()


def test_no_call_is_given_more_time_than_the_start_has(bench: Callable[..., Bench]) -> None:
    made, given = bench(PEER), set[float]()
    made.ec2.mark, made.ec2.errors = "", {"mark": ["UnauthorizedOperation"]}
    made.ec2.wait = lambda action, timeout: given.add(timeout)
    made.service.take(False, Deadline(1.0, made.clock.now))
    assert given == {1.0}


def test_a_start_waits_for_the_slowest_table(bench: Callable[..., Bench], monkeypatch: pytest.MonkeyPatch) -> None:
    def late(target: Any, daemon: bool, args: Any = ()) -> Any:
        assert daemon
        start = Mock()
        return SimpleNamespace(start=start, join=lambda timeout: start.called and timeout > 5 and target(*args))

    monkeypatch.setattr(route_mover, "threading", SimpleNamespace(Thread=late))
    made = bench()
    made.service._settings.route_tables[:] = tables = [*TABLES, "rtb-0cccccccccccccccc"]
    made.take()
    assert made.ec2.routes == dict.fromkeys(tables, OWN_ENI)


@pytest.mark.parametrize("link", [None, "ens6"])
def test_the_link_is_required_but_does_not_show_which_node_has_the_address(
    bench: Callable[..., Bench], monkeypatch: pytest.MonkeyPatch, link: str | None
) -> None:
    monkeypatch.setattr(netconfig, "wait_for_link", lambda mac, deadline: {PARAMETERS["mac_address"]: link}[mac])
    service = bench(PEER).service
    assert (service.wait_until_here(Deadline(30)), service.is_ours()) == (bool(link), False)


def test_a_table_that_may_not_be_changed_keeps_no_others_waiting(bench: Callable[..., Bench]) -> None:
    made = bench()
    made.ec2.errors["route"] = ["InvalidRouteTableID.NotFound"]
    made.take()
    assert len(made.ec2.routes) == 1
    (warning,) = (fields for level, fields in made.log.lines if level == "warning")
    assert {warning["table"], *made.ec2.routes} == set(TABLES)
    assert "could not be pointed at this node" in warning["reason"]


def test_a_planned_move_never_leaves_it_free(bench: Callable[..., Bench]) -> None:
    made = bench(PEER, answers=True)
    outcome = made.switch_over()
    assert made.ec2.calls == ["mark", "describe", "associate", "route", "route"]
    assert outcome.previous_instance_id == PEER
    assert outcome.phases == dict.fromkeys(("describe", "associate", "routes"), 0.0)
    assert made.service.log_fields() == {"public_ip": PARAMETERS["public_ip"]}


@pytest.mark.parametrize("code", ["RequestLimitExceeded", "Timeout"])
@pytest.mark.parametrize("action", ["describe", "associate", "route"])
def test_an_error_does_not_end_a_planned_move(bench: Callable[..., Bench], action: str, code: str) -> None:
    made = bench(PEER, answers=True)
    made.ec2.errors[action] = [code, code]
    made.switch_over()
    assert made.ec2.place == (OWN_ENI, OWN_IP, ME)
    assert made.ec2.routes == dict.fromkeys(TABLES, OWN_ENI)


@pytest.mark.parametrize("code", ["UnauthorizedOperation", "Unavailable"])
@pytest.mark.parametrize("action", ["describe", "associate"])
def test_only_a_lasting_error_ends_a_switchover(bench, action, code):
    made = bench(PEER, answers=True)
    made.ec2.errors[action], began = [code] * 999, made.clock.now()
    with pytest.raises(ocf.Failure, match=code):
        made.switch_over()
    assert made.clock.now() - began <= switchover_mover.RETRY_SECONDS
    assert (made.ec2.place[2], Flag(EIP, HELD).is_set()) == (PEER, False)
    made.ec2.errors[action] = [code]
    made.switch_over()
    assert (made.ec2.place[2], Flag(EIP, HELD).is_set()) == (ME, True)


def test_traffic_decides_a_switchover_whose_response_was_lost(bench):
    made = bench(PEER, answers=True)
    made.ec2.errors["associate"], began = ["Timeout"] * 9999, made.clock.now()
    with pytest.raises(ocf.Failure, match="Timeout"):
        made.switch_over(has_arrived=False)
    assert made.clock.now() - began > 130
    made.switch_over(has_arrived=True)
    assert Flag(EIP, HELD).is_set()


def test_no_switchover_goes_to_an_unfit_eni(bench):
    made = bench(PEER, answers=True)
    with pytest.raises(ocf.Failure, match="is not attached"):
        made.switch_over(unfit="is not attached")
    assert "associate" not in made.ec2.calls


def test_a_claim_holds_for_a_while() -> None:
    text = claim_tags.write(EIP, PEER, 1010.0)["Tag.1.Value"]
    assert [claim_tags.seconds_left(text, now) for now in (1000.0, 1010.0)] == [10, 0]
    assert not claim_tags.seconds_left(text, 1010.0 - claim_tags.MAX_CLAIM_SECONDS - 1)  # a clock that was far ahead
    assert not any(claim_tags.seconds_left(other, 1000.0) for other in ("", PEER, f"{PEER} soon", f"{PEER} 0", " 1010"))


@pytest.mark.parametrize(
    ("address", "author", "seconds"),
    [(PEER_IP, PEER, 10), (PEER_IP, ME, 10), (OWN_IP, PEER, 0), (OWN_IP, ME, 0), ("", PEER, 10), ("", ME, 0)],
)
def test_a_claim_protects_the_node_that_has_the_address(address, author, seconds):
    seen = Association(EIP, address and "eipassoc-1", private_ip=address, claim=f"{author} 1010")
    assert seen.claimed_for(ME, PEER_IP, 1000.0) == seconds


def test_a_mark_has_an_age_for_the_host_that_wrote_it() -> None:
    written = claim_tags.mark(EIP, ME, 1000.0)
    assert written["ResourceId.1"] == EIP
    assert [claim_tags.age(text, ME, 1002.5) for text in (written["Tag.1.Value"], f"{ME} soon")] == [2.5, None]


class Answers:
    """EC2 by its answers, in XML; keeps what was asked."""

    region, clock_error = "eu-west-1", 3.0

    def __init__(self, *answers: Any) -> None:
        self.answers, self.asked = list(answers), list[Any]()

    def ask(self, parameters: Any, timeout: float) -> Any:
        from xml.etree import ElementTree

        self.asked.append(dict(parameters))
        answer = self.answers.pop(0)
        if isinstance(answer, ApiError):
            raise answer
        return ElementTree.fromstring(answer)


def test_ec2_is_asked_in_its_own_words() -> None:
    address = f"""<r><addressesSet><item><allocationId>{EIP}</allocationId><associationId>eipassoc-1</associationId>
        <networkInterfaceId>{PEER_ENI}</networkInterfaceId><privateIpAddress>{PEER_IP}</privateIpAddress>
        <tagSet><item><key>evernat:serves</key><value>{PEER} 5</value></item></tagSet></item></addressesSet></r>"""
    ec2: Any = Answers(address, "<r><associationId>eipassoc-2</associationId></r>", "<r/>", "<r/>")
    client = Client(ec2, EIP)
    seen = client.describe(1.0)
    assert (seen.association_id, seen.private_ip, seen.claim) == ("eipassoc-1", PEER_IP, f"{PEER} 5")
    assert client.associate(OWN_ENI, OWN_IP, 1.0) == "eipassoc-2"
    assert ec2.asked[-1]["AllowReassociation"] == "false"
    client.claim(ME, 0)
    assert ec2.asked[-1]["Tag.1.Value"] == f"{ME} 0"
    client.put_route(ClientRoute(TABLES[0]), OWN_ENI, 1.0)
    assert ec2.asked[-1]["Action"] == "ReplaceRoute"


def test_a_prefetched_read_counts_as_the_first() -> None:
    address, other = (
        f"<r><addressesSet><item><allocationId>{EIP}</allocationId><associationId>{each}</associationId></item></addressesSet></r>"
        for each in ("eipassoc-1", "eipassoc-2")
    )
    ec2: Any = Answers(address, other)
    ec2.ask, client = Mock(wraps=ec2.ask), Client(ec2, EIP)
    client.prefetch_description()
    assert [client.describe(1.0).association_id for _unused in range(2)] == ["eipassoc-1", "eipassoc-2"]
    assert len(ec2.asked) == 2
    assert ec2.ask.call_args.args[1] == 1.0  # the second one has the time that it is given


def test_a_prefetch_runs_in_the_background() -> None:
    ec2: Any = Answers()
    askers = []

    def ask(parameters: Any, timeout: float) -> Any:
        askers.append(threading.current_thread())
        raise ApiError("Timeout")

    ec2.ask, client = ask, Client(ec2, EIP)
    client.prefetch_description()
    with pytest.raises(ApiError):
        client.describe(1.0)
    assert [each is threading.current_thread() for each in askers] == [False, True]


def test_a_table_without_a_default_route_gets_one() -> None:
    missing = ApiError("InvalidParameterValue", "There is no route defined for '0.0.0.0/0' in the route table.")
    ec2: Any = Answers(missing, "<r/>")
    Client(ec2, EIP).put_route(ClientRoute(TABLES[0]), OWN_ENI, 1.0)
    assert [each["Action"] for each in ec2.asked] == ["ReplaceRoute", "CreateRoute"]


def test_an_address_that_is_gone_is_named() -> None:
    ec2: Any = Answers("<r><addressesSet/></r>")
    with pytest.raises(ApiError, match=f"there is no {EIP}"):
        Client(ec2, EIP).describe(1.0)


# --- in the kernel: the link stays, and the address tells


CONFIG = PermanentLinkConfig(
    "02:00:00:00:00:01", OWN_IP, ("10.0.1.0", 24), None, 100, 100, mark=70, nat_ip="198.51.100.1"
)


def view(*addresses: str, rules: tuple[Rule, ...] = (), snat: bool = True) -> View:
    link = Link(3, "ens6", "02:00:00:00:00:01", True, True)
    routes = [Route(100, "0.0.0.0", 0, index=3, gateway="10.0.1.1"), Route(100, "0.0.0.0", 0, netlink.RTN_BLACKHOLE)]
    return View(link, [Address(3, ip, 32) for ip in addresses], routes, list(rules), {}, snat)


def test_the_address_alone_determines_the_active_node() -> None:
    assert netconfig.is_stopped(view(netconfig.PLACEHOLDER_ADDRESS), CONFIG)
    assert not netconfig.is_stopped(view(netconfig.PLACEHOLDER_ADDRESS, OWN_IP), CONFIG)


def test_the_routing_of_client_packets_to_this_node_is_checked() -> None:
    ours = (Rule(100, 100, source=OWN_IP), Rule(100, 100, mark=70))
    assert netconfig.faults(view(OWN_IP, rules=ours), CONFIG) == []
    assert netconfig.faults(view(OWN_IP, rules=ours[:1]), CONFIG) == ["routing rule fwmark 0x46 lookup 100 is missing"]
    assert netconfig.faults(view(OWN_IP, rules=ours, snat=False), CONFIG) == ["no SNAT rule to 198.51.100.1"]


class KernelWithBoth:
    """A kernel in which the service's address is on the link that stays. Keeps what was taken away, in order."""

    def __init__(self) -> None:
        self.held = [Address(3, netconfig.PLACEHOLDER_ADDRESS, 32), Address(3, OWN_IP, 32)]
        self.group = CONFIG.mark
        self.gone: list[Any] = []

    def __enter__(self) -> KernelWithBoth:
        return self

    def __exit__(self, *exc: object) -> None:
        pass

    def links(self) -> list[Link]:
        return [Link(3, "ens6", str(CONFIG.mac), True, True, group=self.group or 0)]

    def set_group(self, index: int, group: int) -> None:
        self.gone.append(f"group {self.group}")

    def addresses(self) -> list[Address]:
        return list(self.held)

    def delete_rule(self, rule: Rule) -> None:
        self.gone.append(rule.mark)

    def delete_address(self, address: Address) -> None:
        self.gone.append(address.ip)


def test_a_node_that_is_no_longer_active_stops_answering_probes(monkeypatch: pytest.MonkeyPatch) -> None:
    """First the clients' packets go to the other host, then the address goes by which that one asks."""
    kernel = KernelWithBoth()
    monkeypatch.setattr(netconfig, "Netlink", lambda: kernel)
    netconfig.tear_down(CONFIG)
    assert kernel.gone == [f"group {CONFIG.mark}", CONFIG.mark, OWN_IP]


@pytest.mark.parametrize("addresses", [[], [Address(3, OWN_IP, 32)]])
def test_a_standby_brings_up_only_a_link_that_was_never_configured(monkeypatch, addresses):
    kernel = Mock(links=lambda: [Link(3, "ens6", CONFIG.mac, False, False)], addresses=lambda: addresses)
    kernel.routes.return_value = []
    monkeypatch.setattr(netconfig, "Netlink", lambda: nullcontext(kernel))
    monkeypatch.setattr("evernat.kernel.udev.wait_until_named", Mock())
    netconfig.open_standby_link(CONFIG.mac)
    assert kernel.set_link.call_count == kernel.set_sysctls.call_count == (not addresses)


def test_the_hosts_own_interface_is_known_by_its_mac(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(netlink, "Netlink", KernelWithBoth)
    assert (eip.has_interface(str(CONFIG.mac)), eip.has_interface("02:00:00:00:00:02")) == (True, False)


def test_the_groups_of_other_services_stay(monkeypatch: pytest.MonkeyPatch) -> None:
    kernel = KernelWithBoth()
    kernel.group = 71
    monkeypatch.setattr(netconfig, "Netlink", lambda: kernel)
    netconfig.tear_down(CONFIG)
    assert kernel.gone == [CONFIG.mark, OWN_IP]


# --- what Pacemaker keeps of a planned move


def a_call(action: str, **environ: str) -> Any:
    settings = SimpleNamespace(service_id=EIP)
    return SimpleNamespace(action=action, environ=environ, settings=settings, deadline=Deadline(5), log=Recorder())


@pytest.mark.parametrize(
    ("code", "asked", "warned"), [(0, 2, False), (commands.NO_MATCH_EXIT_CODE, 1, False), (1, 1, True)]
)
def test_the_old_hosts_part_is_forgotten_once(
    tmp_path: Any, monkeypatch: pytest.MonkeyPatch, code: int, asked: int, warned: bool
) -> None:
    """If the old host has not stopped yet, it is not there to be forgotten."""
    begun: list[list[str]] = []
    monkeypatch.setattr(cleanup, "SOURCE_NODE_FILE", f"{tmp_path}/{{}}")
    monkeypatch.setattr(commands, "begin", begun.append)
    monkeypatch.setattr(commands, "end", lambda child, deadline: (code, ""))
    monitor = a_call("monitor", OCF_RESOURCE_INSTANCE="eip-nat-a")
    cleanup.clear(monitor)
    cleanup.record_switchover(a_call("migrate_from", OCF_RESKEY_CRM_meta_migrate_source="nat-a"))
    cleanup.clear(monitor)
    assert begun == []
    ended = time.time() - cleanup.CLEANUP_DELAY_SECONDS
    os.utime(tmp_path / EIP, (ended, ended))
    cleanup.clear(monitor)
    cleanup.clear(monitor)
    assert len(begun) == asked
    assert begun[0][:-1] == [*commands.CIB, "--xpath"]
    assert begun[0][-1].startswith(
        "//node_state[@uname='nat-a']//lrm_resource[@id='eip-nat-a']/lrm_rsc_op[@operation='migrate_to']"
    )
    assert begun[1:] in ([], [["crm_resource", "--refresh", "--resource", "eip-nat-a", "--node", "nat-a"]])
    assert bool(monitor.log.lines) is warned


def test_a_host_that_may_write_no_mark_takes_it_all_the_same(bench: Callable[..., Bench], log: Recorder) -> None:
    made = bench(PEER)
    made.ec2.mark, made.ec2.errors = "", {"mark": ["UnauthorizedOperation"]}
    made.take()
    assert made.ec2.place[2] == ME
    assert any("may not write evernat:asked" in fields.get("reason", "") for _level, fields in log.lines)


def test_a_host_that_may_write_no_mark_heeds_the_other_ones_claim(bench: Callable[..., Bench]) -> None:
    made = bench(PEER)
    made.ec2.mark, made.ec2.claim, made.ec2.errors = "", f"{PEER} 1010", {"mark": ["UnauthorizedOperation"]}
    with pytest.raises(ocf.Failure, match="has claimed it, so it is active"):
        made.take()


@pytest.mark.parametrize(
    ("action", "calls"),
    [("mark", "mark describe mark describe"), ("reassociate", "mark describe reassociate mark describe")],
)
def test_an_answer_from_before_ec2s_trouble_ends_no_association(
    bench: Callable[..., Bench], action: str, calls: str
) -> None:
    made = bench(PEER)
    made.ec2.mark, made.ec2.errors = "", {action: ["RequestLimitExceeded"]}
    made.take()
    assert made.ec2.calls == ["describe", *calls.split(), "reassociate", "route", "route"]


def test_a_denied_end_does_not_hide_why_the_address_cannot_come_here(bench: Callable[..., Bench]) -> None:
    made = bench(PEER, swaps=True)
    made.ec2.errors = {"disassociate": ["UnauthorizedOperation"] * 9, "associate": ["Gateway.NotAttached"] * 9}
    with pytest.raises(ocf.Failure, match=r"EC2 refused: Gateway\.NotAttached"):
        made.take()


def test_a_route_that_was_throttled_for_long_is_not_written_once_the_address_has_left(
    bench: Callable[..., Bench],
) -> None:
    made = bench()
    made.service._settings.route_tables[:], until = TABLES[:1], made.clock.now() + 10

    def throttle(action: str) -> None:
        if action == "route" and made.clock.now() < until:
            made.ec2.place = (PEER_ENI, PEER_IP, PEER)
            raise ApiError("RequestLimitExceeded")

    made.ec2.before = throttle
    made.take()
    assert made.ec2.routes == {}


def test_a_move_returns_the_duration_of_each_step(bench: Callable[..., Bench]) -> None:
    made = bench(PEER, swaps=True)
    made.service._settings.route_tables[:] = TABLES[:1]
    made.ec2.wait = lambda action, timeout: made.clock.sleep(0.5)
    assert made.take().phases == dict.fromkeys(("describe", "disassociate", "associate", "routes"), 0.5)


def test_the_time_of_the_routes_has_the_pauses_between_their_tries(bench: Callable[..., Bench]) -> None:
    made = bench()
    made.ec2.errors["route"], began = ["RequestLimitExceeded"], made.clock.now()
    assert made.take().phases["routes"] == made.clock.now() - began > 0


def test_the_log_has_each_write(bench: Callable[..., Bench], log: Recorder) -> None:
    bench(PEER, swaps=True).take()
    assert [fields["step"] for level, fields in log.lines if level == "notice"] == [
        "disassociate",
        "associate",
        "route",
        "route",
    ]
    ended, taken, *routes = (fields for level, fields in log.lines if level == "notice")
    assert (ended["association"], ended["previous"]) == (f"eipassoc-{PEER}", PEER)
    assert (taken["interface"], taken["address"]) == (OWN_ENI, OWN_IP)
    assert sorted((each["table"], each["interface"]) for each in routes) == [(table, OWN_ENI) for table in TABLES]


@pytest.mark.parametrize(("action", "times"), [("reassociate", 3), ("describe", 1)])
def test_a_call_that_ec2_throttles_is_made_again_after_a_pause(
    bench: Callable[..., Bench], action: str, times: int
) -> None:
    made = bench(PEER)
    made.ec2.errors, began = {action: ["RequestLimitExceeded"] * times}, made.clock.now()
    made.take()
    assert (made.ec2.place[2], made.clock.now() > began) == (ME, True)


@pytest.mark.parametrize("answers", [False, True])
@pytest.mark.parametrize("where", ["foreign", "replaces", "free", "peer"])
def test_a_start_leaves_a_pending_address_to_the_deployment(bench: Any, where: str, answers: bool) -> None:
    node = bench(PEER if where in ("foreign", "peer") else "", answers)
    node.ec2.has_predecessor = where == "replaces"
    if where == "foreign":
        node.ec2.place = ("eni-0cccccccccccccccc", "10.0.1.99", "")
    assert not node.service.is_ours()
    cutover.begin([EIP])
    assert node.service.is_ours() == (where in ("foreign", "replaces") and not answers)
    assert {*node.ec2.calls} <= {"describe"}
    os.utime(cutover.PENDING_FILE, (0, time.time() - cutover.EXPIRY_SECONDS))
    assert not node.service.is_ours()


def test_a_start_leaves_a_pending_route_to_the_deployment(bench: Any) -> None:
    cutover.begin(TABLES[:1])
    node = bench()
    node.take()
    assert node.ec2.routes == {TABLES[1]: OWN_ENI}


@pytest.mark.parametrize("is_first", [False, True])
@pytest.mark.parametrize("is_deploying", [False, True])
@pytest.mark.parametrize("tool", managed.TOOLS)
def test_only_the_first_run_of_configure_takes_a_route_from_a_gateway(bench, monkeypatch, tool, is_deploying, is_first):
    monkeypatch.setattr(managed, "read_tool", lambda: tool)
    monkeypatch.setattr(change_marker, "is_set", lambda: is_deploying)
    monkeypatch.setattr(route_mover, "threading", SimpleNamespace(Thread=InlineThread))
    node = bench()
    node.deps.lacks_default = lambda name, deadline: is_first
    node.ec2.targets = {ClientRoute(TABLES[0]): Target(ACTIVE)}
    node.take()
    assert [*node.ec2.routes] == (TABLES if is_first and is_deploying and tool == managed.CONFIGURE else TABLES[1:])


def test_a_failing_tag_api_does_not_delay_a_start_after_fencing(bench):
    node = bench(PEER)
    node.ec2.health.record_error(False)  # which requires a consistent read
    node.ec2.errors["mark"] = ["RequestLimitExceeded"] * 1000
    node.take(fenced=True)
    assert node.ec2.calls.count("mark") == 1


class InlineThread(threading.Thread):
    def start(self):
        super().start()
        self.join()
