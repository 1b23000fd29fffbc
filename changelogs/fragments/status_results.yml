# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - "``evernat status --json`` has ``false`` as ``barred`` on a host that is not barred. It had ``0``, which jq takes as true."
  - "``evernat status`` tells the error of ``cibadmin`` if only that command fails. It gave ``OK`` as the reason before."
