# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fakes and sample input for the unit tests of the Ansible plugins."""
