# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the warning about a webhook's secret in clear text. The files are evaluated without a provider."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from lab import ROOT
from tests.support.terraform.deployment import hcl
from tests.support.terraform.tofu import Tofu, install

SECRET = "word-of-the-webhook"
HOSTS = [
    "hooks.example.com", "internal-alerts-1.eu-west-1.elb.amazonaws.com", "alertmanager:9093", "203.0.113.9",
    "10.0.0.9:8080", "[fd00::9]", "localhost.example.com", "127.0.0.1.example.com",
]  # fmt: skip
# URLs and tokens
WARNED = [
    *((f"http://{host}/nat", SECRET) for host in HOSTS),
    (f"http://user:{SECRET}@hooks.example.com/nat", ""),
    (f"http://{SECRET}@hooks.example.com", ""),
    (f"http://localhost:{SECRET}@localhost@hooks.example.com", ""),
    (" \u201cHTTP://hooks.example.com?a=@localhost\u201d\n", SECRET),
]
QUIET = [
    *((f"http://{host}/nat", SECRET) for host in ("LocalHost", "127.0.0.2:9000", "[::1]:9000")),
    (f"https://user:{SECRET}@hooks.example.com/nat", ""),
    ("https://hooks.example.com/nat", SECRET),
    ("http://hooks.example.com/a@b", ""),
    ("http://hooks.example.com/nat", " \n"),
    ("http://hooks.example.com/nat", None),
    ("", SECRET),
    (None, None),
]
# An output that is still sensitive would fail the apply.
CALLER = """
module "each" {{
  source   = "./webhook"
  count    = {count}
  settings = sensitive({settings}[count.index])
}}
output "warnings" {{ value = module.each[*].webhook_warnings }}
"""


@pytest.mark.usefixtures("installed")
def test_each_secret_over_http_gets_a_warning_except_on_loopback(tmp_path: Path) -> None:
    (tmp_path / "webhook").mkdir()
    (tmp_path / "webhook/main.tf").write_text('variable "settings" {}\n')
    for name in ("webhook.tf", "webhook_warnings.tofu"):
        shutil.copy(ROOT / "terraform" / name, tmp_path / "webhook")
    cases = [*WARNED, *QUIET]
    settings = [{"monitoring_webhook": url, "monitoring_webhook_token": token} for url, token in cases]
    (tmp_path / "main.tf").write_text(CALLER.format(count=len(cases), settings=hcl(settings)), encoding="utf-8")
    run = Tofu([str(install() / "bin/tofu")], tmp_path, {"HOME": str(tmp_path), "CHECKPOINT_DISABLE": "1"})
    run("init", "-no-color")
    output = run("plan", "-no-color")
    assert "settings.monitoring_webhook begins with http://" in output
    assert SECRET not in output
    assert "example.com" not in output
    run.apply()
    assert [case for case, warnings in zip(cases, run.outputs()["warnings"], strict=True) if warnings] == WARNED
