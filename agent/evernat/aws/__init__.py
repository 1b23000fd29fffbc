# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""AWS: signed calls, the metadata service, and connections that end in time."""
