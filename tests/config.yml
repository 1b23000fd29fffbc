# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Configuration for ansible-test. Debian 12 has the oldest Python of the tested systems.
modules:
  python_requires: ">=3.11"
