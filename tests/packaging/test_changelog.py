# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""CHANGELOG.md matches changelogs/changelog.yaml, from which release/changelog generates it."""

from __future__ import annotations

import html
import re
from collections.abc import Iterator
from typing import Any

import yaml

from lab import ROOT

RELEASES = yaml.safe_load((ROOT / "changelogs" / "changelog.yaml").read_text())["releases"]
FIX = "CHANGELOG.md is stale. Run release/changelog --update-existing --reload-plugins."


def words(text: str) -> str:
    """Return the text without markup and punctuation, which differ between the two formats."""
    return " ".join(re.findall(r"[A-Za-z0-9]+", html.unescape(re.sub(r"</?(a|code|em|strong)\b[^>]*>", "", text))))


def entries(release: dict[str, Any]) -> Iterator[str]:
    """Yield the text of each paragraph and list item of a release."""
    for section in release["changes"].values():
        for entry in [section] if isinstance(section, str) else section:
            yield from re.split(r"\n+- |\n\n", entry)
    for added in (
        release.get("modules", []),
        *release.get("plugins", {}).values(),
        *release.get("objects", {}).values(),
    ):
        yield from (f"evernat.aws.{each['name']} {each['description']}" for each in added)


def test_the_generated_changelog_has_exactly_the_entries_of_its_source() -> None:
    _topics, *releases = re.split(r"^## v", (ROOT / "CHANGELOG.md").read_text(), flags=re.M)
    generated = {}
    for release in releases:
        version, _, body = release.partition("\n")
        blocks = re.split(r"^#.*|^ *[*-] |\n\n", body, flags=re.M)
        generated[version.replace("\\", "")] = sorted(filter(None, map(words, blocks)))
    assert generated == {version: sorted(map(words, entries(each))) for version, each in RELEASES.items()}, FIX


def test_the_required_actions_are_numbered_groups() -> None:
    """The generator sorts the entries, so only their numbers keep the most urgent group first."""
    for version, release in RELEASES.items():
        if tuple(map(int, version.split("."))) >= (0, 8):
            actions = release["changes"].get("breaking_changes", [])
            assert [each.partition(" ")[0] for each in actions] == [f"**{n}." for n in range(1, len(actions) + 1)]


def test_each_listed_module_exists() -> None:
    names = [module["name"] for release in RELEASES.values() for module in release.get("modules", [])]
    assert [name for name in names if not (ROOT / "plugins" / "modules" / f"{name}.py").exists()] == [], FIX


def test_each_release_begins_with_its_date() -> None:
    for release in RELEASES.values():
        assert release["changes"]["release_summary"].startswith(f"Released on {release['release_date']}.")


def test_the_table_of_versions_has_the_changelogs_dates() -> None:
    rows = re.findall(r"^\| ([\d.]+) \| ([\d-]+) \|", (ROOT / "docs" / "upgrading.md").read_text(), flags=re.M)
    assert rows
    assert rows == [(version, RELEASES[version]["release_date"]) for version, _date in rows]
