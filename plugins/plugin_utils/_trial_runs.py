# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Place the test clients of a failover trial and collect their measurements. No I/O. PRIVATE to the collection.

This implements the filters trial_places and trial_runs. A "trial" is a test that injects faults into a cluster.
A "run" is one test client's measurement of one fault. With Elastic IP failover, a client's `home` is the node that
normally carries its traffic. With a floating ENI, `home` is an empty string.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

JsonObject = Mapping[str, Any]
# Keys that Ansible adds to a loop result. They stay out of the report: `item` contains the client's private address.
ANSIBLE_KEYS = ("item", "ansible_loop_var", "invocation", "changed", "failed", "failed_when_result")


def places(
    subnets: Sequence[JsonObject],
    route_tables: Sequence[JsonObject],
    clients: Mapping[str, Sequence[str]],
    subnet_id: str,
) -> list[dict[str, str]]:
    """Choose a subnet for each home: the user's `subnet_id`, or the first subnet that uses the home's route tables.

    `clients` maps each home to the IDs of its route tables.
    """
    associated = {each.get("subnet_id") for table in route_tables for each in table["associations"]}
    # Subnets without an association use the VPC's main route table.
    unassociated = sorted(each["subnet_id"] for each in subnets if each["subnet_id"] not in associated)
    ipv6_only = {each["subnet_id"] for each in subnets if each.get("ipv6_native")}  # the test clients need IPv4
    placements = []
    for home, tables in clients.items():
        associations = [each for table in route_tables if table["id"] in tables for each in table["associations"]]
        candidates = sorted(each["subnet_id"] for each in associations if each.get("subnet_id"))
        candidates += unassociated if any(each.get("main") for each in associations) else []
        candidates = [each for each in candidates if each not in ipv6_only]
        user_choice = subnet_id if not home or subnet_id in candidates else ""
        placements.append({"home": home, "subnet_id": user_choice or next(iter(candidates), "")})
    return placements


def runs(
    places: Sequence[JsonObject], answers: Sequence[JsonObject], services: Sequence[JsonObject], fault: JsonObject
) -> list[dict[str, Any]]:
    """Return one record per client. Clients of the failed node come first, and only they have the failover phases.

    `answers` holds the clients' measurements, in the order of `places`. `services` describes the cluster's egress IPs.
    A client that has returned an error instead of a measurement gets no record.
    """
    affected: list[dict[str, Any]] = []
    unaffected: list[dict[str, Any]] = []
    for place, answer in zip(places, answers):
        if "outage_ms" not in answer:
            continue
        home = place["home"]
        is_other = home != fault["home"]
        run = {
            **{key: fault[key] for key in ("fault", "from", "to")},
            "phases": {} if is_other else fault["phases"],
            "traffic": {key: value for key, value in answer.items() if key not in ANSIBLE_KEYS},
        }
        if home:
            egress_ips = [service["public_ip"] for service in services if service["name"] == home]
            run |= {"home": home, "is_other": is_other, "elastic_ips": egress_ips}
        (unaffected if is_other else affected).append(run)
    return [*affected, *unaffected]
