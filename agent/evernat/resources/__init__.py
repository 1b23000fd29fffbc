# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The OCF resource agents with which Pacemaker starts, stops and monitors NAT on a node.

The unit of failover is called a service: an egress IP and its routes. `eni/` moves it as a floating ENI within one
Availability Zone, and `eip/` as an Elastic IP, also across zones. Both agents share the modules at this level.
"""
