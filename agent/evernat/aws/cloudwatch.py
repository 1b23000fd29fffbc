# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Send metrics to CloudWatch."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING, NamedTuple

from evernat.aws import session

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping


class Datum(NamedTuple):
    """One data point. `at` is a Unix time."""

    metric: str
    dimensions: Mapping[str, str]
    value: float
    unit: str
    at: float


def parameters_of(namespace: str, data: Iterable[Datum]) -> dict[str, str]:
    """Return the request parameters for PutMetricData."""
    parameters = {"Action": "PutMetricData", "Namespace": namespace}
    for number, datum in enumerate(data, 1):
        member = f"MetricData.member.{number}"
        parameters[f"{member}.MetricName"] = datum.metric
        for position, (name, value) in enumerate(datum.dimensions.items(), 1):
            parameters[f"{member}.Dimensions.member.{position}.Name"] = name
            parameters[f"{member}.Dimensions.member.{position}.Value"] = value
        parameters[f"{member}.Value"] = f"{datum.value:.15g}"
        parameters[f"{member}.Unit"] = datum.unit
        parameters[f"{member}.Timestamp"] = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(datum.at))
    return parameters


def put(parameters: Mapping[str, str], region: str, seconds: float) -> None:
    """Send one request. Raises ApiError."""
    client = session.service_client("monitoring", region)
    try:
        client.ask(parameters, seconds)
    finally:
        client.server.close()
