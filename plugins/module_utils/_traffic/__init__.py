# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Measure NAT downtime: client.py sends traffic to server.py, and record.py analyzes the client's log.

excerpts.py serves that log to the NAT instances.

Used by the `trial` playbook on AWS and by the lab in network namespaces. Standard library only.
PRIVATE to the collection.
"""
