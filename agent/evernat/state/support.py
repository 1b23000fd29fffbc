# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the date on which this node's release stops getting security updates."""

from __future__ import annotations

OS_RELEASE_FILE = "/etc/os-release"
RELEASES_FILE = "/usr/share/distro-info/{}.csv"  # unattended-upgrades depends on the package that has it


def read() -> tuple[str, str] | None:
    """Return the release's name and its last day as YYYY-MM-DD, or None if that is unknown."""
    try:
        with open(OS_RELEASE_FILE, encoding="utf-8") as file:
            system = {name: value.strip("\"'\n") for name, _sign, value in (line.partition("=") for line in file)}
        with open(RELEASES_FILE.format(system["ID"]), encoding="utf-8") as file:
            columns, *rows = (line.strip().split(",") for line in file)
        releases = (dict(zip(columns, row)) for row in rows)
        release = next(each for each in releases if each.get("series") == system["VERSION_CODENAME"])
        last_day = release.get("eol-lts") or release["eol"]  # Debian's LTS uses the same apt source
    except (OSError, ValueError, KeyError, StopIteration):
        return None
    return f"{system['ID'].capitalize()} {release['version']}", last_day
