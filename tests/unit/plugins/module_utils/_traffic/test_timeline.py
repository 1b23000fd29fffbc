# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the positions of bars and labels in the SVG timeline."""

from __future__ import annotations

from dataclasses import replace
from xml.etree import ElementTree

from ansible_collections.evernat.aws.plugins.module_utils._traffic.svg import BLUE, GREEN, RED
from ansible_collections.evernat.aws.plugins.module_utils._traffic.timeline import Lane, Phase, Timeline, timeline_svg

PACKETS = [(-0.5, True), (-0.3, True), (0.0, False), (0.2, False), (1.0, False), (2.0, True), (9.0, False)]
# Beside a note, a second is 200 wide, and 0 is at 390.
LINE = Timeline(
    "title",
    "subtitle",
    window=(-1.0, 2.0),
    outage=(-5.0, 1.5),
    lanes=[Lane("UDP", PACKETS, note="a note"), Lane("TCP", [(0.5, True)])],
    phases=[Phase("detect", 0.0, 0.001), Phase("detach", 0.5, 1.0), Phase("attach", 1.0, 7.0)],
    marks=[(0.0, "fault"), (1.5, "back")],
)


def drawn(line: Timeline, kind: str, *names: str) -> list[str]:
    """Each shape of a kind, by these attributes and its words."""
    shapes = [each for each in ElementTree.fromstring(timeline_svg(line)).iter() if each.tag.endswith(kind)]
    return [" ".join([*(each.get(name, "-") for name in names), each.text or ""]).strip() for each in shapes]


def test_each_bar_is_at_its_time_in_its_row_and_within_the_window() -> None:
    assert drawn(LINE, "svg", "width", "height") == ["1080 288"]
    assert drawn(LINE, "rect", "x", "width", "y", "height", "fill", "opacity") == [
        "0 1080 0 288 white 1",
        f"190.0 500.0 80 168 {RED} 0.1",
        f"290.0 40.0 89 16 {GREEN} 1",
        f"390.0 40.0 89 16 {RED} 1",
        f"590.0 2 89 16 {RED} 1",
        f"790.0 2 89 16 {GREEN} 1",
        f"490.0 2 115 16 {GREEN} 1",
        f"390.0 2 165 16 {BLUE} 1",
        f"490.0 100.0 191 16 {BLUE} 1",
        f"590.0 200.0 217 16 {BLUE} 1",
    ]


def test_each_word_stands_by_what_it_names() -> None:
    assert drawn(LINE, "text", "x", "y", "text-anchor")[2:] == [
        *(f"{390.0 + 200 * second} 266 middle {second} s" for second in (-1, 0, 1, 2)),
        *("180 100 end UDP", "1060 100 end a note", "180 126 end TCP"),
        *("180 176 end detect", "396.2 176 - 1 ms"),
        *("180 202 end detach", "596.0 202 - 500 ms"),
        *("180 228 end attach", "796.0 228 - 6000 ms"),
        *("394.0 74 - fault", "694.0 74 - back"),
    ]


def test_seconds_and_marks_have_lines_through_all_rows() -> None:
    assert drawn(LINE, "line", "x1", "x2", "y1", "y2", "stroke-dasharray") == [
        *(f"{x} {x} 80 248 none" for x in (190.0, 390.0, 590.0, 790.0)),
        "20 1050 150 150 none",
        *(f"{x} {x} 76 248 4 3" for x in (390.0, 690.0)),
    ]


def test_without_notes_the_time_has_their_room() -> None:
    assert "1050.0 2 s" in drawn(replace(LINE, lanes=LINE.lanes[1:]), "text", "x")
