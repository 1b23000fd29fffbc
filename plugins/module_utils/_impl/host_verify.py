# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How a host of a pair is asked all that a verification wants to know, side by side. PRIVATE to the collection.

It runs on the host, with what that has: of an earlier release it needs the commands only.
"""

from __future__ import annotations

import http.client
import json
import os
import subprocess
import time
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from urllib.parse import urlsplit

Answer = dict[str, Any]  # rc, stdout and stderr

TIMEOUT = 10.0  # seconds, for each step of a connection to the internet
BLOCKED, TRIES, PAUSE = 2, 4, 2.0  # of `evernat trace`: after a move, AWS may need a moment
NOT_RUN = 127
# Troubles that end by a planned move, which begins with a verification, and rights without which the pair works.
HINTS = ("updates", "reboot", "throttled", "rights", "change-failed", "not-syncing")


def run_checks(questions: Mapping[str, Any], pause: Callable[[float], None] = time.sleep) -> dict[str, Answer]:
    """The answers by name. questions: `commands`, each with its argv, and if wanted `status` and `egress`."""
    status = questions.get("status")
    with ThreadPoolExecutor(len(questions["commands"]) + 1) as pool:
        asked = {name: pool.submit(_run, command, pause) for name, command in questions["commands"].items()}
        said = _run(status, pause) if status else {}
        egress = questions.get("egress")
        if egress and serves(parse_status(said), questions["host"]):
            asked["egress"] = pool.submit(_egress, egress["url"], egress["source"])
        answers = {name: each.result() for name, each in asked.items()}
    if status:
        answers["status"] = _settled(said, lambda: _run(status, pause), questions["patience"], pause)
    return answers


def _settled(said: Answer, again: Callable[[], Answer], patience: float, pause: Callable[[float], None]) -> Answer:
    """A rehearsal forgets what was put right. What passes by itself, as after a boot or a move, may do so."""
    if faults(parse_status(said)):
        said = again()
    left = patience
    while (
        left > 0 and faults(parse_status(said)) and all(each.get("passes", True) for each in faults(parse_status(said)))
    ):
        pause(1.0)
        left -= 1.0
        said = again()
    return said


def parse_status(said: Answer) -> dict[str, Any]:
    """What `evernat status --json` said. Empty where it did not answer."""
    try:
        return dict(json.loads(said.get("stdout") or "{}"))
    except ValueError:
        return {}


def faults(pair: Mapping[str, Any]) -> list[dict[str, Any]]:
    """What a verification fails for."""
    return [each for each in pair.get("troubles") or [] if each["kind"] not in HINTS]


def serves(pair: Mapping[str, Any], host: str) -> bool:
    """Whether a host serves the clients whose Elastic IP it was given: those of its own zone, or all."""
    if pair.get("services"):
        return any(each["name"] == host == each["holder"] for each in pair["services"])
    return bool(pair.get("holder") == host)


def _run(command: Mapping[str, Any], pause: Callable[[float], None]) -> Answer:
    environment = {**os.environ, **command.get("environment", {})}
    for left in reversed(range(TRIES)):
        try:
            done = subprocess.run(
                command["argv"],
                env=environment,
                input=command.get("stdin", ""),
                capture_output=True,
                text=True,
                check=False,
            )
        except OSError as error:
            return {"rc": NOT_RUN, "stdout": "", "stderr": f"{command['argv'][0]}: {error.strerror}"}
        if done.returncode != BLOCKED or not left or not command.get("is_repeated"):
            break
        pause(PAUSE)
    return {"rc": done.returncode, "stdout": done.stdout.strip(), "stderr": done.stderr.strip()}


def _egress(url: str, source: str) -> Answer:
    """What the URL answers to a request from this address."""
    target = urlsplit(url)
    kind = http.client.HTTPSConnection if target.scheme == "https" else http.client.HTTPConnection
    try:
        connection = kind(target.hostname or "", target.port, timeout=TIMEOUT, source_address=(source, 0))
        connection.request("GET", target._replace(scheme="", netloc="", path=target.path or "/", fragment="").geturl())
        answer = connection.getresponse()
        body = answer.read(1024).decode(errors="replace").strip()
    except (OSError, ValueError, http.client.HTTPException) as error:
        return {"rc": 1, "stdout": "", "stderr": f"no answer from {url} to {source}: {error}"}
    if answer.status != 200:
        return {"rc": 1, "stdout": "", "stderr": f"{url} answered {answer.status}"}
    return {"rc": 0, "stdout": body, "stderr": ""}
