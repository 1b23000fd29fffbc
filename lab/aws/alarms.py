# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""CloudWatch's metric alarms. moto stores the metrics, but evaluates no alarm.

An alarm is evaluated at its creation, and then once a minute, on the periods that are complete. That happens when
someone reads it, for all the time that has passed. The actions are recorded in its history, and not sent.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import UTC
from typing import Any, NamedTuple

from lab.aws import alarm_rules

EVALUATION_SECONDS = 60
NEW_METRIC_SECONDS = 120  # "it can take up to 2 minutes before you can retrieve statistics" (user guide)
STATISTICS: dict[str, Any] = {
    "Maximum": max,
    "Minimum": min,
    "Sum": sum,
    "SampleCount": len,
    "Average": lambda values: sum(values) / len(values),
}
FILL = re.compile(r"FILL\((\w+), *(-?[0-9.]+)\)")


class Transition(NamedTuple):
    """A change of an alarm's state, and the topics that it notifies."""

    at: float
    state: str
    actions: tuple[str, ...]


@dataclass
class Alarm:
    """`request` has the parameters of PutMetricAlarm."""

    request: dict[str, Any]
    arn: str
    due: float  # the next evaluation
    tags: dict[str, str] = field(default_factory=dict)
    state: str = alarm_rules.INSUFFICIENT_DATA
    history: list[Transition] = field(default_factory=list)

    def catch_up(self, metrics: Any, now: float) -> None:
        """Make the evaluations that are due. `metrics` is moto's list of data points."""
        request, (statistic, fill) = self.request, source_of(self.request)
        points, period, periods = (
            _points(metrics, statistic["Metric"]),
            statistic["Period"],
            request["EvaluationPeriods"],
        )
        compare = alarm_rules.COMPARISONS[request["ComparisonOperator"]]
        while self.due <= now:
            visible = points if points and min(points)[0] + NEW_METRIC_SECONDS <= self.due else []
            end = int(self.due // period)
            breaches = []
            for number in range(end - periods - alarm_rules.EXTRA_PERIODS, end):
                values = [value for at, value in visible if at // period == number]
                value = STATISTICS[statistic["Stat"]](values) if values else fill
                breaches.append(None if value is None else compare(value, request["Threshold"]))
            needed, treatment = request.get("DatapointsToAlarm", periods), request.get("TreatMissingData", "missing")
            self._enter(alarm_rules.state(breaches, periods, needed, treatment, self.state))
            self.due += EVALUATION_SECONDS

    def _enter(self, state: str) -> None:
        if state != self.state:
            key = {alarm_rules.OK: "OKActions", alarm_rules.ALARM: "AlarmActions"}.get(state, "InsufficientDataActions")
            actions = self.request.get(key, ()) if self.request.get("ActionsEnabled", True) else ()
            self.state = state
            self.history.append(Transition(self.due, state, tuple(actions)))


def source_of(request: Mapping[str, Any]) -> tuple[Mapping[str, Any], float | None]:
    """Return an alarm's MetricStat, and the value with which an expression fills missing points."""
    if "Metrics" not in request:
        metric = {key: request[key] for key in ("Namespace", "MetricName", "Dimensions") if key in request}
        return {"Metric": metric, "Period": request["Period"], "Stat": request["Statistic"]}, None
    queries = {each["Id"]: each for each in request["Metrics"]}
    [returned] = (each for each in queries.values() if each.get("ReturnData", True))
    if "MetricStat" in returned:
        return returned["MetricStat"], None
    found = FILL.fullmatch(returned["Expression"])
    if not found:
        raise NotImplementedError(f"the expression {returned['Expression']}")
    return queries[found[1]]["MetricStat"], float(found[2])


def _points(metrics: Any, metric: Mapping[str, Any]) -> list[tuple[float, float]]:
    """Return the times and values of a metric. All of its dimensions must match."""
    wanted = metric["Namespace"], metric["MetricName"], {(d["Name"], d["Value"]) for d in metric.get("Dimensions", ())}
    return [
        (each.timestamp.replace(tzinfo=each.timestamp.tzinfo or UTC).timestamp(), each.value)
        for each in metrics
        if (each.namespace, each.name, {(d.name, d.value) for d in each.dimensions}) == wanted
    ]
