# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat group`: keep the Auto Scaling group from replacing an instance that an operator has stopped.

The group treats a stopped instance as failed: it would terminate it and launch another. The instance therefore enters
the group's Standby state when it powers off, and leaves it at the next boot. systemd runs this at boot and at shutdown.
The process started at boot also watches for Spot interruptions (spot.py).
"""

from __future__ import annotations

import os
import threading
import time
from typing import TYPE_CHECKING, TypeVar

from _evernat_core.api import ApiError, MonotonicClock, retry_api_call
from evernat.aws import session
from evernat.aws.imds import Metadata, find_instance_id
from evernat.aws.responses import STALE_SECONDS
from evernat.lifecycle import spot
from evernat.pacemaker import saved_cib
from evernat.pacemaker.commands import is_idle, sees_others
from evernat.pacemaker.saved_cib import INSTANCE_ID_ATTRIBUTE
from evernat.util.deadline import Deadline
from evernat.util.log import Log
from evernat.util.process import run

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence
    from xml.etree.ElementTree import Element

Result = TypeVar("Result")

STANDBY, IN_SERVICE = "Standby", "InService"  # Auto Scaling lifecycle states
# A launch lifecycle hook holds an instance in these states for some minutes after its launch or ExitStandby.
PENDING_STATES = ("Pending", "Pending:Wait", "Pending:Proceed")
AWS_STOP_EVENTS = {"instance-stop", "instance-retirement"}  # scheduled events with which AWS stops an instance
POWER_OFF_TARGETS = {"poweroff.target", "halt.target"}  # systemd targets; a reboot uses another one
LIST_JOBS_COMMAND = ["systemctl", "list-jobs", "--plain", "--no-legend"]
# Time limit for the AWS calls at shutdown, which run while the cluster stops.
STOP_SECONDS = STALE_SECONDS + 10.0
SPOT_CHECKS = 3  # attempts at shutdown to read whether this is a Spot Instance
POLL_INTERVAL = 0.5  # seconds
CALL_SECONDS = 5.0  # timeout of one call
RETRY_SECONDS = 5.0, 300.0  # initial and maximum delay between retries of the calls at boot


class Aws:
    """The EC2 and Auto Scaling calls for this instance. Every method can raise ApiError."""

    def __init__(self, parameters: Mapping[str, str]) -> None:
        region, metadata = parameters["region"], Metadata()
        self._ec2 = session.ec2_client(region, parameters.get("endpoint"), metadata)
        self._scaling = session.service_client("autoscaling", region, metadata)
        self._metadata = metadata

    def own_id(self, seconds: float) -> str:
        return find_instance_id(self._metadata, seconds)

    def status(self, seconds: float) -> tuple[str, set[str]]:
        parameters = {"InstanceId.1": self.own_id(seconds), "IncludeAllInstances": "true"}
        return read_status(self._ec2.ask({"Action": "DescribeInstanceStatus", **parameters}, seconds))

    def membership(self, seconds: float) -> tuple[str, str]:
        return read_membership(self._ask("DescribeAutoScalingInstances", seconds))

    def enter_standby(self, group: str, seconds: float) -> None:
        self._ask("EnterStandby", seconds, AutoScalingGroupName=group, ShouldDecrementDesiredCapacity="true")

    def exit_standby(self, group: str, seconds: float) -> None:
        self._ask("ExitStandby", seconds, AutoScalingGroupName=group)

    def _ask(self, action: str, seconds: float, **more: str) -> Element:
        parameters = {"Action": action, "InstanceIds.member.1": self.own_id(seconds), **more}
        return self._scaling.ask(parameters, seconds)


def main(arguments: Sequence[str]) -> int:
    log = Log("evernat-group", os.environ)
    if list(arguments) == ["stop"]:
        services = saved_cib.read()
        if services and POWER_OFF_TARGETS & {*run(LIST_JOBS_COMMAND, CALL_SECONDS).stdout.split()} and _can_stop():
            stop(Aws(services[0]), log)
        return 0
    while not (services := saved_cib.read()):  # a new node whose cluster is still being configured
        time.sleep(RETRY_SECONDS[0])
    notices = threading.Thread(target=spot.follow, args=(Metadata(), log))
    notices.start()
    boot(Aws(services[0]), log)
    notices.join()
    return 0


def _can_stop() -> bool:
    """Return False for a Spot Instance, because powering it off terminates it."""
    for _attempt in range(SPOT_CHECKS):
        if (is_spot := spot.is_spot(Metadata())) is not None:
            return not is_spot
        time.sleep(POLL_INTERVAL)
    return True


def stop(aws: Aws, log: Log) -> None:
    """Enter Standby, unless the instance is to be replaced (see `should_keep`)."""
    deadline = Deadline(STOP_SECONDS, time.monotonic)
    try:
        group, _state = _with_retries(aws.membership, deadline)
        if not group or not should_keep(*_shutdown_status(aws, deadline)):
            return
        _enter_standby(aws, group, deadline)
    except ApiError as error:
        reason = f"AWS will replace this instance, because it could not enter Auto Scaling Standby: {error}"
        log("warning", action="stop", reason=reason)
        return
    log("notice", action="stop", group=group, reason="an operator stopped this instance, so AWS won't replace it")


def _shutdown_status(aws: Aws, deadline: Deadline) -> tuple[str, set[str]]:
    """Wait for EC2 to report a stop or termination. If it does not, the shutdown came from the instance's own OS."""
    while True:
        may_be_stale = deadline.spent() < STALE_SECONDS
        state, events = _with_retries(aws.status, deadline)
        if state != "running" or not may_be_stale:
            return state, events
        time.sleep(POLL_INTERVAL)


def _enter_standby(aws: Aws, group: str, deadline: Deadline) -> None:
    try:
        _with_retries(lambda seconds: aws.enter_standby(group, seconds), deadline)
    except ApiError as error:
        # The call is also refused if the operator, or an attempt whose response was lost, has already made it.
        if error.code != "ValidationError" or not _with_retries(aws.membership, deadline)[1].endswith(STANDBY):
            raise


def _with_retries(call: Callable[[float], Result], deadline: Deadline) -> Result:
    """Repeat a throttled or unanswered call. `call` receives the timeout of one attempt."""
    return retry_api_call(
        lambda: call(min(CALL_SECONDS, deadline.left())), MonotonicClock(), deadline.at, lambda _times: POLL_INTERVAL
    )


def should_keep(state: str, events: set[str]) -> bool:
    """Return whether the group should keep an instance that is powering off. No I/O.

    The group should replace an instance that is being terminated, or that AWS stops because of failing hardware.
    """
    return state != "shutting-down" and not events & AWS_STOP_EVENTS


def boot(aws: Aws, log: Log) -> None:
    """Leave Standby and publish the instance ID to the other nodes. Retry until both have succeeded."""
    last_problem, has_rejoined, is_published = "", False, False
    pause, longest = RETRY_SECONDS
    while not (has_rejoined and is_published):
        is_published = is_published or publish_instance_id(aws)
        if not has_rejoined:
            problem = rejoin(aws, log)
            if problem and problem != last_problem:
                log("warning", action="boot", reason=problem)
            last_problem, has_rejoined = problem, not problem
        if not (has_rejoined and is_published):
            time.sleep(pause)
            pause = min(2 * pause, longest)


def rejoin(aws: Aws, log: Log) -> str:
    """Leave Standby. Return why the group does not manage the instance yet; "" if it does or there is no group."""
    try:
        group, state = aws.membership(CALL_SECONDS)
        if state == STANDBY:
            aws.exit_standby(group, CALL_SECONDS)
            log("notice", action="boot", group=group, reason="left Standby, so AWS replaces this instance if it fails")
    except ApiError as error:
        return f"AWS might not replace this instance if it fails: {error}"
    return (
        "" if state in ("", STANDBY, IN_SERVICE, *PENDING_STATES) else f"this instance is {state} in its group {group}"
    )


def publish_instance_id(aws: Aws) -> bool:
    """Store the instance ID as a permanent node attribute in the CIB. Return whether it was written.

    Skip the write while this node is alone: every write raises the version of its CIB, which may come from an old
    image. Also skip it during a transition, because a write makes Pacemaker recompute the transition.
    """
    try:
        if not (sees_others() and is_idle()):
            return False
        command = [
            "crm_attribute",
            "--lifetime",
            "forever",
            "--name",
            INSTANCE_ID_ATTRIBUTE,
            "--update",
            aws.own_id(CALL_SECONDS),
        ]
    except ApiError:
        return False
    return run(command, CALL_SECONDS).returncode == 0


def read_status(response: Element) -> tuple[str, set[str]]:
    """Return the instance state and the codes of its pending scheduled events. Raise ApiError if it is absent."""
    state = response.findtext(".//{*}instanceState/{*}name")
    if state is None:
        raise ApiError("BadAnswer", "EC2 returned no status for this instance")
    events = response.iterfind(".//{*}eventsSet/{*}item")
    # Past events have a prefix such as "[Completed]" in their description.
    due = [each for each in events if not (each.findtext("{*}description") or "").startswith("[")]
    return state, {each.findtext("{*}code") or "" for each in due}


def read_membership(response: Element) -> tuple[str, str]:
    """Return the group name and the instance's lifecycle state. Both are empty if it is in no group."""
    found = response.find(".//{*}AutoScalingInstances/{*}member")
    if found is None:
        return "", ""
    return found.findtext("{*}AutoScalingGroupName") or "", found.findtext("{*}LifecycleState") or ""
