# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Normalize the variables of the role `provision`, and check each by itself. No I/O. PRIVATE to the collection.

`wanted` holds the converted variables without the prefix. topology.py checks how they fit together.
"""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import Any, Literal, cast

from ansible_collections.evernat.aws.plugins.module_utils._aws import resource_ids
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import OWNER_TAG
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.settings import Network, Settings, is_absent
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources import user_data_check
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import (
    Problem,
    labelled,
    malformed,
    unusable,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules import aws_limits
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.specs import RETIRED_SYSTEMS
from ansible_collections.evernat.aws.plugins.plugin_utils._subnet_checks import address_problem, cidr_problem

PAIR_NAME_PATTERN = re.compile(r"(?!sg-)[a-z][a-z0-9-]{0,19}")  # the cluster's name
HOST_ADDRESS_PATTERN = re.compile(r"([0-9]{1,3}[.]){3}[1-9][0-9]{0,2}")  # an IPv4 address that does not end in .0
NETWORK_KEYS = ("cidr", "private_cidrs", "public_cidr", "zone")  # required in provision_network
# Variables that hold resource IDs, and the prefix of each ID.
ID_PREFIXES = {"vpc_id": "vpc", "subnet_id": "subnet", "route_table_ids": "rtb", "image_id": "ami"}
# Variables that select existing resources by ID, and their alternatives that select by tags.
TAG_VARIABLES = {"vpc_id": "vpc_tags", "subnet_id": "subnet_tags", "route_table_ids": "route_table_tags"}
# For each variable, the pattern that AWS accepts and the error message.
AWS_FORMATS: dict[Literal["public_key", "image_owner", "permissions_boundary"], tuple[str, str]] = {
    # The message omits the value, which may be a private key.
    "public_key": (
        r"((ssh-rsa|ssh-ed25519) AAAA.*)?",
        "provision_public_key is not a public key that EC2 accepts (ssh-rsa or ssh-ed25519, on one line). It must be"
        " the key itself, not the name of its file.",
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


def normalize(wanted: Mapping[str, Any]) -> Settings:
    """Return the variables with IDs, regions and addresses in AWS's notation. `wanted` may be incomplete."""
    return cast(Settings, {key: _normalize_value(key, value) for key, value in wanted.items()})


def _normalize_value(key: str, value: Any) -> Any:
    if key == "hosts":
        return [normalize(host) for host in value]
    if key == "region":
        return re.sub(r"[\s_]+", "-", value.strip()).lower()
    if key == "public_key":
        return re.sub(r"[ \t]+", " ", value)
    if key == "instance_type":
        return value.lower()
    if key == "other_instance_types":
        return [each.lower() for each in value]
    if key in ("admin_cidrs", "monitoring_cidrs"):  # an address that ends in .0 may be a network, so it gets no /32
        return [f"{each}/32" if HOST_ADDRESS_PATTERN.fullmatch(each) else each for each in value]
    if key in (*ID_PREFIXES, "elastic_ips"):
        return [*map(resource_ids.normalize, value)] if isinstance(value, list) else resource_ids.normalize(value)
    return value


def problems(wanted: Settings) -> Iterator[Problem]:
    """Check the values that are invalid regardless of other variables. `wanted` may be incomplete."""
    yield from _check_name(wanted.get("name", ""))
    yield from _check_ids(wanted)
    yield from _check_networks(wanted)
    yield from _check_addresses(wanted)
    yield from _check_aws_formats(wanted)
    yield from _check_user_data(wanted)
    if wanted.get("system") in RETIRED_SYSTEMS:
        yield unusable(
            "provision_system",
            f"provision_system is {wanted['system']}, whose Pacemaker and Python are too old. Set it to debian-13. If"
            ' the cluster exists, build a new one, and move the clients: see "Change the topology" in'
            " docs/migration.md.",
        )


def without_invalid(wanted: Settings, invalid: Collection[str]) -> Settings:
    """Return the variables with the `invalid` ones reset, so that the rest can still be checked against AWS."""
    names = {key for key in wanted if f"provision_{key}" in invalid}
    hosts = [host for host in wanted["hosts"] if not is_absent(host)]
    count = wanted["eni_ip_count"]
    reset = {key: type(value)() if key in names else value for key, value in wanted.items()}
    return {
        **cast(Settings, reset),
        "name": usable_name(wanted["name"]),
        "region": wanted["region"],
        "network": _checkable_network(wanted) if "network" in names else wanted["network"],
        "hosts": wanted["hosts"] if hosts else [{"name": "a"}, {"name": "b"}],
        "eni_ip_count": count if 1 <= count <= aws_limits.MAX_ENI_IP_COUNT else 1,
    }


def _checkable_network(wanted: Settings) -> Network:
    """Reduce an invalid provision_network to its zone, the only part that can be checked against AWS."""
    is_existing = any(wanted.get(key) or wanted.get(tags) for key, tags in TAG_VARIABLES.items())
    zone = wanted["network"].get("zone")
    return {} if is_existing or not zone else {"zone": zone, "cidr": "", "public_cidr": "", "private_cidrs": []}


def usable_name(text: str) -> str:
    """Return the valid cluster name closest to a text, such as my-nat for "My NAT"."""
    letters = unicodedata.normalize("NFKD", text).encode("ascii", "ignore").decode().lower()
    name = re.sub(r"[^a-z0-9]+", "-", letters)
    return re.sub(r"^(sg-|[^a-z])+", "", name)[:20].strip("-") or "nat"


def _check_name(name: str) -> Iterator[Problem]:
    if name and not PAIR_NAME_PATTERN.fullmatch(name):
        yield malformed(
            "provision_name",
            f"provision_name is {name}: it must begin with a letter and have lower-case letters, digits and dashes, 20"
            f" at most{', and not begin with sg-' if name.startswith('sg-') else ''}. {usable_name(name)} would do.",
        )


def _check_ids(wanted: Settings) -> Iterator[Problem]:
    """Yield errors for IDs of the wrong resource type and for names given instead of IDs."""
    for key, kind in ID_PREFIXES.items():
        tags = TAG_VARIABLES.get(key)
        for text in _as_list(wanted.get(key)):
            problem = resource_ids.problem(f"provision_{key}", text, kind)
            if problem and tags and not re.fullmatch(resource_ids.ID, text):
                problem += f" To find it by its name, set provision_{tags} to {{Name: {text}}}."
            if problem:
                yield malformed(f"provision_{key}", problem)
    for host in wanted.get("hosts", []):
        for key in ("subnet_id", "route_table_ids"):
            name = f"provision_hosts: {key} of {host['name']}"
            messages = (resource_ids.problem(name, text, ID_PREFIXES[key]) for text in _as_list(host.get(key)))
            yield from (malformed("provision_hosts", text) for text in messages if text)


def _as_list(value: Any) -> list[str]:
    return value if isinstance(value, list) else [value] if value else []


def _check_networks(wanted: Settings) -> Iterator[Problem]:
    lists = {
        "provision_client_cidrs": wanted.get("client_cidrs") or [],
        "provision_shared_client_cidrs": wanted.get("shared_client_cidrs") or [],
        "provision_ignored_cidrs": [each for each in wanted.get("ignored_cidrs") or [] if not each.startswith("pl-")],
        "provision_admin_cidrs": wanted.get("admin_cidrs") or [],
        "provision_monitoring_cidrs": wanted.get("monitoring_cidrs") or [],
    }
    for variable, cidrs in lists.items():
        yield from labelled(variable, map(cidr_problem, cidrs))
    for host in wanted.get("hosts", []):
        for reason in filter(None, map(cidr_problem, host.get("client_cidrs") or [])):
            yield malformed("provision_hosts", f"provision_hosts, client_cidrs: {reason}")
    if wanted.get("network"):
        yield from _check_new_vpc(wanted["network"])


def _check_new_vpc(network: Network) -> list[Problem]:
    if absent := sorted({*NETWORK_KEYS} - network.keys()):
        return [malformed("provision_network", f"provision_network lacks {', '.join(absent)}.")]
    subnets = [network["public_cidr"], *network["private_cidrs"]]
    if invalid := labelled("provision_network", map(cidr_problem, (network["cidr"], *subnets))):
        return invalid
    # Each subnet must be inside the VPC and must not overlap an earlier one.
    places = (cidr_problem(each, network["cidr"], subnets[:place]) for place, each in enumerate(subnets))
    reasons = [f"the subnet {problem}" for problem in places if problem]
    if bad := [each for each in (network["cidr"], *subnets) if not 16 <= int(each.rpartition("/")[2]) <= 28]:
        reasons.append(f"{', '.join(bad)}: a VPC and its subnets must have a prefix length from /16 to /28.")
    return labelled("provision_network", reasons)


def _check_addresses(wanted: Settings) -> Iterator[Problem]:
    first, count = wanted.get("eni_ip"), wanted.get("eni_ip_count", 1)
    if first and (problem := address_problem(first)):
        yield malformed("provision_eni_ip", f"provision_eni_ip: {problem}")
    if count < 1:
        yield malformed(
            "provision_eni_ip_count", f"provision_eni_ip_count is {count}: the ENI needs at least one address."
        )


def _check_aws_formats(wanted: Settings) -> Iterator[Problem]:
    """Yield errors for values that AWS would reject later, in some cases after the VPC has been created."""
    for name, (pattern, message) in AWS_FORMATS.items():
        if name in wanted and not re.fullmatch(pattern, wanted[name]):
            yield malformed(f"provision_{name}", message.format(wanted[name]))
    tags = wanted.get("tags") or {}
    bad = [
        *_not_matching(tags, r"(?!aws:)[\w\s.:/=+@-]{1,128}"),
        *_not_matching(tags.values(), r"[\w\s.:/=+@-]{0,256}"),
    ]
    if bad:
        yield malformed(
            "provision_tags",
            f"provision_tags: {', '.join(bad)}: AWS allows letters, digits, spaces and _.:/=+-@ in them, 128"
            " characters in a key, 256 in a value, and no key that begins with aws:.",
        )
    if OWNER_TAG in tags:
        yield malformed(
            "provision_tags", f"provision_tags: {OWNER_TAG} is reserved for the Terraform module. Use another key."
        )


def _check_user_data(wanted: Settings) -> Iterator[Problem]:
    may_be_base64 = not wanted.get("nat64") and wanted.get("system") != "debian-12"
    if text := user_data_check.problem(wanted.get("user_data", ""), may_be_base64):
        yield unusable("provision_user_data", text)


def _not_matching(texts: Iterable[Any], pattern: str) -> list[str]:
    return [str(each) for each in texts if not re.fullmatch(pattern, str(each))]
