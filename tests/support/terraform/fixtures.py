# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Skip the tests that need OpenTofu, with a reason, if it cannot be installed."""

from __future__ import annotations

import pytest

from tests.support.terraform import tofu


@pytest.fixture(scope="session")
def installed() -> None:
    """Install OpenTofu and the AWS provider."""
    try:
        tofu.install()
    except tofu.Missing as why:
        pytest.skip(str(why))
