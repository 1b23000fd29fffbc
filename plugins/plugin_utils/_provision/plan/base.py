# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Define the order in which the nat_pair action creates or updates a cluster's AWS resources.

A plan is a generator that yields API calls and receives their responses (module_utils/_aws/executor.py). The calls for
each resource type come from resources/. A resource already in the desired state yields no call. Later steps use the IDs
of discovered resources or of those that earlier steps created. No I/O. PRIVATE to the collection.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._aws import pair_info
from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Plan, Refused, Step, concurrently, query
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import HOST_NAME_SUFFIX, name_of
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import impact
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.cutover import Cutover, slot_of
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.outage import Outage
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.plan.cutover import Target, switch
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources import (
    elastic_ips,
    enis,
    iam_policy,
    iam_role,
    key_pair,
    nat64,
    placement_group,
    scaling_groups,
    security_groups,
    user_tags,
    vpc,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources.account import Account
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources.instances import Hosts

AwsObject = Mapping[str, Any]


class ClusterPlan(ABC):
    """The provisioning steps common to a floating ENI (shared_eni.py) and Elastic IP failover (per_zone.py).

    account: the current state of the AWS account, including the model of the cluster.
    user_data: the EC2 user data that new instances run at first boot.
    """

    extra_rules: Sequence[security_groups.Rule] = ()  # added to the instances' security group
    interface_label: str  # how messages name the forwarding ENI. A preview may not know its ID
    reports_public_address = True  # whether EC2 lists a public IP as soon as an instance is running

    def __init__(self, account: Account, user_data: str = "") -> None:
        self.account = account
        self.cluster = account.cluster
        self.wanted = account.cluster.wanted  # the provision role's variables
        self.tags = {**user_tags.of_user(self.wanted), pair_info.PAIR_TAG: self.cluster.name}
        self.placement = vpc.Placement(self.cluster.vpc_id, self.cluster.subnet_id, self.cluster.route_table_ids)
        self.elastic_ips = dict(self.cluster.elastic_ips)
        self.obtained: list[str] = []  # Elastic IPs allocated in this run, which AWS charges for
        self.interfaces = {name_of(each): each["NetworkInterfaceId"] for each in self.cluster.remaining_interfaces}
        self.hosts = Hosts(account, user_data, bool(self.wanted["public_addresses"]) and self.reports_public_address)
        self.instances = dict(self.cluster.instances)
        self.cutover = Cutover(self.cluster)
        self.outage = Outage(self.cluster.clients.cut_off_routes)
        self.warnings: list[str] = []

    def steps(self) -> Plan:
        """Create or update everything except the client routes and the Elastic IPs that move with them."""
        # Elastic IPs come first: the default quota is five, and hitting it then leaves no other resources behind.
        yield from self._ensure_elastic_ips()
        if self.wanted["network"]:
            self.placement = yield from vpc.steps(self.cluster, self.tags)
        if not self.cluster.has_nat64:
            yield from nat64.disable(self.cluster)
        hosts_group, _role = yield from concurrently(
            [self._hosts_group(), iam_role.ensure_role(self.account, self.tags)]
        )
        profile = iam_role.ensure_profile(self.account, self.tags)
        interface_group, *_others = yield from concurrently(
            [self._interface_group(hosts_group), profile, key_pair.create(self.account, self.tags)]
        )
        yield self._restore_groups(hosts_group, interface_group)
        yield from self._ensure_interfaces(interface_group)
        if self.cluster.has_nat64:
            yield from nat64.enable(self.cluster, self.interfaces)
        yield from self._start_hosts(hosts_group)
        yield from self._connect()

    @abstractmethod
    def _ensure_interfaces(self, security_group_id: str) -> Plan:
        """Create or update the forwarding ENIs. `group` is the ID of their security group."""

    @abstractmethod
    def _connect(self) -> Plan:
        """Connect the ENIs, Elastic IPs and instances, and grant the IAM permissions for failover."""

    @abstractmethod
    def _permissions(self, with_outgoing: bool) -> Plan:
        """Grant the IAM permissions for failover. Until they are reconfigured, the nodes use the outgoing addresses."""

    @abstractmethod
    def _targets(self, active: Mapping[str, str]) -> list[Target]:
        """Return where each egress IP belongs, with the route tables that do not lead to the cluster yet."""

    def routes(self, active: Mapping[str, str]) -> Plan:
        """Switch the client routes and the listed Elastic IPs to the cluster, and give up the replaced addresses.

        active: the active node of each egress IP, where known.
        """
        targets = self._targets(active)
        self.warnings = yield from switch(self.cutover, targets, self.interface_label, self.outage)
        taken = [each.slot for each in targets if each.name in self.cutover.incoming]
        outgoing = [each for name in self.cutover.listed for each in self.cutover.outgoing(name)]
        # After a failover during the change, the old address is on the standby, where it would block the next one.
        yield [
            elastic_ips.disassociate(f"disassociate your {each['PublicIp']}", each)
            for each in outgoing
            if slot_of(each) not in taken and each not in self.replaced
        ]
        replaced = [{**each, "NetworkInterfaceId": ""} if slot_of(each) in taken else each for each in self.replaced]
        yield from concurrently(self.release(replaced))
        if outgoing and self.cluster.is_complete():
            yield from self._permissions(with_outgoing=False)
        yield from concurrently(self.release(self._releasable_last()))

    def impact(self, active: Mapping[str, str]) -> list[str]:
        """Describe what the clients will notice of steps() and routes(), in sentences."""
        routed = self.cluster.routed_table_ids
        reassigned = {table: each.name for each in self._targets(active) for table in each.tables if table in routed}
        egress_ips = [each for each in self.unused() if not name_of(each).endswith(HOST_NAME_SUFFIX)]
        released = [each["PublicIp"] for each in (*self.replaced, *egress_ips)]
        return impact.describe(self.cutover, reassigned, released)

    # --- Elastic IPs

    def _ensure_elastic_ips(self) -> Plan:
        ours = [each for each in self.cluster.addresses.of_user if pair_info.pair_of(each)]
        untagged = [elastic_ips.untag(each, f"remove the cluster tag from your {each['PublicIp']}") for each in ours]
        yield from concurrently([*untagged, *self.release([*self.cluster.addresses.spare, *self._releasable_now()])])
        optional = [] if self.cluster.hosts_need_addresses else self.cluster.addresses.names_for_hosts
        names = [
            *self.cluster.elastic_ip_names,
            *(name for name in self.cluster.addresses.names_for_hosts if name not in optional),
        ]
        refused = yield from self._allocate_missing(names)
        if not refused and elastic_ips.has_quota_for_hosts(self.account):
            yield from self._allocate_missing(optional)  # without these, only automatic replacement is unavailable
        if refused:
            total = elastic_ips.used_quota(self.account) + len(self.obtained) + len(refused)
            raise Refused(
                f"This account has reached its Elastic IP quota in {self.account.region}, and the cluster lacks"
                f' {len(refused)} of {len(names)}: release some, or have AWS raise the quota "EC2-VPC Elastic IPs" (5'
                f" by default) with `{elastic_ips.quota_request(self.account.region, total)}`. EC2 error: {refused[0]}"
            )

    def _allocate_missing(self, names: Sequence[str]) -> Plan:
        """Allocate those of the named Elastic IPs that do not exist, and return EC2's quota errors."""
        border_group = self.account.zones.border_group if self.account.zones.is_local else ""
        missing = [name for name in names if name not in self.elastic_ips]
        answers = yield from concurrently(elastic_ips.allocate(name, self.tags, border_group) for name in missing)
        given = {name: answer for name, answer in zip(missing, answers) if "refused" not in answer}
        self.elastic_ips.update({name: {"PublicIp": "", "AllocationId": "", **each} for name, each in given.items()})
        self.obtained += [each["PublicIp"] for each in given.values() if each]
        return [f"{each['code']}: {each['refused']}" for each in answers if "refused" in each]

    def _releasable_now(self) -> list[AwsObject]:
        """Return the Elastic IPs to release up front: those of private IPs that the ENI is about to lose."""
        return self.unused()

    def _releasable_last(self) -> list[AwsObject]:
        """Return the Elastic IPs to release once no route depends on them."""
        return []

    def unused(self) -> list[AwsObject]:
        """Return the allocated Elastic IPs that the settings have given up."""
        names = (*self.cluster.elastic_ip_names, *self.cluster.addresses.names_for_hosts)
        unnamed = [each for each in self.cluster.addresses.owned if name_of(each) not in names]
        return [each for each in unnamed if each not in self.cluster.idle_elastic_ips]

    def release(self, released: Iterable[AwsObject]) -> list[Plan]:
        """Return plans that release these Elastic IPs. One in use outside the cluster is only untagged."""
        own = {None, "", *self.cluster.interface_ids, *self.cluster.replacement.primary_interfaces}
        ended = [pair_info.primary_interface(each).get("NetworkInterfaceId") for each in self.cluster.leaving.values()]
        plans = []
        for each in released:
            holder = each.get("NetworkInterfaceId")
            if holder in own or holder in ended:
                plans.append(elastic_ips.release(each, bool(holder) and holder not in ended))
            else:
                text = f"remove the cluster tag from {each['PublicIp']}, which stays on {holder}"
                plans.append(elastic_ips.untag(each, text))
        return plans

    def wait_for_elastic_ips(self) -> Plan:
        """Wait until EC2 lists the new Elastic IPs, so that a rerun after a failure does not allocate duplicates."""
        if self.obtained:
            count, filters = len(self.obtained), {"public-ip": self.obtained}
            yield query("describe_addresses", filters, until=lambda answer: len(answer["Addresses"]) == count)

    # --- security groups

    def _hosts_group(self) -> Plan:
        name, description = f"{self.cluster.name}-hosts", f"Hosts of the NAT pair {self.cluster.name}"
        rules = [*security_groups.host_rules(self.wanted, self.account.admin_cidrs), *self.extra_rules]
        return security_groups.plan(
            self.account.hosts_group, security_groups.Group(name, description, self.placement.vpc_id, rules), self.tags
        )

    def _interface_group(self, hosts_group: str) -> Plan:
        name, description = f"{self.cluster.name}-nat", f"Interface of the NAT pair {self.cluster.name}"
        rules = security_groups.interface_rules(
            self.wanted, hosts_group, self.cluster.client_cidrs, self.account.served
        )
        egress = [*security_groups.EGRESS_RULES]
        if self.cluster.has_nat64:
            rules += security_groups.nat64_rules(self.wanted, self.cluster.client_ipv6_cidrs)
            egress.append(security_groups.NAT64_EGRESS_RULE)
        wanted = security_groups.Group(name, description, self.placement.vpc_id, rules, egress)
        return security_groups.plan(self.account.interface_group, wanted, self.tags)

    def _restore_groups(self, hosts_group: str, interface_group: str) -> list[Step]:
        """Return the steps for the ENIs that have lost their group, including those retained for a replacement."""
        cluster = self.cluster
        steps = []
        for each in cluster.remaining_interfaces:
            steps += enis.restore_group(each, f"{cluster.name}-nat", interface_group)
        for host in cluster.host_names:
            for each in cluster.replacement.lasting_interfaces(host):
                steps += enis.restore_group(each, f"{cluster.name}-hosts", hosts_group)
        return steps

    # --- hosts

    def _start_hosts(self, group: str) -> Plan:
        for name, defunct in self.cluster.found.get("defunct_groups", {}).items():
            text = f"delete the Auto Scaling group {name}, whose image, launch template or ENI is gone"
            yield from scaling_groups.delete(text, name, defunct)
        self.hosts.with_elastic_ip = {
            name.removesuffix(HOST_NAME_SUFFIX)
            for name in self.cluster.addresses.names_for_hosts
            if name in self.elastic_ips
        }
        self.hosts.spread, self.warnings = yield from placement_group.ensure(self.account, self.tags)
        missing = self.account.missing
        created = yield from concurrently(
            self.hosts.start(name, self.cluster.subnets_of_hosts[name] or self.placement.subnet_id, group)
            for name in missing
        )
        yield self.hosts.change()
        if missing or not all(map(self.hosts.run, self.cluster.instances.values())):
            self.instances.update((yield from self.hosts.wait([each for ids in created for each in ids])))

    def primary_interface(self, host: str) -> str:
        return str(pair_info.primary_interface(self.instances.get(host, {})).get("NetworkInterfaceId", ""))

    # --- steps used by both topologies

    @property
    def replaced(self) -> list[AwsObject]:
        """The allocated Elastic IPs that user-supplied ones replace."""
        names = self.cluster.elastic_ip_names[: len(self.cluster.addresses.of_user)]
        return [each for each in self.cluster.addresses.owned if name_of(each) in names]

    def host_addresses(self) -> Plan:
        """Associate the hosts' own Elastic IPs. This drops a host's old public IP and its EC2 calls in flight."""
        steps = []
        for name in self.cluster.addresses.names_for_hosts:
            host, address = name.removesuffix(HOST_NAME_SUFFIX), self.elastic_ips.get(name)
            own = self.primary_interface(host)
            if address and (not own or address.get("NetworkInterfaceId") != own):
                text = f"associate an Elastic IP with the primary ENI of {host}"
                # Allow reassociation in case the hosts' addresses were swapped.
                steps.append(elastic_ips.associate(text, address, own, takes=True))
        yield steps

    def source_dest_check(self) -> Plan:
        """Disable the source/destination check on every ENI that forwards traffic."""
        known = {each["NetworkInterfaceId"]: each["SourceDestCheck"] for each in self.cluster.remaining_interfaces}
        attached = {
            each["NetworkInterfaceId"]: each["SourceDestCheck"]
            for instance in self.instances.values()
            for each in instance.get("NetworkInterfaces", [])
        }
        created = dict.fromkeys([*self.interfaces.values(), *map(self.primary_interface, self.account.missing)], True)
        text, off = "disable the source/dest check", {"SourceDestCheck": {"Value": False}}
        yield [
            Step(text, "ec2", "modify_network_interface_attribute", {"NetworkInterfaceId": each, **off})
            for each, is_on in {**created, **known, **attached}.items()
            if is_on
        ]

    def grant_permissions(self, name: str, build_policy: Any, elastic_ips: Sequence[str], with_outgoing: bool) -> Plan:
        """Set the inline IAM policy `name`, which `build_policy` builds. `elastic_ips` names the egress IPs."""
        allocated = [self.elastic_ips[each]["AllocationId"] for each in elastic_ips]
        if with_outgoing:
            allocated += [old["AllocationId"] for each in elastic_ips for old in self.cutover.outgoing(each)]
        route_tables = self.placement.route_table_ids
        resources = iam_policy.Resources(
            [*self.interfaces.values()], allocated, route_tables, self.cluster.replacement.groups
        )
        prefix = f"arn:{self.account.partition}:ec2:{self.account.region}:{self.cluster.found['account']['Account']}:"
        return iam_role.ensure_policy(self.account, name, build_policy(self.wanted, resources.as_arns(prefix)))

    def tables_for_vpc_owner(self) -> list[str]:
        """Return the route tables that the owner of a shared VPC still has to change."""
        cluster = self.cluster
        tables = cluster.route_table_ids if cluster.owner else []
        return [
            each for each in tables if each not in cluster.routed_table_ids or cluster.nat64_routes.is_missing(each)
        ]
