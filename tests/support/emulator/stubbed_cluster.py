# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role variables and `evernat status` reports for playbooks that run with stubbed cluster commands."""

from __future__ import annotations

import json
import sys
from typing import Any

from lab.operator import PlaybookRun

VARIABLES = {
    "ansible_python_interpreter": sys.executable,
    "cluster_name": "nat",
    "cluster_nodes": [{"name": "nat-a", "address": "10.0.1.10"}, {"name": "nat-b", "address": "10.0.1.11"}],
    "cluster_region": "eu-west-1",
    "cluster_eni_id": "eni-0123456789abcdef0",
    "cluster_eni_mac": "02:00:00:00:00:01",
    "cluster_eni_ip": "10.0.1.100",
    "cluster_subnet_cidr": "10.0.1.0/24",
}


def trouble(kind: str, host: str, passes: bool = False) -> dict[str, Any]:
    return {
        "kind": kind,
        "host": host,
        "text": f"{host or 'the pair'} is {kind}",
        "remedy": f"mend {kind}",
        "passes": passes,
    }


def said(*troubles: dict[str, Any], holder: str = "nat-a", online: tuple[str, ...] = ("nat-a", "nat-b")) -> str:
    """A line of shell that prints what `evernat status --json` would."""
    hosts = [{"name": name, "online": name in online, "ready": not troubles} for name in ("nat-a", "nat-b")]
    return f"cat <<'END'\n{json.dumps({'holder': holder, 'hosts': hosts, 'troubles': troubles})}\nEND"


SOUND = {
    "evernat": said(),
    "evernat-router": "exit 0",
    "resource.d/evernat/eni": "exit 0",
    "resource.d/evernat/watch": "exit 0",
}


def words(run: PlaybookRun) -> str:
    return " ".join(run.output.split())


FENCED = {
    "cluster_fencing": "aws",
    "cluster_nodes": [
        {"name": "nat-a", "address": "10.0.1.10", "instance_id": "i-0aaaaaaaaaaaaaaaa"},
        {"name": "nat-b", "address": "10.0.1.11", "instance_id": "i-0bbbbbbbbbbbbbbbb"},
    ],
}
