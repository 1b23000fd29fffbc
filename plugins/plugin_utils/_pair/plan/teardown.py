# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How a pair is removed: the order of its objects, and the calls. PRIVATE to the collection.

What can't be undone comes last. The hosts go first, so that nothing is changed if EC2 keeps them. Until they are gone,
the clients' routes stay, and the Elastic IPs are the user's up to the last call.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from functools import partial
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._aws.client import Ec2, Failure, Iam
from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import (
    Answer,
    Plan,
    Refused,
    Step,
    execute,
    query,
)
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import TAG, instances_in, tags_of
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.api import DENIED, ApiError
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.checks import terraform
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources import (
    autoscaling,
    elastic_ips,
    enis,
    iam_role,
    instances,
    key_pair,
    routes,
    security_groups,
    vpc,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources.teardown_scope import (
    Raw,
    TeardownScope,
    describe_instance,
    join_words,
    target,
)

TRIAL_TAG = "evernat:trial"  # by which the role trial marks what it starts
AGAIN = "Run this again once that is mended: the rest goes then, the Elastic IPs last."
KINDS = (
    routes,
    autoscaling,
    enis,
    security_groups,
    iam_role,
    key_pair,
    vpc,
    elastic_ips,
)  # in this order, after the hosts
HOST_INTERFACES = "HostInterfaces"
JUDGES = (instances, elastic_ips, enis, security_groups, iam_role, vpc)


def run(options: Mapping[str, Any], apis: Mapping[str, Any], check_mode: bool) -> dict[str, Any]:
    """Carry out the task of nat_pair_removal, or raise Failure. Returns the module's result."""
    name = options["name"]
    try:
        found = discover(options, apis)
        refusal = terraform.removal_refusal(name, found.terraform)
        if refusal:
            raise Failure(refusal)
        steps = [*terminate_hosts(found), *remove_rest(found, found)]
        against = [*blockers(found), *_missing_rights(apis["ec2"], steps)]
    except (ApiError, Refused) as error:
        raise Failure(f"{name} could not be looked at, and nothing was changed: {error}") from error
    if against:
        raise Failure(
            f"Nothing of {name} was removed, because something would stop the removal half-way: {'; '.join(against)}."
        )
    notes = terraform.removal_notes(name, found.terraform)
    result = {"changed": bool(steps), "goes": summarize(found), **({"notes": notes} if notes else {})}
    if not check_mode:
        try:
            _remove(found, options, apis)
        except (ApiError, Refused) as error:
            raise Failure(f"{name} is removed in part: {str(error).rstrip('.')}. {AGAIN}") from error
    return result


# --- the order


def terminate_hosts(found: TeardownScope) -> list[Step]:
    """First they lose their rights: one that goes a moment later would take over what the other one served."""
    rights = iam_role.revoke_permissions(found) if found.live_instances() else ()
    return [*rights, *autoscaling.suspend_launches(found), *instances.terminate(found)]


def remove_rest(found: TeardownScope, before: TeardownScope) -> list[Step]:
    """before: the same before the hosts went."""
    return [step for kind in KINDS for step in kind.remove(found, before)]


def blockers(found: TeardownScope) -> list[str]:
    """Why the removal would end half-way."""
    return [text for kind in JUDGES for text in kind.blockers(found)]


def summarize(found: TeardownScope) -> list[str]:
    """What goes, what hurts most first, and what stays of it."""
    released, kept = elastic_ips.to_release(found, found)
    own = found.of("NetworkInterfaces")
    most = {
        "default route": routes.tables_routed_to(found, found.interface_ids()),
        "Elastic IP": [each["PublicIp"] for each in released],
        "instance": [describe_instance(each) for each in found.live_instances()],
        "network interface": [f"{each['NetworkInterfaceId']} ({each['PrivateIpAddress']})" for each in own],
    }
    wording = {"default route": " of {}: these clients have no internet then", "Elastic IP": " {}, for good"}
    lines = [
        f"{what}{'s' if len(each) > 1 else ''}{wording.get(what, ' {}').format(join_words(each))}"
        for what, each in most.items()
        if each
    ]
    others = [
        text for kind in (security_groups, key_pair, iam_role, autoscaling, vpc) for text in kind.removal_summary(found)
    ]
    lines += [join_words(others)] if others else []
    stays = sorted({each["PublicIp"] for each in kept} | _untagged_addresses(found))
    return lines + (
        [f"not {join_words(stays)}: {'it stays' if len(stays) == 1 else 'they stay'} yours"] if stays else []
    )


def _untagged_addresses(found: TeardownScope) -> set[str]:
    """The user's own ones on the pair's interfaces."""
    places = (each for raw in found.of("NetworkInterfaces") for each in raw.get("PrivateIpAddresses", []))
    associations = [each.get("Association") or {} for each in places]
    tagged = {each["PublicIp"] for each in found.of("Addresses")}
    return {each["PublicIp"] for each in associations if each.get("AllocationId")} - tagged


# --- looking


def discover(options: Mapping[str, Any], apis: Mapping[str, Any]) -> TeardownScope:
    """Raises ApiError."""
    ec2, name = apis["ec2"], options["name"]
    tags = [TRIAL_TAG] if options["only_trial"] else [TAG, TRIAL_TAG]

    def tagged(operation: str, kind: str) -> list[Raw]:
        return [each for tag in tags for each in _listed(ec2, operation, kind, f"tag:{tag}", [name])]

    asked = {kind: operation for each in (instances, *KINDS) for kind, operation in getattr(each, "TAGGED", {}).items()}
    own = ec2.concurrently({kind: partial(tagged, operation, kind) for kind, operation in asked.items()})
    iam = {}
    if not options["only_trial"]:
        _steps, others = execute(autoscaling.find_resources(name), apis)
        own[HOST_INTERFACES] = others.pop(autoscaling.RETAINED_ENIS)
        own.update(others)
        iam = _of_iam(apis["iam"], f"{name}-{ec2.region()}", name)
    own, of_terraform = terraform.removable(own)
    kept = own.pop(HOST_INTERFACES, [])
    profiles = [iam["profile"]["Arn"]] if iam.get("profile") else []
    living = [each["InstanceId"] for each in TeardownScope(name, tags, own).live_instances()]
    around = {each["VpcId"] for each in own["NetworkInterfaces"]}
    of_groups, vpcs = [each["GroupId"] for each in own["SecurityGroups"]], [each["VpcId"] for each in own["Vpcs"]]
    elastic_ips = [each["AllocationId"] for each in own["Addresses"]]

    def where(operation: str, kind: str, *filters: tuple[str, Iterable[str]]) -> list[Raw]:
        return [each for key, values in filters for each in _listed(ec2, operation, kind, key, values)]

    rules = (("ip-permission.group-id", of_groups), ("egress.ip-permission.group-id", of_groups))
    near = (("group-id", of_groups), ("vpc-id", vpcs))
    beside = ec2.concurrently(
        {
            "protected": lambda: {each: [*_protection(ec2, each)] for each in living},
            "all_tables": lambda: where("describe_route_tables", "RouteTables", ("vpc-id", around)),
            "referring_groups": lambda: where("describe_security_groups", "SecurityGroups", *rules),
            "near": lambda: where("describe_network_interfaces", "NetworkInterfaces", *near),
            "vpc_dependents": lambda: [
                (each[key], each)
                for operation, kind, key, filtered in vpc.DEPENDENT_KINDS
                for each in where(operation, kind, (filtered, vpcs))
            ],
            "profile_users": lambda: where("describe_instances", "Instances", ("iam-instance-profile.arn", profiles)),
            "reverse_names": lambda: _reverse_names(ec2, elastic_ips),
        }
    )
    return TeardownScope(
        name, tags, own, options["elastic_ips"], retained_interfaces=kept, terraform=of_terraform, **iam, **beside
    )


def _listed(ec2: Ec2, operation: str, kind: str, key: str, values: Iterable[str]) -> list[Raw]:
    """What has one of these values. EC2 takes an empty list of them for no filter."""
    if not values:
        return []
    filters = {key: sorted(values)}
    return [*(ec2.instances(filters) if kind == "Instances" else ec2.list_all(operation, kind, filters))]


def _protection(ec2: Ec2, instance_id: str) -> Iterator[str]:
    for attribute in instances.PROTECTION:
        answer = ec2.request("describe_instance_attribute", InstanceId=instance_id, Attribute=attribute)
        if answer.get(attribute[0].upper() + attribute[1:], {}).get("Value"):
            yield attribute


def _reverse_names(ec2: Ec2, allocation_ids: list[str]) -> dict[str, str]:
    if not allocation_ids:
        return {}
    answer = ec2.request("describe_addresses_attribute", AllocationIds=allocation_ids, Attribute="domain-name")
    return {each["AllocationId"]: each["PtrRecord"] for each in answer["Addresses"] if each.get("PtrRecord")}


def _of_iam(iam: Iam, name: str, pair: str) -> dict[str, Raw]:
    """The role and the instance profile of this name, unless they are another one's."""
    found = iam.role(name)
    own = {kind: found[kind] for kind in ("role", "profile") if tags_of(found[kind]).get(TAG) == pair}
    if "role" in own:
        own["role"] = {**own["role"], "Policies": [*found["policies"]], "AttachedPolicies": found["managed"]}
    return own


def _missing_rights(ec2: Ec2, steps: Iterable[Step]) -> Iterator[str]:
    """IAM has no rehearsal."""
    for step in steps:
        if step.service == "ec2":
            try:
                ec2.request(step.operation, DryRun=True, **step.parameters)
            except ApiError as error:
                if error.code == DENIED:
                    yield f"you lack the right {step.permission} for {target(step)}"
                elif error.lost or error.busy:
                    raise


# --- carrying out


def _remove(found: TeardownScope, options: Mapping[str, Any], apis: Mapping[str, Any]) -> None:
    now, instances = found, found.of("Instances")
    execute(_in_turn(terminate_hosts(found)), apis)
    if any(each["State"]["Name"] != "terminated" for each in instances):
        execute(_wait_until_gone([each["InstanceId"] for each in instances], options["wait_timeout"]), apis)
        now = discover(options, apis)
    execute(_in_turn(remove_rest(now, found)), apis)


def _in_turn(steps: Iterable[Step]) -> Plan:
    for step in steps:
        yield [step]


def _wait_until_gone(instance_ids: list[str], seconds: float) -> Plan:
    def left(answer: Answer) -> list[Raw]:
        return [each for each in instances_in(answer) if each["State"]["Name"] != "terminated"]

    wanted = {"instance-id": instance_ids}
    answer = yield query("describe_instances", wanted, until=lambda answer: not left(answer), seconds=seconds)
    if left(answer):
        seen = "; ".join(f"{describe_instance(each)} is {each['State']['Name']}" for each in left(answer))
        raise Refused(f"the hosts were not terminated within {seconds:.0f} s: {seen}")
