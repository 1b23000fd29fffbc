# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inject runs of the collection's playbooks. Raise LabError if a playbook does not behave as required."""

from __future__ import annotations

import re
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from lab.lab import LabError
from lab.operator import PlaybookRun
from tests.faults.injectors.registry import injector
from tests.faults.scene import Scene

LIBRARY = "agent/evernat/__init__.py"  # has the version of the agents
ON_HOST = "/usr/lib/ocf/lib/evernat-current/evernat/__init__.py"
VERSION = re.compile(r'^__version__ = "(.*?)"', re.MULTILINE)
REACHED_SECONDS = 900.0  # a playbook can take minutes on a busy machine
ATTEMPTS = 3  # a playbook that was refused may be refused again while a host boots
INTERVALS = ("10", "11")  # of the drift check: the value that the cluster is built with, and another


@injector
def upgraded(scene: Scene, instance: str) -> Iterator[None]:
    """Upgrade the agents on only this node with the playbook."""
    installed = scene.lab.operator.collections / "ansible_collections" / "evernat" / "aws" / LIBRARY
    if _version(scene, instance) == version_of(installed.read_text()):
        _renew(installed)
    before = {host: _version(scene, host) for host in scene.both}
    scene.pair.playbook("site", *scene.variables, "--limit", f"localhost,{scene.pair.name(instance)}")
    changed = [host for host in scene.both if _version(scene, host) != before[host]]
    if changed != [instance]:
        raise LabError(f"the playbook for {instance} has changed the agents on {', '.join(changed) or 'no host'}")
    yield


@injector
def pushed(scene: Scene, *, task: str) -> Iterator[None]:
    """Change a setting with the playbook. The block starts at this task, and waits for the playbook at its end.

    A concurrent fault may make the playbook fail, but a repeated run must succeed.
    """
    present = _check_interval(scene)
    value = next(other for other in INTERVALS if other != present)
    reached = threading.Event()

    def listen(line: str) -> None:
        if line.startswith("TASK [") and task in line:
            reached.set()

    def push() -> PlaybookRun:
        setting = ("-e", f"cluster_check_interval={value}")
        return scene.pair.playbook("site", *scene.variables, *setting, check=False, on_line=listen)

    with ThreadPoolExecutor(1) as pool:
        first = pool.submit(push)
        first.add_done_callback(lambda _: reached.set())  # it may end earlier
        if not reached.wait(REACHED_SECONDS) or first.done():
            raise LabError(f"the playbook did not come to {task!r}: {first}")
        yield
        runs = [first.result()]
    while runs[-1].rc and len(runs) < ATTEMPTS:
        runs.append(push())
    if runs[-1].rc or _check_interval(scene) != value:
        told = f"its runs ended with {[run.rc for run in runs]}, and it is {_check_interval(scene)}"
        raise LabError(f"the playbook was to set cluster_check_interval to {value}: {told} ({runs[-1].log})")


def version_of(library: str) -> str:
    """Return the version in the node library's source."""
    found = VERSION.search(library)
    if found is None:
        raise LabError(f"the agents' library tells no version: {library[:100]!r}")
    return found[1]


def newer(library: str, mark: int) -> str:
    """Return the library's source with a later version that has a unique marker."""
    return VERSION.sub(f'__version__ = "{version_of(library).partition("+")[0]}+{mark}"', library)


def _renew(installed: Path) -> None:
    installed.write_text(newer(installed.read_text(), time.monotonic_ns()))


def _version(scene: Scene, instance: str) -> str:
    return version_of(scene.pair.run(instance, "cat", ON_HOST))


def _check_interval(scene: Scene) -> str:
    query = ("crm_resource", "--resource", f"watch{scene.suffix}", "--get-parameter", "check_interval")
    return scene.pair.run(scene.standby, *query).strip()
