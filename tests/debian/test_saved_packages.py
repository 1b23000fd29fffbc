# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the real apt accepts packages from the bucket only if a trusted key has signed their index."""

from __future__ import annotations

import hashlib
import io
import os
import shutil
import subprocess
import tarfile
from types import SimpleNamespace

import pytest
from rollout.commands import CommandError
from rollout.packages import Packages, unpack_mirror

from tests.support.apt_root import AptRoot, Mirror
from tests.support.terraform.signed_repository import INDEX, sign

pytestmark = pytest.mark.skipif(not shutil.which("gpg-agent"), reason="needs Debian's packages gpg and gpg-agent")
GENUINE, PLANTED = b"the genuine package", b"the planted package"


def index_of(package):
    return (
        "Package: example\nVersion: 1\nArchitecture: all\nFilename: pool/example.deb\n"
        f"Size: {len(package)}\nSHA256: {hashlib.sha256(package).hexdigest()}\n"
    ).encode()


def download(folder, key, in_release, index, package):
    """Return the package as apt gets it from a saved mirror, or None if apt refuses."""
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w:gz") as archive:
        files = {"dists/trixie/InRelease": in_release, f"dists/trixie/{INDEX}": index, "pool/example.deb": package}
        for name, data in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(data)
            archive.addfile(entry, io.BytesIO(data))
    keys = folder / "root/etc/apt/trusted.gpg.d"
    keys.mkdir(parents=True)
    (keys / "trusted.asc").write_bytes(key)
    configuration = unpack_mirror(packed.getvalue(), folder / "fallback", folder / "root", ["trixie"])
    with configuration.open("a") as file:  # nothing of this machine's own apt
        file.write(
            f'Dir::Etc::Parts "{keys}";\nDir::Cache "{folder}";\nAPT::Sandbox::User "";\nAPT::Architecture "amd64";\n'
        )
    for command in (["update"], ["download", "example"]):
        environment = {**os.environ, "APT_CONFIG": str(configuration)}
        subprocess.run(["apt-get", *command], cwd=folder, env=environment, timeout=120, check=False)
    return next((file.read_bytes() for file in folder.glob("example*.deb")), None)


@pytest.fixture(scope="module")
def signed():
    return sign("trixie", index_of(GENUINE))


def test_a_genuine_package_is_taken(tmp_path, signed):
    assert download(tmp_path, signed[1], signed[0], index_of(GENUINE), GENUINE) == GENUINE


@pytest.mark.parametrize("forged", ["package", "index", "signature"])
def test_a_planted_package_is_refused(tmp_path, signed, forged):
    index = index_of(GENUINE if forged == "package" else PLANTED)
    in_release = sign("trixie", index)[0] if forged == "signature" else signed[0]
    assert download(tmp_path, signed[1], in_release, index, PLANTED) is None


def new_instance(tmp_path, monkeypatch, dead, **ansible_core):
    """Return a node and its `Packages`, without the source `dead` and without a mirror in the bucket."""
    mirror = Mirror(tmp_path / "mirror")
    mirror.offer("security")
    mirror.offer("backports", release="")
    mirror.offer("main", mirror.build("ansible-core", 1, **ansible_core), mirror.build("pacemaker", 1), release="")
    if dead:
        shutil.rmtree(mirror.folder / dead)
    node = AptRoot(tmp_path, mirror)
    for name in ("main", "security", "backports"):
        node.add_source(name)
    for name, value in node.environment.items():
        monkeypatch.setenv(name, value)
    packages = Packages(SimpleNamespace(get=lambda key: None), tmp_path, "ami-1")
    monkeypatch.setattr(packages, "end_fallback", lambda: None)  # it would unset this test's APT_CONFIG
    return node, packages


@pytest.mark.parametrize(("dead", "is_enough"), [("backports", True), ("main", False), ("security", False)])
def test_a_new_instance_needs_only_debians_main_and_security_sources(tmp_path, monkeypatch, dead, is_enough):
    node, packages = new_instance(tmp_path, monkeypatch, dead)
    if is_enough:
        packages.install_ansible()
        assert node.state("ansible-core") == "1 installed"
    else:
        with pytest.raises(CommandError, match=f"mirror/{dead}"):
            packages.install_ansible()


@pytest.mark.parametrize("dead", ["", "backports"])
@pytest.mark.parametrize(
    ("fault", "reason"),
    [
        ({"fields": "Depends: one, two, three\n"}, "ansible-core : Depends: one but it is not installable"),
        ({"postinst": "exit 7"}, "post-installation script subprocess returned error exit status 7"),
    ],
    ids=["dependencies", "script"],
)
def test_a_failed_installation_gives_apts_reason(tmp_path, monkeypatch, dead, fault, reason):
    _node, packages = new_instance(tmp_path, monkeypatch, dead, **fault)
    with pytest.raises(CommandError, match=reason):
        packages.install_ansible()
