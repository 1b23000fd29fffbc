# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the record of a reassociation that EC2 has not answered."""

from types import SimpleNamespace

from evernat.resources.eip import late_writes


def test_the_record_expires_when_ec2_would_reject_the_request(monkeypatch):
    def is_expected_at(now):
        monkeypatch.setattr(late_writes, "time", SimpleNamespace(monotonic=lambda: now))
        return late_writes.is_expected("eipalloc-1")

    assert not is_expected_at(1000)
    late_writes.record("eipalloc-1")
    assert is_expected_at(1899)
    assert not is_expected_at(1901)
