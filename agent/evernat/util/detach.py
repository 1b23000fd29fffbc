# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run a function in a background process that outlives a resource agent's action."""

from __future__ import annotations

import gc
import os

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable


def detach(name: str, work: Callable[[], None], report: Callable[[str], object], stdin: int | None = None) -> None:
    """Fork a process with this name into its own session, without the caller's pipes. `report` gets its exception.

    stdin: a file descriptor that becomes its standard input.
    """
    child = os.fork()
    if child:
        os.waitpid(child, 0)
        return
    try:
        os.setsid()
        if os.fork() == 0:
            os.setpgid(0, 0)  # so that its children can be killed with it
            _detach_from_caller(name, stdin)
            work()
    except BaseException as error:  # the process has no caller to handle the exception
        report(f"{type(error).__name__}: {error}")
    finally:
        os._exit(0)


def _detach_from_caller(name: str, stdin: int | None) -> None:
    os.chdir("/")
    os.umask(0o077)
    null = os.open("/dev/null", os.O_RDWR)
    os.dup2(null if stdin is None else stdin, 0)
    for number in (1, 2):
        os.dup2(null, number)
    gc.freeze()  # collecting one of the caller's sockets would close a reused descriptor
    os.closerange(3, 256)
    with open("/proc/self/comm", "w") as file:
        file.write(name)
