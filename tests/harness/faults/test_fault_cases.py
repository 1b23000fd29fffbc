# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the fault table is complete, and that bad input gets a one-sentence error naming the file and the item."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml

from lab import ROOT
from tests.faults import case, runner
from tests.faults.case import ROWS, CaseError, Expect, Step, Table
from tests.faults.injectors import REGISTRY

CLUSTERS = [("elastic_ip", 2), ("eni", 2), ("multi_az", 2), ("multi_az", 3)]
GOOD = """
title: The holder loses its power
traffic: true
steps:
  - power_cut: {at: holder, for: 1, until: flowing}
expect: {moves: 1, holder: peer, outage: detection + move + 2.5}
"""


def parsed(text: str, topology: str = "eni") -> list[case.Case]:
    return case.parse(yaml.safe_load(text), "H1-power-cut", topology)


def complaint(text: str) -> str:
    with pytest.raises(CaseError) as error:
        parsed(text)
    assert str(error.value).startswith("H1-power-cut")
    assert "\n" not in str(error.value)
    return str(error.value)


def test_a_case() -> None:
    (one,) = parsed(GOOD)
    assert one.id == "H1-power-cut"
    assert (one.row, one.traffic) == ("H1", True)
    assert one.steps == (Step("power_cut", "holder", {}, seconds=1, until="flowing"),)
    assert one.expect == {"off": Expect(least_moves=1, most_moves=1, holder="peer", outage=("detection", "move", 2.5))}


def test_each_playbook_that_is_waited_for_has_its_task() -> None:
    tasks = "".join(path.read_text() for path in ROOT.glob("roles/*/tasks/**/*.yml"))
    named = [step.options["task"] for each in case.load().cases for step in each.steps if step.do == "pushed"]
    assert named
    assert [name for name in named if f"- name: {name}\n" not in tasks] == []


def test_the_readme_documents_every_key_of_a_case() -> None:
    example = (case.FOLDER / "README.md").read_text().partition("```yaml\n")[2].partition("```")[0]
    ((name, data),) = yaml.safe_load(example).items()
    first, second = case.parse(data, name, "eni")
    assert [step.options.get("by") for step in (*first.steps, *second.steps)] == [
        *["KILL"] * 3,
        None,
        *["SEGV"] * 3,
        None,
    ]
    assert first.expect["off"].holder == "peer"
    assert first.expect["on"].holder == "same"


def test_omitted_expectations_default_to_the_strictest() -> None:
    (one,) = parsed(GOOD.partition("expect:")[0] + "expect: {moves: 0}")
    assert one.expect["off"] == Expect(least_moves=0, most_moves=0, holder="same", outage=(), lost=0, flows="all")


def test_with_fencing_some_things_differ() -> None:
    (one,) = parsed(GOOD + "fencing: {outage: 20}")
    assert one.expect["off"].outage == ("detection", "move", 2.5)
    assert one.expect["on"].outage == (20.0,)
    assert one.expect["on"].holder == "peer"


def test_the_fenced_node_belongs_to_the_fencing_variant() -> None:
    (one,) = parsed(GOOD + "fencing: {fenced: holder}")
    assert (one.expect["off"].fenced, one.expect["on"].fenced) == ("nobody", "holder")
    with pytest.raises(CaseError, match="fenced is 'both', not one of nobody, holder, standby, one"):
        parsed(GOOD.replace("2.5}", "2.5, fenced: both}"))


def test_vary_makes_a_case_of_each_combination() -> None:
    text = GOOD.replace("power_cut", "kill").replace("for: 1, ", "")
    cases = parsed(text.replace("steps:", "vary: {daemon: [corosync, watcher], for: [1, 2]}\nsteps:"))
    assert [one.id for one in cases] == [
        f"H1-power-cut[{name},{n}]" for name in ("corosync", "watcher") for n in (1, 2)
    ]
    assert [one.steps[0].seconds for one in cases] == [1, 2, 1, 2]
    assert cases[3].steps[0].options == {"daemon": "watcher"}


def test_vary_does_not_override_a_steps_own_option() -> None:
    text = GOOD.replace("at: holder, ", "").replace("expect:", "  - freeze: {at: standby}\nexpect:")
    cases = parsed(text.replace("steps:", "vary: {at: [holder, both]}\nsteps:"))
    assert [[step.at for step in one.steps] for one in cases] == [["holder", "standby"], ["both", "standby"]]


def test_a_step_may_come_more_than_once() -> None:
    (one,) = parsed(GOOD.replace("for: 1", "for: 1, times: 3, after: 2"))
    assert [(step.do, step.after) for step in one.steps] == [("power_cut", 2)] * 3


@pytest.mark.parametrize(
    ("step", "seconds", "times"),
    [("for: 20, stretch: for", 600, 1), ("for: 10, after: 10, times: 3, stretch: times", 10, 30)],
)
def test_a_long_form_lasts_longer_or_comes_more_often(step: str, seconds: float, times: int) -> None:
    within = "steps:\n  - isolate: {at: both, for: 1, and_next: true}"
    text = GOOD.replace("steps:", within).replace("for: 1, until: flowing", step)
    (one,) = parsed(text)
    assert one.has_long_form
    long = case.long_form(one, 600)
    assert long.id == "H1-power-cut-long"
    assert [(each.do, each.seconds) for each in long.steps] == [("isolate", 1), *[("power_cut", seconds)] * times]
    assert long.seconds == 601


def test_most_cases_have_no_long_form() -> None:
    assert not parsed(GOOD)[0].has_long_form


@pytest.mark.parametrize(
    ("old", "new", "words"),
    [
        ("title: The holder loses its power", 'title: ""', "title is '', not a text"),
        ("traffic: true", "traffic: 1", "traffic is 1, not true or false"),
        ("traffic: true", "sea: salt", "'sea' is not known; known are elastic_ip, eni, expect"),
        ("traffic: true", "fencing: [maybe]", "fencing is ['maybe'], not a mapping"),
        ("traffic: true", "skip: {eni: true}", "eni is skipped without a reason"),
        ("traffic: true", "skip: {moon: It is far.}", "skip: 'moon' is not known"),
        ("traffic: true", "eni: {moves: 1}", "eni: 'moves' is not known"),
        ("traffic: true", "traffic: false", 'until traffic is "flowing", but the case has no traffic'),
        ("traffic: true", "vary: {speed: [1]}", "vary: no step takes 'speed'"),
        ("traffic: true", "vary: {at: []}", "vary: at is [], not a list of values"),
        ("power_cut", "powercut", "there is no injector 'powercut'; there are action_fails,"),
        ("power_cut: {", "power_cut: 1 #", "a step is {'power_cut': 1}, not an injector with its options"),
        ("at: holder", "at: client", "at is 'client', not one of holder, standby, both"),
        ("at: holder, ", "", "at is None, not one of"),
        ("for: 1", "for: -1", "for is -1, not a number from 0 on"),
        ("for: 1", "for: long", "for is 'long', not a number from 0 on"),
        ("for: 1", "times: 0", "times is 0, so nothing is done"),
        ("for: 1", "stretch: wide", "stretch is 'wide', not one of nothing, for, times"),
        ("for: 1", "stretch: times", "stretch makes it come more often, but it takes no time"),
        ("until: flowing", "until: happy", "until is 'happy', not one of moved, home, free"),
        ("until: flowing", "within: 5", "but there is no until"),
        ("until: flowing", "daemon: corosync", "'daemon' is not known"),
        ("for: 1", "and_next: true", "the last step has and_next, but nothing comes after it"),
        ("moves: 1, ", "", "moves is None, not a number from 0 on"),
        ("moves: 1", "moves: true", "moves is True, not a number from 0 on"),
        ("moves: 1", "moves: about 1", "moves is 'about 1', not a number from 0 on"),
        ("peer", "nobody", "holder is 'nobody', not one of same, peer, any"),
        ("detection + move + 2.5", "soon", "outage is 'soon', not \"keep\", nor a sum of fault, detection"),
        ("detection + move + 2.5", "move +", "outage is 'move +', not"),
        ("holder: peer", "lost: 3", "lost goes with outage: keep"),
        ("holder: peer", "flows: most", "flows is 'most', not one of all, any, moved"),
        ("holder: peer", 'log: ["("]', "log has '(', which is no pattern"),
        ("holder: peer", "log: text", "log is 'text', not a list of texts"),
        ("holder: peer", 'codes: ["6"]', "not a list of whole numbers"),
        ("holder: peer", "calls: 1.5", "calls is 1.5, not a whole number"),
        ("expect:", "other:", "'other' is not known"),
    ],
)
def test_bad_input_gets_one_sentence(old: str, new: str, words: str) -> None:
    assert old in GOOD
    assert words in complaint(GOOD.replace(old, new))


@pytest.mark.parametrize("what", ["steps", "expect"])
def test_a_case_without_steps_or_expectation_is_none(what: str) -> None:
    with pytest.raises(CaseError, match=f"H1-power-cut: there (are|is) no {what}"):
        case.parse({key: value for key, value in yaml.safe_load(GOOD).items() if key != what}, "H1-power-cut")


def test_a_name_begins_with_a_row_of_the_table() -> None:
    with pytest.raises(CaseError, match="its name begins with H99, which is no row of the fault table"):
        case.parse(yaml.safe_load(GOOD), "H99-power-cut")


@pytest.mark.parametrize(
    ("option", "words"),
    [
        ("daemon: sshd, ", "kill: daemon is 'sshd', not"),
        ("daemon: corosync, by: TERM, ", "kill: by is 'TERM', not"),
        ("", "kill needs 'daemon'"),
    ],
)
def test_an_option_has_to_fit_its_injector(option: str, words: str) -> None:
    assert words in complaint(GOOD.replace("power_cut: {", f"kill: {{{option}"))


def test_a_fault_that_is_done_to_no_host_takes_none() -> None:
    assert "done to no single host" in complaint(GOOD.replace("power_cut", "cut_ring"))


# --- the table ----------------------------------------------------------------------------------------------------


def test_every_row_is_a_case_or_has_its_reason() -> None:
    table = case.load()
    covered = {one.row for cluster in CLUSTERS for one in case.load(*cluster).cases}
    assert covered | set(table.excluded) | set(table.todo) == set(ROWS)
    assert len(ROWS) == 74


def test_no_two_cases_have_one_name() -> None:
    names = [one.id for one in case.load().cases]
    assert len(set(names)) == len(names) > 50


def test_cases_come_in_the_order_of_the_table() -> None:
    rows = [ROWS.index(one.row) for one in case.load().cases]
    assert rows == sorted(rows)


@pytest.mark.parametrize(("topology", "groups"), [("elastic_ip", "HCNA"), ("eni", "HCNAEK"), ("multi_az", "HN")])
def test_the_subset_of_ci_has_each_group_that_is_begun(topology: str, groups: str) -> None:
    assert {one.row[0] for one in runner.choose(case.load(topology), [], "ci", "off")} >= set(groups)


def test_the_subset_two_nodes_has_what_three_nodes_cannot_run() -> None:
    def selected(hosts: int, subset: str) -> set[str]:
        return {one.id for one in runner.choose(case.load("multi_az", hosts), [], subset, "off")}

    assert selected(2, "two_nodes") == selected(2, "zones") - selected(3, "zones")


@pytest.mark.parametrize(("topology", "hosts"), CLUSTERS)
def test_each_case_applies_or_is_listed_with_a_reason(topology: str, hosts: int) -> None:
    table = case.load(topology, hosts)
    names = set(case.read(case.FOLDER / "faults.yml")) - {"subsets", "excluded", "todo"}
    assert names - {one.id.partition("[")[0] for one in table.cases} == set(table.skipped)
    listed = " ".join(runner.listing(table, table.cases).split())
    assert all(f"{name} does not apply: {reason}" in listed for name, reason in table.skipped.items())


@pytest.mark.parametrize(("topology", "hosts"), CLUSTERS)
def test_no_two_cases_have_the_same_steps(topology: str, hosts: int) -> None:
    steps = [repr(one.steps) for one in case.load(topology, hosts).cases]
    assert [each for each in steps if steps.count(each) > 1] == []


def test_selecting_a_skipped_case_gives_the_reason() -> None:
    with pytest.raises(CaseError, match=r"E2-no-link does not apply to this topology\. Each node keeps"):
        runner.choose(case.load(), ["E2-no-link"], None, "off")


def test_a_topology_replaces_steps_and_merges_expectations() -> None:
    text = GOOD + "eni: {steps: [cut_ring], expect: {moves: 2}}\nskip: {multi_az: It has no standby.}"
    assert parsed(text, "elastic_ip") == parsed(GOOD)
    assert parsed(text, "multi_az") == []
    (one,) = parsed(text, "eni")
    assert (one.steps, one.expect["off"].most_moves, one.expect["off"].holder) == ((Step("cut_ring"),), 2, "peer")


def _full(**other: Any) -> Table:
    reasons = dict.fromkeys(ROWS, "the lab has no such thing")
    return Table(**{"cases": (), "excluded": reasons, "todo": (), **other})


def test_a_table_of_reasons_is_whole() -> None:
    case.check(_full())


@pytest.mark.parametrize("row", ROWS)
def test_a_missing_row_is_reported(row: str) -> None:
    reasons = {other: "the lab has no such thing" for other in ROWS if other != row}
    with pytest.raises(CaseError, match=f"row {row} of the fault table has no case, and faults.yml does not say why"):
        case.check(_full(excluded=reasons))


@pytest.mark.parametrize(
    ("change", "words"),
    [
        (lambda lists: lists.update(todo=("Y1",)), "no row 'Y1'"),
        (lambda lists: lists.update(todo=("H1",)), "H1 is said to be still to do, but"),
        (lambda lists: lists["excluded"].update(H1="no"), "H1 is left out without a reason"),
        (lambda lists: lists["excluded"].update(H1=""), "H1 is left out without a reason"),
    ],
)
def test_a_contradictory_table_is_reported(change: Callable[[dict[str, Any]], None], words: str) -> None:
    lists: dict[str, Any] = {"excluded": dict.fromkeys(ROWS, "the lab has no such thing"), "todo": ()}
    change(lists)
    with pytest.raises(CaseError, match=words):
        case.check(_full(**lists))


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ("H1-a: [", "faults.yml is not YAML"),
        ("H1-a: {}\nH1-b: {}\nH1-a: {}\n", "faults.yml: H1-a is there twice"),
        ("subsets: {ci: {elastic_ip: [H1]}}", "a subset lists 'H1', which matches no case for elastic_ip"),
        ("", "faults.yml has no cases"),
    ],
)
def test_an_unreadable_file_is_reported(tmp_path: Path, text: str, words: str) -> None:
    (tmp_path / "faults.yml").write_text(text)
    with pytest.raises(CaseError, match=words):
        case.load(folder=tmp_path)


# --- the registry -------------------------------------------------------------------------------------------------


def test_every_injector_is_documented() -> None:
    assert [name for name, one in REGISTRY.items() if not one.begin.__doc__] == []


def test_every_injector_has_a_case() -> None:
    tables = [case.load(*cluster) for cluster in CLUSTERS]
    used = {step.do for table in tables for one in table.cases for step in one.steps}
    assert set(REGISTRY) - used == set()
