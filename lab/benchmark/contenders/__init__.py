# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The systems that the failover benchmark compares. Each module docstring gives the setup and its sources."""
