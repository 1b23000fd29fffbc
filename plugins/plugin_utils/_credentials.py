# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Diagnose missing or invalid AWS credentials and a missing region. PRIVATE to the collection.

The action plugins call this after a failed AWS request, to report the cause instead of the symptom.
"""

from __future__ import annotations

import os
from collections.abc import Mapping

from ansible_collections.evernat.aws.plugins.module_utils._aws.client import Api
from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Refused
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.api import ApiError

TIMEOUT_SECONDS = 10.0  # for each of the two test calls
MFA_MESSAGE = (
    "your profile requires an MFA code (mfa_serial). Get a session first:"
    ' eval "$(aws configure export-credentials --profile {0} --format env)"; unset AWS_PROFILE'
)


def problem(apis: Mapping[str, Api]) -> str:
    """Return the reason why AWS cannot be used at all, or an empty string."""
    profile = os.environ.get("AWS_PROFILE") or "PROFILE"
    sts_error = _call_error(apis["sts"], "get_caller_identity", profile)
    ec2_error = _call_error(apis["ec2"], "describe_availability_zones", profile)
    errors, messages = [*filter(None, (sts_error, ec2_error))], []
    if any("requires a region" in each for each in errors):
        messages.append("No AWS region was given: set provision_region, or AWS_REGION in the environment.")
    if any("nable to locate credentials" in each for each in errors):
        messages.append(
            "No AWS credentials were found: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE, in the"
            " environment."
        )
    elif sts_error or (errors and not messages):
        log_in = f". Log in first: aws sso login --profile {profile}" if "sso" in errors[0].lower() else ""
        messages.append(f"Cannot access AWS: {errors[0]}{log_in}")
    return " ".join(messages)


def _call_error(api: Api, operation: str, profile: str) -> str:
    """Make a call that almost any identity is allowed, and return its error or an empty string."""
    try:
        api.with_deadline(TIMEOUT_SECONDS).request(operation)
    except EOFError:  # boto3 prompts for an MFA code, but an action plugin has no terminal
        return MFA_MESSAGE.format(profile)
    except (ApiError, Refused) as error:
        return str(error)
    return ""
