# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface to Pacemaker: the OCF protocol, command wrappers, cluster state parsers and a fence agent."""
