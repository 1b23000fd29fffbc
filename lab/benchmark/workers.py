# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run several labs concurrently in separate processes, because a process can run only one AWS emulator at a time."""

from __future__ import annotations

import contextlib
import multiprocessing
import os
import signal
from collections.abc import Iterable, Iterator
from concurrent.futures import ProcessPoolExecutor

from lab.lab import purge


@contextlib.contextmanager
def workers(names: Iterable[str]) -> Iterator[dict[str, ProcessPoolExecutor]]:
    """A process for each lab, by the lab's name. In the end the processes are killed, and their labs removed."""
    spawn = multiprocessing.get_context("spawn")
    made = {name: ProcessPoolExecutor(1, mp_context=spawn) for name in names}
    pids = [worker.submit(os.getpid).result() for worker in made.values()]
    try:
        yield made
    finally:
        for pid in pids:  # whatever it is at: what is left of its lab is removed here
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        for name, worker in made.items():
            worker.shutdown()
            purge(name)
