# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follow docs/tutorials/lab.md."""

import os
import subprocess

from lab import ROOT, up
from lab.lab import RUN
from tests.support.docs import tutorial

NAME = "lab"  # the default of lab/up


def run(script):
    # The tests already run as root, so this sudo only resets the environment.
    sudo = 'sudo() { env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin LANG=C.UTF-8 HOME=/root $kept "$@"; }'
    kept = f"EVERNAT_CACHE={os.environ['EVERNAT_CACHE']}" if "EVERNAT_CACHE" in os.environ else ""
    argv = ["bash", "-c", f"kept={kept}\n{sudo}\n{script}"]
    return subprocess.run(argv, cwd=ROOT, stdout=subprocess.PIPE, text=True, timeout=1800).stdout


def test_the_tutorial_works_and_leaves_nothing(tmp_path):
    assert not up.running_pid(NAME), "This test would remove your lab. End it first: sudo ./lab/up --down"
    try:
        tutorial.follow("lab", run, str(tmp_path / "variables"))
        assert not (RUN / NAME).exists()
        assert f"evernat-{NAME}-" not in subprocess.check_output(["ip", "netns", "list"], text=True)
    finally:
        up.down(NAME)
