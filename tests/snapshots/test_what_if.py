# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the behavior of action plugins and roles in the cases of what-if-*.yml with what-if-*.txt.

`tests/snapshots/write` regenerates the files.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from lab.aws import Aws
from lab.aws.settings import AwsSettings
from tests.support.snapshots.baselines import ACCOUNTS
from tests.support.snapshots.comparison import HERE, compare, files
from tests.support.snapshots.flows import printed_by
from tests.support.snapshots.what_if import WhatIf


def cases(name: str) -> dict[str, Any]:
    return yaml.safe_load((HERE / f"what-if-{name}.yml").read_text())


@pytest.fixture(scope="module")
def aws() -> Iterator[Aws]:
    """Its first answer to a read counts for all cases, so it hides no new object."""
    with Aws(AwsSettings(unseen=())) as emulator:
        yield emulator


def test_roles_in_unusual_states(tmp_path: Path) -> None:
    compare("what-if-roles", printed_by("expressions", tmp_path))


@pytest.mark.parametrize("name", ACCOUNTS)
def test_actions_in_unusual_states(name: str, aws: Aws, monkeypatch: pytest.MonkeyPatch) -> None:
    account = WhatIf(aws, monkeypatch)
    account.begin()
    ACCOUNTS[name](account)
    account.freeze()
    compare(f"what-if-{name}", account.told(cases(name)))


def test_no_file_is_left_of_an_account_that_is_no_longer_made() -> None:
    assert files("what-if-*") == {f"what-if-{name}" for name in (*ACCOUNTS, "roles")}
