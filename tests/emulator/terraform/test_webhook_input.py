# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare webhook.tf with Ansible's check of a webhook's secret. The file is evaluated without a provider."""

from __future__ import annotations

import shutil
from pathlib import Path

from ansible_collections.evernat.aws.plugins.plugin_utils._settings_checks import PRIVATE_HOST_PATTERNS

from lab import ROOT
from tests.support.plugins.webhook_settings import EXPOSED, SAFE
from tests.support.terraform.deployment import hcl
from tests.support.terraform.tofu import Tofu, install

WRAPPER = """
variable "settings" {}
output "is_exposed" { value = local.exposes_webhook_secret }
output "patterns" { value = local.private_host_patterns }
"""
CALLER = """
module "each" {{
  source   = "./webhook"
  count    = {count}
  settings = {settings}[count.index]
}}
output "found" {{ value = module.each }}
"""


def test_the_same_webhooks_are_refused_as_by_ansible(installed: None, tmp_path: Path) -> None:
    (tmp_path / "webhook").mkdir()
    (tmp_path / "webhook/main.tf").write_text(WRAPPER)
    shutil.copy(ROOT / "terraform/webhook.tf", tmp_path / "webhook")
    cases = [*EXPOSED, *SAFE]
    settings = [{"monitoring_webhook": url, "monitoring_webhook_token": token} for url, token in cases]
    (tmp_path / "main.tf").write_text(CALLER.format(count=len(cases), settings=hcl(settings)), encoding="utf-8")
    run = Tofu([str(install() / "bin/tofu")], tmp_path, {"HOME": str(tmp_path), "CHECKPOINT_DISABLE": "1"})
    run("init", "-no-color")
    run.apply()
    found = run.outputs()["found"]
    assert [case for case, each in zip(cases, found, strict=True) if each["is_exposed"]] == EXPOSED
    assert found[0]["patterns"] == [*PRIVATE_HOST_PATTERNS]
