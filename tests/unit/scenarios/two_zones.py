# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Simulate two nodes in two AZs with the real watcher and start code, a fake clock and the EC2 of stale_ec2.py."""

from __future__ import annotations

import random
from types import SimpleNamespace
from typing import Any, cast

import pytest

# Where ansible-test runs this, conftest.py makes the agents' library known.
from ansible_collections.evernat.aws.tests.unit.agent.conftest import Recorder  # isort: skip
from ansible_collections.evernat.aws.tests.unit.virtual_time import SharedClock, VirtualClock  # isort: skip

from stale_ec2 import EIP, PLACES, TABLE, A, B, StaleEc2

from _evernat_core import api
from evernat.pacemaker import ocf
from evernat.resources.eip import client, mover
from evernat.resources.eip.client import Client
from evernat.resources.eip.mover import EipMover
from evernat.util import background
from evernat.util.deadline import Deadline
from evernat.watcher.decision import FREE, ProbeThresholds, decide
from evernat.watcher.partition import eip_witness
from evernat.watcher.partition.claims import Claims
from evernat.watcher.partition.eip_witness import Witness


def keep_time(time: VirtualClock, monkeypatch: pytest.MonkeyPatch) -> None:
    """For all that asks EC2."""
    for module in (api, client, eip_witness, mover):
        monkeypatch.setattr(module, "time", time)


def settings_of(host: str) -> Any:
    other = B if host == A else A
    return SimpleNamespace(
        region="eu-west-1", endpoint=None, elastic_ip=EIP, interface_id=PLACES[host][0], private_ip=PLACES[host][1],
        peer_ip=PLACES[other][1], route_tables=[TABLE],
    )  # fmt: skip


def witness_on(host: str, ec2: StaleEc2, monkeypatch: pytest.MonkeyPatch) -> Witness:
    made, endpoint = Witness(settings_of(host)), cast(Any, ec2)
    monkeypatch.setattr(made, "_connect", lambda: (Client(endpoint, EIP, made._call_time), host))
    return made


def start_on(host: str, ec2: StaleEc2, time: VirtualClock, log: Recorder, answers: bool = False) -> EipMover:
    client: Any = Client(ec2, EIP)  # type: ignore[arg-type]
    tools: Any = SimpleNamespace(
        elastic_ip=client,
        connect=lambda: client,
        clock=time,
        answers=lambda: answers,
        instance_id=lambda timeout: host,
        sees_all=lambda: False,
    )
    call: Any = SimpleNamespace(settings=settings_of(host), action="start", log=log)
    return EipMover(call, tools)


class Pair:
    """Two hosts with their watchers; A serves. After 20 s they no longer hear each other. B's cluster misses A then.

    taken_after: seconds from then until B served. given_up: who was told that it has lost the service, each time.
    """

    CUT, MISSED = 20.0, 1.45

    def __init__(self, ec2: StaleEc2, time: SharedClock, log: Recorder, monkeypatch: pytest.MonkeyPatch) -> None:
        self.ec2, self.time, self.log, self.monkeypatch = ec2, time, log, monkeypatch
        self.began = time.now()
        self.here = {A: True, B: False}
        self.starting = False
        self.taken_after: float | None = None
        self.given_up: list[str] = []

    def play(self, loses: bool, seconds: float = 45.0, ends_once_taken: bool = False) -> None:
        """loses: A is lost, and the zones are well."""
        self._ends_once_taken = ends_once_taken
        self.time.thread(self._host, (A, self.CUT if loses else seconds)).start()
        self.time.thread(self._host, (B, seconds)).start()
        self.time.run(seconds)

    def _host(self, name: str, until: float) -> None:
        witness = witness_on(name, self.ec2, self.monkeypatch)
        claims = Claims(witness, lambda: name == B and self.starting, self.log, self.time.now)
        silent, barred, next_start = 0, 1, 0.0
        while self.time.now() < self.began + until:
            after = self.time.now() - self.began - self.CUT
            here, heard = self.here[name], after < 0
            lost = claims.tick(here, heard and not here, heard)
            self.given_up += [name] if lost else []
            silent = 0 if heard or here else silent + 1
            verdict = decide(
                here, silent, heard, ProbeThresholds(3, 12), lambda: True, lost=lost, claimed=claims.is_claimed
            )
            barred = barred if verdict is None else verdict.value
            if not here and barred == FREE and after > max(self.MISSED, next_start) and not self.starting:
                self.starting, next_start = True, after + 1
                self.time.thread(self._start).start()
            self.time.sleep(0.1)

    def _start(self) -> None:
        self.time.sleep(0.25)
        try:
            start_on(B, self.ec2, self.time, self.log).take(False, Deadline(100, self.time.now))
            self.here[B] = True
            self.taken_after = self.time.now() - self.began - self.CUT
            if self._ends_once_taken:
                self.time.end()
        except ocf.Failure:
            pass  # the cluster makes another one, if the watcher lets it
        finally:
            self.starting = False


def pair(monkeypatch: pytest.MonkeyPatch, age: float, dice: random.Random | None = None, **troubles: Any) -> Pair:
    """troubles: as StaleEc2 has them."""
    time = SharedClock()
    keep_time(time, monkeypatch)
    for module in (client, mover):  # the same pauses for the same seed
        monkeypatch.setattr(module, "random", SimpleNamespace(Random=lambda: dice or random.Random(1)))
    monkeypatch.setattr(background, "threading", SimpleNamespace(Thread=time.thread))
    return Pair(StaleEc2(time, age, dice=dice, **troubles), time, Recorder(), monkeypatch)
