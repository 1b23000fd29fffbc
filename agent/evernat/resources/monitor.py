# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""monitor and reload-agent: the same for whatever moves."""

from __future__ import annotations

from evernat.kernel import conntrack_stats, data_path, netconfig
from evernat.kernel.data_path import DataPath
from evernat.pacemaker import ocf
from evernat.pacemaker.ocf import Call, Failure
from evernat.state import findings


def monitor(call: Call) -> int:
    """0, 190 for a lesser fault, 7 on positive evidence that the ENI is out of service here; else raises Failure.

    A probe changes nothing on the host. A recurring monitor that finds anything goes on with repair.py.
    """
    config = call.settings.link_config()
    view = _look(config)
    if netconfig.is_stopped(view, config):
        if not call.is_probe:
            where = "here, but down" if view.link else "on no link of this host"
            call.log("notice", action=call.action, rc=ocf.OCF_NOT_RUNNING, **call.settings.named, mac=where)
        return ocf.OCF_NOT_RUNNING
    found, lesser = netconfig.faults(view, config), netconfig.warnings(view, config)
    path = DataPath(call.settings.data_path, call.settings.service_id)
    if call.is_probe:
        path.forget_repairs()
    elif found or lesser or not _is_as_it_was(path):
        from evernat.resources import repair

        return repair.monitor(call, path)
    else:
        lesser = [
            *findings.worst_first(call.settings.service_id),
            *path.repair_warnings(),
            *conntrack_stats.capacity_warnings(),
        ]
    if found:
        raise Failure("; ".join(found))
    return ocf.degraded(lesser)


def reload_agent(call: Call) -> int:
    """Each action is a fresh process, so that the next one has the new values: nothing is left to do."""
    call.log("notice", action=call.action, rc=0, **call.settings.named)
    return ocf.OCF_SUCCESS


def _is_as_it_was(path: data_path.DataPath) -> bool:
    try:
        return path.is_unchanged()
    except data_path.PathError:
        return False


def _look(config: netconfig.LinkConfig) -> netconfig.View:
    try:
        return netconfig.read_view(config)
    except netconfig.HostError as error:
        raise Failure(str(error)) from error
