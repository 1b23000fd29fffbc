# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the names and values that router_conntrack accepts."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import texts
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules import router
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules.conntrack import normalize, problems

MAX, TIMEOUT = "nf_conntrack_max", "nf_conntrack_tcp_timeout_established"


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        *(
            ({prefix + MAX: 4096}, {MAX: 4096})
            for prefix in ("", " ", "net.", "net.netfilter.", "net/netfilter/", "/proc/sys/net/netfilter/")
        ),
        *(({MAX: value}, {MAX: 4096}) for value in ("4096", " 4096\n", 4096.0, "0x1000")),
        ({"nf_conntrack_acct": False, "nf_log_all_netns": "true"}, {"nf_conntrack_acct": 0, "nf_log_all_netns": 1}),
        ({"net.netfilter.nf_log.2": "nf_log_ipv4"}, {"nf_log.2": "nf_log_ipv4"}),
        ({"nf_conntrack_events": 1}, {"nf_conntrack_events": 1}),
    ],
)
def test_usual_spellings_are_accepted(given: dict[str, Any], expected: dict[str, Any]) -> None:
    assert [*problems(given, replicates=True)] == []
    assert repr(normalize(given)) == repr(expected)


@pytest.mark.parametrize(
    ("given", "message"),
    [
        ({TIMEOUT: "1h"}, "is '1h': it must be a whole number of seconds from 0 to 8589934."),
        ({TIMEOUT: None}, "is empty"),
        *(({MAX: value}, "from 1 to 2147483647") for value in (0, -1, 1.5, 2**31, [1], "1\nkernel.panic = 1", True)),
        ({"nf_conntrack_acct": 2}, "from 0 to 1"),
        ({"tcp_timeout_established": 1}, f"Did you mean {TIMEOUT}?"),
        ({"nf_contrack_max": 1}, f"Did you mean {MAX}?"),
        ({"nf_conntrack_count": 1}, "is not a writable setting"),
        ({"net.ipv4.ip_forward": 0}, "`sysctl net.netfilter` lists the names."),
        ({MAX: 1, f"net.netfilter.{MAX}": 2}, "is set twice, to 1 and 2"),
        ({"nf_conntrack_events": 0}, "router_replication sets it to 1"),
        ({"nf_log.2": "a b"}, "the name of a logger"),
    ],
)
def test_a_wrong_entry_is_reported_before_a_node_exists(given: dict[str, Any], message: str) -> None:
    (problem,) = texts(router.problems({"mark": 69, "conntrack": given}))
    assert problem.startswith(f"router_conntrack: {next(iter(given))} ")
    assert message in problem
