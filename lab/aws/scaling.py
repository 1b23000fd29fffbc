# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Auto Scaling's background activity: monitor each group's instances, terminate them and launch replacements.

A launch is an ordinary RunInstances call: it is validated, and the hooks boot its host. "Guide" is the Amazon EC2 Auto
Scaling user guide.
"""

from __future__ import annotations

import copy
import functools
import html
import logging
import re
import threading
import time
import uuid
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from functools import partial
from typing import Any
from urllib.parse import urlencode

import botocore.session
from botocore.serialize import create_serializer
from moto.core.exceptions import ServiceException
from moto.core.utils import utcnow
from werkzeug.test import EnvironBuilder, run_wsgi_app

from lab.aws import backends, encryption, lifecycle, snapshot
from lab.aws.errors import refusal
from lab.aws.settings import OPERATOR_ACCESS_KEY
from lab.aws.spot import SPOT
from lab.aws.world import world

log = logging.getLogger("lab.aws")

LOOK_EVERY = 0.1  # seconds. What counts is the setting `scaling_delay`
MOST_STEPS = 6  # enough for a replacement with a lifecycle hook; a group whose instances keep failing never settles
KEPT = 200  # activities
NAME_TAG = "aws:autoscaling:groupName"
SERVING = ("Pending", "Pending:Wait", "Pending:Proceed", "InService")  # what counts for the desired capacity
PROCESSES = (
    "Launch", "Terminate", "AddToLoadBalancer", "AlarmNotification", "AZRebalance", "HealthCheck", "InstanceRefresh",
    "ReplaceUnhealthy", "ScheduledActions",
)  # fmt: skip
# AWS publishes neither text.
ADMINISTRATIVE_SUSPENSION = "Administrative suspension after repeated launch failures"
NO_MIXED_POLICY = "Incompatible launch template: A mixed instances policy cannot use an existing network interface."

Template = Mapping[str, str]  # LaunchTemplateId, LaunchTemplateName, Version


@dataclass
class Member:
    """An instance of a group."""

    instance: Any
    template: Template
    state: str = "Pending"  # or Pending:Wait, Pending:Proceed, InService, Standby, Terminating
    health: str = "Healthy"
    joined: float = field(default_factory=time.monotonic)
    down_since: float | None = None  # since then, EC2 has not called it `running`
    dead_since: float | None = None  # since then, its host has had no power, whatever EC2 says
    activity: dict[str, Any] = field(default_factory=dict)  # that has not ended
    actions: dict[str, lifecycle.Action] = field(default_factory=dict)  # of the latest Pending:Wait, by hook name

    def open_actions(self) -> dict[str, lifecycle.Action]:
        """Return the lifecycle actions that the instance is waiting for."""
        is_waiting = self.state == "Pending:Wait"
        return {name: action for name, action in self.actions.items() if is_waiting and not action.result}


@dataclass
class Group:
    """An Auto Scaling group. `asked` has the parameters of the calls that made and changed it, with all defaults."""

    ec2: Any
    name: str
    asked: dict[str, Any]
    tags: dict[str, dict[str, Any]] = field(default_factory=dict)  # by key
    id: str = field(default_factory=lambda: str(uuid.uuid4()))
    created: Any = field(default_factory=utcnow)
    members: list[Member] = field(default_factory=list)
    suspended: dict[str, str] = field(default_factory=dict)  # the reason, by process
    activities: list[dict[str, Any]] = field(default_factory=list)  # the newest first
    first_failure: float | None = None  # monotonic, of the launches since the last successful one
    last_failure: float | None = None
    launches: int = 0  # attempts, including failed ones
    hooks: dict[str, lifecycle.Hook] = field(default_factory=dict)  # by name
    deleted_at: float | None = None  # monotonic, of DeleteAutoScalingGroup
    checking: threading.Lock = field(default_factory=threading.Lock)  # held for a check and the transitions it starts

    @property
    def is_leaving(self) -> bool:
        return self.deleted_at is not None

    @property
    def arn(self) -> str:
        place = f"{self.ec2.region_name}:{self.ec2.account_id}"
        return f"arn:aws:autoscaling:{place}:autoScalingGroup:{self.id}:autoScalingGroupName/{self.name}"

    def serving(self) -> list[Member]:
        return [member for member in self.members if member.state in SERVING]

    def may(self, *processes: str) -> bool:
        return self.suspended.keys().isdisjoint(processes)

    def begin(self, description: str, cause: str) -> dict[str, Any]:
        """A new activity, in progress."""
        activity = {
            "ActivityId": str(uuid.uuid4()), "AutoScalingGroupName": self.name, "AutoScalingGroupARN": self.arn,
            "Description": description, "Cause": f"At {utcnow():%Y-%m-%dT%H:%M:%SZ} {cause}", "StartTime": utcnow(),
            "StatusCode": "InProgress", "Progress": 50,
        }  # fmt: skip
        self.activities.insert(0, activity)
        del self.activities[KEPT:]
        return activity


def end(activity: dict[str, Any], status: str = "Successful", message: str | None = None) -> None:
    if activity.get("StatusCode") in ("InProgress", "MidLifecycleAction"):
        activity.update(StatusCode=status, Progress=100, EndTime=utcnow())
        if message:
            activity["StatusMessage"] = message


# --- looking after a group -------------------------------------------------------------------------------------------


def groups_of(ec2: Any) -> dict[str, Group]:
    """The groups of a region, by name. They are kept with moto's own state, and forgotten with it."""
    from moto.autoscaling.models import autoscaling_backends

    backend = autoscaling_backends[ec2.account_id][ec2.region_name]
    return backend.__dict__.setdefault("groups", {})


def keep(group: Group) -> None:
    """Look after a group, until it is deleted."""
    here = world()
    while _exists(group):
        try:
            _check(group)
        except Exception:
            log.exception("group %s", group.name)
        here.wait(LOOK_EVERY)


def _exists(group: Group) -> bool:
    with world().lock:
        return groups_of(group.ec2).get(group.name) is group


def catch_up(group: Group) -> None:
    """Make the changes that are due, without waiting for the group's thread."""
    if group.deleted_at is not None:
        world().wait(group.deleted_at + LOOK_EVERY - time.monotonic())
    for _unused in range(MOST_STEPS):
        if not _check(group):
            return


def _check(group: Group) -> bool:
    """Check a group once, and return whether its members changed."""

    def step(dead: set[str]) -> bool:
        before = [(member.instance.id, member.state) for member in group.members]
        if _exists(group):
            look(group, dead)
        return before != [(member.instance.id, member.state) for member in group.members]

    with group.checking:
        return bool(world().call(partial(step, _without_power(group))))


def _without_power(group: Group) -> set[str]:
    """The instances whose hosts are off, whatever EC2 says of them."""
    here = world()
    if here.settings.impaired_after is None:
        return set()
    ids = [member.instance.id for member in list(group.members)]
    return {instance_id for instance_id in ids if here.hook(here.hooks.holder_is_dead, instance_id)}


def look(group: Group, dead: set[str]) -> None:
    """End what is unhealthy or too much, and launch what is missing. The caller holds the lock."""
    now = time.monotonic()
    for member in list(group.members):
        _follow(group, member, now, member.instance.id in dead)
    if group.deleted_at is not None:
        _empty(group, now - group.deleted_at)
        return
    serving = group.serving()
    if group.may("ReplaceUnhealthy", "Terminate"):
        for member in [each for each in serving if each.health == "Unhealthy"]:
            terminate(group, member, f"an instance was taken out of service in response to {_why(member)}.")
    serving, desired = group.serving(), group.asked["DesiredCapacity"]
    if len(serving) > desired and group.may("Terminate"):
        # Which one goes is up to termination policies. The oldest one does by most of them.
        for member in sorted(serving, key=lambda each: each.instance.launch_time)[: len(serving) - desired]:
            terminate(group, member, "a difference between desired and actual capacity shrank the group.")
    # The reference of InstancesDistribution: a changed share of On-Demand Instances "means a gradual replacement", for
    # which new instances are launched first.
    is_missing = len(serving) < desired or (
        len(serving) == desired and any(_is_other_kind(group, each) for each in serving)
    )
    is_due = group.last_failure is None or now - group.last_failure >= world().settings.scaling_delay
    # Guide, "Amazon EC2 Auto Scaling health checks": the launch does not wait for a termination. It fails if the old
    # instance still holds the network interface.
    if is_missing and is_due and group.may("Launch"):
        _launch(group)


def _empty(group: Group, elapsed: float) -> None:
    """Terminate the instances of a force-deleted group, even in Standby or with suspended processes, then remove it."""
    settings = world().settings
    if not group.members and elapsed >= settings.group_delete_delay:
        del groups_of(group.ec2)[group.name]
    for member in group.members:
        if member.state != "Terminating" and elapsed >= max(settings.force_delete_delay, LOOK_EVERY):
            terminate(group, member, "the group is being deleted.")


def wants_spot(asked: Mapping[str, Any]) -> bool:
    """By the shares of a mixed instances policy, for a group of one."""
    shares = (asked.get("MixedInstancesPolicy") or {}).get("InstancesDistribution") or {}
    return shares.get("OnDemandPercentageAboveBaseCapacity") == 0 and not shares.get("OnDemandBaseCapacity")


def _is_other_kind(group: Group, member: Member) -> bool:
    is_spot = member.instance.lifecycle == SPOT
    return bool(group.asked.get("MixedInstancesPolicy")) and is_spot != wants_spot(group.asked)


def _follow(group: Group, member: Member, now: float, is_dead: bool) -> None:
    """Learn how an instance is. Those in Standby are left alone (guide, "Health status ... standby")."""
    state = member.instance.state
    if member.state == "Terminating" and state == "terminated":
        end(member.activity)
        group.members.remove(member)
    if member.state.startswith("Pending"):
        _put_in_service(group, member, now)
    if member.state not in SERVING:
        return
    is_well = state == "running" or (member.state, state) == ("Pending", "pending")
    member.down_since = None if is_well else member.down_since or now
    member.dead_since = (member.dead_since or now) if is_dead else None
    if not group.may("HealthCheck"):
        return
    settings = world().settings
    if member.down_since is not None and now - member.down_since >= settings.scaling_delay:
        member.health = "Unhealthy"
    # The grace period starts when the lifecycle hooks have finished (guide, "Considerations and limitations").
    is_new = member.state.startswith("Pending:") or now - member.joined < group.asked["HealthCheckGracePeriod"]
    is_impaired = member.dead_since is not None and now - member.dead_since >= (settings.impaired_after or 0)
    if is_impaired and not is_new:
        member.health = "Unhealthy"


def _put_in_service(group: Group, member: Member, now: float) -> None:
    """Advance a pending instance by one state. The lifecycle hooks start when EC2 reports it as running."""
    is_running = member.instance.state == "running"
    if member.state == "Pending:Wait":
        _wait_for_hooks(group, member, now)
    elif is_running and member.state == "Pending" and group.hooks:
        member.state = "Pending:Wait"
        member.actions = {name: lifecycle.Action(hook) for name, hook in group.hooks.items()}
        member.activity["StatusCode"] = "MidLifecycleAction"
    elif is_running:
        member.state, member.joined = "InService", now
        end(member.activity)


def _wait_for_hooks(group: Group, member: Member, now: float) -> None:
    """Proceed when every action has continued. One abandoned action terminates the instance."""
    for action in member.actions.values():
        action.advance(now)
        if action.result == lifecycle.ABANDON:
            end(member.activity, "Cancelled", action.failure)
            terminate(group, member, "an instance was taken out of service in response to a launch failure.")
            return
    if not member.open_actions():
        member.state = "Pending:Proceed"


def _why(member: Member) -> str:
    if member.down_since is None:
        return "an EC2 instance status check failure"
    return "an EC2 health check that indicated it has been terminated or stopped"


def terminate(group: Group, member: Member, cause: str) -> dict[str, Any]:
    """End an instance, also one with termination protection: that "does not protect from ... Auto Scaling" (guide)."""
    world().history.record()
    instance = member.instance
    end(member.activity, "Cancelled")
    member.state = "Terminating"
    member.activity = group.begin(f"Terminating EC2 instance: {instance.id}", cause)
    instance.disable_api_termination = instance.disable_api_stop = False
    group.ec2.terminate_instances([instance.id])
    return member.activity


# --- launching -------------------------------------------------------------------------------------------------------


def _launch(group: Group) -> None:
    """Launch one instance: of the first type that EC2 has."""
    activity = group.begin(
        "Launching a new EC2 instance",
        "an instance was started in response to a difference between desired and actual capacity.",
    )
    settings = world().settings
    group.launches += 1
    message = settings.failed_launch_message
    for template, instance_type in candidates(group.asked) if group.launches > settings.failed_first_launches else ():
        try:
            wanted = parameters(group.ec2, template, instance_type, _subnet(group))
            if settings.mixed_policy_with_eni != "launches" and mixes_with_eni(group, wanted):
                raise refusal("InvalidQueryParameter", NO_MIXED_POLICY)
            if wants_spot(group.asked):
                wanted["InstanceMarketOptions"] = {"MarketType": SPOT}
            (instance,) = run_instances(group.ec2, wanted)
        except ServiceException as refused:
            message = str(refused.message)
            continue
        activity["Description"] += f": {instance.id}"
        _admit(group, Member(instance, resolved(group.ec2, template), activity=activity))
        return
    end(activity, "Failed", f"{message} Launching EC2 instance failed.")
    _record_failure(group)


def _admit(group: Group, member: Member) -> None:
    """Add a launched instance to the group. It ends before it boots if the group cannot use its KMS key."""
    join(group, member)
    failure = member.instance.launch_failure = encryption.auto_scaling_failure(member.instance)
    if failure is None:
        group.first_failure = group.last_failure = None
        return
    unhealthy = "Instance became unhealthy while waiting for instance to be in InService state."
    end(member.activity, "Cancelled", f"{unhealthy} Termination Reason: {failure.message}")
    terminate(group, member, "an instance was taken out of service in response to a launch failure.")
    _record_failure(group)


def _record_failure(group: Group) -> None:
    """Record a failed launch, and suspend a group that has failed for too long (guide, "Suspend and resume")."""
    group.last_failure = time.monotonic()
    group.first_failure = group.first_failure or group.last_failure
    if group.last_failure - group.first_failure >= world().settings.suspend_after:
        group.suspended["Launch"] = ADMINISTRATIVE_SUSPENSION
        group.first_failure = None


def mixes_with_eni(group: Group, data: Mapping[str, Any]) -> bool:
    """Return whether the group has a mixed instances policy and the launch template data names an existing ENI."""
    nics = data.get("NetworkInterfaces") or []
    return bool(group.asked.get("MixedInstancesPolicy")) and any(nic.get("NetworkInterfaceId") for nic in nics)


def join(group: Group, member: Member) -> None:
    """An instance gets the group's tags, and one with its name."""
    tags = {key: tag["Value"] for key, tag in group.tags.items() if tag["PropagateAtLaunch"]}
    member.instance.add_tags({**tags, NAME_TAG: group.name})
    group.members.append(member)


def _subnet(group: Group) -> str | None:
    """The subnet with the fewest instances."""
    subnets = [each.strip() for each in (group.asked.get("VPCZoneIdentifier") or "").split(",") if each.strip()]
    taken = [member.instance.subnet_id for member in group.members]
    return min(subnets, key=taken.count) if subnets else None


def asked_of(parameters: Mapping[str, str]) -> dict[str, Any]:
    """The launch templates that a call names on the wire, as its parsed parameters have them."""
    nested: dict[str, Any] = {}
    for key, value in parameters.items():
        *path, last = key.split(".")
        if path and path[0] in ("LaunchTemplate", "MixedInstancesPolicy"):
            holder = nested
            for part in path:
                holder = holder.setdefault(part, {})
            holder[last] = value
    return {key: _without_members(value) for key, value in nested.items()}


def _without_members(value: Any) -> Any:
    """Lists, which the wire has as {"member": {"1": ...}}."""
    if not isinstance(value, dict):
        return value
    if set(value) == {"member"}:
        return [_without_members(value["member"][number]) for number in sorted(value["member"], key=int)]
    return {key: _without_members(inner) for key, inner in value.items()}


def candidates(asked: Mapping[str, Any]) -> Iterable[tuple[Template, str | None]]:
    """The launch template, and by which instance type it is to be launched, in the order of their priority."""
    policy = asked.get("MixedInstancesPolicy")
    if not policy:
        return [(asked["LaunchTemplate"], None)]
    plain = policy["LaunchTemplate"]["LaunchTemplateSpecification"]
    overrides = policy["LaunchTemplate"].get("Overrides") or [{}]
    return [(each.get("LaunchTemplateSpecification") or plain, each.get("InstanceType")) for each in overrides]


def find_template(ec2: Any, template: Template) -> Any:
    """The launch template, by its id or its name. Raises ServiceException if there is none."""
    if template.get("LaunchTemplateId"):
        return ec2.get_launch_template(template["LaunchTemplateId"])
    return ec2.get_launch_template_by_name(template.get("LaunchTemplateName"))


def resolved(ec2: Any, template: Template) -> Template:
    """The template with the number of its version, as it is told of an instance."""
    found = find_template(ec2, template)
    number = found.get_version(template.get("Version") or "$Default").number
    return {"LaunchTemplateId": found.id, "LaunchTemplateName": found.name, "Version": str(number)}


def template_data(ec2: Any, template: Template) -> dict[str, Any]:
    """What a version of a launch template says. Raises ServiceException if there is none."""
    data: dict[str, Any] = find_template(ec2, template).get_version(template.get("Version") or "$Default").data
    return {key: value for key, value in data.items() if value not in (None, "", [], {})}


def parameters(ec2: Any, template: Template, instance_type: str | None, subnet: str | None) -> dict[str, Any]:
    """Of RunInstances, for one instance. The group's subnet comes before the template's (guide, "Limitations")."""
    wanted = copy.deepcopy(template_data(ec2, template))
    if instance_type:
        wanted["InstanceType"] = instance_type
    if "UserData" in wanted:
        wanted["UserData"] = str(wanted["UserData"])  # base64, as it came in
    nics = wanted.get("NetworkInterfaces") or []
    if subnet and not nics:
        wanted["SubnetId"] = subnet
    for nic in nics:
        if subnet and not nic.get("NetworkInterfaceId"):
            nic["SubnetId"] = subnet
    return {**wanted, "MinCount": 1, "MaxCount": 1}


def run_instances(ec2: Any, wanted: Mapping[str, Any], dry_run: bool = False) -> list[Any]:
    """The new instances. Raises ServiceException, also for a dry run that is fine. The caller holds the lock."""
    here, region = world(), ec2.region_name
    signature = f"AWS4-HMAC-SHA256 Credential={OPERATOR_ACCESS_KEY}/{utcnow():%Y%m%d}/{region}/ec2/aws4_request"
    environ = EnvironBuilder(
        "/", f"http://ec2.{region}.amazonaws.com/", method="POST", data=urlencode(on_the_wire(wanted, dry_run)),
        content_type="application/x-www-form-urlencoded", headers=[("Authorization", signature)],
    ).get_environ()  # fmt: skip
    known = {instance.id for instance in snapshot.all_instances(ec2)}
    before, here.is_dry_run = here.is_dry_run, dry_run
    try:
        chunks, status, _unused = run_wsgi_app(_application(), environ, buffered=True)
    finally:
        here.is_dry_run = before
    if not status.startswith("200"):
        answer = b"".join(chunks).decode()
        code, message = (re.search(f"<{name}>(.*?)</{name}>", answer, re.DOTALL) for name in ("Code", "Message"))
        raise refusal(code[1] if code else "Unknown", html.unescape(message[1]) if message else answer)
    return [instance for instance in snapshot.all_instances(ec2) if instance.id not in known]


def on_the_wire(wanted: Mapping[str, Any], dry_run: bool = False) -> dict[str, str]:
    """The parameters as a client sends them. A template has some that a launch doesn't know."""
    model = _launch_model()
    known = {key: value for key, value in wanted.items() if key in model.input_shape.members}
    body: dict[str, str] = create_serializer("ec2", False).serialize_to_request({**known, "DryRun": dry_run}, model)[
        "body"
    ]
    return body


@functools.cache
def _launch_model() -> Any:
    return botocore.session.get_session().get_service_model("ec2").operation_model("RunInstances")


@functools.cache
def _application() -> Any:
    return backends.application()
