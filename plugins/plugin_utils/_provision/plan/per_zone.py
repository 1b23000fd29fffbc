# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Plan the provisioning steps specific to Elastic IP failover ("per-zone"); base.py has the common steps.

Each instance has its own ENI for client traffic. A failover moves a "service", which is an egress IP and its routes,
to another instance. The ENI has one private IP for each service that the instance can run.

No I/O. PRIVATE to the collection.
"""

from __future__ import annotations

import functools
from collections.abc import Mapping

from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import (
    AwsResponse,
    Plan,
    Refused,
    Step,
    concurrently,
    labeled,
    query,
)
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import LIVE_STATES, name_of
from ansible_collections.evernat.aws.plugins.module_utils._aws.private_ips import assign
from ansible_collections.evernat.aws.plugins.module_utils._aws.replacement_info import find
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.cluster import Slot
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.cutover import slot_of
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.found import JsonObject
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.per_zone import PerZoneCluster
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.plan.base import ClusterPlan
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.plan.cutover import Target
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources import (
    elastic_ips,
    enis,
    iam_policy,
    security_groups,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources.autoscaling import disable_replacement


class PerZonePlan(ClusterPlan):
    """The provisioning plan for a per-zone cluster."""

    cluster: PerZoneCluster  # the cluster
    interface_label = "the active node"
    extra_rules = (security_groups.TUNNEL_RULE,)  # allows the tunnel that carries client packets between nodes
    reports_public_address = False  # EC2 does not list a public IP as soon as an instance is running

    def steps(self) -> Plan:
        yield from self._remove_absent_hosts()
        yield from super().steps()

    def _remove_absent_hosts(self) -> Plan:
        """Terminate the hosts with `state: absent` and delete their ENIs.

        Automatic replacement is disabled first. Pacemaker moves a host's services away while it shuts down.
        """
        replaced = [name for name in self.cluster.leaving if name in self.cluster.replacement.groups_by_host]
        if replaced:
            yield from labeled(f"disable replacement of {' and '.join(replaced)}", self._disable_replacement(replaced))
            yield from self._require_drained(replaced)
        ids = {name: each["InstanceId"] for name, each in self.cluster.leaving.items()}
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
                f"delete the forwarding ENI of {name_of(each)}",
                "ec2",
                "delete_network_interface",
                {"NetworkInterfaceId": each["NetworkInterfaceId"]},
                tolerates=["InvalidNetworkInterfaceID.NotFound"],
                awaits=["InvalidNetworkInterface.InUse", "InvalidParameterValue"],  # its instance was just terminated
            )
            for each in self.cluster.orphaned_interfaces
        ]

    def _disable_replacement(self, hosts: list[str]) -> Plan:
        yield from concurrently(
            map(disable_replacement, (yield from find(self.cluster.name, dict.fromkeys(hosts, ""))))
        )

    def _require_drained(self, hosts: list[str]) -> Plan:
        """Refuse if a host has taken over an egress IP meanwhile. Deleting its Auto Scaling group can take minutes."""
        names = {each["NetworkInterfaceId"]: name_of(each) for each in self.cluster.interfaces}
        egress_ips = [self.cluster.elastic_ip(name).get("AllocationId") for name in self.cluster.elastic_ip_names]
        answer = yield query("describe_addresses", {"network-interface-id": [*names]})
        for address in answer.get("Addresses", ()):
            holder = names.get(address.get("NetworkInterfaceId"))
            if holder in hosts and address["AllocationId"] in egress_ips:
                raise Refused(
                    f"{holder} was not terminated, because it has taken over the egress IP {address['PublicIp']}."
                    " Run `sudo evernat status` on it, fix any reported problem, and run site again."
                )

    def _ensure_interfaces(self, security_group_id: str) -> Plan:
        """Create the missing forwarding ENIs: one per host, which never moves."""
        missing = {
            name: subnet for name, subnet in self.cluster.subnets_of_hosts.items() if name not in self.interfaces
        }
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
            count, existing = len(self.cluster.ring.homes_served_by(name)), max(len(self.cluster.addresses_of(name)), 1)
            if existing < count:
                text = f"assign a secondary private IP to the ENI of {name}"
                steps.append(assign(text, eni, count, existing))
        return steps

    def _connect(self) -> Plan:
        yield from self.host_addresses()
        yield from concurrently(map(self._attach, self.cluster.host_names))
        yield from concurrently([self.source_dest_check(), self._permissions(with_outgoing=True)])

    def _permissions(self, with_outgoing: bool) -> Plan:
        names = self.cluster.elastic_ip_names
        return self.grant_permissions(iam_policy.PER_ZONE_NAME, iam_policy.per_zone_policy, names, with_outgoing)

    def _attach(self, name: str) -> Plan:
        """Attach a host's forwarding ENI so that it survives the instance's termination."""
        text, host = f"attach the forwarding ENI of {name}", self.instances.get(name, {}).get("InstanceId", "")
        held: JsonObject = next(
            (each.get("Attachment", {}) for each in self.cluster.interfaces if name_of(each) == name), {}
        )
        own, holder = {"NetworkInterfaceId": self.interfaces[name]}, held.get("InstanceId")
        if holder and holder == host:
            if held.get("DeleteOnTermination"):
                yield enis.retain(text, self.interfaces[name], held)
            return
        if holder in [each["InstanceId"] for each in self.cluster.instances.values()]:  # otherwise termination frees it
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

    def routes(self, active: Mapping[str, str]) -> Plan:
        yield from super().routes(active)
        # An idle address would block a failover: its private IP may be the standby's for another egress IP.
        yield [
            elastic_ips.disassociate(f"disassociate {each['PublicIp']}, and keep it for {name_of(each)}", each)
            for each in self.cluster.idle_elastic_ips
            if each.get("NetworkInterfaceId") in self.interfaces.values()
        ]

    def _releasable_now(self) -> list[JsonObject]:
        """Return nothing: clients reassigned to another host use their old egress IP until the hosts are updated."""
        return []

    def _releasable_last(self) -> list[JsonObject]:
        return self.unused()

    def _targets(self, active: Mapping[str, str]) -> list[Target]:
        return [
            self._target(name, slot, self.cluster.tables_of(name) or [""])
            for name in self.cluster.elastic_ip_names
            if (slot := self._active_slot(name, active.get(name, "")))
        ]

    def _target(self, name: str, slot: Slot, tables: list[str]) -> Target:
        """Accept a route to either host of an egress IP, because a failover may be in progress."""
        holders = [name_of(each) for each in self.cluster.interfaces if each["NetworkInterfaceId"] == slot.interface_id]
        accepted = (*self.cluster.ring.hosts_of(name), *holders)
        tables = [each for each in tables if each not in self.cluster.bypass.table_ids]
        default = [each for each in tables if self.cluster.route_targets.get(each) not in accepted]
        nat64 = [each for each in tables if self.cluster.nat64_routes.targets.get(each) not in accepted]
        returning = [
            route for route in self.cluster.bypass.returning_routes if self.cluster.egress_ip_of(route) == name
        ]
        return Target(name, slot, default, nat64 if self.cluster.has_nat64 else [], returning)

    def _active_slot(self, name: str, host: str) -> Slot | None:
        """Return the private IP that carries an egress IP's clients, or None if a start will choose it."""
        current, slots = slot_of(self.cluster.elastic_ip(name)), self.cluster.slots(name)
        if current.interface_id in self.cluster.interface_ids:
            return current
        if host in slots or (not host and name not in self.cutover.incoming):
            return slots.get(host)
        return next(iter([*map(slot_of, self.cutover.outgoing(name)), *slots.values()]), Slot("", ""))


def _is_attached_to(instance_id: str, answer: AwsResponse) -> bool:
    return any(each.get("Attachment", {}).get("InstanceId") == instance_id for each in answer["NetworkInterfaces"])
