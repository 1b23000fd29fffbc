# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Test the tags in which a bypass records its routes."""

from __future__ import annotations

from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import tag_list
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import route_record


def test_the_stored_format() -> None:
    keys = [("rtb-1", "0.0.0.0/0"), ("rtb-1", "64:ff9b::/96"), ("rtb-2", "0.0.0.0/0"), ("rtb-3", "pl-1")]
    assert route_record.as_tags(keys) == {
        "evernat:bypass-routes-1": "0.0.0.0/0 rtb-1 rtb-2 64:ff9b::/96 rtb-1 pl-1 rtb-3"
    }


def test_a_hundred_routes_fit_into_the_tags() -> None:
    keys = [(f"rtb-{number:017x}", each) for each in ("0.0.0.0/0", "64:ff9b::/96") for number in range(50)]
    tags = route_record.as_tags(keys)
    assert max(map(len, tags.values())) <= 256
    assert route_record.read({"TagSet": tag_list(tags)}) == keys
