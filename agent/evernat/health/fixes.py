# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The fixes that `evernat` suggests for a problem, worded for the tool that built the cluster. No I/O.

Each table has an entry for each of these tools (see state/managed.py):

SITE: the playbook `site`, which creates the AWS resources and configures the nodes.
CONFIGURE: the playbook `configure`, which changes nothing in AWS. `verify` and `upgrade` accept its inventory.
TERRAFORM: the Terraform module.
"""

from __future__ import annotations

from _evernat_core import drift
from _evernat_core.fix_phrases import (
    CLEAR_CLOUD_INIT,
    FINISH_BYPASS,
    READ_CLOUD_INIT_LOG,
    RETRY_FAST_PATH,
    SITE_DEPLOY,
    SIZING_GUIDE,
    TEST_EVENTS,
)
from evernat.events import diagnosis
from evernat.state.managed import CONFIGURE, SITE, TERRAFORM
from evernat.state.subnets import ACCEPTED_FILE

# Phrases from which the fixes below are built.
RUN_CONFIGURE = "run ansible-playbook -i INVENTORY evernat.aws.configure"
RUN_VERIFY = "run ansible-playbook -i INVENTORY evernat.aws.verify"
RUN_UPGRADE = "run ansible-playbook -i INVENTORY evernat.aws.upgrade"
INVENTORY = "INVENTORY is the module's output inventory"  # explains the commands' placeholder to Terraform users
REVERT_IN_AWS = "revert the change in AWS with the tool that created the resource"
ALLOW_IN_AWS = "allow that traffic in AWS: the resource does not belong to the cluster"
DELETE_ROUTE = "delete that route in AWS"
TERRAFORM_APPLY = "run terraform apply, which corrects the change in AWS"
SET_WINDOW = "set cluster_maintenance_window in the input settings, then run terraform apply"
TOP_HINT = "evernat top --by connections shows which clients use it"
FEWER_CONNECTIONS = "reuse connections, or add egress IPs; evernat top --by connections lists the clients"
LOWER_RATE = "reuse connections, or choose a larger instance type: see docs/planning.md#connection-rate"
FIX_EC2_ERROR = (
    "fix that error, and this node retries by itself: for UnauthorizedOperation, allow the call in the instances'"
    " IAM role; for a timeout, let this node reach EC2 without the NAT"
)
IF_ISOLATED = "if you isolated a client subnet on purpose"
IF_KEYS_DIFFER = "if /etc/corosync/authkey differs between the nodes"

# The fixes by tool, then by kind of problem. They override the defaults in problems.KINDS, which are written for SITE.
BY_KIND = {
    SITE: {},
    CONFIGURE: {
        "cut-off": REVERT_IN_AWS,
        "bypass": f"once the cluster works, point the routes to its active ENI; {FINISH_BYPASS}",
        "cutover": RUN_CONFIGURE,
        "outdated": RUN_CONFIGURE,
        "no-nat": RUN_CONFIGURE,
        "drift": f"{REVERT_IN_AWS}; if the change is intended, update the inventory and {RUN_CONFIGURE}",
        "crowded": f"raise nf_conntrack_max in router_conntrack, then {RUN_CONFIGURE}; {TOP_HINT}",
        "throttled": f"change to a larger instance type, one instance at a time: see {SIZING_GUIDE}",
        "ec2": f"{RUN_VERIFY}: it names the missing IAM permission, or why EC2 does not respond",
        "rights": "add the permission to the instances' IAM role",
        "fencing": f"{RUN_VERIFY}, which checks that the nodes may fence each other",
        "updates": f"{RUN_UPGRADE}, which installs them with one switchover",
        "reboot": f"{RUN_UPGRADE}, which reboots the nodes one at a time",
        "fast-path": f"{RUN_UPGRADE} {RETRY_FAST_PATH}",
        "cloud-init": f"{READ_CLOUD_INIT_LOG}; correct the user data for new instances; {CLEAR_CLOUD_INIT}",
    },
    TERRAFORM: {
        "cut-off": TERRAFORM_APPLY,
        "drift": TERRAFORM_APPLY,
        "bypass": f"once the cluster works, set end_bypass to that ID and run terraform apply; {FINISH_BYPASS}",
        "cutover": "if no apply is running, run terraform apply; with hand_over, remove this cluster",
        "outdated": "run terraform apply",
        "no-nat": "run terraform apply",
        "crowded": (
            f"raise nf_conntrack_max in router_conntrack of the input settings, then run terraform apply; {TOP_HINT}"
        ),
        "throttled": f"set larger instance_types, then run terraform apply: see {SIZING_GUIDE}",
        "ec2": f"if an IAM permission is missing, run terraform apply; otherwise {RUN_VERIFY}. {INVENTORY}",
        "rights": "run terraform apply, which restores the instances' IAM permissions",
        "fencing": f"{RUN_VERIFY}, which checks that the nodes may fence each other. {INVENTORY}",
        "updates": f"{SET_WINDOW}; or {RUN_UPGRADE}, which installs them with one switchover. {INVENTORY}",
        "reboot": f"{SET_WINDOW}; or {RUN_UPGRADE}. {INVENTORY}",
        "fast-path": "set a newer image_id, then run terraform apply: each new instance retries the fast path",
        "cloud-init": (
            f"{READ_CLOUD_INIT_LOG}; correct cloud_init and run terraform apply, which replaces the instances;"
            f" or {CLEAR_CLOUD_INIT}"
        ),
    },
}
# What the tool's fix for a change in AWS needs in addition, by tool and kind of finding.
FURTHER_STEPS = {
    SITE: {
        drift.ELASTIC_IP: "if the egress IP is on another ENI, or the NAT ENI has another one, disassociate that first",
        drift.ROUTE: "to replace a route to a target outside the cluster, add -e provision_replace_default_routes=true",
    },
    CONFIGURE: {},
    TERRAFORM: {},
}
# For the findings that a deployment does not correct, by tool and kind of finding.
INSTEAD_OF_DEPLOYING = {
    SITE: {
        drift.EXTRA_ROUTE: DELETE_ROUTE,
        drift.DELETED_TABLE: f"remove that route table from pair.yml, or list its successor, then {SITE_DEPLOY}",
    },
    CONFIGURE: {
        drift.EXTRA_ROUTE: DELETE_ROUTE,
        drift.DELETED_TABLE: f"remove that route table from the inventory, or list its successor, then {RUN_CONFIGURE}",
    },
    TERRAFORM: {
        drift.EXTRA_ROUTE: DELETE_ROUTE,
        drift.DELETED_TABLE: "remove that route table from the inputs, or recreate it, then run terraform apply",
    },
}
# For a change in AWS to a resource that the tool does not manage, such as a network ACL.
NOT_MANAGED = {
    SITE: "revert the change in AWS: the playbook site does not manage that resource;"
    f" {IF_ISOLATED}, run site to accept that",
    CONFIGURE: f"{REVERT_IN_AWS}; {IF_ISOLATED}, run configure to accept that",
    TERRAFORM: "revert the change in AWS: the Terraform module does not manage that resource;"
    f" {IF_ISOLATED}, run touch {ACCEPTED_FILE} on each instance",
}
# Ends the fix for a node that does not join, because another Corosync key looks like a network partition.
OTHER_KEY = {SITE: f"; {IF_KEYS_DIFFER}, run site", CONFIGURE: f"; {IF_KEYS_DIFFER}, run configure", TERRAFORM: ""}
# {} is the next larger instance type.
LARGER_TYPE = {
    SITE: f"set provision_instance_type: {{}}, or another one of {SIZING_GUIDE}",
    CONFIGURE: f"change the instance type to {{}} or another one of {SIZING_GUIDE}, one instance at a time",
    TERRAFORM: f"set instance_types to {{}} or another one of {SIZING_GUIDE}, then run terraform apply",
}
UNTRACKED_FLOWS = "set untracked_flows = true, so that security groups do not track client connections; if it is set"
# For nodes whose configuration is from an earlier release.
RECONFIGURE = {
    SITE: SITE_DEPLOY,
    CONFIGURE: RUN_CONFIGURE,
    TERRAFORM: "run terraform apply",
}
# {} names the role variables.
SET_VARIABLES = {
    SITE: "Set {} in pair.yml, and run site.",
    CONFIGURE: f"Set {{}} in the inventory, then {RUN_CONFIGURE}.",
    TERRAFORM: "Set {} in the module's input settings, then run terraform apply.",
}
CHECK_AWS = {
    SITE: "ansible-playbook evernat.aws.verify -e @pair.yml checks the Elastic IP and the clients' routes",
    CONFIGURE: "evernat status reports drift of the Elastic IP and the clients' routes",
    TERRAFORM: "terraform plan reports drift of the Elastic IP and the clients' routes",
}
# For a node whose installed files were changed or removed.
RESTORE_FILES = {
    **RECONFIGURE,
    TERRAFORM: "terminate that instance while it is a standby, and its Auto Scaling group replaces it",
}
# For an instance that was terminated in Auto Scaling's Standby state.
RESTORE_CAPACITY = "run aws autoscaling set-desired-capacity --auto-scaling-group-name {group} --desired-capacity 1"
REPLACE_FROM_STANDBY = {SITE: SITE_DEPLOY, CONFIGURE: RESTORE_CAPACITY, TERRAFORM: RESTORE_CAPACITY}


def for_events(cause: str, tool: str) -> str:
    """Return the fix for one of the causes in events/diagnosis.py."""
    units = " ".join((*diagnosis.TRIGGER_UNITS, diagnosis.CHECK_UNIT))
    return {
        diagnosis.SETUP: f"run systemctl start {units}; if the problem remains, {RESTORE_FILES[tool]}",
        diagnosis.STORAGE: "free up space or repair the file system; without a disk, a reboot loses the queued events",
        diagnosis.DELIVERY: TEST_EVENTS,
    }[cause]
