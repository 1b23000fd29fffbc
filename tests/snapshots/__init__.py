# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare what the product does with the expected files in this directory. `write` regenerates them."""
