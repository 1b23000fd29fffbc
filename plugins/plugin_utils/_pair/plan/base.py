# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How a pair is made in AWS, or changed into what is wanted: the order. No I/O. PRIVATE to the collection.

Each kind of object has a module of its own. What is as wanted is in no step. The ids that later steps need are those of
what was found, or of what a step has made.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._aws import pair_info
from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Plan, Refused, Step, concurrently, query
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import HOST_SUFFIX, name_of
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources import (
    elastic_ips,
    iam_policy,
    iam_role,
    key_pair,
    security_groups,
    vpc,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources.account import Account
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources.instances import Hosts

Raw = Mapping[str, Any]


class PairPlan(ABC):
    """What both kinds of pair have in common. interface_plan.py and services_plan.py have the rest.

    user_data: what new hosts run at their first boot.
    """

    extra_rules: Sequence[security_groups.Rule] = ()  # of the hosts' security group
    reports_public_address = True  # EC2, of a host that runs

    def __init__(self, account: Account, user_data: str = "") -> None:
        self.account = account
        self.pair = account.pair
        self.wanted = account.pair.wanted
        self.tags = {
            **{str(key): str(value) for key, value in self.wanted["tags"].items()},
            pair_info.TAG: self.pair.name,
        }
        self.placement = vpc.Placement(self.pair.vpc_id, self.pair.subnet_id, self.pair.route_table_ids)
        self.elastic_ips = dict(self.pair.elastic_ips)
        self.obtained: list[str] = []  # Elastic IPs of this run, which AWS charges for
        self.interfaces = {name_of(each): each["NetworkInterfaceId"] for each in self.pair.remaining_interfaces}
        self.hosts = Hosts(account, user_data, bool(self.wanted["public_addresses"]) and self.reports_public_address)
        self.instances = dict(self.pair.instances)

    def steps(self) -> Plan:
        """All but the clients' routes."""
        # First of all: five Elastic IPs are an account's quota, and nothing else stands about when it is used up.
        yield from self._get_elastic_ips()
        if self.wanted["network"]:
            self.placement = yield from vpc.steps(self.pair, self.tags)
        hosts_group, _role = yield from concurrently(
            [self._hosts_group(), iam_role.ensure_role(self.account, self.tags)]
        )
        profile = iam_role.ensure_profile(self.account, self.tags)
        interface_group, *_others = yield from concurrently(
            [self._interface_group(hosts_group), profile, key_pair.create(self.account, self.tags)]
        )
        yield from self._make_interfaces(interface_group)
        yield from self._start_hosts(hosts_group)
        yield from self._connect()

    @abstractmethod
    def _make_interfaces(self, group: str) -> Plan:
        """group: the id of their security group."""

    @abstractmethod
    def _connect(self) -> Plan:
        """Tie interfaces, addresses and hosts together, and let the hosts move what moves."""

    @abstractmethod
    def routes(self) -> Plan:
        """The clients' default routes."""

    # --- Elastic IPs

    def _get_elastic_ips(self) -> Plan:
        ours = [each for each in self.pair.user_elastic_ips if pair_info.pair_of(each)]
        disowned = [elastic_ips.untag(each, f"take the pair's tag off your own {each['PublicIp']}") for each in ours]
        yield from concurrently([*disowned, *self.release([*self.pair.spare_elastic_ips, *self._releasable_now()])])
        optional = [] if self.pair.hosts_need_addresses else self.pair.host_address_names
        names = [*self.pair.elastic_ip_names, *(name for name in self.pair.host_address_names if name not in optional)]
        refused = yield from self._get_missing(names)
        if not refused and elastic_ips.has_quota_for_hosts(self.account):
            yield from self._get_missing(optional)  # without, a lost host isn't replaced, and all else works
        if refused:
            raise Refused(
                f"EC2 gives this account no more Elastic IPs in {self.account.region}, and the pair lacks"
                f" {len(refused)} of"
                f' {len(names)}: release some, or have AWS raise the quota "EC2-VPC Elastic IPs" (5 by default).'
                f" EC2 said: {refused[0]}"
            )

    def _get_missing(self, names: Sequence[str]) -> Plan:
        """Returns why EC2 gives no more."""
        border_group = self.account.zones.border_group if self.account.zones.is_local else ""
        missing = [name for name in names if name not in self.elastic_ips]
        answers = yield from concurrently(elastic_ips.allocate(name, self.tags, border_group) for name in missing)
        given = {name: answer for name, answer in zip(missing, answers) if "refused" not in answer}
        self.elastic_ips.update({name: {"PublicIp": "", "AllocationId": "", **each} for name, each in given.items()})
        self.obtained += [each["PublicIp"] for each in given.values() if each]
        return [f"{each['code']}: {each['refused']}" for each in answers if "refused" in each]

    def _releasable_now(self) -> list[Raw]:
        """Those of private addresses that the interface is to lose."""
        return self.unused()

    def unused(self) -> list[Raw]:
        names = (*self.pair.elastic_ip_names, *self.pair.host_address_names)
        return [each for each in self.pair.owned_elastic_ips if name_of(each) not in names]

    def release(self, released: Iterable[Raw]) -> list[Plan]:
        """Those that are in use elsewhere stay there, without the pair's tag."""
        own = {None, "", *self.pair.interface_ids, *self.pair.primary_interfaces}
        ended = [pair_info.primary_interface(each).get("NetworkInterfaceId") for each in self.pair.leaving.values()]
        plans = []
        for each in released:
            holder = each.get("NetworkInterfaceId")
            if holder in own or holder in ended:
                plans.append(elastic_ips.release(each, bool(holder) and holder not in ended))
            else:
                text = f"take the pair's tag off {each['PublicIp']}, which stays on {holder}"
                plans.append(elastic_ips.untag(each, text))
        return plans

    def wait_for_elastic_ips(self) -> Plan:
        """After a run that has failed, the next one could otherwise get others."""
        if self.obtained:
            count, asked = len(self.obtained), {"public-ip": self.obtained}
            yield query("describe_addresses", asked, until=lambda answer: len(answer["Addresses"]) == count)

    # --- who may reach the hosts, and how

    def _hosts_group(self) -> Plan:
        name, about = f"{self.pair.name}-hosts", f"Hosts of the NAT pair {self.pair.name}"
        rules = [*security_groups.host_rules(self.wanted, self.account.admin_cidrs), *self.extra_rules]
        return security_groups.plan(
            self.account.hosts_group, security_groups.Group(name, about, self.placement.vpc_id, rules), self.tags
        )

    def _interface_group(self, hosts_group: str) -> Plan:
        name, about = f"{self.pair.name}-nat", f"Interface of the NAT pair {self.pair.name}"
        rules = security_groups.interface_rules(self.wanted, hosts_group, self.pair.client_cidrs, self.account.served)
        wanted = security_groups.Group(name, about, self.placement.vpc_id, rules, security_groups.EGRESS_RULES)
        return security_groups.plan(self.account.interface_group, wanted, self.tags)

    # --- hosts

    def _start_hosts(self, group: str) -> Plan:
        missing = self.account.missing
        made = yield from concurrently(
            self.hosts.start(name, self.pair.subnets_of_hosts[name] or self.placement.subnet_id, group)
            for name in missing
        )
        yield self.hosts.change()
        if missing or not all(map(self.hosts.run, self.pair.instances.values())):
            self.instances.update((yield from self.hosts.wait([each for ids in made for each in ids])))

    def primary_interface(self, host: str) -> str:
        return str(pair_info.primary_interface(self.instances.get(host, {})).get("NetworkInterfaceId", ""))

    # --- steps that both kinds take

    @property
    def replaced(self) -> list[Raw]:
        """The pair's own Elastic IPs where the user has brought his."""
        names = self.pair.elastic_ip_names[: len(self.pair.user_elastic_ips)]
        return [each for each in self.pair.owned_elastic_ips if name_of(each) in names]

    def host_addresses(self) -> Plan:
        """The address that a host had goes at once, and with it what the host was asking EC2."""
        steps = []
        for name in self.pair.host_address_names:
            host, address = name.removesuffix(HOST_SUFFIX), self.elastic_ips.get(name)
            own = self.primary_interface(host)
            if address and (not own or address.get("NetworkInterfaceId") != own):
                text = f"put an Elastic IP on the first interface of {host}"
                # From the other host, if somebody has exchanged them.
                steps.append(elastic_ips.associate(text, address, own, takes=True))
        yield steps

    def source_dest_check(self) -> Plan:
        """Off on every interface that forwards."""
        known = {each["NetworkInterfaceId"]: each["SourceDestCheck"] for each in self.pair.remaining_interfaces}
        of_hosts = {
            each["NetworkInterfaceId"]: each["SourceDestCheck"]
            for instance in self.instances.values()
            for each in instance.get("NetworkInterfaces", [])
        }
        made = dict.fromkeys([*self.interfaces.values(), *map(self.primary_interface, self.account.missing)], True)
        text, off = "switch the source/dest check off", {"SourceDestCheck": {"Value": False}}
        yield [
            Step(text, "ec2", "modify_network_interface_attribute", {"NetworkInterfaceId": each, **off})
            for each, is_on in {**made, **known, **of_hosts}.items()
            if is_on
        ]

    def grant_permissions(self, name: str, write: Any, elastic_ips: Iterable[str], route_tables: Sequence[str]) -> Plan:
        """What the hosts may do with the pair's objects. write: the policy. elastic_ips: the names of theirs."""
        allocated = [self.elastic_ips[each]["AllocationId"] for each in elastic_ips]
        objects = iam_policy.Resources([*self.interfaces.values()], allocated, route_tables, self.pair.groups)
        start = f"arn:{self.account.partition}:ec2:{self.account.region}:{self.pair.found['account']['Account']}:"
        return iam_role.ensure_policy(self.account, name, write(self.wanted, objects.as_arns(start)))

    def tables_for_vpc_owner(self) -> list[str]:
        """The route tables that another account has to change."""
        return (
            [each for each in self.pair.route_table_ids if each not in self.pair.routed_table_ids]
            if self.pair.owner
            else []
        )
