# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test when host_state refreshes the package lists, with the real apt and a mirror on loopback."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import threading
from collections import Counter
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from tests.support.apt_root import AptRoot, Mirror

pytestmark = pytest.mark.skipif(
    os.geteuid() != 0 or not Path("/usr/lib/python3/dist-packages/apt").exists(),
    reason="needs root, for a mount namespace, and Debian's python3-apt",
)
# The apt module has fixed paths for the age of the lists and for policy-rc.d.
CONFINED = 'mount --bind "$1/var/lib/apt" /var/lib/apt && mount --bind "$1/sbin" /usr/sbin && shift && exec "$@"'


class Server(ThreadingHTTPServer):
    """A mirror that counts each source's refreshes, and answers 404 for the sources in `broken`."""

    def __init__(self, mirror):
        super().__init__(("127.0.0.1", 0), lambda *arguments: Handler(*arguments, directory=mirror.folder))
        self.mirror = mirror
        self.refreshes = Counter()
        self.broken = set()


class Handler(SimpleHTTPRequestHandler):
    def do_GET(self):
        source = self.path.split("/")[1]
        if self.path.endswith("/InRelease"):
            self.server.refreshes[source] += 1
        if source in self.server.broken:
            self.send_error(404)
            return
        del self.headers["If-Modified-Since"]  # a test changes the mirror within a second
        super().do_GET()


class Node(AptRoot):
    """A new instance. As in Debian's images, its lists are empty and as old as the image."""

    def __init__(self, folder, server, installed):
        super().__init__(folder, server.mirror)
        self.server = server
        self.lists = self.root / "var/lib/apt/lists"
        self.environment.update(
            HOME=str(folder), LC_ALL="C.UTF-8", ANSIBLE_COLLECTIONS_PATH=str(installed / "collections")
        )
        (self.root / "sbin").mkdir()
        (self.lists / "partial").rmdir()
        os.utime(self.lists, (0, 0))
        self.add_source("main")

    def add_source(self, name):
        line = f"deb [trusted=yes] http://127.0.0.1:{self.server.server_port}/{name} ./\n"
        (self.root / f"etc/apt/sources.list.d/{name}.list").write_text(line)

    def apt_get(self, *arguments):
        subprocess.run(["apt-get", "--yes", *arguments], env=self.environment, check=True, timeout=120)

    def install(self, *packages, check_mode=False):
        """Run a task for each package, and return the playbook's result."""
        tasks = [{"evernat.aws.host_state": {"packages": [each]}, "check_mode": check_mode} for each in packages]
        playbook = self.folder / "play.yml"
        playbook.write_text(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": tasks}]))
        command = ["unshare", "--mount", "sh", "-c", CONFINED, "-", self.root]
        command += [Path(sys.executable).parent / "ansible-playbook", playbook]
        command += ["-e", "ansible_python_interpreter=/usr/bin/python3"]
        self.server.refreshes.clear()
        return subprocess.run(
            command, env=self.environment, cwd=self.folder, timeout=600,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
        )  # fmt: skip

    def assert_installs(self, *packages, version=1):
        done = self.install(*packages)
        assert done.returncode == 0, done.stdout
        assert [self.state(each) for each in packages] == [f"{version} installed"] * len(packages)
        return done.stdout


@pytest.fixture
def mirror(tmp_path):
    mirror = Mirror(tmp_path / "mirror")
    mirror.offer("main", mirror.build("first", 1), mirror.build("second", 1))
    return mirror


@pytest.fixture
def node(tmp_path, mirror, installed):
    with Server(mirror) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield Node(tmp_path / "node", server, installed)
        server.shutdown()


def test_empty_lists_are_refreshed_after_user_data_has_installed_a_file(node, mirror):
    node.apt_get("install", mirror.build("agent", 1))
    node.assert_installs("first", "second")
    assert node.server.refreshes == {"main": 1}


def test_outdated_lists_are_refreshed(node, mirror):
    node.apt_get("update")
    (mirror.folder / "main/first_1.deb").unlink()
    mirror.offer("main", mirror.build("first", 2))
    node.assert_installs("first", version=2)


def test_partial_lists_are_refreshed(node, mirror):
    node.apt_get("update")
    mirror.offer("other", mirror.build("third", 1, "Depends: first\n"))
    node.add_source("other")
    node.assert_installs("third")


def test_old_lists_are_refreshed_once_and_recent_ones_not_at_all(node):
    node.assert_installs("first")
    assert node.server.refreshes == {"main": 1}
    node.add_source("retired")
    node.assert_installs("second")
    assert node.server.refreshes == {}


@pytest.mark.parametrize("lists", ["old", "empty but recent", "current"])
def test_check_mode_refreshes_nothing(node, lists):
    if lists == "current":
        node.apt_get("update")
    elif lists == "empty but recent":
        node.lists.touch()
    done = node.install("first", check_mode=True)
    assert (node.server.refreshes, (node.root / "first").exists()) == ({}, False)
    assert "changed=1" in done.stdout


def errors_in(output):
    """Return the text of Ansible's [ERROR] message, and its line with the task's result."""
    before, _fatal, result = output.partition("fatal: ")
    return " ".join(before.partition("[ERROR]")[2].split()), result.splitlines()[0]


def test_an_unmet_dependency_is_named(node, mirror):
    mirror.offer("main", mirror.build("third", 1, "Depends: absent\n"))
    error, _result = errors_in(node.install("third").stdout)
    assert "third : Depends: absent but it is not installable" in error
    assert "refresh" not in error


# The apt module makes five attempts at a refresh, which takes half a minute.


@pytest.mark.slow
@pytest.mark.parametrize("is_recent", [False, True], ids=["old lists", "empty but recent lists"])
def test_a_broken_third_party_source_costs_one_refresh_and_one_warning(node, is_recent):
    node.add_source("retired")
    if is_recent:
        node.lists.touch()
    output = node.assert_installs("first", "second")
    assert (node.server.refreshes, output.count("despite an error")) == ({"main": 5, "retired": 5}, 1)


@pytest.mark.slow
def test_a_run_can_be_repeated_once_the_mirror_works(node):
    node.server.broken.add("main")
    assert "Failed to update apt cache" in node.install("first").stdout
    node.server.broken.clear()
    node.assert_installs("first")


@pytest.mark.slow
@pytest.mark.parametrize("is_recent", [False, True], ids=["old lists", "recent lists"])
def test_a_broken_source_does_not_hide_why_an_installation_fails(node, mirror, is_recent):
    mirror.offer("main", mirror.build("third", 1, "Depends: absent\n"))
    if is_recent:
        node.apt_get("update")
    node.add_source("retired")
    for text in errors_in(node.install("third").stdout):
        assert "Depends: absent but it is not installable" in text
        assert "Failed to update apt cache" in text
