# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe the plan or the result of `evernat move`. No I/O."""

from __future__ import annotations

from typing import TYPE_CHECKING

from evernat.cli import status
from evernat.cli.move_plan import Move, Options

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence


def report_lines(planned: Sequence[Move], options: Options, suggested: str = "") -> list[str]:
    """Return the output lines: the results, or the plan for --check. No I/O."""
    if suggested:
        return [
            "Nothing was moved: each egress IP is on its preferred node.",
            f"To move the traffic off {suggested}, run: sudo evernat move --from {suggested}",
        ]
    if not planned:
        return ["There is nothing to move."]
    lines = [_describe_plan(move) if options.checks else _describe_result(move) for move in planned]
    return [*lines, *_describe_failback(planned, options.checks)]


def as_paragraph(lines: Sequence[str]) -> str:
    """Join output lines. A period separates a command that ends a line from the next sentence."""
    sentences = [line if line.endswith(".") else f"{line}." for line in lines[:-1]]
    return " ".join([*sentences, *lines[-1:]])


def _describe_failback(planned: Sequence[Move], is_dry_run: bool) -> Iterator[str]:
    """Say when the traffic returns to the preferred nodes that it has left, and how to prevent that."""
    for move in planned:
        state = move.seen.cluster
        has_moved = is_dry_run or move.holder == move.new
        if not has_moved or not state or state.home != move.old:
            continue
        if not state.home_after:
            yield f"Automatic failback is off. To return the traffic to {move.old}, run: sudo evernat move"
            continue
        minutes, seconds = divmod(state.home_after, 60)
        delay = f"{minutes} minutes" if minutes > 1 and not seconds else f"{state.home_after} s"
        standby = f"sudo crm_standby --node {move.old}"
        yield f"The traffic fails back once {move.old} has been ready for {delay}."
        yield f"To prevent that, run: {standby} --update on"
        yield f"In standby mode, {move.old} takes no traffic, even in a failure, until you run: {standby} --delete"


def _describe_plan(move: Move) -> str:
    return f"T{move.seen.service.what[1:]} would move from {move.old} to {move.new}."


def _describe_result(move: Move) -> str:
    service, steps = move.seen.service, status.phases(move.phases)
    gap = f"Downtime was {move.without_nat or 0:.1f} s{f' ({steps})' if steps else ''}."
    if not move.without_nat:
        # AWS may drop packets while an Elastic IP moves, which the nodes cannot measure.
        no_gap = "A node was active throughout." if service.overlaps else "There was no downtime."
        gap = "" if move.without_nat is None else no_gap
    if move.holder == move.new:
        moved = f"T{service.what[1:]} moved from {move.old} to {move.new}"
        if move.is_incomplete:
            return f"{moved}, but {move.failed}. The rollback failed. Keep {move.old} running, and run evernat status."
        return f"{moved}{f', but {move.remark}' if move.remark else ''}. {gap}".rstrip()
    whom = service.whom
    now = f"{move.holder or 'No node'} is now active for {whom}. {gap}"
    if move.is_lost:
        return f"{move.new} was lost, and did not take over {whom}. {now} Run evernat status for the fix."
    return (
        f"{move.new} did not take over {whom}: {move.failed or 'it did not become active in time'}. {now}"
        f" journalctl -t '{service.agent}({service.resource})' on {move.new} and crm_mon -1rf show details."
    )
