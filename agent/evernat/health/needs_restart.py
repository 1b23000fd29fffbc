# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What this host still runs though a newer one is installed: its kernel, and libraries of its services.

No host boots by itself. Until it does, a security update of these changes nothing.
"""

from __future__ import annotations

import os
import re

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence


BOOT, PROC = "/boot", "/proc"
REQUIRED = "/run/reboot-required"  # written by packages that want a boot
OLD = "/run/evernat-outdated"  # processes with replaced libraries, one a line: to look at all takes a tenth of a second
REPLACED = re.compile(r"^\S+ ..x\S* .* /(?:usr|lib|bin|sbin)\S* \(deleted\)$", re.MULTILINE)
UNIT = re.compile(r"(?<=/)[^/]+\.service(?=\n|$|/)")


def reasons(suspects: Iterable[str] | None = None) -> list[str]:
    """Why this host should boot. suspects: processes that may have replaced libraries; by default those that had."""
    newer = newer_kernel(os.uname().release, _installed())
    found = [f"its kernel is {os.uname().release}, and {newer} is installed"] if newer else []
    unit = next((name for _unused, name in _outdated(_remembered() if suspects is None else suspects)), "")
    if unit:
        found.append(f"replaced libraries are in use, as by {unit}")
    if not found and os.path.exists(REQUIRED):
        found.append("a package that was upgraded asks for a boot")
    return found


def save_suspects() -> str:
    """What `reasons` needs to know later: all processes with replaced libraries."""
    return "".join(f"{process}\n" for process, _unused in _outdated(processes()))


def newer_kernel(running: str, installed: Sequence[str]) -> str:
    """Pure: the newest installed kernel of the running one's kind (cloud-amd64), if that is newer. Else empty."""
    newest = max((name for name in installed if _kind(name) == _kind(running)), key=_order, default=running)
    return newest if _order(newest) > _order(running) else ""


def _kind(name: str) -> str:
    """Of a kernel: what follows its version, and its number in Debian's older names."""
    return re.sub(r"^[^-]*-(\d+-)?", "", name)


def _order(name: str) -> list[tuple[int, str]]:
    return [(int(part or 0), "") if part.isdigit() else (0, part) for part in re.findall(r"\d+|\D+", name)]


def _installed() -> list[str]:
    try:
        return [name.partition("-")[2] for name in os.listdir(BOOT) if name.startswith("vmlinuz-")]
    except OSError:
        return []


def processes() -> list[str]:
    return [name for name in os.listdir(PROC) if name.isdigit()]


def _remembered() -> list[str]:
    try:
        with open(OLD) as file:
            return file.read().split()
    except (OSError, ValueError):
        return []


def _outdated(processes: Iterable[str]) -> Iterator[tuple[str, str]]:
    """Those of services that have replaced files in use, each with its unit."""
    for process in processes:
        if REPLACED.search(_read(f"{PROC}/{process}/maps")):
            unit = UNIT.findall(_read(f"{PROC}/{process}/cgroup").partition("/system.slice")[2])
            if unit:
                yield process, unit[0]


def _read(path: str) -> str:
    try:
        with open(path, errors="replace") as file:
            return file.read()
    except OSError:
        return ""  # it has ended
