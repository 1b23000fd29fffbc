# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The thorough form (OCF check level 10) of the `eni` resource agent's `validate-all` action.

The agent moves an ENI to the active node. This action checks that this node can forward traffic, that the ENI matches
the resource's parameters, and that the node's IAM role may attach and detach it. For level 20, see permissions.py.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from _evernat_core.api import UNAUTHORIZED_CODE, ApiError
from evernat.aws import denials, ec2
from evernat.kernel import netconfig
from evernat.pacemaker import ocf
from evernat.pacemaker.ocf import Call, Failure
from evernat.resources import permissions
from evernat.resources.dependencies import Dependencies

if TYPE_CHECKING:
    from _evernat_core.eni_plan import Interface
    from evernat.resources.eni.settings import Settings


def validate(call: Call, deps: Dependencies | None = None) -> int:
    """Run the checks without changing anything (DryRun). Return 0 or raise Failure."""
    with permissions.listed_afterwards(call, lambda audit: _check_permissions(audit, call.settings)):
        return _check_failover(call, deps or Dependencies(call.settings))


def _check_permissions(audit: permissions.Audit, settings: Settings) -> None:
    """Test the calls of a failover, and those of a node that boots alone or has lost the ENI to an unreachable peer."""
    permissions.check_instance_status(audit)
    audit.write(ec2.attach_call(settings.interface_id, audit.own_id, settings.device_index))
    audit.release(
        "DetachNetworkInterface",
        "AttachmentId",
        "DescribeNetworkInterfaces",
        lambda timeout: _attachment_id(audit.ec2.describe(settings.interface_id, timeout)),
    )


def _check_failover(call: Call, deps: Dependencies) -> int:
    interface_id = call.settings.interface_id
    try:
        missing = netconfig.missing_for_start(call.settings.link_config())
        if missing:
            raise Failure("; ".join(missing))
        instance_id = deps.instance_id(call.deadline.left())
        interface = deps.client.describe(interface_id, call.deadline.left())
        _check_interface(interface, call.settings)
        ec2.check_permitted(
            lambda: deps.client.may_attach(interface_id, instance_id, call.settings.device_index, call.deadline.left())
        )
        _check_detach(call, deps, _attachment_id(interface))
    except (ApiError, netconfig.HostError) as error:
        raise Failure(str(error)) from error
    return ocf.OCF_SUCCESS


def _check_detach(call: Call, deps: Dependencies, attachment_id: str) -> None:
    """Dry-run the detachment, and again if the ENI has moved. Raise ApiError if EC2 would reject it."""

    def dry_run(tried_id: str) -> ApiError | None:
        try:
            if tried_id:
                ec2.check_permitted(lambda: deps.client.may_detach(tried_id, call.deadline.left()))
        except ApiError as error:
            return error
        return None

    refusal = denials.repeat_if_moved(
        dry_run,
        lambda error: error is not None and error.code == UNAUTHORIZED_CODE,
        attachment_id,
        lambda: _attachment_id(deps.client.describe(call.settings.interface_id, call.deadline.left())),
        call.deadline.left(),
    )
    if refusal:
        raise refusal


def _attachment_id(interface: Interface) -> str:
    return interface.held.attachment_id if interface.held else ""


def _check_interface(interface: Interface, settings: Settings) -> None:
    """Raise Failure with OCF_ERR_CONFIGURED, which distinguishes a wrong setting from a denied or failed call."""
    if problem := _interface_problem(interface, settings):
        raise Failure(problem, ocf.OCF_ERR_CONFIGURED)


def _interface_problem(interface: Interface, settings: Settings) -> str:
    interface_id = interface.interface_id
    for name, configured, actual in (
        ("mac_address", settings.mac_address, interface.mac_address),
        ("private_ip", settings.private_ip, interface.private_ip),
    ):
        if actual and actual != configured:
            return f"parameter {name} is {configured}, but {interface_id} has {actual}"
    if interface.source_dest_check:
        return f"the source/destination check of {interface_id} is on: EC2 drops forwarded packets. Turn it off."
    if interface.held is not None and interface.held.delete_on_termination:
        return f"{interface_id} would be deleted with the instance that holds it"
    return ""
