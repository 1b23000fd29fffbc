# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test when `site` knows that a node has no egress filter, before the node's own play."""

from __future__ import annotations

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import provisioned
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.specs import trust_as_template

from tests.support.plugins.role_variables import context


@pytest.mark.parametrize(
    ("template", "is_unset"),
    [
        ("{{ forgotten | default({}) }}", True),
        ("{{ filters['other'] | default('') }}", True),
        ("{{ filters['web'] }}", False),
        ("{{ forgotten }}", False),  # the node's play reports the error
        ("{{ filters[ansible_hostname] | default({}) }}", False),
        ("{{ filters[ansible_facts.hostname] | default({}) }}", False),
    ],
)
def test_a_template_counts_unless_it_needs_the_node(template: str, is_unset: bool) -> None:
    variables = {"router_egress": trust_as_template(template), "filters": {"web": {"mode": "off"}}, "ansible_facts": {}}
    assert provisioned.has_no_filter(context(), variables) is is_unset
