# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the exact AWS changes that `site` makes to a cluster from the latest release, and that a rerun makes none."""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from lab.account import OF_ONE_INTERFACE, make_account
from lab.aws import Aws, AwsSettings
from lab.operator import BUNDLE, install_collection
from lab.released import RELEASES, unpack
from tests.support.emulator.emulated_site import Site

pytestmark = pytest.mark.slow

MEANT = ["PutRolePolicy"]  # the policy has new statement IDs, and more read permissions than in early releases
# Each host gets an Elastic IP of its own, because AWS replaces lost hosts. With a host per zone it has one.
WITH_SHARED_INTERFACE = ["AllocateAddress", "AllocateAddress", "AssociateAddress", "AssociateAddress", *MEANT]


@pytest.fixture(scope="module", params=RELEASES[2:])
def release(request: pytest.FixtureRequest) -> str:
    return request.param


@pytest.fixture(scope="module")
def earlier(tmp_path_factory: pytest.TempPathFactory, installed: Path, release: str) -> Path:
    """Like `installed`, with an earlier release."""
    work, source = tmp_path_factory.mktemp("earlier"), tmp_path_factory.mktemp("source")
    unpack(release, source)
    install_collection(work / "collections", BUNDLE, source)
    (work / "logs").mkdir()
    for key in ("key", "key.pub"):
        shutil.copy(installed / key, work / key)
    return work


@pytest.fixture
def sites(earlier: Path, installed: Path) -> Iterator[tuple[Site, Site]]:
    """One account, and a user of each release."""
    with Aws(AwsSettings(iam_delay=3.0)) as aws:
        found = tuple(Site(aws, work, (installed / "key.pub").read_text()) for work in (earlier, installed))
        account = make_account(found[0].ec2, "eu-west-1a", found[0].public_key, ["eu-west-1b"])
        for site in found:
            site.account = account
        yield found


@pytest.mark.parametrize("has_services", [False, True], ids=["shared interface", "host per zone"])
def test_only_what_is_meant_is_changed(sites: tuple[Site, Site], release: str, has_services: bool) -> None:
    old, new = sites
    hosts = [
        {"name": name, "subnet_id": zone.public_subnet_id, "route_table_ids": [zone.private_route_table_id]}
        for name, zone in zip("ab", old.account.zones)
    ]
    wanted: dict[str, Any] = {**dict.fromkeys(OF_ONE_INTERFACE), "provision_hosts": hosts} if has_services else {}
    old.provision(**wanted)
    mark = new.aws.calls.mark()
    new.provision(**wanted)
    meant = {
        "3215b85": MEANT if has_services else WITH_SHARED_INTERFACE,
        "3a49e224": MEANT,
        "4feba8cc": MEANT,
        "62b59f99": [],
        "660631d7": [],
    }
    assert sorted(new.writes(mark)) == meant[release]
    mark = new.aws.calls.mark()
    new.provision(**wanted)
    assert new.writes(mark) == []
