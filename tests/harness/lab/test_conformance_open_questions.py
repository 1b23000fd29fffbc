# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the emulator's answers to the questions that only a real account can confirm.

The acceptance command asks the same questions on AWS. Here they run under its documented IAM policy.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

import boto3
import pytest

from lab.aws import Aws, AwsSettings, Fault, access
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


@contextmanager
def emulated_account(settings: AwsSettings, monkeypatch: pytest.MonkeyPatch) -> Iterator[tuple[Aws, Account]]:
    """Yield the emulator and the user's account. Afterwards, check that the cleanup restores the account."""
    with Aws(settings) as aws:
        endpoint = "http://{}:{}".format(*aws.listen("127.0.0.1", 0))

        def client(service: str) -> object:
            return access.client(service, endpoint, settings.region)

        for name, value in {"AWS_ENDPOINT_URL": endpoint, **user_credentials(client, "ansible")}.items():
            monkeypatch.setenv(name, value)
        before, account = inventory(client), Account(boto3.Session(region_name=settings.region))
        yield aws, account
        assert cleanup.remove_all(account, NAME) == []
        assert inventory(client) == before


@pytest.mark.parametrize("profile", PROFILES)
def test_the_answers_follow_the_emulators_settings(profile: str, monkeypatch: pytest.MonkeyPatch) -> None:
    settings = AwsSettings(instances_report_ready=False, image_delay=10, terminating_delay=3, elastic_ip_quota=4)
    settings.adopt(PROFILES[profile])
    settings.failed_first_launches = 1
    settings.mixed_policy_with_eni = "group-refused" if profile == "adverse" else "launches"
    with emulated_account(settings, monkeypatch) as (_aws, account):
        answers = questions.ask_all(account, network.create(account, NAME), NAME, print)

        assert {each.assumption: each.seen for each in answers if not each.holds} == (
            ADVERSE if profile == "adverse" else {}
        )
        assert not any(cleanup.find(account, f"{NAME}-q{n:02}").resources for n in range(1, len(answers) + 1))


def test_a_denied_call_leaves_only_its_question_unanswered(monkeypatch: pytest.MonkeyPatch) -> None:
    asked = [each for each in questions.QUESTIONS if each.ask in (questions.refusal, questions.old_association)]
    monkeypatch.setattr(questions, "QUESTIONS", asked)
    with emulated_account(AwsSettings(), monkeypatch) as (aws, account):
        vpc, mark = network.create(account, NAME), aws.calls.mark()
        aws.faults.add(Fault("error", "DisassociateAddress", code="UnauthorizedOperation", status=403))

        answered, unanswered = questions.ask_all(account, vpc, NAME, print)

        assert (answered.holds, unanswered.holds) == (True, None)
        assert "UnauthorizedOperation" in unanswered.seen
        assert {call.service for call in aws.calls.since(mark)} == {"autoscaling", "ec2"}
