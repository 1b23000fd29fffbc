# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What an instance does of itself as it boots and ends: its interface, and its Auto Scaling group."""
