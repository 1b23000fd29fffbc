# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Recognize settings that a user has written under a plausible wrong name. No I/O. PRIVATE to the collection.

Such a name is no typo (see typos.py): it lacks the role's prefix, belongs to the Terraform module, or belongs to a
variable that the playbooks derive.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._settings import specs
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.names import typos
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import Problem, contradictory

# The inputs of the Terraform module whose variable has another name, and the egress filter without its prefix.
ALIASES = {
    "alarm_topic_arns": "monitoring_alarm_topic_arn",
    "cloud_init": "provision_user_data",
    "egress": "router_egress",
    "eip_allocation_ids": "provision_elastic_ips",
    "external_nat_ip_ids": "provision_elastic_ips",
    "iam_path": "provision_role_path",
    "iam_permissions_boundary": "provision_permissions_boundary",
    "iam_policy_arns": "provision_managed_policies",
    "instance_types": "provision_instance_type",
    "ssh_cidrs": "provision_admin_cidrs",
    "take_over": "provision_replace_default_routes",
}
# Without the prefix, these are more likely to be the user's own variables. Ansible sets role_path.
GENERIC_NAMES = frozenset(
    ("data_path", "hosts", "managed_by", "name", "network", "role_path", "route_table", "system", "tags", "timeout",
     "vpc_id", "vpc_tags")
)  # fmt: skip
# These default to a variable of the nodes, which turns on the whole feature. By themselves, they only prepare AWS.
SOURCES = {
    "provision_alarm_topic_arn": "monitoring_alarm_topic_arn",
    "provision_cloudwatch_namespace": "monitoring_cloudwatch_namespace",
    "provision_drift_check": "cluster_check_interval",
    "provision_fencing": "cluster_fencing",
    "provision_repair_drift": "cluster_repair_drift",
    "provision_session_manager": "cluster_session_manager",
    "provision_topic_arn": "monitoring_topic_arn",
}
PREFIX = "provision_"
KEPT_ADDRESSES = "provision_elastic_ips"


def find(given: Collection[str], known: Collection[str], assigned: Collection[str]) -> dict[str, str]:
    """Return the wrong names in `given`, each with the variable that was probably meant.

    known: the variables of all roles.
    assigned: those that the user has set. A similar name beside one of them is the user's own.
    """
    # A single word, such as `port`, is more likely to be the user's own variable.
    of_nodes = [name for name in known if name.count("_") > 1 and name not in specs.DERIVED_VARIABLES]
    meant = {
        **{name.partition("_")[2]: name for name in of_nodes},
        **{name.removeprefix(PREFIX): SOURCES.get(name, name) for name in known if name.startswith(PREFIX)},
        **ALIASES,
        **{PREFIX + alias: name for alias, name in ALIASES.items() if not typos.misspelled(PREFIX + alias, [name])},
    }
    ignored = GENERIC_NAMES | {*specs.PLAYBOOK_VARIABLES}
    candidates = sorted(name for name in meant if name in given and name not in ignored)
    return {name: meant[name] for name in candidates if meant[name] in known and meant[name] not in assigned}


def warning(name: str, meant: str) -> str:
    return f"{name} is not a variable of evernat.aws, and has no effect on the cluster. Did you mean {meant}?"


def half_features(settings: Mapping[str, Any], assigned: Collection[str]) -> Iterator[str]:
    """Yield a warning for each variable that is set without its source. `settings` are unprefixed and converted."""
    for name, source in SOURCES.items():
        value = settings.get(name.removeprefix(PREFIX))
        has_effect = value is False if name == "provision_drift_check" else value and value != "none"
        if has_effect and name in assigned and source not in assigned:
            yield (
                f"{name} changes only the AWS resources, and not the nodes. Set {source} instead, which changes both."
                f" If the nodes get {source} from variables of their own, ignore this warning."
            )


def removal_problems(misnamed: Mapping[str, str]) -> Iterator[str]:
    """Yield an error for each list of addresses that `teardown` would ignore, and so release them."""
    for name, meant in misnamed.items():
        if meant == KEPT_ADDRESSES:
            yield (
                f"{name} has no effect, so the egress IP could be released. To keep addresses, list them in {meant}."
                f" If {name} is your own variable, give it another name."
            )


def contradictions(settings: Mapping[str, Mapping[str, Any]]) -> Iterator[Problem]:
    """Yield an error for each node variable that contradicts its source. `settings` has them by role, unprefixed."""
    for role in ("router", "cluster"):
        if settings.get(role, {}).get("nat64") and not settings["provision"].get("nat64"):
            yield contradictory(
                (f"{role}_nat64", "provision_nat64"),
                f"{role}_nat64 is true, but the playbook site derives it from provision_nat64, which also sets the"
                f" addresses and routes. Remove {role}_nat64, and set provision_nat64: true.",
            )
