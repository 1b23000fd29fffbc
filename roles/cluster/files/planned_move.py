# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move the NAT traffic to the standby node, on clusters whose release is too old to have `evernat move`.

The cluster role runs this script on a node until the playbook `site` has updated that node. It accepts the options
that the role passes to `evernat move` and prints the same JSON.

These releases have no Pacemaker rule that lets the standby take the floating ENI on request. So the script bans the ENI
from the active node with a location constraint, which expires by itself if the script cannot remove it.
"""

from __future__ import annotations

import argparse
import json
import subprocess
import sys
import time
from typing import Any

ID = "eni-planned-move"  # the ID of the location constraint
XPATH = f"//rsc_location[@id='{ID}']"
CONSTRAINT = """<rsc_location id="{id}" rsc="eni"><rule id="{id}-rule" boolean-op="and" score="-INFINITY">
<expression id="{id}-from" attribute="#uname" operation="eq" value="{name}"/>
<date_expression id="{id}-until" operation="lt" end="{end}"/></rule></rsc_location>"""


def main(arguments: list[str]) -> int:
    """Run the switchover, print the result as JSON and return the exit code."""
    parser = argparse.ArgumentParser()
    for name in ("--from", "--service", "--timeout"):
        parser.add_argument(name, default="")
    for name in ("--check", "--json"):
        parser.add_argument(name, action="store_true")
    options = vars(parser.parse_args(arguments))
    run("crm_resource", "--wait", "--timeout", "30s")
    moves, refused = plan(status(), options["from"], options["service"])
    text = [refused] if refused else []
    # `service` names the egress IP (empty for a floating ENI), and `holder` is the active node afterwards.
    for each in [] if refused else moves:
        subject = f"The clients of {each['service']}" if each["service"] else "The floating ENI"
        if options["check"]:
            text.append(f"{subject} would move from {each['from']} to {each['to']}.")
            continue
        each["holder"] = move(each["from"], each["to"], each["service"], time.time() + float(options["timeout"]))
        if each["holder"] == each["to"]:
            text.append(f"{subject} moved from {each['from']} to {each['to']}.")
        else:
            refused = f"{subject} did not move to {each['to']}: see its journal. Active: {each['holder'] or 'no node'}."
            text.append(refused)
    print(json.dumps({"moves": moves, "refused": refused, "text": " ".join(text) or "There is nothing to move."}))
    return 1 if refused else 0


def plan(report: dict[str, Any], old: str, service: str) -> tuple[list[dict[str, str]], str]:
    """Return the required moves and the reason to refuse them, if any, given the output of `evernat status --json`."""
    moves, refused = [], [trouble["text"] for trouble in report["troubles"] if trouble["kind"] in ("by-hand", "failed")]
    for each in services(report):
        ready = {host["name"]: host["ready"] for host in each["hosts"] or []}
        fails_back = each["name"] in ready and not old and not service
        new = each["name"] if fails_back else next((name for name in ready if name != each["holder"]), "")
        if not each["holder"]:
            refused.append("a service has no host")
        elif new != each["holder"] and old in ("", each["holder"]) and service in ("", each["name"]):
            moves.append({"service": each["name"], "from": each["holder"], "to": new, "holder": each["holder"]})
            refused += [] if ready.get(new) else [f"{new} could not take over"]
    return moves, f"Nothing was changed: {'; '.join(refused)}." if refused else ""


def services(report: dict[str, Any]) -> list[dict[str, Any]]:
    """Return the status of each egress IP. A floating ENI has one, with an empty name."""
    return report.get("services") or [{**report, "name": ""}]


def move(old: str, new: str, service: str, end: float) -> str:
    """Request a switchover, wait until it succeeds, fails or times out, and return the active node."""
    request = ["attrd_updater", "--name", f"wanted-{service}", "--node", new]
    until = time.strftime("%Y-%m-%d %H:%M:%SZ", time.gmtime(end))
    constraint = CONSTRAINT.format(id=ID, name=old, end=until)
    begin = [*request, "--update", "1"] if service else ["cibadmin", "-C", "-o", "constraints", "-X", constraint]
    finish = [*request, "--delete"] if service else ["cibadmin", "--delete-all", "--force", "--xpath", XPATH]
    try:
        run(*begin)
        holder, failed = poll(service)
        while holder != new and not failed and time.time() < end:
            time.sleep(1)
            holder, failed = poll(service)
    finally:
        run(*finish)
    while not holder and time.time() < end:
        time.sleep(1)
        holder = poll(service)[0]
    return holder


def poll(service: str) -> tuple[str, bool]:
    """Return the active node and whether a Pacemaker operation has failed."""
    report = status()
    holder = next((each["holder"] or "" for each in services(report) if each["name"] == service), "")
    return holder, any(trouble["kind"] == "failed" for trouble in report["troubles"])


def status() -> dict[str, Any]:
    return dict(json.loads(run("evernat", "status", "--json")))


def run(*argv: str) -> str:
    return subprocess.run(argv, stdout=subprocess.PIPE, text=True, timeout=60, check=False).stdout


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
