# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that running a case on a fake cluster produces a history that the checker accepts as complete."""

from __future__ import annotations

import dataclasses
import json
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from lab.account import FLOATING_ADDRESS
from lab.aws.calls import CallLog
from lab.aws.settings import AwsSettings
from lab.aws.snapshot import AttachmentRecord, InterfaceRecord
from lab.cluster import ClusterState
from lab.hosts.errors import HostError
from lab.lab import QUICK_DELAYS, LabError
from lab.pair import Pair
from plugins.module_utils._traffic.record import Record, summarise
from tests.faults import case, checker, history, leaks, observer, results, runner, stage
from tests.faults.kernel_state import DataPath
from tests.faults.stage import Stage
from tests.support.fault_histories import ADDRESS, A, B

CIB = """
<cib><primitive id="eni"><nvpair name="failure-timeout" value="60s"/><op name="monitor" interval="5s" timeout="20s"/>
</primitive></cib>
"""
ANSWERS = {"cat": "1\n", "cibadmin": CIB, "crm_mon": "<pacemaker-result/>"}


class PretendedHost:
    """Answers commands, and has a journal with what was logged by them."""

    def __init__(self, key: str, disk: Path) -> None:
        self.key = key
        self.disk = disk
        self._lines: list[str] = []
        corosync = disk / "etc" / "corosync"
        corosync.mkdir(parents=True)
        (corosync / "corosync.conf").write_text("totem {\n  token: 1000\n  consensus: 500\n}\n")
        (corosync / "authkey").write_bytes(b"k" * 256)

    def run(self, argv: list[str], **options: Any) -> subprocess.CompletedProcess[str]:
        if argv[0] == "logger":
            self.log(argv[2], argv[3])
        return subprocess.CompletedProcess(argv, 0, ANSWERS.get(argv[0], ""), "")

    def log(self, source: str, text: str) -> None:
        moment = round(time.monotonic() * 1e6)
        self._lines.append(
            json.dumps({"MESSAGE": text, "SYSLOG_IDENTIFIER": source, "__MONOTONIC_TIMESTAMP": str(moment)})
        )

    def journal(self, *options: str) -> str:
        return "".join(f"{line}\n" for line in self._lines)

    def commands(self) -> dict[int, list[str]]:
        return {1: ["/sbin/init"]}

    def is_on(self) -> bool:
        return True

    def init_pid(self) -> int:
        return 1


class PretendedLab:
    """As much of a lab as a case with a cut ring asks for."""

    def __init__(self, folder: Path) -> None:
        self.hosts = {key: PretendedHost(key, folder / key) for key in (A, B)}
        self.cuts: list[str] = []
        self.taps: list[object] = []
        self.started: list[str] = []
        self.state = folder
        self.account = SimpleNamespace(zones=[SimpleNamespace(client="client", clients=["client"], ipv6=None)])
        self.settings = SimpleNamespace(delays=QUICK_DELAYS)
        self.aws = SimpleNamespace(
            settings=AwsSettings(),
            calls=CallLog(),
            credentials=lambda key: {"SecretAccessKey": f"secret of {key}", "Token": f"token of {key}"},
        )
        self.fabric = SimpleNamespace(namespace=str, cut=self._cut, heal=lambda number: self.cuts.append("healed"))

    def _cut(self, *arguments: Any) -> int:
        self.cuts.append("cut")
        return 1

    def interface(self) -> InterfaceRecord:
        attachment = AttachmentRecord("eni-attach-1", A, 1, "attached", False)
        return InterfaceRecord(
            "eni-1", "02:00:00:00:00:01", (FLOATING_ADDRESS,), "subnet-1", "vpc-1", "zone",
            {FLOATING_ADDRESS: ADDRESS}, False, (), attachment,
        )  # fmt: skip

    def holder(self) -> str:
        return A

    def peer(self, instance: str) -> str:
        return B if instance == A else A

    def pair(self) -> list[str]:
        return [A, B]

    def instance_state(self, instance: str) -> str:
        return "running"

    def start_stopped(self) -> None:
        self.started.append("who was fenced")


class PretendedPair(Pair):
    def __init__(self, lab: PretendedLab) -> None:
        self.lab: Any = lab
        self.told = ClusterState(frozenset({"a", "b"}), ("a",), 2, ())

    def state(self, instance_id: str) -> ClusterState:
        return self.told

    def _states(self) -> list[ClusterState]:
        return [self.told, self.told]

    def wait_sound(self) -> None:
        pass

    def wait_replicated(self) -> None:
        pass


class PretendedTraffic:
    """A client whose every packet is answered."""

    def __init__(self, *arguments: object, **options: object) -> None:
        self._began = time.monotonic()

    def __enter__(self) -> PretendedTraffic:
        return self

    def __exit__(self, *error: object) -> None:
        pass

    def start(self, deadline: float) -> None:
        pass

    wait_until_established = start

    def wait_until_flowing(self, deadline: float, since: float) -> float:
        return since

    def wait_for_flows(self, deadline: float, since: float) -> None:
        pass

    def stop(self, minimum_gap: float) -> Record:
        count = int((time.monotonic() - self._began) / 0.01) + 1
        moments = [self._began + number * 0.01 for number in range(count)]
        return summarise(
            {"t": moment, "kind": "udp", "n": number, "sent": moment, "seen": f"{ADDRESS}:5000"}
            for number, moment in enumerate(moments)
        )


@contextmanager
def pretended_watch(
    spaces: dict[str, str], mac: str, address: str, tell: Callable[..., None], blind: Callable[..., None]
) -> Iterator[None]:
    now = time.monotonic()
    tell(A, DataPath(True, True, True), now, now - 0.01)
    tell(B, DataPath(), now, now - 0.01)
    yield


@pytest.fixture
def pair(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> PretendedPair:
    monkeypatch.setattr(stage, "Traffic", PretendedTraffic)
    monkeypatch.setattr(stage, "STEADY_SECONDS", 0.05)
    monkeypatch.setattr(stage, "SOUND_FOR", 0.05)
    monkeypatch.setattr(stage, "SOUND_SECONDS", 0.2)
    monkeypatch.setattr(observer, "Watch", pretended_watch)
    monkeypatch.setattr(leaks, "readable_files", lambda folders: iter([Path("/proc/1/root/etc/hostname")]))
    return PretendedPair(PretendedLab(tmp_path))


def ring_cut(**expect: Any) -> case.Case:
    data = {"title": "The ring is cut", "steps": ["cut_ring"], "expect": {"moves": 0, **expect}}
    return case.parse(data, "N1-ring-cut")[0]


def test_a_case_leaves_a_history_that_is_whole(pair: PretendedPair, tmp_path: Path) -> None:
    events = Stage(pair, "off").play(ring_cut(), tmp_path / "out" / "history.jsonl")
    assert checker.check(events) == []
    assert history.read(tmp_path / "out" / "history.jsonl") == json.loads(json.dumps(events))
    assert pair.lab.cuts == ["cut", "healed"]
    assert pair.lab.taps == []
    spans = {"detection": 1.5, "monitor": 5.0, "retry": 60.0, "fence": 0.0, "move": 1.26, "boot": 60.0}
    assert events[0]["spans"] == spans


def test_events_during_a_case_are_in_the_history(pair: PretendedPair, tmp_path: Path) -> None:
    """A line of a journal that was written while the case ran is found by its pattern; one from before is not."""
    pair.lab.hosts[B].log("watch(watch)", "barred: too early")
    played = Stage(pair, "off")

    def cut(*arguments: Any) -> int:
        pair.lab.hosts[B].log("watch(watch)", "barred: the holder answers")
        pair.lab.hosts[A].log("corosync", "  [QUORUM] Members[1]: 1")
        return 1

    pair.lab.fabric.cut = cut
    events = played.play(ring_cut(log=["barred"]), tmp_path / "history.jsonl")
    assert checker.check(events) == []
    assert [event["text"] for event in events if event["kind"] == "log"] == ["barred: the holder answers"]
    assert [event["members"] for event in events if event["kind"] == "membership"] == [["1"]]


@pytest.mark.parametrize("fencing", ["off", "on"])
def test_with_fencing_the_operator_starts_the_stopped_instance(
    pair: PretendedPair, tmp_path: Path, fencing: str
) -> None:
    data = {"title": "The ring is cut", "steps": ["cut_ring"], "expect": {"moves": 0}}
    (cut,) = case.parse({**data, "fencing": {}}, "N1-ring-cut", "eni")
    events = Stage(pair, fencing).play(cut, tmp_path / "history.jsonl")
    assert checker.check(events) == []
    assert bool(pair.lab.started) == (fencing == "on")


def test_a_case_that_breaks_off_leaves_no_whole_history(pair: PretendedPair, tmp_path: Path) -> None:
    def cut(*arguments: Any) -> int:
        raise HostError("host i-a is off")

    pair.lab.fabric.cut = cut
    result = runner._play(Stage(pair, "off"), ring_cut(), tmp_path)
    assert result.verdict == "not played"
    assert result.error == "the case could not be played: HostError: host i-a is off"
    written = history.read(Path(result.history))
    assert {violation.invariant for violation in checker.check(written)} == {"I0"}
    assert pair.lab.taps == []


def test_an_unmet_condition_is_a_violation_not_an_error(pair: PretendedPair, tmp_path: Path) -> None:
    waiting = {"cut_ring": {"until": "alone", "within": 0.1}}
    data = {"title": "The ring is cut", "steps": [waiting], "expect": {"moves": 0}}
    result = runner._play(Stage(pair, "off"), case.parse(data, "N1-ring-cut")[0], tmp_path)
    (violation,) = result.violations
    assert violation.startswith("I3: until ")
    assert "it was not 'alone'" in violation


def test_a_cluster_that_stays_broken_is_reported(pair: PretendedPair, tmp_path: Path) -> None:
    pair.told = ClusterState(frozenset({"a"}), ("a",), 1, ())
    events = Stage(pair, "off").play(ring_cut(), tmp_path / "history.jsonl", sound_within=0.5)
    result = results.of(events, "history.jsonl", seconds=1.0)
    assert {text.partition(":")[0] for text in result.violations} == {"I9"}
    assert "VIOLATED" in results.line(result)


def test_a_failure_that_comes_back_is_forgotten_again(
    pair: PretendedPair, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    forgotten, told = [], iter([["start"], [], ["start"]])
    monkeypatch.setattr(Stage, "_failures", lambda stage: next(told, []))
    monkeypatch.setattr(stage, "SOUND_FOR", 0.2)
    run = pair.run
    pair.run = lambda host, *argv, **options: (forgotten.append(argv), run(host, *argv, **options))[1]
    assert checker.check(Stage(pair, "off").play(ring_cut(), tmp_path / "history.jsonl", forget=True)) == []
    assert forgotten.count(Stage.forget_failures) == 2


def test_a_secret_in_a_journal_is_found(pair: PretendedPair, tmp_path: Path) -> None:
    pair.lab.hosts[A].log("eni(eni)", "using token of i-b")
    result = runner._play(Stage(pair, "off"), ring_cut(), tmp_path)
    assert result.violations == ("I8: the journal of i-a shows the Token of i-b",)


def test_a_started_resource_without_a_monitor_is_found(
    pair: PretendedPair, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    report = '<pacemaker-result><resource id="eni" active="true"><node name="a"/></resource></pacemaker-result>'
    monkeypatch.setitem(ANSWERS, "crm_mon", report)
    result = runner._play(Stage(pair, "off"), ring_cut(), tmp_path)
    assert result.violations == (
        "I15: at the end i-a shows no running monitor for eni on a",
        "I15: at the end i-b shows no running monitor for eni on a",
    )


@pytest.fixture
def command(pair: PretendedPair, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Callable[..., int]:
    """The command on the pair that pretends, with one case."""

    @contextmanager
    def built(name: str, variant: str, release: str, extra_vars: list[str], profile: object) -> Iterator[Stage]:
        yield Stage(pair, variant)

    monkeypatch.setattr(runner, "build", built)
    monkeypatch.setattr(runner.os, "geteuid", lambda: 0)
    monkeypatch.setattr(runner.signal, "signal", lambda number, handler: None)
    monkeypatch.setattr(runner.cases, "load", lambda *cluster: case.Table((ring_cut(),), {}, ()))
    return lambda *arguments: runner.main(["--topology", "eni", "--out", str(tmp_path), *arguments])


def test_the_command_plays_and_writes(command: Callable[..., int], tmp_path: Path) -> None:
    assert command("--times", "2", "--keep-going") == 0
    written = json.loads((tmp_path / "faults.json").read_text())
    assert [row["verdict"] for row in written["results"]] == ["passed", "passed"]
    assert "N1-ring-cut" in (tmp_path / "faults.html").read_text()


def test_resume_repeats_only_what_failed_or_changed(
    command: Callable[..., int], pair: PretendedPair, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def run(second: case.Case, *options: str) -> tuple[int, int]:
        table = case.Table((ring_cut(), dataclasses.replace(second, id="N1-second")), {}, ())
        monkeypatch.setattr(runner.cases, "load", lambda *cluster: table)
        pair.lab.cuts.clear()
        return command("--resume", *options), pair.lab.cuts.count("cut")

    assert run(ring_cut(moves=1)) == (1, 2)
    assert run(ring_cut(moves=1)) == (1, 1)
    assert run(ring_cut()) == (0, 1)
    assert run(ring_cut()) == (0, 0)
    assert json.loads((tmp_path / "faults.json").read_text())["cases"] == 2
    assert run(ring_cut(calls=5)) == (0, 1)
    assert run(ring_cut(calls=5), "--old-answers", "2") == (0, 2)


def test_a_run_that_leaves_out_a_case_fails(
    command: Callable[..., int], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("TESTS_LEFT_OUT", str(tmp_path / "left-out"))
    assert command("--times", "2", "--minutes", "0") == 1
    assert (tmp_path / "left-out").read_text() == "fault N1-ring-cut\n"


def test_several_pairs_share_the_cases(
    command: Callable[..., int], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    shared = tuple(dataclasses.replace(ring_cut(), id=f"N1-{number}") for number in range(3))
    monkeypatch.setattr(runner.cases, "load", lambda *cluster: case.Table(shared, {}, ()))
    assert command("--labs", "2") == 0
    written = json.loads((tmp_path / "faults.json").read_text())
    assert sorted(row["case"] for row in written["results"]) == ["N1-0", "N1-1", "N1-2"]


def test_a_pair_that_cannot_be_built_fails_the_command(
    command: Callable[..., int], monkeypatch: pytest.MonkeyPatch
) -> None:
    def built(
        name: str, variant: str, release: str, extra_vars: list[str], profile: object
    ) -> AbstractContextManager[Stage]:
        raise LabError("no room")

    monkeypatch.setattr(runner, "build", built)
    assert command() == 1
    assert command("--labs", "2") == 1


def test_an_interrupted_run_keeps_its_results_so_far(
    command: Callable[..., int], pair: PretendedPair, tmp_path: Path
) -> None:
    def cut(*arguments: Any) -> int:
        if pair.lab.cuts:
            raise KeyboardInterrupt  # as SIGTERM does
        return PretendedLab._cut(pair.lab, *arguments)

    pair.lab.fabric.cut = cut
    assert command("--times", "2") == 130
    assert [row["verdict"] for row in json.loads((tmp_path / "faults.json").read_text())["results"]] == ["passed"]
