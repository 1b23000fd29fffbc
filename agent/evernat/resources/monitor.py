# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The monitor and reload-agent actions of the Pacemaker agents that move an ENI (`eni`) or Elastic IP (`eip`)."""

from __future__ import annotations

from evernat.kernel import conntrack_stats, data_path, netconfig
from evernat.kernel.data_path import DataPath
from evernat.pacemaker import ocf
from evernat.pacemaker.ocf import Call, Failure
from evernat.state import findings


def monitor(call: Call) -> int:
    """Check the local NAT configuration and return an OCF exit code, or raise Failure if it is broken.

    Return 0 if healthy, 190 (degraded) for warnings, and 7 (not running) only on positive evidence that the resource is
    stopped here. A probe, Pacemaker's one-time monitor, never changes the network configuration. A recurring monitor
    hands any problem or change to repair.py.
    """
    config = call.settings.link_config()  # the desired state of the NAT interface
    view = _read_view(config)  # its actual state in the kernel
    if netconfig.is_stopped(view, config):
        if not call.is_probe:
            where = "here, but down" if view.link else "on no link of this node"
            call.log("notice", action=call.action, rc=ocf.OCF_NOT_RUNNING, **call.settings.named, mac=where)
        return ocf.OCF_NOT_RUNNING
    faults, warnings = netconfig.faults(view, config), netconfig.warnings(view, config)
    path = DataPath(call.settings.data_path, call.settings.service_id)  # the NAT firewall and routing rules
    if call.is_probe:
        path.forget_repairs()
    elif faults or warnings or not _is_unchanged(path):
        from evernat.resources import repair

        return repair.monitor(call, path)
    else:
        warnings = [
            *findings.worst_first(call.settings.service_id),  # problems that the monitoring daemon has found
            *path.repair_warnings(),
            *conntrack_stats.capacity_warnings(),
        ]
    if faults:
        raise Failure("; ".join(faults))
    return ocf.degraded(warnings)


def reload_agent(call: Call) -> int:
    """Log the reload. Nothing else is needed: every action is a new process and reads the current parameters."""
    call.log("notice", action=call.action, rc=0, **call.settings.named)
    return ocf.OCF_SUCCESS


def _is_unchanged(path: data_path.DataPath) -> bool:
    try:
        return path.is_unchanged()
    except data_path.PathError:
        return False


def _read_view(config: netconfig.LinkConfig) -> netconfig.View:
    try:
        return netconfig.read_view(config)
    except netconfig.HostError as error:
        raise Failure(str(error)) from error
