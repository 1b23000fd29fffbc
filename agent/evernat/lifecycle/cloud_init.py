# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Record cloud-init's errors for `evernat status`. evernat-cloud-init.service runs this once cloud-init has finished.

Only the names of the failed modules are kept, because an error's text can quote the user data and its secrets.
Recoverable errors, for which `cloud-init status` exits with 2, are no failures.
"""

from __future__ import annotations

import json
import re
import sys
from collections.abc import Iterable
from itertools import dropwhile
from pathlib import Path

from evernat.state import cloud_init

RESULT_FILE = "/run/cloud-init/result.json"  # of this boot
LOG_FILE = "/var/log/cloud-init.log"
LOG_READ_NAME = "evernat-log-read"  # an empty file beside the record, so that a removed record does not return

# An error in the result is the text of a tuple: ('scripts_user', RuntimeError('...')).
RESULT_PATTERN = re.compile(r"\('(?P<module>[\w-]+)', \w+\(")
# The stage `init` fails if it cannot fetch or unpack the user data. The later stages also "fail" during a reboot.
LOG_PATTERN = re.compile(
    r"\S+ \S+ - \S+\[(?:WARNING|ERROR)\]: "
    r"(?:Running module (?P<module>[\w-]+) \(<module .*\) failed|failed stage init)$"
)


def main() -> int:
    instance = Path(cloud_init.INSTANCE_DIR).resolve()
    if not instance.is_dir():  # cloud-init has found no cloud, and so no user data
        return 0
    log_read = instance / LOG_READ_NAME
    try:
        failed = failures_in_result(Path(RESULT_FILE).read_text(encoding="utf-8"))
        # The instance may have rebooted before it became a node, for example at the end of its user data.
        if not log_read.exists() and Path(LOG_FILE).exists():
            with open(LOG_FILE, encoding="utf-8", errors="replace") as log:
                failed |= failures_in_log(log, instance.name)
        cloud_init.add(failed)
        log_read.touch()
    except (OSError, ValueError, LookupError) as error:
        sys.stderr.write(f"Could not record cloud-init's result: {type(error).__name__}: {error}\n")
        return 1
    return 0


def failures_in_result(text: str) -> set[str]:
    return {_module(RESULT_PATTERN.match(error)) for error in json.loads(text)["v1"]["errors"]}


def failures_in_log(lines: Iterable[str], instance_id: str) -> set[str]:
    """Return the failures since this instance first booted. Earlier lines came with the AMI."""
    first_line = f"will now be targeting instance id: {instance_id}. "
    own_lines = dropwhile(lambda line: first_line not in line, lines)
    return {_module(found) for line in own_lines if (found := LOG_PATTERN.match(line))}


def _module(found: re.Match[str] | None) -> str:
    """Return a module's name with underscores, as cloud-init's manual has it. Debian's configuration has hyphens."""
    name = found["module"] if found else None
    return name.replace("-", "_") if name else cloud_init.OUTSIDE_MODULES
