# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The OCF agent ocf:evernat:watch, a clone: runs the watcher's daemon on each host of a cluster."""

from __future__ import annotations

import os
import signal
import time

from evernat.pacemaker import ocf
from evernat.pacemaker.commands import attrd, attributes_in_cib
from evernat.pacemaker.names import PATH, REPLICA, WANTED
from evernat.pacemaker.ocf import Action, Agent, Call, Failure
from evernat.util.deadline import Deadline
from evernat.util.lock import is_locked
from evernat.watcher import heartbeat
from evernat.watcher.heartbeat import lock_holder, read_beat
from evernat.watcher.settings import Settings

TYPE_CHECKING = False
if TYPE_CHECKING:
    from evernat.kernel.data_path import DataPath


BEAT_PATIENCE = 1.5  # after a thaw, the daemon's next heartbeat may come just after us
TERM_SECONDS = 2.0
END_SECONDS = 15.0  # whom SIGKILL has not ended by then waits for the kernel: more patience does not help
WRITTEN_SECONDS = 1.0  # within which a new value is in the CIB
REPLACE_SECONDS = 10.0  # a start takes 1 or 2


def monitor(call: Call) -> int:
    """0, or 7 where none was started; a probe raises Failure for a daemon that hangs. A recurring monitor replaces it.

    Pacemaker's recovery begins with a stop, which deletes the attribute: with the ring cut this host would then try to
    take the ENI from who serves it, in vain, and be kept off it for that when it is needed.
    """
    if call.is_probe:
        return _probe(call)
    trouble = _trouble(call)
    if trouble:
        if lock_holder(_path(call)) is None and read_beat(_path(call)) is None:
            return ocf.OCF_NOT_RUNNING
        _replace_daemon(call, trouble)
    elif heartbeat.is_outdated(_path(call)):
        _renew_daemon(call)
    _keep_attributes(call)
    return _keep_data_path(call)


def start(call: Call) -> int:
    """Start the daemon, and wait until its first answer is Pacemaker's attribute."""
    path = _path(call)
    if lock_holder(path) is not None:
        if heartbeat.fresh_beat(path, call.deadline.part(BEAT_PATIENCE)) is not None:
            return ocf.OCF_SUCCESS
        _end_daemon(path, call.deadline)
    from evernat.watcher import daemon

    began = time.monotonic()
    daemon.spawn(call, path)
    while call.deadline.left() > 0:
        beat = read_beat(path)
        if beat is not None and beat.at >= began and beat.value is not None and lock_holder(path) is not None:
            return ocf.OCF_SUCCESS
        time.sleep(heartbeat.POLL)
    running = lock_holder(path) is not None
    _end_daemon(path, Deadline(TERM_SECONDS + 1.0))
    name = call.settings.attribute
    why = f"it could not write the attribute {name}" if running else "it did not run"
    raise Failure(f"the watcher was not ready within {call.deadline.spent():.0f} s: {why}")


def stop(call: Call) -> int:
    """End the daemon, and delete its attributes: a stale 1 would bar a takeover."""
    _end_daemon(_path(call), call.deadline)
    heartbeat.forget_beat(_path(call))
    _delete(call, call.settings.attribute)
    for name in (REPLICA, PATH):  # also where they have just been switched off
        _delete(call, call.settings.attribute_like(name))
    if call.settings.home_after:
        _delete(call, call.settings.attribute_like(WANTED))
    return ocf.OCF_SUCCESS


def reload_agent(call: Call) -> int:
    """Another daemon, with the new values, in the old one's place. The attributes stay, and with them who may start."""
    _end_daemon(_path(call), call.deadline)
    for name, is_used in ((REPLICA, call.settings.replication), (PATH, call.settings.path_targets)):
        if not is_used:
            _delete(call, call.settings.attribute_like(name))
    return start(call)


def validate_all(call: Call) -> int:
    """Level 0: the parameters' syntax, checked before any action. Level 10: the role's rights for the slow check.

    The daemon tells what it has found until its next look, some minutes later. What is over by now is forgotten here.
    """
    if call.check_level >= 10 and call.settings.checks_drift:
        from _evernat_core.api import ApiError
        from evernat.watcher.checks import drift_scan

        try:
            clock = drift_scan.build_scanner(call.settings).dry_run()
            _refresh_findings(call.settings)
        except ApiError as error:
            raise Failure(f"the slow check cannot ask EC2 what it needs: {error}") from error
        if clock:
            raise Failure(clock)
    return ocf.OCF_SUCCESS


def _refresh_findings(settings: Settings) -> None:
    """Raises ApiError."""
    from _evernat_core import drift
    from evernat.state import findings
    from evernat.watcher.checks import drift_scan

    service_id = str(settings.service_id)
    if findings.read(service_id):
        findings.write(service_id, drift.reasons(drift_scan.build_scanner(settings).find()))
    if findings.read(service_id, findings.TROUBLE):
        trouble = drift_scan.build_scanner(settings).scan_from_standby().trouble
        findings.write(service_id, [trouble] if trouble else [], findings.TROUBLE)


def _path(call: Call) -> str:
    return heartbeat.FILE.format(call.settings.attribute)


def _probe(call: Call) -> int:
    trouble = _trouble(call)
    if lock_holder(_path(call)) is None:  # asked last: it may have died meanwhile
        return ocf.OCF_NOT_RUNNING
    if trouble:
        raise Failure(trouble)
    _data_path(call).forget_repairs()
    return ocf.OCF_SUCCESS


def _trouble(call: Call) -> str:
    """What is wrong with the daemon; empty if it works."""
    path = _path(call)
    if lock_holder(path) is None:
        return "the watcher has died"
    if heartbeat.fresh_beat(path, call.deadline.part(BEAT_PATIENCE)) is None:
        return f"the watcher hangs: no heartbeat for {heartbeat.BEAT_MAX_AGE:.0f} s"
    return ""


def _replace_daemon(call: Call, trouble: str) -> None:
    """Another daemon in the place of one that is of no use. The attributes stay meanwhile. Raises Failure."""
    start(_hurried(call))
    _data_path(call).record_repair()
    call.log("warning", action=call.action, repaired=trouble, seconds=call.deadline.spent())


def _renew_daemon(call: Call) -> None:
    """This release's daemon in the place of another one's, which is no repair. The attributes stay. Raises Failure."""
    reload_agent(_hurried(call))
    call.log("notice", action=call.action, renewed="the watcher ran another release", seconds=call.deadline.spent())


def _hurried(call: Call) -> Call:
    """In vain, it is soon over, and Pacemaker's stop deletes the attributes: a stale 1 would bar a takeover."""
    return Call(call.action, call.environ, call.settings, call.deadline.part(REPLACE_SECONDS), call.log)


def _end_daemon(path: str, deadline: Deadline) -> None:
    """SIGTERM, then SIGKILL to its process group, so that no write of the attribute comes late. Raises Failure."""
    deadline = deadline.part(END_SECONDS)
    polite = deadline.part(min(TERM_SECONDS, deadline.left() / 2))
    told = 0
    while True:
        pid = lock_holder(path)
        if pid is None:
            return
        if told != pid:
            told = pid
            _signal(pid, signal.SIGTERM)
        elif polite.left() <= 0:
            _signal(0 - pid, signal.SIGKILL)  # its group
        if deadline.left() <= 0:
            raise Failure(f"the watcher (process {pid}) could not be ended within {deadline.spent():.0f} s")
        time.sleep(heartbeat.POLL)


def _signal(pid: int, number: signal.Signals) -> None:
    try:
        if pid < 0 and os.getpgid(-pid) != -pid:
            pid = -pid  # not a group's leader yet: it is only just starting
        os.kill(pid, number)
    except ProcessLookupError:
        pass


def _keep_attributes(call: Call) -> None:
    """Have Pacemaker write what its CIB lacks of the daemon's attributes.

    Its attribute daemon forgets them when it is restarted alone. After a short break of the ring it may know them while
    the CIB lacks them for good: what has not changed is written again only by a refresh.
    """
    lacking = _lacking(call)
    if lacking:
        time.sleep(min(WRITTEN_SECONDS, call.deadline.left()))
        still = _lacking(call)
        lacking = {name: value for name, value in lacking.items() if still.get(name) == value}
    if not lacking:
        return
    for name, value in lacking.items():
        if attrd(["--name", name, "--update", str(value)], call.deadline)[0]:
            why = "the planned move is over" if name.startswith(WANTED) else "Pacemaker had lost it"
            call.log("notice", action="monitor", attribute=name, value=value, why=why)
    attrd(["--refresh"], call.deadline)


def _lacking(call: Call) -> dict[str, int]:
    """The daemon's attributes that the CIB has not, or with another value. None that is just being written."""
    settings, beat = call.settings, read_beat(_path(call))
    if beat is None:
        return {}
    names = settings.attribute, settings.attribute_like(REPLICA), settings.attribute_like(PATH)
    settled = {name: value for name, value in zip(names, (beat.value, beat.replica, beat.path)) if value is not None}
    host = call.environ.get("OCF_RESKEY_CRM_meta_on_node")
    known = attributes_in_cib(host, call.deadline) if host and settled else None
    if known is None:
        return {}
    wanted = settings.attribute_like(WANTED)
    if known.get(wanted) == "1" and _is_here(settings) and not is_locked(str(settings.service_id)):
        settled[wanted] = 0  # the host that had asked for the planned move was lost meanwhile
    return {name: value for name, value in settled.items() if known.get(name) != str(value)}


def _keep_data_path(call: Call) -> int:
    """The data path of a host without the ENI is ours; with it, it is the agent eni's. 190 for what is not right."""
    from evernat.kernel import data_path

    settings = call.settings
    if not settings.data_path or not settings.interface_id:
        return ocf.OCF_SUCCESS
    path = _data_path(call)
    try:
        if _is_here(settings) or (path.is_unchanged() and not path.repair_warnings()):
            return ocf.OCF_SUCCESS
    except (OSError, data_path.PathError):
        pass  # told by what follows
    from evernat.resources import repair

    return repair.monitor_standby(call, path)


def _is_here(settings: Settings) -> bool | None:
    from evernat.watcher.probes import Probes

    return Probes(settings).is_here()


def _data_path(call: Call) -> DataPath:
    from evernat.kernel.data_path import DataPath

    return DataPath(call.settings.data_path, call.settings.service_id)


def _delete(call: Call, name: str) -> None:
    while not attrd(["--name", name, "--delete"], call.deadline)[0]:
        if call.deadline.left() < call.deadline.spent():
            call.log("warning", action="stop", attribute=name, reason="it could not be deleted")
            break
        time.sleep(0.2)


AGENT = Agent(
    name="watch",
    shortdesc="Bars a host from an Elastic Network Interface that is served elsewhere",
    longdesc="""Probes the address of an Elastic Network Interface (ENI) by the primary link several times a second, and
writes a transient node attribute. It is 1 while the ENI answers from another host, or is silent while this host cannot
reach the EC2 endpoint. Otherwise it is 0. A location rule for this attribute keeps a host that has lost contact with
the other one from taking the ENI. Run the agent as a clone.""",
    settings=Settings,
    actions=[
        Action("start", 20, start),
        Action("stop", 20, stop),
        Action("monitor", 20, monitor, interval=5),
        Action("reload-agent", 20, reload_agent),
        Action("validate-all", 60, validate_all),
    ],
)
