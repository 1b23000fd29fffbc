# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The catalog of problems ("troubles"): each kind with its severity and default fix.

Alerts and docs/troubleshooting.md use the same names for the kinds.
"""

from __future__ import annotations

from evernat.health import fixes

TYPE_CHECKING = False
if TYPE_CHECKING:
    from evernat.pacemaker.names import Service


WARNING, CRITICAL = "warning", "critical"
INFO = "info"  # nobody is to be called for it: AWS is replacing a host
UNSERVED = "unserved"
ELSEWHERE = "elsewhere"  # what the other host says of itself, in short
# What must pass between the hosts, for security groups, network ACLs and the hosts' own firewalls.
CONTACT = "let UDP 5405, {ports} and 4789 and ICMP echo pass between the hosts, and echo to the interface's address"
# The kinds: how bad, and what to do, with names that `Service` has, and the host's. A pair that serves and could not
# fail over is a warning: nobody notices yet. No command here may cost connections or NAT, in whatever state it is typed
# (tests/unit/agent/health/test_catalog_fixes.py). fixes.py has the fixes for clusters that `site` did not build.
KINDS = {
    UNSERVED: (CRITICAL, "run crm_mon -1rf to see what Pacemaker waits for"),
    "broken": (
        CRITICAL,
        "run evernat-router apply to restore rules and switches;"
        " journalctl -t '{agent}({resource})' shows what was tried",
    ),
    "not-forwarding": (CRITICAL, "run evernat trace on that host: it says who drops the clients' packets"),
    "cut-off": (CRITICAL, f"{fixes.SITE_DEPLOY}, which corrects the change in AWS"),
    "no-quorum": (
        CRITICAL,
        "run evernat status on the other host; if it does not serve, stop it in EC2's console, and this one takes over",
    ),
    "no-cluster": (WARNING, "run systemctl start pacemaker; if it fails, see journalctl -u corosync -u pacemaker"),
    "host-lost": (WARNING, f"start {{host}} if EC2's console shows it stopped; if it runs, {CONTACT}"),
    "host-standby": (WARNING, "once the work on it is done, run crm_standby --node {host} --delete"),
    "maintenance": (
        WARNING,
        "once the work is done, run crm_attribute --type crm_config --name maintenance-mode --delete",
    ),
    "by-hand": (WARNING, "run crm_resource --resource {resource} --clear"),
    "unready": (WARNING, "run crm_simulate --live-check --show-scores; -INFINITY for {resource} keeps it off a host"),
    "failed": (WARNING, "fix the reason; Pacemaker forgets the failure after a minute"),
    "watcher": (
        WARNING,
        "run crm_resource --resource {watcher}-clone {forget}, then see journalctl -t 'watch({watcher})'",
    ),
    "unprepared": (WARNING, "run evernat-router apply; journalctl -t 'watch({watcher})' shows what was tried"),
    "unguarded": (
        WARNING,
        "let ICMP echo requests pass between the hosts' primary addresses and the interface's (security groups, INPUT)",
    ),
    "cut": (
        WARNING,
        "let UDP ports 5405 and 4789 pass between the two hosts: check network ACLs, security groups and route tables",
    ),
    "replication": (
        WARNING,
        "let UDP {port} {ports} pass between the hosts, and run systemctl start conntrackd on both, which ends nothing",
    ),
    "crowded": (WARNING, "set a larger table (router_conntrack); evernat top --by connections shows whose they are"),
    "throttled": (WARNING, f"set a larger provision_instance_type: see {fixes.SIZES}"),
    "drift": (WARNING, f"{fixes.SITE_DEPLOY}, which corrects the change in AWS"),
    "ec2": (WARNING, f"{fixes.SITE_VERIFY}: it names the missing right, or why EC2 does not answer"),
    "rights": (WARNING, f"{fixes.SITE_DEPLOY}; if the hosts' role is your own, add the right to it"),
    "clock": (WARNING, "let systemd-timesyncd or chrony ask 169.254.169.123; EC2 refuses calls if it is 5 min wrong"),
    "path": (WARNING, "check the subnet's route to the internet gateway, its network ACL and the Elastic IP"),
    "fencing": (
        WARNING,
        f"{fixes.SITE_VERIFY}, which checks whether the hosts may fence each other",
    ),
    ELSEWHERE: (WARNING, "run evernat status on that host"),
    "updates": (WARNING, f"{fixes.SITE_UPGRADE}, which installs them with one planned move"),
    "reboot": (WARNING, f"{fixes.SITE_UPGRADE}, which boots one host after the other"),
    "fast-path": (WARNING, f"{fixes.SITE_UPGRADE}; after its next boot the host tries it again"),
    "repairs": (WARNING, "find the tool that changes rules or switches here; the log has what it changed (repaired=)"),
    "change-failed": (
        WARNING,
        "fix the setting, then run terraform apply; journalctl -u evernat-apply on that instance has the output",
    ),
    "not-syncing": (WARNING, "run journalctl -u evernat-apply on {host}, which shows why it cannot read the bucket"),
}

# Problems of Terraform's rollout. They affect neither NAT nor failover.
ROLLOUT_KINDS = {"change-failed", "not-syncing"}

# Those that may be over in a moment, as after a boot or a move.
TRANSIENT_KINDS = {"unserved", "watcher", "unguarded", "unready", "cut", "replication"}


class Trouble:
    """host: the name of the host that it is about, empty for the pair. remedy: empty for that of its kind.

    message: what is so; harm: what comes of it. alone: the services that no other host could take over as a result.
    passes: it may be over in a moment, without anybody's help. service: the one of several that has it, empty if it is
    the pair's or the host's.
    """

    def __init__(self, kind: str, host: str, message: str, remedy: str = "", harm: str = "") -> None:
        self.kind = kind
        self.host = host
        self.message = message
        self.harm = harm
        self.alone: list[Service] = []
        self.level, _unused = KINDS[kind]
        self.remedy = remedy
        self.passes = kind in TRANSIENT_KINDS
        self.service = ""

    @property
    def text(self) -> str:
        homes = " and ".join(service.name for service in self.alone)
        alone = (
            f"nobody could take over {f'the clients of {homes}' if homes else 'the interface'}" if self.alone else ""
        )
        return ": ".join(filter(None, (self.message, self.harm or alone)))
