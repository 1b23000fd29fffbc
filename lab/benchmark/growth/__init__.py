# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The benchmark `growth`. `command` lists its cases, and each case is a module with a function `measure`."""
