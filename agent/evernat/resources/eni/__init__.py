# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The OCF agent `eni`, which moves a floating network interface (ENI) between nodes in one Availability Zone."""
