# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Who calls AWS, and where: the first thing that can be wrong. PRIVATE to the collection."""

from __future__ import annotations

import os
from collections.abc import Mapping

from ansible_collections.evernat.aws.plugins.module_utils._aws.client import Api
from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Refused
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.api import ApiError

SECONDS = 10.0  # for each of the two questions
WANTS_CODE = (
    "your profile asks for a code (mfa_serial). Get a session first:"
    ' eval "$(aws configure export-credentials --profile {0} --format env)"; unset AWS_PROFILE'
)


def problem(apis: Mapping[str, Api]) -> str:
    """Why AWS answers nothing at all. Empty if it does answer."""
    profile = os.environ.get("AWS_PROFILE") or "PROFILE"
    caller = _refusal(apis["sts"], "get_caller_identity", profile)
    zones = _refusal(apis["ec2"], "describe_availability_zones", profile)
    said, told = [*filter(None, (caller, zones))], []
    if any("requires a region" in each for each in said):
        told.append("No AWS region was given: set provision_region, or AWS_REGION in the environment.")
    if any("nable to locate credentials" in each for each in said):
        told.append(
            "No AWS credentials were found: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE, in the"
            " environment."
        )
    elif caller or (said and not told):
        log_in = f". Log in first: aws sso login --profile {profile}" if "sso" in said[0].lower() else ""
        told.append(f"AWS refuses to answer: {said[0]}{log_in}")
    return " ".join(told)


def _refusal(api: Api, operation: str, profile: str) -> str:
    """Why AWS does not answer a question that nearly everybody may ask. Empty if it does."""
    try:
        api.with_deadline(SECONDS).request(operation)
    except EOFError:  # boto3 asks at a terminal, and an action has none
        return WANTS_CODE.format(profile)
    except (ApiError, Refused) as error:
        return str(error)
    return ""
