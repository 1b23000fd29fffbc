# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test evernat.aws in a disposable VPC of an AWS account, and write a report. Start at `__main__.py`."""
