# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test a cluster's life under terraform/operator-policy.json."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from lab import ROOT
from tests.support.terraform.deployment import deployment
from tests.support.terraform.tofu import tofu

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("installed")]
POLICY = (ROOT / "terraform/operator-policy.json").read_text()
TOPIC = "arn:aws:sns:eu-west-1:123456789012:pages"
PROVIDER = 'provider "aws" {\n  default_tags {\n    tags = { %s = "network" }\n  }\n}\n'


def test_create_change_tag_keys_and_destroy(tmp_path: Path) -> None:
    with deployment(tmp_path) as root:
        net, iam = root.create_network(), root.client("iam")
        role = iam.create_role(RoleName="user", AssumeRolePolicyDocument=json.dumps({"Statement": []}))["Role"]
        iam.put_role_policy(RoleName="user", PolicyName="documented", PolicyDocument=POLICY)
        keys = root.client("sts").assume_role(RoleArn=role["Arn"], RoleSessionName="user")["Credentials"]
        names = {
            "ACCESS_KEY_ID": "AccessKeyId",
            "SECRET_ACCESS_KEY": "SecretAccessKey",
            "SESSION_TOKEN": "SessionToken",
        }
        credentials = {f"AWS_{name}": keys[key] for name, key in names.items()}
        cluster = {
            "zones": {"a": net.zone(0)},
            "failover": "elastic_ip",
            "alarm_topic_arns": [TOPIC],
        }

        with tofu(root.tofu.folder, root.endpoint, root.aws.settings.region, credentials=credentials) as root.tofu:
            root.write(PROVIDER % "Team", nat={**cluster, "tags": {"Cost": "1"}})
            root.apply()
            root.write(PROVIDER % "Owner", nat={**cluster, "tags": {"Budget": "1"}})
            root.apply()
            assert root.tofu.changes() == ""
            tags = root.state()['aws_network_interface.nat["nat-a"]']["tags_all"].keys()
            assert tags & {"Team", "Cost", "Owner", "Budget"} == {"Owner", "Budget"}
            assert [each.tags.keys() & tags >= {"Owner", "Budget"} for each in root.aws.alarms().values()] == [True] * 2

            root.aws.settings.placement_group_lag = 3600
            assert "InvalidPlacementGroup.InUse" in root.tofu("destroy", "-auto-approve", "-no-color", codes=(1,))
            root.aws.settings.placement_group_lag = 0
            root.destroy()
        assert [each["RoleName"] for each in root.leftovers().pop("roles")] == ["user"]
        assert root.leftovers().keys() == {"roles"}
        assert root.aws.alarms() == {}
