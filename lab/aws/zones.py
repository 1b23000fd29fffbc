# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Emulate Local Zones: account opt-in, and a separate network border group for their public IPs."""

from __future__ import annotations

from typing import Any

from moto.core.responses import ActionResult
from moto.ec2.models.availability_zones_and_regions import RegionsAndZonesBackend, Zone
from moto.ec2.models.instance_types import INSTANCE_TYPE_OFFERINGS
from moto.ec2.responses import EC2Response
from moto.ec2.responses.availability_zones_and_regions import AvailabilityZonesAndRegions

from lab.aws.errors import refusal
from lab.aws.patching import add, replace

# By region: the group, which is also the border group, with its zones.
LOCAL_ZONES = {
    "us-west-2": {"us-west-2-lax-1": ["us-west-2-lax-1a", "us-west-2-lax-1b"]},
    "eu-central-1": {"eu-central-1-ham-1": ["eu-central-1-ham-1a"]},
}


LOCAL_TYPES = ("t3.medium", "t3.xlarge", "c5d.2xlarge")  # unconfirmed: they have few types


def border_group(zone: str, region: str) -> str:
    """From where AWS advertises the public addresses of a zone."""
    groups = LOCAL_ZONES.get(region, {})
    return next((group for group, zones in groups.items() if zone in zones), region)


def border_groups(region: str) -> list[str]:
    return [region, *LOCAL_ZONES.get(region, {})]


def _opted_in(backend: Any) -> set[str]:
    """The groups of Local Zones that the account uses. They are kept with moto's own state, and forgotten with it."""
    found: set[str] = backend.__dict__.setdefault("zone_groups", set())
    return found


def respond_describe(self: Any) -> ActionResult:
    """Zones that the account has not opted in to are shown with AllAvailabilityZones only."""
    self.error_on_dryrun()
    backend = self.ec2_backend
    found = backend.describe_availability_zones(
        self._filters_from_querystring(), self._get_param("ZoneNames", []), self._get_param("ZoneIds", [])
    )
    shows_all = str(self._get_param("AllAvailabilityZones")).lower() == "true"
    told = [_told(backend, zone) for zone in found]
    return ActionResult(
        {"AvailabilityZones": [zone for zone in told if shows_all or zone["OptInStatus"] != "not-opted-in"]}
    )


def _told(backend: Any, zone: Any) -> dict[str, Any]:
    group, is_local = border_group(zone.name, zone.region_name), zone.zone_type == "local-zone"
    opted = "opted-in" if group in _opted_in(backend) else "not-opted-in"
    return {
        "ZoneName": zone.name,
        "ZoneId": zone.zone_id,
        "ZoneType": zone.zone_type,
        "RegionName": zone.region_name,
        "GroupName": group if is_local else f"{zone.region_name}-zg-1",
        "NetworkBorderGroup": group,
        "OptInStatus": opted if is_local else "opt-in-not-required",
        "State": zone.state,
    }


def respond_modify(self: Any) -> ActionResult:
    """ModifyAvailabilityZoneGroup: only AWS's support can opt an account out again."""
    backend, group = self.ec2_backend, self._get_param("GroupName")
    if group not in LOCAL_ZONES.get(backend.region_name, {}):
        raise refusal("InvalidParameterValue", f"Value ({group}) for parameter groupName is invalid.")
    if self._get_param("OptInStatus") != "opted-in":
        raise refusal("UnsupportedOperation", "To opt out of a zone group, contact AWS Support.")
    _opted_in(backend).add(group)
    return ActionResult({"Return": True})


def usable(backend: Any) -> list[str]:
    """The names of the zones in which the account can make subnets."""
    return [
        zone.name
        for zone in backend.describe_availability_zones()
        if zone.zone_type != "local-zone" or border_group(zone.name, zone.region_name) in _opted_in(backend)
    ]


def offers(backend: Any, zone: str, instance_type: str) -> bool:
    """Whether instances of this type can be had in a zone. moto has AWS's own list."""
    listed = backend.describe_instance_type_offerings("availability-zone", {"instance-type": [instance_type]})
    return not listed or zone in [each["Location"] for each in listed]


def apply() -> None:
    """Put all of this in moto's place."""
    for region, groups in LOCAL_ZONES.items():
        INSTANCE_TYPE_OFFERINGS["availability-zone"][region] += [
            {"InstanceType": kind, "Location": zone, "LocationType": "availability-zone"}
            for zones in groups.values()
            for zone in zones
            for kind in LOCAL_TYPES
        ]
    for region, groups in LOCAL_ZONES.items():
        RegionsAndZonesBackend.zones[region] = [
            *RegionsAndZonesBackend.zones[region],
            *(
                Zone(name, region, f"{name.replace('-', '')[:8]}-az{number}", "local-zone")
                for names in groups.values()
                for number, name in enumerate(names, 1)
            ),
        ]
    replace(AvailabilityZonesAndRegions, "describe_availability_zones", respond_describe)
    add(EC2Response, "modify_availability_zone_group", respond_modify)
