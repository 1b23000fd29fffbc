# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a problem is left out if it only results from an earlier one."""

from ansible_collections.evernat.aws.plugins.plugin_utils._settings.names import typos
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import (
    additional,
    contradictory,
    malformed,
    unusable,
)


def test_a_problem_that_depends_on_an_invalid_variable_is_left_out() -> None:
    known = [contradictory(("provision_name", "provision_hosts"), "the name")]
    of_hosts = malformed("provision_hosts", "provision_name is only a word in this text")
    more = [unusable("provision_tags", "the tags", depends_on=["provision_name"]), of_hosts, of_hosts]
    assert additional(known, more) == [of_hosts]


def test_the_value_of_a_misspelled_variable_is_still_checked() -> None:
    of_value = malformed("provision_tags", "the tags")
    assert additional([typos.problem("provision_tag", "provision_tags")], [of_value]) == [of_value]
