# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The key pair of new hosts. No I/O. PRIVATE to the collection."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Plan, Step
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import pair_of, tag_specifications
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources.account import Account
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources.teardown_scope import TeardownScope, ec2

TAGGED = {"KeyPairs": "describe_key_pairs"}


def create(account: Account, tags: Mapping[str, str]) -> Plan:
    """Only for new hosts, and if none was named that is there."""
    if account.pair.wanted["use_key"] and account.missing and account.public_key and not account.pair.found["keys"]:
        key = {"KeyName": account.key_name, "PublicKeyMaterial": account.public_key.encode()}
        more = {"TagSpecifications": tag_specifications(tags, "key-pair")}
        known = ["InvalidKeyPair.Duplicate"]  # if the answer to a first call was lost
        yield Step(f"make the key pair {account.key_name}", "ec2", "import_key_pair", {**key, **more}, known)


def problems(account: Account) -> Iterator[str]:
    pair, keys = account.pair, account.pair.found["keys"]
    if not pair.wanted["use_key"]:
        return
    if pair.wanted["public_key"] and any(pair_of(each) != pair.name for each in keys):
        yield (
            f"The key pair {account.key_name} (provision_key_name) exists and is not this pair's: leave"
            " provision_public_key empty to use it, or choose another name."
        )
    if not keys and not account.public_key:
        looked = " or ".join(account.controller.key_files)
        without = "" if pair.wanted["key_name"] else f", and this controller has no key that EC2 takes in {looked}"
        yield (
            f"There is no key pair {account.key_name} (provision_key_name) in {account.region}{without}. Name one that"
            " exists, or give provision_public_key to make it."
        )


def remove(found: TeardownScope, before: TeardownScope) -> Iterator[Step]:
    yield from (ec2("delete_key_pair", KeyName=each["KeyName"]) for each in found.of("KeyPairs"))


def removal_summary(found: TeardownScope) -> Iterator[str]:
    yield from (f"key pair {each['KeyName']}" for each in found.of("KeyPairs"))
