# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the module nat_replacement does: it looks, plans for all hosts, and carries that out side by side.

PRIVATE to the collection.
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
    Wanted,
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
    say: Callable[[Sequence[str]], None],
) -> dict[str, Any]:
    """Returns the module's result, or raises Refused.

    wanted: the variables of the role provision. revisions: what is on the hosts' disks, as far as they were asked.
    say: is told all steps before the first one.
    """
    names = [f"{wanted['name']}-{host['name']}" for host in wanted["hosts"] if not is_absent(host)]
    is_wanted = replaces_hosts(wanted)
    asked = {name: revisions.get(name, "") for name in names} if is_wanted else {}
    try:
        _steps, hosts = execute(find(wanted["name"], asked), apis)
        if is_wanted:
            plans, warnings = _plans(wanted, hosts, apis["ec2"], check_mode)
        else:
            plans, warnings = {host.name: partial(disable_replacement, host) for host in hosts}, []
    except Denied as denied:
        return {"changed": False, "steps": [], "warnings": [_lacking(wanted["name"], [denied.permission])]}
    except (Refused, ApiError) as error:
        raise Refused(f"AWS does not tell who would replace the hosts of {wanted['name']}: {error}") from error
    steps = [text for plan in plans.values() for text in preview(plan())]
    say(steps)
    if not check_mode:
        steps, problems, rights, unfinished = _execute_all(plans, apis)
        warnings += [*unfinished, *([_lacking(wanted["name"], rights)] if rights else [])]
        if problems:
            raise Refused(f"{'. '.join(problems)}.")
    return {"changed": bool(steps), "steps": steps, "warnings": warnings}


def _plans(
    pair: Mapping[str, Any], hosts: Sequence[Host], ec2: Ec2, check_mode: bool
) -> tuple[dict[str, Callable[[], Plan]], list[str]]:
    """What to do for each host, and what else is to be known."""
    there = [host for host in hosts if host.instance or check_mode]
    if check_mode:  # nobody asks a host then that has just been made, or would be
        there = [host if host.images else replace(host, revision="new") for host in there]
    wanted = Wanted(
        pair["name"],
        pair["instance_type"],
        pair["other_instance_types"] or _next_size(ec2, pair["instance_type"]),
        {str(key): str(value) for key, value in pair["tags"].items()},
        spot.hosts(pair),
    )
    cut_off = [host.name for host in there if pair["public_addresses"] and host.instance and not _has_elastic_ip(host)]
    warnings = [
        f"{' and '.join(cut_off)} would not be replaced if lost, because there is no Elastic IP for the host itself."
        ' Release some in this account, or have AWS raise the quota "EC2-VPC Elastic IPs", and run site again. To do'
        " without, set provision_replace_hosts to false."
    ]
    architectures = _architectures(ec2, pair["instance_type"])
    plans: dict[str, Callable[[], Plan]] = {
        host.name: partial(enable_replacement, _of_its_kind(wanted, host, architectures), host)
        for host in there
        if host.name not in cut_off
    }
    return plans, warnings if cut_off else []


def _has_elastic_ip(host: Host) -> bool:
    """EC2 calls itself the owner of a public address that is no Elastic IP."""
    return primary_interface(host.instance).get("Association", {}).get("IpOwnerId", "amazon") != "amazon"


def _architectures(ec2: Ec2, instance_type: str) -> list[str]:
    found = ec2.list_all("describe_instance_types", "InstanceTypes", {"instance-type": instance_type})
    return [each for one in found for each in one["ProcessorInfo"]["SupportedArchitectures"]]


def _of_its_kind(wanted: Wanted, host: Host, architectures: Sequence[str]) -> Wanted:
    """While the hosts change to another architecture one by one, the image of the last ones is for the old one."""
    if host.instance.get("Architecture", "") in ("", *architectures):
        return wanted
    return replace(wanted, instance_type=host.instance["InstanceType"], other_types=[])


def _next_size(ec2: Ec2, instance_type: str) -> list[str]:
    """The next larger type of the same family that can be had here. None where EC2 does not tell."""
    wanted = larger_types(instance_type)
    try:
        asked = {"instance-type": wanted}
        found = ec2.list_all("describe_instance_type_offerings", "InstanceTypeOfferings", asked) if wanted else []
    except ApiError:
        return []
    offered = {each["InstanceType"] for each in found}
    return [each for each in wanted if each in offered][:1]


def _execute_all(
    plans: Mapping[str, Callable[[], Plan]], apis: Mapping[str, Api]
) -> tuple[list[str], list[str], list[str], list[str]]:
    """All hosts side by side. Returns what was done, what went wrong, the rights that are missing, and warnings."""
    done: list[str] = []
    problems: list[str] = []
    rights: list[str] = []
    warnings: list[str] = []

    def of_host(plan: Callable[[], Plan]) -> None:
        try:
            done.extend(execute(plan(), apis)[0])
        except Denied as denied:
            rights.append(denied.permission)
        except Unfinished as unfinished:
            warnings.append(str(unfinished))
        except (Refused, ApiError) as error:
            problems.append(str(error))

    for api in apis.values():
        api.connect()
    with ThreadPoolExecutor(max(1, len(plans))) as pool:
        for each in [pool.submit(of_host, plan) for plan in plans.values()]:
            each.result()
    return done, list(dict.fromkeys(problems)), list(dict.fromkeys(rights)), warnings


def _lacking(pair: str, rights: Sequence[str]) -> str:
    return (
        f"Lost hosts of {pair} are not replaced by themselves yet, because you lack the right"
        f" {' and '.join(rights)}. The file playbooks/operator-policy.json of this release has what you need."
    )
