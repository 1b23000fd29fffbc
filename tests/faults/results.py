# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Format case results as text and JSON. No I/O."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import asdict, dataclass
from typing import Any

from tests.faults import checker
from tests.faults.history import Event
from tests.faults.services import checker as services_checker


@dataclass(frozen=True)
class Result:
    """The result of one case; `error` is set if it could not run. Times are seconds. `bound` is the downtime limit."""

    case: str
    title: str
    row: str
    fencing: str
    history: str
    seconds: float
    violations: tuple[str, ...] = ()
    error: str | None = None
    injections: int = 0
    checks: int = 0
    moves: int = 0
    outage: float | None = None  # None: the case has no traffic
    bound: float | None = None
    lost: int = 0
    sent: int = 0
    timeline: tuple[tuple[str, float, float | None], ...] = ()  # (what, from, to) in seconds after the first fault
    window: tuple[float, float] | None = None  # the start and end of the run, on the same scale

    @property
    def passed(self) -> bool:
        return not self.violations and self.error is None

    @property
    def verdict(self) -> str:
        return "passed" if self.passed else "not played" if self.error is not None else "VIOLATED"


def of(events: Sequence[Event], history: str, seconds: float) -> Result:
    """Check a history and summarize it."""
    run = events[0]
    judge: Any = services_checker if "services" in run else checker
    found = judge.check(events)
    head = {"case": run["case"], "title": run["title"], "row": run["row"], "fencing": run["fencing"]}
    texts = tuple(map(str, found))
    if any(violation.invariant == "I0" for violation in found):  # an incomplete history has no valid figures
        return Result(**head, history=history, seconds=seconds, violations=texts, checks=len(judge.INVARIANTS))
    facts = judge.Facts(events)
    clients = facts.of("client")
    outages = facts.of("outage")
    return Result(
        **head,
        history=history,
        seconds=seconds,
        violations=texts,
        injections=len(facts.injections),
        checks=len(judge.INVARIANTS),
        moves=len(facts.moves()),
        outage=sum((event["ended"] or facts.end) - event["began"] for event in outages) if clients else None,
        bound=checker.outage_bound(facts),
        lost=sum(client["lost"] for client in clients),
        sent=sum(client["sent"] for client in clients),
        timeline=_timeline(facts),
        window=(facts.phases["steady"] - facts.zero, facts.end - facts.zero),
    )


def _timeline(facts: checker.Facts) -> tuple[tuple[str, float, float | None], ...]:
    heals = {event["number"]: event["t"] for event in facts.of("heal")}
    spans = [(event["do"], event["t"], heals[event["number"]]) for event in facts.injections]
    spans += [("outage", event["began"], event["ended"]) for event in facts.of("outage")]
    spans += [("attached" if event["instance"] else "free", event["t"], None) for event in facts.of("attachment")]
    zero = facts.zero
    return tuple((what, start - zero, None if end is None else end - zero) for what, start, end in spans)


def line(result: Result) -> str:
    """Format a result as one line, followed by its violations."""
    outage = "no traffic" if result.outage is None else f"{result.outage * 1000:5.0f} ms out, {result.lost} lost"
    head = (
        f"{result.verdict:10} {result.case} (fencing {result.fencing}): {result.moves} moves, {outage}, "
        f"{result.seconds:.0f} s"
    )
    below = [result.error] if result.error is not None else list(result.violations)
    if below:
        below.append(f"history: {result.history}")
    return "\n".join([head, *(f"    {text}" for text in below)])


def totals(results: Sequence[Result], todo: Sequence[str]) -> dict[str, Any]:
    return {
        "cases": len(results),
        "injections": sum(result.injections for result in results),
        "invariant_checks": sum(result.checks for result in results),
        "violations": sum(len(result.violations) for result in results),
        "not_played": sum(result.error is not None for result in results),
        "rows_to_do": list(todo),
    }


def summary(results: Sequence[Result], todo: Sequence[str]) -> str:
    """Format the totals."""
    counts = totals(results, todo)
    words = [
        f"cases: {counts['cases']}",
        f"injections: {counts['injections']}",
        f"invariant checks: {counts['invariant_checks']}",
        f"violations: {counts['violations']}",
    ]
    if counts["not_played"]:
        words.append(f"not played: {counts['not_played']}")
    if todo:
        words.append(f"rows of the table still to do: {len(todo)} ({', '.join(todo)})")
    return ", ".join(words)


def as_json(results: Sequence[Result], todo: Sequence[str], **about: Any) -> dict[str, Any]:
    rows = [{**asdict(result), "verdict": result.verdict} for result in results]
    return {**about, **totals(results, todo), "results": rows}
