# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - If a running instance has the interface of a new host, the host's log says so. It spoke of a lack of time before.
