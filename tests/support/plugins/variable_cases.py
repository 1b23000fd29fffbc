# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Invalid provisioning variables, each with its expected error."""

from __future__ import annotations

from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import Problem
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules import everything

MANY = [{"name": name, "subnet_id": f"subnet-{name}", "route_table_ids": [f"rtb-{name}"]} for name in "abcdefghi"]
HOMES = MANY[:2]
ABSENT = {**MANY[0], "name": "z", "route_table_ids": ["rtb-z"], "state": "absent"}
OF_SERVICES = {"hosts": HOMES, "eni_ip": "", "subnet_id": "", "route_table_ids": [], "client_cidrs": []}


def own_network(**changes: Any) -> dict[str, Any]:
    """Return valid variables for a dedicated VPC, with these changes."""
    network = {
        "zone": "eu-west-1a",
        "cidr": "10.7.0.0/16",
        "public_cidr": "10.7.1.0/24",
        "private_cidrs": ["10.7.2.0/24", "10.7.3.0/24"],
    }
    return {"subnet_id": "", "route_table_ids": [], "eni_ip": "10.7.1.100", "network": {**network, **changes}}


CASES: dict[str, tuple[dict[str, Any], str]] = {
    "one host": ({"hosts": [{"name": "a"}]}, "exactly two hosts with different names"),
    "three hosts": ({"hosts": [{"name": name} for name in "abc"]}, "not 3: a, b, c."),
    "three hosts for one interface": (
        {"hosts": [{"name": name} for name in "abc"]},
        "For more hosts, give each its clients' route_table_ids.",
    ),
    "nine hosts": ({**OF_SERVICES, "hosts": MANY}, "provision_hosts must hold from two to 8 hosts"),
    "a host for nobody": (
        {**OF_SERVICES, "hosts": [*HOMES, *({"name": name, "subnet_id": "subnet-c"} for name in "cd")]},
        "provision_hosts: d would have no clients. It has no route_table_ids, and neither has c, for which it"
        " is the standby.",
    ),
    "a host that leaves, before others": (
        {**OF_SERVICES, "hosts": [ABSENT, *MANY[:2]]},
        "provision_hosts: z can't be absent, as other hosts follow in the list. Only the last ones can leave.",
    ),
    "one of two leaves": ({**OF_SERVICES, "hosts": [MANY[0], ABSENT]}, "must hold from two to 8 hosts"),
    "one name twice": ({"hosts": [{"name": "a"}, {"name": "a"}]}, "exactly two hosts with different names"),
    "no subnet": ({"subnet_id": ""}, "provision_subnet_id is missing: set it to the id of a public subnet"),
    "no route table": ({"route_table_ids": []}, "provision_route_table_ids is missing: set it to the ids of the"),
    "spot instances that nobody brings back": (
        {"spot": True},
        "provision_spot is true, and provision_replace_hosts is false: an interrupted Spot Instance would not"
        " be replaced",
    ),
    "spot instances and fencing": (
        {"spot": True, "replace_hosts": True, "fencing": "aws"},
        "provision_spot is true, and cluster_fencing is aws: an interrupted Spot Instance would not be replaced",
    ),
    "a subnet in two ways": (
        {"subnet_tags": {"Name": "public"}},
        "provision_subnet_id and provision_subnet_tags are mutually exclusive: remove one.",
    ),
    "zones without clients": (
        {"route_table_ids": [], "hosts": [{"name": name, "subnet_id": f"subnet-{name}"} for name in "ab"]},
        "For a host per zone, give each of provision_hosts its route_table_ids instead.",
    ),
    "a network too many": (
        {"network": own_network()["network"]},
        "provision_network describes a new VPC, and provision_subnet_id and provision_route_table_ids an existing one.",
    ),
    "a route table as the subnet": (
        {"subnet_id": "rtb-0123456789abcdef0"},
        "provision_subnet_id is rtb-0123456789abcdef0: that is a route table, not a subnet.",
    ),
    "a subnet as a host's route table": (
        {**OF_SERVICES, "hosts": [HOMES[0], {**HOMES[1], "route_table_ids": ["subnet-01234567"]}]},
        "provision_hosts: route_table_ids of b is subnet-01234567: that is a subnet, not a route table.",
    ),
    "a route table as a host's subnet": (
        {**OF_SERVICES, "hosts": [HOMES[0], {**HOMES[1], "subnet_id": "rtb-01234567"}]},
        "provision_hosts: subnet_id of b is rtb-01234567: that is a route table, not a subnet.",
    ),
    "a subnet as the second route table": ({"route_table_ids": ["rtb-a", "subnet-01234567"]}, "that is a subnet, not"),
    "a name as an id": (
        {"vpc_id": "main"},
        "provision_vpc_id is main, which is not the ID of a VPC. Expected an ID like vpc-0123456789abcdef0. To"
        " find it by its"
        " name, set provision_vpc_tags to {Name: main}.",
    ),
    "a name in capitals": ({"name": "My NAT"}, "provision_name is My NAT: it must begin with a letter"),
    "a name that begins with a digit": ({"name": "2nd"}, "provision_name is 2nd: it must begin with a letter"),
    "no name": ({"name": ""}, "provision_name is missing"),
    "half a network": (
        {**own_network(), "network": {"zone": "eu-west-1a", "cidr": "10.0.0.0/16"}},
        "provision_network lacks private_cidrs, public_cidr.",
    ),
    "a public subnet outside of the VPC": (
        own_network(public_cidr="10.8.1.0/24"),
        "provision_network: the subnet 10.8.1.0/24 is outside of 10.7.0.0/16: use a range within 10.7.0.0/16.",
    ),
    "a subnet that is too small": (
        own_network(private_cidrs=["10.7.2.0/29"]),
        "provision_network: 10.7.2.0/29: a VPC and its subnets must have a prefix length from /16 to /28.",
    ),
    "a private subnet outside of the VPC": (
        own_network(private_cidrs=["10.7.2.0/24", "10.0.2.0/24"]),
        "provision_network: the subnet 10.0.2.0/24 is outside of 10.7.0.0/16",
    ),
    "a private subnet in the public one": (
        own_network(private_cidrs=["10.7.1.128/25"]),
        "provision_network: the subnet 10.7.1.128/25 overlaps 10.7.1.0/24: use CIDRs that do not overlap.",
    ),
    "private subnets that overlap": (
        own_network(private_cidrs=["10.7.2.0/24", "10.7.2.0/23"]),
        "provision_network: the subnet 10.7.2.0/23 overlaps 10.7.2.0/24",
    ),
    "no CIDR": ({"client_cidrs": ["10.0.2.0"]}, "10.0.2.0 is not a CIDR: it has no prefix length"),
    "no CIDR to monitor from": (
        {"monitoring_cidrs": ["10.0.9.0"]},
        "provision_monitoring_cidrs: 10.0.9.0 is not a CIDR",
    ),
    "host bits": ({"admin_cidrs": ["192.0.2.50/24"]}, "the network is 192.0.2.0/24."),
    "addresses after none": (
        {"eni_ip": "", "eni_ip_count": 2},
        "provision_eni_ip_count is 2: set provision_eni_ip to the first of these addresses.",
    ),
    "no address": ({"eni_ip": "10.0.1.256"}, "provision_eni_ip: 10.0.1.256 is not an IPv4 address."),
    "a host without a subnet": (
        {**OF_SERVICES, "hosts": [HOMES[0], {"name": "b", "route_table_ids": ["rtb-b"]}]},
        "provision_hosts: b has no subnet_id",
    ),
    "hosts without a subnet": (
        {**OF_SERVICES, "hosts": [{**host, "subnet_id": ""} for host in HOMES]},
        "provision_hosts: a and b have no subnet_id",
    ),
    "a host's second client": (
        {**OF_SERVICES, "hosts": [HOMES[0], {**HOMES[1], "client_cidrs": ["10.0.2.0/24", "10.0.3.0"]}]},
        "provision_hosts, client_cidrs: 10.0.3.0 is not a CIDR",
    ),
    "tags that AWS refuses": ({"tags": {"a!": "", "b!": ""}}, "provision_tags: a!, b!: AWS allows letters"),
    "one home for two": (
        {**OF_SERVICES, "hosts": [HOMES[0], {**HOMES[1], "route_table_ids": ["rtb-a"]}]},
        "provision_hosts: a route table is named twice in rtb-a, rtb-a. Assign each table to one host only.",
    ),
    "both kinds": ({**OF_SERVICES, "eni_ip": "10.0.1.7"}, "provision_eni_ip is for a single-AZ cluster."),
}


def problems_of(wanted: Any) -> list[Problem]:
    """Return the problems in the converted variables of the role provision."""
    return everything.problems({"provision": wanted}, everything.Host("localhost", {}, ["provision"], wanted), [])
