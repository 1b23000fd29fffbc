# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the entries of an allow list that match a name and a port. No I/O.

A leading `*.` stands for one or more labels, and any other `*` stays within its label.

A set of entries is an integer with a bit for each. A lookup intersects the sets that accept the port, the number of
labels, and each label. It visits no single entries, and no more labels than the longest entry has. So neither the
list's shape nor a client's name can make it slow.
"""

from __future__ import annotations

from bisect import bisect_right
from collections import defaultdict
from itertools import accumulate
from operator import or_
from typing import TYPE_CHECKING, NamedTuple

from _evernat_core.egress import WEB_PORTS, fixed_suffix

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Mapping, Sequence

    from _evernat_core.egress import Service

PORT_BITS = 16
FEW_ENTRIES = 16  # a prefix with more gets a plain set, which is faster


class _Prefix(NamedTuple):
    """A prefix, with the entries that require it or a shorter one: `plain | bits << shift`.

    parent: the longest other prefix that `text` starts with.
    bits, shift: its own entries if they are few. As a plain set, a single one would take up to 1,250 bytes.
    """

    text: str
    parent: _Prefix | None
    plain: int
    bits: int = 0
    shift: int = 0

    def entries(self) -> int:
        return self.plain | self.bits << self.shift if self.bits else self.plain


class _Prefixes:
    """Entries that each require a text to start with a prefix.

    numbers: the entries for each prefix, in ascending order.
    unconditional: a set of further entries, which accept any text.
    """

    def __init__(self, numbers: Mapping[str, Sequence[int]], unconditional: int = 0) -> None:
        self._texts = sorted({"", *numbers})
        self._prefixes = [_Prefix("", None, unconditional | _set_of(numbers.get("", ())))]
        totals: dict[str, int] = {}  # so that a prefix's children share one set
        for text in self._texts[1:]:
            parent = _longest(self._prefixes[-1], text)
            if parent.text not in totals:
                totals[parent.text] = parent.entries()
            own = numbers[text]
            if len(own) > FEW_ENTRIES:
                prefix = _Prefix(text, parent, totals[parent.text] | _set_of(own))
            else:
                prefix = _Prefix(text, parent, totals[parent.text], _set_of(each - own[0] for each in own), own[0])
            self._prefixes.append(prefix)

    def accepting(self, text: str) -> int:
        return _longest(self._prefixes[bisect_right(self._texts, text) - 1], text).entries()


def _longest(prefix: _Prefix, text: str) -> _Prefix:
    """Return the longest prefix of a text, given the prefix that precedes the text in sorted order."""
    while prefix.parent and not text.startswith(prefix.text):
        prefix = prefix.parent
    return prefix


class _Position:
    """What the entries require of one label of a name.

    labels: the label of each entry that has one here. The set `shorter` has the other entries.
    """

    def __init__(self, labels: Iterable[tuple[int, str]], shorter: int) -> None:
        starts, ends, lengths = defaultdict(list), defaultdict(list), defaultdict(list)
        for number, label in labels:
            start, star, end = label.partition("*")
            starts[start if star else f"{label}."].append(number)
            ends[end[::-1]].append(number)
            lengths[len(start + end) if start and end else 0].append(number)  # `ab*ba` does not match `aba`
        self._starts = _Prefixes(starts, shorter)
        self._ends = _Prefixes(ends, shorter) if any(ends) else None
        by_length = (_set_of(lengths[each]) | shorter for each in range(max(lengths) + 1))
        self._fitting = [*accumulate(by_length, or_)][:-1]  # by a label's length; a longer one fits all entries

    def accepting(self, label: str) -> int:
        found = self._starts.accepting(f"{label}.")
        if self._ends:
            found &= self._ends.accepting(label[::-1])
        if len(label) < len(self._fitting):
            found &= self._fitting[len(label)]
        return found


class NameIndex:
    """Name entries: exact ones first, then those with more labels after their last wildcard, then as they are given."""

    def __init__(self, entries: Iterable[tuple[str, Service]]) -> None:
        self._entries = sorted(entries, key=lambda entry: ("*" in entry[0], -len(fixed_suffix(entry[0]))))
        self._ports = _by_port(service for _pattern, service in self._entries)
        self._unverified = _set_of(number for number, entry in enumerate(self._entries) if not entry[1].is_verified)
        self._positions: list[_Position] = []  # from the last label to the first
        self._by_count = [0]  # by a name's number of labels; the last set is also for more
        rests = {number: pattern for number, (pattern, _service) in enumerate(self._entries)}
        is_open = _set_of(number for number, pattern in rests.items() if pattern.startswith("*."))
        shorter = 0
        while rests:
            labels = ((number, rest.rpartition(".")[2]) for number, rest in rests.items())
            self._positions.append(_Position(labels, shorter))
            complete = _set_of(number for number, rest in rests.items() if "." not in rest)
            self._by_count.append(complete | shorter & is_open)
            shorter |= complete
            rests = {number: rest.rpartition(".")[0] for number, rest in rests.items() if "." in rest}
        self._by_count.append(is_open)

    def matching(self, name: str, port: int) -> Iterator[tuple[str, Service]]:
        """Yield the pattern and the service of each entry that matches."""
        found = self._matches(name, port)
        while found:
            yield self._entries[_first(found)]
            found &= found - 1

    def deciding(self, name: str, port: int) -> Service | None:
        """Return the service of the first match with verify=none, or else of the last match."""
        found = self._matches(name, port)
        if unverified := found & self._unverified:
            return self._entries[_first(unverified)][1]
        return self._entries[found.bit_length() - 1][1] if found else None

    def _matches(self, name: str, port: int) -> int:
        labels = name.rsplit(".", len(self._positions))
        found = self._by_count[len(labels)]
        for position, label in zip(self._positions, reversed(labels)):
            if not found:
                return 0
            found &= position.accepting(label)
        return found and found & self._ports.accepting(_binary(port))


def _by_port(services: Iterable[Service]) -> _Prefixes:
    """Index entries by the leading bits of their ports."""
    prefixes: dict[Service, list[str]] = {}
    numbers = defaultdict(list)
    for number, service in enumerate(services):
        if service not in prefixes:
            prefixes[service] = [*_port_prefixes(*service.ports)] if service.ports else [*map(_binary, WEB_PORTS)]
        for prefix in prefixes[service]:
            numbers[prefix].append(number)
    return _Prefixes(numbers)


def _port_prefixes(low: int, high: int) -> Iterator[str]:
    """Split a range of ports into aligned blocks, like a range of addresses into CIDRs."""
    while low <= high:
        free_bits = min(_first(low | 1 << PORT_BITS), (high - low + 1).bit_length() - 1)
        yield _binary(low)[: PORT_BITS - free_bits]
        low += 1 << free_bits


def _binary(port: int) -> str:
    return f"{port:016b}"


def _set_of(numbers: Iterable[int]) -> int:
    return sum(1 << each for each in numbers)


def _first(entries: int) -> int:
    """Return the lowest number in a set."""
    return (entries & -entries).bit_length() - 1
