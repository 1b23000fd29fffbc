# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Plan the provisioning steps specific to the shared ENI topology; base.py has the common steps.

They create the floating ENI and point the Elastic IPs and client routes to it. No I/O. PRIVATE to the collection.
"""

from __future__ import annotations

from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Plan, Step, concurrently
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import missing_tags, tag_list
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.pair import Raw
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.plan.base import PairPlan
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources import elastic_ips, enis, iam_policy
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources.routes import set_default_route


class SharedEniPlan(PairPlan):
    """The provisioning plan for two instances that share a floating ENI."""

    def _ensure_interfaces(self, group: str) -> Plan:
        """Create or update the floating ENI. Attaching it to an instance is left to Pacemaker."""
        name, ips = self.pair.name, self.pair.private_ips
        found: Raw = next(iter(self.pair.interfaces), {})
        description, tags = f"Floating interface of the NAT pair {name}", {**self.tags, "Name": name}
        address = next(iter(ips), "an address that EC2 chooses")
        text = f"{'change' if found else 'create'} the floating ENI with {address}"
        if found:
            yield from self._change(text, found, description, group, tags)
        else:
            created = yield enis.create(text, self.placement.subnet_id, description, group, tags, ips)
            found = created.get("NetworkInterface", {})
        self.interfaces = {name: found.get("NetworkInterfaceId", "")}
        self.private_ips = ips or [found.get("PrivateIpAddress", "")]

    def _change(self, text: str, found: Raw, description: str, group: str, tags: dict[str, str]) -> Plan:
        """Update the existing ENI `found` where it differs. `text` labels the steps in the output."""
        own = {"NetworkInterfaceId": found["NetworkInterfaceId"]}
        ips = [each["PrivateIpAddress"] for each in found["PrivateIpAddresses"]]
        missing = [each for each in self.pair.private_ips if each not in ips]
        surplus = [each for each in ips if each not in self.pair.private_ips]
        if found["Description"] != description:
            yield Step(
                text, "ec2", "modify_network_interface_attribute", {**own, "Description": {"Value": description}}
            )
        if [each["GroupId"] for each in found["Groups"]] != [group]:
            yield Step(text, "ec2", "modify_network_interface_attribute", {**own, "Groups": [group]})
        if surplus:
            yield Step(text, "ec2", "unassign_private_ip_addresses", {**own, "PrivateIpAddresses": surplus})
        if missing:
            yield Step(text, "ec2", "assign_private_ip_addresses", {**own, "PrivateIpAddresses": missing})
        if missing_tags(found, tags):
            wanted = {"Resources": [found["NetworkInterfaceId"]], "Tags": tag_list(missing_tags(found, tags))}
            yield Step(text, "ec2", "create_tags", wanted)

    def _connect(self) -> Plan:
        yield from concurrently([*self.release(self.replaced), self.host_addresses()])
        own, tables = [self.pair.name], self.placement.route_table_ids
        permissions = self.grant_permissions("move-the-interface", iam_policy.shared_eni_policy, own, tables)
        yield from concurrently([self._associations(), self.source_dest_check(), permissions])

    def _associations(self) -> Plan:
        """Associate an Elastic IP with each private IP of the floating ENI."""
        eni, steps = self.interfaces[self.pair.name], []
        for private_ip, name in zip(self.private_ips, self.pair.elastic_ip_names):
            address = self.elastic_ips[name]
            if not eni or (address.get("NetworkInterfaceId"), address.get("PrivateIpAddress")) != (eni, private_ip):
                text = f"associate the Elastic IP {address['PublicIp'] or name} with the floating ENI"
                steps.append(elastic_ips.associate(text, address, eni, private_ip))
        yield steps

    def routes(self) -> Plan:
        eni = next(iter(self.interfaces.values()), "")
        tables = [] if self.pair.owner else self.placement.route_table_ids or [""]
        yield from concurrently(
            set_default_route(
                f"point 0.0.0.0/0 of {table or 'the private route table'} to {eni or 'the floating ENI'}",
                table,
                NetworkInterfaceId=eni,
            )
            for table in tables
            if table not in self.pair.routed_table_ids
        )
