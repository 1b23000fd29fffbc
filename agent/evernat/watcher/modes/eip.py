# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The Elastic IP failover functions of the watcher, the monitoring daemon on each NAT node.

Each node keeps its own ENI, and a failover moves an Elastic IP and its client routes (together a "service").
eni.py is the counterpart for a floating ENI, and select.py chooses between the two.
"""

from __future__ import annotations

import contextlib
import time

from evernat.util.deadline import Deadline
from evernat.util.lock import Lock, is_locked

TYPE_CHECKING = False
if TYPE_CHECKING:
    from _evernat_core.drift import Finding
    from evernat.aws.ec2 import Ec2
    from evernat.kernel.netlink import Netlink
    from evernat.pacemaker.ocf import Call
    from evernat.replication.follower import Follower
    from evernat.watcher.partition.claims import Claims
    from evernat.watcher.partition.dual_active import DualActive
    from evernat.watcher.settings import Settings

PERMISSIONS_KIND = "rights"  # the category of a `Finding` (a detected problem) about missing IAM permissions


def is_here(settings: Settings, kernel: Netlink) -> bool:
    """Return whether this node is active. Only an active node has the Elastic IP's private address configured."""
    return any(address.ip == settings.private_ip for address in kernel.addresses())


def has_interface(mac: str) -> bool:
    """Return whether this node's own ENI is attached, whether or not the node is active."""
    from evernat.kernel.netconfig import find_link
    from evernat.kernel.netlink import Netlink

    with Netlink() as kernel:
        return find_link(mac, kernel.links()) is not None


def dry_run_takeover(settings: Settings, client: Ec2, instance_id: str, timeout: float) -> list[Finding]:
    """Test a failover with DryRun. Raise ApiError if EC2 would refuse it or this node's own ENI is not attached.

    A missing permission for the tags or the NAT64 routes does not prevent a failover, so it is returned as a finding.
    Neither does a deleted route table, which the active node reports. This also updates the routes' last known state.
    """
    from _evernat_core.api import UNAUTHORIZED_CODE, ApiError
    from _evernat_core.drift import Finding
    from evernat.aws import session
    from evernat.aws.hedging import ApiHealth, HedgedEc2
    from evernat.resources.eip import dry_run, routes
    from evernat.resources.eip.association import FOREIGN, OUTSIDE_CLUSTER_MESSAGE
    from evernat.resources.eip.client import Client
    from evernat.state import cutover

    if not has_interface(settings.mac_address):
        raise ApiError("NotAttached", f"{settings.interface_id}, this node's ENI for the clients, is not attached")
    if settings.elastic_ip in cutover.pending():
        return []
    end = time.monotonic() + timeout
    pool = HedgedEc2(
        client, lambda: session.ec2_client(settings.region, settings.endpoint), ApiHealth(), (timeout,) * 2
    )
    elastic_ip, tables = Client(pool, str(settings.elastic_ip)), settings.route_tables or []
    association, targets = elastic_ip.describe(timeout), None
    with contextlib.suppress(ApiError):  # a failover does not depend on this read
        targets = elastic_ip.read_routes(tables, timeout / 4)
        tables = routes.existing_tables(targets, tables)
    if association.location(settings.private_ip, settings.ip_elsewhere) == FOREIGN:
        raise ApiError("NotOurs", f"{association}: {OUTSIDE_CLUSTER_MESSAGE}")
    refused = dry_run.takeover_refusals(
        elastic_ip, association, str(settings.interface_id), settings.private_ip, tables, end - time.monotonic()
    )
    fatal = dry_run.fatal_codes(refused).values()
    if fatal:
        raise ApiError(UNAUTHORIZED_CODE if UNAUTHORIZED_CODE in fatal else "Refused", dry_run.format_refusals(refused))
    problems = [f"{dry_run.TAGS_DENIED_WARNING}: {dry_run.format_refusals(refused)}"] if refused else []
    problems.append(
        dry_run.nat64_refusal(elastic_ip, str(settings.interface_id), tables, end - time.monotonic(), targets)
    )
    return [Finding(PERMISSIONS_KIND, problem) for problem in problems if problem]


def may_repair(settings: Settings, client: Ec2, kind: str, timeout: float) -> bool:
    """Return whether the drift check may write the Elastic IP or a route now. Raise ApiError.

    Routes belong to the node that has the Elastic IP, which is either of them during a switchover.
    """
    from _evernat_core.drift import ELASTIC_IP
    from evernat.resources.eip.client import Client
    from evernat.state.flags import HELD, LEAVING, Flag

    seen = Client(client, str(settings.elastic_ip)).describe(timeout)
    if Flag(settings.service_id, LEAVING).is_set() or is_locked(str(settings.service_id)):
        return False
    if kind == ELASTIC_IP:
        return not seen.association_id
    return seen.leads_to(str(settings.interface_id), settings.private_ip) and Flag(settings.service_id, HELD).is_set()


def build_components(call: Call) -> tuple[Follower, Claims, DualActive | None]:
    """Build the replication follower and the components needed because both nodes can briefly be active at once."""
    from _evernat_core.drift import ROUTE
    from evernat.replication.follower import MultiServiceFollower
    from evernat.resources.eip import mirror
    from evernat.state.flags import PEER_ENI, REPAIRS_ROUTES, Flag
    from evernat.watcher.partition.claims import Claims
    from evernat.watcher.partition.dual_active import DualActive
    from evernat.watcher.partition.eip_witness import Witness

    settings = call.settings
    Flag(settings.service_id, PEER_ENI).set(settings.peer_interface_id or "")
    Flag(settings.service_id, REPAIRS_ROUTES).set_if(ROUTE in (settings.repair_drift or ()))

    def is_starting() -> bool:
        return is_locked(settings.service_id)

    def alone() -> Lock:
        return Lock(settings.service_id, Deadline(0.0))

    follower = MultiServiceFollower(
        settings.service_id, settings.public_ip, alone, link=settings.link, mark=settings.mark
    )
    claims = Claims(settings, Witness(settings, call.log), is_starting, call.log)
    # In a CIB from an earlier release, the watcher has no `mark` parameter.
    return (
        follower,
        claims,
        DualActive(lambda begins: mirror.mirror(settings.mark, begins), call.log) if settings.mark else None,
    )
