# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A minimal AWS client: signed Query API calls, instance metadata, and HTTP with strict timeouts."""
