# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How hosts get clients, and an interface for them, of their own. No I/O. PRIVATE to the collection."""

from __future__ import annotations

import functools

from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import (
    Answer,
    Plan,
    Step,
    concurrently,
    labeled,
    query,
)
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import LIVE_STATES, name_of
from ansible_collections.evernat.aws.plugins.module_utils._aws.private_ips import assign
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.pair import Raw
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.per_zone import PerZonePair
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.plan.base import PairPlan
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources import (
    elastic_ips,
    enis,
    iam_policy,
    security_groups,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources.autoscaling import disable_replacement, find
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources.routes import set_default_route


class PerZonePlan(PairPlan):
    pair: PerZonePair
    extra_rules = (security_groups.TUNNEL,)
    reports_public_address = False

    def steps(self) -> Plan:
        yield from self._end_absent_hosts()
        yield from super().steps()

    def _end_absent_hosts(self) -> Plan:
        """Pacemaker hands over what a host serves while that one shuts down. Nobody may replace it then."""
        replaced = [name for name in self.pair.leaving if name in self.pair.groups_by_host]
        if replaced:
            yield from labeled(f"have nobody replace {' and '.join(replaced)}", self._let_go(replaced))
        ids = {name: each["InstanceId"] for name, each in self.pair.leaving.items()}
        yield [
            Step(f"end the instance {name}", "ec2", "terminate_instances", {"InstanceIds": [ids[name]]}) for name in ids
        ]
        if ids:
            yield query(
                "describe_instances",
                {"instance-id": [*ids.values()], "instance-state-name": [*LIVE_STATES, "shutting-down"]},
                until=lambda answer: not answer["Reservations"],
                waits_for=f"EC2 to end {' and '.join(ids)}",
                seconds=self.wanted["timeout"],
            )
        yield [
            Step(
                f"delete the interface of {name_of(each)}",
                "ec2",
                "delete_network_interface",
                {"NetworkInterfaceId": each["NetworkInterfaceId"]},
                tolerates=["InvalidNetworkInterfaceID.NotFound"],
                awaits=["InvalidNetworkInterface.InUse", "InvalidParameterValue"],  # its host has just gone
            )
            for each in self.pair.orphaned_interfaces
        ]

    def _let_go(self, hosts: list[str]) -> Plan:
        yield from concurrently(map(disable_replacement, (yield from find(self.pair.name, dict.fromkeys(hosts, "")))))

    def _make_interfaces(self, group: str) -> Plan:
        """Each host has one for the clients. It stays there."""
        missing = {name: place for name, place in self.pair.subnets_of_hosts.items() if name not in self.interfaces}
        made = yield [
            enis.create(
                f"make the interface of {name} for its clients",
                subnet,
                f"Clients' interface of the NAT host {name}",
                group,
                {**self.tags, "Name": name},
            )
            for name, subnet in missing.items()
        ]
        for name, answer in zip(missing, made):
            self.interfaces[name] = answer.get("NetworkInterface", {}).get("NetworkInterfaceId", "")
        yield self._more_addresses()

    def _more_addresses(self) -> list[Step]:
        """An address for each service: for new interfaces, and for hosts that get a further one to stand in for."""
        steps = []
        for name, eni in self.interfaces.items():
            count, there = len(self.pair.ring.homes_served_by(name)), max(len(self.pair.addresses_of(name)), 1)
            if there < count:
                text = f"give the interface of {name} an address for further clients"
                steps.append(assign(text, eni, count, there))
        return steps

    def _connect(self) -> Plan:
        yield from self.host_addresses()
        yield from concurrently(map(self._attach, self.pair.host_names))
        own, tables = self.pair.elastic_ip_names, self.pair.route_table_ids
        rights = self.grant_permissions("move-the-services", iam_policy.per_zone_policy, own, tables)
        yield from concurrently([self.source_dest_check(), rights])
        yield from self._replace_with_user_elastic_ips()

    def _attach(self, name: str) -> Plan:
        """Each host keeps its interface for the clients."""
        text, host = f"attach the interface of {name} to it", self.instances.get(name, {}).get("InstanceId", "")
        held: Raw = next((each.get("Attachment", {}) for each in self.pair.interfaces if name_of(each) == name), {})
        own, holder = {"NetworkInterfaceId": self.interfaces[name]}, held.get("InstanceId")
        if holder and holder == host:
            if held.get("DeleteOnTermination"):
                kept = {"AttachmentId": held["AttachmentId"], "DeleteOnTermination": False}
                yield Step(text, "ec2", "modify_network_interface_attribute", {**own, "Attachment": kept})
            return
        if holder in [each["InstanceId"] for each in self.pair.instances.values()]:  # else it goes with its host
            yield Step(text, "ec2", "detach_network_interface", {"AttachmentId": held["AttachmentId"]})
        is_there = functools.partial(_is_held_by, host)
        yield Step(
            text,
            "ec2",
            "attach_network_interface",
            {**own, "InstanceId": host, "DeviceIndex": 1},
            awaits=["InvalidNetworkInterface.InUse", "IncorrectState", "IncorrectInstanceState"],
            unless=query(
                "describe_network_interfaces", {"network-interface-id": own["NetworkInterfaceId"]}, until=is_there
            ),
        )

    def _replace_with_user_elastic_ips(self) -> Plan:
        """In one call, on the host that serves: clients have NAT all the time, though the hosts learn of it later."""
        moves = []
        for each in self.replaced:
            if each.get("NetworkInterfaceId"):
                own = self.elastic_ips[name_of(each)]
                text = f"put your {own['PublicIp']} in the place of {each['PublicIp']}"
                moves.append(
                    elastic_ips.associate(text, own, each["NetworkInterfaceId"], each["PrivateIpAddress"], takes=True)
                )
        yield moves
        yield from concurrently(self.release({**each, "NetworkInterfaceId": ""} for each in self.replaced))

    def _releasable_now(self) -> list[Raw]:
        """None: clients that have another home now use theirs until the hosts know of it."""
        return []

    def routes(self) -> Plan:
        """The hosts put them when a service starts. Somebody may have led one away since then.

        A route that leads to one of the hosts is left to them: the other one may be about to serve. Without an Elastic
        IP nobody serves, and whoever takes it puts the routes as well.
        """
        pair = self.pair
        holders = {name: pair.elastic_ip(name).get("NetworkInterfaceId") for name in pair.elastic_ip_names}
        yield from concurrently(
            set_default_route(f"lead 0.0.0.0/0 of {table} to {holder}", table, NetworkInterfaceId=holder)
            for home in pair.homes
            for table in home["route_table_ids"]
            if (holder := holders[pair.full_name(home)]) in pair.interface_ids and table not in pair.routed_table_ids
        )
        yield from concurrently(self.release(self.unused()))


def _is_held_by(instance_id: str, answer: Answer) -> bool:
    return any(each.get("Attachment", {}).get("InstanceId") == instance_id for each in answer["NetworkInterfaces"])
