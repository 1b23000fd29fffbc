# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run a function in a background process that outlives a resource agent's action."""

from __future__ import annotations

import os

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable


def detach(name: str, work: Callable[[], None], report: Callable[[str], object]) -> None:
    """Fork a process with this name into its own session, without the caller's pipes. `report` gets its exception."""
    child = os.fork()
    if child:
        os.waitpid(child, 0)
        return
    try:
        os.setsid()
        if os.fork() == 0:
            os.setpgid(0, 0)  # so that its children can be killed with it
            _detach_from_caller(name)
            work()
    except BaseException as error:  # the process has no caller to handle the exception
        report(f"{type(error).__name__}: {error}")
    finally:
        os._exit(0)


def _detach_from_caller(name: str) -> None:
    os.chdir("/")
    os.umask(0o077)
    null = os.open("/dev/null", os.O_RDWR)
    for number in (0, 1, 2):
        os.dup2(null, number)
    os.closerange(3, 256)
    with open("/proc/self/comm", "w") as file:
        file.write(name)
