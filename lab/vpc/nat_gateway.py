# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Generate the namespace configuration that emulates a managed NAT gateway. No I/O.

As AWS documents, an unknown connection, for example after 350 idle seconds, gets an RST. Unsolicited inbound traffic,
including pings, is dropped. The gateway translates TCP, UDP and ICMP, and uses ports 1024 to 65535.
"""

from __future__ import annotations

IDLE_SECONDS = 350

SWITCHES = {
    "ipv4/ip_forward": 1,
    "ipv4/conf/all/send_redirects": 0,
    "ipv4/conf/default/send_redirects": 0,  # before the link comes, whose own value counts too
}

# These exist only once a ruleset has asked for connection tracking.
TRACKING_SWITCHES = {
    "netfilter/nf_conntrack_tcp_loose": 0,  # the middle of a connection opens none
    "netfilter/nf_conntrack_tcp_be_liberal": 1,
    "netfilter/nf_conntrack_tcp_timeout_established": IDLE_SECONDS,
    "netfilter/nf_conntrack_udp_timeout": IDLE_SECONDS,
    "netfilter/nf_conntrack_udp_timeout_stream": IDLE_SECONDS,
}


def ruleset(address: str) -> str:
    """For nft -f. `address`: the gateway's private one, which the internet gateway exchanges for its Elastic IP."""
    return f"""\
table ip gateway {{
  chain crossing {{
    type filter hook forward priority filter; policy drop;
    ct state established,related accept
    ct state new meta l4proto {{ tcp, udp, icmp }} accept
    meta l4proto tcp reject with tcp reset
  }}
  chain unasked {{
    type filter hook input priority filter; policy drop;
  }}
  chain translation {{
    type nat hook postrouting priority srcnat; policy accept;
    meta l4proto {{ tcp, udp }} snat to {address}:1024-65535 fully-random
    snat to {address}
  }}
}}
"""
