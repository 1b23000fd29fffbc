# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The OCF agent `eip`, which moves an Elastic IP and its clients' routes between nodes."""
