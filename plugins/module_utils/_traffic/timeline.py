# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Draw an SVG timeline of a failover: the client's answered and lost packets, and the failover's phases.

Used by the report of the failover test (playbook `trial`) and by the demo in lab/. No I/O.

PRIVATE to the collection.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field

from . import svg

# Chart width, margins and row height, in pixels.
WIDTH_PX = 1080
LEFT_MARGIN_PX = 190
RIGHT_MARGIN_PX = 30
NOTE_MARGIN_PX = 290  # the right margin if any row has a note
ROW_HEIGHT_PX = 26


@dataclass(frozen=True)
class Phase:
    """A named phase of the failover. Times are seconds after the fault."""

    name: str
    start: float
    end: float

    @property
    def milliseconds(self) -> int:
        return round((self.end - self.start) * 1000)


@dataclass(frozen=True)
class Lane:
    """One row of the chart. Each event is a packet: (seconds after the fault, whether it was answered)."""

    name: str
    events: Sequence[tuple[float, bool]]
    note: str = ""  # at the end of the row


@dataclass(frozen=True)
class Timeline:
    """The contents of the chart. Times are seconds after the fault."""

    title: str
    subtitle: str
    window: tuple[float, float]
    outage: tuple[float, float] | None
    lanes: Sequence[Lane]
    phases: Sequence[Phase]
    marks: Sequence[tuple[float, str]] = field(default_factory=tuple)


def runs(events: Iterable[tuple[float, bool]]) -> list[tuple[float, float, bool]]:
    """Merge adjacent events with the same outcome into bars, which keeps a chart of thousands of packets small."""
    found: list[tuple[float, float, bool]] = []
    for moment, good in sorted(events):
        if found and found[-1][2] == good and moment - found[-1][1] < 0.25:
            found[-1] = (found[-1][0], moment, good)
        else:
            found.append((moment, moment, good))
    return found


def timeline_svg(line: Timeline) -> str:
    """Return the SVG chart, with the client's packets above the phases of the failover."""
    first, last = line.window
    right = NOTE_MARGIN_PX if any(lane.note for lane in line.lanes) else RIGHT_MARGIN_PX
    scale = (WIDTH_PX - LEFT_MARGIN_PX - right) / (last - first)

    def x(moment: float) -> float:
        return round(LEFT_MARGIN_PX + (min(max(moment, first), last) - first) * scale, 1)

    def width(start: float, end: float, least: float = 0) -> float:
        return max(round(x(end) - x(start), 1), least)

    top = 86
    lanes_end = top + ROW_HEIGHT_PX * len(line.lanes)
    phases_top = lanes_end + 24
    bottom = phases_top + ROW_HEIGHT_PX * len(line.phases) + 8
    height = bottom + 40
    out = [
        svg.text(20, 28, line.title, font_size="18", font_weight="bold"),
        svg.text(20, 50, line.subtitle, fill=svg.MUTED_TEXT_COLOR),
    ]
    if line.outage:
        start, end = line.outage
        out.append(svg.rectangle(x(start), top - 6, width(start, end), bottom - top + 6, svg.RED, opacity=0.1))
    for second in range(math.ceil(first), math.floor(last) + 1):
        out.append(svg.line(x(second), top - 6, x(second), bottom, svg.GRID_COLOR))
        out.append(svg.text(x(second), bottom + 18, f"{second} s", fill=svg.MUTED_TEXT_COLOR, text_anchor="middle"))
    for row, lane in enumerate(line.lanes):
        y = top + ROW_HEIGHT_PX * row
        out.append(svg.text(LEFT_MARGIN_PX - 10, y + 14, lane.name, text_anchor="end"))
        for begin, end, good in runs([event for event in lane.events if first <= event[0] <= last]):
            colour = svg.GREEN if good else svg.RED
            out.append(svg.rectangle(x(begin), y + 3, width(begin, end, least=2), ROW_HEIGHT_PX - 10, colour))
        if lane.note:
            out.append(svg.text(WIDTH_PX - 20, y + 14, lane.note, text_anchor="end"))
    out.append(svg.line(20, lanes_end + 12, WIDTH_PX - RIGHT_MARGIN_PX, lanes_end + 12, svg.GREY))
    for row, phase in enumerate(line.phases):
        y = phases_top + ROW_HEIGHT_PX * row
        out.append(svg.text(LEFT_MARGIN_PX - 10, y + 14, phase.name, text_anchor="end"))
        out.append(
            svg.rectangle(x(phase.start), y + 3, width(phase.start, phase.end, least=2), ROW_HEIGHT_PX - 10, svg.BLUE)
        )
        out.append(svg.text(x(phase.end) + 6, y + 14, f"{phase.milliseconds} ms", fill=svg.MUTED_TEXT_COLOR))
    for moment, label in line.marks:
        out.append(svg.line(x(moment), top - 10, x(moment), bottom, svg.TEXT_COLOR, dashes="4 3"))
        out.append(svg.text(x(moment) + 4, top - 12, label, font_size="12"))
    return svg.document(WIDTH_PX, height, out)
