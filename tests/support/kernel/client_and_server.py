# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A client and a server connected through a VPC network."""

from __future__ import annotations

CLIENT, SERVER = "10.0.2.5", "192.0.2.10"
# For a shell, where the namespaces `client`, `vpc` and `server` are there. What comes from both goes by table 7.
LINKED = f"""
for each in client server; do
    ip link add ${{each}}s netns vpc type veth peer name eth0 netns $each
    ip -n vpc link set ${{each}}s up
    ip -n $each link set eth0 up
done
ip -n vpc address add 10.0.2.1/24 dev clients
ip -n vpc address add 192.0.2.1/24 dev servers
ip -n client address add {CLIENT}/24 dev eth0
ip -n client route add default via 10.0.2.1
ip -n server address add {SERVER}/24 dev eth0
ip -n server route add default via 192.0.2.1
ip netns exec vpc sysctl -qw net.ipv4.ip_forward=1
ip -n vpc rule add iif clients lookup 7
""".strip()
