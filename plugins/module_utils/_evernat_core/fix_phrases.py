# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The phrases that the fixes in problems.py share with their variants for each tool. PRIVATE to the collection."""

from __future__ import annotations

SITE_DEPLOY = "run ansible-playbook evernat.aws.site -e @pair.yml"
SITE_VERIFY = "run ansible-playbook evernat.aws.verify -e @pair.yml"
SITE_UPGRADE = "run ansible-playbook evernat.aws.upgrade -e @pair.yml"
RETRY_FAST_PATH = "-e cluster_boot=always: each node retries the fast path after its reboot"
FINISH_BYPASS = "then the playbook finish_bypass deletes the gateways that the bypass created"
PATCH_NOW = "run evernat patch --now"
TEST_EVENTS = "fix the receiver, its permissions or the settings, then run evernat events --test on that node"
RESTART_EGRESS = "run systemctl restart evernat-egress on that node; journalctl -u evernat-egress shows why it failed"
RESTORE_NAT64 = "run evernat-router apply on that node; journalctl -u evernat-nat64 shows why the translator failed"
SIZING_GUIDE = "docs/planning.md#instance-sizing"
# The traffic that security groups, network ACLs and local firewalls must allow between the nodes.
ALLOW_PEER_TRAFFIC = (
    "allow UDP 5405, {ports} and 4789 and ICMP echo between the nodes, and echo to the floating ENI's address"
)
READ_CLOUD_INIT_LOG = "see /var/log/cloud-init-output.log on {host}"
CLEAR_CLOUD_INIT = "complete the failed steps on {host}, then run rm /var/lib/cloud/instance/evernat-failed there"
