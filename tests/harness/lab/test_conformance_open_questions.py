# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the emulator's answers to the questions that only a real account can confirm.

The acceptance command asks the same questions on AWS. Here they run under its documented IAM policy.
"""

from __future__ import annotations

import boto3
import pytest

from lab.aws import Aws, AwsSettings, access
from lab.profiles import PROFILES
from tests.support.acceptance import inventory, user_credentials
from tools.acceptance import cleanup, network, questions
from tools.acceptance.account import Account

NAME = "nat-test-0123abcd"
ADVERSE = {
    "An association can be repeated with `AllowReassociation=false`": "Resource.AlreadyAssociated",
    "Disassociating an old association ID fails": "success",
    "Auto Scaling launches with an existing ENI, also with several instance types": (
        "one type: success; several: InvalidQueryParameter"
    ),
    "The template version's condition key covers a mixed instances policy": "InvalidQueryParameter, AccessDenied",
}


@pytest.mark.parametrize("profile", PROFILES)
def test_the_answers_follow_the_emulators_settings(profile: str, monkeypatch: pytest.MonkeyPatch) -> None:
    settings = AwsSettings(instances_report_ready=False, image_delay=10, terminating_delay=3, elastic_ip_quota=4)
    settings.adopt(PROFILES[profile])
    settings.failed_first_launches = 1
    settings.mixed_policy_with_eni = "group-refused" if profile == "adverse" else "launches"
    with Aws(settings) as aws:
        endpoint = "http://{}:{}".format(*aws.listen("127.0.0.1", 0))

        def client(service: str) -> object:
            return access.client(service, endpoint, settings.region)

        for name, value in {"AWS_ENDPOINT_URL": endpoint, **user_credentials(client, "ansible")}.items():
            monkeypatch.setenv(name, value)
        before, account = inventory(client), Account(boto3.Session(region_name=settings.region))

        answers = questions.ask_all(account, network.create(account, NAME), NAME, print)

        assert {each.assumption: each.seen for each in answers if not each.holds} == (
            ADVERSE if profile == "adverse" else {}
        )
        assert cleanup.remove_all(account, NAME) == []
        assert inventory(client) == before
