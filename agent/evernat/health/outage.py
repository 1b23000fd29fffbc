# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Why nobody serves, and what ends that: the line for which somebody is woken. Pure.

The reason is another trouble of the pair. Its remedy stands in this line, so that nobody has to look for it.
"""

from __future__ import annotations

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Collection, Sequence

    from evernat.health.catalog import Trouble
    from evernat.pacemaker.cluster import Cluster


START_IT = "run crm_resource --resource {resource} --meta --delete-parameter target-role"
WAIT = "wait: it takes some seconds; after a minute, crm_mon -1rf shows what Pacemaker waits for"
AGAIN = "fix this reason; Pacemaker tries again by itself within a minute"
# Kinds of troubles that keep all hosts from serving, and those that keep one. What a single command ends comes first.
OF_PAIR = ("maintenance", "fencing")
OF_HOST = ("host-standby", "by-hand", "ec2", "failed", "watcher", "unready", "host-lost")


def explain(trouble: Trouble, pair: Cluster, ready: Sequence[str], known: Collection[Trouble]) -> None:
    """Complete the trouble. ready: the hosts that would serve. known: all troubles of the pair."""
    what = f"nobody serves {pair.service.what}"
    taker = pair.step.host if pair.step and pair.step.task == "start" else ""
    reason = _first(OF_PAIR, known, pair)
    if pair.is_disabled:
        trouble.message = f"{what}: the resource {pair.service.resource} is disabled"
        trouble.remedy = START_IT.format(**vars(pair.service))
    elif reason is None and (taker or ready):
        trouble.message = f"{what} yet: {f'{taker} is taking it' if taker else f'{_either(ready)} will take it'}"
        trouble.remedy = WAIT
        _add_last_try(trouble, pair, [taker] if taker else ready)
    else:
        reason = reason or _first(OF_HOST, known, pair)
        trouble.message = f"{what}, because {_of(reason)}" if reason else f"{what}: no host may take it"
        trouble.remedy = reason.remedy if reason else ""
    trouble.passes = trouble.remedy in (WAIT, "")


def _of(reason: Trouble) -> str:
    """In the middle of a sentence. What a host says of itself begins with its name."""
    return reason.message.replace(f"{reason.host}: this host", reason.host, 1)


def _add_last_try(trouble: Trouble, pair: Cluster, takers: Sequence[str]) -> None:
    """A start that failed may fail again, for as long as its reason is there."""
    for name in takers:
        for why in list(pair.hosts[name].failed_starts.values())[-1:]:
            trouble.message += f". The last try on {name} failed: {why}"
            trouble.remedy = AGAIN


def _first(kinds: Sequence[str], known: Collection[Trouble], pair: Cluster) -> Trouble | None:
    found = [trouble for trouble in known if trouble.kind in kinds and _hinders(trouble, pair)]
    return min(found, key=lambda trouble: kinds.index(trouble.kind), default=None)


def _hinders(trouble: Trouble, pair: Cluster) -> bool:
    """A host that is only preferred keeps no other one off, and a fence device that rests is no host to be fenced."""
    hosts = {"by-hand": pair.banned, "fencing": pair.fencing}.get(trouble.kind)
    return hosts is None or trouble.host in hosts


def _either(names: Sequence[str]) -> str:
    return " or ".join(names)
