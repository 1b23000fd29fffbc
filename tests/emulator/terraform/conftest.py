# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Skip the tests that need OpenTofu, with a reason, if it cannot be installed."""

from __future__ import annotations

import sys

import pytest
import tofu

from lab import ROOT

# The first two are on an instance's path too. The others have the cluster under test and the egress filter's servers.
for folder in ("terraform/host", "agent/evernat/aws", "tests/e2e", "tests/agent"):
    sys.path.append(str(ROOT / folder))


@pytest.fixture(scope="session")
def installed() -> None:
    """Install OpenTofu and the AWS provider."""
    try:
        tofu.install()
    except tofu.Missing as why:
        pytest.skip(str(why))
