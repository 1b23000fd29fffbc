# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The fence agent fence_evernat_gone: a host is fenced once EC2 says that it has no power. It takes nobody's power.

Debian's fence_aws, which does, fails for a host that is on its way down or terminated: it could never be fenced.
Options come as lines NAME=VALUE by stdin, as Pacemaker hands them over: action, plug (the instance to be fenced),
region, hosts (both instances, separated by commas), power_timeout (seconds).
"""

from __future__ import annotations

import os
import sys
import time
from typing import TYPE_CHECKING, TypeVar

from _evernat_core.api import DENIED, ApiError
from evernat.aws import session
from evernat.aws.imds import Metadata, find_instance_id
from evernat.pacemaker import ocf
from evernat.util import parsers
from evernat.util.deadline import Deadline
from evernat.util.log import Log, one_line

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Mapping, Sequence
    from xml.etree.ElementTree import Element


Value = TypeVar("Value")

NAME = "fence_evernat_gone"
OFF = ("stopped", "terminated")
GOING = ("stopping", "shutting-down")
CALL_SECONDS = 10.0
POLL_SECONDS = 1.0
DEFAULT_SECONDS = 60
PROTECTED = (
    "{0} is protected from being stopped (disableApiStop), so it can't be fenced, and nobody would take over from it:"
    " run aws ec2 modify-instance-attribute --instance-id {0} --no-disable-api-stop"
)

METADATA = f"""<?xml version="1.0"?>
<resource-agent name="{NAME}" shortdesc="A host is fenced once EC2 says that it has no power">
<longdesc>Asks EC2 for the state of an instance. Stopped, terminated or gone counts as fenced, stopping and
shutting-down are waited for, anything else is a failure. It stops nothing: it is the level after fence_aws.</longdesc>
<vendor-url/>
<parameters>
<parameter name="action" unique="0" required="1">
<getopt mixed="-o, --action=[action]"/><content type="string" default="off"/>
<shortdesc lang="en">Fencing action</shortdesc>
</parameter>
<parameter name="plug" unique="0" required="0">
<getopt mixed="-n, --plug=[id]"/><content type="string"/>
<shortdesc lang="en">Id of the instance to be fenced</shortdesc>
</parameter>
<parameter name="region" unique="0" required="1">
<getopt mixed="-r, --region=[region]"/><content type="string"/><shortdesc lang="en">AWS region</shortdesc>
</parameter>
<parameter name="hosts" unique="0" required="0">
<getopt mixed="--hosts=[ids]"/><content type="string"/>
<shortdesc lang="en">Ids of both instances, which a monitor asks for the right to stop (DryRun)</shortdesc>
</parameter>
<parameter name="power_timeout" unique="0" required="0">
<getopt mixed="--power-timeout=[seconds]"/><content type="second" default="{DEFAULT_SECONDS}"/>
<shortdesc lang="en">Seconds to wait for a host that is on its way down</shortdesc>
</parameter>
</parameters>
<actions>
<action name="off"/>
<action name="monitor"/>
<action name="metadata"/>
</actions>
</resource-agent>"""


def classify(states: Mapping[str, str], own: str, target: str) -> tuple[str, str]:
    """Pure: whether the target is "gone", "going" or "alive", or that it is "unknown", and why.

    This host must be among what EC2 tells: only then is what is missing gone, and not in another region or account.
    """
    if own not in states:
        return "unknown", f"EC2 does not know this host ({own}): check the region and the account"
    state = states.get(target)
    if state is None:
        return "gone", f"EC2 no longer knows {target}"
    verdict = "gone" if state in OFF else "going" if state in GOING else "alive"
    return verdict, f"EC2 says that {target} is {state}"


def wait_gone(look: Callable[[], tuple[str, str]], deadline: Deadline, sleep: Callable[[float], None]) -> str:
    """Look until the target is gone; returns why it is thought to be. Raises Failure if it is not, or not in time."""
    while True:
        verdict, told = look()
        if verdict == "gone":
            return told
        if verdict != "going":
            raise ocf.Failure(f"not fenced: {told}")
        if deadline.left() <= POLL_SECONDS:
            raise ocf.Failure(f"not fenced: {told}, still after {deadline.spent():.0f} s")
        sleep(POLL_SECONDS)


def states_of(root: Element) -> dict[str, str]:
    """The instances' states in an answer to DescribeInstances."""
    found = {}
    for item in root.iterfind("./{*}reservationSet/{*}item/{*}instancesSet/{*}item"):
        found[item.findtext("{*}instanceId") or ""] = item.findtext("{*}instanceState/{*}name") or ""
    return found


class Account:
    """EC2, as this host sees it. Its calls raise ApiError."""

    def __init__(self, region: str) -> None:
        metadata = Metadata()
        self.own = find_instance_id(metadata, CALL_SECONDS)
        self._client = session.ec2_client(region, metadata=metadata)

    def states(self, *instances: str) -> dict[str, str]:
        """By their ids: a call that names none fails while any zone of the region is disrupted (API reference).

        Where EC2 does not know one of them, that is an error; a filter shows the other one.
        """
        numbered = list(enumerate(instances, 1))
        call = {"Action": "DescribeInstances"}
        try:
            named = {f"InstanceId.{number}": instance for number, instance in numbered}
            return states_of(self._client.ask({**call, **named}, CALL_SECONDS))
        except ApiError as error:
            if error.code != "InvalidInstanceID.NotFound":
                raise
        filtered = {f"Filter.1.Value.{number}": instance for number, instance in numbered}
        return states_of(self._client.ask({**call, "Filter.1.Name": "instance-id", **filtered}, CALL_SECONDS))

    def may_stop(self, instances: Iterable[str]) -> None:
        """DryRun of what fence_aws does: returns if EC2 would do it. A host that is gone needs no fencing."""
        for instance in instances:
            try:
                stop = {"Action": "StopInstances", "Force": "true", "InstanceId.1": instance}
                self._client.dry_run(stop, CALL_SECONDS)
                is_protected = self._is_protected(instance)
            except ApiError as error:
                if error.code != "InvalidInstanceID.NotFound":
                    raise
                continue
            if is_protected:
                raise ocf.Failure(PROTECTED.format(instance))

    def _is_protected(self, instance: str) -> bool:
        """Whether EC2 refuses to stop it: no DryRun is known to tell. A role of an earlier release may not ask."""
        wanted = {"Action": "DescribeInstanceAttribute", "Attribute": "disableApiStop", "InstanceId": instance}
        try:
            answer = self._client.ask(wanted, CALL_SECONDS)
        except ApiError as error:
            if error.code == DENIED:
                return False
            raise
        return (answer.findtext("{*}disableApiStop/{*}value") or "").strip() == "true"


def options_of(lines: Iterable[str]) -> dict[str, str]:
    """NAME=VALUE, one a line; blank lines and comments are left out."""
    stripped = (line.strip() for line in lines)
    parts = (line.partition("=") for line in stripped if line and not line.startswith("#"))
    return {name.strip(): value.strip() for name, _unused, value in parts}


def act(options: Mapping[str, str]) -> str:
    """Do what the options say; returns what came of it. Raises Failure or ApiError."""
    action = options.get("action", "off")
    if action not in ("off", "monitor"):
        raise ocf.Failure(f"the action is {action!r}, not off, monitor or metadata")
    account = Account(_checked(options, "region", parsers.region))
    if action == "monitor":
        return _monitor(account, options)
    target = _checked(options, "plug", parsers.aws_id("i"))
    seconds = _checked({"power_timeout": str(DEFAULT_SECONDS), **options}, "power_timeout", parsers.integer(1, 3600))
    deadline = Deadline(seconds)
    return wait_gone(lambda: classify(account.states(account.own, target), account.own, target), deadline, time.sleep)


def _monitor(account: Account, options: Mapping[str, str]) -> str:
    """Whether this host could fence the other one: it knows who it is, and may stop both."""
    verdict, told = classify(account.states(account.own), account.own, account.own)
    if verdict == "unknown":
        raise ocf.Failure(told)
    hosts = [host for host in options.get("hosts", "").split(",") if host]
    if hosts:
        account.may_stop(hosts)
    return f"may stop {' and '.join(hosts) or 'no host'}"


def _checked(options: Mapping[str, str], name: str, parse: Callable[[str], Value]) -> Value:
    text = options.get(name, "")
    try:
        return parse(text)
    except ValueError as error:
        raise ocf.Failure(f"option {name}: {text!r} is {error}") from None


def main(arguments: Sequence[str], lines: Iterable[str]) -> int:
    """Returns 0, or 1 with the reason on stderr, where Pacemaker looks for it."""
    options = {"action": arguments[1]} if list(arguments[:1]) == ["-o"] and len(arguments) > 1 else options_of(lines)
    if options.get("action") == "metadata":
        print(METADATA)
        return 0
    log = Log(NAME, os.environ)
    try:
        told = act(options)
    except (ocf.Failure, ApiError) as error:
        reason = one_line(error.reason if isinstance(error, ocf.Failure) else str(error))
        log("error", action=options.get("action"), plug=options.get("plug"), reason=reason)
        sys.stderr.write(f"{reason}\n")
        return 1
    if options.get("action") != "monitor":
        log("notice", action=options.get("action"), plug=options.get("plug"), reason=told)
    return 0
