# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the ENI settings that a run would change, and compare them with EC2. No I/O. PRIVATE to the collection.

`router` and `cluster` are the variables of those roles, without their prefix. Either may be empty. Those of the
cluster may not be validated yet. A malformed one is left to that role's validation.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any, NamedTuple
from xml.etree import ElementTree

from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.agent_parameters import PARSERS

Settings = Mapping[str, Any]
Interface = Mapping[str, Any]  # an ENI as agent/evernat/resources/eni_lookup.py describes it

NAT_AGENTS = ("eni", "eip")
ENI_PARAMETERS = ("interface_id", "mac_address", "private_ip")


class Eni(NamedTuple):
    """An ENI with one of its addresses. The ID is empty for the role router, which has no such variable."""

    interface_id: str
    mac: str
    address: str

    def __str__(self) -> str:
        return f"{self.interface_id or 'an ENI'} with {self.mac} and {self.address}"

    def is_among(self, others: Collection[Eni]) -> bool:
        if self.interface_id:
            return self in others
        return any((each.mac, each.address) == (self.mac, self.address) for each in others)


class Wanted(NamedTuple):
    """An ENI as the settings describe it, and the names of those settings.

    is_primary: whether the address must be the ENI's primary one.
    """

    eni: Eni
    id_name: str
    mac_name: str
    address_name: str
    is_primary: bool = False


class Applied(NamedTuple):
    """The parameters of the NAT resources in Pacemaker's configuration (the CIB)."""

    enis: Sequence[Eni] = ()
    region: str = ""
    endpoint: str = ""


def parse(cib: bytes) -> Applied:
    """Parse a node's CIB. A missing or damaged one has no ENI."""
    try:
        resources = ElementTree.fromstring(cib).findall("configuration/resources//primitive[@provider='evernat']")
    except ElementTree.ParseError:
        return Applied()
    sets = [
        {pair.attrib["name"]: pair.get("value", "") for pair in attributes.iterfind("nvpair")}
        for resource in resources
        if resource.get("type") in NAT_AGENTS
        for attributes in resource.iterfind("instance_attributes")
    ]
    enis = [eni for each in sets if (eni := _eni_of(each))]
    common = next((each for each in sets if "region" in each), {})
    return Applied(enis, common.get("region", ""), common.get("endpoint", ""))


def changes(applied: Applied, router: Settings, cluster: Settings) -> list[Wanted]:
    """Return the ENIs that the CIB lacks. The router's are omitted where they repeat those of the cluster."""
    if not applied.enis:  # a first run, which has no NAT to take down
        return []
    known = [*applied.enis]
    found = []
    for wanted in (*_of_cluster(cluster), *_of_router(router)):
        if not wanted.eni.is_among(known):
            found.append(wanted)
            known.append(wanted.eni)
    return found


def _of_cluster(cluster: Settings) -> Iterator[Wanted]:
    services = _mappings(cluster.get("services"))
    for hosts in _mappings([service.get("hosts") for service in services]):
        for host, parameters in hosts.items():
            if isinstance(parameters, Mapping) and (eni := _eni_of(parameters)):
                yield Wanted(eni, f"{host}'s interface_id", f"{host}'s mac_address", f"{host}'s private address")
    floating = _eni_of(dict(zip(ENI_PARAMETERS, map(cluster.get, ("eni_id", "eni_mac", "eni_ip")))))
    if floating and not services:
        yield Wanted(floating, "cluster_eni_id", "cluster_eni_mac", "cluster_eni_ip", is_primary=True)


def _of_router(router: Settings) -> Iterator[Wanted]:
    if not router:
        return
    mac = _value("mac_address", router["eni_mac"])
    yield Wanted(Eni("", mac, router["eni_ip"]), "", "router_eni_mac", "router_eni_ip")
    for service in router.get("services", ()):
        yield Wanted(Eni("", mac, service["address"]), "", "router_eni_mac", "an address in router_services")


def _eni_of(parameters: Settings) -> Eni | None:
    values = [_value(name, parameters.get(name)) for name in ENI_PARAMETERS]
    return Eni(*values) if all(values) else None


def _value(parameter: str, given: Any) -> str:
    """Return a value as the agents read it, or '' if they would refuse it."""
    try:
        return str(PARSERS[parameter](given.strip())) if isinstance(given, str) else ""
    except ValueError:
        return ""


def _mappings(value: Any) -> list[Settings]:
    return [each for each in value if isinstance(each, Mapping)] if isinstance(value, list) else []


def request(found: Sequence[Wanted], applied: Applied, cluster: Settings) -> dict[str, Any]:
    """Return the input of eni_lookup.py. Without the cluster's variables, use the endpoint that the agents use."""
    filters = {
        "network-interface-id": sorted({each.eni.interface_id for each in found if each.eni.interface_id}),
        "mac-address": sorted({each.eni.mac for each in found if not each.eni.interface_id}),
    }
    region = _value("region", cluster.get("region"))
    return {
        "region": region or applied.region,
        "endpoint": _value("endpoint", cluster.get("endpoint")) if region else applied.endpoint,
        "filters": {name: values for name, values in filters.items() if values},
    }


def contradictions(found: Sequence[Wanted], interfaces: Sequence[Interface], region: str) -> list[str]:
    """Return a message for each setting that EC2's answer contradicts."""
    return list(dict.fromkeys(text for wanted in found for text in _contradictions(wanted, interfaces, region)))


def _contradictions(wanted: Wanted, interfaces: Sequence[Interface], region: str) -> Iterator[str]:
    eni = wanted.eni
    if eni.interface_id:
        key, name, value = "id", wanted.id_name, eni.interface_id
    else:
        key, name, value = "mac", wanted.mac_name, eni.mac
    actual = next((each for each in interfaces if each[key] == value), None)
    if actual is None:
        yield f"{name} is {value}, but EC2 has no such ENI in {region}."
        return
    if actual["mac"] != eni.mac:
        yield f"{wanted.mac_name} is {eni.mac}, but {actual['id']} has the MAC address {actual['mac']}."
    addresses = actual["addresses"][:1] if wanted.is_primary else actual["addresses"]
    if eni.address not in addresses:
        has = f"the primary address {addresses[0]}" if wanted.is_primary else f"only {', '.join(addresses)}"
        yield f"{wanted.address_name} is {eni.address}, but {actual['id']} has {has}."


def unanswered(found: Sequence[Wanted], error: str) -> str:
    return (
        f"The ENI settings would change to {'; '.join(str(each.eni) for each in found)}, and the node could not compare"
        f" them with EC2: {error.removesuffix('.')}. It needs access to the EC2 API and the permission"
        " ec2:DescribeNetworkInterfaces. A run with the previous ENI settings does not depend on this query."
    )


def refusal(problems: Sequence[str], applied: Applied) -> str:
    current = "; ".join(map(str, applied.enis))
    closing = f"No ENI setting was changed. The cluster uses {current}. Fix the cause, and run the playbook again."
    return "\n".join([*problems, closing])
