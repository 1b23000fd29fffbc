# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A QEMU VM that runs Debian's kernel. Ordinary lab hosts share this machine's kernel."""
