# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the user data of a new instance."""

from __future__ import annotations

from email import message_from_string

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources import user_data

SCRIPT = "#!/bin/sh\necho 'Grüße {port}'\n"
ARCHIVE = 'Content-Type: multipart/mixed; boundary="x"\nMIME-Version: 1.0\n\n--x\n\n#cloud-config\n--x--\n'


def test_without_nat64_it_is_the_users_own():
    assert user_data.build(SCRIPT, False, 22) == SCRIPT


@pytest.mark.parametrize(("given", "kept"), [("", []), (SCRIPT, [SCRIPT]), (ARCHIVE, ["#cloud-config"])])
def test_with_nat64_a_boot_hook_blocks_ssh_over_ipv6(given, kept):
    parts = message_from_string(user_data.build(given, True, 2222)).walk()
    hook, *others = (each.get_payload(decode=True).decode() for each in parts if not each.is_multipart())
    assert (hook.startswith("#cloud-boothook"), "sport 2222 prohibit" in hook, others) == (True, True, kept)
