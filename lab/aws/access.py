# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Connect to an emulated account as the operator, or with instance credentials from its IMDS."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import boto3
from botocore.config import Config

from lab.aws.settings import OPERATOR_ACCESS_KEY, OPERATOR_SECRET_KEY

OBSERVER = "lab-observer"  # in a User-Agent: who looks on sees the account as it is, at once and as a whole


def client(
    service: str,
    endpoint: str,
    region: str,
    credentials: Mapping[str, str] | None = None,
    config: Any = None,
    is_observer: bool = True,
) -> Any:
    """A boto3 client: the operator's, or with `credentials` as IMDS answers them (AccessKeyId, ...).

    is_observer: for tests and the lab itself, which no large account and no eventual consistency is to mislead.
    """
    if is_observer and credentials is None:
        config = (config or Config()).merge(Config(user_agent_extra=OBSERVER))
    keys = credentials or {"AccessKeyId": OPERATOR_ACCESS_KEY, "SecretAccessKey": OPERATOR_SECRET_KEY}
    return boto3.client(
        service,
        endpoint_url=endpoint,
        region_name=region,
        aws_access_key_id=keys["AccessKeyId"],
        aws_secret_access_key=keys["SecretAccessKey"],
        aws_session_token=keys.get("Token"),
        config=config,
    )


def environment(endpoint: str, region: str) -> dict[str, str]:
    """The variables by which Ansible's modules are the operator's. boto3 by itself wants AWS_DEFAULT_REGION too."""
    return {
        "AWS_ENDPOINT_URL": endpoint,
        "AWS_REGION": region,
        "AWS_ACCESS_KEY_ID": OPERATOR_ACCESS_KEY,
        "AWS_SECRET_ACCESS_KEY": OPERATOR_SECRET_KEY,
    }
