# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The guest agent of the VM: read commands from a serial port, one JSON line each, and return their results.

{"argv": [...], "environment": {...}, "timeout": SECONDS} returns {"returncode": ..., "stdout": ..., "stderr": ...}. The
return code is null if the command timed out.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
import tty
from typing import Any

PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


def run(order: dict[str, Any]) -> dict[str, Any]:
    try:
        done = subprocess.run(
            order["argv"],
            env={"PATH": PATH, "HOME": "/root", "LANG": "C.UTF-8", **order["environment"]},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            errors="replace",
            timeout=order["timeout"],
            check=False,
        )
    except subprocess.TimeoutExpired:
        return {"returncode": None, "stdout": "", "stderr": f"not over after {order['timeout']} s"}
    except OSError as error:
        return {"returncode": 127, "stdout": "", "stderr": str(error)}
    return {"returncode": done.returncode, "stdout": done.stdout, "stderr": done.stderr}


def main(device: str) -> None:
    port = os.open(device, os.O_RDWR | os.O_NOCTTY)
    tty.setraw(port)
    with os.fdopen(port, "r+b", buffering=0) as line:
        line.write(b'{"ready": true}\n')
        unread = b""
        while True:
            unread += line.read(4096)
            while b"\n" in unread:
                order, _, unread = unread.partition(b"\n")
                answer = json.dumps(run(json.loads(order))).encode() + b"\n"
                while answer:
                    answer = answer[line.write(answer) :]


main(sys.argv[1])
