# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test failover during a DNS outage, as happens when the nodes' resolver reaches the internet through the cluster."""

from __future__ import annotations

import contextlib
import shutil
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from lab.aws import tls
from tests.support.netns.agent_world import GATEWAY, REGION, World

NAME = f"ec2.{REGION}.amazonaws.com"
SILENT = "10.0.1.250"  # nobody's address
NETNS = Path("/etc/netns")
REMEMBERED = Path("/var/lib/evernat") / f"address-of-{NAME}"


class Names:
    """EC2 under its own name and certificate, and what the hosts know of names."""

    def __init__(self, world: World, folder: Path) -> None:
        authority = tls.make_ca(folder)
        context = tls.server_context(tls.make_cert(authority, [NAME], []))
        world.aws.listen(GATEWAY, 443, tls=context, netns=world.vpc)
        digest = ["openssl", "x509", "-in", str(authority.certificate), "-noout", "-hash"]
        hashed = subprocess.run(digest, check=True, capture_output=True, text=True, timeout=20).stdout.strip()
        self.trusted = folder / "trusted"
        self.trusted.mkdir()
        shutil.copy(authority.certificate, self.trusted / f"{hashed}.0")
        self.folders = [
            Path("/etc/netns", namespace) for namespace in world.hosts.values()
        ]  # `ip netns exec` puts them over /etc

    def set(self, known: str) -> None:
        for folder in self.folders:
            folder.mkdir(parents=True, exist_ok=True)
            (folder / "hosts").write_text(f"127.0.0.1 localhost\n{known}\n")
            (folder / "resolv.conf").write_text(f"nameserver {SILENT}\n")


@pytest.fixture
def names(world: World, tmp_path: Path) -> Iterator[Names]:
    made = Names(world, tmp_path)
    yield made
    for folder in made.folders:
        shutil.rmtree(folder)
    with contextlib.suppress(OSError):
        NETNS.rmdir()  # unless somebody else uses it
    REMEMBERED.unlink(missing_ok=True)


def test_a_takeover_while_no_name_is_resolved(world: World, names: Names) -> None:
    more = {"endpoint": "", "SSL_CERT_DIR": str(names.trusted)}
    names.set(f"{GATEWAY} {NAME}")
    assert world.agent("b", "validate-all", OCF_CHECK_LEVEL="10", **more).returncode == 0
    assert REMEMBERED.read_text() == f"{GATEWAY}\n"
    names.set("")
    began = time.monotonic()
    done = world.agent("b", "start", **more)
    assert done.returncode == 0, done.stderr
    assert time.monotonic() - began < 15
    assert world.holder() == "b"
