# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the status script as a command, with a stand-in for the AWS CLI. The end-to-end tests use the real one."""

from __future__ import annotations

import email.utils
import json
import subprocess
import sys
import time

import pytest

from lab import ROOT

AWS = '#!/bin/sh\ncat "$(dirname "$0")/${3##*/}" 2>/dev/null || { echo "An error occurred (404)" >&2; exit 1; }\n'


def report(role, age=10, **more):
    at = time.time() - age
    updated = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(at))
    own = {"instance_id": "i-1", "role": role, "could_take_over": True, "activity": "up to date"}
    return {**own, "updated": updated, "expires": at + 300, **more}


@pytest.fixture
def show(tmp_path):
    def run(**files):
        for name, content in files.items():
            (tmp_path / f"{name}.json").write_text(json.dumps(content))
        command = [sys.executable, ROOT / "terraform/show_status.py", "s3://bucket/"]
        done = subprocess.run(
            command, env={"PATH": f"{tmp_path}:/bin"}, capture_output=True, text=True, timeout=120, check=False
        )
        return done.returncode, [line.partition(", ")[0] for line in (done.stdout + done.stderr).splitlines()]

    (tmp_path / "aws").write_text(AWS)
    (tmp_path / "aws").chmod(0o755)
    return run


def test_each_instance_is_shown_and_a_stale_report_is_marked(show):
    assert show()[0] == 3
    assert show(members={"names": ["a", "b"]}, a=report("active")) == (1, ["a  i-1  active", "b  NO REPORT"])
    assert show(b=report("standby")) == (0, ["a  i-1  active", "b  i-1  standby"])
    lost = {"hosts": [{"name": "a", "online": False}]}
    assert show(b=report("active", age=0, status=lost)) == (1, ["a  i-1  STALE", "b  i-1  active"])
    assert show(a=report("active", 400), b=report("standby", 400)) == (2, ["a  i-1  STALE", "b  i-1  STALE"])


def test_a_problem_is_shown_once_and_sets_the_exit_code(show):
    each = report("active", problems=["critical: no route\x1b[2J"])
    assert show(members={"names": ["a", "b"]}, a=each, b=each) == (
        2,
        ["a  i-1  active", "b  i-1  active", "critical: no route?[2J"],
    )


def test_a_late_local_clock_does_not_make_a_dead_instance_look_healthy(show, tmp_path):
    """The clock is 14 minutes late. The instances have stopped reporting 8 and 16 minutes ago."""
    late = 14 * 60
    dead = {"members": {"names": ["a", "b"]}, "a": report("active", 480 - late), "b": report("standby", 960 - late)}
    code, [message] = show(**dead)
    assert (code, message.startswith("The report of a is dated")) == (3, True)

    date = email.utils.formatdate(time.time() + late, usegmt=True)
    log = f"botocore.parsers - DEBUG - Response headers: {{'x-amz-id-2': 'SECRET', 'Date': '{date}'}}"
    (tmp_path / "aws").write_text(f'{AWS}[ "$5" != --debug ] || echo "{log}" >&2\n')
    assert show(**dead) == (2, ["a  i-1  STALE", "b  i-1  STALE"])
    assert show(a=report("active", 10 - late)) == (1, ["a  i-1  active", "b  i-1  STALE"])
