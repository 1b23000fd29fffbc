# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What is wrong with the description of a pair, as far as no account is needed to tell. PRIVATE to the collection.

No I/O. wanted: the variables of the role provision. Each problem is one sentence or two, and begins with the variable.
"""

from __future__ import annotations

import re
import unicodedata
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import OWNER_TAG
from ansible_collections.evernat.aws.plugins.plugin_utils import _ids
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.checks import open_ports
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model import spot
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.pair import is_absent
from ansible_collections.evernat.aws.plugins.plugin_utils._subnet_checks import address_problem, cidr_problem

Raw = Mapping[str, Any]
MAX_HOSTS = 8
PAIR_NAME = re.compile(r"(?!sg-)[a-z][a-z0-9-]{0,19}")
HOST_NAME = re.compile("[a-z0-9][a-z0-9-]{0,19}")
ONE_ADDRESS = re.compile(r"([0-9]{1,3}[.]){3}[1-9][0-9]{0,2}")
PARTS_OF_NETWORK = ("cidr", "private_cidrs", "public_cidr", "zone")
# Variables that hold ids, and the kind of each.
IDS = {"vpc_id": "vpc", "subnet_id": "subnet", "route_table_ids": "rtb", "image_id": "ami"}
# What an existing VPC is described by, each with what may stand in its place.
OF_EXISTING = {"vpc_id": "vpc_tags", "subnet_id": "subnet_tags", "route_table_ids": "route_table_tags"}
OF_ONE_INTERFACE = (
    "eni_ip",
    "subnet_id",
    "subnet_tags",
    "route_table_ids",
    "route_table_tags",
    "network",
    "client_cidrs",
)
TAKEN_BY_AWS = {
    # It isn't shown, because it may be a private key.
    "public_key": (
        r"((ssh-rsa|ssh-ed25519) AAAA.*)?",
        "provision_public_key is no public key that EC2 takes (ssh-rsa or ssh-ed25519, on one line). It must be the key"
        " itself, not the name of its file.",
    ),
    "image_owner": (
        r"[0-9]{12}|self|amazon|aws-marketplace|aws-backup-vault",
        "provision_image_owner is {}: it must be the 12 digits of an account, in quotes, or self, amazon or"
        " aws-marketplace.",
    ),
    "permissions_boundary": (
        r"(arn:[a-z-]+:iam::([0-9]{12}|aws):policy/.+)?",
        "provision_permissions_boundary is {}: it must be the ARN of a policy.",
    ),
}
NO_PAIR_MESSAGE = (
    "No pair is described. Give the file that describes it with -e @pair.yml, or an inventory with the group"
    " evernat_pairs with -i. If Ansible could not read the inventory, there is a warning above."
)


def normalize(wanted: Raw) -> dict[str, Any]:
    """With ids, regions and addresses as AWS writes them. Not all variables need be there."""
    return {key: _cleaned(key, value) for key, value in wanted.items()}


def _cleaned(key: str, value: Any) -> Any:
    if key == "hosts":
        return [normalize(host) for host in value]
    if key == "region":
        return re.sub(r"[\s_]+", "-", value.strip()).lower()
    if key == "instance_type":
        return value.lower()
    if key == "other_instance_types":
        return [each.lower() for each in value]
    if key in ("admin_cidrs", "monitoring_cidrs"):  # one machine; an address that ends with 0 may be a network's
        return [f"{each}/32" if ONE_ADDRESS.fullmatch(each) else each for each in value]
    if key in (*IDS, "elastic_ips"):
        return [*map(_ids.normalize, value)] if isinstance(value, list) else _ids.normalize(value)
    return value


def problems(wanted: Raw, asks_controller: bool = False) -> list[str]:
    """asks_controller: who may log in will be found out, so it need not be said."""
    found = [*identity_problems(wanted), *value_problems(wanted), *open_ports.problems(wanted)]
    if not (wanted["network"] or any(host.get("route_table_ids") for host in wanted["hosts"])):
        found += _missing(wanted)
    if not wanted["admin_cidrs"] and not asks_controller:
        found.append(
            "provision_admin_cidrs is empty: nobody could configure the hosts. Name the networks from which ssh comes."
        )
    return list(dict.fromkeys([*found, *contradictions(wanted)]))


def identity_problems(wanted: Raw) -> list[str]:
    """Why no playbook could find the pair, or a place for it."""
    place = [wanted[key] for key in ("subnet_id", "subnet_tags", "network", "eni_ip") if key in wanted]
    has_place = any([*place, *(host.get("route_table_ids") for host in wanted["hosts"])])
    nameless = "provision_name is missing: give the pair a name, such as nat."
    return [*([] if wanted.get("name") else [nameless]), *([] if has_place else _missing(wanted))]


def value_problems(wanted: Raw) -> list[str]:
    """What each variable can't be, whatever the others are. Not all of them need be there."""
    found = [*_misplaced_ids(wanted), *_networks(wanted), *_addresses(wanted), *_refused_by_aws(wanted)]
    return [each for each in (*_name(wanted.get("name", "")), *found) if each]


def contradictions(wanted: Raw) -> list[str]:
    """What can't be meant together."""
    homes = [host for host in wanted["hosts"] if host.get("route_table_ids")]
    found = [*_hosts(wanted["hosts"], MAX_HOSTS if homes else 2), *_counts(wanted, homes)]
    return [*found, *(_services(wanted, homes) if homes else _place(wanted)), *spot.problems(wanted)]


def without_invalid(wanted: Raw, doubted: Collection[str]) -> dict[str, Any]:
    """The description without the `doubted` variables, so that AWS can be asked about the rest."""
    names = {each.partition(".")[0].partition("_")[2] for each in doubted}
    hosts = [host for host in wanted["hosts"] if not is_absent(host)]
    return {
        **{key: type(value)() if key in names else value for key, value in wanted.items()},
        "name": usable_name(wanted["name"]),
        "region": wanted["region"],
        "network": _judgeable_network(wanted) if "network" in names else wanted["network"],
        "hosts": wanted["hosts"] if hosts else [{"name": "a"}, {"name": "b"}],
        "eni_ip_count": max(1, wanted["eni_ip_count"]),
    }


def _judgeable_network(wanted: Raw) -> dict[str, Any]:
    """Of a new one, AWS knows the zone only."""
    is_existing = any(wanted[key] or wanted[tags] for key, tags in OF_EXISTING.items())
    zone = wanted["network"].get("zone")
    return {} if is_existing or not zone else {"zone": zone, "cidr": "", "public_cidr": "", "private_cidrs": []}


def usable_name(text: str) -> str:
    """The name of a pair that is nearest to a text: my-nat for My NAT."""
    letters = unicodedata.normalize("NFKD", text).encode("ascii", "ignore").decode().lower()
    name = re.sub(r"[^a-z0-9]+", "-", letters)
    return re.sub(r"^(sg-|[^a-z])+", "", name)[:20].strip("-") or "nat"


def conflicts_between_pairs(pairs: Mapping[str, Raw]) -> list[str]:
    """What several pairs of a run have in common: each would want it as its own. pairs: settings by inventory name."""
    found = []
    for key in ("name", "route_table_ids", "route_table_tags"):
        values = [pair[key] for pair in pairs.values() if pair.get(key)]
        each = [one for value in values for one in (value if isinstance(value, list) else [value])]
        twice = [str(one) for place, one in enumerate(each) if each.index(one) == place and each.count(one) > 1]
        if twice:
            found.append(
                f"provision_{key} is the same for several of {', '.join(pairs)}: {', '.join(twice)}."
                " Each pair needs its own."
            )
    return found


def _hosts(hosts: Sequence[Raw], most: int) -> Iterator[str]:
    names, absent = [host["name"] for host in hosts], [host["name"] for host in hosts if is_absent(host)]
    if names[len(names) - len(absent) :] != absent:
        yield (
            f"provision_hosts: {' and '.join(absent)} can't be absent, as other hosts follow in the list."
            " Only the last ones can leave."
        )
    present = len(names) - len(absent)
    if not 2 <= present <= most or len({*names}) != len(names) or not all(map(HOST_NAME.fullmatch, names)):
        count = "exactly two hosts" if most == 2 else f"from two to {most} hosts"
        yield (
            f"provision_hosts must hold {count} with different names of lower-case letters, digits and dashes,"
            f" not {present}{': ' if names else ''}{', '.join(names)}."
            + (" For more hosts, give each its clients' route_table_ids." if most == 2 < len(names) else "")
        )


def _services(wanted: Raw, homes: Sequence[Raw]) -> Iterator[str]:
    """Of a pair with a host per zone."""
    hosts = [host for host in wanted["hosts"] if not is_absent(host)]
    without = [host["name"] for host in hosts if not host.get("subnet_id")]
    if without:
        yield (
            f"provision_hosts: {' and '.join(without)} {'has' if len(without) == 1 else 'have'} no subnet_id."
            " A pair whose hosts have route_table_ids needs one for each."
        )
    also_served = hosts[:2] if any(map(is_absent, homes)) else []
    for before, host in zip([hosts[-1], *hosts], hosts):
        if len(hosts) > 2 and host not in homes and before not in homes and host not in also_served:
            yield (
                f"provision_hosts: {host['name']} would serve nobody. It has no route_table_ids, and neither has"
                f" {before['name']}, for which it stands in."
            )
    tables = [table for home in homes for table in home["route_table_ids"]]
    if max(Counter(tables).values()) > 1:
        named = ", ".join(tables)
        yield f"provision_hosts: a route table is named twice in {named}. Its clients can have one home only."
    others = [f"provision_{name}" for name in OF_ONE_INTERFACE if wanted[name]]
    if others:
        yield (
            f"{' and '.join(others)} {'is' if len(others) == 1 else 'are'} for a pair with a shared interface."
            " Leave this out, or take route_table_ids out of provision_hosts."
        )


def _name(name: str) -> Iterator[str]:
    if name and not PAIR_NAME.fullmatch(name):
        yield (
            f"provision_name is {name}: it must begin with a letter and have lower-case letters, digits and dashes, 20"
            f" at most{', and not begin with sg-' if name.startswith('sg-') else ''}. {usable_name(name)} would do."
        )


def _missing(wanted: Raw) -> Iterator[str]:
    """Of the two things without which there is no pair in an existing VPC."""
    if not (wanted.get("subnet_id") or wanted.get("subnet_tags")):
        yield (
            "provision_subnet_id is missing: set it to the id of a public subnet, for the hosts. For a new VPC, set"
            " provision_network instead."
        )
    if not (wanted.get("route_table_ids") or wanted.get("route_table_tags")):
        has_places = any(host.get("subnet_id") for host in wanted["hosts"])
        yield "provision_route_table_ids is missing: set it to the ids of the clients' route tables." + (
            " For a host per zone, give each of provision_hosts its route_table_ids instead." if has_places else ""
        )


def _place(wanted: Raw) -> Iterator[str]:
    """Of a pair with a shared interface."""
    pairs = {key: [f"provision_{each}" for each in (key, tags) if wanted[each]] for key, tags in OF_EXISTING.items()}
    named = [name for names in pairs.values() for name in names]
    if not wanted["network"]:
        yield from (f"{' and '.join(each)} say the same: leave one of them out." for each in pairs.values() if each[1:])
    elif named:
        yield (
            f"provision_network describes a new VPC, and {' and '.join(named)} an existing one. Leave one of the two"
            " out."
        )


def _misplaced_ids(wanted: Raw) -> Iterator[str]:
    """Ids of another kind than their variable's, and names in place of ids."""
    for key, kind in IDS.items():
        tags = OF_EXISTING.get(key)
        for text in _listed(wanted.get(key)):
            problem = _ids.problem(f"provision_{key}", text, kind)
            is_name = problem and tags and not re.fullmatch(_ids.ID, text)
            yield f"{problem} To find it by its name, set provision_{tags} to {{Name: {text}}}." if is_name else problem
    for host in wanted.get("hosts", []):
        for key in ("subnet_id", "route_table_ids"):
            name = f"provision_hosts: {key} of {host['name']}"
            yield from (_ids.problem(name, text, IDS[key]) for text in _listed(host.get(key)))


def _listed(value: Any) -> list[str]:
    return value if isinstance(value, list) else [value] if value else []


def _networks(wanted: Raw) -> Iterator[str]:
    network = wanted.get("network") or {}
    missing = sorted({*PARTS_OF_NETWORK} - network.keys())
    if network and missing:
        yield f"provision_network lacks {', '.join(missing)}."
    subnets = [network["public_cidr"], *network["private_cidrs"]] if network and not missing else []
    clients = wanted.get("client_cidrs") or []
    named = {
        "provision_client_cidrs": clients if clients != subnets[1:] else [],
        "provision_hosts, client_cidrs": [
            cidr for host in wanted.get("hosts", []) for cidr in host.get("client_cidrs") or []
        ],
        "provision_admin_cidrs": wanted.get("admin_cidrs") or [],
        "provision_monitoring_cidrs": wanted.get("monitoring_cidrs") or [],
        "provision_network": [network["cidr"], *subnets] if subnets else [],
    }
    misread = [f"{name}: {problem}" for name, cidrs in named.items() for problem in map(cidr_problem, cidrs) if problem]
    yield from misread
    if subnets and not any(each.startswith("provision_network") for each in misread):
        # Each must be apart from those before it.
        places = (cidr_problem(each, network["cidr"], subnets[:place]) for place, each in enumerate(subnets))
        yield from (f"provision_network: the subnet {problem}" for problem in places if problem)
        odd = [each for each in (network["cidr"], *subnets) if not 16 <= int(each.rpartition("/")[2]) <= 28]
        if odd:
            yield (
                f"provision_network: {', '.join(odd)}: a VPC and its subnets must have a prefix length from /16 to /28."
            )


def _addresses(wanted: Raw) -> Iterator[str]:
    first, count = wanted.get("eni_ip"), wanted.get("eni_ip_count", 1)
    if first and (problem := address_problem(first)):
        yield f"provision_eni_ip: {problem}"
    if count < 1:
        yield f"provision_eni_ip_count is {count}: the interface has one address at least."


def _counts(wanted: Raw, homes: Sequence[Raw]) -> Iterator[str]:
    """Of addresses, which must fit together."""
    count = wanted["eni_ip_count"]
    if count > 1 and not wanted.get("eni_ip") and not homes:
        yield f"provision_eni_ip_count is {count}: set provision_eni_ip to the first of these addresses."
    most = len(homes) or max(count, 1)
    if len(wanted["elastic_ips"]) > most:
        each = "host with route_table_ids (provision_hosts)" if homes else "private address (provision_eni_ip_count)"
        named = len(wanted["elastic_ips"])
        yield f"provision_elastic_ips names {named}, and the pair takes {most}: one for each {each}."


def _refused_by_aws(wanted: Raw) -> Iterator[str]:
    """What AWS would refuse later, some of it when the network is made."""
    for name, (pattern, sentence) in TAKEN_BY_AWS.items():
        if name in wanted and not re.fullmatch(pattern, wanted[name]):
            yield sentence.format(wanted[name])
    tags = wanted.get("tags") or {}
    odd = [*_odd(tags, r"(?!aws:)[\w\s.:/=+@-]{1,128}"), *_odd(tags.values(), r"[\w\s.:/=+@-]{0,256}")]
    if odd:
        yield (
            f"provision_tags: {', '.join(odd)}: AWS takes letters, digits, blanks and _.:/=+-@ in them, 128 characters"
            " in a key, 256 in a value, and no key that begins with aws:."
        )
    if OWNER_TAG in tags:
        yield f"provision_tags: {OWNER_TAG} is reserved for the Terraform module. Use another key."


def _odd(texts: Iterable[Any], pattern: str) -> list[str]:
    return [str(each) for each in texts if not re.fullmatch(pattern, str(each))]
