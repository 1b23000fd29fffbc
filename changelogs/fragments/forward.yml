# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - >-
    With a floating ENI and ``router_firewall: iptables``, your ``DROP`` and ``REJECT`` rules in ``FORWARD`` start to apply to the clients. Before you upgrade,
    review ``iptables -S`` on each instance, and ``ip6tables -S`` with NAT64. The upgrade is refused before any instance changes if the active node's rules
    would block ``evernat trace``. Remove or narrow the rule, or add the message's rule for the test client to your allow list.
  - The health check removes rules that you add to an ``evernat-*`` chain of iptables. Move them to ``FORWARD`` or to a chain of your own.
security_fixes:
  - >-
    With ``router_firewall: iptables``, client traffic skipped your rules in ``FORWARD``, also in ``ip6tables`` with NAT64. They now apply from the next health check.
    A ``DROP`` policy still blocks no client.
  - An ``ACCEPT`` rule in a chain of your own no longer lets other sources than the clients through the NAT, or lets clients reach link-local addresses.
minor_changes:
  - Adding iptables rules ahead of the cluster's, except NAT rules, no longer counts as a repair or fails a monitor. ``evernat-router check`` reports it as ``misplaced``.
  - >-
    ``evernat trace`` and ``evernat status`` name the chain that holds a blocking rule, such as ``DOCKER-USER``, instead of the chain that jumps to it.
  - >-
    ``evernat-router apply`` no longer hangs with iptables-legacy, and ``evernat-router check`` stays quick with hundreds of client networks.
