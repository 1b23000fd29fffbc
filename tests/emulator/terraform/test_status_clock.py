# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that show_status.py finds S3's time in the output of the real AWS CLI."""

from __future__ import annotations

import runpy
import time

import pytest

from lab import ROOT
from lab.aws import Aws, AwsSettings, access
from tests.support.terraform.tofu import install_aws_cli


def test_the_time_does_not_come_from_the_local_clock(monkeypatch: pytest.MonkeyPatch) -> None:
    with Aws(AwsSettings()) as aws:
        endpoint = "http://{}:{}".format(*aws.listen("127.0.0.1", 0))
        s3 = access.client("s3", endpoint, aws.settings.region)
        s3.create_bucket(Bucket="nat", CreateBucketConfiguration={"LocationConstraint": aws.settings.region})
        s3.put_object(Bucket="nat", Key="members.json", Body=b"{}")
        for name, value in access.environment(endpoint, aws.settings.region).items():
            monkeypatch.setenv(name, value)
        monkeypatch.setenv("PATH", f"{install_aws_cli().parent}:/usr/bin:/bin")
        current_time = runpy.run_path(str(ROOT / "terraform/show_status.py"))["current_time"]
        monkeypatch.setitem(current_time.__globals__, "time", None)  # the script cannot read the local clock
        before = time.time()
        assert before - 1 <= current_time("nat") <= time.time()
