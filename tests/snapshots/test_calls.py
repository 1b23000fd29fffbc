# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the AWS calls of a cluster's life cycle with aws-*.txt. `tests/snapshots/write` regenerates the files."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._aws import client

from lab.aws import Aws, Fault
from tests.support.snapshots.calls import Account
from tests.support.snapshots.comparison import compare, files
from tests.support.snapshots.pairs import PAIRS


@pytest.fixture(scope="module")
def account() -> Iterator[Account]:
    with Aws() as aws, pytest.MonkeyPatch.context() as patch:
        yield Account(aws, patch)


@pytest.mark.parametrize("pair", PAIRS)
def test_aws_calls(pair: str, account: Account) -> None:
    account.begin()
    PAIRS[pair](account)
    compare(f"aws-{pair}", account.text())


def test_a_slow_emulator_causes_no_timeout(account: Account) -> None:
    """A timeout would add a line to the text, and so would a deadline that passes in real time."""
    account.begin()
    account.aws.faults.add(Fault("latency", seconds=0.6, count=1))
    sts = client.services(account, 0.5)["sts"]
    sts.request("get_caller_identity")
    assert sts.pause(0.4)


def test_no_file_is_left_of_a_pair_that_is_no_longer_made() -> None:
    assert files("aws-*") == {f"aws-{pair}" for pair in PAIRS}
