# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find and delete a cluster's AWS resources. Called by the nat_pair_removal action. PRIVATE to the collection.

The instances are terminated first, so the other resources remain if EC2 refuses. The client routes stay until the
instances are gone. Releasing the Elastic IPs cannot be undone, so it comes last.
"""

from __future__ import annotations

import itertools
from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import partial
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._aws import copies
from ansible_collections.evernat.aws.plugins.module_utils._aws.client import Ec2, Failure, Iam
from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import (
    AwsResponse,
    Plan,
    Refused,
    Step,
    execute,
    query,
)
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import (
    GATEWAY_TAG,
    PAIR_TAG,
    host,
    instances_in,
    tags_of,
)
from ansible_collections.evernat.aws.plugins.module_utils._aws.replacement_info import RETAINED_ENIS_KEY, find_resources
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.api import UNAUTHORIZED_CODE, ApiError
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.routes import DEFAULT_ROUTE_CIDR, NAT64_PREFIX
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.checks import terraform
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import gateways
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.found import is_live
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.identity import Identity, Mismatch
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.settings import Settings
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.wording import join_words
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.plan import locate
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources import (
    alarms,
    autoscaling,
    elastic_ips,
    enis,
    iam_role,
    instances,
    key_pair,
    placement_group,
    routes,
    security_groups,
    vpc,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources.teardown_scope import (
    AwsObject,
    TeardownScope,
    describe_instance,
    target,
)

TRIAL_TAG = "evernat:trial"  # marks the resources that the trial role creates
READ_TIMEOUT_SECONDS = 300.0  # for all reads before the first change, and again after the termination
RETRY_HINT = "Fix this and run teardown again. It removes the remaining resources, Elastic IPs last."
UNREADABLE_MESSAGE = "{} could not be inspected, and nothing was changed: {}"
BYPASS_NOTE = "The NAT gateway {} of a bypass stays. Once no route uses it, the playbook finish_bypass deletes it."
RESTORED_HINT = (
    "{} has the cluster's tag, but is no node, so teardown does not terminate it. Terminate it yourself, or stop it"
    " from using the cluster's resources, and run teardown again"
)
# The resource modules, in the order in which their resources are removed after the instances.
REMOVAL_ORDER = (
    routes,
    autoscaling,
    enis,
    security_groups,
    iam_role,
    key_pair,
    placement_group,
    vpc,
    elastic_ips,
)
PRIMARY_ENIS_KEY = "HostInterfaces"  # key of the nodes' retained primary ENIs among the discovered resources
ALARMS_KEY = "MetricAlarms"
MODULES_WITH_BLOCKERS = (instances, elastic_ips, enis, security_groups, iam_role, placement_group, vpc)


def run(
    options: Mapping[str, Any],
    apis: Mapping[str, Any],
    check_mode: bool,
    report: Callable[[str], None] = lambda text: None,
) -> dict[str, Any]:
    """Remove the cluster and return the result of nat_pair_removal, or raise Failure. `report` shows the progress.

    options: those of the module, and under "place" the provision role's variables that say where the cluster is.
    apis: clients without a deadline. The reads, the termination and each step get their own.
    """
    name = options["name"]
    readers = _readers(apis)
    cluster = None if options["only_trial"] else _identify({**options.get("place", {}), "name": name}, readers)
    try:
        found = discover(options, readers)
        refusal = terraform.removal_refusal(name, found.terraform)
        if refusal:
            raise Failure(refusal)
        steps = [*terminate_hosts(found), *remove_rest(found, found)]
        problems = [*blockers(found), *_missing_permissions(readers["ec2"], steps)]
        bypass_gateways = _bypass_gateways(readers["ec2"], cluster) if cluster else []
    except (ApiError, Refused) as error:
        raise Failure(UNREADABLE_MESSAGE.format(name, error)) from error
    if problems:
        raise Failure(f"Nothing of {name} was removed: {'; '.join(problems)}.")
    notes = [*terraform.removal_notes(name, found.terraform), *map(BYPASS_NOTE.format, bypass_gateways)]
    result = {"changed": bool(steps), "goes": summarize(found), **({"notes": notes} if notes else {})}
    if cluster:
        result.update({"cluster": str(cluster)} if steps else {"searched": cluster.account_and_region})
    if not check_mode:
        _remove(found, options, apis, report)
    return result


# --- planning


def terminate_hosts(found: TeardownScope) -> list[Step]:
    """Return the steps that terminate the hosts. Permissions are revoked first, so the last host cannot take over.

    Before that, the alarms are deleted, so that they do not fire. The addresses to keep lose the cluster's tag, so that
    a later run with other settings cannot release them.
    """
    revocations = iam_role.revoke_permissions(found) if found.live_instances() else ()
    silenced = alarms.delete(found.of(ALARMS_KEY))
    return [
        *elastic_ips.keep_listed(found),
        *silenced,
        *revocations,
        *autoscaling.suspend_launches(found),
        *instances.terminate(found),
    ]


def remove_rest(found: TeardownScope, before: TeardownScope) -> list[Step]:
    """Return the steps that remove all other resources. `before` is the scope before the hosts were terminated."""
    return [step for kind in REMOVAL_ORDER for step in kind.remove(found, before)]


def blockers(found: TeardownScope) -> list[str]:
    """Return the reasons why the teardown would fail partway."""
    reasons = [text for kind in MODULES_WITH_BLOCKERS for text in kind.blockers(found)]
    return reasons + [RESTORED_HINT.format(describe_instance(each)) for each in found.restored_dependents()]


def summarize(found: TeardownScope) -> list[str]:
    """List what the teardown removes, most disruptive first, and the Elastic IPs that it keeps."""
    released, kept = elastic_ips.to_release(found, found)
    own = found.of("NetworkInterfaces")
    egress_ips = elastic_ips.egress_ips_to_release(found)
    broken = routes.broken_by_removal(found)
    other_routes = [each for each in broken if each.destination not in (DEFAULT_ROUTE_CIDR, NAT64_PREFIX)]
    major = {
        "default route": [each.table_id for each in broken if each.destination == DEFAULT_ROUTE_CIDR],
        "NAT64 route": [each.table_id for each in broken if each.destination == NAT64_PREFIX],
        "target of the route": [f"{each.destination} of {each.table_id}" for each in other_routes],
        "egress IP": egress_ips,
        "Elastic IP": [each["PublicIp"] for each in released if each["PublicIp"] not in egress_ips],
        "instance": [describe_instance(each) for each in found.live_instances()],
        "CloudWatch alarm": [each["AlarmName"] for each in found.of(ALARMS_KEY)],
        "network interface": [f"{each['NetworkInterfaceId']} ({each['PrivateIpAddress']})" for each in own],
    }
    wording = {
        "default route": " of {}: these clients lose internet access",
        "NAT64 route": " of {}",
        "target of the route": " {}: this traffic is dropped until you route it elsewhere",
        "egress IP": " {}, permanently. To keep an address, list it in provision_elastic_ips",
        "Elastic IP": " {}, permanently",
    }
    lines = [
        f"{what}{'s' if len(each) > 1 else ''}{wording.get(what, ' {}').format(join_words(each))}"
        for what, each in major.items()
        if each
    ]
    others = [
        text
        for kind in (security_groups, key_pair, placement_group, iam_role, autoscaling, vpc)
        for text in kind.removal_summary(found)
    ]
    lines += [join_words(others)] if others else []
    stays = sorted({each["PublicIp"] for each in kept} | _untagged_addresses(found))
    return lines + (
        [f"not {join_words(stays)}: {'it stays' if len(stays) == 1 else 'they stay'} yours"] if stays else []
    )


def _untagged_addresses(found: TeardownScope) -> set[str]:
    """Return the user-supplied Elastic IPs on the cluster's ENIs."""
    private_ips = (each for raw in found.of("NetworkInterfaces") for each in raw.get("PrivateIpAddresses", []))
    associations = [each.get("Association") or {} for each in private_ips]
    tagged = {each["PublicIp"] for each in found.of("Addresses")}
    return {each["PublicIp"] for each in associations if each.get("AllocationId")} - tagged


# --- discovery


def _readers(apis: Mapping[str, Any]) -> dict[str, Any]:
    return {service: api.with_deadline(READ_TIMEOUT_SECONDS) for service, api in apis.items()}


def _identify(wanted: Settings, apis: Mapping[str, Any]) -> Identity:
    try:
        cluster: Identity = execute(locate.site_cluster(wanted, apis["ec2"].region()), apis)[1]
    except Mismatch as error:
        raise Failure(str(error)) from error
    except (ApiError, Refused) as error:
        raise Failure(UNREADABLE_MESSAGE.format(wanted["name"], error)) from error
    return cluster


def discover(options: Mapping[str, Any], apis: Mapping[str, Any]) -> TeardownScope:
    """Find the cluster's resources and everything that depends on them. May raise ApiError."""
    ec2, name = apis["ec2"], options["name"]
    tags = [TRIAL_TAG] if options["only_trial"] else [PAIR_TAG, TRIAL_TAG]

    def tagged(operation: str, kind: str) -> list[AwsObject]:
        return [each for tag in tags for each in _list_matching(ec2, operation, kind, f"tag:{tag}", [name])]

    operations = {
        kind: operation
        for each in (instances, *REMOVAL_ORDER)
        for kind, operation in getattr(each, "TAGGED", {}).items()
    }
    own = ec2.concurrently({kind: partial(tagged, operation, kind) for kind, operation in operations.items()})
    iam: dict[str, Any] = {}
    if not options["only_trial"]:
        _steps, others = execute(find_resources(name), apis)
        own[PRIMARY_ENIS_KEY] = others.pop(RETAINED_ENIS_KEY)
        own.update(others)
        iam = _iam_resources(apis["iam"], f"{name}-{ec2.region()}", name)
    own, excluded = terraform.removable(own)
    kept = own.pop(PRIMARY_ENIS_KEY, [])
    tagged_instances = own["Instances"]
    own["Instances"] = _own_instances(tagged_instances, [*own["NetworkInterfaces"], *kept], f"{name}-{ec2.region()}")
    restored = [each for each in tagged_instances if each not in own["Instances"]]
    if alarms.is_tagged(own["NetworkInterfaces"]):
        _steps, own[ALARMS_KEY] = execute(alarms.find(name), apis)
    profiles = [iam["profile"]["Arn"]] if iam.get("profile") else []
    live_ids = [each["InstanceId"] for each in TeardownScope(name, tags, own).live_instances()]
    eni_vpcs = {each["VpcId"] for each in own["NetworkInterfaces"]}
    group_ids, vpcs = [each["GroupId"] for each in own["SecurityGroups"]], [each["VpcId"] for each in own["Vpcs"]]
    allocation_ids = [each["AllocationId"] for each in own["Addresses"]]
    placements = [each["GroupName"] for each in own["PlacementGroups"]]

    def where(operation: str, kind: str, *filters: tuple[str, Iterable[str]]) -> list[AwsObject]:
        return [each for key, values in filters for each in _list_matching(ec2, operation, kind, key, values)]

    rules = (("ip-permission.group-id", group_ids), ("egress.ip-permission.group-id", group_ids))
    near = (("group-id", group_ids), ("vpc-id", vpcs))
    related = ec2.concurrently(
        {
            "protected": lambda: {each: [*_protection(ec2, each)] for each in live_ids},
            "all_tables": lambda: where("describe_route_tables", "RouteTables", ("vpc-id", eni_vpcs)),
            "referring_groups": lambda: where("describe_security_groups", "SecurityGroups", *rules),
            "near": lambda: where("describe_network_interfaces", "NetworkInterfaces", *near),
            "vpc_dependents": lambda: [
                (each[key], each)
                for operation, kind, key, filtered in vpc.DEPENDENT_KINDS
                for each in where(operation, kind, (filtered, vpcs))
            ],
            "profile_users": lambda: where("describe_instances", "Instances", ("iam-instance-profile.arn", profiles)),
            "placed_instances": lambda: where("describe_instances", "Instances", ("placement-group-name", placements)),
            "reverse_names": lambda: _reverse_names(ec2, allocation_ids),
            "unknown_addresses": lambda: _unknown_addresses(ec2, options["elastic_ips"]),
        }
    )
    return TeardownScope(
        name,
        tags,
        own,
        options["elastic_ips"],
        retained_interfaces=kept,
        restored=restored,
        terraform=excluded,
        **iam,
        **related,
    )


def _own_instances(tagged: list[AwsObject], interfaces: list[AwsObject], profile: str) -> list[AwsObject]:
    """Leave out the instances that have only copied the cluster's tag, such as one restored from a backup."""

    def is_own(instance: AwsObject) -> bool:
        if TRIAL_TAG in tags_of(instance) or not is_live(instance):
            return True
        if copies.has_cluster_interface(instance, interfaces):
            return True
        return host(instance)["instance_profile"] == profile and not copies.is_restored(instance, tagged, interfaces)

    return [*filter(is_own, tagged)]


def _list_matching(ec2: Ec2, operation: str, kind: str, key: str, values: Iterable[str]) -> list[AwsObject]:
    """List the resources that match any of the values. Skip the call if there are none: EC2 would ignore the filter."""
    if not values:
        return []
    filters = {key: sorted(values)}
    return [*(ec2.instances(filters) if kind == "Instances" else ec2.list_all(operation, kind, filters))]


def _protection(ec2: Ec2, instance_id: str) -> Iterator[str]:
    for attribute in instances.PROTECTION_FLAGS:
        answer = ec2.request("describe_instance_attribute", InstanceId=instance_id, Attribute=attribute)
        if answer.get(attribute[0].upper() + attribute[1:], {}).get("Value"):
            yield attribute


def _reverse_names(ec2: Ec2, allocation_ids: list[str]) -> dict[str, str]:
    if not allocation_ids:
        return {}
    answer = ec2.request("describe_addresses_attribute", AllocationIds=allocation_ids, Attribute="domain-name")
    return {each["AllocationId"]: each["PtrRecord"] for each in answer["Addresses"] if each.get("PtrRecord")}


def _unknown_addresses(ec2: Ec2, entries: list[str]) -> list[str]:
    addresses = ec2.list_all("describe_addresses", "Addresses", {}) if entries else []
    return elastic_ips.unknown(entries, addresses)


def _bypass_gateways(ec2: Ec2, cluster: Identity) -> list[str]:
    try:
        tagged = ec2.list_all("describe_nat_gateways", "NatGateways", {"tag-key": GATEWAY_TAG})
    except ApiError as error:
        if error.code != UNAUTHORIZED_CODE:  # the removal itself does not need this permission
            raise
        return []
    return [gateways.describe(each) for each in gateways.created_by_bypass(tagged, cluster.name, cluster.vpc_id)]


def _iam_resources(iam: Iam, name: str, cluster: str) -> dict[str, AwsObject]:
    """Return the IAM role and instance profile with this name, if they have the cluster's tag."""
    found = iam.role(name)
    own = {kind: found[kind] for kind in ("role", "profile") if tags_of(found[kind]).get(PAIR_TAG) == cluster}
    if "role" in own:
        own["role"] = {**own["role"], "Policies": [*found["policies"]], "AttachedPolicies": found["managed"]}
    return own


def _missing_permissions(ec2: Ec2, steps: Iterable[Step]) -> Iterator[str]:
    """Dry-run the EC2 steps and yield an error for each that is denied. IAM has no dry run."""
    for step in steps:
        if step.service == "ec2":
            try:
                ec2.request(step.operation, DryRun=True, **step.parameters)
            except ApiError as error:
                if error.code == UNAUTHORIZED_CODE:
                    yield f"you lack the IAM permission {step.permission} for {target(step)}"
                elif error.lost or error.busy:
                    raise


# --- execution


def _remove(
    found: TeardownScope, options: Mapping[str, Any], apis: Mapping[str, Any], report: Callable[[str], None]
) -> None:
    """Run the teardown. Raise Failure with the steps that remain."""
    hosts, first, rest = found.of("Instances"), terminate_hosts(found), remove_rest(found, found)
    total, numbers = len({step.text for step in (*first, *rest)}), itertools.count(1)

    def report_numbered(text: str) -> None:
        number = next(numbers)
        report(f"{number}/{max(number, total)} {text}")  # the second discovery may add steps

    try:
        execute(_consume(first), apis, report_numbered)
        if any(each["State"]["Name"] != "terminated" for each in hosts):
            report("waiting until the instances are terminated")
            execute(_wait_until_gone([each["InstanceId"] for each in hosts], options["wait_timeout"]), apis)
            rest = remove_rest(discover(options, _readers(apis)), found)
        execute(_consume(rest), apis, report_numbered)
    except (ApiError, Refused) as error:
        left = "; ".join(dict.fromkeys(step.text for step in (*first, *rest)))
        problem = str(error).rstrip(".") + (f". Still to do: {left}" if left else "")
        raise Failure(f"{found.name} was only partly removed: {problem}. {RETRY_HINT}") from error


def _consume(steps: list[Step]) -> Plan:
    """Run the steps in order, and remove each from the list when it has succeeded."""
    while steps:
        yield steps[0]
        del steps[0]


def _wait_until_gone(instance_ids: list[str], seconds: float) -> Plan:
    def left(answer: AwsResponse) -> list[AwsObject]:
        return [each for each in instances_in(answer) if each["State"]["Name"] != "terminated"]

    wanted = {"instance-id": instance_ids}
    answer = yield query("describe_instances", wanted, until=lambda answer: not left(answer), seconds=seconds)
    if left(answer):
        seen = "; ".join(f"{describe_instance(each)} is {each['State']['Name']}" for each in left(answer))
        raise Refused(f"the hosts were not terminated within {seconds:.0f} s: {seen}")
