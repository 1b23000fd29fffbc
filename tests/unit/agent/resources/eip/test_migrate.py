# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test an Elastic IP switchover on the target node: the order of the steps, and the state after each failure."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import nullcontext
from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

import pytest

from _evernat_core.api import ApiError
from evernat.kernel import netconfig
from evernat.pacemaker import ocf
from evernat.resources.eip import cleanup, migrate, mirror, resend
from evernat.resources.eip.agent import AGENT
from evernat.state import failed_starts, moves
from evernat.util import lock
from evernat.util.deadline import Deadline
from tests.support.node.eip_bench import EIP, PARAMETERS, PEER

# Where ansible-test runs this, conftest.py makes the agents' library known.
from tests.support.node.fixtures import Recorder

MOVE = [
    "both hosts get the clients' packets",
    "prepare the link",
    "wait for the connections",
    "serve",
    "take the Elastic IP",
    "wait for its effect",
    "commit the remaining connections",
    "only this host gets them",
]
UNDONE = ["give the service's address up", "publish"]


class Bench:
    """A host that notes each step; `fails` maps one to its error."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, log: Recorder, tmp_path: Any) -> None:
        self.steps: list[str] = []
        self.fails: dict[str, Exception] = {}
        self.arguments: dict[str, tuple[Any, ...]] = {}
        monkeypatch.setattr(failed_starts, "COUNT_FILE", f"{tmp_path}/{{}}.starts")
        monkeypatch.setattr(cleanup, "SOURCE_NODE_FILE", f"{tmp_path}/{{}}.moved")
        monkeypatch.setattr(migrate, "Lock", lambda *_unused: nullcontext())
        self.mover = SimpleNamespace(check=Mock(), switch_over=self._take)
        monkeypatch.setattr(migrate, "SwitchoverMover", lambda call, tools: self.mover)
        monkeypatch.setattr(migrate.attributes, "publish", self._step(UNDONE[1]))
        monkeypatch.setattr(migrate.attributes, "read", lambda call, name: "")
        monkeypatch.setattr(migrate, "choose_server", lambda settings: "https://ec2.example")
        outcome = self._step(MOVE[5], 3.0)
        monkeypatch.setattr(migrate, "_wait_for_effect", outcome)
        monkeypatch.setattr(mirror, "enable", self._step(MOVE[0]))
        monkeypatch.setattr(resend, "detach", self._step("resend"))
        monkeypatch.setattr(mirror, "disable", self._step(MOVE[7]))
        monkeypatch.setattr(netconfig, "read_view", lambda config: SimpleNamespace(link=None))
        monkeypatch.setattr(netconfig, "prepare", self._step(MOVE[1]))
        monkeypatch.setattr(netconfig, "configure", self._step(MOVE[3]))
        monkeypatch.setattr(netconfig, "tear_down", self._step(UNDONE[0]))
        environ = {f"OCF_RESKEY_{name}": value for name, value in {**PARAMETERS, "replication": "true"}.items()}
        environ["OCF_RESOURCE_INSTANCE"] = "eip-nat-a"
        self.call = ocf.Call("migrate_from", environ, AGENT.settings_of(environ), Deadline(180), log)  # type: ignore[arg-type]
        commit = SimpleNamespace(join=self._step(MOVE[2]), finish=self._step(MOVE[6]), flows=20, seconds=0.1)
        self.tools: Any = SimpleNamespace(
            clock=SimpleNamespace(now=lambda: 1000.0, sleep=Mock()),
            answers=Mock(),
            commit=lambda log, is_switchover: commit if is_switchover else None,
        )

    def _step(self, name: str, returns: Any = None) -> Callable[..., Any]:
        def run(*arguments: Any) -> Any:
            self.steps.append(name)
            self.arguments[name] = arguments
            if name in self.fails:
                raise self.fails[name]
            return returns

        return run

    def _take(self, has_arrived: Any, until: Deadline) -> Any:
        self.given = until.left()
        return self._step(MOVE[4], SimpleNamespace(previous_instance_id=PEER, phases={"associate": 0.1}))()


@pytest.fixture
def bench(monkeypatch: pytest.MonkeyPatch, log: Recorder, tmp_path: Any) -> Bench:
    return Bench(monkeypatch, log, tmp_path)


def test_the_new_host_serves_before_it_takes_the_elastic_ip(bench: Bench) -> None:
    """Its connections are there before that, and the old host's packets go to both until the end."""
    assert migrate.migrate_from(bench.call, bench.tools) == ocf.OCF_SUCCESS
    assert bench.steps == MOVE
    assert bench.given <= 180 - migrate.MAX_PROPAGATION_SECONDS  # what is left is for its effect, or to undo it
    assert bench.arguments[MOVE[0]] == bench.arguments[MOVE[7]] == (70,)
    assert bench.arguments[MOVE[2]][0].left() <= 180 / 2
    assert bench.arguments[MOVE[5]][:2] == (bench.call, bench.mover)
    (move,) = moves.read()
    assert (move["eip"], move["previous"], move["why"]) == (EIP, PEER, "a switchover")
    assert (move["forced"], move["seconds"], move["connections"]) == (False, 0.0, 20)
    assert move["at"] > 1e9  # by the wall clock
    assert move["phases"] == {"describe": 0.0, "associate": 0.1, "routes": 0.0, "effect": 3.0}
    told = {"action": "migrate_from", "rc": 0, "eip": EIP, "previous": PEER, **move["phases"], "seconds": 0.0}
    assert bench.call.log.lines == [("notice", told)]


def test_without_replication_conntrackd_is_not_asked(bench: Bench, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(migrate, "Dependencies", lambda settings: bench.tools)
    bench.call.settings.replication = False
    assert migrate.migrate_from(bench.call) == ocf.OCF_SUCCESS
    assert bench.steps == [step for step in MOVE if "conn" not in step]


@pytest.mark.parametrize(
    ("faults", "steps"), [([], MOVE[7:]), (["no address"], MOVE), (netconfig.HostError("?"), MOVE)]
)
def test_only_a_host_that_is_known_to_serve_skips_the_move(
    bench: Bench, monkeypatch: pytest.MonkeyPatch, faults: Any, steps: list[str]
) -> None:
    monkeypatch.setattr(netconfig, "read_view", lambda config: SimpleNamespace(link="ens6"))
    monkeypatch.setattr(netconfig, "faults", Mock(side_effect=[faults]))
    bench.tools.elastic_ip = SimpleNamespace(keep=lambda *_unused: True)
    assert migrate.migrate_from(bench.call, bench.tools) == ocf.OCF_SUCCESS
    assert bench.steps == steps
    assert (bench.arguments[MOVE[7]], netconfig.faults.call_args.args[0].link) == ((70,), "ens6")


@pytest.mark.parametrize(("answer", "steps"), [(ApiError("Timeout"), MOVE[7:]), (False, MOVE)])
def test_a_configured_node_is_active_unless_ec2_contradicts_it(
    bench: Bench, monkeypatch: pytest.MonkeyPatch, answer: Any, steps: list[str]
) -> None:
    """Pacemaker calls it a move when a lost host is back. With EC2 silent that would fail, and end the service."""
    monkeypatch.setattr(netconfig, "read_view", lambda config: SimpleNamespace(link="ens6"))
    monkeypatch.setattr(netconfig, "faults", lambda view, config: [])
    bench.tools.elastic_ip = Mock(**{"keep.side_effect": [answer]})
    assert migrate.migrate_from(bench.call, bench.tools) == ocf.OCF_SUCCESS
    assert bench.steps == steps
    assert bench.tools.elastic_ip.keep.call_args.args[:2] == (PARAMETERS["interface_id"], PARAMETERS["private_ip"])


def test_the_watcher_takes_a_planned_move_for_a_start(bench: Bench, monkeypatch: pytest.MonkeyPatch) -> None:
    seen = []
    monkeypatch.setattr(migrate, "Lock", lock.Lock)
    monkeypatch.setattr(
        netconfig, "configure", lambda config: seen.append((lock.is_locked(EIP), lock.last_action(EIP)))
    )
    migrate.migrate_from(bench.call, bench.tools)
    assert seen == [(True, "start")]


def test_a_move_that_is_over_leaves_its_traces(bench: Bench, tmp_path: Any) -> None:
    """Starts that failed before count no more, and a later monitor has Pacemaker forget the old host's part."""
    failed_starts.record_start(EIP)
    bench.call.environ["OCF_RESKEY_CRM_meta_migrate_source"] = "nat-a"
    migrate.migrate_from(bench.call, bench.tools)
    assert failed_starts.record_start(EIP) == 0
    assert (tmp_path / f"{EIP}.moved").read_text() == "nat-a"


@pytest.mark.parametrize(
    ("step", "error"),
    [
        (MOVE[0], ocf.Failure("no set")),
        (MOVE[1], netconfig.HostError("no link")),
        (MOVE[3], netconfig.HostError("no address")),
        (MOVE[4], ApiError("UnauthorizedOperation")),
        (MOVE[4], ocf.Failure("was moved to an address outside")),
        (MOVE[7], ocf.Failure("no set")),
    ],
)
def test_a_planned_move_that_fails_leaves_nothing_on_the_new_host(bench: Bench, step: str, error: Exception) -> None:
    """With the service's address on both hosts, each would take the other one for the host that serves."""
    bench.fails[step] = error
    with pytest.raises(ocf.Failure):
        migrate.migrate_from(bench.call, bench.tools)
    assert bench.steps == [*MOVE[: MOVE.index(step) + 1], *UNDONE]
    assert bench.arguments[UNDONE[1]] == (bench.call, "refusal", str(error))
    assert moves.read() == []


def test_a_target_that_fails_its_check_never_becomes_active(bench: Bench) -> None:
    bench.mover.check.side_effect = ocf.Failure("Unavailable")
    with pytest.raises(ocf.Failure, match="Unavailable"):
        migrate.migrate_from(bench.call, bench.tools)
    assert bench.steps == UNDONE


def test_the_old_host_shares_the_clients_packets_and_goes_on(bench: Bench) -> None:
    assert migrate.migrate_to(bench.call) == ocf.OCF_SUCCESS
    assert bench.steps == ["publish", MOVE[0], "resend"]
    assert bench.arguments["publish"][1:3] == ("test-server", "https://ec2.example")
    assert bench.arguments[MOVE[0]] == (70,)


def test_a_failed_fork_does_not_fail_the_switchover(bench: Bench) -> None:
    bench.fails["resend"] = OSError("no memory")
    assert migrate.migrate_to(bench.call) == ocf.OCF_SUCCESS
    assert "may break: no memory" in dict(bench.call.log.lines)["warning"]["reason"]
