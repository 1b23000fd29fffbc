# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the messages for missing or invalid AWS credentials and a missing region."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Refused
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.api import ApiError
from ansible_collections.evernat.aws.plugins.plugin_utils._credentials import problem

NO_REGION = Refused("The evernat.aws.nat_pair plugin requires a region and none was found")
NO_CREDENTIALS = ApiError("NoCredentialsError", "Unable to locate credentials")


class Service:
    def __init__(self, error: Exception | None) -> None:
        self._error = error

    def with_deadline(self, seconds: float) -> Service:
        return self

    def request(self, operation: str) -> dict[str, Any]:
        if self._error:
            raise self._error
        return {}


@pytest.mark.parametrize(
    ("caller", "zones", "parts"),
    [
        (None, NO_REGION, ["No AWS region was given"]),
        (NO_CREDENTIALS, NO_REGION, ["No AWS region was given", "No AWS credentials were found"]),
        (NO_CREDENTIALS, NO_CREDENTIALS, ["No AWS credentials were found"]),
        (ApiError("ExpiredToken"), NO_REGION, ["No AWS region was given", "Cannot access AWS: ExpiredToken"]),
        (None, ApiError("UnauthorizedOperation"), ["Cannot access AWS: UnauthorizedOperation"]),
        (
            ApiError("SSOTokenLoadError", "Token for corp does not exist"),
            None,
            ["Cannot access AWS: SSOTokenLoadError: Token for", "aws sso login --profile ops"],
        ),
        (
            EOFError(),
            EOFError(),
            ["Cannot access AWS: your profile requires an MFA code", "--profile ops --format env"],
        ),
    ],
)
def test_all_missing_prerequisites_are_reported_at_once(
    caller: Exception | None, zones: Exception | None, parts: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("AWS_PROFILE", "ops")
    told = problem({"sts": Service(caller), "ec2": Service(zones)})
    assert [part for part in parts if part not in told] == [], told
    assert told.count("No AWS") == len([part for part in parts if part.startswith("No AWS")])
    assert ("Cannot access AWS" in told) == any(part.startswith("Cannot access AWS") for part in parts)


def test_without_a_profile_the_command_has_a_place_for_one(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("AWS_PROFILE", raising=False)
    assert "--profile PROFILE " in problem({"sts": Service(EOFError()), "ec2": Service(None)})


def test_where_aws_answers_something_else_is_wrong() -> None:
    assert problem({"sts": Service(None), "ec2": Service(None)}) == ""
