# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build and parse the endpoint URLs of AWS services, for the API clients and the connectivity checks."""

from __future__ import annotations

import socket

FALLBACK_URL = "https://checkip.amazonaws.com"  # a public server to test with if the EC2 endpoint is unsuitable
# Region prefix and DNS suffix of the AWS partitions that do not use amazonaws.com, as listed in botocore.
DNS_SUFFIXES = (
    ("cn-", "amazonaws.com.cn"),
    ("eusc-", "amazonaws.eu"),
    ("us-iso-", "c2s.ic.gov"),
    ("us-isob-", "sc2s.sgov.gov"),
    ("us-isof-", "csp.hci.ic.gov"),
    ("eu-isoe-", "cloud.adc-e.uk"),
)
# The first and last address of each private (RFC 1918) and shared (RFC 6598) range.
PRIVATE_RANGES = tuple((socket.inet_aton(first), socket.inet_aton(last)) for first, last in (
    ("10.0.0.0", "10.255.255.255"), ("100.64.0.0", "100.127.255.255"),
    ("172.16.0.0", "172.31.255.255"), ("192.168.0.0", "192.168.255.255"),
))  # fmt: skip


def aws_endpoint(service: str, region: str) -> str:
    """Return the URL of a service's regional endpoint."""
    suffix = next((suffix for prefix, suffix in DNS_SUFFIXES if region.startswith(prefix)), "amazonaws.com")
    return f"https://{service}.{region}.{suffix}"


def ec2_endpoint(url: str | None, region: str) -> str:
    """Return `url` if it is set, otherwise the regional EC2 endpoint."""
    return url or aws_endpoint("ec2", region)


def address_of(url: str) -> tuple[str, int]:
    """Return the host name and port of a URL."""
    scheme, _unused, rest = url.partition("://")
    name, _unused, port = rest.partition("/")[0].partition(":")
    return name, int(port) if port else 443 if scheme == "https" else 80


def is_vpc_address(address: str) -> bool:
    """Return whether `address` is a private IPv4 address, such as that of a VPC endpoint.

    A connection to such an address does not prove that the node has internet access.
    """
    return ":" not in address and any(first <= socket.inet_aton(address) <= last for first, last in PRIVATE_RANGES)
