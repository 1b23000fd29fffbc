# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the failed actions that Pacemaker does not recover from by itself ("stalls"), and decide when to retry. No I/O.

- After a failed stop, Pacemaker blocks the resource, unless it fences the node.
- The failure of an action whose agent was missing never expires.
- Pacemaker does not wait for a new monitor (`op_no_wait`), and so may overlook its first result.

lifecycle/recovery.py retries by making Pacemaker probe the resource again.
"""

from __future__ import annotations

from _evernat_core.parsers import number
from evernat.pacemaker.names import RETRIED
from evernat.pacemaker.ocf import OCF_DEGRADED, OCF_SUCCESS
from evernat.util.log import MAX_REASON_CHARS, one_line

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence
    from xml.etree.ElementTree import Element

PENDING, DONE, TIMED_OUT, NOT_INSTALLED = "-1", "0", "2", "7"  # values of an operation's `op-status`
# The pause after a retry doubles up to its limit. With the timer's interval, NAT is still back within two minutes.
FIRST_PAUSE_SECONDS = 5.0
MAX_PAUSE_SECONDS = 60.0
REMEMBER_SECONDS = 60.0  # how long a successful retry is reported, and its node avoided


class Retry:
    """The last retry of a resource on a node, which the node attribute `retried-RESOURCE` stores.

    count: the number of retries in a row.
    at: when it was made, in seconds since the epoch.
    failure: the action that had failed, and why.
    """

    def __init__(self, count: int, at: int, failure: str) -> None:
        self.count = count
        self.at = at
        self.failure = failure

    @classmethod
    def parse(cls, value: str) -> Retry | None:
        count, _space, rest = value.partition(" ")
        at, _space, failure = rest.partition(" ")
        if not (count.isdecimal() and at.isdecimal()):
            return None
        return cls(int(count), int(at), failure)

    def as_attribute(self) -> str:
        return f"{self.count} {self.at} {self.failure}"

    def age(self, now: float) -> float:
        """Return the seconds since the retry. A clock that was set back must not delay the next one."""
        return abs(now - self.at)

    def is_recent(self, now: float) -> bool:
        return self.age(now) < REMEMBER_SECONDS


class History:
    """The state of one resource on one node.

    stall: the failed action that Pacemaker does not recover from, with its reason; empty if there is none.
    is_busy: a start, stop or probe is in progress.
    """

    def __init__(self, resource: str, host: str, stall: str, is_busy: bool, retry: Retry | None) -> None:
        self.resource = resource
        self.host = host
        self.stall = stall
        self.is_busy = is_busy
        self.retry = retry

    @property
    def attribute(self) -> str:
        return f"{RETRIED}-{self.resource}"


def histories(cib: Element) -> Iterator[History]:
    """Yield the state of each of evernat's resources on each member of the cluster."""
    has_fencing = cib.find(".//crm_config//nvpair[@name='stonith-enabled'][@value='true']") is not None
    for node in cib.iterfind("./status/node_state[@join='member']"):
        attributes = {pair.get("name"): pair.get("value", "") for pair in node.iter("nvpair")}
        for resource in node.iterfind(".//lrm_resource[@provider='evernat']"):
            name = resource.get("id", "")
            operations = resource.findall("lrm_rsc_op")
            yield History(
                resource=name,
                host=node.get("uname", ""),
                stall=_stall(operations, has_fencing),
                is_busy=any(each.get("op-status") == PENDING and not _recurs(each) for each in operations),
                retry=Retry.parse(attributes.get(f"{RETRIED}-{name}", "")),
            )


def next_retry(history: History, now: float) -> Retry | None:
    """Return the retry that is due, or None."""
    last = history.retry
    if not history.stall or history.is_busy:
        return None
    if last is None:
        return Retry(1, int(now), history.stall)
    if last.age(now) < _pause(last.count):
        return None
    return Retry(last.count + 1, int(now), history.stall)


def has_recovered(history: History, now: float) -> bool:
    """Return whether the record of the last retry can be deleted."""
    if history.retry is None or history.stall or history.is_busy:
        return False
    return not history.retry.is_recent(now)


def _pause(retries: int) -> float:
    doublings = min(retries - 1, 10)
    return min(FIRST_PAUSE_SECONDS * 2.0**doublings, MAX_PAUSE_SECONDS)


def _stall(operations: Sequence[Element], has_fencing: bool) -> str:
    failures = [each for each in operations if _has_failed(each)]
    for failure in failures:
        if failure.get("operation") == "stop":
            return "" if has_fencing else _describe(failure)
    for failure in failures:
        is_newest = all(_call(each) < _call(failure) for each in operations if each is not failure)
        if failure.get("op-status") == NOT_INSTALLED or (_recurs(failure) and is_newest):
            return _describe(failure)
    return ""


def _has_failed(operation: Element) -> bool:
    status = operation.get("op-status")
    if status == DONE:
        return number(operation.get("rc-code", "")) not in (OCF_SUCCESS, OCF_DEGRADED)
    return status != PENDING


def _recurs(operation: Element) -> bool:
    return operation.get("interval", "0") != "0"


def _call(operation: Element) -> int:
    """Return the position in the node's history, or 0 for a pending operation."""
    return number(operation.get("call-id", "")) or 0


def _describe(failure: Element) -> str:
    default = "timed out" if failure.get("op-status") == TIMED_OUT else f"exit code {failure.get('rc-code')}"
    reason = one_line(failure.get("exit-reason", ""))[:MAX_REASON_CHARS]
    return f"{failure.get('operation')}: {reason or default}"
