# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Generate values for the roles' settings, and follow each value to the programs that read it."""
