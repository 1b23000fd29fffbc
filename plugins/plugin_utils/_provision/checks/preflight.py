# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check that a cluster can be created or updated in an AWS account, and report all problems at once.

The nat_pair action runs these checks on the discovered resources before its first change. Checks that concern a single
resource type are in that type's module in resources/.

`account.cluster` has the cluster's settings (`wanted`) and its existing AWS resources (`found`).
No I/O. PRIVATE to the collection.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import Literal

from ansible_collections.evernat.aws.plugins.module_utils._aws import pair_info
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import name_of
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.routes import table_of
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.checks import nat64, terraform
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import (
    extra_routes,
    health,
    host_access,
    reachability,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.cluster import Cluster
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.found import format_tags, is_live, tagged
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.reachability import is_public
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.wording import join_words
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources import (
    elastic_ips,
    iam_role,
    instances,
    key_pair,
    placement_group,
    routes,
    security_groups,
    vpc,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources.account import Account
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources.teardown_scope import describe_instance
from ansible_collections.evernat.aws.plugins.plugin_utils._subnet_checks import address_problem, public_subnet_problem
from ansible_collections.evernat.aws.plugins.plugin_utils._topics import alarm_topic_problem, topic_problem

TOPOLOGY_VARIABLES = ("name", "hosts", "failover", "subnet_id", "eni_ip")
IMAGE_VARIABLES = ("image_id", "image_name", "image_owner")
MAX_LISTED_SUBNETS = 5  # in one message
PRIVATE_SSH_HINT = (
    "To connect to the private IPs, list only private networks, or set ansible_host to evernat_private_ip."
)
DUPLICATES_HINT = (
    "Two runs of site at once can create such duplicates. If one is your own resource, such as a restored instance,"
    f" remove its tag {pair_info.PAIR_TAG}. If no client depends on the cluster yet, run teardown, which deletes the"
    " cluster with its duplicates and releases their Elastic IPs, and then site. Otherwise keep the resources that are"
    " in use, and terminate, delete or release their duplicates."
)


def problems(account: Account, invalid: Collection[str] = ()) -> tuple[list[str], list[str]]:
    """Run all preflight checks and return (errors, warnings).

    invalid: the variables that have been reset because of an error. The checks that depend on one report nothing.
    """
    cluster = account.cluster
    if conflicts := terraform.conflicts(cluster):
        return conflicts, []
    errors: list[str] = []
    warnings = [*cluster.ignored_setting_warnings(), *cluster.bypass.warnings(), *_restored_warnings(cluster)]

    def report(messages: Iterable[str], *depends_on: str) -> None:
        if not any(f"provision_{name}" in invalid for name in depends_on):
            errors.extend(messages)

    is_new_vpc = bool(cluster.wanted["network"])
    is_placed = cluster.subnet_id and cluster.route_table_ids
    unresolved = [*_check_zone(account)] if is_new_vpc else [*_check_placement(account)]
    report(_check_names(account), "name")
    report(_check_topology(account) or cluster.immutable_setting_problems(), *TOPOLOGY_VARIABLES)
    report(unresolved)
    report(_check_leaving(account), "hosts")
    if not unresolved and (is_placed or is_new_vpc):
        report(routes.problems(account), "network", "replace_default_routes")
        if is_new_vpc:
            warnings += vpc.warnings(cluster)
        else:
            network_errors, network_warnings = _check_network(account)
            report(network_errors, "client_cidrs", "hosts")
            report(_check_free_addresses(account), "eni_ip")
            warnings += network_warnings
        nat64_errors, nat64_warnings = nat64.preflight(cluster)
        report(nat64_errors, "network")
        warnings += nat64_warnings
    if account.missing or not cluster.wanted["admin_cidrs"]:
        ssh_errors, ssh_warnings = _check_ssh_access(account)
        report(ssh_errors, "admin_cidrs")
        warnings += ssh_warnings
    errors += _check_topics(account, invalid)
    rule_errors = security_groups.problems(cluster.wanted, account.admin_cidrs, cluster.client_cidrs, account.served)
    report(rule_errors, "rules_per_group", "admin_cidrs", "client_cidrs", "monitoring_cidrs", "open_ports")
    report(elastic_ips.problems(account), "elastic_ips")
    report(instances.problems(account), "instance_type", *(IMAGE_VARIABLES if account.instance_type else ()))
    report(placement_group.problems(account), "placement_group")
    report(key_pair.problems(account), "key_name", "public_key")
    warnings += [*elastic_ips.warnings(account), *instances.warnings(account)]
    if account.missing:
        warnings += _check_dns(account)
    return errors, warnings


def _check_dns(account: Account) -> Iterator[str]:
    if account.cluster.vpc_id in account.cluster.found.get("vpcs_without_dns", ()):
        yield (
            f"DNS resolution (enableDnsSupport) is disabled in {account.cluster.vpc_id}. New instances need DNS for"
            " their packages and the EC2 API: enable it, unless the VPC's DHCP options name your own DNS servers."
        )


def _check_leaving(account: Account) -> Iterator[str]:
    """Allow one host to leave per run: the next host takes its clients and must stay until all are reconfigured."""
    leaving = [name for name in account.cluster.absent_names if name in account.cluster.leaving]
    if len(leaving) > 1:
        yield (
            f"provision_hosts: {' and '.join(leaving)} would leave in one run, and clients could be left without a"
            f" host. Make only {leaving[-1]} absent, run site, and then go on with the host before it."
        )


def _check_zone(account: Account) -> Iterator[str]:
    zone = account.cluster.wanted["network"]["zone"]
    zones = [each["ZoneName"] for each in account.cluster.found["zones"] if each["State"] == "available"]
    if zone not in zones:
        yield (
            f"There is no availability zone {zone} (provision_network.zone) in {account.region}; choose one of"
            f" {', '.join(zones)}."
        )


def _check_names(account: Account) -> Iterator[str]:
    """Yield errors for name collisions with other resources and for ambiguous tags."""
    cluster, found = account.cluster, account.cluster.found
    resources = [
        *((each["RoleName"], each) for each in [found["role"]["role"]] if each),
        *((each["GroupId"], each) for each in (account.hosts_group, account.interface_group) if each),
        *((each["VpcId"], each) for each in found["named_vpcs"] if cluster.wanted["network"]),
    ]
    for name, resource in resources:
        if pair_info.pair_of(resource) != cluster.name:
            yield (
                f"{name} has a name that this cluster needs, but not the tag {pair_info.PAIR_TAG}={cluster.name};"
                " choose another provision_name."
            )
    yield from iam_role.problems(account)
    yield from health.foreign_instance_problems(cluster)
    tag = f"{pair_info.PAIR_TAG}={cluster.name}"
    duplicates = [f"More than one resource has the tag {tag} for one purpose: {each}." for each in _duplicates(cluster)]
    yield from duplicates
    if duplicates:
        yield DUPLICATES_HINT


def _duplicates(cluster: Cluster) -> Iterator[str]:
    """Describe each set of resources of which the cluster needs only one, with what shows that one is in use."""
    routed = {route.target for route in cluster.clients.routes_to_cluster}
    names: dict[str, list[str]] = defaultdict(list)
    for each in cluster.found["instances"]:
        if is_live(each) and cluster.has_profile(each):
            attached = [eni["NetworkInterfaceId"] for eni in each.get("NetworkInterfaces", [])]
            use = f" (with {', '.join(attached)})" if attached else ""
            names[f"instances named {name_of(each)!r}"].append(each["InstanceId"] + use)
    for each in cluster.interfaces:
        is_of_host = name_of(each) in (*cluster.host_names, *cluster.absent_names)
        use = " (has client routes)" if each["NetworkInterfaceId"] in routed else ""
        names[f"ENIs named {name_of(each)!r}" if is_of_host else "ENIs"].append(each["NetworkInterfaceId"] + use)
    for each in cluster.addresses.owned:
        use = f" (on {each['NetworkInterfaceId']})" if each.get("NetworkInterfaceId") else ""
        names[f"Elastic IPs named {name_of(each)!r}"].append(each["PublicIp"] + use)
    return (f"the {purpose} are {join_words(ids)}" for purpose, ids in names.items() if len(ids) > 1)


def _restored_warnings(cluster: Cluster) -> Iterator[str]:
    for each in cluster.found.get("restored", ()):
        yield (
            f"{describe_instance(each)} has the cluster's tag, but none of its ENIs, so it is no node and is ignored."
            f" If you restored it from a backup, remove the tag {pair_info.PAIR_TAG}, and give it another instance"
            " profile and security group."
        )


def _check_topology(account: Account) -> list[str]:
    mismatched = [
        each["NetworkInterfaceId"] for each in account.cluster.interfaces if not account.cluster.matches_topology(each)
    ]
    conflict = account.cluster.topology_conflict(", ".join(mismatched))
    fix = 'For a second cluster, or to migrate, see "Change the topology" in docs/migration.md.'
    return mismatched and [f"The cluster {account.cluster.name} exists, and {conflict}. {fix}"]


def _check_placement(account: Account) -> Iterator[str]:
    """Yield errors if the configured VPC, subnets or route tables do not exist or do not fit together."""
    cluster, wanted = account.cluster, account.cluster.wanted
    if wanted["vpc_tags"]:
        yield from _check_tag_matches(
            account, "vpc_tags", [each["VpcId"] for each in tagged(cluster.found["vpcs"], wanted["vpc_tags"])]
        )
    if wanted["vpc_id"] and wanted["vpc_id"] not in [each["VpcId"] for each in cluster.found["vpcs"]]:
        yield f"There is no VPC {wanted['vpc_id']} (provision_vpc_id) in {account.region}."
    if wanted["subnet_tags"]:
        subnets = cluster.vpc["subnets"] if cluster.vpc_id else cluster.found["subnets"]
        yield from _check_tag_matches(
            account, "subnet_tags", [each["SubnetId"] for each in tagged(subnets, wanted["subnet_tags"])]
        )
    vpc_by_subnet = {each["SubnetId"]: each["VpcId"] for each in cluster.found["subnets"]}
    with_ipv4 = [each["SubnetId"] for each in cluster.found["subnets"] if each.get("CidrBlock")]
    for subnet in cluster.subnet_ids:
        if subnet not in vpc_by_subnet:
            name = "provision_subnet_id" if subnet == wanted["subnet_id"] else "provision_hosts"
            yield f"There is no subnet {subnet} ({name}) in {account.region}."
        elif cluster.vpc_id not in ("", vpc_by_subnet[subnet]):
            yield f"Subnet {subnet} belongs to {vpc_by_subnet[subnet]}, not to {cluster.vpc_id} (provision_vpc_id)."
        elif subnet not in with_ipv4:
            yield f"Subnet {subnet} is IPv6-only, and the cluster needs IPv4. Choose a public subnet with IPv4."
    if not cluster.vpc["vpcs"]:
        return
    tables = [each["RouteTableId"] for each in cluster.vpc["tables"]]
    if wanted["route_table_tags"]:
        yield from _check_tag_matches(account, "route_table_tags", cluster.route_table_ids)
    for table in cluster.route_table_ids:
        if table not in tables and not cluster.owner:  # some tables of a shared VPC are not visible
            yield f"There is no route table {table} (provision_route_table_ids) in {cluster.vpc_id}."


def _check_tag_matches(
    account: Account, option: Literal["vpc_tags", "subnet_tags", "route_table_tags"], ids: Sequence[str]
) -> Iterator[str]:
    is_many = option == "route_table_tags"
    if not (len(ids) == 1 or (ids and is_many)):
        yield (
            f"provision_{option}: {format_tags(account.cluster.wanted[option])} must match"
            f" {'at least one' if is_many else 'exactly one'} resource in {account.cluster.vpc_id or account.region},"
            f" but matches {', '.join(ids) or 'none'}."
        )


def _check_network(account: Account) -> tuple[list[str], list[str]]:
    """Check that the cluster and its clients would reach the internet, and return (errors, warnings)."""
    cluster = account.cluster
    zones = {each["SubnetId"]: each["AvailabilityZone"] for each in cluster.vpc["subnets"]}
    refused = [
        *cluster.placement_problems({subnet: zones[subnet] for subnet in cluster.subnet_ids}),
        *account.zones.problems(),
    ]
    if not cluster.required_cidrs and not (cluster.has_nat64 and cluster.nat64_subnets(cluster.route_table_ids)):
        refused.append(
            f"No subnet uses {' or '.join(cluster.route_table_ids)}, so the NAT would have no clients. Associate the"
            " clients' subnets with it, or name their networks in provision_client_cidrs."
        )
    # A host without a public address of its own may be behind another NAT.
    public = cluster.subnet_ids if cluster.wanted["public_addresses"] else [cluster.subnet_id]
    tables = cluster.network["route_tables"]
    private = [*filter(None, (public_subnet_problem(each, tables, cluster.route_table_ids) for each in public))]
    refused += [*private, *([_public_subnets(account)] if private else [])]
    own = (cluster.interface_ids, account.served, cluster.subnet_ids)
    network_problems = reachability.problems(
        cluster.network, cluster.forwarding_subnet_ids, cluster.route_table_ids, cluster.required_cidrs, *own
    )
    refused += network_problems["refused"]
    taken = [each for each in cluster.route_table_ids if each not in cluster.bypass.gateways]
    left = extra_routes.old_nat_warnings(cluster.vpc["tables"], taken, cluster.interface_ids, cluster.has_nat64)
    return refused, [*network_problems["warned"], *left, *_check_table_zones(account, zones)]


def _check_table_zones(account: Account, zones: Mapping[str, str]) -> Iterator[str]:
    """Warn about route tables that are used only outside their instance's AZ, where another one is active.

    zones: the AZ of each subnet.
    """
    cluster = account.cluster
    homes = {
        cluster.full_name(each): each["route_table_ids"] for each in cluster.present if each.get("route_table_ids")
    }
    zone_of = {name: zones[cluster.subnets_of_hosts[name]] for name in homes}
    for name, tables in homes.items():
        for table in tables:
            used_in = {
                zone
                for each, zone in zones.items()
                if table_of(each, cluster.vpc["tables"]).get("RouteTableId") == table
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
    network = account.cluster.network
    vpc_id = account.cluster.vpc_id
    found = [
        f"{each['SubnetId']} ({each['AvailabilityZone']})"
        for each in account.cluster.vpc["subnets"]
        if is_public(network, each["SubnetId"])
    ]
    if not found:
        return f"{vpc_id} has no public subnet: create one whose route table sends 0.0.0.0/0 to an internet gateway."
    more = f" and {len(found) - MAX_LISTED_SUBNETS} more" if len(found) > MAX_LISTED_SUBNETS else ""
    return f"Public subnets of {vpc_id} are {', '.join(found[:MAX_LISTED_SUBNETS])}{more}."


def _check_free_addresses(account: Account) -> Iterator[str]:
    """Yield errors if the subnets have too few free IP addresses, or the configured ones are unavailable."""
    cluster = account.cluster
    subnets = {each["SubnetId"]: each for each in cluster.vpc["subnets"]}
    for subnet in cluster.subnet_ids:
        hosts = [name for name in account.missing if cluster.subnets_of_hosts[name] == subnet]
        needed = len(hosts) + cluster.missing_address_count(subnet)
        free = subnets[subnet]["AvailableIpAddressCount"]
        if free < needed:
            yield f"Subnet {subnet} has {free} free addresses, and the cluster needs {needed} more."
    if not cluster.private_ips:
        return
    cidr = subnets[cluster.subnet_id]["CidrBlock"]
    if problem := next(filter(None, (address_problem(ip, cidr) for ip in cluster.private_ips)), ""):
        yield f"provision_eni_ip: {problem}"
    takers = [
        each["NetworkInterfaceId"]
        for each in cluster.found["takers"]
        if each["SubnetId"] == cluster.subnet_id and each["NetworkInterfaceId"] not in cluster.interface_ids
    ]
    if takers:
        yield (
            f"provision_eni_ip: {', '.join(cluster.private_ips)}"
            f" {'is' if len(cluster.private_ips) == 1 else 'are not all free:'} taken by {', '.join(takers)}."
        )


def _check_topics(account: Account, invalid: Collection[str]) -> list[str]:
    """Check the SNS topics. Their variables default to those of the role monitoring, so either may be the source."""
    wanted = account.cluster.wanted
    found = {
        "topic_arn": topic_problem(wanted["topic_arn"]),
        "alarm_topic_arn": alarm_topic_problem(wanted.get("alarm_topic_arn") or "", account.region),
    }
    return [
        f"provision_{name} or monitoring_{name}: {problem}"
        for name, problem in found.items()
        if problem and f"monitoring_{name}" not in invalid
    ]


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
    if host_access.is_reached_privately(account.cluster):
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
