# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read route tables with the AWS CLI."""

from __future__ import annotations

import json
import subprocess

from plan_check.plan import Json

TIMEOUT_SECONDS = 120


class Unreadable(Exception):
    """The AWS CLI has failed. The message gives the reason."""


class Missing(Unreadable):
    """There is no program `aws`."""


def route_tables(region: str, vpc_id: str) -> list[Json]:
    """Return the route tables of a VPC, or of all VPCs without an ID. An empty Region stands for the CLI's default."""
    command = ["aws", "ec2", "describe-route-tables", "--output", "json"]
    if region:
        command += ["--region", region]
    if vpc_id:
        command += ["--filters", f"Name=vpc-id,Values={vpc_id}"]
    try:
        done = subprocess.run(
            command, stdin=subprocess.DEVNULL, capture_output=True, timeout=TIMEOUT_SECONDS, check=False
        )
    except subprocess.TimeoutExpired:
        raise Unreadable(f"it did not finish within {TIMEOUT_SECONDS} s") from None
    except FileNotFoundError:
        raise Missing("it is not installed, or not in PATH") from None
    except OSError as error:
        raise Unreadable(str(error)) from None
    if done.returncode:
        message = " ".join(done.stderr.decode(errors="replace").split())
        raise Unreadable(message.rstrip(".") or f"its exit code is {done.returncode}")
    try:
        return [*json.loads(done.stdout)["RouteTables"]]
    except (ValueError, KeyError, TypeError):
        raise Unreadable("its output is not a list of route tables in JSON") from None
