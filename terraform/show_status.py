# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Show the status of every instance of a Terraform cluster, without a login. Needs Python 3.11 and the AWS CLI.

    show_status.py BUCKET [--json]

BUCKET is the module's output `bucket`. The exit code is that of `evernat status`: 0 healthy, 1 warning, 2 critical,
3 unknown. A stale or missing report is a warning, and critical if there is no current one.
"""

from __future__ import annotations

import argparse
import json
import re
import subprocess
import sys
import time
from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime
from email.utils import parsedate_to_datetime
from typing import Any

OK, WARNING, CRITICAL, UNKNOWN = range(4)
LEVELS = {"warning": WARNING, "critical": CRITICAL}
AWS_SECONDS = 60
MAX_AHEAD_SECONDS = 60  # by which a report may seem to be from the future
DATE_HEADER_PATTERN = re.compile(r"Response headers: .*'date': '([^']+ GMT)'", re.IGNORECASE)
Json = dict[str, Any]


class ReadError(Exception):
    """The status cannot be determined. The message is for the user."""


def read(bucket: str, key: str) -> Json:
    """Return a JSON object from the bucket, or an empty one if it is missing."""
    command = ["aws", "s3", "cp", f"s3://{bucket}/{key}", "-"]
    try:
        done = subprocess.run(command, capture_output=True, text=True, timeout=AWS_SECONDS, check=False)
        if done.returncode and "(404)" not in done.stderr:
            raise ReadError(f"s3://{bucket}/{key} cannot be read: {done.stderr.strip()}")
        return {} if done.returncode else dict(json.loads(done.stdout))
    except FileNotFoundError as error:
        raise ReadError("The command aws is missing. Install the AWS CLI.") from error
    except (subprocess.TimeoutExpired, ValueError, TypeError) as error:
        raise ReadError(f"s3://{bucket}/{key} cannot be read: {error}") from error


def current_time(bucket: str) -> float:
    """Return the time according to S3, which accepts a local clock that is 15 minutes off.

    The CLI shows the header of the response only in its debug log. That log has secrets, so it is never printed.
    This is a call of its own, because `read` must print the CLI's errors, which go to the same stream.
    """
    command = ["aws", "s3", "cp", f"s3://{bucket}/members.json", "-", "--debug"]
    try:
        log = subprocess.run(command, capture_output=True, text=True, timeout=AWS_SECONDS, check=False).stderr
    except subprocess.TimeoutExpired as error:
        raise ReadError(f"s3://{bucket}/members.json cannot be read: {error}") from error
    dates = DATE_HEADER_PATTERN.findall(log)
    return parsedate_to_datetime(dates[-1]).timestamp() if dates else time.time()


def summarize(name: str, report: Json, now: float) -> Json:
    """Return an instance's entry. A stale report says nothing about the present, so its role is left out."""
    updated = report.get("updated")
    age = round(now - datetime.fromisoformat(updated).timestamp()) if updated else None
    is_stale = report.get("expires", 0) <= now
    current = {} if is_stale else report
    hosts = current.get("status", {}).get("hosts") or ()
    is_ready = all(each.get("ready", True) for each in hosts if each["name"] == name)
    return {
        "name": name,
        "instance_id": report.get("instance_id"),
        "age": age,
        "stale": is_stale,
        "role": current.get("role") or None,
        "could_take_over": bool(current.get("could_take_over")) and is_ready,
        "activity": current.get("activity"),
        "problems": current.get("problems", []),
        "patching": current.get("status", {}).get("patching"),
    }


def summarize_all(reports: Mapping[str, Json], now: float) -> list[Json]:
    """Also count a report as stale if a peer has since reported its instance as offline."""

    def is_offline(name: str) -> bool:
        newer = (each for each in reports.values() if each.get("updated", "") > reports[name].get("updated", ""))
        hosts = (host for each in newer for host in each.get("status", {}).get("hosts") or ())
        return any(host["name"] == name and not host["online"] for host in hosts)

    return [
        summarize(name, {**each, "expires": 0} if is_offline(name) else each, now) for name, each in reports.items()
    ]


def check_clock(instances: Sequence[Json]) -> None:
    for each in instances:
        if (each["age"] or 0) < -MAX_AHEAD_SECONDS:
            raise ReadError(
                f"The report of {each['name']} is dated {-each['age']} s in the future, so its age is unknown. Set this"
                " computer's clock. If that is right, check the instance's clock."
            )


def exit_code(instances: Sequence[Json]) -> int:
    if all(each["stale"] for each in instances):
        return CRITICAL
    levels = [LEVELS.get(text.partition(":")[0], OK) for each in instances for text in each["problems"]]
    return max([*levels, *(OK if each["could_take_over"] else WARNING for each in instances)])


def format_lines(instances: Sequence[Json]) -> Iterator[str]:
    width = max(len(each["name"]) for each in instances)
    for each in instances:
        if each["age"] is None:
            yield f"{each['name']:{width}}  NO REPORT"
            continue
        role = each["role"] or "not in the cluster"
        state = (
            "STALE"
            if each["stale"]
            else f"{role}{'' if each['could_take_over'] else ' (NOT ready)'}, {each['activity']}"
        )
        yield f"{each['name']:{width}}  {each['instance_id']}  {state}, reported {each['age']} s ago"
    if patching := next((each["patching"] for each in instances if each["patching"]), None):
        last = patching["last_run"]
        before = f"{_utc(last['at'])} ({last['result']})" if last else "none"
        yield f"Last patch run: {before}. Next: {_utc(patching['next_run'])}."
    yield from dict.fromkeys(text for each in instances for text in each["problems"])


def _utc(at: float) -> str:
    return time.strftime("%a %Y-%m-%d %H:%M UTC", time.gmtime(at))


def main() -> int:
    if sys.version_info < (3, 11):  # noqa: UP036 (an older one could fail with the exit code of a warning)
        print(f"This is Python {sys.version.split()[0]}. Run this script with Python 3.11 or later.", file=sys.stderr)
        return UNKNOWN
    parser = argparse.ArgumentParser(description="Show the status of every instance of a Terraform cluster.")
    parser.add_argument("bucket", help="the module's output bucket")
    parser.add_argument("--json", action="store_true", help="print a list with an object for each instance")
    options = parser.parse_args()
    bucket = options.bucket.strip().strip('"').removeprefix("s3://").rstrip("/")
    try:
        names = read(bucket, "members.json").get("names")
        if not names:
            raise ReadError(f"{bucket!r} is not the bucket of a cluster. Pass the module's output bucket.")
        reports = {name: read(bucket, f"hosts/{name}.json") for name in names}
        instances = summarize_all(reports, current_time(bucket))
        check_clock(instances)
    except ReadError as error:
        print(error, file=sys.stderr)
        return UNKNOWN
    # The instances write the reports, so their text must not control the terminal.
    lines = ("".join(char if char.isprintable() else "?" for char in line) for line in format_lines(instances))
    print(json.dumps(instances, indent=2) if options.json else "\n".join(lines))
    return exit_code(instances)


if __name__ == "__main__":
    sys.exit(main())
