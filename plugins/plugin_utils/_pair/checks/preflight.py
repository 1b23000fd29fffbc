# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check that a cluster can be created or updated in an AWS account, and report all problems at once.

The nat_pair action runs these checks on the discovered resources before its first change. Checks that concern a single
resource type are in that type's module in resources/.

`account.pair` is the cluster, with its settings (`wanted`) and its existing AWS resources (`found`).
No I/O. PRIVATE to the collection.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import Literal

from ansible_collections.evernat.aws.plugins.module_utils._aws import pair_info
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import name_of
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.routes import table_of
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.checks import nat64, terraform
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model import (
    extra_routes,
    health,
    host_access,
    reachability,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.found import format_tags, is_live, tagged
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.reachability import is_public
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources import (
    elastic_ips,
    iam_role,
    instances,
    key_pair,
    placement_group,
    routes,
    security_groups,
    vpc,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources.account import Account
from ansible_collections.evernat.aws.plugins.plugin_utils._settings_checks import alarm_topic_problem, topic_problem
from ansible_collections.evernat.aws.plugins.plugin_utils._subnet_checks import address_problem, public_subnet_problem

MAX_LISTED_SUBNETS = 5  # in one message
PRIVATE_SSH_HINT = (
    "To connect to the private IPs, list only private networks, or set ansible_host to evernat_private_ip."
)


def problems(account: Account) -> tuple[list[str], list[str]]:
    """Run all preflight checks and return (errors, warnings)."""
    conflicts = terraform.conflicts(account.pair)
    if conflicts:
        return conflicts, []
    errors, warnings = (
        [*_check_names(account), *(_check_topology(account) or account.pair.immutable_setting_problems())],
        [*account.pair.ignored_setting_warnings(), *account.pair.bypass.warnings()],
    )
    unresolved = [*_check_zone(account)] if account.pair.wanted["network"] else [*_check_placement(account)]
    errors += [*unresolved, *_check_leaving(account)]
    is_placed = account.pair.subnet_id and account.pair.route_table_ids
    if is_placed and not account.pair.wanted["network"] and not unresolved:
        network_problems, new_warnings = _check_network(account)
        errors += [*routes.problems(account), *network_problems, *_check_free_addresses(account)]
        warnings += new_warnings
    if account.pair.wanted["network"] and not unresolved:
        errors += routes.problems(account)
        warnings += vpc.warnings(account.pair)
    if not unresolved and (is_placed or account.pair.wanted["network"]):
        nat64_errors, new_warnings = nat64.preflight(account.pair)
        errors += nat64_errors
        warnings += new_warnings
    if account.missing or not account.pair.wanted["admin_cidrs"]:
        ssh_errors, new_warnings = _check_ssh_access(account)
        errors += ssh_errors
        warnings += new_warnings
    errors += _check_topics(account)
    admins, clients = account.admin_cidrs, account.pair.client_cidrs
    errors += security_groups.problems(account.pair.wanted, admins, clients, account.served)
    errors += [*elastic_ips.problems(account), *instances.problems(account), *placement_group.problems(account)]
    warnings += [*elastic_ips.warnings(account), *instances.warnings(account)]
    errors += key_pair.problems(account)
    if account.missing:
        warnings += _check_dns(account)
    return errors, warnings


def _check_dns(account: Account) -> Iterator[str]:
    if account.pair.vpc_id in account.pair.found.get("vpcs_without_dns", ()):
        yield (
            f"DNS resolution (enableDnsSupport) is disabled in {account.pair.vpc_id}. New instances need DNS for their"
            " packages and the EC2 API: enable it, unless the VPC's DHCP options name your own DNS servers."
        )


def _check_leaving(account: Account) -> Iterator[str]:
    """Allow one host to leave per run: the next host takes its clients and must stay until all are reconfigured."""
    leaving = [name for name in account.pair.absent_names if name in account.pair.leaving]
    if len(leaving) > 1:
        yield (
            f"provision_hosts: {' and '.join(leaving)} would leave in one run, and clients could be left without a"
            f" host. Make only {leaving[-1]} absent, run site, and then go on with the host before it."
        )


def _check_zone(account: Account) -> Iterator[str]:
    zone = account.pair.wanted["network"]["zone"]
    zones = [each["ZoneName"] for each in account.pair.found["zones"] if each["State"] == "available"]
    if zone not in zones:
        yield (
            f"There is no availability zone {zone} (provision_network.zone) in {account.region}; choose one of"
            f" {', '.join(zones)}."
        )


def _check_names(account: Account) -> Iterator[str]:
    """Yield errors for name collisions with other resources and for ambiguous tags."""
    pair, found = account.pair, account.pair.found
    resources = [
        *((each["RoleName"], each) for each in [found["role"]["role"]] if each),
        *((each["GroupId"], each) for each in (account.hosts_group, account.interface_group) if each),
        *((each["VpcId"], each) for each in found["named_vpcs"] if pair.wanted["network"]),
    ]
    for name, resource in resources:
        if pair_info.pair_of(resource) != pair.name:
            yield (
                f"{name} has a name that this cluster needs, but not the tag {pair_info.PAIR_TAG}={pair.name}; choose"
                " another provision_name."
            )
    yield from iam_role.problems(account)
    yield from health.foreign_instance_problems(pair)
    live = [each for each in found["instances"] if is_live(each)]
    host_enis = [each for each in pair.interfaces if name_of(each) in (*pair.host_names, *pair.absent_names)]
    shared = len(pair.interfaces) - len(host_enis)
    kinds = (live, pair.addresses.owned, host_enis)
    if shared > 1 or any(count > 1 for kind in kinds for count in Counter(map(name_of, kind)).values()):
        yield (
            f"More than one resource has the tag {pair_info.PAIR_TAG}={pair.name}, so it is not clear which belongs"
            " to the cluster. Remove the tag from the others."
            f" Instances: {', '.join(each['InstanceId'] for each in live)};"
            f" interfaces: {', '.join(pair.interface_ids)}; Elastic IPs:"
            f" {', '.join(each['PublicIp'] for each in pair.addresses.owned)}."
        )


def _check_topology(account: Account) -> list[str]:
    mismatched = [
        each["NetworkInterfaceId"] for each in account.pair.interfaces if not account.pair.matches_topology(each)
    ]
    conflict = account.pair.topology_conflict(", ".join(mismatched))
    fix = 'For a second cluster, or to migrate, see "Change the topology" in docs/migration.md.'
    return mismatched and [f"The cluster {account.pair.name} exists, and {conflict}. {fix}"]


def _check_placement(account: Account) -> Iterator[str]:
    """Yield errors if the configured VPC, subnets or route tables do not exist or do not fit together."""
    pair, wanted = account.pair, account.pair.wanted
    if wanted["vpc_tags"]:
        yield from _check_tag_matches(
            account, "vpc_tags", [each["VpcId"] for each in tagged(pair.found["vpcs"], wanted["vpc_tags"])]
        )
    if wanted["vpc_id"] and wanted["vpc_id"] not in [each["VpcId"] for each in pair.found["vpcs"]]:
        yield f"There is no VPC {wanted['vpc_id']} (provision_vpc_id) in {account.region}."
    if wanted["subnet_tags"]:
        subnets = pair.vpc["subnets"] if pair.vpc_id else pair.found["subnets"]
        yield from _check_tag_matches(
            account, "subnet_tags", [each["SubnetId"] for each in tagged(subnets, wanted["subnet_tags"])]
        )
    vpc_by_subnet = {each["SubnetId"]: each["VpcId"] for each in pair.found["subnets"]}
    with_ipv4 = [each["SubnetId"] for each in pair.found["subnets"] if each.get("CidrBlock")]
    for subnet in pair.subnet_ids:
        if subnet not in vpc_by_subnet:
            name = "provision_subnet_id" if subnet == wanted["subnet_id"] else "provision_hosts"
            yield f"There is no subnet {subnet} ({name}) in {account.region}."
        elif pair.vpc_id not in ("", vpc_by_subnet[subnet]):
            yield f"Subnet {subnet} belongs to {vpc_by_subnet[subnet]}, not to {pair.vpc_id} (provision_vpc_id)."
        elif subnet not in with_ipv4:
            yield f"Subnet {subnet} is IPv6-only, and the cluster needs IPv4. Choose a public subnet with IPv4."
    if not pair.vpc["vpcs"]:
        return
    tables = [each["RouteTableId"] for each in pair.vpc["tables"]]
    if wanted["route_table_tags"]:
        yield from _check_tag_matches(account, "route_table_tags", pair.route_table_ids)
    for table in pair.route_table_ids:
        if table not in tables and not pair.owner:  # some tables of a shared VPC are not visible
            yield f"There is no route table {table} (provision_route_table_ids) in {pair.vpc_id}."


def _check_tag_matches(
    account: Account, option: Literal["vpc_tags", "subnet_tags", "route_table_tags"], ids: Sequence[str]
) -> Iterator[str]:
    is_many = option == "route_table_tags"
    if not (len(ids) == 1 or (ids and is_many)):
        yield (
            f"provision_{option}: {format_tags(account.pair.wanted[option])} must match"
            f" {'at least one' if is_many else 'exactly one'} resource in {account.pair.vpc_id or account.region}, but"
            f" matches {', '.join(ids) or 'none'}."
        )


def _check_network(account: Account) -> tuple[list[str], list[str]]:
    """Check that the cluster and its clients would reach the internet, and return (errors, warnings)."""
    pair = account.pair
    zones = {each["SubnetId"]: each["AvailabilityZone"] for each in pair.vpc["subnets"]}
    refused = [
        *pair.placement_problems({subnet: zones[subnet] for subnet in pair.subnet_ids}),
        *account.zones.problems(),
    ]
    if not pair.required_cidrs and not (pair.has_nat64 and pair.nat64_subnets(pair.route_table_ids)):
        refused.append(
            f"No subnet uses {' or '.join(pair.route_table_ids)}, so the NAT would have no clients. Associate the"
            " clients' subnets with it, or name their networks in provision_client_cidrs."
        )
    # A host without a public address of its own may be behind another NAT.
    public = pair.subnet_ids if pair.wanted["public_addresses"] else [pair.subnet_id]
    tables = pair.network["route_tables"]
    private = [*filter(None, (public_subnet_problem(each, tables, pair.route_table_ids) for each in public))]
    refused += [*private, *([_public_subnets(account)] if private else [])]
    own = (pair.interface_ids, account.served, pair.subnet_ids)
    network_problems = reachability.problems(
        pair.network, pair.forwarding_subnet_ids, pair.route_table_ids, pair.required_cidrs, *own
    )
    refused += network_problems["refused"]
    taken = [each for each in pair.route_table_ids if each not in pair.bypass.gateways]
    left = extra_routes.old_nat_warnings(pair.vpc["tables"], taken, pair.interface_ids, pair.has_nat64)
    return refused, [*network_problems["warned"], *left, *_check_table_zones(account, zones)]


def _check_table_zones(account: Account, zones: Mapping[str, str]) -> Iterator[str]:
    """Warn about route tables that are used only outside their instance's AZ, where another one is active.

    zones: the AZ of each subnet.
    """
    pair = account.pair
    homes = {pair.full_name(each): each["route_table_ids"] for each in pair.present if each.get("route_table_ids")}
    zone_of = {name: zones[pair.subnets_of_hosts[name]] for name in homes}
    for name, tables in homes.items():
        for table in tables:
            used_in = {
                zone for each, zone in zones.items() if table_of(each, pair.vpc["tables"]).get("RouteTableId") == table
            }
            nearer = [other for other in homes if zone_of[other] in used_in and zone_of[name] not in used_in]
            if nearer:
                yield (
                    f"{table} has subnets in {zone_of[nearer[0]]}, but is assigned to {name} in"
                    f" {zone_of[name]}. Their traffic is charged for crossing AZs, and an outage of either AZ"
                    f" interrupts it. Assign the table to {nearer[0]}."
                )


def _public_subnets(account: Account) -> str:
    """Return a hint that lists the VPC's public subnets, for a user who chose a private one."""
    network = account.pair.network
    vpc_id = account.pair.vpc_id
    found = [
        f"{each['SubnetId']} ({each['AvailabilityZone']})"
        for each in account.pair.vpc["subnets"]
        if is_public(network, each["SubnetId"])
    ]
    if not found:
        return f"{vpc_id} has no public subnet: create one whose route table sends 0.0.0.0/0 to an internet gateway."
    more = f" and {len(found) - MAX_LISTED_SUBNETS} more" if len(found) > MAX_LISTED_SUBNETS else ""
    return f"Public subnets of {vpc_id} are {', '.join(found[:MAX_LISTED_SUBNETS])}{more}."


def _check_free_addresses(account: Account) -> Iterator[str]:
    """Yield errors if the subnets have too few free IP addresses, or the configured ones are unavailable."""
    pair = account.pair
    subnets = {each["SubnetId"]: each for each in pair.vpc["subnets"]}
    for subnet in pair.subnet_ids:
        hosts = [name for name in account.missing if pair.subnets_of_hosts[name] == subnet]
        needed = len(hosts) + pair.missing_address_count(subnet)
        free = subnets[subnet]["AvailableIpAddressCount"]
        if free < needed:
            yield f"Subnet {subnet} has {free} free addresses, and the cluster needs {needed} more."
    if not pair.private_ips:
        return
    cidr = subnets[pair.subnet_id]["CidrBlock"]
    if problem := next(filter(None, (address_problem(ip, cidr) for ip in pair.private_ips)), ""):
        yield f"provision_eni_ip: {problem}"
    takers = [
        each["NetworkInterfaceId"]
        for each in pair.found["takers"]
        if each["SubnetId"] == pair.subnet_id and each["NetworkInterfaceId"] not in pair.interface_ids
    ]
    if takers:
        yield (
            f"provision_eni_ip: {', '.join(pair.private_ips)}"
            f" {'is' if len(pair.private_ips) == 1 else 'are not all free:'} taken by {', '.join(takers)}."
        )


def _check_topics(account: Account) -> list[str]:
    """Check the SNS topics. Their variables default to those of the role monitoring, so either may be the source."""
    wanted = account.pair.wanted
    found = {
        "topic_arn": topic_problem(wanted["topic_arn"]),
        "alarm_topic_arn": alarm_topic_problem(wanted.get("alarm_topic_arn") or "", account.region),
    }
    return [f"provision_{name} or monitoring_{name}: {problem}" for name, problem in found.items() if problem]


def _check_ssh_access(account: Account) -> tuple[list[str], list[str]]:
    """Check that the control node could reach the hosts over SSH, and return (errors, warnings)."""
    controller, cidrs = account.controller, account.admin_cidrs
    if not cidrs:
        reason = (
            "your SSH settings may reach the hosts through a proxy"
            if controller.has_bastion
            else f"{controller.url} (verify_egress_url) did not return the control node's public IP"
        )
        return [f"provision_admin_cidrs is empty, and {reason}. Set it to the networks that need SSH access."], []
    if host_access.is_reached_privately(account.pair):
        warning = (
            f"provision_admin_cidrs ({', '.join(cidrs)}) has only private networks, so SSH uses the instances' private"
            f" IPs. If the control node has no route to them, such as a VPN, add {controller.address}/32."
        )
        return [], [warning] if controller.address and not controller.has_bastion else []
    if not controller.address or not account.missing or controller.may_log_in(cidrs):
        return [], []
    problem = (
        f"The control node's public IP is {controller.address}, and provision_admin_cidrs ({', '.join(cidrs)}) does"
        " not let it log in to the hosts."
    )
    if controller.has_bastion:
        return [], [f"{problem} Ignore this if you reach the hosts through a bastion or a VPN. {PRIVATE_SSH_HINT}"]
    return [f"{problem} Add {controller.address}/32 to it. {PRIVATE_SSH_HINT}"], []
