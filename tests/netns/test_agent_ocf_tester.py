# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run ocf-tester from resource-agents on both agents, in a host's namespace."""

from __future__ import annotations

import os
import shutil
from pathlib import Path

import pytest

from tests.support.debian_files import unpacked
from tests.support.netns.agent_world import PRIVATE_IP, REGION, World
from tests.support.netns.attrd import install_attrd

pytestmark = pytest.mark.slow

ATTRIBUTE = f"barred-{os.getpid()}"


def with_ocf_1_1(dtd: Path, share: Path) -> Path:
    """A /usr/share for ocf-tester: its DTD is of OCF 1.0, and what OCF 1.1 added is added to it."""
    text = dtd.read_text()
    for old, new in (
        ("|reload|", "|reload|reload-agent|"),
        ("unique  (1|0)", "reloadable (1|0) #IMPLIED unique  (1|0)"),
    ):
        assert text.count(old) == 1
        text = text.replace(old, new)
    (share / "resource-agents").mkdir(parents=True, exist_ok=True)
    (share / "resource-agents" / dtd.name).write_text(text)
    return share


@pytest.mark.parametrize("agent", ["eni", "watch"])
def test_ocf_tester_passes(world: World, agent: str) -> None:
    assert shutil.which("xmllint"), "xmllint is missing: install the Debian package libxml2-utils"
    root = unpacked("resource-agents")
    tester = world.folder / "ocf-tester"
    share = with_ocf_1_1(root / "usr/share/resource-agents/ra-api-1.dtd", world.folder / "share")
    script = (root / "usr/sbin/ocf-tester").read_text()
    tester.write_text(script.replace("DATADIR=/usr/share", f"DATADIR={share}"))
    install_attrd(world)
    environ = world.environ()
    options = {
        "mac_address": world.mac,
        "private_ip": PRIVATE_IP,
        "region": REGION,
        "endpoint": environ["OCF_RESKEY_endpoint"],
        **({"attribute": ATTRIBUTE} if agent == "watch" else {}),
        **({"interface_id": world.interface_id, "subnet": "10.0.1.0/24"} if agent == "eni" else {}),
    }
    argv = ["sh", str(tester), "-v", "-n", agent]
    for name, value in options.items():
        argv += ["-o", f"{name}={value}"]
    plain = {"PATH": environ["PATH"], "HA_LOGFACILITY": "none", "OCF_ROOT": str(world.folder / "ocf")}
    done = world.in_host(
        "a", *world.own_identity("a"), *argv, str(world.agents / agent), check=False, env=plain, timeout=120
    )
    Path(f"/run/evernat-{ATTRIBUTE}.watch").unlink(missing_ok=True)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "passed all tests" in done.stdout
