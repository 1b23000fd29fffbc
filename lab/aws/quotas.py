# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The vCPU quota, which EC2 enforces, and the call of Service Quotas that reads it and the VPC quota."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from lab.aws.errors import refusal
from lab.aws.settings import AwsSettings

SERVICE, CONTENT_TYPE = "servicequotas", "application/x-amz-json-1.1"
SETTINGS = {("ec2", "L-1216C47A"): "vcpu_quota", ("vpc", "L-F678F1CE"): "vpc_quota"}


def parameters(environ: Mapping[str, Any], body: bytes) -> dict[str, str]:
    return {"Action": environ["HTTP_X_AMZ_TARGET"].rpartition(".")[2], **json.loads(body)}


def respond(settings: AwsSettings, call: Mapping[str, str]) -> bytes:
    name = SETTINGS.get((call.get("ServiceCode", ""), call.get("QuotaCode", "")))
    if call["Action"] != "GetServiceQuota" or name is None:
        raise NotImplementedError(f"Service Quotas: {dict(call)}")
    return json.dumps({"Quota": {"QuotaCode": call["QuotaCode"], "Value": float(getattr(settings, name))}}).encode()


def check_launch(settings: AwsSettings, running_vcpus: int, vcpus: int) -> None:
    """Refuse an On-Demand launch beyond the quota."""
    if running_vcpus + vcpus > settings.vcpu_quota:
        raise refusal(
            "VcpuLimitExceeded",
            f"You have requested more vCPU capacity than your current vCPU limit of {settings.vcpu_quota} allows for"
            " the instance bucket that the specified instance type belongs to.",
        )
