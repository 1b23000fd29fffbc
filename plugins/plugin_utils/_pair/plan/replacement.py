# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Enable or disable the automatic replacement of lost NAT instances. Called by the nat_replacement action.

This module discovers each instance's AMI, launch template and Auto Scaling group, plans the changes with
resources/autoscaling.py, and applies them for all instances concurrently. PRIVATE to the collection.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from functools import partial
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._aws.client import Api, Ec2
from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import (
    Denied,
    Plan,
    Refused,
    Unfinished,
    execute,
    preview,
)
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import primary_interface
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.api import ApiError
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model import spot
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.pair import is_absent, replaces_hosts
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources.autoscaling import (
    Host,
    ReplacementSettings,
    disable_replacement,
    enable_replacement,
    find,
    larger_types,
)


def run(
    wanted: Mapping[str, Any],
    revisions: Mapping[str, str],
    apis: Mapping[str, Any],
    check_mode: bool,
    announce: Callable[[Sequence[str]], None],
) -> dict[str, Any]:
    """Apply the changes and return the module's result, or raise Refused.

    wanted: the provision role's variables.
    revisions: the fingerprint of the disk contents of each host that was queried.
    announce: called with the descriptions of all steps before the first one runs.
    """
    names = [f"{wanted['name']}-{host['name']}" for host in wanted["hosts"] if not is_absent(host)]
    is_enabled = replaces_hosts(wanted)
    by_host = {name: revisions.get(name, "") for name in names} if is_enabled else {}
    try:
        _steps, hosts = execute(find(wanted["name"], by_host), apis)
        if is_enabled:
            plans, warnings = _plans(wanted, hosts, apis["ec2"], check_mode)
        else:
            plans, warnings = {host.name: partial(disable_replacement, host) for host in hosts}, []
    except Denied as denied:
        return {"changed": False, "steps": [], "warnings": [_permission_warning(wanted["name"], [denied.permission])]}
    except (Refused, ApiError) as error:
        raise Refused(f"Could not read the Auto Scaling resources of {wanted['name']}: {error}") from error
    steps = [text for plan in plans.values() for text in preview(plan())]
    announce(steps)
    if not check_mode:
        steps, problems, permissions, unfinished = _execute_all(plans, apis)
        warnings += [*unfinished, *([_permission_warning(wanted["name"], permissions)] if permissions else [])]
        if problems:
            raise Refused(f"{'. '.join(problems)}.")
    return {"changed": bool(steps), "steps": steps, "warnings": warnings}


def _plans(
    pair: Mapping[str, Any], hosts: Sequence[Host], ec2: Ec2, check_mode: bool
) -> tuple[dict[str, Callable[[], Plan]], list[str]]:
    """Return a plan factory for each host that can be replaced, and warnings about the others."""
    existing = [host for host in hosts if host.instance or check_mode]
    if check_mode:  # check mode does not query the revision of a host that is new or does not exist yet
        existing = [host if host.images else replace(host, revision="new") for host in existing]
    wanted = ReplacementSettings(
        pair["name"],
        pair["instance_type"],
        pair["other_instance_types"] or _next_size(ec2, pair["instance_type"]),
        {str(key): str(value) for key, value in pair["tags"].items()},
        spot.hosts(pair),
    )
    no_eip = [
        host.name for host in existing if pair["public_addresses"] and host.instance and not _has_elastic_ip(host)
    ]
    warnings = [
        f"{' and '.join(no_eip)} would not be replaced if lost, because there is no Elastic IP for the host itself."
        ' Release some in this account, or have AWS raise the quota "EC2-VPC Elastic IPs", and run site again. To do'
        " without, set provision_replace_hosts to false."
    ]
    architectures = _architectures(ec2, pair["instance_type"])
    plans: dict[str, Callable[[], Plan]] = {
        host.name: partial(enable_replacement, _match_architecture(wanted, host, architectures), host)
        for host in existing
        if host.name not in no_eip
    }
    return plans, warnings if no_eip else []


def _has_elastic_ip(host: Host) -> bool:
    """Return whether the primary ENI has an Elastic IP. The owner of an auto-assigned public IP is "amazon"."""
    return primary_interface(host.instance).get("Association", {}).get("IpOwnerId", "amazon") != "amazon"


def _architectures(ec2: Ec2, instance_type: str) -> list[str]:
    found = ec2.list_all("describe_instance_types", "InstanceTypes", {"instance-type": instance_type})
    return [each for one in found for each in one["ProcessorInfo"]["SupportedArchitectures"]]


def _match_architecture(wanted: ReplacementSettings, host: Host, architectures: Sequence[str]) -> ReplacementSettings:
    """Keep a host's current instance type if its AMI cannot run on the new one, as during an architecture change."""
    if host.instance.get("Architecture", "") in ("", *architectures):
        return wanted
    return replace(wanted, instance_type=host.instance["InstanceType"], other_types=[])


def _next_size(ec2: Ec2, instance_type: str) -> list[str]:
    """Return the next larger type of the family that the region offers, as a list. It is empty if the call fails."""
    wanted = larger_types(instance_type)
    try:
        filters = {"instance-type": wanted}
        found = ec2.list_all("describe_instance_type_offerings", "InstanceTypeOfferings", filters) if wanted else []
    except ApiError:
        return []
    offered = {each["InstanceType"] for each in found}
    return [each for each in wanted if each in offered][:1]


def _execute_all(
    plans: Mapping[str, Callable[[], Plan]], apis: Mapping[str, Api]
) -> tuple[list[str], list[str], list[str], list[str]]:
    """Run all plans concurrently, and return (completed steps, errors, missing IAM permissions, warnings)."""
    done: list[str] = []
    problems: list[str] = []
    permissions: list[str] = []
    warnings: list[str] = []

    def execute_one(plan: Callable[[], Plan]) -> None:
        try:
            done.extend(execute(plan(), apis)[0])
        except Denied as denied:
            permissions.append(denied.permission)
        except Unfinished as unfinished:
            warnings.append(str(unfinished))
        except (Refused, ApiError) as error:
            problems.append(str(error))

    for api in apis.values():
        api.connect()
    with ThreadPoolExecutor(max(1, len(plans))) as pool:
        for each in [pool.submit(execute_one, plan) for plan in plans.values()]:
            each.result()
    return done, list(dict.fromkeys(problems)), list(dict.fromkeys(permissions)), warnings


def _permission_warning(pair: str, permissions: Sequence[str]) -> str:
    return (
        f"Lost hosts of {pair} are not replaced automatically yet, because you lack the IAM permission"
        f" {' and '.join(permissions)}. The file playbooks/operator-policy.json of this release has what you need."
    )
