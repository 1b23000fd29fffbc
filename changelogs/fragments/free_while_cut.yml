# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - "While the network between the hosts is cut, a host takes an interface that nobody has up to 5 s sooner."
