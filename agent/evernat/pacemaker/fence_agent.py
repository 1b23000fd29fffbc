# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The fence agent fence_evernat_gone, which confirms that an instance is stopped or terminated. It stops nothing.

Debian's fence_aws stops instances, but fails for one that is already shutting down or terminated, so such a node could
never be fenced. Pacemaker runs this agent as the next fencing level.

Pacemaker passes the options as NAME=VALUE lines on stdin: action, plug (the instance to fence), region, hosts (both
instance IDs, comma-separated) and power_timeout (seconds).
"""

from __future__ import annotations

import os
import sys
import time
from typing import TYPE_CHECKING, TypeVar

from _evernat_core.agent_parameters import PARSERS
from _evernat_core.api import UNAUTHORIZED_CODE, ApiError
from evernat.aws import session
from evernat.aws.imds import Metadata, find_instance_id
from evernat.pacemaker import ocf
from evernat.state import peer_errors
from evernat.util.deadline import Deadline
from evernat.util.log import Log, one_line

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Mapping, Sequence
    from xml.etree.ElementTree import Element


Value = TypeVar("Value")

NAME = "fence_evernat_gone"
OFF_STATES = ("stopped", "terminated")
STOPPING_STATES = ("stopping", "shutting-down")
CALL_SECONDS = 10.0  # timeout of one EC2 call
POLL_SECONDS = 1.0
DEFAULT_POWER_TIMEOUT_SECONDS = 60
STOP_PROTECTION_MESSAGE = (
    "{0} is protected from being stopped (disableApiStop), so it can't be fenced, which would block a failover:"
    " run aws ec2 modify-instance-attribute --instance-id {0} --no-disable-api-stop"
)

METADATA = f"""<?xml version="1.0"?>
<resource-agent name="{NAME}" shortdesc="Confirms that an EC2 instance is stopped or terminated">
<longdesc>Succeeds if an instance is stopped, terminated or no longer exists, waits while it is stopping or
shutting-down, and fails otherwise. It stops nothing: use it as the fencing level after fence_aws.</longdesc>
<vendor-url/>
<parameters>
<parameter name="action" unique="0" required="1">
<getopt mixed="-o, --action=[action]"/><content type="string" default="off"/>
<shortdesc lang="en">Fencing action</shortdesc>
</parameter>
<parameter name="plug" unique="0" required="0">
<getopt mixed="-n, --plug=[id]"/><content type="string"/>
<shortdesc lang="en">ID of the instance to fence</shortdesc>
</parameter>
<parameter name="region" unique="0" required="1">
<getopt mixed="-r, --region=[region]"/><content type="string"/><shortdesc lang="en">AWS region</shortdesc>
</parameter>
<parameter name="hosts" unique="0" required="0">
<getopt mixed="--hosts=[ids]"/><content type="string"/>
<shortdesc lang="en">IDs of both instances; the monitor checks the IAM permission to stop them (DryRun)</shortdesc>
</parameter>
<parameter name="power_timeout" unique="0" required="0">
<getopt mixed="--power-timeout=[seconds]"/><content type="second" default="{DEFAULT_POWER_TIMEOUT_SECONDS}"/>
<shortdesc lang="en">Seconds to wait for an instance that is shutting down</shortdesc>
</parameter>
</parameters>
<actions>
<action name="off"/>
<action name="monitor"/>
<action name="metadata"/>
</actions>
</resource-agent>"""


def classify(states: Mapping[str, str], own: str, target: str) -> tuple[str, str]:
    """Classify the target instance as "gone", "going", "alive" or "unknown", and return that with the reason.

    `states` must include this instance. Otherwise a missing target could simply be in another region or account.
    """
    if own not in states:
        return "unknown", f"EC2 does not list this instance ({own}): check the region and the account"
    state = states.get(target)
    if state is None:
        return "gone", f"EC2 no longer lists {target}"
    if not state:
        return "unknown", f"EC2 returned no state for {target}"
    verdict = "gone" if state in OFF_STATES else "going" if state in STOPPING_STATES else "alive"
    return verdict, f"EC2 reports that {target} is {state}"


def wait_gone(poll: Callable[[], tuple[str, str]], deadline: Deadline, sleep: Callable[[float], None]) -> str:
    """Poll until the target is gone and return the reason. Raises Failure if it is not going down, or on timeout."""
    while True:
        verdict, message = poll()
        if verdict == "gone":
            return message
        if verdict != "going":
            raise ocf.Failure(f"not fenced: {message}")
        if deadline.left() <= POLL_SECONDS:
            raise ocf.Failure(f"not fenced: {message}, still after {deadline.spent():.0f} s")
        sleep(POLL_SECONDS)


def states_of(root: Element) -> dict[str, str]:
    """Return the state of each instance in a DescribeInstances response."""
    found = {}
    for item in root.iterfind("./{*}reservationSet/{*}item/{*}instancesSet/{*}item"):
        found[item.findtext("{*}instanceId") or ""] = item.findtext("{*}instanceState/{*}name") or ""
    return found


class FencingClient:
    """The fence agent's EC2 calls, made with this instance's IAM role. All methods raise ApiError."""

    def __init__(self, region: str) -> None:
        metadata = Metadata()
        self.own = find_instance_id(metadata, CALL_SECONDS)
        self._client = session.ec2_client(region, metadata=metadata)

    def states(self, *instances: str) -> dict[str, str]:
        """Return the state of each of the given instances that exists.

        Query by ID first: a call without IDs fails while any AZ in the region is disrupted (API reference). An unknown
        ID fails the whole call, so fall back to a filter, which returns the remaining instance.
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
        """Dry-run the call that fence_aws makes, and raise if it would fail. Skip instances that no longer exist."""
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
                raise ocf.Failure(STOP_PROTECTION_MESSAGE.format(instance))

    def _is_protected(self, instance: str) -> bool:
        """Return True if stop protection is enabled, which a dry run is not known to detect.

        The IAM role of an earlier release lacks the permission for this query, so a denial returns False.
        """
        wanted = {"Action": "DescribeInstanceAttribute", "Attribute": "disableApiStop", "InstanceId": instance}
        try:
            answer = self._client.ask(wanted, CALL_SECONDS)
        except ApiError as error:
            if error.code == UNAUTHORIZED_CODE:
                return False
            raise
        return (answer.findtext("{*}disableApiStop/{*}value") or "").strip() == "true"


def options_of(lines: Iterable[str]) -> dict[str, str]:
    """Parse NAME=VALUE lines, skipping blank lines and comments."""
    stripped = (line.strip() for line in lines)
    parts = (line.partition("=") for line in stripped if line and not line.startswith("#"))
    return {name.strip(): value.strip() for name, _unused, value in parts}


def act(options: Mapping[str, str]) -> str:
    """Run the requested action and return a message with the outcome. Raises Failure or ApiError."""
    action = options.get("action", "off")
    if action not in ("off", "monitor"):
        raise ocf.Failure(f"the action is {action!r}, not off, monitor or metadata")
    account = FencingClient(_checked(options, "region", PARSERS["region"]))
    if action == "monitor":
        return _monitor(account, options)
    target = _checked(options, "plug", PARSERS["instance_id"])
    seconds = _checked(
        {"power_timeout": str(DEFAULT_POWER_TIMEOUT_SECONDS), **options}, "power_timeout", PARSERS["power_timeout"]
    )
    deadline = Deadline(seconds)
    return wait_gone(lambda: _poll(account, target), deadline, time.sleep)


def _poll(account: FencingClient, target: str) -> tuple[str, str]:
    """Classify the target, and store the reason for `evernat status` if its state is unknown. Raises ApiError."""
    try:
        verdict, message = classify(account.states(account.own, target), account.own, target)
    except ApiError as error:
        peer_errors.record(peer_errors.FENCING, f"ec2:DescribeInstances failed: {error}")
        raise
    peer_errors.record(peer_errors.FENCING, message if verdict == "unknown" else "")
    return verdict, message


def _monitor(account: FencingClient, options: Mapping[str, str]) -> str:
    """Check that this node could fence its peer: EC2 lists this instance and permits it to stop both."""
    verdict, message = classify(account.states(account.own), account.own, account.own)
    if verdict == "unknown":
        raise ocf.Failure(message)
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
    """Run the agent. Return 0, or 1 with the reason on stderr, where Pacemaker reads it."""
    options = {"action": arguments[1]} if list(arguments[:1]) == ["-o"] and len(arguments) > 1 else options_of(lines)
    if options.get("action") == "metadata":
        print(METADATA)
        return 0
    log = Log(NAME, os.environ)
    try:
        message = act(options)
    except (ocf.Failure, ApiError) as error:
        reason = one_line(error.reason if isinstance(error, ocf.Failure) else str(error))
        log("error", action=options.get("action"), plug=options.get("plug"), reason=reason)
        sys.stderr.write(f"{reason}\n")
        return 1
    if options.get("action") != "monitor":
        log("notice", action=options.get("action"), plug=options.get("plug"), reason=message)
    return 0
