# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that `site` refuses user data that cloud-init would discard, before its first write."""

from __future__ import annotations

import base64
from typing import Any

import pytest

from tests.support.plugins.user_data_texts import CONFIG, INVALID_YAML, SECRET
from tests.support.snapshots.gateways import Gateways, account, aws
from tests.support.snapshots.single_az import OF_SITE

__all__ = ["account", "aws"]

ENCODED = base64.b64encode(CONFIG.encode()).decode()


@pytest.mark.ci
def test_site_stops_until_the_text_is_corrected(account: Gateways) -> None:
    account.describe("floating_eni")
    account.set(user_data=INVALID_YAML)
    refused = account.run("nat_pair", False, **OF_SITE)
    assert "provision_user_data is not valid YAML at line 4" in refused.get("msg", "")
    assert SECRET not in str(refused)
    assert not account.aws.snapshot().instances

    account.set(user_data=CONFIG)
    assert not account.run("nat_pair", False, **OF_SITE).get("failed")


@pytest.mark.parametrize(
    ("more", "is_refused"), [({}, False), ({"system": "debian-12"}, True), ({"nat64": True}, True)]
)
def test_base64_is_accepted_where_cloud_init_decodes_it(
    account: Gateways, more: dict[str, Any], is_refused: bool
) -> None:
    account.describe("floating_eni")
    account.set(**{"user_data": ENCODED, "nat64": False, **more})
    assert ("provision_user_data" in account.run("nat_pair", True, **OF_SITE).get("msg", "")) == is_refused
