# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook scenarios ("scenes"): a playbook with its options, variables, inventory and simulated environment."""

from __future__ import annotations

from pathlib import Path

from tests.support.snapshots.inventories import (
    ALTERNATIVE,
    APPLIED,
    APPLIED_IN_ZONES,
    CONTROLLER,
    EGRESS,
    EXISTING,
    FENCED,
    FROM_HERE,
    IN_ZONES,
    NAMELESS,
    NAT64,
    NO_PAIR,
    ONE_PAIR,
    PAIR,
    SECOND_LINKS,
    SETTINGS,
    TERRAFORM,
    TERRAFORM_ZONES,
    TRIAL,
    TRIAL_IN_ZONES,
    TWO_PAIRS,
    VERIFIED,
    WITHOUT_CLIENTS,
    ZONES,
)
from tests.support.snapshots.world import (
    AT_WORK,
    DEBIANS_OWN,
    NO_CLUSTER,
    SHOWN,
    Scene,
    in_aws,
)

RESTARTS = {"restarts": ["corosync.service", "conntrackd.service"]}
UPGRADES = {**RESTARTS, "packages": ["linux-image-cloud-amd64"], "reboot_reasons": ["its kernel is old"]}
OTHER_HOST = AT_WORK.replace("10.0.1.11", "10.0.1.12").replace("key 1234\n", "")  # its state before the run
ONE_ROUTER = ["--tags", "router", "--limit", "nat-a"]
SHARED_SETTINGS = "key_hash: 1234\nname: nat-a\ntoken: 1000\nconsensus: 500\n"  # what nat_host_preflight finds
MIGRATION = {"provision_elastic_ips": [in_aws()["addresses"][0]["PublicIp"]], "provision_replace_default_routes": True}
# An extra variable overrides the result that the task registers.
ONCE = {"trial_runs": 1}
ALL_FAULTS = {"trial_faults": ["planned_move", "reboot", "crash", "stop", "hang"], "trial_hang_seconds": "70"}
# For each host-*.txt file, the scene whose first node it shows.
WRITTEN = {
    "shared": "site",
    "settings": "configure",
    "alternative": "configure-alternative",
    "zones": "configure-zones",
    "egress": "configure-egress",
    "nat64": "configure-nat64",
}
SCENES = {
    "site": Scene("site", inventory=NO_PAIR, is_new=True, cluster=NO_CLUSTER),
    "site-check": Scene("site", ["--check"]),
    "site-check-new": Scene("site", ["--check"], is_new=True),
    "site-without-hosts": Scene("site", ["--limit", "localhost"], inventory=CONTROLLER, is_new=True, exit_code=2),
    "site-cutover": Scene("site", variables={**PAIR, **MIGRATION}, migrates=True),
    "site-egress-unset": Scene("site", enforces=True, exit_code=2),  # its ENI lacks the filter's tag
    "site-other-host": Scene("site", variables=SECOND_LINKS, cluster=OTHER_HOST),
    "site-leaving-host": Scene("site", variables=FROM_HERE, inventory=ONE_PAIR, ssh_config="", leaving=["nat-b"]),
    "site-leaving-host-returns": Scene(
        "site", variables=FROM_HERE, inventory=ONE_PAIR, ssh_config="", leaving=["nat-b", "nat-b"], exit_code=2
    ),
    "configure": Scene("configure", variables={**SETTINGS, **FENCED}, inventory=EXISTING, cluster=DEBIANS_OWN),
    "configure-alternative": Scene("configure", variables=ALTERNATIVE, inventory=EXISTING, cluster=NO_CLUSTER),
    "configure-check": Scene("configure", ["--check"], variables={}, inventory=EXISTING),
    "configure-zones": Scene("configure", variables=IN_ZONES, inventory=ZONES),
    "configure-blocked": Scene("configure", variables={}, inventory=EXISTING, blocks_clients=True, exit_code=2),
    "configure-blocked-hand-over": Scene(
        "configure", ONE_ROUTER, {"__router_hands_over": True}, EXISTING, blocks_clients=True
    ),
    "configure-tags-check": Scene("configure", ["--tags", "check"], {}, ZONES),
    "configure-tags-router": Scene("configure", ["--tags", "router"], {}, ZONES),
    "configure-tags-cluster": Scene(
        "configure", ["--tags", "cluster,verify"], {}, EXISTING, cluster=DEBIANS_OWN, enforces=True
    ),
    "configure-one-node": Scene(
        "configure",
        ["--limit", "nat-a", "--skip-tags", "verify"],
        WITHOUT_CLIENTS,
        ZONES,
        cluster=NO_CLUSTER,
        enforces=True,
    ),
    "configure-shared-change": Scene(
        "configure", ["--limit", "nat-a"], {"cluster_token": 2000}, EXISTING, cluster=SHARED_SETTINGS, exit_code=2
    ),
    "configure-egress": Scene("configure", ONE_ROUTER, {"router_egress": EGRESS}, EXISTING),
    "configure-egress-off": Scene(
        "configure",
        ONE_ROUTER,
        {"router_egress": {**EGRESS, "mode": False}},
        ZONES,
        paths=["/etc/evernat/egress.json"],
        enforces=True,
    ),
    "configure-egress-unset": Scene("configure", variables={}, inventory=EXISTING, enforces=True, exit_code=2),
    "configure-nat64": Scene("configure", ONE_ROUTER, NAT64, ZONES),
    "configure-nat64-off": Scene("configure", ONE_ROUTER, {}, EXISTING, paths=["/usr/local/sbin/evernat-nat64"]),
    "switchover": Scene("switchover", ["-e", "switchover_from=nat-a"], enforces=True),
    "switchover-check": Scene("switchover", ["--check", "-e", "switchover_service=nat-a"]),
    "upgrade": Scene(
        "upgrade",
        [],
        {**PAIR, "cluster_timeout": "244", "cluster_boot_timeout": "601"},
        upgrades=UPGRADES,
        enforces=True,
    ),
    "upgrade-check": Scene("upgrade", ["--check"]),
    "upgrade-zones": Scene("upgrade", [], {**PAIR, "__verify_is_needed": False}, VERIFIED, upgrades=RESTARTS),
    "teardown": Scene(
        "teardown", variables={**PAIR, "provision_elastic_ips": ["198.51.100.9"], "provision_timeout": 99}
    ),
    "teardown-check": Scene("teardown", ["--check"], {**PAIR, "provision_region": ""}, NO_PAIR),
    "teardown-pairs": Scene("teardown", variables=NAMELESS, inventory=TWO_PAIRS),
    "verify-pairs": Scene("verify", variables=NAMELESS, inventory=TWO_PAIRS),
    "verify-existing": Scene("verify", variables={}, inventory=EXISTING, enforces=True),
    "switchover-terraform": Scene("switchover", variables={}, inventory=TERRAFORM, applied=APPLIED),
    "upgrade-terraform": Scene("upgrade", [], {}, TERRAFORM_ZONES, applied=APPLIED_IN_ZONES, upgrades=RESTARTS),
    "site-terraform": Scene("site", inventory=TERRAFORM, exit_code=2),
    "teardown-terraform": Scene("teardown", variables={}, inventory=TERRAFORM, exit_code=2),
    "trial-terraform": Scene("trial", [], {**ONCE, "trial_faults": ["stop"]}, TERRAFORM, applied=APPLIED),
    "trial-terraform-spot": Scene(
        "trial",
        variables={**ONCE, "trial_runs": 2, "trial_faults": ["planned_move", "stop"], "trial_despite_troubles": True},
        inventory=TERRAFORM_ZONES,
        applied=APPLIED_IN_ZONES,
        is_spot=True,
    ),
    "trial-endless-hang": Scene(
        "trial", [], {"trial_hang_seconds": 0, "trial_despite_troubles": True}, TERRAFORM, applied=APPLIED, exit_code=2
    ),
    "roles": Scene(str(Path(__file__).with_name("roles.yml")), variables={}, inventory=EXISTING),
    "trial": Scene("trial", variables={**TRIAL, **ALL_FAULTS}, inventory=NO_PAIR, enforces=True),
    "trial-zones": Scene(
        "trial", variables=TRIAL_IN_ZONES, inventory=ONE_PAIR, shown=SHOWN, fails="trial_questions", exit_code=2
    ),
}
