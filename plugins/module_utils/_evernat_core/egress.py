# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Definitions that the egress filter's firewall rules and its daemon share: names, marks and tags. No I/O.

A connection's conntrack mark holds a tag and a revision. The tag is a hash of the server name. The revision identifies
the allow list that last accepted the connection. conntrackd replicates the mark, so any node's kernel can check an open
connection against a changed list, without the daemon and without the name.

Nodes of different releases exchange these marks. Changing the layout or the hash would reset open connections.
"""

from __future__ import annotations

import re
import zlib

CHANNEL = 69  # the number of the NFQUEUE queue and of the NFLOG group
WEB_PORTS = (80, 443)  # the ports of a name that is listed without one

# The conntrack mark.
TAG_MASK, REVISION_MASK = 0x3FFFFF00, 0xC00000FF
TAG_STEP = 0x100
MONITOR_REVISION = 1
# Tags that no name has.
UNKNOWN = 0  # the first data passed unread, usually before the filter was enabled
PENDING = 0x100  # no verdict yet
REFUSED = 0x200
UNNAMED = 0x300  # only a network entry can allow it

# The packet mark, between the rules and the daemon. The lowest byte belongs to policy routing.
ROUTING_MASK, VERDICT_MASK = 0xFF, 0xC0000000
INSPECT = 0xC0000000
ALLOW = 0x40000000  # combined with the name's tag
REFUSE = 0x80000000  # another node might decide differently, for example because it saw the start of the connection
REFUSE_UNLISTED = REFUSE | TAG_STEP

MAX_NAME_CHARS = 253
_NAME = re.compile(r"(?:[a-z0-9_-]{1,63}\.)*(?![0-9]+\Z)[a-z0-9_-]{1,63}")
# The fields of a tag as (number of trailing labels hashed, shift, bits). All names under a wildcard share the leading
# fields, and so form one range of tags.
_FIELDS = ((2, 20, 10), (3, 15, 5), (4, 12, 3), (MAX_NAME_CHARS, 8, 4))
_FIRST_NAME_TAG = 1 << _FIELDS[0][1]


def is_name(text: str) -> bool:
    """Return whether the text is a lower-case ASCII host name. An IP address is not."""
    return len(text) <= MAX_NAME_CHARS and _NAME.fullmatch(text) is not None


def tag_of(name: str) -> int:
    """Return the tag of a host name."""
    labels = name.encode().split(b".")
    tag = 0
    for count, shift, bits in _FIELDS:
        tag |= (zlib.crc32(b".".join(labels[-count:])) >> shift) % (1 << bits) << shift
    return tag if tag >= _FIRST_NAME_TAG else tag | _FIRST_NAME_TAG


def tag_range(pattern: str) -> tuple[int, int]:
    """Return the lowest and highest tag of the names that match an exact or wildcard pattern."""
    tag = tag_of(pattern)
    if not pattern.startswith("*."):
        return tag, tag
    shifts = [shift for count, shift, _bits in _FIELDS if count <= pattern.count(".")]
    if not shifts:
        return _FIRST_NAME_TAG, TAG_MASK
    free = ((1 << shifts[-1]) - 1) & TAG_MASK
    return tag & ~free, tag | free


def revision_of(rules: str) -> int:
    """Return the revision for a description of enforced rules. It is neither 0 nor MONITOR_REVISION."""
    number = 2 + zlib.crc32(rules.encode()) % 1022
    return (number >> 8) << 30 | number & 0xFF
