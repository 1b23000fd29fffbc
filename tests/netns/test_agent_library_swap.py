# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that `site` replaces the agent library atomically: a process loads only the old or only the new version."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

import pytest

from lab.operator import BUNDLE, Operator, install_collection
from lab.released import RELEASES
from tests.support.emulator.stubbed_cluster import VARIABLES
from tests.support.netns.agent_world import install_agent
from tests.support.netns.released_agent import install_released

pytestmark = pytest.mark.slow

PLAY = """
- hosts: all
  connection: local
  gather_facts: false
  tasks:
    - evernat.aws.role_settings: {role: cluster}
      register: __cluster_wanted
    - include_role: {name: evernat.aws.cluster, tasks_from: configure/agents.yml}
"""
STEP = 0.004  # seconds; a process takes some 70 ms
PROCESSES = 30


def start(agents: Path, agent: str = "eni") -> subprocess.Popen[str]:
    """An action without parameters, which loads what a monitor loads, and then says that they are missing."""
    environment = {"PATH": os.environ["PATH"], "HA_LOGFACILITY": "none"}
    command = [str(agents / agent), "validate-all"]
    return subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def held_up(agents: Path, exchange: Callable[[], object]) -> list[str]:
    """What processes say that stand still meanwhile, each at another moment of its life."""
    processes = []
    for number in range(PROCESSES):
        processes.append(start(agents, ("eni", "watch")[number % 2]))
        time.sleep(number * STEP)
        processes[-1].send_signal(signal.SIGSTOP)
    exchange()
    for process in processes:
        process.send_signal(signal.SIGCONT)
    return [process.communicate(timeout=60)[0] for process in processes]


def is_whole(said: str) -> bool:
    return "interface_id" in said or "mac_address" in said


def point(link: Path, library: str) -> None:
    made = link.with_name("new")
    made.symlink_to(library)
    made.rename(link)


def test_a_process_follows_the_link_once(tmp_path: Path) -> None:
    install_released(RELEASES[0], tmp_path)
    agents = install_agent(tmp_path / "ocf")
    libraries = tmp_path / "ocf/lib"
    (libraries / "evernat-old").symlink_to(tmp_path / f"lib/evernat-{RELEASES[0]}")
    link = libraries / "evernat-current"
    point(link, "evernat-old")
    said = held_up(agents, lambda: point(link, "evernat"))
    assert [text for text in said if not is_whole(text)] == []


def test_a_process_from_an_earlier_release_keeps_its_library(tmp_path: Path) -> None:
    ocf, work = tmp_path / "ocf", tmp_path / "operator"
    agents = install_released(RELEASES[0], ocf)
    (work / "logs").mkdir(parents=True)
    install_collection(work / "collections", BUNDLE)
    play, key = work / "play.yml", work / "key"
    play.write_text(PLAY)
    key.touch()
    operator = Operator([], {"PATH": os.environ["PATH"]}, work, key, logs=work / "logs")
    paths = {
        "__cluster_ocf": str(ocf),
        "__cluster_command": str(tmp_path / "evernat"),
        "__cluster_fence_agent": str(tmp_path / "fence"),
    }

    def site() -> int:
        return operator.playbook(str(play), "-i", "nat-a,", "-e", json.dumps({**VARIABLES, **paths})).changed

    def libraries() -> set[str]:
        return {path.name for path in (ocf / "lib").iterdir()}

    said = held_up(agents, site)
    assert [text for text in said if not is_whole(text)] == []
    present = os.readlink(ocf / "lib/evernat-current")
    assert libraries() == {"evernat", f"evernat-{RELEASES[0]}", "evernat-current", present}
    assert site() == 0

    # The next release: now nobody uses the first one any more.
    library = work / "collections/ansible_collections/evernat/aws/agent/evernat/pacemaker/ocf.py"
    library.write_text(library.read_text() + "# of the next release\n")
    said = held_up(agents, site)
    assert [text for text in said if not is_whole(text)] == []
    assert libraries() == {"evernat-current", present, os.readlink(ocf / "lib/evernat-current")}
    assert site() == 0
