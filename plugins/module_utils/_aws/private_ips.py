# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How an interface gets more private addresses. No I/O. This module util is PRIVATE to the collection."""

from __future__ import annotations

from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Answer, Plan, Refused, Step, query


def ensure_count(eni_id: str, count: int, check_mode: bool) -> Plan:
    """What the module nat_addresses does. Returns its result."""
    seen = _seen(eni_id, count)
    before = _addresses_in((yield seen._replace(until=None)))
    if not before:
        raise Refused(f"there is no network interface {eni_id} in this account and region")
    is_short = len(before) < count
    if not is_short or check_mode:
        return {"changed": is_short, "private_ips": before}
    yield assign("", eni_id, count, len(before))
    after = _addresses_in((yield seen))
    if len(after) < count:
        raise Refused(f"EC2 did not show {count} private addresses of {eni_id} in time, only {after}")
    return {"changed": True, "private_ips": after}


def assign(text: str, eni_id: str, count: int, there: int) -> Step:
    """Have EC2 choose addresses, until there are so many. there: how many it has."""
    more = {"NetworkInterfaceId": eni_id, "SecondaryPrivateIpAddressCount": count - there}
    return Step(text, "ec2", "assign_private_ip_addresses", more, unless=_seen(eni_id, count))


def _seen(eni_id: str, count: int) -> Step:
    asked = {"network-interface-id": eni_id}
    return query("describe_network_interfaces", asked, until=lambda answer: len(_addresses_in(answer)) >= count)


def _addresses_in(answer: Answer) -> list[str]:
    """The primary one first."""
    found = [each for interface in answer["NetworkInterfaces"] for each in interface["PrivateIpAddresses"]]
    return [str(each["PrivateIpAddress"]) for each in sorted(found, key=lambda each: not each["Primary"])]
