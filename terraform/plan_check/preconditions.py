# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the preconditions of docs/migration-terraform.md that the plan alone shows.

Each check yields a message for each problem.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Collection, Iterator

from plan_check import state_tables, steps
from plan_check.clusters import Cluster, clusters, is_of_cluster, released_addresses
from plan_check.disruptions import Loss, disruptions
from plan_check.plan import Address, Plan, allocation_ids, nat_target, route_key, user_data

MANUAL = "docs/migration-terraform.md"
FAILOVER_TAGS = ("evernat:serves", "evernat:asked", "evernat:bypass")
INLINE_ROUTES_FIX = (
    "A table with inline route blocks deletes every route that they do not list. First replace all of them with"
    " aws_route resources, and import those."
)
LIST_ROUTE = re.compile(r"aws_route\.clients(_of_zone)?\[\d+\]")


def problems(plan: Plan, releasable: Collection[str], accepts_outage: bool) -> Iterator[str]:
    yield from _losses(plan, releasable)
    yield from gateway_problems(plan)
    if not accepts_outage:
        yield from _outages(plan)
    yield from _moved_subnets(plan)
    for cluster in clusters(plan):
        yield from _missing_wait(plan, cluster)
        yield from _removed_tags(plan, cluster)
        yield from _renamed_zones(plan, cluster)
    for takeover in steps.takeovers(plan):
        if old := steps.cluster_with(plan, takeover.address.interface_id):
            yield from _old_cluster(old, takeover)
        else:
            yield from _old_associations(plan, takeover.address)
            yield from _old_user_data(plan, takeover.address)
    yield from _disrupted_old_instances(plan)
    yield from _disrupted_successors(plan)


def gateway_problems(plan: Plan) -> Iterator[str]:
    """Yield why a new NAT gateway could fail even after its address is disassociated. No option accepts these."""
    new = plan.new_gateways()
    users = defaultdict(list)
    for gateway in plan.of_type("aws_nat_gateway"):
        for allocation_id in allocation_ids(gateway.after):
            users[allocation_id].append(gateway)
    addresses = plan.addresses
    for allocation_id, gateways in users.items():
        if len(gateways) > 1 and any(each in new for each in gateways):
            address = addresses[allocation_id].public_ip if allocation_id in addresses else allocation_id
            yield (
                f"{' and '.join(each.address for each in gateways)} would share {address}, but each NAT gateway needs"
                f' its own address. Follow "With fewer addresses than route tables" in {MANUAL}.'
            )
    for cluster in steps.clusters_losing_to_gateways(plan):
        wanted = {each for gateway in new for each in allocation_ids(gateway.after)}
        if not cluster.hands_over and not _has_given_up(plan, cluster, wanted):
            yield (
                f"A new NAT gateway would get an egress IP of {cluster.module}, which does not hand it over. Keep the"
                " module with hand_over = true, and remove it in the next step."
            )


def _has_given_up(plan: Plan, cluster: Cluster, wanted: set[str]) -> bool:
    """Return whether a cluster neither has nor wants these addresses, although its state still names them."""
    holders = {each.interface_id for each in plan.addresses.values() if each.id in wanted}
    return not holders & cluster.interface_ids() and not wanted & cluster.planned_allocation_ids()


def _losses(plan: Plan, releasable: Collection[str]) -> Iterator[str]:
    for each in released_addresses(plan):
        if (address := each.before["public_ip"]) not in releasable:
            yield (
                f"{each.address} would release {address} permanently. Keep it with a moved block, or pass"
                f" --release {address} if nobody needs it."
            )
    for (table, destination), each in plan.lost_routes():
        fix = "Keep it with a moved block." if each.type == "aws_route" else INLINE_ROUTES_FIX
        yield f"{each.address} would delete the route {destination} of {table}. {fix}"


def _outages(plan: Plan) -> Iterator[str]:
    """Yield the outages that end with the `apply`. The module `clients` finds those that would last."""
    for each in plan.deleted("aws_nat_gateway"):
        routes = state_tables.routes_to_gateway(plan, each.before["id"])
        if interrupted := {*routes} - {*steps.unchanged(plan, routes)}:
            names = " and ".join(sorted({route.table_id for route in interrupted}))
            yield (
                f"{each.address} would be deleted while {names} lead to it. Change these routes first, or pass"
                " --outage."
            )
    for occupied in steps.occupied_addresses(plan):
        yield (
            f'A new NAT gateway would fail, because {occupied.public_ip} is in use. Follow "To NAT gateways" in'
            f" {MANUAL}."
        )


def _moved_subnets(plan: Plan) -> Iterator[str]:
    """Refuse a step that also changes the clients' route tables, which `apply` does before they have a working NAT."""
    if not any(each.remains for each in clusters(plan)):
        return
    target_ids = {target_id for each in steps.affected_nats(plan) for target_id in each.target_ids}
    client_tables = {each.table_id for each in state_tables.index(plan).routes_to(target_ids)}
    for each in plan.of_type("aws_route_table_association"):
        table = each.before.get("route_table_id")
        if table in client_tables and each.after and each.after.get("route_table_id") != table:
            yield (
                f"{each.address} would move its subnet from {table} to another route table during the migration. Leave"
                " single_nat_gateway and one_nat_gateway_per_az as they are, and change route tables in another step."
            )


def _missing_wait(plan: Plan, cluster: Cluster) -> Iterator[str]:
    if not cluster.has_waits and any(each.module == cluster.module for each in plan.reroutings()):
        yield (
            f"{cluster.module} has rollout_timeout = 0, so it would switch the routes before its instances are ready."
            " Remove rollout_timeout."
        )


def _removed_tags(plan: Plan, cluster: Cluster) -> Iterator[str]:
    if cluster.hands_over:
        return
    allocated = cluster.planned_allocation_ids()
    for each in plan.of_type("aws_eip"):
        if each.after.get("id") not in allocated or each.unknown.get("tags") is True:
            continue
        removed = {*(each.before.get("tags") or ())} - {*(each.after.get("tags") or ())}
        if names := [name for name in FAILOVER_TAGS if name in removed]:
            yield (
                f"{each.address} would lose the tag {' and '.join(names)}, which {cluster.module} needs for a failover."
                f' Add the lifecycle block of "Keep an egress IP" in {MANUAL}.'
            )


def _renamed_zones(plan: Plan, cluster: Cluster) -> Iterator[str]:
    """Refuse to replace a cluster's ENIs. A zone can be removed, but not in the switch from lists to zones."""
    if not cluster.remains:
        return
    switches_to_zones = any(
        each.previous_address.startswith(f"{cluster.module}.") and LIST_ROUTE.search(each.previous_address)
        for each in cluster.resources("aws_route", "this")
    )
    interfaces = cluster.resources("aws_network_interface", "nat")
    new_subnets = {each.after.get("subnet_id") for each in interfaces if each.is_created}
    for each in interfaces:
        if each.is_deleted and (switches_to_zones or each.before.get("subnet_id") in new_subnets):
            yield (
                f"{each.address} would be destroyed, and its clients would lose their NAT. Keep each zone's key, as"
                f' "Switch from lists to zones" in {MANUAL} describes, or follow "Change the topology".'
            )
    for each in cluster.resources("aws_eip", "nat"):
        if switches_to_zones and each.is_created:
            yield (
                f"{each.address} would give its zone a new egress IP. Keep the zones' keys, and move"
                " external_nat_ip_ids to each zone's eip_allocation_ids."
            )


def _old_cluster(old: Cluster, takeover: steps.Takeover) -> Iterator[str]:
    if not old.hands_over:
        yield (
            f"{takeover.cluster.module} would take {takeover.address.public_ip} from {old.module}, which does not"
            f" hand it over. Keep {old.module} with hand_over = true, and remove it in the next step."
        )
    elif _is_reconfigured(old):
        yield (
            f"{old.module} would change its version or its settings while it hands over, when it cannot fail over."
            " Apply that change first, and set only hand_over in this step."
        )


def _is_reconfigured(cluster: Cluster) -> bool:
    collections = cluster.resources("aws_s3_object", "collection")
    if any(each.before.get("content_base64") != each.after.get("content_base64") for each in collections):
        return True
    planned = cluster.planned_document()
    return bool(planned) and planned.get("evernat_hosts") != cluster.current_document().get("evernat_hosts")


def _old_associations(plan: Plan, address: Address) -> Iterator[str]:
    """Refuse a configuration that still associates the address with the old NAT instance."""
    for each in plan.of_type("aws_eip_association"):
        if is_of_cluster(plan, each) or address.id not in (
            each.before.get("allocation_id"),
            each.after.get("allocation_id"),
        ):
            continue
        if each.actions != ["forget"]:
            effect = "take back" if each.remains else "disassociate"
            yield (
                f"{each.address} would {effect} {address.public_ip}. Delete its block, and run:"
                f" terraform state rm '{each.address}'"
            )
    for each in plan.of_type("aws_eip"):
        arguments = sorted(plan.root_arguments(each) & {"instance", "network_interface"})
        if arguments and each.before.get("id") == address.id:
            yield f"{each.address} would take back {address.public_ip}. Remove its argument {' and '.join(arguments)}."


def _old_user_data(plan: Plan, address: Address) -> Iterator[str]:
    for each in plan.of_type("aws_launch_template"):
        if not is_of_cluster(plan, each) and address.id in user_data(each.after):
            yield (
                f"{each.address} names {address.id} in its user data, so the old instance's next boot would take back"
                f" {address.public_ip}. With fck-nat, set eip_allocation_ids = []."
            )


def _disrupted_old_instances(plan: Plan) -> Iterator[str]:
    """Refuse to disrupt a NAT instance in the step that moves its clients: it has them until the cluster is ready."""
    interface_ids = _old_interface_ids(plan)
    for each in disruptions(plan):
        if steps.victim(plan, each).target_ids & interface_ids:
            is_removed = each.loss is Loss.ITSELF and each.change.is_deleted
            yield (
                f"{each.change.address} would {'replace or remove' if is_removed else 'interrupt'} the old NAT"
                " instance, which has the clients until the cluster is ready. Leave it unchanged until the next step."
                " With fck-nat, set auto_rollout = false."
            )


def _disrupted_successors(plan: Plan) -> Iterator[str]:
    """Refuse to disrupt a NAT in the step that gives it clients. It can get its address in that step."""
    arriving = {each.target: each.key for each in plan.reroutings()}
    arriving |= {nat_target(each.after): route_key(each.after) for each in plan.added("aws_route")}
    for each in disruptions(plan):
        if each.loss is Loss.DISPLACED or is_of_cluster(plan, each.change):
            continue
        nat = steps.victim(plan, each)
        for table, destination in (arriving[target] for target in sorted(nat.target_ids) if target in arriving):
            yield (
                f"{nat.name} {each.fate}, but the plan points the route {destination} of {table or 'a new table'} to"
                f" it. Leave {each.change.address} as it is, or change the route in a later step."
            )


def _old_interface_ids(plan: Plan) -> set[str]:
    """Return the ENIs of other NAT instances whose routes or addresses a cluster gets."""
    modules = {each.module for each in clusters(plan)}
    sources = {each.source for each in plan.reroutings() if each.module in modules}
    holders = {each.address.interface_id for each in steps.takeovers(plan)}
    return {each for each in sources | holders if each.startswith("eni-") and not steps.cluster_with(plan, each)}
