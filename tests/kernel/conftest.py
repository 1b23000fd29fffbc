# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The fixture that provides a NAT instance VM for each Debian release and architecture."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from lab.hosts import image
from lab.pc import nat_host
from tests.support.netns.egress_cases import ALLOW

EGRESS_VARIANTS = [
    {"name": f"{kind}-{mode}", "fast_path": True, "egress": {"mode": mode, "allow": ALLOW}, **topology}
    for kind, topology in (("fast", {}), ("services-fast", nat_host.WITH_SERVICES))
    for mode in ("monitor", "enforce")
]
NAT64_VARIANT = {"name": "nat64", "nat64": True}  # the role starts the translator on each release, and removes it
MAIN_PC = ("trixie", "amd64")
# Each VM gets its own process and core, because a process can run only one emulator.
PCS = [
    pytest.param((release, architecture), id=name, marks=pytest.mark.xdist_group(name))
    for architecture in nat_host.INSTANCES
    for release in image.RELEASES
    for name in [f"{release}-{architecture}"]
]


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Run only test_kernel.py on every kernel. The other files test the rules, and take an hour on each."""
    for item in items:
        tests_rules = item.path.parent == Path(__file__).parent and item.path.name != "test_kernel.py"
        if tests_rules and "host" in item.fixturenames and item.callspec.params["host"] != MAIN_PC:
            item.add_marker("on_request")


@pytest.fixture(scope="session", params=PCS)
def host(request: pytest.FixtureRequest) -> Iterator[nat_host.NatHost]:
    release, architecture = request.param
    with nat_host.nat_host(release, architecture=architecture, variants=[*EGRESS_VARIANTS, NAT64_VARIANT]) as made:
        yield made
