# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The maintenance window's settings, and this node's progress in a patch run. The package `patching` does the work.

The progress is on disk, because it has to survive the reboot. Each node also shows it to its peers.
"""

from __future__ import annotations

import contextlib
import json
import os
import time
from typing import NamedTuple

from _evernat_core import maintenance_window
from evernat.state import change_marker, directory

SETTINGS_FILE = "/etc/evernat/patching.json"  # written by the cluster role
PROGRESS_FILE = f"{directory.PATH}/patching.json"
FALLBACK_FILE = "/run/evernat-patching.json"  # has the newer progress while the disk is full
HOLD_FILE = "/run/evernat-deployment"  # the playbooks create it while they run
MAX_TEXT_CHARS = 400

# The stages of a node, in order.
CHECKING, PENDING, INSTALLING, REJOINING, PROVING, DONE = STAGES = (
    "checking for updates",
    "waiting for its turn",
    "installing updates",
    "rejoining",
    "carrying traffic",
    "done",
)
STARTED = (INSTALLING, REJOINING, PROVING)
SUCCEEDED, SKIPPED, FAILED = RESULTS = ("succeeded", "incomplete", "failed")  # in increasing severity


class Settings(NamedTuple):
    """`boot` and `boot_timeout` are the role variables that the playbook `upgrade` also uses."""

    window: maintenance_window.Window
    boot: str
    boot_timeout: float
    since: float = 0  # the Unix time of their last change


class Progress(NamedTuple):
    """One node's state. Times are Unix times, and a run is identified by its start."""

    instance: str = ""  # an image carries this file to a replacement
    is_unproven: bool = False  # it has not carried traffic since it was patched
    # The current run. `stage` stays after its end.
    run: int = 0
    until: int = 0  # no node begins after this time
    is_open: bool = False
    stage: str = ""
    has_updates: bool = False
    shortfall: str = ""  # why this node is not up to date even when it is done
    source_error: str = ""  # of the apt sources that failed in this node's last check
    rejoining_since: int = 0
    waits_for: str = ""
    # The node that this node allows to be patched. A node begins only if all nodes name it.
    turn: str = ""
    turn_instance: str = ""
    turn_since: int = 0
    absent_since: int = 0
    # The last run that has ended.
    last_run: int = 0
    last_result: str = ""
    last_reason: str = ""
    # The last runs with these results. Up to version 0.6.0, only `last_result` was stored.
    last_success: int = 0
    last_failure: int = 0
    was_unready: bool = False  # when this node's last turn began, so that the result does not blame the updates

    @property
    def succeeded_at(self) -> int:
        return self.last_run if self.last_result == SUCCEEDED else self.last_success

    @property
    def failed_at(self) -> int:
        return self.last_run if self.last_result == FAILED else self.last_failure

    @property
    def suspects_updates(self) -> bool:
        """Whether a run has failed, and none has succeeded since."""
        return self.last_result == FAILED or self.failed_at > self.succeeded_at


def parse(text: str) -> Progress:
    """Return the values that have the right type. Texts are made safe to print, because a peer may have sent them."""
    try:
        given = dict(json.loads(text))
    except (ValueError, TypeError):
        return Progress()
    if given.get("only"):
        # Up to version 0.7.0, a replacement had a run of its own. It must not become a run for all nodes.
        given.update(is_open=False, turn="", waits_for="")
    known = {name: given[name] for name, empty in Progress()._asdict().items() if type(given.get(name)) is type(empty)}
    return Progress(**{name: _printable(each) if isinstance(each, str) else each for name, each in known.items()})  # type: ignore[arg-type]


def _printable(text: str) -> str:
    return "".join(char if " " <= char <= "~" else "?" for char in " ".join(text.split())[:MAX_TEXT_CHARS])


def dump(progress: Progress) -> str:
    return json.dumps(progress._asdict())


def read_settings() -> Settings | None:
    """Return None if there is no maintenance window."""
    try:
        with open(SETTINGS_FILE, encoding="utf-8") as file:
            given = json.load(file)
            since = os.fstat(file.fileno()).st_mtime
        window = maintenance_window.parse(given["window"])
        return window and Settings(window, given["boot"], float(given["boot_timeout"]), since)
    except (OSError, ValueError, KeyError):
        return None


def read() -> Progress:
    for path in (FALLBACK_FILE, PROGRESS_FILE):
        with contextlib.suppress(OSError, ValueError), open(path, encoding="utf-8") as file:
            return parse(file.read())
    return Progress()


def write(progress: Progress) -> None:
    """Store the progress, on disk if possible. Raises OSError."""
    try:
        directory.make()
        _replace(PROGRESS_FILE, dump(progress))
    except OSError:
        _replace(FALLBACK_FILE, dump(progress))
    else:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(FALLBACK_FILE)


def is_on_disk() -> bool:
    """Return whether the stored progress would survive a reboot."""
    return not os.path.exists(FALLBACK_FILE)


def _replace(path: str, text: str) -> None:
    """Replace a file, so that it also survives a crash."""
    with open(f"{path}.new", "w", encoding="utf-8") as file:
        file.write(text)
        file.flush()
        os.fsync(file.fileno())
    os.replace(file.name, path)


def is_held() -> bool:
    """Return whether a playbook is running. The file of an interrupted one expires."""
    try:
        return abs(time.time() - os.stat(HOLD_FILE).st_mtime) < change_marker.EXPIRY_SECONDS
    except OSError:
        return False


def suspends_failback() -> bool:
    """Return whether a failback would interrupt a run, or would go to a node whose updates are suspect."""
    if not os.path.exists(SETTINGS_FILE):
        return False
    progress = read()
    if progress.is_open and (progress.turn or progress.stage in (PENDING, *STARTED)):
        return True
    return progress.is_unproven and progress.suspects_updates
