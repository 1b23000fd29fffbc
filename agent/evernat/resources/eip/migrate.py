# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A planned move without a gap: both hosts serve while EC2 moves the Elastic IP and the routes.

Pacemaker asks the old host (migrate_to), then the new one (migrate_from), then it stops the old one. From the first to
the last each host sends the other one a copy of what the clients send (the set `moving` of the data path's rules), so
both know each connection. Only the packets of the host to which the Elastic IP leads reach the internet.
"""

from __future__ import annotations

import socket
import time
from typing import TYPE_CHECKING

from _evernat_core.api import ApiError
from evernat.aws.endpoint import address_of, ec2_endpoint, is_vpc_address
from evernat.kernel import netconfig
from evernat.pacemaker import ocf
from evernat.pacemaker.names import WANTED
from evernat.pacemaker.ocf import Call, Failure
from evernat.replication.conntrackd import ReplicaError
from evernat.resources.eip import cleanup, mirror
from evernat.resources.eip.dependencies import Dependencies
from evernat.resources.eip.mover import EipMover
from evernat.state import failed_starts, moves
from evernat.util.lock import Lock

if TYPE_CHECKING:
    from evernat.replication.commit import Commit
    from evernat.resources.eip.settings import Settings
    from evernat.util.deadline import Deadline

EFFECT_SECONDS = 3.0  # at least, from EC2's answer until the old host may stop; no call tells when packets follow
EFFECT_UNSEEN = 15.0  # the same where EC2 is reached inside the VPC: that shows nothing of the way from the internet
EFFECT_MAX = 30.0
RESERVE = EFFECT_MAX + 10.0  # seconds that are left once EC2 has answered: for the effect, or to undo all
CONNECT_SECONDS, POLL_INTERVAL = 0.5, 0.1
LOCK_SECONDS = 5.0
CALL_SECONDS = 2.0


def migrate_to(call: Call) -> int:
    """On the old host: go on serving, and let the other one see what the clients send."""
    mirror.enable(call.settings.mark)
    call.log("notice", action=call.action, rc=0, **call.settings.named, to=_target(call))
    return ocf.OCF_SUCCESS


def migrate_from(call: Call, tools: Dependencies | None = None) -> int:
    """On the new host: serve as well, and have EC2 lead the clients here. Raises Failure: a stop and a start follow."""
    settings: Settings = call.settings
    tools = tools or Dependencies(settings)
    began = tools.clock.now()
    config = settings.link_config()
    service = EipMover(call, tools)
    with Lock(settings.service_id, call.deadline.part(LOCK_SECONDS), "start"):
        if _is_here(settings, tools):
            mirror.disable(settings.mark)
            _remember(call)
            call.log("notice", action=call.action, rc=0, **settings.named, already="running")
            return ocf.OCF_SUCCESS
        commit = tools.commit() if settings.replication else None
        try:
            mirror.enable(settings.mark)
            netconfig.prepare(config)
            if commit is not None:
                commit.join(call.deadline.part(call.deadline.left() / 2))
                tools.ask_conntrackd(["-f external"])  # what comes from now on is new, and committed in the end
            netconfig.configure(config)
            outcome = service.take_planned(call.deadline.part(call.deadline.left() - RESERVE))
            settled = _wait_for_effect(settings, call.deadline)
            if commit is not None:
                _commit_the_rest(call, tools, commit)
            mirror.disable(settings.mark)
        except (ApiError, netconfig.HostError, ReplicaError, Failure) as error:
            netconfig.tear_down(config)
            _want_no_more(call, tools)
            raise Failure(str(error)) from error
        _remember(call)
    seconds = tools.clock.now() - began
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
            "why": "a planned move",
            "phases": {name: round(took, 3) for name, took in {**phases, "effect": settled}.items()},
            "connections": commit and commit.flows,
        }
    )
    return ocf.OCF_SUCCESS


def _is_here(settings: Settings, tools: Dependencies) -> bool:
    """Whether this host serves. Pacemaker also calls it a move if a lost host is back, and is to stop there."""
    config = settings.link_config()
    try:
        view = netconfig.read_view(config)
        if view.link is None or netconfig.faults(view, config):
            return False
        return tools.elastic_ip.keep(settings.interface_id, settings.private_ip, CALL_SECONDS)
    except netconfig.HostError:
        return False
    except ApiError:
        return True  # EC2's silence ends no service


def _commit_the_rest(call: Call, tools: Dependencies, commit: Commit) -> None:
    """The connections that began meanwhile. This host serves by now, and a failure would have Pacemaker stop both."""
    try:
        tools.ask_conntrackd(["-c", *commit.afterwards()])
    except ReplicaError as error:
        call.log("warning", action=call.action, reason=f"connections that are a few seconds old may end: {error}")


def _remember(call: Call) -> None:
    """What later actions need to know of a move."""
    failed_starts.forget(call.settings.service_id)
    cleanup.record_switchover(call)


def _want_no_more(call: Call, tools: Dependencies) -> None:
    """While this host wants the service, Pacemaker would stop it on the old host as well, and start it here."""
    name = call.environ.get("OCF_RESOURCE_INSTANCE", "").replace("eip", WANTED, 1)
    tools.attrd(["--name", name, "--delete"], call.deadline)


def _target(call: Call) -> str | None:
    return call.environ.get("OCF_RESKEY_CRM_meta_migrate_target")


def _wait_for_effect(settings: Settings, deadline: Deadline) -> float:
    """Wait until packets to the Elastic IP come here, as far as that can be seen: EC2 answers its private address."""
    name, port = address_of(ec2_endpoint(settings.endpoint, settings.region))
    until, began = deadline.part(EFFECT_MAX), time.monotonic()
    enough: float | None = None  # seconds, once EC2 has answered
    while until.left() > 0 and (enough is None or time.monotonic() - began < enough):
        try:
            with socket.create_connection((name, port), CONNECT_SECONDS, (settings.private_ip, 0)) as connection:
                enough = _seconds_for_effect(connection.getpeername()[0])
        except OSError:
            enough = None
        time.sleep(POLL_INTERVAL)
    return time.monotonic() - began


def _seconds_for_effect(endpoint: str) -> float:
    """How long to wait at least where EC2 answers from this address."""
    return EFFECT_UNSEEN if is_vpc_address(endpoint) else EFFECT_SECONDS
