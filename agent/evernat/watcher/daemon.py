# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The watcher's process, and what its loop looks after on this host, by the parameters of the agent watch."""

from __future__ import annotations

import fcntl
import os
import signal

from evernat.aws.endpoint import address_of, ec2_endpoint
from evernat.pacemaker.names import HOLDER, PATH, REPLICA, WANTED
from evernat.pacemaker.ocf import Call
from evernat.util.lock import is_locked, last_action
from evernat.watcher.attributes import Attribute, Replica
from evernat.watcher.checks import drift_scan
from evernat.watcher.decision import PARTITIONED, Loss, ProbeThresholds
from evernat.watcher.heartbeat import read_beat, write_beat
from evernat.watcher.loop import Watcher
from evernat.watcher.modes.select import mode_of
from evernat.watcher.probes import Probes
from evernat.watcher.tcp_probe import TcpProbe

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from evernat.replication.follower import Follower
    from evernat.watcher.heartbeat import Beat


def spawn(call: Call, path: str) -> None:
    """Fork the daemon, away from Pacemaker's pipes, in a session of its own."""
    child = os.fork()
    if child:
        os.waitpid(child, 0)
        return
    try:
        os.setsid()
        if os.fork() == 0:
            os.setpgid(0, 0)  # so that its children can be ended with it
            _detach_from_caller()
            _run_daemon(call, path)
    except BaseException as error:  # there is nobody to raise it to
        call.log("error", action="start", reason=f"{type(error).__name__}: {error}")
    finally:
        os._exit(0)


def _detach_from_caller() -> None:
    os.chdir("/")
    os.umask(0o077)
    null = os.open("/dev/null", os.O_RDWR)
    for number in (0, 1, 2):
        os.dup2(null, number)
    os.closerange(3, 256)
    with open("/proc/self/comm", "w") as file:
        file.write("evernat-watch")


def _run_daemon(call: Call, path: str) -> None:
    last = read_beat(path)  # before the lock is taken: to close the file again would end it
    file = os.open(path, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)
    fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    settings = call.settings
    name, port = address_of(ec2_endpoint(settings.endpoint, settings.region))
    peer_up = settings.probes
    thresholds = ProbeThresholds(peer_up, max(peer_up, -(-settings.patience_ms // settings.interval_ms)))
    barred = Attribute(settings.attribute, call.log)

    def beat(value: int | None, replica: int | None, path: int | None) -> None:
        write_beat(file, value, replica, path, barred.why)
        # The `site` of an earlier release removes this library, and its monitor replaces only what has ended.
        daemon.stopping = daemon.stopping or not os.path.exists(__file__)

    follower, claims, dual_active = mode_of(settings).build_components(call)
    check = _check_drift(call) if settings.checks_drift else None
    daemon = Watcher(
        Probes(settings, settings.hosts or ()),
        settings.interval_ms / 1000,
        thresholds,
        TcpProbe(name, port),
        Loss(lambda: _may_leave(settings.service_id), thresholds),
        barred,
        beat,
        lambda: _is_starting(settings.service_id),
        replica=_follow_replica(call, follower) if settings.replication else None,
        check=check,
        path=_follow_path(call) if settings.path_targets else None,
        claims=claims,
        failback=_go_home(call) if settings.home_after else None,
        holder=_remember_holder(call),
        forwarding=_follow_forwarding(call, check) if settings.data_path and settings.service_id else None,
        dual_active=dual_active,
        throttling=_look_for_throttling(),
        hold_off=_doubt_silence(call, last) if claims is None and settings.interface_id else None,
        fast_path=_watch_fast_path(call, one_of_several=claims is not None)
        if settings.data_path and settings.service_id
        else None,
    )

    def end(number: int, frame: object) -> None:
        daemon.stopping = True

    signal.signal(signal.SIGTERM, end)
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    daemon.run()


def _is_starting(service_id: str) -> bool:
    return is_locked(service_id) and last_action(service_id) == "start"


def _may_leave(service_id: str | None) -> bool:
    """Whether it is no loss if the ENI leaves: an agent of this host has stopped it. True where that cannot be known.

    AWS may end that attachment only once the next start here is under way.
    """
    return not service_id or last_action(service_id) == "stop" or _is_starting(service_id)


def _follow_replica(call: Call, follower: Follower) -> Replica:
    follower.start()
    return Replica(follower, Attribute(call.settings.attribute_like(REPLICA), call.log))


def _follow_path(call: Call) -> Any:
    from evernat.watcher.checks import uplink

    settings = call.settings
    targets = [TcpProbe(name, port) for name, port in settings.path_targets]
    prober = uplink.Prober(
        settings.mac_address,
        settings.private_ip,
        targets,
        TcpProbe(*address_of(ec2_endpoint(settings.endpoint, settings.region))),
        settings.attribute_like(PATH),
    )
    health = uplink.Health(settings.path_holddown)
    return uplink.UplinkCheck(health, prober.ask, Attribute(settings.attribute_like(PATH), call.log), call.log)


def _follow_forwarding(call: Call, check: Any) -> Any:
    from evernat.kernel.data_path import DataPath
    from evernat.watcher.checks import forwarding

    settings = call.settings
    path = DataPath(settings.data_path, settings.service_id)
    service = settings.attribute_like("")[1:]  # as its attributes end
    return forwarding.Forwarding(
        settings.service_id,
        lambda: "".join(path.query("counters")),
        lambda: forwarding.trace(service),
        call.log,
        ask_ec2=check.run_now if check is not None else lambda: None,
    )


def _look_for_throttling() -> Any:
    from evernat.watcher.checks import throttling

    return throttling.Throttling(throttling.poll_counters)


def _doubt_silence(call: Call, last: Beat | None) -> Any:
    """last: the heartbeat of the daemon before this one, with its reason."""
    from evernat.pacemaker.commands import sees_others
    from evernat.watcher.partition import eni_witness
    from evernat.watcher.partition.hold_off import HoldOff

    settings = call.settings
    return HoldOff(
        lambda: _may_leave(settings.service_id),
        eni_witness.connect(settings, settings.interface_id),
        sees_others,
        call.log,
        resumed=last is not None and last.why == PARTITIONED,
    )


def _watch_fast_path(call: Call, one_of_several: bool) -> Any:
    from evernat.kernel import netconfig
    from evernat.kernel.netlink import Netlink
    from evernat.util.process import run
    from evernat.watcher.checks import fast_path

    def find_link() -> str:
        with Netlink() as kernel:
            link = netconfig.find_link(call.settings.mac_address, kernel.links())
        return link.name if link else ""

    def run_router(word: str) -> object:
        return run([str(call.settings.data_path), "fast-path", word], fast_path.ROUTER_SECONDS)

    is_chosen = fast_path.Choice().is_mine if one_of_several else None
    return fast_path.FastPath(find_link, run_router, call.log, is_chosen=is_chosen)


def _go_home(call: Call) -> Any:
    from evernat.watcher.failback import Failback

    return Failback(call.settings.home_after, Attribute(call.settings.attribute_like(WANTED), call.log))


def _remember_holder(call: Call) -> Any:
    from evernat.watcher import last_holder

    name, host = call.settings.attribute_like(HOLDER), call.environ.get("OCF_RESKEY_CRM_meta_on_node")
    return (
        last_holder.HolderRecorder(lambda replaces: last_holder.write(name, host, replaces), call.log) if host else None
    )


def _check_drift(call: Call) -> Any:
    from evernat.watcher.checks import drift

    settings = call.settings
    ec2 = drift_scan.build_scanner(settings)
    return drift.DriftCheck(settings.service_id, settings.check_interval, ec2.scan, ec2.scan_from_standby, call.log)
