# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Plan the import and deletion of the EC2 key pair for SSH access to new NAT instances.

This module does no I/O: it describes AWS API calls (Steps), which provisioning and teardown then run. A Plan is a
generator that yields Steps and receives their responses. PRIVATE to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Plan, Step
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import pair_of, tag_specifications
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources.account import Account
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources.teardown_scope import TeardownScope, ec2

# Teardown finds these resources by tag. The format is {key in the response: EC2 call that lists them}.
TAGGED = {"KeyPairs": "describe_key_pairs"}


def create(account: Account, tags: Mapping[str, str]) -> Plan:
    """Import the public key if instances are about to be launched and the key pair does not exist.

    account: the instances to launch (`missing`), the cluster's role variables (`pair.wanted`) and its existing AWS
        resources (`pair.found`).
    """
    if account.pair.wanted["use_key"] and account.missing and account.public_key and not account.pair.found["keys"]:
        key = {"KeyName": account.key_name, "PublicKeyMaterial": account.public_key.encode()}
        tagging = {"TagSpecifications": tag_specifications(tags, "key-pair")}
        tolerated = ["InvalidKeyPair.Duplicate"]  # from a retry whose first response was lost
        yield Step(f"create the key pair {account.key_name}", "ec2", "import_key_pair", {**key, **tagging}, tolerated)


def problems(account: Account) -> Iterator[str]:
    """Yield an error if the key pair's name is taken, or if there is no key to use."""
    pair, keys = account.pair, account.pair.found["keys"]
    if not pair.wanted["use_key"]:
        return
    if pair.wanted["public_key"] and any(pair_of(each) != pair.name for each in keys):
        yield (
            f"The key pair {account.key_name} (provision_key_name) exists and does not belong to this cluster: leave"
            " provision_public_key empty to use it, or choose another name."
        )
    if not keys and not account.public_key:
        searched = " or ".join(account.controller.key_files)
        detail = "" if pair.wanted["key_name"] else f", and the control node has no key that EC2 accepts in {searched}"
        yield (
            f"There is no key pair {account.key_name} (provision_key_name) in {account.region}{detail}. Name one that"
            " exists, or set provision_public_key to create it."
        )


def remove(found: TeardownScope, before: TeardownScope) -> Iterator[Step]:
    yield from (ec2("delete_key_pair", KeyName=each["KeyName"]) for each in found.of("KeyPairs"))


def removal_summary(found: TeardownScope) -> Iterator[str]:
    yield from (f"key pair {each['KeyName']}" for each in found.of("KeyPairs"))
