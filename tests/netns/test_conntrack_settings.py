# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that router_conntrack takes effect, and that a setting which the kernel refuses does no harm."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from tests.support.netns.data_path import data_path, write

pytestmark = pytest.mark.slow

TIMEOUT = "net.netfilter.nf_conntrack_tcp_timeout_established"
REMOVED = "net.netfilter.nf_conntrack_helper"  # in Linux 6.0


def test_the_data_path_loads_despite_a_setting_that_the_kernel_lacks(tmp_path: Path) -> None:
    command = write(tmp_path, {"node": {"router_conntrack": {REMOVED: 0, TIMEOUT: "3600"}}})["node"]
    with data_path(f"sysctl-{os.getpid()}") as path:
        done = path.shell("host", f"{command} apply; {command} check; sysctl -n {TIMEOUT}")
    assert done.stdout == "3600\n"
    assert f"warning: skipped {REMOVED}=0" in done.stderr
