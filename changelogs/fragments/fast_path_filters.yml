# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - "With a host per zone, the fast path loses no packet when ``site`` adds or removes a host. Some left with a wrong address before."
