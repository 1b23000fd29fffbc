# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give a standby's own ENI the configuration that it would have after a stop. The watcher's monitor calls this.

With Elastic IP failover, the ENI stays attached, but only a start configures it. A node that has not been active since
its boot would otherwise drop the client packets that are routed to it.
"""

from __future__ import annotations

from evernat.kernel import netconfig


def prepare(mac: str, private_ip: str) -> None:
    """Bring up the link with its placeholder address and its routes. An active node's is left alone. Raises OSError."""
    if not netconfig.is_unprepared_standby(mac, private_ip):
        return
    config = _read_link_config(private_ip)
    netconfig.open_standby_link(mac)
    if config is not None:  # otherwise the next monitor retries
        netconfig.add_standby_routes(config)


def _read_link_config(private_ip: str) -> netconfig.LinkConfig | None:
    """Read the subnet and the routing table, which are parameters of the NAT resource, from the CIB on disk."""
    from evernat.pacemaker import saved_cib
    from evernat.pacemaker.ocf import Failure
    from evernat.resources.eip.agent import AGENT

    parameters = next((each for each in saved_cib.read() if each.get("private_ip") == private_ip), {})
    try:
        settings = AGENT.settings_of({f"OCF_RESKEY_{name}": value for name, value in parameters.items()})
    except Failure:
        return None
    config: netconfig.LinkConfig = settings.link_config()
    return config
