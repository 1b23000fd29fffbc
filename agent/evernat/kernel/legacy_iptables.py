# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the rules of iptables-legacy, which netlink does not report. No process is started unless it has a table."""

from __future__ import annotations

from evernat.kernel import procfs
from evernat.util import process

TABLES_FILE = "/proc/thread-self/net/{}_tables_names"  # {} is the family: ip or ip6
SAVE_SECONDS = 2.0


def listing(family: str) -> str:
    """Return the output of `iptables-save --counters` for an nftables family, or "" if there is none."""
    try:
        if not procfs.read(TABLES_FILE.format(family)):
            return ""
    except OSError:  # the kernel module is not loaded, or the caller is not root
        return ""
    done = process.run([f"{family}tables-legacy-save", "--counters"], SAVE_SECONDS)
    return done.stdout if done.returncode == 0 else ""


def has_snat_to(ip: str) -> bool:
    """Return True if a rule does SNAT to this address, or to a range that begins with it."""
    targets = listing("ip").split(" -j SNAT --to-source ")[1:]
    return any(target.startswith((f"{ip}:", f"{ip}-", f"{ip} ", f"{ip}\n")) for target in targets)


def fingerprint() -> list[str]:
    """Return the rules without their counters, for data_path.fingerprint()."""
    lines = (listing("ip") + listing("ip6")).splitlines()
    return [line.partition(" ")[2] for line in lines if line.startswith("[")]
