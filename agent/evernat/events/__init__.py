# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report cluster events, such as a failover or a lost node, to the journal, a webhook and an SNS topic.

`alert` receives the events from Pacemaker, `spool` queues them on disk, and `delivery` sends them.
`failures` records what went wrong, and `diagnosis` reports it. `private_address` protects a webhook's secret.
"""
