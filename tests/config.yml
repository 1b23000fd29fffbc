# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Configuration for ansible-test. _evernat_core also runs on the NAT instances, whose oldest Python is 3.9.
modules:
  python_requires: ">=3.9"
