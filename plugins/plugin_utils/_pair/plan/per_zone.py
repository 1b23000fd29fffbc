# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Plan the provisioning steps specific to a multi-AZ ("per-zone") cluster; base.py has the common steps.

Each instance has its own ENI for client traffic. A failover moves a "service", which is an egress IP and its routes,
to another instance. The ENI has one private IP for each service that the instance can run.

No I/O. PRIVATE to the collection.
"""

from __future__ import annotations

import functools

from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import (
    AwsResponse,
    Plan,
    Step,
    concurrently,
    labeled,
    query,
)
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import LIVE_STATES, name_of
from ansible_collections.evernat.aws.plugins.module_utils._aws.private_ips import assign
from ansible_collections.evernat.aws.plugins.module_utils._aws.replacement_info import find
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.pair import JsonObject
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.per_zone import PerZonePair
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.plan.base import PairPlan
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources import (
    elastic_ips,
    enis,
    iam_policy,
    security_groups,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources.autoscaling import disable_replacement
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources.routes import set_default_route


class PerZonePlan(PairPlan):
    """The provisioning plan for a per-zone cluster."""

    pair: PerZonePair  # the cluster
    extra_rules = (security_groups.TUNNEL_RULE,)  # allows the tunnel that carries client packets between nodes
    reports_public_address = False  # EC2 does not list a public IP as soon as an instance is running

    def steps(self) -> Plan:
        yield from self._remove_absent_hosts()
        yield from super().steps()

    def _remove_absent_hosts(self) -> Plan:
        """Terminate the hosts with `state: absent` and delete their ENIs.

        Automatic replacement is disabled first. Pacemaker moves a host's services away while it shuts down.
        """
        replaced = [name for name in self.pair.leaving if name in self.pair.groups_by_host]
        if replaced:
            yield from labeled(f"disable replacement of {' and '.join(replaced)}", self._disable_replacement(replaced))
        ids = {name: each["InstanceId"] for name, each in self.pair.leaving.items()}
        yield [
            Step(f"terminate the instance {name}", "ec2", "terminate_instances", {"InstanceIds": [ids[name]]})
            for name in ids
        ]
        if ids:
            yield query(
                "describe_instances",
                {"instance-id": [*ids.values()], "instance-state-name": [*LIVE_STATES, "shutting-down"]},
                until=lambda answer: not answer["Reservations"],
                waits_for=f"EC2 to terminate {' and '.join(ids)}",
                seconds=self.wanted["timeout"],
            )
        yield [
            Step(
                f"delete the interface of {name_of(each)}",
                "ec2",
                "delete_network_interface",
                {"NetworkInterfaceId": each["NetworkInterfaceId"]},
                tolerates=["InvalidNetworkInterfaceID.NotFound"],
                awaits=["InvalidNetworkInterface.InUse", "InvalidParameterValue"],  # its instance was just terminated
            )
            for each in self.pair.orphaned_interfaces
        ]

    def _disable_replacement(self, hosts: list[str]) -> Plan:
        yield from concurrently(map(disable_replacement, (yield from find(self.pair.name, dict.fromkeys(hosts, "")))))

    def _ensure_interfaces(self, security_group_id: str) -> Plan:
        """Create the missing forwarding ENIs: one per host, which never moves."""
        missing = {name: subnet for name, subnet in self.pair.subnets_of_hosts.items() if name not in self.interfaces}
        created = yield [
            enis.create(
                f"create the forwarding ENI of {name}",
                subnet or self.placement.subnet_id,
                f"Clients' interface of the NAT host {name}",
                security_group_id,
                {**self.tags, "Name": name},
            )
            for name, subnet in missing.items()
        ]
        for name, answer in zip(missing, created):
            self.interfaces[name] = answer.get("NetworkInterface", {}).get("NetworkInterfaceId", "")
        yield self._assign_private_ips()

    def _assign_private_ips(self) -> list[Step]:
        """Return the steps that give each ENI one private IP per service, if it is new or its host gains a service."""
        steps = []
        for name, eni in self.interfaces.items():
            count, existing = len(self.pair.ring.homes_served_by(name)), max(len(self.pair.addresses_of(name)), 1)
            if existing < count:
                text = f"assign a secondary private IP to the ENI of {name}"
                steps.append(assign(text, eni, count, existing))
        return steps

    def _connect(self) -> Plan:
        yield from self.host_addresses()
        yield from concurrently(map(self._attach, self.pair.host_names))
        own, tables = self.pair.elastic_ip_names, self.placement.route_table_ids
        permissions = self.grant_permissions("move-the-services", iam_policy.per_zone_policy, own, tables)
        yield from concurrently([self.source_dest_check(), permissions])
        yield from self._replace_with_user_elastic_ips()

    def _attach(self, name: str) -> Plan:
        """Attach a host's forwarding ENI so that it survives the instance's termination."""
        text, host = f"attach the interface of {name} to it", self.instances.get(name, {}).get("InstanceId", "")
        held: JsonObject = next(
            (each.get("Attachment", {}) for each in self.pair.interfaces if name_of(each) == name), {}
        )
        own, holder = {"NetworkInterfaceId": self.interfaces[name]}, held.get("InstanceId")
        if holder and holder == host:
            if held.get("DeleteOnTermination"):
                kept = {"AttachmentId": held["AttachmentId"], "DeleteOnTermination": False}
                yield Step(text, "ec2", "modify_network_interface_attribute", {**own, "Attachment": kept})
            return
        if holder in [each["InstanceId"] for each in self.pair.instances.values()]:  # otherwise termination frees it
            yield Step(text, "ec2", "detach_network_interface", {"AttachmentId": held["AttachmentId"]})
        is_attached = functools.partial(_is_attached_to, host)
        yield Step(
            text,
            "ec2",
            "attach_network_interface",
            {**own, "InstanceId": host, "DeviceIndex": 1},
            awaits=["InvalidNetworkInterface.InUse", "IncorrectState", "IncorrectInstanceState"],
            unless=query(
                "describe_network_interfaces", {"network-interface-id": own["NetworkInterfaceId"]}, until=is_attached
            ),
        )

    def _replace_with_user_elastic_ips(self) -> Plan:
        """Swap in the user's Elastic IPs and release the ones that they replace.

        Each swap is one call on the active host's ENI, so clients have no downtime although the hosts are reconfigured
        later.
        """
        moves = []
        for each in self.replaced:
            if each.get("NetworkInterfaceId"):
                own = self.elastic_ips[name_of(each)]
                text = f"associate your {own['PublicIp']} in place of {each['PublicIp']}"
                moves.append(
                    elastic_ips.associate(text, own, each["NetworkInterfaceId"], each["PrivateIpAddress"], takes=True)
                )
        yield moves
        yield from concurrently(self.release({**each, "NetworkInterfaceId": ""} for each in self.replaced))

    def _releasable_now(self) -> list[JsonObject]:
        """Return nothing: clients reassigned to another host use their old egress IP until the hosts are updated."""
        return []

    def routes(self) -> Plan:
        """Restore client routes that were changed after their service started, and release unused Elastic IPs.

        The hosts set the routes when a service starts. A route that points to any of them is left alone, because a
        failover may be in progress. So are the routes of an unassociated Elastic IP: the host that takes it sets them.
        """
        pair = self.pair
        holders = {name: pair.elastic_ip(name).get("NetworkInterfaceId") for name in pair.elastic_ip_names}
        yield from concurrently(
            set_default_route(f"point 0.0.0.0/0 of {table} to {holder}", table, NetworkInterfaceId=holder)
            for home in pair.homes
            for table in home["route_table_ids"]
            if (holder := holders[pair.full_name(home)]) in pair.interface_ids and table not in pair.routed_table_ids
        )
        yield from concurrently(self.release(self.unused()))


def _is_attached_to(instance_id: str, answer: AwsResponse) -> bool:
    return any(each.get("Attachment", {}).get("InstanceId") == instance_id for each in answer["NetworkInterfaces"])
