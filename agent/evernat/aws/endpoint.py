# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where an AWS service's API is."""

from __future__ import annotations

import socket

# By a region's beginning, as botocore's partitions have them.
DNS_SUFFIXES = (
    ("cn-", "amazonaws.com.cn"),
    ("eusc-", "amazonaws.eu"),
    ("us-iso-", "c2s.ic.gov"),
    ("us-isob-", "sc2s.sgov.gov"),
    ("us-isof-", "csp.hci.ic.gov"),
    ("eu-isoe-", "cloud.adc-e.uk"),
)
INSIDE = tuple((socket.inet_aton(first), socket.inet_aton(last)) for first, last in (
    ("10.0.0.0", "10.255.255.255"), ("100.64.0.0", "100.127.255.255"),
    ("172.16.0.0", "172.31.255.255"), ("192.168.0.0", "192.168.255.255"),
))  # fmt: skip


def aws_endpoint(service: str, region: str) -> str:
    """URL of a service's own API in a region."""
    suffix = next((suffix for begin, suffix in DNS_SUFFIXES if region.startswith(begin)), "amazonaws.com")
    return f"https://{service}.{region}.{suffix}"


def ec2_endpoint(url: str | None, region: str) -> str:
    """URL of the EC2 API: the one that is given, or the region's own."""
    return url or aws_endpoint("ec2", region)


def address_of(url: str) -> tuple[str, int]:
    """Name and port of a server."""
    scheme, _unused, rest = url.partition("://")
    name, _unused, port = rest.partition("/")[0].partition(":")
    return name, int(port) if port else 443 if scheme == "https" else 80


def is_vpc_address(address: str) -> bool:
    """Whether it is an IPv4 address of a VPC, as an endpoint there has: it says nothing of the internet."""
    return ":" not in address and any(first <= socket.inet_aton(address) <= last for first, last in INSIDE)
