# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evaluate whether a NAT instance could take over, and what `terraform apply` is still waiting for. No I/O.

`status` is the output of `evernat status --json`, or empty if the instance has none yet.
Its key `troubles` lists the cluster's problems, and `services` the egress IPs, each with its active node (`holder`).
A `Report` is the state that an instance has published in S3.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from _evernat_core import bypass
from _evernat_core.problems import CRITICAL, ROLLOUT, blocks
from rollout import clients, layout
from rollout.model import ACTIVE, APPLIED, IN_SERVICE, STANDBY, Json, Report, Target

# The active node's translator is down, which delays the routes. A standby without a translator is not ready.
NAT64_DOWN_KIND = "nat64-down"


def _node(status: Json, host: str) -> Json:
    return next((each for each in status.get("hosts") or () if each["name"] == host), {})


def online(status: Json) -> list[str]:
    return [each["name"] for each in status.get("hosts") or () if each["online"]]


def role(status: Json, host: str) -> str:
    """Return ACTIVE or STANDBY, or an empty string if the node is offline."""
    node = _node(status, host)
    return ACTIVE if node.get("serves") else STANDBY if node.get("online") else ""


def could_take_over(status: Json, host: str) -> bool:
    """Return whether a failover would go to the node, and it has no problem that blocks a rollout."""
    node = _node(status, host)
    is_blocked = any(each["host"] == host and blocks(each["kind"], ROLLOUT) for each in status.get("troubles") or ())
    takes_over = node.get("takes_over", node.get("ready"))  # up to version 0.6.0, `ready` had this meaning
    return bool(takes_over) and not is_blocked


def is_in_service(host: str, report: Report, own_status: Json) -> bool:
    """Return whether `host` is ready according to both its report and the status on the local instance.

    The report alone is not enough, because it stays in S3 after a crash.
    """
    return report.lifecycle == IN_SERVICE and report.could_take_over and could_take_over(own_status, host)


def is_failed_over(status: Json, host: str) -> bool:
    """Return whether the egress IP of `host` has failed over to another instance."""
    return any(each["name"] == host and each["holder"] not in (host, "", None) for each in status.get("services") or ())


def may_fail_back(status: Json, host: str) -> bool:
    """Return whether the egress IP of `host` has failed over, and `host` has no unresolved path failure."""
    return is_failed_over(status, host) and not any(
        each["kind"] == "path-failed" and each["host"] == host and each.get("service") in (host, None)
        for each in status.get("troubles") or ()
    )


def is_critical(status: Json) -> bool:
    return any(each["level"] == CRITICAL for each in status.get("troubles") or ())


def is_patching(status: Json) -> bool:
    """Return whether the maintenance window is patching an instance."""
    return any(each["kind"] == "patching" for each in status.get("troubles") or ())


def problems(status: Json) -> list[str]:
    return [f"{each['level']}: {each['text']}. To fix it: {each['remedy']}" for each in status.get("troubles") or ()]


def unready_instances(target: Target, reports: Mapping[str, Report], status: Json) -> dict[str, str]:
    """Return what each instance lacks before the routes may change. Empty if all are ready."""
    reasons = {name: _unready_reason(name, reports.get(name), target, status) for name in layout.names(target.layout)}
    return {name: text for name, text in reasons.items() if text}


def _unready_reason(name: str, report: Report | None, target: Target, status: Json) -> str:
    if report is None:
        return f"{name} has not reported"
    if report.progress(target) < APPLIED or report.digest != target.digest or report.outdated:
        return f"{name} is not up to date ({report.activity})"
    if not (is_in_service(name, report, status) and status.get("served")):
        return f"{name} could not take over ({next(iter(report.problems), report.lifecycle)})"
    for each in report.status.get("troubles") or ():
        if each["kind"] == NAT64_DOWN_KIND:
            return f"{name} is not ready for NAT64 ({each['text']})"
    return ""


def unready_routes(target: Target, own: Report, vpc: clients.Vpc, is_bypassed: bool = False) -> Iterator[str]:
    """Yield what keeps the routes from working now, and after a failover. A bypass keeps its routes."""
    for route, next_hop in clients.unrouted(target.config.variables, vpc).items():
        if not (is_bypassed and bypass.is_gateway(next_hop)):
            yield f"{route} does not lead to the cluster"
    if own.digest != target.digest:
        yield f"the instance has not taken over the route tables ({own.activity})"
    nodes = {node["name"]: node for node in target.variables["cluster_nodes"]}
    for service in own.status.get("services") or ():
        if service["name"] in nodes and service["holder"] in nodes:
            holder = nodes[service["holder"]]["interface_id"]
            for route in clients.misrouted(nodes[service["name"]], holder, target.variables, vpc):
                yield f"{route} does not lead to {service['holder']}"
    yield from (text for text in own.problems if text.startswith(CRITICAL))
    if (alarms := own.status.get("alarms")) and not alarms["established"]:  # a new alarm would fire
        yield f"CloudWatch does not have the instance's health yet ({alarms['error'] or 'a new metric takes a while'})"
    if not own.could_take_over:
        yield f"the instance could not take over ({next(iter(own.problems), own.activity)})"
