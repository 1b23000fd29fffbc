# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - "The playbooks tell each planned move by itself on hosts without ``evernat move``. Before, a failed move hid the result of the next one."
