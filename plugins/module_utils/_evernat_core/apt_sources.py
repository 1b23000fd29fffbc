# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Refresh apt's package lists, so that they offer only what the working sources have. PRIVATE to the collection."""

from __future__ import annotations

import glob
import re
import tempfile
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

from .apt import APT_GET, COMMAND_SECONDS, Apt, Postponed, error_of, run

# Without Error-Mode, an update exits with 0 although a source has not responded. Debian renames `stable` to
# `oldstable`, which is harmless. apt still rejects a new codename, which would upgrade to the next release.
UPDATE = [*APT_GET, "-o", "APT::Update::Error-Mode=any", "--allow-releaseinfo-change-suite", "--list-cleanup", "update"]
# Ubuntu and most private mirrors name their suite like this too.
SECURITY_FIELD = re.compile(rb"^(Suite|Codename|Label): \S+-security\s*$", re.MULTILINE | re.IGNORECASE)
NO_SECURITY = "has no working apt source for Debian's security updates"


class Sources(NamedTuple):
    """`error` is empty if every source works."""

    error: str
    has_security: bool

    @property
    def is_security_down(self) -> bool:
        """Whether the source that has failed may be the one with the security updates."""
        return bool(self.error) and not self.has_security

    @property
    def shortfall(self) -> str:
        """Why these sources cannot bring the node up to date, or an empty string."""
        if self.has_security:
            return ""
        return f"{NO_SECURITY}: {self.error}" if self.error else NO_SECURITY


def refresh(apt: Apt) -> Sources:
    """Refresh the lists however recent they are, because a partly failed update also changes their age."""
    done = apt.run_exclusively(UPDATE, COMMAND_SECONDS)
    try:
        if not done.returncode:
            return Sources("", has_security(release_files(apt)))
        working = _working_releases(apt)
        apt.wait_for_locks()
        for release in {*release_files(apt)} - {*working}:
            _drop_indexes(release)
        return Sources(error_of(done), has_security(working))
    except OSError as error:
        raise Postponed(f"could not refresh its package lists: {error}") from error


def release_files(apt: Apt) -> list[Path]:
    """Return apt's copy of each source's Release or InRelease file."""
    return [*apt.lists_directory.glob("*Release")]


def has_security(releases: Iterable[Path]) -> bool:
    return any(SECURITY_FIELD.search(each.read_bytes()) for each in releases)


def _working_releases(apt: Apt) -> list[Path]:
    """Return the Release files that are current, after a partly failed update.

    apt's exit code does not name the failed sources. A second update into an empty directory shows what each serves.
    """
    with tempfile.TemporaryDirectory(prefix="evernat-apt-", dir="/var/tmp") as name:
        fresh = Path(name)
        fresh.chmod(0o755)  # apt downloads as the user _apt
        (fresh / "partial").mkdir()
        settings = (f"Dir::State::lists={fresh}", "Dir::Cache::pkgcache=", "Dir::Cache::srcpkgcache=")
        run([*UPDATE, *(f"--option={each}" for each in settings)])
        served = {each.name: each.read_bytes() for each in fresh.glob("*Release")}
    return [each for each in release_files(apt) if served.get(each.name) == each.read_bytes()]


def _drop_indexes(release: Path) -> None:
    """Delete a failed source's old indexes, whose packages apt could not download.

    The Release file stays, because apt needs it to detect a changed codename or a rollback.
    """
    prefix = release.name.removesuffix("Release").removesuffix("In")
    for index in [*release.parent.glob(f"{glob.escape(prefix)}*Packages*")]:
        index.unlink(missing_ok=True)
