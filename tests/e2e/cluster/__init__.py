# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Operate one shared cluster: single-AZ with Elastic IP failover, or with a floating ENI."""
