# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Plan the launch template that describes the replacement of a NAT instance.

autoscaling.py defines the order of the steps. No I/O. PRIVATE to the collection.
"""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import (
    Plan,
    Step,
)
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import (
    PAIR_TAG,
    primary_interface,
    tag_specifications,
)
from ansible_collections.evernat.aws.plugins.module_utils._aws.replacement_info import (
    AwsObject,
    Host,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import instance_types
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources import placement_group, user_tags

# A launch template is also outdated if one of these was added or removed.
OPTIONAL_KEYS = {"CreditSpecification", "InstanceMarketOptions", "Placement"}
METADATA_KEYS = ("HttpEndpoint", "HttpTokens", "HttpPutResponseHopLimit")  # IMDS options copied from the instance
SPOT_MARKET_OPTIONS = {"MarketType": "spot"}


@dataclass(frozen=True)
class ReplacementSettings:
    """The replacement settings common to all hosts of a cluster."""

    cluster: str  # the cluster's name
    instance_type: str
    other_types: Sequence[str]  # fallbacks if instance_type has insufficient capacity
    tags: Mapping[str, str]
    spot: Sequence[str] = ()  # the names of the hosts that are spot instances
    spread: Sequence[str] = ()  # the names of the hosts that launch in the placement group

    def types_for(self, host: Host) -> list[str]:
        """Return the instance types to try, in order. With only one, the launch template sets the purchase option.

        That is needed for a switch between On-Demand and Spot. If the group set the option, it would try to replace the
        instance at once and fail, because it launches the new instance first and that needs the same ENI.
        """
        changes_market = bool(host.instance) and host.is_spot != (host.name in self.spot)
        return list(dict.fromkeys([self.instance_type, *([] if changes_market else self.other_types)]))

    def tags_for(self, host: Host) -> dict[str, str]:
        return {**self.tags, PAIR_TAG: self.cluster, "Name": host.name}


def ensure(wanted: ReplacementSettings, host: Host, image: AwsObject) -> Plan:
    """Make the template's default version launch this AMI. Return the host with that version's number."""
    data = _template_data(wanted, host, primary_interface(host.instance), image)
    name = {"LaunchTemplateName": host.name}
    if not host.template:
        more = {"TagSpecifications": tag_specifications(wanted.tags_for(host), "launch-template")}
        yield Step(
            f"create the launch template {host.name}",
            "ec2",
            "create_launch_template",
            {**name, "LaunchTemplateData": data, **more},
            tolerates=("InvalidLaunchTemplateName.AlreadyExistsException",),
        )
        return replace(host, template_version="1")
    if _includes(host.template_data, data) and host.template_data.keys() & OPTIONAL_KEYS == data.keys() & OPTIONAL_KEYS:
        return host
    text = f"update the launch template {host.name}"
    created = yield Step(text, "ec2", "create_launch_template_version", {**name, "LaunchTemplateData": data})
    version = str(created.get("LaunchTemplateVersion", {}).get("VersionNumber", ""))
    yield Step("", "ec2", "modify_launch_template", {**name, "DefaultVersion": version})
    return replace(host, template_version=version)


def _template_data(wanted: ReplacementSettings, host: Host, interface: AwsObject, image: AwsObject) -> dict[str, Any]:
    """Return the launch template data. It has no key pair: the key is on the disk, and a deleted one fails launches."""
    instance, types = host.instance, wanted.types_for(host)
    options = instance.get("MetadataOptions", {})
    return {
        "ImageId": image.get("ImageId", ""),
        "InstanceType": wanted.instance_type,
        "IamInstanceProfile": {"Arn": instance.get("IamInstanceProfile", {}).get("Arn", "")},
        "MetadataOptions": {
            **{key: options[key] for key in METADATA_KEYS if key in options},
            **user_tags.metadata_option(wanted.tags),
        },
        "NetworkInterfaces": [
            {
                "DeviceIndex": 0,
                "NetworkInterfaceId": interface.get("NetworkInterfaceId", ""),
                "DeleteOnTermination": False,
            }
        ],
        "TagSpecifications": tag_specifications(wanted.tags_for(host), "instance", "volume"),
        **({"InstanceMarketOptions": SPOT_MARKET_OPTIONS} if host.name in wanted.spot and len(types) == 1 else {}),
        **instance_types.credit_option(*types),
        **placement_group.launch_option(wanted.cluster, host.name in wanted.spread),
    }


def _includes(found: Any, wanted: Any) -> bool:
    """Return whether `found` contains all of `wanted`, ignoring list order and the defaults that AWS adds."""
    if isinstance(wanted, Mapping):
        return isinstance(found, Mapping) and all(_includes(found.get(key), value) for key, value in wanted.items())
    if isinstance(wanted, (list, tuple)):
        pairs = zip(sorted(found or (), key=_as_text), sorted(wanted, key=_as_text))
        return len(found or ()) == len(wanted) and all(_includes(*each) for each in pairs)
    return bool(found == wanted)


def _as_text(value: Any) -> str:
    return json.dumps(value, sort_keys=True, default=str)
