# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A VPC built from network namespaces (fabric), and a client that measures connectivity with real packets (traffic)."""
