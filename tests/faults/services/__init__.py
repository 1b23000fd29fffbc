# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Extensions of the fault suite for per-zone clusters, where each node handles the clients in its own AZ."""
