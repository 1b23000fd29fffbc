# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Plan the provisioning steps specific to the floating ENI topology; base.py has the common steps.

The steps create the floating ENI, which the two NAT instances share, and point the Elastic IPs and client routes to it.
Each method is a generator (`Plan`) that yields AWS calls (`Step`) and receives their responses. `self.cluster` has
the settings and the existing resources. No I/O. PRIVATE to the collection.
"""

from __future__ import annotations

from collections.abc import Mapping

from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Plan, Step, concurrently
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import name_of, tag_list
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.cluster import Slot
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.found import JsonObject
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.plan.base import ClusterPlan
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.plan.cutover import Target
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources import elastic_ips, enis, iam_policy


class SharedEniPlan(ClusterPlan):
    """The provisioning plan for two instances that share a floating ENI."""

    interface_label = "the floating ENI"

    def _ensure_interfaces(self, security_group_id: str) -> Plan:
        """Create or update the floating ENI. Attaching it to an instance is left to Pacemaker."""
        name, ips = self.cluster.name, self.cluster.private_ips
        eni: JsonObject = next(iter(self.cluster.interfaces), {})
        description, tags = f"Floating interface of the NAT pair {name}", {**self.tags, "Name": name}
        address = next(iter(ips), "an address that EC2 chooses")
        label = f"{'change' if eni else 'create'} the floating ENI with {address}"
        if eni:
            yield from self._change(label, eni, description)
        else:
            created = yield enis.create(label, self.placement.subnet_id, description, security_group_id, tags, ips)
            eni = created.get("NetworkInterface", {})
        self.interfaces = {name: eni.get("NetworkInterfaceId", "")}
        self.private_ips = ips or [eni.get("PrivateIpAddress", "")]

    def _change(self, label: str, eni: JsonObject, description: str) -> Plan:
        """Update the existing ENI where it differs. `label` describes the steps in the output."""
        target = {"NetworkInterfaceId": eni["NetworkInterfaceId"]}
        ips = [each["PrivateIpAddress"] for each in eni["PrivateIpAddresses"]]
        missing = [each for each in self.cluster.private_ips if each not in ips]
        surplus = [each for each in ips if each not in self.cluster.private_ips]
        if eni["Description"] != description:
            yield Step(
                label, "ec2", "modify_network_interface_attribute", {**target, "Description": {"Value": description}}
            )
        attachment = eni.get("Attachment") or {}
        if attachment.get("DeleteOnTermination"):
            yield enis.retain(label, eni["NetworkInterfaceId"], attachment)
        if surplus:
            yield Step(label, "ec2", "unassign_private_ip_addresses", {**target, "PrivateIpAddresses": surplus})
        if missing:
            yield Step(label, "ec2", "assign_private_ip_addresses", {**target, "PrivateIpAddresses": missing})
        if name_of(eni) != self.cluster.name:
            tagging = {"Resources": [eni["NetworkInterfaceId"]], "Tags": tag_list({"Name": self.cluster.name})}
            yield Step(label, "ec2", "create_tags", tagging)

    def _connect(self) -> Plan:
        yield from self.host_addresses()
        yield from concurrently([self._associations(), self.source_dest_check(), self._permissions(with_outgoing=True)])

    def _permissions(self, with_outgoing: bool) -> Plan:
        names = [self.cluster.name]
        return self.grant_permissions(iam_policy.SHARED_ENI_NAME, iam_policy.shared_eni_policy, names, with_outgoing)

    def _associations(self) -> Plan:
        """Associate an Elastic IP with each private IP of the floating ENI."""
        eni, steps = self.interfaces[self.cluster.name], []
        for private_ip, name in zip(self.private_ips, self.cluster.elastic_ip_names):
            if name in self.cutover.incoming:
                continue
            address = self.elastic_ips[name]
            if not eni or (address.get("NetworkInterfaceId"), address.get("PrivateIpAddress")) != (eni, private_ip):
                text = f"associate the Elastic IP {address['PublicIp'] or name} with the floating ENI"
                steps.append(elastic_ips.associate(text, address, eni, private_ip))
        yield steps

    def _targets(self, active: Mapping[str, str]) -> list[Target]:
        """Attach the routes to an address that moves, if there is one, so that they follow it."""
        cluster = self.cluster
        tables = [] if cluster.owner else self.placement.route_table_ids or [""]
        unrouted = [table for table in tables if table not in (*cluster.routed_table_ids, *cluster.bypass.table_ids)]
        first, *others = (
            Target(name, cluster.slots(name).get(cluster.name, Slot("", "")), [])
            for name in self.cutover.incoming or [cluster.name]
        )
        nat64_tables = [*filter(cluster.nat64_routes.is_missing, tables)]
        return [
            first._replace(tables=unrouted, nat64_tables=nat64_tables, returning=cluster.bypass.returning_routes),
            *others,
        ]
