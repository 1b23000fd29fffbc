# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The program that runs on the NAT instances. See agent/README.md for its layers."""

__version__ = "0.9.0"  # must match galaxy.yml
