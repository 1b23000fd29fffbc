# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detect that this node needs a reboot, because it runs an outdated kernel or services with replaced libraries.

Updates of the kernel or of loaded libraries have no effect until a reboot.
`evernat status` and `evernat updates` call this module.
"""

from __future__ import annotations

import os
import re

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence


BOOT_DIR, PROC_DIR = "/boot", "/proc"
REBOOT_REQUIRED_FILE = "/run/reboot-required"  # written by packages that need a reboot
OUTDATED_PIDS_FILE = (
    "/run/evernat-outdated"  # cache of PIDs with replaced libraries, one per line: a full scan takes 0.1 s
)
# Matches a line of /proc/PID/maps for an executable system file that has been deleted or replaced.
DELETED_MAPPING = re.compile(r"^\S+ ..x\S* .* /(?:usr|lib|bin|sbin)\S* \(deleted\)$", re.MULTILINE)
UNIT_PATTERN = re.compile(r"(?<=/)[^/]+\.service(?=\n|$|/)")  # the systemd service in a cgroup path


def reasons(suspects: Iterable[str] | None = None) -> list[str]:
    """Return the reasons for a reboot.

    suspects: the PIDs to check for replaced libraries. The default is those in OUTDATED_PIDS_FILE.
    """
    messages = [*filter(None, [outdated_kernel()])]
    unit = next((name for _unused, name in _outdated(_load_outdated_pids() if suspects is None else suspects)), "")
    if unit:
        messages.append(f"replaced libraries are in use, for example by {unit}")
    if not messages and os.path.exists(REBOOT_REQUIRED_FILE):
        messages.append("an upgraded package requires a reboot")
    return messages


def outdated_kernel() -> str:
    """Return a message if a newer kernel than the running one is installed, or an empty string."""
    newer = newer_kernel(os.uname().release, _installed())
    return f"its kernel is {os.uname().release}, and {newer} is installed" if newer else ""


def format_outdated_pids() -> str:
    """Return the content of the cache file for `reasons`: the PIDs of all processes with replaced libraries."""
    return "".join(f"{process}\n" for process, _unused in _outdated(processes()))


def newer_kernel(running: str, installed: Sequence[str]) -> str:
    """Return the newest installed kernel of the running flavor (e.g. cloud-amd64) if it is newer, else "". No I/O."""
    newest = max((name for name in installed if _flavor(name) == _flavor(running)), key=_version_key, default=running)
    return newest if _version_key(newest) > _version_key(running) else ""


def _flavor(name: str) -> str:
    """Return the part of a kernel release after its version and, in older Debian names, its ABI number."""
    return re.sub(r"^[^-]*-(\d+-)?", "", name)


def _version_key(name: str) -> list[tuple[int, str]]:
    return [(int(part or 0), "") if part.isdigit() else (0, part) for part in re.findall(r"\d+|\D+", name)]


def _installed() -> list[str]:
    try:
        return [name.partition("-")[2] for name in os.listdir(BOOT_DIR) if name.startswith("vmlinuz-")]
    except OSError:
        return []


def processes() -> list[str]:
    return [name for name in os.listdir(PROC_DIR) if name.isdigit()]


def _load_outdated_pids() -> list[str]:
    try:
        with open(OUTDATED_PIDS_FILE) as file:
            return file.read().split()
    except (OSError, ValueError):
        return []


def _outdated(processes: Iterable[str]) -> Iterator[tuple[str, str]]:
    """Yield (PID, unit) for each process of a systemd service that has a replaced file mapped."""
    for process in processes:
        if DELETED_MAPPING.search(_read(f"{PROC_DIR}/{process}/maps")):
            unit = UNIT_PATTERN.findall(_read(f"{PROC_DIR}/{process}/cgroup").partition("/system.slice")[2])
            if unit:
                yield process, unit[0]


def _read(path: str) -> str:
    try:
        with open(path, errors="replace") as file:
            return file.read()
    except OSError:
        return ""  # the process has exited
