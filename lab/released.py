# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""List the release commits, and extract their files from the Git history."""

from __future__ import annotations

import subprocess
from pathlib import Path
from typing import Any

from lab import ROOT
from lab.account import FLOATING_ADDRESS, Account
from lab.vpc.fabric import OPERATOR_ADDRESS

# The oldest comes first.
RELEASES = (
    "6c69a0c", "a869bf4", "3215b85", "3a49e224", "4feba8cc", "62b59f99", "660631d7", "0a3eb19e", "231d6ad4", "b7f770dd",
    "04dfcc98", "9af6290c",
)  # fmt: skip
WITH_SERVICES = {
    "a869bf4": 2,
    "3215b85": 3,
    "3a49e224": 2,
    "4feba8cc": 2,
    "62b59f99": 2,
    "660631d7": 2,
    "0a3eb19e": 2,
    "231d6ad4": 2,
    "b7f770dd": 2,
    "04dfcc98": 2,
    "9af6290c": 2,
}  # which build pairs with a host per zone, too, and in how many zones at most
# The releases that accept `provision_failover: elastic_ip` in one AZ.
WITH_SINGLE_AZ_ELASTIC_IP = RELEASES[RELEASES.index("4feba8cc") :]
WITH_NAT64 = RELEASES[RELEASES.index("62b59f99") :]


class NoHistory(Exception):
    """This clone lacks a release."""


def also_typed(account: Account) -> dict[str, Any]:
    """What a user of the first releases had to write for a pair, beside what the lab's pair file has."""
    typed: dict[str, Any] = {
        "provision_admin_cidrs": [f"{OPERATOR_ADDRESS}/32"],
        "provision_key_name": account.key_name,
    }
    if len(account.zones) == 1:
        (zone,) = account.zones
        typed["provision_vpc_id"] = account.vpc_id
        typed["provision_client_cidrs"] = [zone.private_cidr]
        typed["provision_eni_ip"] = FLOATING_ADDRESS
    return typed


def unpack(commit: str, folder: Path) -> None:
    """Write a release's files into a folder that exists. A clone without the history is completed first."""
    files = _git("archive", commit)
    if files.returncode != 0:
        fetched = _git("fetch", "--quiet", "--unshallow")
        files = _git("archive", commit)
        if files.returncode != 0:
            reason = (fetched.stderr or files.stderr).decode().strip()
            raise NoHistory(
                f"git has no files of the release {commit}, and `git fetch --unshallow` did not bring them: {reason}"
            )
    subprocess.run(["tar", "-x", "-C", str(folder)], input=files.stdout, check=True, timeout=60)


def _git(*command: str) -> subprocess.CompletedProcess[bytes]:
    return subprocess.run(["git", *command], cwd=ROOT, capture_output=True, timeout=300)
