# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The variables that each command uses. No I/O. PRIVATE to the collection.

A deployment fails on any problem. The other commands must also work with settings that a deployment has refused, or
that have broken the cluster. Each fails only if it cannot tell what one of its own variables means.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from typing import Any, NamedTuple

from ansible_collections.evernat.aws.plugins.plugin_utils._messages import shorten
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import specs
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import (
    Kind,
    Problem,
    invalid_variables,
    texts,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.values import conversion

UNREADABLE = (Kind.MISSPELLED, Kind.UNRENDERABLE, Kind.MALFORMED)
AMBIGUOUS = (*UNREADABLE, Kind.CONTRADICTORY)


def _of(role: str, names: str) -> set[str]:
    return {f"{role}_{name}" for name in names.split()}


# Which cluster is meant. _provision/model/identity.py interprets these.
PLACE = _of("provision", "name vpc_id vpc_tags subnet_id subnet_tags route_table_ids route_table_tags network hosts")
_IDENTITY = {*PLACE, "provision_region", *specs.INVENTORY_GROUPS}
_RESOURCES = _of("provision", "failover eni_ip eni_ip_count elastic_ips client_cidrs shared_client_cidrs nat64")
_SSH = _of("provision", "admin_cidrs open_ports public_addresses ssh_port ssh_user system")
_NODES = _of("cluster", "name region nodes services eni_id eni_mac eni_ip subnet_cidr")
# The default of these would select another node. `verify` checks them too, because each switchover begins with it.
_TARGET = {"switchover_from", "switchover_service", *_of("cluster", "switchover_from switchover_service")}
_CHECKS = {"provision_untracked_flows", "verify_egress_url", "cluster_egress_url"}
_ALL_PROVISION = {*specs.options("provision"), *specs.INVENTORY_GROUPS}


class Command(NamedTuple):
    """The problems with which a command cannot go on."""

    variables: Collection[str] | None  # None for all
    kinds: Collection[Kind] = UNREADABLE

    def is_stopped_by(self, problem: Problem) -> bool:
        return self.variables is None or (problem.subject in self.variables and problem.kind in self.kinds)

    def errors(self, problems: Iterable[Problem]) -> list[str]:
        return texts(problem for problem in problems if self.is_stopped_by(problem))

    def warnings(self, problems: Iterable[Problem], effect: str = "This stops only a deployment.") -> list[str]:
        others = texts(problem for problem in problems if not self.is_stopped_by(problem))
        return shorten(f"{text} {effect}" for text in others)

    def with_defaults(self, role: str, settings: Mapping[str, Any], problems: Iterable[Problem]) -> dict[str, Any]:
        """Return a role's settings with the default for each invalid value that the command can do without."""
        result = dict(settings)
        for name in invalid_variables(problems) & specs.options(role).keys():
            key = name.partition("_")[2]
            if isinstance(settings.get(key), int) or name not in (self.variables or ()):
                result[key] = conversion.fallback_value(None, specs.option(name))
        return result


DEPLOY = Command(None)
TEARDOWN = Command({*_ALL_PROVISION, "teardown_wait"})  # with one wrong variable, it may be the wrong file
TO_NAT_GATEWAYS = Command({*_IDENTITY, *_RESOURCES, "provision_tags"}, AMBIGUOUS)
VERIFY = Command({*_IDENTITY, *_RESOURCES, *_SSH, *_NODES, *_TARGET, *_CHECKS}, AMBIGUOUS)
SWITCHOVER = Command({*_TARGET, "cluster_nodes"})
UPGRADE = Command({*_NODES, *_of("cluster", "boot boot_timeout")})
TRIAL = Command(
    {*specs.options("trial"), *_IDENTITY, *_of("provision", "spot tags system image_id image_name image_owner")}
)
# These entry points of the role `provision` also run after `upgrade` or the user's own tasks.
REPLACEMENT = Command({*_ALL_PROVISION, "cluster_fencing"})
ALARMS = Command({*_ALL_PROVISION, "monitoring_alarm_topic_arn"})

# This precedes a deployment's own validation, and skips each value that it cannot read.
ENI_CHECK = Command(())

# The values of the option `command` of the module role_settings.
BY_NAME = {
    "deploy": DEPLOY,
    "eni_check": ENI_CHECK,
    "replacement": REPLACEMENT,
    "switchover": SWITCHOVER,
    "teardown": TEARDOWN,
    "trial": TRIAL,
    "upgrade": UPGRADE,
}
