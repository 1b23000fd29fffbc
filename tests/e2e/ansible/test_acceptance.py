# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the acceptance command with Ansible: a run that passes, and two that must fail."""

from __future__ import annotations

from lab.hosts.host import File
from tests.support.e2e.acceptance_lab import assert_passed, user_on_lab

PANIC = "Kernel panic - not syncing: VFS: Unable to mount root fs"


def failed_stage(data):
    [stage] = [each for each in data["stages"] if each["result"] == "failed"]
    return stage


def test_a_run_passes_and_confirms_the_assumptions(tmp_path):
    with user_on_lab("ansible", tmp_path) as (user, _lab):
        assert user.test("ansible") == 0
        assert assert_passed(user) == set()


def test_without_replication_the_run_fails_and_names_the_setting(tmp_path):
    with user_on_lab("ansible", tmp_path) as (user, _lab):
        assert user.test("ansible", "--skip-questions", "--set", "router_replication=false") == 1
        _text, data = user.report()
        assert "connections died" in failed_stage(data)["cause"]
        assert "set router_replication to true" in failed_stage(data)["cause"]
        assert "action=migrate_from" in data["logs"][f"{data['name']}-b: failover log"]


def test_a_node_that_cannot_boot_fails_the_run_and_its_console_shows_why(tmp_path):
    with user_on_lab("ansible", tmp_path) as (user, lab):
        lab.more_files["-b"] = {"/usr/lib/systemd/systemd": File(f"#!/bin/sh\necho {PANIC}\n", mode=0o755)}
        assert user.test("ansible", "--skip-questions") == 1
        _text, data = user.report()
        node = f"{data['name']}-b"
        assert failed_stage(data)["name"] == "Deploy"
        assert f"fatal: [{node}]" in failed_stage(data)["cause"]
        [console] = [text for title, text in data["logs"].items() if title.startswith(node) and "console" in title]
        assert PANIC in console
