# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the credentials in a play's environment reach no node through the role provision."""

from __future__ import annotations

import yaml
from ansible_collections.amazon.aws.plugins.module_utils.modules import aws_argument_spec
from botocore.credentials import EnvProvider

from lab import ROOT

ROLE = ROOT / "roles/provision"


def test_each_name_of_a_credential_is_blank() -> None:
    spec = aws_argument_spec()
    of_ansible = {
        name for option in ("access_key", "secret_key", "session_token") for name in spec[option]["fallback"][1]
    }
    of_botocore = {EnvProvider.ACCESS_KEY, EnvProvider.SECRET_KEY, *EnvProvider.TOKENS}
    environment = yaml.safe_load((ROLE / "vars/main.yml").read_text())["__provision_no_credentials"]
    assert [name for name in sorted(of_ansible | of_botocore) if environment.get(name) != ""] == []


def test_each_task_on_a_node_has_that_environment() -> None:
    tasks = [task for file in ROLE.glob("tasks/*.yml") for task in yaml.safe_load(file.read_text())]
    tasks += [inner for task in tasks for inner in task.get("block", ())]
    delegated = [task for task in tasks if "delegate_to" in task]
    assert len(delegated) >= 5
    assert [task["name"] for task in delegated if task.get("environment") != "{{ __provision_no_credentials }}"] == []
