# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Build the user data of a new instance. No I/O. PRIVATE to the collection."""

from __future__ import annotations

from email import message_from_string
from email.message import Message
from email.mime.multipart import MIMEMultipart
from email.mime.text import MIMEText

from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources.user_data_check import is_mime

# For NAT64, the NAT ENI's security group is open to ::/0. cloud-init configures that ENI's IPv6 address at the first
# boot, minutes before the role `router` loads its firewall. A boot hook runs before sshd starts.
NO_SSH_OVER_IPV6 = """#cloud-boothook
#!/bin/sh
ip -6 rule add priority 1 iif lo ipproto tcp sport {port} prohibit protocol kernel 2>/dev/null || true
"""


def build(given: str, has_nat64: bool, ssh_port: int) -> str:
    """Return the user's text, with NAT64 as one part of a MIME archive."""
    if not has_nat64:
        return given
    archive = MIMEMultipart(boundary="evernat-part")
    archive.attach(MIMEText(NO_SSH_OVER_IPV6.format(port=int(ssh_port)), "cloud-boothook"))
    if given.strip():
        archive.attach(_as_part(given))
    return archive.as_string()


def _as_part(text: str) -> Message:
    """Keep the user's own archive. cloud-init recognizes any other text by its first line."""
    return message_from_string(text) if is_mime(text) else MIMEText(text, "plain", "utf-8")
