# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""End-to-end tests that deploy their own cluster with the playbooks: other topologies, features and migrations."""
