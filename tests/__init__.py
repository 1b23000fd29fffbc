# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The tests. Each directory is named for what its tests need; CONTRIBUTING.md lists them."""
