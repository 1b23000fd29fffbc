# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the acceptance command's cleanup needs no Terraform state. tests/emulator/ansible has the other stages."""

from __future__ import annotations

import pytest

from tests.support.emulator.acceptance_account import acceptance_account

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def account(installed, tmp_path_factory):
    """An account with the cluster of a second run."""
    with acceptance_account("terraform", tmp_path_factory.mktemp("user")) as account:
        account.run_until("Deploy", "CreateStack")
        yield account


@pytest.mark.parametrize("action", ["CreateBucket", "CreateStack"])
def test_the_cleanup_command_restores_the_account_after_a_kill_during_apply(account, action):
    account.assert_cleanup_after_a_kill("Deploy", action)
