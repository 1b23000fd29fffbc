# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Deploy a cluster with an earlier release."""

from __future__ import annotations

from pathlib import Path

from lab.cluster import wait_for
from lab.operator import PlaybookRun
from lab.pair import Pair
from lab.released import unpack

HOTPLUG_LIMIT = 120.0


class HotplugRuns(Exception):
    """cloud-init is configuring a newly attached ENI."""


def is_hotplug_running(pair: Pair) -> bool:
    show = ("systemctl", "show", "--property=ActiveState", "--value", "cloud-init-hotplugd.service")
    return any(pair.run(host, *show).strip() == "activating" for host in pair.lab.pair())


def run_released_site(pair: Pair) -> PlaybookRun:
    """Run `site`, and start over after cloud-init's hotplug hook if that is still running.

    Earlier releases reload systemd during the hook, which can take an instance offline.
    """

    def stop_during_hotplug(line: str) -> None:
        if line.startswith("PLAY [Configure the ") and is_hotplug_running(pair):
            raise HotplugRuns

    try:
        return pair.playbook("site", check=False, on_line=stop_during_hotplug)
    except HotplugRuns:
        wait_for("the hotplug hooks have ended", lambda: not is_hotplug_running(pair), HOTPLUG_LIMIT, lambda: "running")
        return pair.playbook("site", check=False)


def build(commit: str, pair: Pair, folder: Path) -> None:
    """Deploy the cluster with a release's own `site`, and leave the current collection installed.

    If cloud-init configures a node's second ENI late, that playbook fails with advice. Follow it, as a user would.
    """
    unpack(commit, folder)
    pair.install(folder)
    if run_released_site(pair).rc != 0:
        pair.run(pair.lab.pair()[0], "crm_resource", "--refresh")
        pair.playbook("site")
    pair.install()
