# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The filter that collects the agent's source files for installation on a node."""

from __future__ import annotations

from ansible_collections.evernat.aws.plugins.filter.agent_files import COLLECTION_ROOT, FilterModule

agent_files = FilterModule().filters()["agent_files"]


def test_only_the_entry_point_and_both_packages_are_collected() -> None:
    files = agent_files({})
    assert {path.split("/")[0] for path in files} == {"__main__.py", "evernat", "_evernat_core"}
    assert {"evernat/resources/eni/agent.py", "_evernat_core/__init__.py"} <= files.keys()
    assert all(path.endswith(".py") for path in files)
    assert files["evernat/main.py"] == (COLLECTION_ROOT / "agent/evernat/main.py").read_text("utf-8")


def test_the_order_does_not_depend_on_the_file_system() -> None:
    paths = [path.split("/") for path in agent_files({})]
    assert paths == sorted(paths, key=lambda parts: (parts[0] == "_evernat_core", parts))


def test_additional_files_come_last() -> None:
    assert [*agent_files({"VERSION": "1"}).items()][-1] == ("VERSION", "1")
