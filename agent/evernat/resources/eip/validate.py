# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that this node can forward traffic and that its IAM role may move the Elastic IP and the routes.

This is the `validate-all` action of the Pacemaker resource agent `eip`, when it is called with OCF_CHECK_LEVEL=10.
For level 20, see permissions.py.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from _evernat_core.api import ApiError
from evernat.aws import ec2
from evernat.aws.filters import filtered_call
from evernat.kernel import netconfig
from evernat.pacemaker import ocf
from evernat.pacemaker.ocf import Call, Failure
from evernat.resources import permissions
from evernat.resources.eip import dry_run
from evernat.resources.eip.association import Association
from evernat.resources.eip.client import Client
from evernat.resources.eip.dependencies import Dependencies

if TYPE_CHECKING:
    from evernat.resources.eip.settings import Settings

NAT_DEVICE_INDEX = 1  # for the dry run; no IAM permission depends on it


def validate(call: Call, deps: Dependencies | None = None) -> int:
    """Run the checks without changing anything (DryRun). Return 0 or raise Failure."""
    with permissions.listed_afterwards(call, lambda audit: _check_permissions(audit, call.settings)):
        return _check_failover(call, deps or Dependencies(call.settings))


def _check_permissions(audit: permissions.Audit, settings: Settings) -> None:
    """Test the calls of a move and of a replacement instance. One route table suffices, as level 10 tests each."""
    tables = (settings.route_tables or [])[:1]
    audit.read(ec2.describe_interface_call(settings.interface_id, "", settings.mac_address))
    if tables:
        audit.read(filtered_call("DescribeRouteTables", {"route-table-id": tables}))
    unassociated = Association(settings.allocation_id, "")
    for parameters in dry_run.calls(unassociated, settings.interface_id, settings.private_ip, tables):
        audit.write(parameters)
    if permissions.is_replaced():
        permissions.check_instance_status(audit)
        audit.write(ec2.attach_call(settings.interface_id, audit.own_id, NAT_DEVICE_INDEX))
    client = Client(audit.ec2, settings.allocation_id)
    audit.release(
        "DisassociateAddress",
        "AssociationId",
        "DescribeAddresses",
        lambda timeout: client.describe(timeout).association_id,
    )


def _check_failover(call: Call, deps: Dependencies) -> int:
    settings: Settings = call.settings
    try:
        missing = netconfig.missing_for_start(settings.link_config())
        if missing:
            raise Failure("; ".join(missing))
        association = deps.elastic_ip.describe(call.deadline.left())
        tables = settings.route_tables or ()
        refused = dry_run.takeover_refusals(
            deps.elastic_ip, association, settings.interface_id, settings.private_ip, tables, call.deadline.left()
        )
        if refused:
            raise Failure(dry_run.format_refusals(refused))
        if refusal := dry_run.nat64_refusal(deps.elastic_ip, settings.interface_id, tables, call.deadline.left()):
            raise Failure(refusal)
    except (ApiError, netconfig.HostError) as error:
        raise Failure(str(error)) from error
    return ocf.OCF_SUCCESS
