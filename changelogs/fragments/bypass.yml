# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - >-
    bypass - asks before clients go around a firewall endpoint, transit gateway or VPN through which the cluster sends, and stops without a terminal.
    To allow that in an unattended bypass, pass ``-e bypass_unfiltered=true``. If you already pass it for the egress filter, it accepts this too.
  - >-
    tools/bypass.sh - stops before any change if clients would go around an enforcing egress filter or a firewall. To accept that, set ``UNFILTERED=yes``
    beside ``CLUSTER`` and ``SUBNET``. Update the copies in your runbooks.
minor_changes:
  - >-
    bypass - prefers a gateway behind the cluster's firewall also if the cluster's own endpoint or ENI was deleted, or if routes for ``0.0.0.0/1`` and
    ``128.0.0.0/1`` lead to the firewall. A gateway behind a firewall endpoint is only the last resort of a cluster behind a transit gateway.
