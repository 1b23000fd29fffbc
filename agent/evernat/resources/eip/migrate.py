# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Switch an Elastic IP over: both nodes forward while EC2 moves the address and the routes.

Pacemaker runs `migrate_to` on the source node, `migrate_from` on the target node, and then `stop` on the source.
Meanwhile each node mirrors the clients' packets to the other (mirror.py), so that both track every connection. Only the
packets of the node that has the Elastic IP reach the internet.

If the traffic or a route does not arrive, the target hands the Elastic IP back to the source, which has never stopped.
"""

from __future__ import annotations

import time
from functools import partial
from typing import TYPE_CHECKING

from _evernat_core.api import ApiError
from evernat.aws.own_interface import why_unfit
from evernat.kernel import netconfig
from evernat.pacemaker import ocf
from evernat.pacemaker.names import OUTAGE, REFUSAL, REMARK, TEST_SERVER
from evernat.pacemaker.ocf import Call, Failure
from evernat.resources.eip import attributes, cleanup, mirror, resend
from evernat.resources.eip.arrival import MAX_PROPAGATION_SECONDS, POLL_INTERVAL, Arrival, choose_server
from evernat.resources.eip.dependencies import Dependencies
from evernat.resources.eip.switchover_mover import SwitchoverMover
from evernat.state import failed_starts, moves, path_failure
from evernat.state.flags import ARRIVING, LEAVING, Flag
from evernat.util.deadline import Deadline
from evernat.util.lock import Lock

if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.resources.eip.settings import Settings

ROLLBACK_SECONDS = 10.0  # the part of the action's timeout left for a rollback
RESERVE_SECONDS = MAX_PROPAGATION_SECONDS + ROLLBACK_SECONDS  # and for the wait before it
# After a rollback, the source's watcher needs this long to confirm its Elastic IP. Until then Pacemaker would stop it.
SOURCE_CHECK_SECONDS = 3.0
SOURCE_SILENT_SECONDS = 1.0  # a shorter silence of the source is packet loss
# The source's watcher needs one probe to detect that this node is active. If the Elastic IP moved before that and this
# node failed, the source would claim an address that it has lost, and block its own failover. After a longer wait, the
# check that the probe causes would pass just before the move.
NOTICE_SECONDS = 0.15
LOCK_SECONDS = 5.0  # the longest wait for another action on this resource
CALL_SECONDS = 2.0  # timeout of an EC2 call


def migrate_to(call: Call) -> int:
    """Start mirroring on the source node, which keeps forwarding."""
    Flag(call.settings.service_id, LEAVING).set()
    attributes.publish(call, TEST_SERVER, choose_server(call.settings), _target(call))
    mirror.enable(call.settings.mark)  # the firewall mark on the packets of this Elastic IP's clients
    if call.settings.replication:
        resend.start(call)
    call.log("notice", action=call.action, rc=0, **call.settings.named, to=_target(call))
    return ocf.OCF_SUCCESS


def migrate_from(call: Call, deps: Dependencies | None = None) -> int:
    """Start forwarding on the target node, then move the Elastic IP and the routes here.

    Raise Failure on an error; Pacemaker then stops this node, and rollback.py keeps the source forwarding.
    """
    settings: Settings = call.settings
    deps = deps or Dependencies(settings)
    began = deps.clock.now()
    config = settings.link_config()
    mover = SwitchoverMover(call, deps)
    with Lock(settings.service_id, call.deadline.part(LOCK_SECONDS), "start"):
        if _is_here(settings, deps):
            mirror.disable(settings.mark)
            _record_success(call)
            call.log("notice", action=call.action, rc=0, **settings.named, already="running")
            return ocf.OCF_SUCCESS
        until = call.deadline.part(call.deadline.left() - RESERVE_SECONDS)
        try:
            mover.check(partial(_why_unfit, settings, deps), until)
            arrival = Arrival(settings, attributes.read(call, TEST_SERVER))
            commit = deps.commit(call.log, is_switchover=True) if settings.replication else None
            mirror.enable(settings.mark)
            netconfig.prepare(config)
            if commit is not None:
                commit.join(call.deadline.part(call.deadline.left() / 2))
            netconfig.configure(config)
            deps.clock.sleep(NOTICE_SECONDS)
            outcome = mover.switch_over(arrival.connects, until)
            settled = _wait_for_effect(call, mover, arrival, deps.answers)
            if commit is not None:
                commit.finish()
            mirror.disable(settings.mark)
        except (ApiError, netconfig.HostError, Failure) as error:
            netconfig.tear_down(config)
            attributes.publish(call, REFUSAL, str(error))
            raise Failure(str(error)) from error
        _record_success(call)
    seconds = deps.clock.now() - began
    phases = {name: outcome.phases.get(name, 0.0) for name in ("describe", "associate", "routes")}
    call.log(
        "notice", action=call.action, rc=0, **settings.named, previous=outcome.previous_instance_id, **phases,
        effect=settled, seconds=seconds,
    )  # fmt: skip
    moves.record(
        {
            "at": time.time(),
            **settings.named,
            "previous": outcome.previous_instance_id,
            "forced": False,
            "seconds": round(seconds, 3),
            "why": "a switchover",
            "phases": {name: round(took, 3) for name, took in {**phases, "effect": settled}.items()},
            "connections": commit and commit.flows,
        }
    )
    return ocf.OCF_SUCCESS


def _is_here(settings: Settings, deps: Dependencies) -> bool:
    """Return whether this node is already active. Pacemaker also migrates when a lost node rejoins and must stop."""
    config = settings.link_config()
    try:
        view = netconfig.read_view(config)
        if view.link is None or netconfig.faults(view, config):
            return False
        return deps.elastic_ip.keep(settings.interface_id, settings.private_ip, CALL_SECONDS)
    except netconfig.HostError:
        return False
    except ApiError as error:
        return not error.stale  # an EC2 outage must not stop a working service


def _record_success(call: Call) -> None:
    """Update the state files that later actions read."""
    failed_starts.forget(call.settings.service_id)
    cleanup.record_switchover(call)  # first, because a new watcher must find one of the two
    Flag(call.settings.service_id, ARRIVING).clear()


def _why_unfit(settings: Settings, deps: Dependencies, timeout: float) -> str:
    own = settings.interface_id, settings.private_ip, settings.mac_address
    return why_unfit(deps.elastic_ip, *own, timeout, peer_ip=settings.peer_ip, data_path=settings.data_path)


def _target(call: Call) -> str | None:
    return call.environ.get("OCF_RESKEY_CRM_meta_migrate_target")


def _wait_for_effect(call: Call, mover: SwitchoverMover, arrival: Arrival, answers: Callable[[], bool]) -> float:
    """Wait until the traffic and the routes have arrived, and return the seconds waited.

    Otherwise roll back and raise Failure. If that is impossible, this node stays active, because it has the Elastic IP,
    and only `evernat move` fails.
    """
    until = call.deadline.part(call.deadline.left() - ROLLBACK_SECONDS)
    no_traffic = arrival.wait(until, mover.confirm)
    if no_traffic:
        path_failure.record(call.settings.service_id, no_traffic)
    elif not arrival.remark:
        path_failure.clear(call.settings.service_id)
    problem = no_traffic or mover.complete_routes(until)
    rollback = call.deadline.part(call.deadline.left() - SOURCE_CHECK_SECONDS)
    if problem and mover.roll_back(lambda: not arrival.connects(), rollback):
        if no_traffic:
            attributes.publish(call, OUTAGE, f"{until.spent():.0f}")
        _wait_for_source(call, arrival, until.spent(), answers)
        raise Failure(problem)
    _report(call, REFUSAL, problem)
    _report(call, REMARK, _remark(arrival.remark, mover.routes.foreign))
    return until.spent()


def _wait_for_source(call: Call, arrival: Arrival, since_move: float, answers: Callable[[], bool]) -> None:
    """Forward until a rollback has taken effect. Then stop, which makes the source's watcher check the Elastic IP.

    Both waits end if the source fails, because this node cannot take over while its action runs.
    """
    is_source_up = partial(_is_up, answers)
    arrival.wait_until_gone(since_move, call.deadline.part(call.deadline.left() / 2), is_source_up)
    netconfig.tear_down(call.settings.link_config())
    until = call.deadline.part(min(SOURCE_CHECK_SECONDS, call.deadline.left() / 2))
    while until.left() > 0 and is_source_up():
        time.sleep(min(POLL_INTERVAL, until.left()))


def _is_up(answers: Callable[[], bool]) -> bool:
    """Ping the source until it replies. Return False after a silence of SOURCE_SILENT_SECONDS."""
    until = Deadline(SOURCE_SILENT_SECONDS)
    while until.left() > 0:
        if answers():
            return True
        time.sleep(min(POLL_INTERVAL, until.left()))
    return False


def _remark(unverified: str, foreign: list[str]) -> str:
    """Return what the operator must know about a successful switchover, or ""."""
    remarks = [unverified] if unverified else []
    if foreign:
        others = f" and {len(foreign) - 1} more" if len(foreign) > 1 else ""
        remarks.append(f"the default route of {foreign[0]}{others} stays with a target outside this cluster")
    return "; ".join(remarks)


def _report(call: Call, attribute: str, text: str) -> None:
    if text:
        call.log("warning", action=call.action, reason=text)
        attributes.publish(call, attribute, text)
