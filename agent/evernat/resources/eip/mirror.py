# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Mirror client packets to the peer while both nodes forward, so that both track every connection.

The callers are the switchover (migrate.py) and the watcher, the daemon that probes the peer.

The clients of each Elastic IP have their own firewall mark (fwmark). Their packets are mirrored while the nftables set
`moving_MARK` has an entry. The fast path (flowtable offload) is suspended for them meanwhile, because it would bypass
the mirroring rule. The egress filter drops the copies that it cannot verify instead of resetting their connections,
which the peer may have accepted.
"""

from __future__ import annotations

import contextlib
import os

from evernat.kernel import translator
from evernat.kernel.data_path import EGRESS_RULES_FILE, EGRESS_TABLE, FAST_PATH_RULES_FILE
from evernat.pacemaker.ocf import Failure
from evernat.util.process import run

EXPIRY_SECONDS = 200  # mirroring expires if it is never disabled; longer than the migration timeout
VERDICT_SECONDS = 5  # how long after a switchover the egress daemon may still be deciding on a mirrored packet
NFT_SECONDS = 5.0  # timeout for the `nft` command
ROUTE_CACHE_FLUSH = "/proc/sys/net/ipv4/route/flush"  # forces a new route lookup, also for offloaded connections


def enable(mark: int) -> None:
    """Start copying every packet with this mark to the peer. Raise Failure on an error."""
    if os.path.exists(EGRESS_RULES_FILE):  # a missing table resets nothing, so an error is harmless
        _nft(f"add element ip {EGRESS_TABLE} moving {{ {mark} }}; {_egress_expiry(mark, EXPIRY_SECONDS)}")
    problem = _nft(f"add element ip evernat moving_{mark} {{ 0.0.0.0/0 timeout {EXPIRY_SECONDS}s }}")
    if problem:
        raise Failure(f"could not mirror client traffic to the peer: {problem}")
    if translator.is_enabled():  # broken NAT64 rules must not prevent a switchover
        _nft(f"add element ip6 evernat moving_{mark} {{ ::/0 timeout {EXPIRY_SECONDS}s }}")
    if os.path.exists(FAST_PATH_RULES_FILE):
        _nft(f"add element ip evernat_fast moving {{ {mark} timeout {EXPIRY_SECONDS}s }}")
        with contextlib.suppress(OSError), open(ROUTE_CACHE_FLUSH, "w") as file:
            file.write("1")


def disable(mark: int) -> None:
    """Stop mirroring and resume the fast path. Both nodes call this at the end of a switchover."""
    _nft(f"flush set ip evernat moving_{mark}")
    if translator.is_enabled():
        _nft(f"flush set ip6 evernat moving_{mark}")
    if os.path.exists(FAST_PATH_RULES_FILE):
        _nft(f"delete element ip evernat_fast moving {{ {mark} }}")
    if os.path.exists(EGRESS_RULES_FILE):
        _nft(_egress_expiry(mark, VERDICT_SECONDS))


def is_enabled(mark: int) -> bool:
    """Return whether the packets with this mark are being mirrored."""
    return '"elem"' in run(["nft", "--json", f"list set ip evernat moving_{mark}"], NFT_SECONDS).stdout


def mirror(mark: int, begins: bool) -> str:
    """Enable mirroring if `begins` is true, otherwise disable it. Return the error, or "" on success."""
    try:
        (enable if begins else disable)(mark)
    except Failure as failure:
        return str(failure)
    return ""


def _egress_expiry(mark: int, seconds: int) -> str:
    """Return the nft commands that change a mark's timeout in the egress filter. They fail if it is absent."""
    element = f"element ip {EGRESS_TABLE} moving"
    return f"delete {element} {{ {mark} }}; add {element} {{ {mark} timeout {seconds}s }}"


def _nft(command: str) -> str:
    """Run an nft command. Return its error output, or "" on success."""
    result = run(["nft", command], NFT_SECONDS)
    return result.stderr.strip() if result.returncode else ""
