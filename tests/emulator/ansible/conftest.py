# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures for the installed collection, an emulated account with a VPC, and a playbook runner."""

from __future__ import annotations

import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from lab.aws import Aws, AwsSettings
from lab.operator import BUNDLE, install_collection
from tests.support.emulator.emulated_site import Site


@pytest.fixture(scope="session")
def installed(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A directory with the collection installed from its tarball, and an SSH key pair."""
    work = tmp_path_factory.mktemp("operator")
    (work / "logs").mkdir()
    install_collection(work / "collections", BUNDLE)
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", str(work / "key")], check=True)
    return work


@pytest.fixture(scope="module")
def emulated(installed: Path) -> Iterator[Site]:
    with Aws(AwsSettings(large_account=True, iam_delay=3.0)) as aws:
        yield Site(aws, installed, (installed / "key.pub").read_text())


@pytest.fixture(scope="module")
def site(emulated: Site) -> Site:
    """An account without a cluster. The tests of one file share it, including the resources that they create."""
    emulated.fill()
    return emulated
