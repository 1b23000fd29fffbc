# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Switch an Elastic IP over without downtime: both nodes forward while EC2 moves the address and the routes.

Pacemaker runs `migrate_to` on the source node, `migrate_from` on the target node, and then `stop` on the source.
Meanwhile each node mirrors the clients' packets to the other (mirror.py), so that both track every connection. Only the
packets of the node that has the Elastic IP reach the internet.
"""

from __future__ import annotations

import socket
import time
from functools import partial
from typing import TYPE_CHECKING

from _evernat_core.api import ApiError
from evernat.aws.endpoint import address_of, ec2_endpoint, is_vpc_address
from evernat.aws.own_interface import why_unfit
from evernat.kernel import netconfig
from evernat.pacemaker import ocf
from evernat.pacemaker.ocf import Call, Failure
from evernat.resources.eip import cleanup, mirror, resend, rollback
from evernat.resources.eip.dependencies import Dependencies
from evernat.resources.eip.mover import EipMover
from evernat.state import failed_starts, moves
from evernat.state.flags import ARRIVING, LEAVING, Flag
from evernat.util.lock import Lock

if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.resources.eip.settings import Settings
    from evernat.util.deadline import Deadline

# After EC2 has accepted the move, the source node keeps forwarding for a time between these limits. No API reports when
# the move takes effect, so the target node tests that by connecting to the EC2 endpoint.
MIN_PROPAGATION_SECONDS = 3.0
VPC_PROPAGATION_SECONDS = 15.0  # the minimum if that is a VPC endpoint, which proves nothing about internet access
MAX_PROPAGATION_SECONDS = 30.0
RESERVE_SECONDS = MAX_PROPAGATION_SECONDS + 10.0  # the part of the action's timeout left for that wait or a rollback
CONNECT_SECONDS = 0.5  # timeout of the test connection that shows whether the change has taken effect
POLL_INTERVAL = 0.1  # seconds between test connections
LOCK_SECONDS = 5.0  # the longest wait for another action on this resource
CALL_SECONDS = 2.0  # timeout of an EC2 call


def migrate_to(call: Call) -> int:
    """Start mirroring on the source node, which keeps forwarding."""
    Flag(call.settings.service_id, LEAVING).set()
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
    mover = EipMover(call, deps)
    with Lock(settings.service_id, call.deadline.part(LOCK_SECONDS), "start"):
        if _is_here(settings, deps):
            mirror.disable(settings.mark)
            _record_success(call)
            call.log("notice", action=call.action, rc=0, **settings.named, already="running")
            return ocf.OCF_SUCCESS
        until = call.deadline.part(call.deadline.left() - RESERVE_SECONDS)
        try:
            seen = mover.check_planned(partial(_why_unfit, settings, deps), until)
            commit = deps.commit(call.log, is_switchover=True) if settings.replication else None
            mirror.enable(settings.mark)
            netconfig.prepare(config)
            if commit is not None:
                commit.join(call.deadline.part(call.deadline.left() / 2))
            netconfig.configure(config)
            outcome = mover.take_planned(seen, partial(_has_arrived, settings), until)
            settled = _wait_for_effect(settings, call.deadline, mover.confirm_planned)
            if commit is not None:
                commit.finish()
            mirror.disable(settings.mark)
        except (ApiError, netconfig.HostError, Failure) as error:
            netconfig.tear_down(config)
            rollback.publish_reason(call, str(error))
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
    except ApiError:
        return True  # an EC2 outage must not stop a working service


def _record_success(call: Call) -> None:
    """Update the state files that later actions read."""
    failed_starts.forget(call.settings.service_id)
    Flag(call.settings.service_id, ARRIVING).clear()
    cleanup.record_switchover(call)


def _why_unfit(settings: Settings, deps: Dependencies, timeout: float) -> str:
    own = settings.interface_id, settings.private_ip, settings.mac_address
    return why_unfit(deps.elastic_ip, *own, timeout, peer_ip=settings.peer_ip, data_path=settings.data_path)


def _target(call: Call) -> str | None:
    return call.environ.get("OCF_RESKEY_CRM_meta_migrate_target")


def _wait_for_effect(settings: Settings, deadline: Deadline, confirm: Callable[[], None]) -> float:
    """Wait until the Elastic IP's traffic arrives here, and return the seconds waited. `confirm` may raise Failure."""
    until, began = deadline.part(MAX_PROPAGATION_SECONDS), time.monotonic()
    minimum: float | None = None  # seconds to wait; set while connections succeed
    while until.left() > 0 and (minimum is None or time.monotonic() - began < minimum):
        endpoint = _connect_to_ec2(settings)
        minimum = _seconds_for_effect(endpoint) if endpoint else None
        time.sleep(POLL_INTERVAL)
        confirm()
    return time.monotonic() - began


def _has_arrived(settings: Settings) -> bool:
    """Return whether traffic proves that this node has the Elastic IP."""
    endpoint = _connect_to_ec2(settings)
    return bool(endpoint) and not is_vpc_address(endpoint)


def _connect_to_ec2(settings: Settings) -> str:
    """Open a TCP connection from the private address behind the Elastic IP. Return EC2's address, or "" on failure."""
    server = address_of(ec2_endpoint(settings.endpoint, settings.region))
    try:
        with socket.create_connection(server, CONNECT_SECONDS, (settings.private_ip, 0)) as connection:
            return str(connection.getpeername()[0])
    except OSError:
        return ""


def _seconds_for_effect(endpoint: str) -> float:
    """Return the minimum wait for an EC2 endpoint with this IP address."""
    return VPC_PROPAGATION_SECONDS if is_vpc_address(endpoint) else MIN_PROPAGATION_SECONDS
