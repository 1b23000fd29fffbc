# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the fault suite's pure helpers: journal, kernel, CIB and file parsers, random faults, and results."""

from __future__ import annotations

import errno
import os
import random
import socket
import struct
import xml.etree.ElementTree as ET
from collections.abc import Iterator
from pathlib import Path

import pytest

from lab.hosts.wait import wait_until
from lab.journal import Entry
from lab.vpc import namespaces
from plugins.module_utils._traffic import svg
from tests.faults import case, cluster_log, kernel_state, leaks, random_runs, report, results, runner, stage
from tests.faults.kernel_state import DataPath, Kernel
from tests.support.fault_histories import A, call, keep, operation, outage, takeover, whole

# --- the journal --------------------------------------------------------------------------------------------------


def told(*lines: tuple[float, str, str], wanted: tuple[str, ...] = ()) -> list[dict[str, object]]:
    return list(cluster_log.events("i-a", [Entry(*line) for line in lines], wanted))


def test_an_operation_is_its_request_and_its_result() -> None:
    controller = "pacemaker-controld"
    (operation, journal) = told(
        (1.0, controller, " notice: Requesting local execution of start operation for eni on nat-a"),
        (3.5, controller, " notice: Result of start operation for eni on nat-a: OK"),
    )
    assert operation == {
        "t": 3.5, "kind": "operation", "host": "i-a", "resource": "eni", "task": "start", "began": 1.0, "rc": 0,
        "result": "OK",
    }  # fmt: skip
    assert journal == {"t": 3.5, "kind": "journal", "host": "i-a", "lines": 2, "begins": False}


def test_a_recurring_monitor_logs_no_beginning() -> None:
    (operation, _) = told((3.5, "", " notice: Result of monitor operation for eni on nat-a: Not running"))
    assert (operation["began"], operation["rc"]) == (None, 7)


def test_an_operation_without_a_result_is_reported() -> None:
    (unanswered, _) = told((1.0, "", " notice: Requesting local execution of stop operation for eni on nat-a"))
    assert unanswered == {"t": 1.0, "kind": "unanswered", "host": "i-a", "resource": "eni", "task": "stop"}


@pytest.mark.parametrize(
    ("words", "code"),
    [
        ("OK", 0),
        ("ok", 0),
        ("Not running", 7),
        ("not running (eni is on no link)", 7),
        ("Error occurred", 1),
        ("error (the API is down)", 1),
        ("Invalid parameter", 2),
        ("Not configured", 6),
        ("Degraded", 190),
        ("Service is active but might fail soon (DeleteOnTermination is on)", 190),
        ("Timed Out after 20s (Resource agent did not complete within 20s)", None),
        ("Cancelled", None),
    ],
)
def test_pacemakers_words_are_the_agents_codes(words: str, code: int | None) -> None:
    assert cluster_log.code(words) == code


def test_members_agents_lost_lines_and_wanted_ones() -> None:
    kinds = told(
        (0.5, cluster_log.BEGINNING, "a history begins"),
        (1.0, "corosync", "  [QUORUM] Members[2]: 1 2"),
        (2.0, "eni(eni)", "action=stop rc=0 eni=eni-1 seconds=0.6"),
        (3.0, "systemd-journald", "Suppressed 1203 messages from pacemaker.service"),
        (4.0, "watch(watch)", "barred: the holder answers"),
        wanted=("holder answers",),
    )
    assert [event["kind"] for event in kinds] == ["membership", "agent", "log", "blind", "log", "journal"]
    assert kinds[0]["members"] == ["1", "2"]
    assert (kinds[1]["resource"], kinds[1]["task"], kinds[1]["rc"]) == ("eni", "stop", 0)
    assert kinds[5]["begins"] is True


# --- the kernel ---------------------------------------------------------------------------------------------------

MAC, ADDRESS = "02:00:0a:00:01:64", "10.0.1.100"


def message(kind: int, body: bytes) -> bytes:
    padded = body + bytes(-len(body) % 4)
    return struct.pack("=IHHII", 16 + len(body), kind, 0, 0, 0) + padded


def attribute(kind: int, value: bytes) -> bytes:
    return struct.pack("=HH", 4 + len(value), kind) + value + bytes(-len(value) % 4)


def link(kind: int, index: int, up: bool, mac: str = MAC) -> bytes:
    head = struct.pack("=BBHiII", 0, 0, 1, index, int(up), 0)
    return message(kind, head + attribute(kernel_state.IFLA_ADDRESS, bytes.fromhex(mac.replace(":", ""))))


def address(kind: int, index: int, text: str = ADDRESS) -> bytes:
    head = struct.pack("=BBBBI", socket.AF_INET, 24, 0, 0, index)
    return message(kind, head + attribute(kernel_state.IFA_LOCAL, socket.inet_aton(text)))


def forwarding(index: int, on: bool) -> bytes:
    fields = attribute(kernel_state.NETCONFA_IFINDEX, struct.pack("=i", index))
    fields += attribute(kernel_state.NETCONFA_FORWARDING, struct.pack("=i", int(on)))
    return message(kernel_state.NEWNETCONF, bytes([socket.AF_INET, 0, 0, 0]) + fields)


UP = link(kernel_state.NEWLINK, 6, True) + forwarding(6, True) + address(kernel_state.NEWADDR, 6)


def state_after(*packets: bytes) -> DataPath:
    made = Kernel(MAC, ADDRESS)
    for packet in packets:
        list(made.take(packet))
    return made.state()


def test_link_address_and_forwarding_make_it_live() -> None:
    assert state_after(UP).is_live
    assert state_after() == DataPath()


def test_each_message_has_its_state() -> None:
    """What is up for one message only is seen."""
    states = list(Kernel(MAC, ADDRESS).take(UP + address(kernel_state.DELADDR, 6)))
    assert [state.is_live for state in states] == [False, False, True, False]


@pytest.mark.parametrize(
    ("packet", "left"),
    [
        (address(kernel_state.DELADDR, 6), DataPath(True, False, True)),
        (forwarding(6, False), DataPath(True, True, False)),
        (link(kernel_state.NEWLINK, 6, False), DataPath(False, True, True)),
        (link(kernel_state.DELLINK, 6, True), DataPath()),
    ],
)
def test_each_of_the_three_can_go(packet: bytes, left: DataPath) -> None:
    assert state_after(UP, packet) == left


@pytest.mark.parametrize(
    "packet",
    [
        address(kernel_state.DELADDR, 5),
        address(kernel_state.DELADDR, 6, "10.0.1.9"),
        forwarding(-1, False),
        link(kernel_state.DELLINK, 5, True, "02:00:00:00:00:05"),
        message(kernel_state.NEWLINK, b"short"),
        b"not a message",
    ],
)
def test_unrelated_kernel_events_change_nothing(packet: bytes) -> None:
    assert state_after(UP, packet).is_live


def test_a_link_that_comes_back_has_no_address() -> None:
    assert state_after(UP, link(kernel_state.DELLINK, 6, True), link(kernel_state.NEWLINK, 7, True)) == DataPath(
        True, False, False
    )


def test_a_dump_that_the_kernel_refuses_is_an_error() -> None:
    """It would leave the host's state unknown, and every case with a holder that does not serve."""
    done = struct.pack("=IHHII", 16, kernel_state.DONE, 0, 7, 0)
    refused = struct.pack("=IHHIIi", 20, kernel_state.ERROR, 0, 7, 0, -errno.EOPNOTSUPP)
    assert kernel_state._ends(done, 7)
    assert not kernel_state._ends(done, 8)
    with pytest.raises(OSError, match="the kernel refused the dump 7"):
        kernel_state._ends(refused, 7)


@pytest.mark.root
def test_a_real_kernel_is_followed_after_its_namespace_is_recreated() -> None:
    space = f"faults-{os.getpid()}"
    seen: list[tuple[DataPath, float, float]] = []
    blind: list[str] = []

    def wait_for(state: DataPath) -> None:
        wait_until(f"{state}", lambda: bool(seen) and seen[-1][0] == state, 30, lambda: str(seen))

    namespaces.create([space])
    try:
        with kernel_state.Watch(
            {"a": space}, MAC, ADDRESS, lambda host, *rest: seen.append(rest), lambda *lost: blind.append("x")
        ):
            for number in range(2):
                wait_for(DataPath())
                namespaces.ip(space, [
                    f"link add floating address {MAC} type veth peer name other",
                    f"address add {ADDRESS}/24 dev floating",
                    "link set floating up",
                ])  # fmt: skip
                wait_for(DataPath(True, True, False))
                namespaces.sysctl(space, {"ipv4/ip_forward": 1})
                wait_for(DataPath(True, True, True))
                if number == 0:
                    namespaces.delete([space])
                    namespaces.create([space])
            namespaces.ip(space, ["address flush dev floating", f"address add {ADDRESS}/24 dev floating"])
            wait_for(DataPath(True, True, True))
    finally:
        namespaces.delete([space])
    assert DataPath(True, False, True) in [state for state, _, _ in seen]  # a moment without the address
    assert all(after <= read for _, read, after in seen)
    assert blind == []


# --- the stage ----------------------------------------------------------------------------------------------------

CIB = """
<cib><configuration><resources>
<primitive id="eni"><meta_attributes><nvpair name="failure-timeout" value="60s"/></meta_attributes>
<operations><op name="start" interval="0s" timeout="180s"/><op name="monitor" interval="5s" timeout="20s"/></operations>
</primitive></resources></configuration></cib>
"""
TOTEM = "totem {\n    token: 1000\n    consensus: 500\n}\n"


def test_the_pairs_own_timers_bound_the_outage() -> None:
    spans, timeouts = stage.timing_of(TOTEM, ET.fromstring(CIB))
    assert spans == {"detection": 1.5, "monitor": 5.0, "retry": 60.0, "fence": 0.0}
    assert timeouts == {"eni start": 180.0, "eni monitor": 20.0}


def test_the_delays_of_fencing_bound_the_outage() -> None:
    cib = ET.fromstring(CIB)
    for name, value in (
        ("stonith-enabled", "true"),
        ("priority-fencing-delay", "10s"),
        ("pcmk_delay_base", "nat-a:5s;nat-b:0s"),
    ):
        ET.SubElement(cib, "nvpair", name=name, value=value)
    assert stage.timing_of(TOTEM, cib)[0]["fence"] == 15.0 + stage.FENCE_SECONDS


@pytest.mark.parametrize(
    ("totem", "cib", "words"),
    [
        (TOTEM.replace("token", "tokens"), CIB, "does not tell token"),
        (TOTEM, CIB.replace("monitor", "probe"), "the monitor's interval"),
        (TOTEM, CIB.replace("180s", "3 minutes"), "the timeout of eni start is '3 minutes'"),
    ],
)
def test_a_missing_timer_is_an_error(totem: str, cib: str, words: str) -> None:
    with pytest.raises(stage.StageError, match=words):
        stage.timing_of(totem, ET.fromstring(cib))


def test_a_condition_has_to_stay() -> None:
    answers = iter([True, False, True, True])
    stays = stage.Stays(lambda: next(answers), 0.0)
    assert [stays(), stays(), stays(), stays()] == [True, False, True, True]
    assert stage.Stays(lambda: True, 60.0)() is False


# --- secrets ------------------------------------------------------------------------------------------------------


def test_a_secret_is_found_in_a_text() -> None:
    assert leaks.secrets_in(b"token=abc123 end", {"token": b"abc123", "key": b"xyz"}) == ["token"]


def test_only_what_others_may_read_is_looked_into(tmp_path: Path) -> None:
    for name, mode in {"open": 0o644, "closed": 0o600, "locked/inside": 0o644, "folder/inside": 0o644}.items():
        path = tmp_path / name
        path.parent.mkdir(exist_ok=True)
        path.write_text("text")
        path.chmod(mode)
    (tmp_path / "locked").chmod(0o700)
    (tmp_path / "link").symlink_to("/etc/shadow")
    tmp_path.chmod(0o755)
    found = leaks.readable_files([tmp_path, tmp_path / "missing"])
    assert sorted(str(path.relative_to(tmp_path)) for path in found) == ["folder/inside", "open"]


# --- random faults ------------------------------------------------------------------------------------------------


def test_a_seed_gives_the_same_faults() -> None:
    assert random_runs.plan(7, 50) == random_runs.plan(7, 50)
    assert random_runs.plan(7, 50) != random_runs.plan(8, 50)


def test_a_longer_plan_begins_with_the_shorter_one() -> None:
    assert random_runs.plan(7, 60)[:20] == random_runs.plan(7, 20)


def test_every_kind_of_fault_comes() -> None:
    drawn = {step.do for one in random_runs.plan(1, 500) for step in one.steps}
    assert drawn == {kind.do for kind in (*random_runs.FAULTS, *random_runs.BACKGROUND)}


def test_random_faults_are_cases_as_those_of_files() -> None:
    """Each step would be accepted in a file, so its injector knows its options."""
    for one in random_runs.plan(3, 300):
        for step in one.steps:
            data = {"for": step.seconds, **step.options}
            data |= {"at": step.at} if step.at else {}
            data |= {"until": step.until} if step.until else {}
            expect = {"moves": 0}
            (parsed,) = case.parse({"title": "t", "steps": [{step.do: data}], "expect": expect}, "L2-random")
            assert parsed.steps[0] == case.Step(step.do, step.at, step.options, seconds=step.seconds, until=step.until)


def test_a_second_fault_lasts_longer_than_the_first() -> None:
    pairs = [one.steps for one in random_runs.plan(5, 100) if len(one.steps) > 1]
    assert 20 < len(pairs) < 80
    assert all(outer.and_next and not inner.and_next and inner.until is None for outer, inner in pairs)


@pytest.mark.parametrize("seed", range(30))
def test_the_shortest_row_of_faults_that_fails_is_found(seed: int) -> None:
    dice = random.Random(seed)
    length = dice.randint(1, 200)
    needed = dice.randint(1, length)
    tried: list[int] = []

    def fails(size: int) -> bool:
        assert 1 <= size < length  # all of them did fail: that is not tried again
        tried.append(size)
        return size >= needed

    assert runner.shrink(length, fails) == needed
    assert len(tried) <= 2 * length.bit_length()


def test_a_failure_that_never_comes_again_needs_all() -> None:
    assert runner.shrink(20, lambda size: False) == 20


def test_a_single_fault_is_not_tried_again() -> None:
    assert runner.shrink(1, lambda size: pytest.fail("tried")) == 1


def test_no_case_begins_when_the_time_is_over_but_the_first_and_the_others_are_named() -> None:
    moments, chosen, played = iter([5.0, 10.0]), case.load().cases[:4], []
    with pytest.raises(runner.OutOfTime, match="2 of 4") as over:
        played.extend(runner.in_time(chosen, 10.0, lambda: next(moments)))
    assert played == list(chosen[:2])
    assert [one.id in str(over.value) for one in chosen] == [False, False, True, True]
    assert list(runner.in_time(chosen[:1], 0.0)) == list(chosen[:1])


# --- results ------------------------------------------------------------------------------------------------------


def test_a_good_case_in_figures() -> None:
    result = results.of(takeover(), "x.jsonl", 20.0)
    assert result.passed
    assert (result.moves, result.injections, result.checks) == (1, 1, 14)
    assert result.outage == pytest.approx(3.01)
    assert result.bound == pytest.approx(12.76)
    assert ("power_cut", 0.0, 10.0) in result.timeline


def test_a_violation_is_shown_with_its_history() -> None:
    result = results.of(whole([*keep(), outage(12.0, 12.5, 50)]), "x.jsonl", 20.0)
    assert not result.passed
    shown = results.line(result)
    assert shown.startswith("VIOLATED")
    assert "    I2: 50 of 2600 packets were lost" in shown
    assert "    history: x.jsonl" in shown


def test_a_history_that_was_cut_off_has_a_result() -> None:
    result = results.of(keep()[:10], "x.jsonl", 20.0)
    assert result.verdict == "VIOLATED"
    assert result.case == "by-hand"


def test_the_counts() -> None:
    played = [results.of(keep(), "a", 1.0), results.of(whole([*keep(), operation(A, 12.0, "stop", 3, 11.0)]), "b", 1.0)]
    assert results.summary(played, ["H7", "H9"]) == (
        "cases: 2, injections: 2, invariant checks: 28, violations: 1, rows of the table still to do: 2 (H7, H9)"
    )
    told = results.as_json(played, [], fencing="off")
    assert (told["violations"], told["not_played"], told["fencing"]) == (1, 0, "off")
    assert [row["verdict"] for row in told["results"]] == ["passed", "VIOLATED"]


def shown(*played: results.Result) -> str:
    return report.page(played, {"L2": "It is <random>."}, ["H7"], "fencing: off")


def test_the_page_is_well_formed_and_shows_every_case_once() -> None:
    bad = results.of(whole([*keep(), outage(12.0, 12.5, 50)]), "x", 1.0)
    root = ET.fromstring(shown(results.of(takeover(), "a", 1.0), bad, bad).partition("\n")[2].replace("&nbsp;", " "))
    rows = root.findall("./body/table")[0].findall("tr")
    assert len(rows) == 3  # the head, the name of the group, and the one case of all three histories
    assert "".join(rows[1].itertext()) == "Hosts"
    cells = ["".join(cell.itertext()) for cell in rows[2].findall("td")]
    assert cells[0] == "VIOLATED"
    assert cells[2:8] == ["3", "500 ms", "3010 ms", "no outage", "301", "0 or 1"]
    assert cells[1].count("I2: 50 of 2600 packets were lost") == 2


def test_an_unknown_value_is_not_shown_as_a_figure() -> None:
    """A history that was cut off says nothing of moves and packets: 0 would be a good result."""
    page = shown(results.of(keep()[:10], "x", 1.0)).partition("\n")[2].replace("&nbsp;", " ")
    *_, row = ET.fromstring(page).findall("./body/table")[0].findall("tr")
    assert ["".join(cell.itertext()) for cell in row.findall("td")][3:8] == [chr(8211)] * 5


def test_every_group_of_the_table_has_a_name() -> None:
    assert set(report.GROUPS) == set(case.GROUPS)


def test_the_page_quotes_what_it_shows() -> None:
    assert "It is &lt;random&gt;." in shown(results.of(keep(), "a", 1.0))


def test_the_picture_has_the_outage_where_it_was() -> None:
    picture = ET.fromstring(report.picture(results.of(takeover(), "a", 1.0)))
    red = [shape for shape in picture.iter() if shape.get("fill") == svg.RED]
    window, begins, ends = 27.0 - 8.0, 10.01 - 8.0, 13.02 - 8.0  # of the history made by hand
    assert [float(shape.get("x", "")) for shape in red] == [pytest.approx(begins / window * report.WIDTH, abs=0.1)]
    assert float(red[0].get("width", "")) == pytest.approx((ends - begins) / window * report.WIDTH, abs=0.2)


def test_a_history_that_was_cut_off_has_no_picture() -> None:
    assert report.picture(results.of(keep()[:10], "x", 1.0)) == ""


# --- the command --------------------------------------------------------------------------------------------------


def names(*arguments: str, subset: str | None = None) -> Iterator[str]:
    return (one.id for one in runner.choose(case.load(), arguments, subset, "off"))


def test_cases_are_chosen_by_name_row_or_pattern() -> None:
    assert list(names("H1-power-cut")) == ["H1-power-cut"]
    assert len(list(names("C1-daemon-killed*"))) == 12
    assert set(names("C1-daemon-killed[[]pacemaker-based*")) == set(names("C1")) & {
        "C1-daemon-killed[pacemaker-based,KILL]", "C1-daemon-killed[pacemaker-based,SEGV]",
    }  # fmt: skip
    assert list(names("C1-daemon-killed[pacemaker-based,KILL]")) == ["C1-daemon-killed[pacemaker-based,KILL]"]
    assert set(names(subset="ci")) < set(names())
    assert set(names(subset="quick,ci")) == {*names(subset="quick"), *names(subset="ci")}


def test_one_variant_of_each_case_is_chosen_and_the_turns_cover_all() -> None:
    chosen = runner.choose(case.load(), ["H1", "H5", "N6-ring-lossy"], None, "off")
    turns = [[one.id for one in runner.one_variant_each(chosen, turn)] for turn in range(3)]
    assert turns[1] == ["H1-power-cut", "H5-pause-short[standby]", "N6-ring-lossy[10]"]
    assert {name for turn in turns for name in turn} == {one.id for one in chosen}


def test_a_soak_has_the_cases_that_can_last() -> None:
    chosen = runner.long_forms(runner.choose(case.load(), ["N1", "N3", "N9"], None, "off"), 600)
    assert {one.row for one in chosen} == {"N1", "N3", "N9"}
    with pytest.raises(case.CaseError, match="none of the chosen cases has a long form"):
        runner.long_forms(runner.choose(case.load(), ["H1"], None, "off"), 600)


def test_a_name_that_means_nothing_is_an_error() -> None:
    with pytest.raises(case.CaseError, match="there is no case 'H1-powercut'"):
        list(names("H1-powercut"))


def test_calls_are_counted_by_node() -> None:
    result = results.of(whole([*keep(), call("operator", 12.0, "AttachNetworkInterface")]), "x", 1.0)
    assert result.moves == 0


def test_random_faults_of_services_are_cases_of_their_table() -> None:
    drawn = random_runs.plan(1, 300, random_runs.OF_SERVICES)
    assert {one.row for one in drawn} == {"L2"}
    assert {"partition", "planned_move"} <= {step.do for one in drawn for step in one.steps}


def test_no_route_leads_clients_through_a_bad_way() -> None:
    drawn = [{step.do for step in one.steps} for one in random_runs.plan(1, 500, random_runs.OF_SERVICES)]
    assert {"route_moved", "api"} in drawn
    assert {"route_moved", "partition"} not in drawn


def test_the_operations_of_an_elastic_ip_resource_are_recorded() -> None:
    lines = [
        Entry(moment=1.0, source="controld", text="Requesting local execution of start operation for eip-nat-a on b"),
        Entry(moment=3.0, source="controld", text="Result of start operation for eip-nat-a on b: ok"),
    ]
    operation = next(cluster_log.events("i-b", lines))
    assert (operation["kind"], operation["resource"], operation["began"]) == ("operation", "eip-nat-a", 1.0)
