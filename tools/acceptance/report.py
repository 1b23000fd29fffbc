# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evaluate the results of an acceptance run, and format them for sharing. No I/O."""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass, field
from typing import Any

PASSED, FAILED, INCOMPLETE, INTERRUPTED, SKIPPED = "passed", "failed", "incomplete", "interrupted", "skipped"
RUNNING, NOT_RUN = "running", "not run"
# By their names in the playbook's variables and in its record. The replacement then has to carry the other faults.
FAULTS = {"terminate": "terminate", "planned_move": "planned move", "crash": "crash"}
ASSUMED_WRITE_SECONDS, WRITE_TOLERANCE = 0.1, 5
OTHER_CLUSTERS = {
    "Packets flow during a detach": "Needs `trial` on a floating ENI",
    "A detach from a hung instance completes": "Needs `trial` with the fault `hang` on a floating ENI",
    "The router `fe80:ec2::1` responds to a link without a global address": "Needs a cluster with NAT64",
    "A wait condition handle's physical ID is its whole URL": "Holds if the stage Deploy passes with Terraform",
}
# The keys of `evernat measure` for the duration of each kind of write.
WRITES = {"tag": "CreateTags", "call": "AssociateAddress", "release": "DisassociateAddress", "route": "ReplaceRoute"}
ADDRESS = re.compile(r"(?<![\d.])\d{1,3}(?:\.\d{1,3}){3}(?!\.?\d)")
LOCAL_ADDRESS = re.compile(r"(?:0|10|127|169\.254|172\.(?:1[6-9]|2\d|3[01])|192\.168|22[4-9]|2[3-5]\d)\.")
SECRET_PATTERNS = (
    (r"(arn:[\w-]+:(?:iam|sts)::\w+:(?:user|assumed-role|federated-user))/[\w+=,.@/-]+", r"\1/REDACTED"),
    (r"(?<![\w.])\d{12}(?!\w)", "ACCOUNT"),
    (r"\b(?:AKIA|ASIA|AIDA|AROA)[A-Z0-9]{16,}", "REDACTED"),
    (r"(?i)((?:Signature|Security-Token|Credential|AWSAccessKeyId)=)[^&\s\"']+", r"\1REDACTED"),
    (r"(Encoded authorization failure message: )[\w-]+", r"\1REDACTED"),
    (r"(?s)-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(?:-----END [A-Z ]*PRIVATE KEY-----|\Z)", "REDACTED"),
    (r"\x1b\[[0-9;?]*[A-Za-z]|\r", ""),  # the colors of a console
)


@dataclass(frozen=True)
class Answer:
    """What AWS did. `holds` is None if the question could not be asked."""

    assumption: str
    holds: bool | None
    seen: str


@dataclass
class Stage:
    name: str
    result: str = NOT_RUN
    started: str = ""
    seconds: int | None = None
    cause: str = ""


@dataclass
class Report:
    """`trial` is the record of that playbook. `bypass` has the web client's requests during each direction."""

    name: str
    tool: str
    region: str
    is_aws: bool
    cleanup_command: str
    changed_settings: list[str]
    versions: dict[str, str] = field(default_factory=dict)
    stages: list[Stage] = field(default_factory=list)
    answers: list[Answer] = field(default_factory=list)
    trial: dict[str, Any] = field(default_factory=dict)
    bypass: dict[str, Any] = field(default_factory=dict)
    scaling_activities: list[dict[str, Any]] = field(default_factory=list)
    logs: dict[str, str] = field(default_factory=dict)

    @property
    def result(self) -> str:
        results = {stage.result for stage in self.stages}
        worst = next((each for each in (FAILED, INTERRUPTED) if each in results), None)
        return worst or (PASSED if results <= {PASSED, SKIPPED} else INCOMPLETE)


def trial_failures(trial: Mapping[str, Any]) -> list[str]:
    """Return what the clients suffered besides a short outage, followed by the likely causes."""
    failures = [f"{fault}: not measured." for fault in FAULTS.values() if fault not in trial["faults"]]
    if trial.get("error"):
        failures.append(f"The trial ended early. {trial['error']}")
    failures += trial["harm"]
    failures += [
        f"{run['fault']}: the traffic did not settle." for run in trial["runs"] if not run["traffic"]["settled"]
    ]
    return [*failures, *trial["causes"]] if failures else []


def traffic_answers(trial: Mapping[str, Any]) -> list[Answer]:
    """Return the answers to the questions that need traffic, from the record of a complete trial."""
    faults = trial["faults"].values()
    writes = {action: run[key] for run in trial["ec2"].get("runs", ()) for key, action in WRITES.items()}
    downtime = trial["faults"]["planned move"]["worst_ms"]
    alive, total = (sum(each[key] for each in faults) for key in ("connections_alive", "connections"))
    return [
        Answer(
            f"A write takes {ASSUMED_WRITE_SECONDS} s",
            max(writes.values()) <= WRITE_TOLERANCE * ASSUMED_WRITE_SECONDS if writes else None,
            _durations(writes) or "The writes were not timed",
        ),
        Answer("An Elastic IP moves at once for all flows", downtime == 0, f"{_seconds(downtime)} of downtime"),
        # With a known cause, the loss says nothing about AWS.
        Answer(
            "Untracked connections survive a move",
            None if alive < total and trial["causes"] else alive == total,
            f"{alive} of {total} did",
        ),
    ]


def redact(data: Any, secrets: Iterable[str]) -> Any:
    """Return a copy of JSON data without account IDs, user names, credentials and the given strings."""
    hidden = sorted(filter(None, secrets), key=len, reverse=True)
    if isinstance(data, dict):
        return {redact(key, hidden): redact(value, hidden) for key, value in data.items()}
    if isinstance(data, list):
        return [redact(value, hidden) for value in data]
    if isinstance(data, str):
        for pattern, replacement in SECRET_PATTERNS:
            data = re.sub(pattern, replacement, data)
        for secret in hidden:
            data = re.sub(rf"(?<![0-9]){re.escape(secret)}(?![0-9])", "REDACTED", data)
    return data


def hide_addresses(text: str, kept: Collection[str]) -> str:
    """Replace the public addresses with numbered names. Logs show the user's own, which the command may not know."""
    names: dict[str, str] = {}

    def replace(match: re.Match[str]) -> str:
        address = match[0]
        if address in kept or LOCAL_ADDRESS.match(address):
            return address
        return names.setdefault(address, f"ADDRESS-{len(names) + 1}")

    return ADDRESS.sub(replace, text)


def as_data(report: Report, secrets: Iterable[str]) -> dict[str, Any]:
    """Return the report for sharing. Of the public addresses, it has only those that the test's clients had."""
    data = redact({"result": report.result, **asdict(report)}, secrets)
    measured = [*report.trial.get("faults", {}).values(), *report.bypass.values()]
    kept = {address for each in measured for address in each["addresses"]}
    return dict(json.loads(hide_addresses(json.dumps(data, ensure_ascii=False), kept)))


def as_markdown(data: Mapping[str, Any]) -> str:
    """Format the result of `as_data`. The JSON at the end omits only the logs, which precede it."""
    versions = ", ".join(f"{name} {version}" for name, version in data["versions"].items())
    parts = [f"# Acceptance test of evernat.aws: {data['result']}"]
    if not data["is_aws"]:
        parts += ["**The endpoint was not AWS. These results say nothing about AWS.**"]
    parts += [f"Run `{data['name']}`, with {data['tool']} in {data['region']}. Versions: {versions}."]
    if data["changed_settings"]:
        parts += [f"Changed settings: {', '.join(data['changed_settings'])}."]
    if data["stages"][-1]["result"] != PASSED:
        parts += [f"**Resources may remain, and cost money.** Remove them with `{data['cleanup_command']}`."]
    for stage in data["stages"]:
        if stage["cause"]:
            parts += [f"## {stage['name']}: {stage['result']}", _block(stage["cause"])]
    timeline = [(each["started"], each["name"], each["seconds"], each["result"]) for each in data["stages"]]
    parts += ["## Timeline", _table(("Start", "Stage", "Seconds", "Result"), timeline)]
    parts += [*_client_section(data), *_delay_section(data), *_answer_section(data)]
    for title, text in data["logs"].items():
        parts += [f"## Log: {title}", _block(text)]
    without_logs = {key: value for key, value in data.items() if key != "logs"}
    parts += ["## JSON", _block(json.dumps(without_logs, indent=1), "json")]
    return "\n\n".join(parts) + "\n"


def _client_section(data: Mapping[str, Any]) -> list[str]:
    faults = [
        (
            fault, _seconds(each["worst_ms"]), f"{each['connections_alive']} of {each['connections']}",
            _seconds(each["longest_pause_ms"]), ", ".join(each["addresses"]),
        )
        for fault, each in data["trial"].get("faults", {}).items()
    ]  # fmt: skip
    steps = [
        (step, f"{each['failed']} of {each['requests']}", f"{each['longest_gap_s']} s", ", ".join(each["addresses"]))
        for step, each in data["bypass"].items()
    ]
    parts = []
    if faults:
        parts += [
            "Each fault was injected once. Downtime is measured with a UDP packet every 10 ms. A terminated instance"
            " shuts down, and can hand over its traffic. A crashed one cannot."
        ]
        parts += [_table(("Fault", "Downtime", "Connections alive", "Longest TCP stall", "Address"), faults)]
    if steps:
        parts += [
            "A bypass changes the address, which breaks connections. This client made an HTTPS request each second."
        ]
        parts += [_table(("Bypass", "Failed requests", "Longest time between answers", "Addresses"), steps)]
    return ["## What the clients saw", *parts] if parts else []


def _delay_section(data: Mapping[str, Any]) -> list[str]:
    trial = data["trial"]
    rows = [(f"Phases of the move: {run['fault']}", _durations(run["phases"])) for run in trial.get("runs", ())]
    labels = {
        "off": "Until packets stop using a disassociated Elastic IP",
        "on": "Until packets use an associated Elastic IP",
    }
    for run in trial.get("ec2", {}).get("runs", ()):
        rows += [(f"The call {action}, from a node", f"{run[key]:.2f} s") for key, action in WRITES.items()]
        rows += [(label, f"{run[key]:.2f} s") for key, label in labels.items()]
    for age in trial.get("ages", ()):
        longest = "over 30 s" if age["not_shown"] else f"{age['longest_until_shown_s']:.1f} s"
        rows += [(f"Until a read shows {age['what']}", f"{longest} (longest of {age['n']})")]
    for each in data["scaling_activities"]:
        duration = "unfinished" if each["seconds"] is None else f"{each['seconds']} s"
        rows += [(f"{each['started']} {each['description']}", f"{duration}, {each['status']}")]
    return ["## AWS's delays", _table(("Step", "Duration"), rows)] if rows else []


def _answer_section(data: Mapping[str, Any]) -> list[str]:
    words = {True: "yes", False: "**no**", None: "**unanswered**"}
    rows = [(each["assumption"], words[each["holds"]], each["seen"]) for each in data["answers"]]
    if not rows:
        return []
    rows += [(assumption, "not asked", reason) for assumption, reason in OTHER_CLUSTERS.items()]
    intro = "The table of that name in `docs/development/design.md` says what the product does with the other answer."
    return ["## Unconfirmed AWS behavior", intro, _table(("Assumption", "Holds", "Seen"), rows)]


def _table(header: Sequence[str], rows: Iterable[Sequence[object]]) -> str:
    def cell(value: object) -> str:
        return "" if value is None else " ".join(str(value).split()).replace("|", "\\|")

    return "\n".join(f"| {' | '.join(map(cell, row))} |" for row in (header, ["---"] * len(header), *rows))


def _block(text: str, language: str = "text") -> str:
    fence = "`" * max([3, *(len(ticks) + 1 for ticks in re.findall("`+", text))])
    return f"{fence}{language}\n{text}\n{fence}"


def _seconds(milliseconds: float | None) -> str:
    return "no end" if milliseconds is None else f"{milliseconds / 1000:.2f} s"


def _durations(phases: Mapping[str, float]) -> str:
    return ", ".join(f"{phase} {seconds:.2f} s" for phase, seconds in phases.items())
