# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the rules of tests/support/life_cycle on random sequences of commands.

CI runs a fixed sample. To run other seeds, set EVERNAT_SEEDS to one seed or a range, such as 17 or 0-999.
"""

from __future__ import annotations

import os
from collections.abc import Iterator

import pytest

from lab.aws import Aws, AwsSettings
from tests.support.life_cycle.account import FaultyAccount
from tests.support.life_cycle.sequence import Sequence

SAMPLE = "0-11"
FIRST, _dash, LAST = (os.environ.get("EVERNAT_SEEDS") or SAMPLE).partition("-")


@pytest.fixture(scope="module")
def account() -> Iterator[FaultyAccount]:
    with Aws(AwsSettings(unseen=())) as aws, pytest.MonkeyPatch.context() as patch:
        yield FaultyAccount(aws, patch)


@pytest.mark.parametrize("seed", range(int(FIRST), int(LAST or FIRST) + 1))
def test_the_rules_hold(account: FaultyAccount, seed: int) -> None:
    Sequence(account, seed).run()
