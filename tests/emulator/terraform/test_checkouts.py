# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that one commit gives the instances the same files, whatever a runner has done to its checkout."""

from __future__ import annotations

import base64
import gzip
import json
import subprocess
from pathlib import Path

import pytest

from lab import ROOT
from tests.support.terraform.deployment import deployment

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("installed")]
SHIPPED = ("agent/*.py", "meta/*.yml", ":(glob)playbooks/*.yml", "plugins", "roles", "terraform/host/*.py", ":!*.md")
STRAY = ("roles/.DS_Store", "meta/.terragrunt-source-manifest", "agent/._main.py", "roles/cluster/files/bin/evernat~")


def test_the_archive_has_each_shipped_file_with_unix_line_endings_and_nothing_else(tmp_path: Path) -> None:
    names = subprocess.check_output(["git", "ls-files", *SHIPPED], cwd=ROOT, text=True).split()
    expected = {name: (ROOT / name).read_text() for name in names}
    with deployment(tmp_path) as root:
        for name, text in expected.items():
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name).write_text(text, newline="\r\n")
        for name in STRAY:
            (tmp_path / name).write_bytes(b"\xff\xfe")
        root.write(nat=root.create_network(public=1, private=1).lists(1))
        root.tofu("plan", "-out=tfplan", "-target=module.nat.aws_s3_object.collection")
        shown = next(line for line in root.tofu("show", "-json", "tfplan").splitlines() if line.startswith("{"))
    [archive] = [
        each["change"]["after"] for each in json.loads(shown)["resource_changes"] if each["name"] == "collection"
    ]
    packed = json.loads(gzip.decompress(base64.b64decode(archive["content_base64"])))
    assert packed.keys() == expected.keys()
    assert packed == expected
