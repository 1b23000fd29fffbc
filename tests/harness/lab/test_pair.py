# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the parsing of output from cluster nodes. Needs no root."""

from __future__ import annotations

import xml.etree.ElementTree as ET

import pytest

from lab.aws import AttachmentRecord, InterfaceRecord
from lab.cluster import parse
from lab.lab import HOST_TAG, LabError, can_move
from lab.pair import hosts_with, replica_size

STATISTICS = """cache internal:
current active connections:\t          11
connections created:\t\t          20\tfailed:\t           0

cache external:
current active connections:\t        1002
connections created:\t\t        1002\tfailed:\t           0

traffic processed:
"""


def test_the_replica_is_the_external_cache() -> None:
    assert replica_size(STATISTICS) == 1002
    with pytest.raises(LabError, match="no size of its external cache"):
        replica_size("cache internal:\ncurrent active connections:\t 11\n")


def test_each_nodes_replica_is_found_in_either_nodes_output() -> None:
    ours, theirs = ('name="replica" host="nat-a" value="1"\n', 'name="replica" host="nat-b" value="1"\n')
    assert hosts_with("replica", ours + theirs) == hosts_with("replica", (ours + theirs) * 2) == {"nat-a", "nat-b"}
    assert hosts_with("replica", ours + theirs.replace("1", "0")) == {"nat-a"}


REPORT = """<pacemaker-result>
  <nodes><node name="nat-a" online="true"/><node name="nat-b" online="true"/></nodes>
  <resources>
    <resource resource_agent="ocf:evernat:eni" active="true"><node name="nat-a"/></resource>
    <resource resource_agent="ocf:evernat:watch" active="true"><node name="nat-a"/></resource>
    <resource resource_agent="ocf:evernat:watch" active="true"><node name="nat-b"/></resource>
  </resources>
  <fence_history><fence_event action="off" target="nat-b" status="success"/>{event}</fence_history>
</pacemaker-result>"""


def test_a_cluster_with_pending_fencing_is_not_healthy() -> None:
    """As after a ring that healed during a delay of fencing: both hosts are members, and one is about to be stopped."""
    assert parse(ET.fromstring(REPORT.format(event=""))).is_sound()
    doomed = parse(ET.fromstring(REPORT.format(event='<fence_event action="off" target="nat-a" status="pending"/>')))
    assert doomed.doomed == ("nat-a",)
    assert not doomed.is_sound()


def test_the_clients_interface_is_none_of_a_hosts() -> None:
    """Also while a host is being replaced: its first interface is attached to nothing then."""

    def interface(index: int | None, tags: dict[str, str]) -> InterfaceRecord:
        held = None if index is None else AttachmentRecord("eni-attach-1", "i-1", index, "attached", False)
        return InterfaceRecord("eni-1", "", ("10.0.1.9",), "", "", "", {}, False, (), held, tags)

    assert can_move(interface(None, {}))
    assert can_move(interface(1, {}))
    assert not can_move(interface(0, {HOST_TAG: "nat"}))
    assert not can_move(interface(None, {HOST_TAG: "nat"}))
