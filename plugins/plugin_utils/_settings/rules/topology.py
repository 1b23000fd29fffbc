# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check that the variables of the role `provision` describe one cluster. No I/O. PRIVATE to the collection.

`wanted` holds all of them, converted and without the prefix.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence

from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.settings import (
    HostEntry,
    Settings,
    is_absent,
    replaces_hosts,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import (
    Kind,
    Problem,
    contradictory,
    malformed,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules.provision import TAG_VARIABLES

MAX_HOSTS = 8
HOST_NAME_PATTERN = re.compile("[a-z0-9][a-z0-9-]{0,19}")
# Variables for a single-AZ cluster, with either failover method. They are not allowed in a multi-AZ cluster.
SINGLE_AZ_VARIABLES = (
    "eni_ip",
    "subnet_id",
    "subnet_tags",
    "route_table_ids",
    "route_table_tags",
    "network",
    "client_cidrs",
)


def identity_problems(wanted: Settings) -> Iterator[Problem]:
    """Check that the cluster has a name and a place. Any part of the place suffices to find an existing cluster."""
    if not wanted.get("name"):
        yield malformed("provision_name", "provision_name is missing: give the cluster a name, such as nat.")
    if wanted.get("network") or any(host.get("route_table_ids") for host in wanted["hosts"]):
        return
    has_place = any(wanted.get(key) for key in ("subnet_id", "subnet_tags", "eni_ip"))
    yield from _check_required(wanted, Kind.UNUSABLE if has_place else Kind.MALFORMED)


def contradictions(wanted: Settings) -> Iterator[Problem]:
    homes = [host for host in wanted["hosts"] if host.get("route_table_ids")]
    for text in _check_hosts(wanted["hosts"], MAX_HOSTS if homes else 2):
        yield contradictory(["provision_hosts"], text)
    yield from _check_counts(wanted, homes)
    yield from _check_failover(wanted, homes)
    if homes:
        yield from (contradictory(["provision_hosts"], text) for text in _check_per_zone(wanted, homes))
        yield from _check_single_az_variables(wanted)
    else:
        yield from _check_placement(wanted)
    yield from _check_spot(wanted)


def conflicts_between_clusters(clusters: Mapping[str, Settings]) -> list[Problem]:
    """Return errors for names and route tables used by several clusters, whose keys are their inventory names."""
    found = []
    for key in ("name", "route_table_ids", "route_table_tags"):
        values = [cluster[key] for cluster in clusters.values() if cluster.get(key)]
        each = [one for value in values for one in (value if isinstance(value, list) else [value])]
        twice = [str(one) for place, one in enumerate(each) if each.index(one) == place and each.count(one) > 1]
        if twice:
            found.append(
                contradictory(
                    [f"provision_{key}"],
                    f"provision_{key} is the same for several of {', '.join(clusters)}: {', '.join(twice)}. Each"
                    " cluster needs its own.",
                )
            )
    return found


def _check_hosts(hosts: Sequence[HostEntry], limit: int) -> Iterator[str]:
    names, absent = [host["name"] for host in hosts], [host["name"] for host in hosts if is_absent(host)]
    if names[len(names) - len(absent) :] != absent:
        yield (
            f"provision_hosts: {' and '.join(absent)} can't be absent, as other hosts follow in the list."
            " Only the last ones can leave."
        )
    present = len(names) - len(absent)
    if not 2 <= present <= limit or len({*names}) != len(names) or not all(map(HOST_NAME_PATTERN.fullmatch, names)):
        count = "exactly two hosts" if limit == 2 else f"from two to {limit} hosts"
        yield (
            f"provision_hosts must hold {count} with different names of lower-case letters, digits and dashes,"
            f" not {present}{': ' if names else ''}{', '.join(names)}."
            + (" For more hosts, give each its clients' route_table_ids." if limit == 2 < len(names) else "")
        )


def _check_failover(wanted: Settings, homes: Sequence[HostEntry]) -> Iterator[Problem]:
    """Yield errors for variables that the chosen failover method does not support."""
    if homes and wanted.get("failover") == "floating_eni":
        yield contradictory(
            ("provision_failover", "provision_hosts"),
            "provision_failover is floating_eni, but hosts with their own route_table_ids fail over by moving Elastic"
            " IPs. Remove provision_failover, or remove route_table_ids from provision_hosts.",
        )
    if homes or wanted.get("failover") != "elastic_ip":
        return
    conflicts = {}  # by variable: its value, and what such a cluster has instead
    if wanted.get("eni_ip"):
        conflicts["provision_eni_ip"] = (f"is {wanted['eni_ip']}", "no fixed private address. Remove it")
    if wanted["eni_ip_count"] > 1:
        conflicts["provision_eni_ip_count"] = (f"is {wanted['eni_ip_count']}", "one egress IP. Remove it")
    if len(wanted["elastic_ips"]) > 1:
        conflicts["provision_elastic_ips"] = (f"names {', '.join(wanted['elastic_ips'])}", "one egress IP. Keep one")
    for variable, (value, limit) in conflicts.items():
        yield contradictory(
            (variable, "provision_failover"),
            f"{variable} {value}, but a cluster with provision_failover=elastic_ip has {limit}, or set"
            " provision_failover to floating_eni.",
        )


def _check_per_zone(wanted: Settings, homes: Sequence[HostEntry]) -> Iterator[str]:
    """Yield the errors specific to the per-zone topology."""
    hosts = [host for host in wanted["hosts"] if not is_absent(host)]
    without = [host["name"] for host in hosts if not host.get("subnet_id")]
    if without:
        yield (
            f"provision_hosts: {' and '.join(without)} {'has' if len(without) == 1 else 'have'} no subnet_id. A"
            " cluster whose hosts have route_table_ids needs one for each."
        )
    also_served = hosts[:2] if any(map(is_absent, homes)) else []
    for before, host in zip([hosts[-1], *hosts], hosts):
        if len(hosts) > 2 and host not in homes and before not in homes and host not in also_served:
            yield (
                f"provision_hosts: {host['name']} would have no clients. It has no route_table_ids, and neither has"
                f" {before['name']}, for which it is the standby."
            )
    tables = [table for home in homes for table in home["route_table_ids"]]
    if max(Counter(tables).values()) > 1:
        named = ", ".join(tables)
        yield f"provision_hosts: a route table is named twice in {named}. Assign each table to one host only."


def _check_single_az_variables(wanted: Settings) -> Iterator[Problem]:
    others = [f"provision_{name}" for name in SINGLE_AZ_VARIABLES if wanted.get(name)]
    if others:
        yield contradictory(
            (*others, "provision_hosts"),
            f"{' and '.join(others)} {'is' if len(others) == 1 else 'are'} for a single-AZ cluster. Leave"
            " this out, or remove route_table_ids from provision_hosts.",
        )


def _check_required(wanted: Settings, kind: Kind) -> Iterator[Problem]:
    """Yield errors if the subnet or the route tables are missing. A cluster in an existing VPC needs both."""
    if not (wanted.get("subnet_id") or wanted.get("subnet_tags")):
        yield Problem(
            kind,
            ("provision_subnet_id", "provision_network"),
            "provision_subnet_id is missing: set it to the id of a public subnet, for the hosts. For a new VPC, set"
            " provision_network instead.",
        )
    if not (wanted.get("route_table_ids") or wanted.get("route_table_tags")):
        has_places = any(host.get("subnet_id") for host in wanted["hosts"])
        text = "provision_route_table_ids is missing: set it to the ids of the clients' route tables."
        if has_places:
            text += " For a host per zone, give each of provision_hosts its route_table_ids instead."
        yield Problem(kind, ("provision_route_table_ids",), text)


def _check_placement(wanted: Settings) -> Iterator[Problem]:
    """Yield errors if the location of a single-AZ cluster is specified twice."""
    pairs = {
        key: [f"provision_{each}" for each in (key, tags) if wanted.get(each)] for key, tags in TAG_VARIABLES.items()
    }
    named = [name for names in pairs.values() for name in names]
    if not wanted["network"]:
        for both in (names for names in pairs.values() if len(names) > 1):
            yield contradictory(both, f"{' and '.join(both)} are mutually exclusive: remove one.")
    elif named:
        yield contradictory(
            ("provision_network", *named),
            f"provision_network describes a new VPC, and {' and '.join(named)} an existing one. Leave one of the two"
            " out.",
        )


def _check_counts(wanted: Settings, homes: Sequence[HostEntry]) -> Iterator[Problem]:
    """Yield errors if the numbers of private IPs and Elastic IPs do not fit the other variables."""
    if wanted.get("failover") == "elastic_ip" and not homes:
        return  # _check_failover has stricter limits
    count = wanted["eni_ip_count"]
    if count > 1 and not wanted.get("eni_ip") and not homes:
        yield contradictory(
            ("provision_eni_ip_count", "provision_eni_ip"),
            f"provision_eni_ip_count is {count}: set provision_eni_ip to the first of these addresses.",
        )
    limit = len(homes) or max(count, 1)
    if len(wanted["elastic_ips"]) > limit:
        each = "host with route_table_ids (provision_hosts)" if homes else "private address (provision_eni_ip_count)"
        named = len(wanted["elastic_ips"])
        yield contradictory(
            ("provision_elastic_ips", "provision_hosts" if homes else "provision_eni_ip_count"),
            f"provision_elastic_ips names {named}, and the cluster uses {limit}: one for each {each}.",
        )


def _check_spot(wanted: Settings) -> Iterator[Problem]:
    if wanted["spot"] and not replaces_hosts(wanted):
        why = "cluster_fencing is aws" if wanted["replace_hosts"] else "provision_replace_hosts is false"
        yield contradictory(
            ("provision_spot", "cluster_fencing" if wanted["replace_hosts"] else "provision_replace_hosts"),
            f"provision_spot is true, and {why}: an interrupted Spot Instance would not be replaced. Remove one of the"
            " two settings.",
        )
