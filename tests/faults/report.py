# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render the results as an HTML page, with a row and a small chart of client packets for each case. No I/O."""

from __future__ import annotations

import itertools
import statistics
from collections.abc import Iterable, Iterator, Mapping, Sequence
from html import escape

from plugins.module_utils._traffic import svg
from tests.faults import results
from tests.faults.results import Result

WIDTH, HEIGHT, BAR = 360, 46, 10  # of a picture, and of a bar in it
FAULTS, PACKETS, SCALE = 2, 17, 42  # the vertical offsets of the bars and the scale
UNKNOWN = "&#8211;"
GROUPS = {
    "H": "Hosts",
    "C": "The cluster's daemons, and what an operator does",
    "N": "The network",
    "A": "EC2's API",
    "I": "The metadata service",
    "E": "Somebody's hand in the account",
    "K": "The kernel's data path",
    "S": "Security",
    "L": "Long runs",
    "Z": "Leases, routes, failback and Availability Zones",
}
COLOURS = {"passed": svg.GREEN, "VIOLATED": svg.RED, "not played": svg.RED}
STYLE = """
body { font: 14px/1.4 "DejaVu Sans", Verdana, sans-serif; color: #1f2933; margin: 24px; }
table { border-collapse: collapse; }
th, td { text-align: left; vertical-align: top; padding: 6px 10px; border-bottom: 1px solid #e4e7eb; }
th.group { padding-top: 22px; }
td svg { display: block; }
td.number, th.number { text-align: right; white-space: nowrap; }
small { color: #52606d; }
ul { margin: 4px 0 0; padding-left: 18px; color: #d1495b; }
"""
COLUMNS = ("verdict", "case", "n", "outage, median", "worst", "bound", "packets lost", "moves", "the worst run")


def page(played: Sequence[Result], excluded: Mapping[str, str], todo: Sequence[str], about: str) -> str:
    """Return the HTML page. `about` describes the cluster."""
    groups: dict[tuple[str, str], list[Result]] = {}
    for result in played:
        groups.setdefault((result.case, result.fencing), []).append(result)
    figures = ("n", "outage, median", "worst", "bound", "packets lost", "moves")
    head = "".join(f'<th class="number">{name}</th>' if name in figures else f"<th>{name}</th>" for name in COLUMNS)
    lines = [
        "<!DOCTYPE html>",
        # REUSE-IgnoreStart: the page's licence, not this file's
        "<!-- SPDX-FileCopyrightText: evernat.aws contributors -->",
        "<!-- SPDX-License-Identifier: GPL-3.0-or-later -->",
        # REUSE-IgnoreEnd
        f'<html lang="en"><head><meta charset="utf-8"/><title>Faults</title><style>{STYLE}</style></head><body>',
        "<h1>Faults on a running pair</h1>",
        f"<p>{escape(about)}<br/>{escape(results.summary(played, todo))}</p>",
        f"<p><small>{_legend()}</small></p>",
        f"<table><tr>{head}</tr>",
        *_rows(groups.values()),
        "</table>",
    ]
    if excluded:
        lines += ["<h2>Left out</h2>", "<table>"]
        lines += [f"<tr><td>{escape(row)}</td><td>{escape(reason)}</td></tr>" for row, reason in excluded.items()]
        lines.append("</table>")
    return "\n".join([*lines, "</body></html>"]) + "\n"


def _legend() -> str:
    def key(colour: str, words: str) -> str:
        return f'<span style="color:{colour}">&#9632;</span> {words}'

    return " &nbsp; ".join(
        [
            "Seconds count from the first fault on.",
            key(svg.GREY, "a fault lasts"),
            key(svg.GREEN, "packets are answered"),
            key(svg.RED, "packets are lost"),
            key(svg.BLUE, "EC2 has attached the interface, or an Elastic IP"),
        ]
    )


def _rows(groups: Iterable[Sequence[Result]]) -> Iterator[str]:
    """Render each group of the fault table under its heading."""
    for letter, alike in itertools.groupby(groups, key=lambda group: group[0].row[0]):
        yield f'<tr><th class="group" colspan="{len(COLUMNS)}">{GROUPS[letter]}</th></tr>'
        yield from map(_row, alike)


def _row(group: Sequence[Result]) -> str:
    """Render all runs of one case, without the figures of incomplete histories."""
    known = [result for result in group if result.window is not None]
    worst = max(group, key=lambda result: (not result.passed, result.outage or 0.0))
    outages = [result.outage for result in known if result.outage is not None]
    lost = max((result.lost for result in known if result.outage is not None), default=None)
    moves = sorted({result.moves for result in known})
    cells = [
        f'<td style="color:{COLOURS[worst.verdict]}">{worst.verdict}</td>',
        f"<td><b>{escape(worst.case)}</b><br/>{escape(worst.title)}{_complaints(group)}</td>",
        _number(str(len(group))),
        _number(_milliseconds(statistics.median(outages) if outages else None)),
        _number(_milliseconds(max(outages, default=None))),
        _number(_bound(worst.bound)),
        _number(UNKNOWN if lost is None else str(lost)),
        _number(" or ".join(map(str, moves)) or UNKNOWN),
        f"<td>{picture(worst)}</td>",
    ]
    return f"<tr>{''.join(cells)}</tr>"


def _number(words: str) -> str:
    return f'<td class="number">{words}</td>'


def _milliseconds(seconds: float | None) -> str:
    return UNKNOWN if seconds is None else f"{seconds * 1000:.0f} ms"


def _bound(seconds: float | None) -> str:
    """Format the downtime limit, or the lost packets if the case allows no downtime."""
    return UNKNOWN if seconds is None else f"{seconds * 1000:.0f} ms" if seconds else "no outage"


def _complaints(group: Iterable[Result]) -> str:
    texts = [text for result in group for text in (*result.violations, *filter(None, [result.error]))]
    return f"<ul>{''.join(f'<li>{escape(text)}</li>' for text in texts)}</ul>" if texts else ""


def picture(result: Result) -> str:
    """Draw a run's timeline: faults above, packets below, attachments as vertical lines, and a scale."""
    if result.window is None:
        return ""
    first, last = result.window
    scale = WIDTH / max(last - first, 1e-9)

    def x(moment: float) -> float:
        return round((min(max(moment, first), last) - first) * scale, 1)

    def span(start: float, end: float | None, y: float, colour: str, opacity: float = 1) -> str:
        right = x(last if end is None else end)
        return svg.rectangle(x(start), y, max(round(right - x(start), 1), 1), BAR, colour, opacity)

    def label(moment: float, **style: str) -> str:
        return svg.text(x(moment), SCALE, f"{moment:.0f} s", fill=svg.MUTED_TEXT_COLOR, font_size="10", **style)

    shapes = [label(0.0), label(last, text_anchor="end")]
    if result.outage is not None:
        shapes.append(span(first, last, PACKETS, svg.GREEN))
    for what, start, end in result.timeline:
        if what == "attached" and start < first:
            continue  # unchanged
        if what == "attached":
            shapes.append(svg.line(x(start), 0, x(start), PACKETS + BAR + 2, svg.BLUE, width=2))
        elif what == "outage":
            shapes.append(span(start, end, PACKETS, svg.RED))
        elif what != "free":
            shapes.append(span(start, end, FAULTS, svg.GREY, 0.7))
    return svg.document(WIDTH, HEIGHT, shapes)
