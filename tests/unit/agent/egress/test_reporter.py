# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The log, the record, its files and the allow list made from it."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml
from ansible_collections.evernat.aws.plugins.plugin_utils._egress.settings import problems

from evernat.egress import allow_list, files, journal, seen
from evernat.egress.decision import CERTIFICATE, DNS, NOT_LISTED, PORT, REASONS, REVOKED, Decision
from evernat.egress.reporter import Reporter
from tests.support.node.egress_samples import CLIENT, OTHER_CLIENT, SERVER, policy

API = Decision(CLIENT, SERVER, 6, 443, "api.example", DNS)
SCAN = [Decision(CLIENT, SERVER, 6, port, "", PORT) for port in range(1, seen.MAX_ROWS + 1)]


def report(log, *batches):
    reporter = Reporter(log, "enforce", 0)
    for batch in batches:
        for decision in batch:
            reporter.add(decision)
        reporter.flush(policy(), 1)
    reporter.close()
    return reporter


def test_repeats_are_summarized_and_the_record_survives_a_restart(log):
    report(log, [API], [API], [API])
    assert [fields["connections"] for _level, fields in log.lines] == [1, 2]
    report(log, [API, API._replace(name="bad.example", reason=NOT_LISTED)])
    assert {row.entry: row.connections for row in files.read_seen()} == {"api.example": 4, "bad.example": 1}
    assert files.read_names() == {"192.0.2.10": "api.example"}


def test_a_port_scan_displaces_nothing_else(log):
    early, late = (Decision(OTHER_CLIENT, SERVER, 17, port, "", PORT) for port in (123, 124))
    reporter = report(log, [API, early, *SCAN, late])
    entries = {row.entry for row in files.read_seen()}
    assert {"api.example", "192.0.2.10 udp/123", "192.0.2.10 udp/124"} < entries
    assert len(SCAN) + 3 - reporter.seen.evicted == len(entries) <= seen.MAX_ROWS
    assert len(log.lines) == journal.MAX_CLIENT_DECISIONS + 4
    assert log.last() == {"event": "suppressed", "connections": len(SCAN) - journal.MAX_CLIENT_DECISIONS}
    assert reporter.connections[PORT] == len(SCAN) + 2


def test_old_rows_expire():
    record = seen.Seen()
    record.add(SCAN[0], "", 1, 0)
    record.add(API, "", 1, 2)
    record.expire(seen.KEEP_SECONDS + 1)
    assert [seen.parse_row(line).entry for line in record.lines()] == ["api.example"]


def test_a_failed_save_is_logged_once(log):
    Path(f"{files.SEEN_FILE}.new").mkdir()
    report(log, [API], [API])
    assert [fields["event"] for level, fields in log.lines if level == "warning"] == ["record_not_saved"]


@pytest.mark.parametrize(
    "content", [b"", b"\xff\n", b"[]", b'{"connections": 1}', b"1.1.1.1 \x1b\n", b'\t"${x}\tdns\t10.0.2.5\t1\t1\n']
)
def test_corrupt_files_yield_nothing(content):
    for path in (files.STATUS_FILE, files.SEEN_FILE, files.NAMES_FILE):
        Path(path).write_bytes(content)
    assert (files.read_status(0), list(files.read_seen()), files.read_names()) == (None, [], {})


def test_a_hung_daemon_has_no_status():
    status = files.Status(dict.fromkeys(REASONS, 3), *range(10, 19))
    files.write_status(status)
    assert files.read_status(status.updated + 1) == status
    assert files.read_status(status.updated + files.STALE_SECONDS + 1) is None


def test_the_allow_list_is_a_valid_setting():
    record = seen.Seen()
    for protocol, port, reason in ((17, 443, PORT), (17, 0, PORT), (1, 0, PORT), (47, 0, PORT), (6, 443, REVOKED)):
        record.add(Decision(CLIENT, SERVER, protocol, port, "", reason), "no", 1, 0)
    record.add(API._replace(port=8443), "no", 1, 0)
    record.add(API, "deleted", 1, 0)
    group = {"group": "no", "clients": ["10.0.2.0/24"], "names": []}
    text = allow_list.render(map(seen.parse_row, record.lines()), policy(groups=[group]))
    value = yaml.safe_load(text)["router_egress"]
    assert (problems(value), value["allow"]) == ([], [])
    assert value["groups"]["no"]["allow"] == ["api.example:8443", "192.0.2.10 icmp", "192.0.2.10 protocol/47"]


def test_the_allow_list_in_hcl():
    rows = [seen.Row("", "a.example", DNS, "10.0.2.5", 2, 9), seen.Row("", "a.example", CERTIFICATE, "10.0.2.6", 3, 8)]
    assert allow_list.render(rows, policy("a.example"), hcl=True).splitlines() == [
        "router_egress = {",
        '  mode = "monitor"',
        '  verify = "certificate"',
        "  allow = [",
        '    "a.example", # 5 connections, last from 10.0.2.5; needs verify: certificate',
        "  ]",
        "}",
    ]
