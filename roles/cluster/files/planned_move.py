# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat move` for pairs whose hosts have a released library without that verb, until the playbook `site` was run.

It takes the playbooks' arguments, and answers in the same way. Those pairs have no rule by which a barred host may take
the interface by plan. So the old one is kept off it by a constraint, which ends by itself if this program can't end it.
"""

from __future__ import annotations

import argparse
import json
import subprocess
import sys
import time
from typing import Any

ID = "eni-planned-move"
XPATH = f"//rsc_location[@id='{ID}']"
CONSTRAINT = """<rsc_location id="{id}" rsc="eni"><rule id="{id}-rule" boolean-op="and" score="-INFINITY">
<expression id="{id}-from" attribute="#uname" operation="eq" value="{name}"/>
<date_expression id="{id}-until" operation="lt" end="{end}"/></rule></rsc_location>"""


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser()
    for name in ("--from", "--service", "--timeout"):
        parser.add_argument(name, default="")
    for name in ("--check", "--json"):
        parser.add_argument(name, action="store_true")
    options = vars(parser.parse_args(arguments))
    run("crm_resource", "--wait", "--timeout", "30s")
    moves, refused = plan(status(), options["from"], options["service"])
    text = [refused] if refused else []
    for each in [] if refused else moves:
        what = f"The clients of {each['service']}" if each["service"] else "The interface"
        if options["check"]:
            text.append(f"{what} would go from {each['from']} to {each['to']}.")
            continue
        each["holder"] = move(each["from"], each["to"], each["service"], time.time() + float(options["timeout"]))
        if each["holder"] == each["to"]:
            text.append(f"{what} went from {each['from']} to {each['to']}.")
        else:
            refused = f"{what} did not go to {each['to']}: see its journal. Served by {each['holder'] or 'no host'}."
            text.append(refused)
    print(json.dumps({"moves": moves, "refused": refused, "text": " ".join(text) or "There is nothing to move."}))
    return 1 if refused else 0


def plan(said: dict[str, Any], old: str, service: str) -> tuple[list[dict[str, str]], str]:
    """What is to move, and why it can't. said: by `evernat status --json`."""
    moves, refused = [], [trouble["text"] for trouble in said["troubles"] if trouble["kind"] in ("by-hand", "failed")]
    for each in services(said):
        ready = {host["name"]: host["ready"] for host in each["hosts"] or []}
        goes_home = each["name"] in ready and not old and not service
        new = each["name"] if goes_home else next((name for name in ready if name != each["holder"]), "")
        if not each["holder"]:
            refused.append("a service has no host")
        elif new != each["holder"] and old in ("", each["holder"]) and service in ("", each["name"]):
            moves.append({"service": each["name"], "from": each["holder"], "to": new, "holder": each["holder"]})
            refused += [] if ready.get(new) else [f"{new} could not take over"]
    return moves, f"Nothing was changed: {'; '.join(refused)}." if refused else ""


def services(said: dict[str, Any]) -> list[dict[str, Any]]:
    return said.get("services") or [{**said, "name": ""}]


def move(old: str, new: str, service: str, end: float) -> str:
    """Who serves once the new host does, or has failed to."""
    wish = ["attrd_updater", "--name", f"wanted-{service}", "--node", new]
    until = time.strftime("%Y-%m-%d %H:%M:%SZ", time.gmtime(end))
    constraint = CONSTRAINT.format(id=ID, name=old, end=until)
    begin = [*wish, "--update", "1"] if service else ["cibadmin", "-C", "-o", "constraints", "-X", constraint]
    finish = [*wish, "--delete"] if service else ["cibadmin", "--delete-all", "--force", "--xpath", XPATH]
    try:
        run(*begin)
        holder, failed = look(service)
        while holder != new and not failed and time.time() < end:
            time.sleep(1)
            holder, failed = look(service)
    finally:
        run(*finish)
    while not holder and time.time() < end:
        time.sleep(1)
        holder = look(service)[0]
    return holder


def look(service: str) -> tuple[str, bool]:
    """Who serves, and whether an operation has failed."""
    said = status()
    holder = next((each["holder"] or "" for each in services(said) if each["name"] == service), "")
    return holder, any(trouble["kind"] == "failed" for trouble in said["troubles"])


def status() -> dict[str, Any]:
    return dict(json.loads(run("evernat", "status", "--json")))


def run(*argv: str) -> str:
    return subprocess.run(argv, stdout=subprocess.PIPE, text=True, timeout=60, check=False).stdout


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
