# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carry out the steps of a patch run on this node.

A step raises Postponed if it may be tried again. Any other PackageError, or a StepError, ends the run. Each message
continues a sentence that begins with the node's name.
"""

from __future__ import annotations

import json
import time
from typing import Any, NamedTuple

from _evernat_core import apt_sources, upgrades
from _evernat_core.apt import Apt, Postponed
from evernat.health import collector, drained, needs_restart, saved_config
from evernat.patching.turns import Findings
from evernat.state import path_failure
from evernat.util import process

COMMAND = "/usr/local/bin/evernat"
COMMAND_SECONDS = 600.0
REJOIN_SECONDS = 180.0  # a restarted Pacemaker can be out of the cluster for a minute
SHUTDOWN_SECONDS = 300.0  # until a reboot must have ended this process
PROOF_SECONDS, TRACE_INTERVAL = 60.0, 10.0  # how long a patched node must carry traffic, and how often that is tested
ATTEMPTS, RETRY_SECONDS = 3, 2.0  # of a test, or of the switchover away from a node that has failed it
NOT_FORWARDED = "did not forward traffic"  # begins each record of a path failure that a patch run has written


class StepError(Exception):
    """A switchover, a restart or the test of forwarding has failed."""


class Restarts(NamedTuple):
    """What makes the installed updates take effect."""

    units: list[str]
    needs_reboot: bool


def _apt() -> Apt:
    return Apt(lambda output: print(output, end="", flush=True))


def check(boot: str, may_postpone: bool) -> Findings:
    """Find and download the updates. `boot` is the value of cluster_boot.

    may_postpone: wait for the security source and for missing downloads, instead of continuing without them.
    """
    apt = _apt()
    sources = apt_sources.refresh(apt)
    if sources.is_security_down and may_postpone:
        raise Postponed(sources.shortfall)
    work = upgrades.find(apt)
    missing = upgrades.download(apt) if work.packages else ""
    if missing and may_postpone:
        raise Postponed(missing)
    return Findings(
        has_updates=bool(work.packages or work.unfinished or any(_restarts(work, boot))),
        is_unfinished=bool(work.unfinished),
        shortfall=sources.shortfall or work.shortfall,
        source_error=sources.error,
    )


def find_restarts(boot: str) -> Restarts:
    return _restarts(upgrades.find(_apt()), boot)


def _restarts(work: upgrades.Work, boot: str) -> Restarts:
    return Restarts(work.restarts, boot == "always" or (boot == "needed" and bool(work.reboot_reasons)))


def drain(name: str) -> None:
    """Move all traffic to other nodes, once apt is free."""
    _apt().wait_for_locks()
    _move("could not be drained", "--from", name)
    require_drained()


def require_drained() -> None:
    """Wait until the other nodes carry all traffic."""
    if reason := drained.wait(REJOIN_SECONDS):
        raise StepError(f"was not restarted, because {reason}")


def install() -> str:
    """Install the updates. Return why some remain, or an empty string."""
    return upgrades.install(_apt())


def restart(restarts: Restarts) -> None:
    """Reboot, which ends this process, or restart the services whose restart was deferred."""
    if restarts.needs_reboot:
        _systemctl("could not reboot", "reboot")
        time.sleep(SHUTDOWN_SECONDS)
        raise StepError("did not reboot")
    if restarts.units:  # in one command: a Pacemaker that starts twice is out of the cluster for a minute
        _systemctl("could not restart its services", "restart", *restarts.units)
    process.run([COMMAND, "updates", "tell"], COMMAND_SECONDS)


def verify(boot: str) -> None:
    """Check that the packages are complete, and that the newest kernel runs. Traffic would prove nothing otherwise."""
    upgrades.check(_apt())
    if boot != "never" and (reason := needs_restart.outdated_kernel()):
        raise StepError(f"has not booted its newest kernel: {reason}")


def prove(name: str, is_home: bool) -> None:
    """Take the traffic, and test it for a while. After a failure, hand the traffic back to another node."""
    service_ids = [seen.settings.service_id for seen in collector.take(is_root=True) if seen.settings]
    has_failed_before = any(map(path_failure.read, service_ids))
    when = ", and had a path failure before this run" if has_failed_before else " after its updates"
    try:
        _move(f"did not take over{when}", name, *(["--service", name] if is_home else []))
    except StepError:
        if reason := next(filter(None, map(path_failure.read, service_ids)), ""):  # the agent has rolled back
            _record_failure(service_ids, when, reason)
        raise
    if problem := _watch_forwarding():
        has_handed_back = _hand_back(name)
        _record_failure(service_ids, when, problem)
        outcome = (
            "" if has_handed_back else ". It may still be active, because the switchover to another node has failed"
        )
        raise StepError(f"{NOT_FORWARDED}{when}: {problem}{outcome}")
    for service_id in service_ids:
        if path_failure.read(service_id).startswith(NOT_FORWARDED):
            path_failure.clear(service_id)


def _record_failure(service_ids: list[str], when: str, reason: str) -> None:
    """Mark this node as not ready for any egress IP: an update does not break only the one that was tested."""
    if not reason.startswith(NOT_FORWARDED):
        reason = f"{NOT_FORWARDED}{when}: {reason}"
    for service_id in service_ids:
        path_failure.record(service_id, reason)


def _hand_back(name: str) -> bool:
    for _attempt in range(ATTEMPTS):
        if process.run([COMMAND, "move", "--from", name], COMMAND_SECONDS).returncode == 0:
            return True
        time.sleep(RETRY_SECONDS)
    return False


def _watch_forwarding() -> str:
    """Return the first problem within PROOF_SECONDS, or an empty string."""
    end = time.monotonic() + PROOF_SECONDS
    while not (problem := _forwarding_problem()) and time.monotonic() < end:
        time.sleep(TRACE_INTERVAL)
    return problem


def _forwarding_problem() -> str:
    """Simulate a client, and return what blocks it. AWS may still be applying the switchover."""
    for attempt in range(ATTEMPTS):
        time.sleep(RETRY_SECONDS if attempt else 0)
        if not any(saved_config.settings_here()):
            return "the traffic has failed over to another node"
        done = process.run([COMMAND, "trace"], COMMAND_SECONDS)
        if done.returncode == 0:
            return ""
    return process.failure_reason(done)


def _move(failure: str, *options: str) -> None:
    done = process.run([COMMAND, "move", "--json", *options], COMMAND_SECONDS)
    try:
        report: dict[str, Any] = json.loads(done.stdout)
    except ValueError:
        report = {"text": process.failure_reason(done)}
    print(report["text"], flush=True)
    if done.returncode:
        raise StepError(f"{failure}: {report['text']}")


def _systemctl(failure: str, *arguments: str) -> None:
    done = process.run(["systemctl", *arguments], COMMAND_SECONDS)
    if done.returncode:
        raise StepError(f"{failure}: {process.failure_reason(done)}")
