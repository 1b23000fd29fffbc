# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the conversion of EC2's XML to boto3's format, in which the nodes evaluate security groups."""

from __future__ import annotations

from xml.etree import ElementTree

from evernat.aws.boto_format import from_xml


def test_groups_and_prefix_lists_have_the_keys_that_the_checks_read() -> None:
    text = """<item xmlns="http://ec2.amazonaws.com/doc/2016-11-15/"><ipRanges/>
    <groupSet><item><groupId> sg-1 </groupId></item></groupSet><groups><item><groupId>sg-2</groupId></item></groups>
    <prefixListIds><item><prefixListId>pl-1</prefixListId></item></prefixListIds></item>"""
    assert from_xml(ElementTree.fromstring(text)) == {
        "IpRanges": "",
        "Groups": [{"GroupId": "sg-1"}],
        "UserIdGroupPairs": [{"GroupId": "sg-2"}],
        "PrefixListIds": [{"PrefixListId": "pl-1"}],
    }
