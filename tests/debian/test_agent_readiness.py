# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the failover readiness that `evernat status` reports, using Debian's Pacemaker on a recorded CIB.

No cluster runs: the Pacemaker tools read the CIB from a file.
"""

from __future__ import annotations

import datetime
import json
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

import pytest

from tests.support.debian_pacemaker import RECORDED, as_old


def rule(lifetime: int) -> str:
    """What `crm_resource --ban --node nat-b --lifetime` writes; it ends in so many seconds."""
    end = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=lifetime)
    return (
        '<rsc_location id="cli-ban-eni-on-nat-b" rsc="eni" role="Started">'
        '<rule id="cli-ban-eni-on-nat-b-rule" score="-INFINITY" boolean-op="and">'
        '<expression id="cli-ban-eni-on-nat-b-expr" attribute="#uname" operation="eq" value="nat-b" type="string"/>'
        f'<date_expression id="cli-ban-lifetime" operation="lt" end="{end:%Y-%m-%d %H:%M:%SZ}"/></rule></rsc_location>'
    )


def option(name: str, value: str) -> tuple[str, str]:
    first = '<nvpair id="cib-bootstrap-options-have-watchdog"'
    return first, f'<nvpair id="by-hand" name="{name}" value="{value}"/>{first}'


def meta(name: str, value: str) -> tuple[str, str]:
    first = '<nvpair id="eni-meta-multiple-active"'
    return first, f'<nvpair id="by-hand" name="{name}" value="{value}"/>{first}'


def of_node(name: str, value: str) -> tuple[str, str]:
    attribute = f'<instance_attributes id="by-hand"><nvpair id="by-hand-1" name="{name}" value="{value}"/>'
    return '<node id="2" uname="nat-b"/>', f'<node id="2" uname="nat-b">{attribute}</instance_attributes></node>'


def failures(count: str, seconds_ago: int) -> tuple[str, str]:
    first = '<nvpair id="status-2-replica"'
    last = int(time.time()) - seconds_ago
    told = {"fail-count-eni#start_0": count, "last-failure-eni#start_0": last}
    pairs = [f'<nvpair id="of-{number}" name="{name}" value="{told[name]}"/>' for number, name in enumerate(told)]
    return first, "".join(pairs) + first


def constraint(text: str) -> tuple[str, str]:
    return "<constraints>", f"<constraints>{text}"


OWN = '<rsc_location id="location-eni-nat-b" rsc="eni" node="nat-b" score="-INFINITY"/>'
GONE = ('uname="nat-b" in_ccm="1797547314" crmd="1797547315"', 'uname="nat-b" in_ccm="0" crmd="0"')


def cases() -> dict[str, tuple[tuple[str, str], bool, str]]:
    """What is otherwise in the CIB, as of now; whether nat-b could take over; the kind of trouble that says so."""
    return {
        "all is well": (("", ""), True, ""),
        "banned for five minutes": (constraint(rule(300)), False, "by-hand"),
        "banned until a minute ago": (constraint(rule(-60)), True, ""),
        "banned by a constraint of the user's own": (constraint(OWN), False, "by-hand"),
        "in standby": (of_node("standby", "on"), False, "host-standby"),
        "in maintenance, the host alone": (of_node("maintenance", "true"), False, "unready"),
        "in maintenance": (option("maintenance-mode", "true"), False, "maintenance"),
        "disabled": (meta("target-role", "Stopped"), False, "unready"),
        "unmanaged": (meta("is-managed", "false"), False, "maintenance"),
        "all resources stopped": (option("stop-all-resources", "true"), False, "unready"),
        "no member": (GONE, False, "host-lost"),
        "one failure": (failures("1", 10), True, ""),
        "three failures": (failures("3", 10), False, "unready"),
        "three failures, a while ago": (failures("3", 100), True, ""),
    }


def status(library: Path, environment: dict[str, str], cib: str, file: Path) -> dict[str, Any]:
    version = subprocess.run(["crm_mon", "--version"], env=environment, capture_output=True, text=True, timeout=20)
    file.write_text(as_old(cib) if version.stdout.startswith("Pacemaker 2") else cib)
    # The test's machine lacks a watcher and the NAT rules. As nat-a, it does not keep nat-b from being ready.
    node_name = file.with_name("crm_node")
    node_name.write_text("#!/bin/sh\necho nat-a\n")
    node_name.chmod(0o755)
    environment = {**environment, "PATH": f"{file.parent}:{environment['PATH']}"}
    asked = [sys.executable, "-I", "-S", "-B", str(library), "status", "--json"]
    told = subprocess.run(
        asked, env={**environment, "CIB_file": str(file)}, capture_output=True, text=True, timeout=60, check=False
    )
    assert told.stdout, told.stderr
    return dict(json.loads(told.stdout))


NAT_A_GONE = ('uname="nat-a" in_ccm="1797547314" crmd="1797547314"', 'uname="nat-a" in_ccm="0" crmd="0"')
OUTAGES = {
    "in maintenance": "Pacemaker is in maintenance mode",
    "in standby": "nat-b is in Pacemaker's standby mode",
    "banned for five minutes": "nat-b is banned from the floating ENI, by crm_resource",
    "disabled": "the resource eni is disabled",
}


@pytest.mark.parametrize("name", OUTAGES)
def test_an_outage_report_names_its_reason(host: tuple[Path, dict[str, str]], tmp_path: Path, name: str) -> None:
    """The active host has lost its power, and this keeps the other one from taking over."""
    cib = RECORDED.read_text()
    for old, new in (NAT_A_GONE, cases()[name][0]):
        assert old in cib
        cib = cib.replace(old, new, 1)
    told = status(*host, cib, tmp_path / "cib.xml")
    assert told["holder"] == "", told
    first = told["troubles"][0]
    assert first["kind"] == "unserved"
    assert OUTAGES[name] in first["text"], told["troubles"]
    assert "replication" not in {trouble["kind"] for trouble in told["troubles"]}


@pytest.mark.parametrize("name", cases())
def test_which_nodes_could_take_over(host: tuple[Path, dict[str, str]], tmp_path: Path, name: str) -> None:
    (old, new), ready, kind = cases()[name]
    cib = RECORDED.read_text()
    assert old in cib
    told = status(*host, cib.replace(old, new, 1), tmp_path / "cib.xml")
    assert told["holder"] == "nat-a", told
    for field in ("ready", "takes_over"):
        assert {each["name"]: each[field] for each in told["hosts"]} == {"nat-a": True, "nat-b": ready}, field
    assert ready or kind in {trouble["kind"] for trouble in told["troubles"]}, told["troubles"]
