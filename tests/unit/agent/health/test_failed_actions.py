# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test what the status says about a failed stop, before and after a new probe."""

from __future__ import annotations

import pytest

from evernat.health import troubles
from tests.support.node.recorded import MONITOR, seen

WAIT = "wait for a new probe; if the problem remains for two minutes, stop nat-a in EC2"
STOP = "stop nat-a in EC2, because the stop has failed again after a new probe"


def state(failed="", retried="", age=5):
    """Return the view of nat-a, on which a stop of the resource `failed` has failed."""
    monitor = MONITOR
    if failed:
        failure = f'<failure op_key="{failed}_stop_0" node="nat-a" exitcode="1" exitreason="no link"/>'
        monitor = monitor.replace("<bans>", f"<failures>{failure}</failures><bans>")
    if failed == "eni":
        monitor = monitor.replace('managed="true" failed="false"', 'managed="false" failed="true"', 1)
    if retried:
        attribute = f'<attribute name="retried-{retried}" value="1 {seen().at - age:.0f} stop: no link"/>'
        monitor = monitor.replace('<attribute name="barred"', f'{attribute}<attribute name="barred"', 1)
    return seen(monitor=monitor)


def failures(snapshot):
    return [each for each in troubles.find(snapshot) if each.kind == "failed"]


@pytest.mark.parametrize(("resource", "name"), [("eni", "the floating ENI"), ("watch", "the watcher")])
@pytest.mark.parametrize(("is_retried", "fix"), [(False, WAIT), (True, STOP)])
def test_the_fix_is_to_stop_the_instance_once_a_new_probe_has_not_helped(resource, name, is_retried, fix):
    (problem,) = failures(state(resource, resource if is_retried else ""))
    assert (problem.message, problem.remedy) == (f"Pacemaker could not stop {name} on nat-a: no link", fix)


def test_a_retry_of_another_resource_does_not_count():
    assert [each.remedy for each in failures(state("eni", "watch"))] == [WAIT]


def test_the_outage_has_the_same_fix():
    snapshot = state("eni", "eni")
    snapshot.cluster.holder = ""
    snapshot.here = False
    outage = troubles.find(snapshot)[0]
    assert (outage.kind, outage.remedy) == ("unserved", STOP)


def test_the_last_node_is_rebooted_instead():
    snapshot = state("eni", "eni")
    snapshot.cluster.hosts["nat-b"].online = False
    assert [each.remedy.partition(",")[0] for each in failures(snapshot)] == ["reboot nat-a in EC2"]


def test_a_failed_stop_is_named_for_a_minute_after_the_recovery():
    (problem,) = failures(state(retried="eni", age=58))
    assert problem.message == "an operation failed on nat-a: eni stop: no link; Pacemaker has probed it again"
    assert failures(state(retried="eni", age=62)) == []
