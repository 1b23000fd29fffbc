# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test patch runs with the real apt and dpkg: each reports the nodes' state, and the next one recovers.

Pacemaker, switchovers and reboots are simulated.
"""

from __future__ import annotations

import os
import shutil
import subprocess
from types import SimpleNamespace

import pytest

from _evernat_core import apt
from _evernat_core.maintenance_window import Window
from evernat.patching import steps
from evernat.state import directory, patching
from evernat.state.patching import FAILED, SKIPPED, SUCCEEDED
from tests.support.apt_root import SECURITY, AptRoot, Mirror
from tests.support.node.patch_runs import Cluster, Reboot

pytestmark = pytest.mark.skipif(not shutil.which("dpkg-deb"), reason="needs Debian's apt and dpkg")
BACKPORTS = "Origin: Debian Backports\nLabel: Debian Backports\nCodename: old-backports\n"
LOCKS = ("var/lib/dpkg/lock-frontend", "var/lib/dpkg/lock", "var/lib/apt/lists/lock", "var/cache/apt/archives/lock")


class AptCluster(Cluster):
    """The node `a` is active, and `b` is the standby. Both have version 1 of libexample."""

    def __init__(self, monkeypatch, folder):
        self._monkeypatch = monkeypatch
        self.on_wait = lambda: None  # called while a node waits for a lock
        self.dies_with_dpkg = False
        self._install = steps.install
        super().__init__(monkeypatch, "ab", "a", seed=0)
        self.settings = patching.Settings(Window(0, 600), "needed", 600)
        self.mirror = Mirror(folder / "mirror")
        self.roots = {name: AptRoot(folder / name, self.mirror) for name in self.nodes}
        self.add_source("security")
        self.preinstall(self.mirror.build("libexample", 1))
        self._waited = 0.0
        monkeypatch.setattr(apt, "time", SimpleNamespace(monotonic=lambda: self._waited, sleep=self._wait))

    def storage(self):
        return {}

    def package_steps(self):
        return {"install": self.install}

    def select(self, node):
        super().select(node)
        root = self.roots[node.name]
        for name, value in root.environment.items():
            self._monkeypatch.setenv(name, value)
        self._monkeypatch.setattr(directory, "PATH", str(root.root))
        self._monkeypatch.setattr(patching, "PROGRESS_FILE", str(root.root / "patching.json"))
        self._monkeypatch.setattr(patching, "FALLBACK_FILE", str(root.folder / "patching.json"))

    def run(self, seconds=1500):
        super().run(seconds)
        for node in self.nodes.values():
            self.select(node)
            node.progress = patching.read()
        return {node.progress.last_result for node in self.nodes.values()}

    def _wait(self, seconds):
        self._waited += seconds
        self.on_wait()

    def install(self):
        super().install()
        try:
            return self._install()
        finally:
            if self.dies_with_dpkg:
                self.dies_with_dpkg = False
                raise Reboot

    def restart(self, restarts):
        if restarts.needs_reboot:
            self.events.append(f"reboot {self.node.name}")
            (self.roots[self.node.name].folder / "reboot").unlink()
            super().restart(restarts)

    def add_source(self, name, *packages, release=SECURITY):
        self.mirror.offer(name, *packages, release=release)
        for root in self.roots.values():
            root.add_source(name)

    def preinstall(self, *packages):
        for root in self.roots.values():
            root.dpkg("--install", *packages)

    def offer(self, version, **more):
        self.mirror.offer("security", self.mirror.build("libexample", version, **more))

    def states(self, name="libexample"):
        return [root.state(name) for root in self.roots.values()]

    @property
    def reason(self):
        return self.nodes["a"].progress.last_reason


@pytest.fixture
def cluster(monkeypatch, tmp_path):
    return AptCluster(monkeypatch, tmp_path)


def test_an_ordinary_update_is_installed_once(cluster):
    cluster.offer(2)
    assert (cluster.run(), cluster.states()) == ({SUCCEEDED}, ["2 installed"] * 2)
    assert (cluster.next_window(), cluster.patched()) == ({SUCCEEDED}, ["b", "a"])
    assert not [*cluster.roots["a"].root.glob("var/cache/apt/archives/*.deb")]


@pytest.mark.parametrize(("script", "state"), [("postinst", "2 half-configured"), ("preinst", "1 installed")])
def test_a_failing_script_stays_a_failure_until_the_package_is_fixed(cluster, script, state):
    cluster.offer(2, **{script: "exit 1"})
    for run in (cluster.run, cluster.next_window, cluster.next_window):
        assert (run(), cluster.states()) == ({FAILED}, ["1 installed", state])
        assert cluster.reason.startswith("b could not ")
        assert "libexample" in cluster.reason
    cluster.offer(3)
    assert (cluster.next_window(), cluster.states()) == ({SUCCEEDED}, ["3 installed"] * 2)


def test_an_unfinished_active_node_is_repaired_before_the_standby_is_touched(cluster):
    cluster.roots["a"].dpkg("--unpack", cluster.mirror.build("tool", 1))
    cluster.offer(2)
    assert (cluster.run(), cluster.patched()) == ({SUCCEEDED}, ["a", "b"])
    assert cluster.roots["a"].state("tool") == "1 installed"


@pytest.mark.parametrize("script", ["preinst", "postinst"])
@pytest.mark.parametrize("kills_service", [False, True], ids=["dpkg", "service"])
def test_the_run_after_a_kill_finishes_the_installation(cluster, tmp_path, script, kills_service):
    cluster.offer(2, **{script: f"[ -e {tmp_path}/killed ] || {{ touch {tmp_path}/killed; kill -KILL $PPID; }}"})
    cluster.dies_with_dpkg = kills_service
    assert cluster.run() == {FAILED}
    assert cluster.states()[0] == "1 installed"
    assert not cluster.states()[1].endswith(" installed")
    assert (cluster.next_window(), cluster.states()) == ({SUCCEEDED}, ["2 installed"] * 2)


@pytest.mark.parametrize("lock", LOCKS)
def test_a_lock_delays_the_run(cluster, lock):
    cluster.offer(2)
    with cluster.roots["b"].locked(lock) as holder:
        cluster.on_wait = lambda: cluster._waited > apt.LOCK_SECONDS * 1.5 and (holder.kill(), holder.wait())
        assert (cluster.run(), cluster.states()) == ({SUCCEEDED}, ["2 installed"] * 2)
        assert holder.poll()


def test_a_lock_for_the_whole_window_moves_no_traffic(cluster):
    cluster.offer(2)
    with cluster.roots["a"].locked(LOCKS[0]) as holder:
        assert (cluster.run(), cluster.events) == ({SKIPPED}, [])
    assert cluster.reason.startswith(f"a is waiting for process {holder.pid}, which has locked ")
    assert (cluster.next_window(), cluster.states()) == ({SUCCEEDED}, ["2 installed"] * 2)


def test_a_lock_that_is_taken_after_the_drain_gives_up_the_turn(cluster, monkeypatch):
    def install_while_locked():
        monkeypatch.setattr(steps, "install", cluster.install)
        with cluster.roots["b"].locked(LOCKS[0]):
            return cluster.install()

    cluster.offer(2)
    monkeypatch.setattr(steps, "install", install_while_locked)
    assert (cluster.run(), cluster.patched()) == ({SUCCEEDED}, ["b", "b", "a"])


@pytest.mark.parametrize("fate", ["removed", "renamed"])
def test_a_retired_source_stops_neither_security_updates_nor_a_reboot(cluster, fate):
    cluster.preinstall(cluster.mirror.build("tool", 1))
    cluster.add_source("backports", cluster.mirror.build("tool", 2), release=BACKPORTS)
    for root in cluster.roots.values():  # as Debian's daily job does, so that the lists offer the backport
        subprocess.run(["apt-get", "-qq", "update"], env={**os.environ, **root.environment}, check=True, timeout=60)
        (root.folder / "reboot").write_text("its kernel is 6.12.9, and 6.12.10 is installed\n")
    shutil.rmtree(cluster.mirror.folder / "backports")
    if fate == "renamed":  # as when `stable` becomes the next release
        cluster.mirror.offer("backports", cluster.mirror.build("tool", 9), release=BACKPORTS.replace("old", "new"))
    cluster.offer(2)
    for run in (cluster.run, cluster.next_window):
        assert (run(), cluster.states(), cluster.states("tool")) == (
            {SUCCEEDED},
            ["2 installed"] * 2,
            ["1 installed"] * 2,
        )
        assert all("backports" in node.progress.source_error for node in cluster.nodes.values())
    assert [each for each in cluster.events if "reboot" in each] == ["reboot b", "reboot a"]

    for root in cluster.roots.values():  # the printed fix
        (root.root / "etc/apt/sources.list.d/backports.list").unlink()
    cluster.is_requested = True
    assert cluster.run() == {SUCCEEDED}
    assert not any(node.progress.source_error for node in cluster.nodes.values())


def test_stable_may_become_oldstable(cluster):
    cluster.run()
    cluster.mirror.offer(
        "security", cluster.mirror.build("libexample", 2), release=SECURITY.replace("stable", "oldstable")
    )
    assert (cluster.next_window(), cluster.states()) == ({SUCCEEDED}, ["2 installed"] * 2)


def test_no_run_succeeds_while_the_security_source_is_down(cluster):
    cluster.offer(2)
    cluster.preinstall(cluster.mirror.build("tool", 1))
    cluster.add_source("main", cluster.mirror.build("tool", 2), release="Label: Debian\n")
    security = cluster.mirror.folder / "security"
    away = security.rename(security.with_name("away"))
    assert (cluster.run(), cluster.states("tool")) == ({SKIPPED}, ["2 installed"] * 2)
    assert cluster.reason.startswith("a has no working apt source for Debian's security updates: ")

    cluster.now = cluster.settings.window.next_start(cluster.now)
    cluster.run(120)
    away.rename(security)  # the outage ends within the window
    assert (cluster.run(), cluster.states()) == ({SUCCEEDED}, ["2 installed"] * 2)


def test_no_run_succeeds_without_a_security_source(cluster):
    cluster.add_source("main", release="Label: Debian\n")
    (cluster.roots["b"].root / "etc/apt/sources.list.d/security.list").unlink()
    assert (cluster.run(), cluster.reason) == ({SKIPPED}, "b has no working apt source for Debian's security updates")


def test_a_missing_file_holds_back_only_its_package(cluster):
    cluster.preinstall(cluster.mirror.build("tool", 1))
    update = cluster.mirror.build("tool", 2)
    cluster.add_source("vendor", update, release="Label: Vendor\n")
    (cluster.mirror.folder / "vendor" / update.name).unlink()
    cluster.offer(2)
    assert (cluster.run(240 + 300), cluster.events) == ({""}, [])  # the first half of the window waits for the file
    assert (cluster.run(), cluster.states()) == ({SKIPPED}, ["2 installed"] * 2)
    assert cluster.reason.startswith("a could not download all updates: ")
    shutil.copy(update, cluster.mirror.folder / "vendor")
    assert (cluster.next_window(), cluster.states("tool")) == ({SUCCEEDED}, ["2 installed"] * 2)


def test_an_update_does_not_remove_the_cluster(cluster):
    build = cluster.mirror.build
    cluster.preinstall(build("pacemaker", 1, "Depends: libexample (<< 2)\n"), build("tool", 1), build("other", 1))
    updates = build("libexample", 2, "Breaks: pacemaker\n"), build("tool", 2, "Depends: libexample (>= 2)\n")
    cluster.mirror.offer("security", *updates, build("other", 2))
    assert (cluster.run(), cluster.states("pacemaker")) == ({SKIPPED}, ["1 installed"] * 2)
    assert cluster.states("other") == ["2 installed"] * 2
    assert "would remove pacemaker" in cluster.reason
    assert (cluster.next_window(), cluster.patched()) == ({SKIPPED}, ["b", "a"])


def test_a_hold_is_reported_with_the_updates_that_wait_for_it_until_it_ends(cluster):
    def select(state):
        for root in cluster.roots.values():
            command = [root.folder / "bin/dpkg", "--set-selections"]
            subprocess.run(command, input=f"libexample {state}\n", text=True, check=True, timeout=60)

    build = cluster.mirror.build
    cluster.preinstall(build("server", 1))
    cluster.mirror.offer("security", build("libexample", 2), build("server", 2, "Depends: libexample (>= 2)\n"))
    select("hold")
    assert (cluster.run(), cluster.events) == ({SKIPPED}, [])
    assert cluster.reason.startswith("a has kept back the updates of libexample, server: ")
    select("install")
    assert (cluster.next_window(), cluster.states("server")) == ({SUCCEEDED}, ["2 installed"] * 2)


def test_an_update_with_an_unavailable_dependency_is_reported_and_delays_no_other(cluster):
    build = cluster.mirror.build
    cluster.preinstall(build("server", 1))
    cluster.mirror.offer("security", build("libexample", 2), build("server", 2, "Depends: missing\n"))
    assert (cluster.run(), cluster.states()) == ({SKIPPED}, ["2 installed"] * 2)
    assert cluster.reason.startswith("a has kept back the updates of server: ")


@pytest.fixture
def small_disk(tmp_path):
    """Mount 16 MiB where the standby's packages will be."""
    root = tmp_path / "b/root"
    root.mkdir(parents=True)
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=16m", "tmpfs", root], check=True, timeout=60)
    yield root
    subprocess.run(["umount", root], check=True, timeout=60)


@pytest.mark.root
@pytest.mark.parametrize(("free_megabytes", "result"), [(0, SKIPPED), (2, FAILED)])
def test_the_run_after_a_full_disk_recovers(small_disk, cluster, free_megabytes, result):
    assert cluster.run() == {SUCCEEDED}
    cluster.offer(2, megabytes=4)
    with (small_disk / "filler").open("wb") as filler:
        os.posix_fallocate(filler.fileno(), 0, shutil.disk_usage(small_disk).free - (free_megabytes << 20))
    assert cluster.next_window() == {result}
    assert (cluster.reason.startswith("b "), cluster.states()[1]) == (True, "1 installed")
    (small_disk / "filler").unlink()
    assert (cluster.next_window(), cluster.states()) == ({SUCCEEDED}, ["2 installed"] * 2)
    assert not (cluster.roots["b"].folder / "patching.json").exists()


def test_a_reboot_into_the_old_kernel_fails_the_run(cluster, monkeypatch, tmp_path):
    monkeypatch.setattr("evernat.health.needs_restart.BOOT_DIR", str(tmp_path))
    (tmp_path / f"vmlinuz-9{os.uname().release}").touch()
    (cluster.roots["b"].folder / "reboot").write_text("its kernel is old\n")
    cluster.offer(2)
    assert (cluster.run(), cluster.events) == ({FAILED}, ["patch b", "reboot b"])
    assert cluster.reason.startswith("b has not booted its newest kernel: ")
