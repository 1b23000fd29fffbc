# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The generated parts of metrics.md: the Prometheus metrics and alerting rules."""

from __future__ import annotations

import re

import yaml

from evernat.egress.condition import Condition
from evernat.egress.files import Status
from evernat.health import metrics
from evernat.health.translator_state import TranslatorState
from lab import ROOT
from tests.support.docs import markdown
from tests.support.node.recorded import seen_in_zones

RULES = ROOT / "roles/monitoring/files/evernat.rules.yml"


def families() -> list[tuple[str, str, str, list[str]]]:
    """Return the name, type, help and labels of each metric, from a node on which all of them have samples."""
    snapshots = seen_in_zones("nat-a")
    node = snapshots[0]
    node.egress = Condition("enforce", Status({"dns": 1}, *[0] * 9))
    node.nat64 = TranslatorState()
    node.gone = {"nat-b": 1.0}
    node.dropped = {"drop": 0}
    node.throttled_packets = {"pps": 0}
    node.moves = [{"number": 1, "at": 1.0, "phases": {"routes": 1.0}}]
    return [
        (f"evernat_{name}", kind, text, [*samples[0][0]]) for name, kind, text, samples in metrics._families(snapshots)
    ]


def table() -> str:
    rows = [[f"`{name}`", kind, markdown.code_list(labels), text] for name, kind, text, labels in sorted(families())]
    return markdown.table(["Metric", "Type", "Labels", "Meaning"], rows)


def alert(name: str) -> str:
    """Return an alert's heading, severity, delay and expression."""
    [rule] = [each for each in _rules() if each["alert"] == name]
    delay = f", after {re.sub('m$', ' min', rule['for'].replace('s', ' s'))}" if "for" in rule else ""
    return f"### {name}\n\nSeverity `{rule['labels']['severity']}`{delay}:\n\n```promql\n{rule['expr']}\n```"


def alert_names() -> list[str]:
    return [rule["alert"] for rule in _rules()]


def _rules() -> list[dict]:
    [group] = yaml.safe_load(RULES.read_text())["groups"]
    return group["rules"]
