# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check on the standby whether a failover would help the clients of an active node whose path has failed.

The standby makes the EC2 calls, because the fault may cut the active node off from EC2. A check that cannot be
completed is an objection.
"""

from __future__ import annotations

import ipaddress
import time

from _evernat_core import firewalls, routes
from _evernat_core.api import ApiError
from evernat.aws import own_interface, public_server, resolver, session, vpc
from evernat.aws.endpoint import FALLBACK_URL, address_of, ec2_endpoint
from evernat.aws.imds import Metadata, find_instance_id
from evernat.egress import condition
from evernat.kernel import netconfig
from evernat.pacemaker import cluster, commands
from evernat.resources.eip.association import FOREIGN
from evernat.resources.eip.client import Client, associate
from evernat.state import cutover
from evernat.util.deadline import Deadline
from evernat.watcher.checks import forwarding
from evernat.watcher.modes import eni

TYPE_CHECKING = False
if TYPE_CHECKING:
    from _evernat_core.routes import AwsObject
    from evernat.aws.ec2 import Ec2
    from evernat.pacemaker.names import Service
    from evernat.watcher.settings import Settings

# All of these connections must succeed without a retransmission, so that shared packet loss causes no failover.
CONNECTIONS, CONNECT_SECONDS, PAUSE_SECONDS = 12, 0.9, 0.1
FIRST_CONNECT_SECONDS = 3.0  # includes the DNS lookup
EC2_SECONDS = 60.0  # for up to 11 calls
NOT_OURS = "the Elastic IP is not associated with the cluster"


def objection(name: str, service: Service, settings: Settings, is_traced: bool = True) -> str:
    """Return why this node, `name`, should not take over, or "" if it should.

    is_traced: the peer's only evidence is a failed trace, as opposed to `path_targets` that no longer respond.
    """
    if cutover.pending():
        return "a cutover is in progress"
    if condition.is_stalled():
        return "its egress filter is down"
    return _in_pacemaker(name, service) or _on_path(settings) or _in_ec2(settings, is_traced)


def _in_pacemaker(name: str, service: Service) -> str:
    """Simulate the failover, which covers bans, fail counts and maintenance mode."""
    deadline = Deadline(2 * commands.ATTRD_SECONDS)
    code, output = commands.end(commands.begin(commands.CIB), deadline)
    if code == 0:
        cib = cluster.failover_cib(output, name, service)
        code, output = commands.end(commands.begin(commands.SIMULATE_COMMAND, takes_input=True), deadline, cib)
    if code:
        return "Pacemaker could not simulate the failover"
    return "" if cluster.would_start_on(output, name, service) else f"Pacemaker would not start {service.what} here"


def _on_path(settings: Settings) -> str:
    """Test the internet access, through this node's other egress IPs and from its primary address."""
    traces = forwarding.trace_all() if settings.peer_ip else {}
    if traces and all(traces.values()):
        return "its own clients get no replies"
    if settings.path_targets:
        return ""  # the caller has just probed them
    source = _primary_address(settings)
    server = _find_server(settings, source)
    if server is None:  # a trace that has passed is evidence for a node without a public address
        return "" if traces else "it does not reach the internet from its primary address"
    try:
        for _unused in range(CONNECTIONS):
            time.sleep(PAUSE_SECONDS)
            resolver.connect(server.address, server.port, CONNECT_SECONDS, source).close()
    except OSError:
        return "it loses packets too"
    return ""


def _primary_address(settings: Settings) -> str:
    primary = netconfig.read_primary(settings.mac_address)
    return primary.ip if primary else ""


def _find_server(settings: Settings, source: str) -> public_server.Server | None:
    return public_server.find(ec2_endpoint(settings.endpoint, settings.region), source, FIRST_CONNECT_SECONDS)


def _in_ec2(settings: Settings, is_traced: bool) -> str:
    deadline, metadata = Deadline(EC2_SECONDS), Metadata()
    client = session.ec2_client(settings.region, settings.endpoint, metadata)
    reader = vpc.Reader(client, deadline.left)  # skips the reads that a cluster without the drift check may not make
    try:
        with vpc.reject_malformed():
            wanted = {"network-interface-id": [settings.interface_id or ""], "mac-address": [settings.mac_address]}
            found = reader.read("DescribeNetworkInterfaces", wanted)
            if found and (reason := _in_vpc(settings, reader, found[0], is_traced)):
                return reason
        if settings.peer_ip:
            return _with_elastic_ip(settings, client, found, deadline)
        if found and settings.elastic_ip and not found[0].get("Association"):
            return NOT_OURS
        if settings.interface_id:
            eni.dry_run_takeover(settings, client, find_instance_id(metadata, deadline.left()), deadline.left())
    except ApiError as error:
        return f"an EC2 call failed: {error.code}"
    return ""


def _in_vpc(settings: Settings, reader: vpc.Reader, own: AwsObject, is_traced: bool) -> str:
    """Find a bypass, or a fault that also affects `own`: the ENI that would carry the clients after the failover."""
    if own["SourceDestCheck"] == "true":
        return f"{settings.interface_id} has its source/destination check on"
    in_vpc = {"vpc-id": [own["VpcId"]]}
    tables = reader.read("DescribeRouteTables", {"route-table-id": settings.route_tables or ()})
    targets = {routes.default_route_target(table.get("Routes") or ()) for table in tables}
    if targets and not targets & {settings.interface_id, settings.peer_interface_id}:
        return "no client route leads to the cluster"
    groups = reader.read("DescribeSecurityGroups", {"group-id": [each["GroupId"] for each in own.get("Groups") or ()]})
    # The peer has tested only TCP, so a gap for UDP does not explain its failure.
    gaps = firewalls.acl_of_cluster(own["SubnetId"], reader.read("DescribeNetworkAcls", in_vpc), (), (firewalls.TCP,))
    gaps += firewalls.groups_of_interface(groups, ()) if groups else []
    if reason := "; ".join(gap.text for gap in gaps if gap.cuts_off):
        return reason
    if is_traced and _groups_block_trace(settings, groups):
        return "the security groups of its ENI block the server that evernat trace tests, so a failure proves nothing"
    return ""


def _groups_block_trace(settings: Settings, groups: list[AwsObject]) -> bool:
    """Return whether the groups' outbound rules leave out AWS's public servers, as if they allow only partners."""
    ports = [address_of(url)[1] for url in (ec2_endpoint(settings.endpoint, settings.region), FALLBACK_URL)]
    outbound = firewalls.rules(groups, egress=True)
    allowed = [rule.cidr for rule in outbound if any(rule.lets_port(firewalls.TCP, port) for port in ports)]
    if not outbound or any(cidr is None or cidr.prefixlen == 0 for cidr in allowed):  # None may be a prefix list
        return False
    server = _find_server(settings, _primary_address(settings))
    return server is None or not any(cidr and ipaddress.ip_address(server.address) in cidr for cidr in allowed)


def _with_elastic_ip(settings: Settings, client: Ec2, known: list[AwsObject], deadline: Deadline) -> str:
    allocation_id, own = str(settings.elastic_ip), (str(settings.interface_id), settings.private_ip)
    seen = Client(client, allocation_id).describe(deadline.left())
    if not seen.association_id or seen.location(settings.private_ip, settings.ip_elsewhere) == FOREIGN:
        return NOT_OURS
    client.dry_run(associate(allocation_id, *own), deadline.left())
    problems = own_interface.find_problems(
        client, *own, settings.mac_address, deadline.left(),
        peer_ip=settings.ip_elsewhere, data_path=settings.data_path, known=known,
    )  # fmt: skip
    return "; ".join(each.text for each in problems)
