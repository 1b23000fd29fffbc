# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""End-to-end tests on running clusters. They need root, to boot the instances."""
