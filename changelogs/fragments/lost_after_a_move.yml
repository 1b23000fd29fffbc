# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    With a host per zone, the old host takes a service back at once if the new host fails in the last seconds of a planned move. The clients had
    no NAT for 40 s before.
