# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Repair in place: a monitor puts right what is damaged on the host that serves, and nothing is moved.

`next_step()` decides, without I/O. Loaded only where something is wrong, or where the kernel is not as it was.
"""

from __future__ import annotations

import time

from evernat.kernel import conntrack_stats, netconfig
from evernat.kernel.data_path import DataPath, PathError
from evernat.pacemaker import ocf
from evernat.pacemaker.ocf import Call, Failure
from evernat.state import findings
from evernat.util.deadline import Deadline
from evernat.util.lock import Lock

REPAIR_SECONDS = 10.0
VERIFY_SECONDS, VERIFY_INTERVAL = 3.0, 0.1  # a link that was set up takes a moment to have its carrier

GONE, FINE, TELL, FAIL, REPAIR, GIVE_WAY = "gone", "fine", "tell", "fail", "repair", "give way"


class Findings:
    """What one look found.

    gone: the ENI is out of service here. faults: why it does not forward as it should. lesser: what makes a later fault
    likelier. unknown: why the data path's command could not say. has_carrier: False where no cable is plugged in, so to
    speak: nothing on this host mends that. path_is_wrong: the command named something.
    """

    def __init__(
        self,
        gone: bool = False,
        faults: list[str] | None = None,
        lesser: list[str] | None = None,
        unknown: str = "",
        has_carrier: bool = True,
        path_is_wrong: bool = False,
    ) -> None:
        self.gone = gone
        self.faults = faults or []
        self.lesser = lesser or []
        self.unknown = unknown
        self.has_carrier = has_carrier
        self.path_is_wrong = path_is_wrong


def next_step(found: Findings, may_repair: bool, locked: bool) -> str:
    """What a monitor makes of its findings. locked: no start, stop or other repair is under way."""
    if found.gone:
        return GONE
    if not found.faults and not found.lesser:
        return TELL if found.unknown else FINE
    if may_repair and found.has_carrier:
        if locked:
            return REPAIR
        return GIVE_WAY if found.faults else TELL
    return FAIL if found.faults else TELL


def monitor(call: Call, path: DataPath) -> int:
    """Look again, this time at all of it, and repair what is missing. Raises Failure as agent.monitor does."""
    config = call.settings.link_config()
    deadline = call.deadline.part(REPAIR_SECONDS)
    with Lock(call.settings.service_id, Deadline(0.0)) as locked:
        found = inspect_path(config, path, deadline)
        step = next_step(found, call.settings.repair, locked)
        if step == REPAIR:
            left, error = _repair(config, path, found, deadline)
            return _after_repair(call, path, found, left, error)
    if step == GIVE_WAY:
        raise Failure("; ".join([*found.faults, "not repaired: a start, a stop or another repair is under way"]))
    return _conclude(call, path, found, step)


def inspect_path(config: netconfig.LinkConfig, path: DataPath, deadline: Deadline) -> Findings:
    """All that can be known of the data path. Raises Failure if the kernel does not tell."""
    try:
        view = netconfig.read_view(config)
    except netconfig.HostError as error:
        raise Failure(str(error)) from error
    if netconfig.is_stopped(view, config):
        return Findings(gone=True)
    missing, unknown = _ask_command(path, deadline)
    faults = [*netconfig.faults(view, config), *missing]
    return Findings(
        False, faults, netconfig.warnings(view, config), unknown, netconfig.has_carrier(view), bool(missing)
    )


def monitor_standby(call: Call, path: DataPath) -> int:
    """A monitor's part on the host without the ENI, which may have to take it at any moment. Never a failure."""
    deadline = call.deadline.part(REPAIR_SECONDS)
    missing, unknown = _ask_command(path, deadline)  # not under the lock: a start is not to wait for it
    with Lock(call.settings.service_id, Deadline(0.0)) as locked:
        if next_step(Findings(lesser=missing, unknown=unknown), call.settings.repair, locked) == REPAIR:
            missing, unknown = _repair_in_reserve(call, path, missing, deadline)
    return ocf.degraded([*missing, unknown, *path.repair_warnings()])


def apply_for_start(call: Call, path: DataPath, missing: list[str]) -> None:
    """Put right what keeps this host from forwarding, if that is allowed and known how. Raises Failure."""
    if not path.command or not call.settings.repair:
        return
    try:
        path.apply(call.deadline.part(REPAIR_SECONDS))
    except PathError as error:
        raise Failure(f"this host cannot forward: {'; '.join(missing)}; {error}") from error
    _tell_repair(call, path, missing)


def _repair_in_reserve(call: Call, path: DataPath, missing: list[str], deadline: Deadline) -> tuple[list[str], str]:
    """Returns what is missing still, and what is not known or went wrong."""
    error = _apply(path, deadline)
    left, unknown = _ask_command(path, deadline)
    _tell_repair(call, path, [each for each in missing if each not in left], error)
    return left, (error if left else "") or unknown


def _apply(path: DataPath, deadline: Deadline) -> str:
    """Have the command put it right. Returns why it could not."""
    try:
        path.apply(deadline)
    except PathError as error:
        return str(error)
    return ""


def _ask_command(path: DataPath, deadline: Deadline) -> tuple[list[str], str]:
    """What is missing, and why that is not known."""
    try:
        return ([] if path.is_unchanged() else path.missing(deadline)), ""
    except PathError as error:
        return [], str(error)


def _repair(config: netconfig.LinkConfig, path: DataPath, found: Findings, deadline: Deadline) -> tuple[Findings, str]:
    """Put everything right, as a start does, and look until it is. Returns what is left, and what went wrong."""
    error = _apply(path, deadline) if found.path_is_wrong or found.unknown else ""
    try:
        netconfig.prepare(config)
        netconfig.configure(config)
    except netconfig.HostError as caught:
        error = error or str(caught)  # another host may have taken the ENI at this moment: the look tells
    until = deadline.part(VERIFY_SECONDS)
    while True:
        left = inspect_path(config, path, deadline)
        if left.gone or error or not (left.faults or left.lesser) or until.left() <= 0:
            return left, error
        time.sleep(VERIFY_INTERVAL)


def _after_repair(call: Call, path: DataPath, found: Findings, left: Findings, error: str) -> int:
    if left.gone:
        return _conclude(call, path, left, GONE)
    remains = [*left.faults, *left.lesser]
    _tell_repair(call, path, [each for each in [*found.faults, *found.lesser] if each not in remains], error)
    if left.faults:
        raise Failure("; ".join([*left.faults, error or "it could not be repaired"]))
    return _conclude(call, path, left, TELL)


def _tell_repair(call: Call, path: DataPath, repaired: list[str], error: str = "") -> None:
    """One line for each repair; and the operator is told where they do not last, see DataPath.complaints."""
    if not repaired:
        return
    path.record_repair()
    call.log(
        "warning",
        action=call.action,
        repaired="; ".join(repaired),
        repairs=path.load_state().repeated(time.monotonic()) or None,
        error=error or None,
        seconds=call.deadline.spent(),
    )


def _conclude(call: Call, path: DataPath, found: Findings, step: str) -> int:
    if step == GONE:
        gone = "its link disappeared during this monitor"
        call.log("notice", action=call.action, rc=ocf.OCF_NOT_RUNNING, **call.settings.named, mac=gone)
        return ocf.OCF_NOT_RUNNING
    if step == FAIL:
        raise Failure("; ".join(found.faults))
    others = [
        *findings.worst_first(call.settings.service_id),
        *path.repair_warnings(),
        *conntrack_stats.capacity_warnings(),
    ]
    return ocf.degraded([*found.lesser, found.unknown, *others])
