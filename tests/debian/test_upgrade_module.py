# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the module with which the playbook `upgrade` installs updates, with the real apt and dpkg."""

from __future__ import annotations

import os
import shutil
from types import SimpleNamespace

import pytest
from ansible_collections.evernat.aws.plugins.modules import nat_host_packages

from tests.support.apt_root import AptRoot, Mirror

pytestmark = pytest.mark.skipif(not shutil.which("dpkg-deb"), reason="needs Debian's apt and dpkg")


@pytest.fixture
def mirror(tmp_path):
    mirror = Mirror(tmp_path / "mirror")
    mirror.offer("security")
    return mirror


@pytest.fixture
def node(tmp_path, mirror, monkeypatch):
    node = AptRoot(tmp_path, mirror)
    node.add_source("security")
    node.dpkg("--install", mirror.build("libexample", 1))
    for name, value in node.environment.items():
        monkeypatch.setenv(name, value)
    return node


@pytest.fixture
def run(node, monkeypatch):
    def run_step(step, check_mode=False):
        result = {"warnings": []}

        def end(**returned):
            result.update(returned)
            raise SystemExit

        module = SimpleNamespace(
            params={"step": step}, check_mode=check_mode, warn=result["warnings"].append, exit_json=end, fail_json=end
        )
        monkeypatch.setattr(nat_host_packages, "AnsibleModule", lambda **spec: module)
        with pytest.raises(SystemExit):
            nat_host_packages.main()
        return result

    return run_step


def test_check_mode_changes_nothing_and_an_installation_is_idempotent(mirror, node, run):
    mirror.offer("security", mirror.build("libexample", 2))
    assert run("refresh", check_mode=True)["packages"] == []
    assert run("refresh")["packages"] == ["libexample"]
    assert (run("install", check_mode=True)["changed"], node.state("libexample")) == (True, "1 installed")
    assert [run("install")["changed"] for _time in range(2)] == [True, False]
    assert node.state("libexample") == "2 installed"


def test_a_half_configured_package_fails_each_run_until_it_is_fixed(mirror, node, run):
    mirror.offer("security", mirror.build("libexample", 2, postinst="exit 1"))
    for _time in range(2):
        assert run("install")["msg"].startswith("This node could not finish the installation of libexample: ")
        assert run("refresh")["unfinished"] == ["libexample"]
    mirror.offer("security", mirror.build("libexample", 3))
    assert (run("install")["unfinished"], node.state("libexample")) == ([], "3 installed")


def test_a_dead_source_is_a_warning_unless_it_has_the_security_updates(mirror, node, run):
    mirror.offer("security", mirror.build("libexample", 2))
    node.add_source("backports")
    [warning] = run("install")["warnings"]
    assert ("backports" in warning, node.state("libexample")) == (True, "2 installed")
    shutil.rmtree(mirror.folder / "security")  # however recent the lists are
    assert "no working apt source for Debian's security updates" in run("refresh")["msg"]


def test_a_missing_file_fails_the_download(mirror, node, run):
    update = mirror.build("libexample", 2)
    mirror.offer("security", update)
    (mirror.folder / "security" / update.name).unlink()
    run("refresh")
    assert all("could not download all updates" in run(step)["msg"] for step in ("download", "install"))


@pytest.mark.parametrize("pattern", ["6.1.0-{}-cloud-amd64", "6.12.{}+deb13-cloud-amd64"], ids=["debian12", "debian13"])
def test_only_the_running_kernel_and_the_newest_one_stay(mirror, node, run, pattern):
    shutil.copy("/etc/apt/apt.conf.d/01autoremove", node.root / "etc/apt/apt.conf.d")
    node.dpkg("--install", mirror.build("linux-image-cloud-amd64", 0))
    running = f"linux-image-{os.uname().release}"
    if running != running.lower() or "_" in running:
        pytest.skip("the running kernel's release is no valid package name")
    images = [running, *(f"linux-image-{pattern.format(patch)}" for patch in (996, 999, 1000))]
    for version, image in enumerate(images, 1):
        meta = mirror.build("linux-image-cloud-amd64", version, f"Depends: {image}\n")
        mirror.offer("security", meta, mirror.build(image, version))
        assert run("install")["packages"] == []
        assert {each.name for each in node.root.glob("linux-image-[0-9]*")} == {running, image}
