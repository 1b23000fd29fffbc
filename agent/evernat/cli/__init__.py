# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The subcommands of `evernat`, which operators and systemd units run on a NAT instance."""
