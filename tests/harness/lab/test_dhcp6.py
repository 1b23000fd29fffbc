# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the VPC's DHCPv6 replies against the formats of RFC 8415. tests/e2e/ansible/test_nat64.py has a real client."""

from __future__ import annotations

import pytest

from lab.vpc import dhcp6

CLIENT = "abcdef 0001 0002 1234"  # the transaction ID and the client's DUID
REQUEST = f"{CLIENT} 0003 000c 00000009 00000000 00000000"
LEASE = f"""
    {CLIENT} 0002 000a {dhcp6.DUID.hex()}
    0003 0028 00000009 00000046 00000070
    0005 0018 20010db8000000000000000000000007 0000008c 000001c2
"""
EXCHANGES = {
    "solicit": (f"01 {REQUEST}", f"02 {LEASE} 0007 0001 ff"),
    "rapid commit": (f"01 {REQUEST} 000e 0000", f"07 {LEASE} 000e 0000"),
    "request": (f"03 {REQUEST}", f"07 {LEASE}"),
    "renew": (f"05 {REQUEST}", f"07 {LEASE}"),
    "release": (f"08 {REQUEST}", ""),
    "no address wanted": (f"01 {CLIENT}", ""),
    "empty": ("", ""),
}


@pytest.mark.parametrize("name", EXCHANGES)
def test_replies(name: str) -> None:
    message, reply = map(bytes.fromhex, EXCHANGES[name])
    assert dhcp6.answer(message, "2001:db8::7") == (reply or None)
