# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the release tarball is reproducible, contains only the product, and depends only on amazon.aws."""

from __future__ import annotations

import gzip
import hashlib
import io
import json
import os
import shutil
import subprocess
import sys
import tarfile
from collections.abc import Iterable
from pathlib import Path

import pytest
import yaml
from packaging.version import Version

from lab.operator import amazon_tarball, install_tarballs
from release.tarball import FILES, MANIFEST, ROOT, build, normalised

MOMENT = 1_700_000_000
SHIPPED = {"agent", "changelogs", "docs", "meta", "playbooks", "plugins", "roles", "LICENSES"}
SHIPPED |= {"CHANGELOG.md", "CONTRIBUTING.md", "COPYING", "README.md", "REUSE.toml", "SECURITY.md"}


def names(folder: str, pattern: str) -> list[str]:
    """The full names of the plugins, roles or playbooks that the checkout has in a folder."""
    return [f"evernat.aws.{path.stem}" for path in sorted((ROOT / folder).glob(pattern)) if path.stem[0] != "_"]


def checkout() -> list[str]:
    """Every file that git has, or would take."""
    asked = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    done = subprocess.run(asked, cwd=ROOT, check=True, capture_output=True, text=True)
    return [name for name in done.stdout.split("\0") if (ROOT / name).is_file()]


def copy(source: Path, folder: Path, files: Iterable[str], moment: int) -> Path:
    """A checkout in another place, made in another order, at another time."""
    for name in files:
        target = folder / name
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(source / name, target)
        os.utime(target, (moment, moment))
    return folder


def shuffled(tarball: bytes) -> bytes:
    """The same collection as ansible-galaxy writes it where the disk lists its files the other way round."""
    plain, turned = io.BytesIO(gzip.decompress(tarball)), io.BytesIO()  # gzip can't be read backwards
    with tarfile.open(fileobj=plain) as archive, tarfile.open(fileobj=turned, mode="w") as other:
        for member in reversed(archive.getmembers()):
            file = archive.extractfile(member)
            data = file.read() if file else b""
            if member.name == FILES:
                listing = json.loads(data)
                data = json.dumps({**listing, "files": listing["files"][::-1]}, indent=1).encode()
            member.size, member.mtime = len(data), member.mtime + len(member.name)
            other.addfile(member, io.BytesIO(data))
    return turned.getvalue()


def digest(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()


@pytest.fixture(scope="module")
def tarball(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Built out of the checkout as it lies there, with all that lies about in it."""
    return build(ROOT, tmp_path_factory.mktemp("tarball"), MOMENT)


@pytest.fixture(scope="module")
def installed(tarball: Path, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A path that holds this collection and amazon.aws, installed from tarballs, and nothing else."""
    target = tmp_path_factory.mktemp("collections")
    install_tarballs(target, [amazon_tarball(), tarball])
    return target


def run(installed: Path, command: str, *arguments: str) -> str:
    """What a command says that finds its collections in `installed` alone. It must not fail."""
    done = subprocess.run(
        [str(Path(sys.executable).parent / command), *arguments],
        check=False, capture_output=True, text=True, timeout=120, cwd=installed,
        env={**os.environ, "ANSIBLE_COLLECTIONS_PATH": str(installed), "ANSIBLE_HOME": str(installed / "home")},
    )  # fmt: skip
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def test_two_builds_give_the_same_bytes(tmp_path: Path) -> None:
    files = checkout()
    first = copy(ROOT, tmp_path / "first", files, 1_000_000_000)
    second = copy(first, tmp_path / "second", reversed(files), 1_500_000_000)
    one = build(first, tmp_path, MOMENT).read_bytes()
    other = build(second, tmp_path, MOMENT).read_bytes()
    assert digest(one) == digest(other)


def test_the_order_on_the_disk_does_not_matter(tarball: Path) -> None:
    turned = shuffled(tarball.read_bytes())
    assert digest(turned) != digest(tarball.read_bytes())
    assert digest(normalised(turned, MOMENT)) == digest(tarball.read_bytes())


def test_the_tarball_holds_the_product_alone(tarball: Path) -> None:
    with tarfile.open(tarball) as archive:
        held = {member.name for member in archive if not member.isdir()}
    product = {name for name in checkout() if name.split("/")[0] in SHIPPED}
    assert held == product | {MANIFEST, FILES}


def test_the_installed_files_match_the_manifest(installed: Path) -> None:
    run(installed, "ansible-galaxy", "collection", "verify", "--offline", "evernat.aws")


@pytest.mark.parametrize(("kind", "folder"), [("module", "modules"), ("filter", "filter")])
def test_plugins_are_documented(installed: Path, kind: str, folder: str) -> None:
    named = names(f"plugins/{folder}", "*.py")
    pages = json.loads(run(installed, "ansible-doc", "--json", "--type", kind, *named))
    assert sorted(pages) == named
    for name, page in pages.items():
        assert name in page["examples"]
        assert page["return"]
        assert all(option["description"] for option in page["doc"]["options"].values())


def test_roles_are_documented(installed: Path) -> None:
    named = names("roles", "*")
    pages = json.loads(run(installed, "ansible-doc", "--json", "--type", "role", *named))
    assert sorted(pages) == named
    for page in pages.values():
        options = page["entry_points"]["main"]["options"]
        assert options
        assert all(option["description"] for option in options.values())


def test_playbooks_are_found_and_read(installed: Path) -> None:
    named = names("playbooks", "*.yml")
    told = run(installed, "ansible-playbook", "--syntax-check", "-i", "localhost,", *named)
    assert told.count("playbook:") == len(named)


def floors(requirements: set[str]) -> dict[str, Version]:
    return {name: Version(floor) for name, _, floor in (line.partition(">=") for line in requirements) if floor}


def test_an_execution_environment_learns_what_the_controller_needs(installed: Path) -> None:
    needed = yaml.safe_load(run(installed, "ansible-builder", "introspect", str(installed)))
    ours, amazons = (floors(of_collection(name, needed["python"])) for name in ("evernat.aws", "amazon.aws"))
    assert ours.keys() == {"boto3", "botocore"}
    assert all(floor <= amazons[name] for name, floor in ours.items()), "the oldest amazon.aws would do with less"
    assert of_collection("evernat.aws", needed["system"]) == {
        "openssh-client [platform:dpkg]",
        "openssh-clients [platform:rpm]",
    }


def of_collection(name: str, lines: list[str]) -> set[str]:
    """The requirements of one collection, as ansible-builder lists those of all."""
    return {line.partition("  # ")[0] for line in lines if line.endswith(f"# from collection {name}")}
