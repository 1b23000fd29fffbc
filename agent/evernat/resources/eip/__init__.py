# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The OCF agent eip: start, stop and monitor of an Elastic IP and its clients' routes on one host."""
