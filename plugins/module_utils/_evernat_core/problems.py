# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The table of the problems that `evernat status` reports, and what each means for the other commands.

Metrics, alerts and docs/reference/problems.md use the same names. No I/O. PRIVATE to the collection.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import NamedTuple

from . import fix_phrases as phrases

# Severities. A cluster that works but cannot fail over has a warning, because its clients are unaffected.
CRITICAL = "critical"
WARNING = "warning"
INFO = "info"  # needs no action, and triggers no alert

# The operations that a problem can block. The first four also need a target that Pacemaker would fail over to.
MOVE = "move"  # `evernat move` to the node that has the problem
DRAIN = "drain"  # `evernat move --from` its peer
ENI_MOVE = "eni-move"  # either of them with a floating ENI, whose failed start is downtime
ROLLOUT = "rollout"  # Terraform's rollout relying on that node
MEASURE = "measure"  # `evernat measure`
VERIFY = "verify"  # the playbook `verify`, and so the playbooks `switchover` and `upgrade`, which begin with it
WINDOW = "window"  # a node's turn in the maintenance window
NEED_HEALTH = (MEASURE, VERIFY, WINDOW)

READY, NOT_READY = True, False
TRANSIENT, LASTING = True, False


class Kind(NamedTuple):
    """A row of the table. No column has a default, so a new kind must decide each.

    is_ready: whether a node with the problem can count as a ready standby. Pacemaker's scheduler must agree.
    is_transient: whether it may clear within moments, as after a boot or a failover.
    fix: for a cluster of the playbook `site`; agent/evernat/health/fixes.py has the variants for the other tools. It
        must never break connections or NAT, and the problem must not block it. {host} is the node's name, {ports} the
        replication ports, {port} the word "port" or "ports", and {key} a hint about Corosync's key. The other
        placeholders are attributes of the agent's class `Service`.
    """

    severity: str
    is_ready: bool
    is_transient: bool
    blocks: Collection[str]
    fix: str


# fmt: off
KINDS = {
    # --- clients have no NAT
    "unserved": Kind(
        CRITICAL, READY, TRANSIENT, NEED_HEALTH,
        "run crm_mon -1rf to see what Pacemaker waits for",
    ),
    "broken": Kind(
        CRITICAL, NOT_READY, LASTING, (*NEED_HEALTH, ROLLOUT),
        "run evernat-router apply to restore firewall rules and sysctl settings;"
        " journalctl -t '{agent}({resource})' shows what was tried",
    ),
    "not-forwarding": Kind(
        CRITICAL, NOT_READY, LASTING, (*NEED_HEALTH, ROLLOUT),
        "run evernat trace on that node to find what drops client packets",
    ),
    "cut-off": Kind(
        CRITICAL, READY, LASTING, NEED_HEALTH,
        f"{phrases.SITE_DEPLOY}, which corrects the change in AWS",
    ),
    "egress-down": Kind(CRITICAL, NOT_READY, LASTING, (*NEED_HEALTH, ROLLOUT), phrases.RESTART_EGRESS),
    "nat64-down": Kind(CRITICAL, READY, LASTING, NEED_HEALTH, phrases.RESTORE_NAT64),
    "no-quorum": Kind(
        CRITICAL, READY, LASTING, NEED_HEALTH,
        "run evernat status on the other node; if it is not active, stop it in EC2, and this node takes over{key}",
    ),

    # --- Pacemaker and the watcher
    "no-cluster": Kind(
        WARNING, NOT_READY, LASTING, (*NEED_HEALTH, ROLLOUT),
        "run systemctl start pacemaker; if it fails, see journalctl -u corosync -u pacemaker",
    ),
    "host-lost": Kind(
        WARNING, NOT_READY, LASTING, NEED_HEALTH,
        f"start {{host}} if EC2 shows it as stopped; if it is running, {phrases.ALLOW_PEER_TRAFFIC}{{key}}",
    ),
    "host-standby": Kind(
        WARNING, NOT_READY, LASTING, NEED_HEALTH,
        "once the work on it is done, run crm_standby --node {host} --delete",
    ),
    "maintenance": Kind(
        WARNING, NOT_READY, LASTING, NEED_HEALTH,
        "once the work is done, run crm_attribute --type crm_config --name maintenance-mode --delete",
    ),
    "by-hand": Kind(
        WARNING, READY, LASTING, (*NEED_HEALTH, MOVE, DRAIN),
        "run crm_resource --resource {resource} --clear",
    ),
    "unready": Kind(
        WARNING, NOT_READY, TRANSIENT, NEED_HEALTH,
        "run crm_simulate --live-check --show-scores; -INFINITY for {resource} keeps it off a node",
    ),
    "failed": Kind(
        WARNING, READY, LASTING, (*NEED_HEALTH, ENI_MOVE),
        "fix the reason; Pacemaker clears the failure after a minute",
    ),
    "watcher": Kind(
        WARNING, NOT_READY, TRANSIENT, (*NEED_HEALTH, ROLLOUT),
        "run crm_resource --resource {watcher}-clone {forget}, then see journalctl -t 'watch({watcher})'",
    ),
    "unprepared": Kind(
        WARNING, NOT_READY, LASTING, (*NEED_HEALTH, ROLLOUT),
        "run evernat-router apply; journalctl -t 'watch({watcher})' shows what was tried",
    ),
    "unguarded": Kind(
        WARNING, READY, TRANSIENT, NEED_HEALTH,
        "allow ICMP echo requests between the nodes' primary addresses and the NAT addresses (security groups, INPUT)",
    ),
    "cut": Kind(
        WARNING, READY, TRANSIENT, NEED_HEALTH,
        "allow UDP ports 5405 and 4789 between the two nodes: check network ACLs, security groups and route tables",
    ),

    # --- connections and capacity
    "replication": Kind(
        WARNING, READY, TRANSIENT, (*NEED_HEALTH, ROLLOUT),
        "allow UDP {port} {ports} between the nodes, and run systemctl start conntrackd on both, which is safe",
    ),
    "crowded": Kind(
        WARNING, READY, LASTING, (MEASURE, VERIFY),
        "raise nf_conntrack_max in router_conntrack; evernat top --by connections lists the clients",
    ),
    "throttled": Kind(
        WARNING, READY, LASTING, (MEASURE,),
        f"set a larger provision_instance_type: see {phrases.SIZING_GUIDE}",
    ),

    # --- AWS and the path to the internet
    "drift": Kind(WARNING, READY, LASTING, NEED_HEALTH, f"{phrases.SITE_DEPLOY}, which corrects the change in AWS"),
    "bypass": Kind(
        WARNING, READY, LASTING, (MEASURE, WINDOW),
        f"once the cluster works, {phrases.SITE_DEPLOY} -e provision_end_bypass=true; {phrases.FINISH_BYPASS}",
    ),
    "cutover": Kind(
        WARNING, READY, LASTING, (MEASURE, WINDOW),
        f"if no deployment is running, {phrases.SITE_DEPLOY} with the options of the interrupted one",
    ),
    "ec2": Kind(
        WARNING, READY, LASTING, NEED_HEALTH,
        f"{phrases.SITE_VERIFY}: it names the missing IAM permission, or why EC2 does not respond",
    ),
    "rights": Kind(
        WARNING, READY, LASTING, (MEASURE,),
        f"{phrases.SITE_DEPLOY}; if you manage the IAM role yourself, add the permission to it",
    ),
    "metadata": Kind(
        WARNING, READY, LASTING, NEED_HEALTH,
        "check the instance's IAM role and metadata options, and rules that block 169.254.169.254",
    ),
    "clock": Kind(
        WARNING, READY, LASTING, (MEASURE, VERIFY),
        "point systemd-timesyncd or chrony at 169.254.169.123; EC2 rejects calls at 5 min of skew",
    ),
    "path": Kind(
        WARNING, NOT_READY, LASTING, NEED_HEALTH,
        "check the subnet's route to the internet gateway, its network ACL and the Elastic IP",
    ),
    "path-failed": Kind(
        WARNING, NOT_READY, LASTING, (MEASURE, WINDOW),
        "see journalctl -t 'watch({watcher})' on {host}; fix the cause and switch over to {host} manually,"
        " or replace that instance",
    ),
    "fencing": Kind(
        WARNING, READY, LASTING, NEED_HEALTH,
        f"{phrases.SITE_VERIFY}, which checks whether the nodes may fence each other",
    ),
    # What another node reports about itself. That node evaluates the actual kind.
    "elsewhere": Kind(WARNING, READY, LASTING, (MEASURE, VERIFY), "run evernat status on that node"),

    # --- packages
    "updates": Kind(WARNING, READY, LASTING, (), f"{phrases.SITE_UPGRADE}, which installs them with one switchover"),
    "reboot": Kind(WARNING, READY, LASTING, (), f"{phrases.SITE_UPGRADE}, which reboots the nodes one at a time"),
    "patching": Kind(INFO, READY, LASTING, (MEASURE, VERIFY), "wait: this takes a few minutes for each node"),
    "patch-failed": Kind(
        WARNING, READY, LASTING, (),
        f"see journalctl -u evernat-patch on each node; fix the cause, and {phrases.PATCH_NOW}",
    ),
    "unpatched": Kind(
        WARNING, READY, LASTING, (),
        f"see systemctl status evernat-patch.timer on each node; fix the cause, and {phrases.PATCH_NOW}",
    ),
    "apt-source": Kind(
        WARNING, READY, LASTING, (),
        f"correct or remove that source in /etc/apt, and {phrases.PATCH_NOW}",
    ),
    "end-of-support": Kind(
        WARNING, READY, LASTING, (),
        "replace the instances with a newer release: see docs/operations.md#change-the-instance-type-or-image",
    ),

    # --- settings and optional features
    "alarms": Kind(
        WARNING, READY, LASTING, (),
        "let that node reach CloudWatch, and its IAM role call cloudwatch:PutMetricData",
    ),
    "session-manager": Kind(
        WARNING, READY, LASTING, (),
        "let that node download from S3; it retries every five minutes",
    ),
    "cloud-init": Kind(
        WARNING, READY, LASTING, (),
        f"{phrases.READ_CLOUD_INIT_LOG}; correct provision_user_data for new instances; {phrases.CLEAR_CLOUD_INIT}",
    ),
    "fast-path": Kind(WARNING, READY, LASTING, (MEASURE,), f"{phrases.SITE_UPGRADE} {phrases.RETRY_FAST_PATH}"),
    "repairs": Kind(
        WARNING, READY, LASTING, (MEASURE, VERIFY),
        "find the tool that changes firewall rules or sysctl settings; the log lists them (repaired=)",
    ),
    # For a node that is about to stop, a peer with outdated settings is better than none.
    "outdated": Kind(WARNING, READY, TRANSIENT, (*NEED_HEALTH, MOVE), phrases.SITE_DEPLOY),
    "no-nat": Kind(WARNING, READY, TRANSIENT, (VERIFY,), phrases.SITE_DEPLOY),
    "egress": Kind(WARNING, READY, LASTING, NEED_HEALTH, phrases.RESTART_EGRESS),
    "nat64": Kind(WARNING, READY, LASTING, NEED_HEALTH, phrases.RESTORE_NAT64),
    "events": Kind(WARNING, READY, LASTING, (), phrases.TEST_EVENTS),

    # --- Terraform's rollout
    "change-failed": Kind(
        WARNING, READY, LASTING, (),
        "fix the setting, then run terraform apply; journalctl -u evernat-apply on that instance has the output",
    ),
    "not-syncing": Kind(
        WARNING, READY, LASTING, (),
        "run journalctl -u evernat-apply on {host}, which shows why it cannot read the bucket",
    ),
}
# fmt: on


def blocks(kind: str, operation: str) -> bool:
    """Return whether a problem blocks an operation. A node with another release may report an unknown kind."""
    return operation in (KINDS[kind].blocks if kind in KINDS else NEED_HEALTH)
