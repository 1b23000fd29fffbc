# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - "``evernat measure`` attaches the interface again if you interrupt it during a detach. The clients had no NAT for up to two minutes before."
