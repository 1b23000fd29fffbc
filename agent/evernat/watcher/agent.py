# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The OCF agent ocf:evernat:watch, which starts, stops and monitors the watcher daemon.

Pacemaker runs this agent as a clone, on every node. The daemon (daemon.py, loop.py) probes the peer and decides whether
this node may take over. If not, it sets the node attribute `barred` to 1, and Pacemaker does not make this node active.
The daemon shows that it is alive by updating a heartbeat file.
"""

from __future__ import annotations

import os
import signal
import time

from evernat.egress import condition
from evernat.egress.condition import STALLED
from evernat.pacemaker import ocf
from evernat.pacemaker.commands import attrd, attributes_in_cib
from evernat.pacemaker.names import NAT64_DOWN, PATH, PATH_FAILED, REPLICA, WANTED
from evernat.pacemaker.ocf import Action, Agent, Call, Failure
from evernat.state import findings, nat64, path_failure
from evernat.util.deadline import Deadline
from evernat.util.lock import is_locked
from evernat.watcher import heartbeat
from evernat.watcher.heartbeat import lock_holder, read_beat
from evernat.watcher.settings import Settings

TYPE_CHECKING = False
if TYPE_CHECKING:
    from evernat.kernel.data_path import DataPath


# How long to wait for a new heartbeat. When a paused instance resumes, the monitor may run just before the next one.
HEARTBEAT_WAIT_SECONDS = 1.5
TERM_SECONDS = 2.0  # grace period between SIGTERM and SIGKILL
# How long to wait after SIGKILL. A process that survives this long is blocked in the kernel, so more time is useless.
KILL_WAIT_SECONDS = 15.0
CIB_WRITE_SECONDS = 1.0  # time for a new attribute value to reach the CIB
REPLACE_SECONDS = 10.0  # timeout for replacing the daemon; it starts in 1 or 2 s


def monitor(call: Call) -> int:
    """Check the daemon. Return OCF_SUCCESS (0), or OCF_NOT_RUNNING (7) if it was not started.

    If the daemon hangs, Pacemaker's one-time check (a "probe") raises Failure. A recurring monitor restarts the daemon
    instead, because Pacemaker's own recovery begins with a stop, which deletes `barred`. If the Corosync link were
    down, this node would then try to take the ENI from the active node. That start would fail and block a later,
    necessary failover.
    """
    if call.is_probe:
        return _probe(call)
    trouble = _daemon_problem(call)
    if trouble:
        if lock_holder(_heartbeat_file(call)) is None and read_beat(_heartbeat_file(call)) is None:
            return ocf.OCF_NOT_RUNNING
        _replace_daemon(call, trouble)
    elif heartbeat.is_outdated(_heartbeat_file(call)):
        _renew_daemon(call)
    _restore_attributes(call)
    if call.settings.peer_ip:
        _open_standby_link(call)
    code = _monitor_data_path(call)
    found = findings.of_standby(call.settings.service_id) if call.settings.peer_ip else []
    return ocf.degraded(found) if found and not _is_here(call.settings) else code  # this is how the peer learns of them


def start(call: Call) -> int:
    """Start the daemon and wait until it has written its first verdict to the node attribute."""
    path = _heartbeat_file(call)
    if lock_holder(path) is not None:
        if heartbeat.fresh_beat(path, call.deadline.part(HEARTBEAT_WAIT_SECONDS)) is not None:
            return ocf.OCF_SUCCESS
        _end_daemon(path, call.deadline)
    from evernat.watcher import daemon

    began = time.monotonic()
    daemon.spawn(call, path)
    while call.deadline.left() > 0:
        beat = read_beat(path)
        if beat is not None and beat.at >= began and beat.value is not None and lock_holder(path) is not None:
            return ocf.OCF_SUCCESS
        time.sleep(heartbeat.POLL_SECONDS)
    running = lock_holder(path) is not None
    _end_daemon(path, Deadline(TERM_SECONDS + 1.0))
    name = call.settings.attribute
    why = f"it could not write the attribute {name}" if running else "it did not run"
    raise Failure(f"the watcher was not ready within {call.deadline.spent():.0f} s: {why}")


def stop(call: Call) -> int:
    """Stop the daemon and delete its attributes, because a stale `barred` of 1 would block a failover."""
    _end_daemon(_heartbeat_file(call), call.deadline)
    heartbeat.forget_beat(_heartbeat_file(call))
    _delete(call, call.settings.attribute)
    for name in (REPLICA, PATH):  # even if their features have just been disabled
        _delete(call, call.settings.attribute_like(name))
    if call.settings.home_after:
        _delete(call, call.settings.attribute_like(WANTED))
    if nat64.is_on():
        _delete(call, call.settings.attribute_like(NAT64_DOWN))
    return ocf.OCF_SUCCESS


def reload_agent(call: Call) -> int:
    """Restart the daemon with the new parameters. Keep the attributes, so that resource placement is unaffected."""
    _end_daemon(_heartbeat_file(call), call.deadline)
    for name, is_used in ((REPLICA, call.settings.replication), (PATH, call.settings.path_targets)):
        if not is_used:
            _delete(call, call.settings.attribute_like(name))
    return start(call)


def validate_all(call: Call) -> int:
    """Verify the IAM permissions for the drift check at level 10. Level 0, the syntax check, precedes every action.

    Level 10 also clears resolved findings, which would otherwise be reported until the next scan, minutes later.
    """
    if call.check_level >= 10 and call.settings.checks_drift:
        from _evernat_core.api import ApiError
        from evernat.watcher.checks import drift_scan

        try:
            clock = drift_scan.build_scanner(call.settings).dry_run()
            _refresh_findings(call.settings)
        except ApiError as error:
            raise Failure(f"an EC2 call that the drift check needs failed: {error}") from error
        if clock:
            raise Failure(clock)
    return ocf.OCF_SUCCESS


def _refresh_findings(settings: Settings) -> None:
    """Scan again and replace the stored findings, if there are any. Raises ApiError."""
    from _evernat_core import drift
    from evernat.watcher.checks import drift_scan

    service_id, scanner = str(settings.service_id), drift_scan.build_scanner(settings)
    stale = [kind for kind in (findings.DRIFT, findings.EC2_ERROR, findings.UNREADY) if findings.read(service_id, kind)]
    if findings.DRIFT in stale and _is_here(settings):
        findings.write(service_id, drift.reasons(scanner.find()))
        stale.remove(findings.DRIFT)
    if stale:
        outcome = scanner.scan_from_standby()
        fresh = {
            findings.DRIFT: drift.reasons(outcome.found or ()),
            findings.EC2_ERROR: [outcome.trouble] if outcome.trouble else [],
            findings.UNREADY: [outcome.unfit] if outcome.unfit else [],
        }
        for kind in stale:
            findings.write(service_id, fresh[kind], kind)


def _heartbeat_file(call: Call) -> str:
    return heartbeat.HEARTBEAT_FILE.format(call.settings.attribute)


def _probe(call: Call) -> int:
    trouble = _daemon_problem(call)
    if lock_holder(_heartbeat_file(call)) is None:  # checked last, because the daemon may have died meanwhile
        return ocf.OCF_NOT_RUNNING
    if trouble:
        raise Failure(trouble)
    _data_path(call).forget_repairs()
    return ocf.OCF_SUCCESS


def _daemon_problem(call: Call) -> str:
    """Return what is wrong with the daemon, or "" if it is healthy."""
    path = _heartbeat_file(call)
    if lock_holder(path) is None:
        return "the watcher has died"
    if heartbeat.fresh_beat(path, call.deadline.part(HEARTBEAT_WAIT_SECONDS)) is None:
        return f"the watcher hangs: no heartbeat for {heartbeat.MAX_AGE_SECONDS:.0f} s"
    return ""


def _replace_daemon(call: Call, trouble: str) -> None:
    """Replace a dead or hung daemon, keeping its attributes. Raises Failure."""
    last = read_beat(_heartbeat_file(call))
    start(_with_short_deadline(call))
    if last is not None and last.path is not None and not call.settings.path_targets:
        # The new daemon would not withdraw the old one's request for a failover, or its offer.
        attrd(["--name", call.settings.attribute_like(PATH), "--delete"], call.deadline)
    _data_path(call).record_repair()
    call.log("warning", action=call.action, repaired=trouble, seconds=call.deadline.spent())


def _renew_daemon(call: Call) -> None:
    """Replace another release's daemon, keeping its attributes. This does not count as a repair. Raises Failure."""
    reload_agent(_with_short_deadline(call))
    call.log("notice", action=call.action, renewed="the watcher ran another release", seconds=call.deadline.spent())


def _with_short_deadline(call: Call) -> Call:
    """Return the call with its deadline limited to REPLACE_SECONDS.

    A replacement must fail quickly, so that Pacemaker's stop deletes the attributes: a stale 1 would block a failover.
    """
    return Call(call.action, call.environ, call.settings, call.deadline.part(REPLACE_SECONDS), call.log)


def _end_daemon(path: str, deadline: Deadline) -> None:
    """Send SIGTERM to the daemon, then SIGKILL to its group to prevent late attribute writes. Raises Failure."""
    deadline = deadline.part(KILL_WAIT_SECONDS)
    grace = deadline.part(min(TERM_SECONDS, deadline.left() / 2))
    signaled_pid = 0
    while True:
        pid = lock_holder(path)
        if pid is None:
            return
        if signaled_pid != pid:
            signaled_pid = pid
            _signal(pid, signal.SIGTERM)
        elif grace.left() <= 0:
            _signal(0 - pid, signal.SIGKILL)  # the whole process group
        if deadline.left() <= 0:
            raise Failure(f"the watcher (process {pid}) could not be stopped within {deadline.spent():.0f} s")
        time.sleep(heartbeat.POLL_SECONDS)


def _signal(pid: int, number: signal.Signals) -> None:
    try:
        if pid < 0 and os.getpgid(-pid) != -pid:
            pid = -pid  # the daemon is still starting and does not lead a process group yet
        os.kill(pid, number)
    except ProcessLookupError:
        pass


def _restore_attributes(call: Call) -> None:
    """Write the daemon's attributes again if they are missing from the CIB, and update those of the monitor.

    pacemaker-attrd loses them when it is restarted on its own. After a brief Corosync outage it may still have them
    while the CIB lacks them permanently, because only a refresh rewrites unchanged values.
    """
    missing = _missing_attributes(call)
    if missing:
        time.sleep(min(CIB_WRITE_SECONDS, call.deadline.left()))
        still = _missing_attributes(call)
        missing = {name: value for name, value in missing.items() if still.get(name) == value}
    if not missing:
        return
    reasons = {
        call.settings.attribute_like(WANTED): "the switchover has finished",
        call.settings.attribute_like(STALLED): "the egress filter's daemon has failed or recovered",
        call.settings.attribute_like(NAT64_DOWN): "the state of NAT64 has changed",
        call.settings.attribute_like(PATH_FAILED): path_failure.read(call.settings.service_id) or "traffic has passed",
    }
    for name, value in missing.items():
        change = ["--delete"] if value is None else ["--update", str(value)]
        if attrd(["--name", name, *change], call.deadline)[0]:
            why = reasons.get(name, "Pacemaker had lost it")
            call.log("notice", action="monitor", attribute=name, value=value, why=why)
    attrd(["--refresh"], call.deadline)


def _missing_attributes(call: Call) -> dict[str, int | None]:
    """Return the daemon's attributes that are absent from the CIB or differ there, except those being written.

    An attribute to delete has the value None.
    """
    settings, beat = call.settings, read_beat(_heartbeat_file(call))
    if beat is None:
        return {}
    names = settings.attribute, settings.attribute_like(REPLICA), settings.attribute_like(PATH)
    settled: dict[str, int | None]
    settled = {name: value for name, value in zip(names, (beat.value, beat.replica, beat.path)) if value is not None}
    host = call.environ.get("OCF_RESKEY_CRM_meta_on_node")
    known = attributes_in_cib(host, call.deadline) if host and settled else None
    if known is None:
        return {}
    wanted = settings.attribute_like(WANTED)
    if known.get(wanted) == "1" and _is_here(settings) and not is_locked(str(settings.service_id)):
        settled[wanted] = 0  # the node that requested the switchover was lost before it could clear the request
    stalled, is_stalled = settings.attribute_like(STALLED), condition.is_stalled()
    if is_stalled or stalled in known:  # a node whose egress filter has never failed has no such attribute
        settled[stalled] = int(is_stalled)
    nat64_down, health = settings.attribute_like(NAT64_DOWN), nat64.read_health()
    if health is not None or nat64_down in known:  # the peer takes a 0 as proof that this node translates
        settled[nat64_down] = None if health is None else int(bool(health.problem))
    path_failed, has_failed = settings.attribute_like(PATH_FAILED), bool(path_failure.read(settings.service_id))
    if has_failed or path_failed in known:
        settled[path_failed] = 1 if has_failed else None
    return {name: value for name, value in settled.items() if known.get(name) != str(value)}


def _monitor_data_path(call: Call) -> int:
    """Check the data path on the standby, and return 190 (degraded) for a problem.

    On the active node, the agent `eni` does this instead.
    """
    from evernat.kernel import data_path

    settings = call.settings
    if not settings.data_path or not settings.interface_id:
        return ocf.OCF_SUCCESS
    path = _data_path(call)
    try:
        if _is_here(settings) or (path.is_unchanged() and not path.repair_warnings()):
            return ocf.OCF_SUCCESS
    except (OSError, data_path.PathError):
        pass  # monitor_standby() reports the error
    from evernat.resources import repair

    return repair.monitor_standby(call, path)


def _open_standby_link(call: Call) -> None:
    from evernat.watcher import standby_link

    try:
        standby_link.prepare(call.settings.mac_address, call.settings.private_ip)
    except OSError as error:  # a start configures the link regardless
        call.log("warning", action=call.action, reason=f"could not bring up the client-facing link: {error}")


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
    shortdesc="Keeps a node from taking an Elastic IP or a floating ENI that is active on another node",
    longdesc="""Probes the active node's NAT address over the primary link several times a second and writes a
transient node attribute. The attribute is 1 if the peer responds there or holds a lease on the Elastic IP, or if a
failover needs the EC2 endpoint and this node cannot reach it. A location rule on this attribute keeps a node that has
lost contact with its peer from taking over. The agent also runs the drift check, and monitors the NAT64 translator.
Run it as a clone.""",
    settings=Settings,
    actions=[
        Action("start", 20, start),
        Action("stop", 20, stop),
        Action("monitor", 20, monitor, interval=5),
        Action("reload-agent", 20, reload_agent),
        Action("validate-all", 60, validate_all),
    ],
)
