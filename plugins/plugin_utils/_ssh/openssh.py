# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Query the control node's OpenSSH for its configuration and keys, without connecting. PRIVATE to the collection."""

from __future__ import annotations

import contextlib
import os
import re
import shlex
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

DEFAULT_PORT = 22
DEFAULT_IDENTITY_FILES = ("~/.ssh/id_ed25519", "~/.ssh/id_rsa")
TIMEOUT_SECONDS = 20.0  # `Match exec` runs the user's programs, and an agent may prompt its user
EC2_KEY_PATTERN = re.compile(r"^(ssh-rsa|ssh-ed25519) AAAA.*", re.MULTILINE)  # EC2 accepts only these types


class Config(NamedTuple):
    """The effective configuration of ssh for one destination."""

    hostname: str
    port: int = DEFAULT_PORT
    has_proxy: bool = False
    identity_files: Sequence[str] = DEFAULT_IDENTITY_FILES
    prompts_for_host_key: bool = True
    is_valid: bool = True


def config(host: str, port: int | None, arguments: str) -> Config:
    """Return what ssh makes of its command line and configuration files."""
    default = Config(host, port or DEFAULT_PORT)
    try:
        words = [*(["-o", f"Port={port}"] if port else []), *shlex.split(arguments)]
    except ValueError:  # unbalanced quotes
        return default._replace(is_valid=False)
    output = _run(["ssh", "-G", *words, "--", host])
    if output is None:
        return default._replace(is_valid=False)
    lines = [(key, value) for key, _space, value in (line.partition(" ") for line in output.splitlines())]
    found = dict(lines)
    return Config(
        found.get("hostname", host),
        int(found.get("port", default.port)),
        any(found.get(key, "none") != "none" for key in ("proxyjump", "proxycommand")),
        [value for key, value in lines if key == "identityfile"] or default.identity_files,
        found.get("stricthostkeychecking", "ask") == "ask",
    )


def public_key_of_file(identity_file: str) -> str:
    """Return the public key of an identity file, or an empty string if it is unreadable or of another type."""
    path = os.path.expanduser(identity_file)
    with contextlib.suppress(OSError):
        return _ec2_key(Path(path.removesuffix(".pub") + ".pub").read_text(encoding="utf-8", errors="replace"))
    return _ec2_key(_run(["ssh-keygen", "-y", "-P", "", "-f", path])) if os.path.isfile(path) else ""


def public_key_of_text(private_key: str) -> str:
    """Return the public key of an unencrypted private key, or an empty string."""
    return _ec2_key(_run(["ssh-keygen", "-y", "-P", "", "-f", "/dev/stdin"], f"{private_key.strip()}\n"))


def agent_key() -> str:
    """Return the SSH agent's first public key of a type that EC2 accepts, or an empty string."""
    return _ec2_key(_run(["ssh-add", "-L"]))


def _ec2_key(text: str | None) -> str:
    found = EC2_KEY_PATTERN.search(text or "")
    return found[0].strip() if found else ""


def _run(command: Sequence[str], stdin: str = "") -> str | None:
    """Return a program's output, None if it fails, or an empty string if it is missing or does not finish."""
    try:
        done = subprocess.run(
            command, input=stdin, capture_output=True, text=True, errors="replace", timeout=TIMEOUT_SECONDS, check=False
        )
    except (OSError, subprocess.TimeoutExpired):
        return ""
    return None if done.returncode else done.stdout
