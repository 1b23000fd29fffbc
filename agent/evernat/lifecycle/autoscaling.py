# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Has this host's Auto Scaling group leave it alone while a person has stopped it. systemd runs it.

The group takes a stopped instance for a lost one: it would terminate it, and start another one. So a host that is
stopped puts itself into Standby, which the group heeds, and leaves Standby at its next boot.
"""

from __future__ import annotations

import os
import threading
import time
from typing import TYPE_CHECKING

from _evernat_core.api import ApiError
from evernat.aws import session
from evernat.aws.imds import Metadata, find_instance_id
from evernat.lifecycle import spot
from evernat.pacemaker import saved_cib
from evernat.pacemaker.commands import is_idle, sees_others
from evernat.pacemaker.saved_cib import NOTE
from evernat.util.deadline import Deadline
from evernat.util.log import Log
from evernat.util.process import run

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence
    from xml.etree.ElementTree import Element


STANDBY, IN_SERVICE = "Standby", "InService"
# A launch lifecycle hook holds an instance in these states for some minutes after its launch or ExitStandby.
PENDING = ("Pending", "Pending:Wait", "Pending:Proceed")
ENDING = {"instance-stop", "instance-retirement"}  # of the events that AWS plans
OFF = {"poweroff.target", "halt.target"}  # what systemd goes to; a reboot has another one
JOBS = ["systemctl", "list-jobs", "--plain", "--no-legend"]
# A shutdown waits so long for AWS, beside the end of the cluster.
STOP_SECONDS = 6.0
# Until then, EC2 has shown that it is ending an instance. One that still runs was switched off from within.
RUNNING_SECONDS = 3.0
LOOK_AGAIN_SECONDS = 0.5
CALL_SECONDS = 5.0
AGAIN_SECONDS = 5.0, 300.0  # between two tries after a boot: rarer the longer it takes


class Aws:
    """What is asked of AWS for this host. Each call raises ApiError."""

    def __init__(self, parameters: Mapping[str, str]) -> None:
        region, metadata = parameters["region"], Metadata()
        self._ec2 = session.ec2_client(region, parameters.get("endpoint"), metadata)
        self._scaling = session.service_client("autoscaling", region, metadata)
        self._metadata = metadata

    def own_id(self, seconds: float) -> str:
        return find_instance_id(self._metadata, seconds)

    def status(self, seconds: float) -> tuple[str, set[str]]:
        asked = {"InstanceId.1": self.own_id(seconds), "IncludeAllInstances": "true"}
        return read_status(self._ec2.ask({"Action": "DescribeInstanceStatus", **asked}, seconds))

    def membership(self, seconds: float) -> tuple[str, str]:
        return read_membership(self._ask("DescribeAutoScalingInstances", seconds))

    def enter_standby(self, group: str, seconds: float) -> None:
        self._ask("EnterStandby", seconds, AutoScalingGroupName=group, ShouldDecrementDesiredCapacity="true")

    def exit_standby(self, group: str, seconds: float) -> None:
        self._ask("ExitStandby", seconds, AutoScalingGroupName=group)

    def _ask(self, action: str, seconds: float, **more: str) -> Element:
        asked = {"Action": action, "InstanceIds.member.1": self.own_id(seconds), **more}
        return self._scaling.ask(asked, seconds)


def main(arguments: Sequence[str]) -> int:
    log = Log("evernat-group", os.environ)
    if list(arguments) == ["stop"]:
        services = saved_cib.read()
        # EC2 stops no spot instance: one that is switched off ends.
        if services and OFF & {*run(JOBS, CALL_SECONDS).stdout.split()} and not spot.is_spot(Metadata()):
            stop(Aws(services[0]), log)
        return 0
    while not (services := saved_cib.read()):  # a new host, whose cluster is just being made
        time.sleep(AGAIN_SECONDS[0])
    notices = threading.Thread(target=spot.follow, args=(Metadata(), log))
    notices.start()
    boot(Aws(services[0]), log)
    notices.join()
    return 0


def stop(aws: Aws, log: Log) -> None:
    """Enter Standby, unless this host is terminated."""
    deadline = Deadline(STOP_SECONDS, time.monotonic)
    try:
        group, _state = aws.membership(deadline.left())
        if not group:
            return
        state, events = aws.status(deadline.left())
        while state == "running" and deadline.spent() < RUNNING_SECONDS:
            time.sleep(LOOK_AGAIN_SECONDS)
            state, events = aws.status(deadline.left())
        if not stays(state, events):
            return
        aws.enter_standby(group, deadline.left())
    except ApiError as error:
        reason = f"AWS will replace this host, because its group was not told that a person has stopped it: {error}"
        log("warning", action="stop", reason=reason)
        return
    log("notice", action="stop", group=group, reason="a person has stopped this host, so AWS won't replace it")


def stays(state: str, events: set[str]) -> bool:
    """Whether the group is to keep an instance that is being switched off. Pure.

    It is to replace one that is terminated, or that AWS stops by itself because the hardware fails.
    """
    return state != "shutting-down" and not events & ENDING


def boot(aws: Aws, log: Log) -> None:
    """Leave Standby, and tell the other hosts which instance this one is. Ends once both is done."""
    told, is_watched, is_known = "", False, False
    pause, longest = AGAIN_SECONDS
    while not (is_watched and is_known):
        is_known = is_known or introduce(aws)
        if not is_watched:
            problem = rejoin(aws, log)
            if problem and problem != told:
                log("warning", action="boot", reason=problem)
            told, is_watched = problem, not problem
        if not (is_watched and is_known):
            time.sleep(pause)
            pause = min(2 * pause, longest)


def rejoin(aws: Aws, log: Log) -> str:
    """Why the group doesn't look after this host yet. Empty if it does, or if there is no group."""
    try:
        group, state = aws.membership(CALL_SECONDS)
        if state == STANDBY:
            aws.exit_standby(group, CALL_SECONDS)
            log("notice", action="boot", group=group, reason="AWS replaces this host again if it is lost")
    except ApiError as error:
        return f"AWS may not replace this host if it is lost: {error}"
    return "" if state in ("", STANDBY, IN_SERVICE, *PENDING) else f"this host is {state} in its group {group}"


def introduce(aws: Aws) -> bool:
    """Write into Pacemaker's settings which instance this is.

    Not while this host is alone: each write makes its settings look newer, and they may come from an old image. Nor
    while Pacemaker moves something: a write has it plan anew.
    """
    try:
        if not (sees_others() and is_idle()):
            return False
        note = ["crm_attribute", "--lifetime", "forever", "--name", NOTE, "--update", aws.own_id(CALL_SECONDS)]
    except ApiError:
        return False
    return run(note, CALL_SECONDS).returncode == 0


def read_status(answer: Element) -> tuple[str, set[str]]:
    """The state of this instance, and what AWS has planned for it. Raises ApiError."""
    state = answer.findtext(".//{*}instanceState/{*}name")
    if state is None:
        raise ApiError("BadAnswer", "EC2 does not know this instance")
    events = answer.iterfind(".//{*}eventsSet/{*}item")
    due = [each for each in events if not (each.findtext("{*}description") or "").startswith("[")]  # [Completed], say
    return state, {each.findtext("{*}code") or "" for each in due}


def read_membership(answer: Element) -> tuple[str, str]:
    """The group's name, and the state of this host in it. Both are empty without a group."""
    found = answer.find(".//{*}AutoScalingInstances/{*}member")
    if found is None:
        return "", ""
    return found.findtext("{*}AutoScalingGroupName") or "", found.findtext("{*}LifecycleState") or ""
