# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - The playbook ``trial`` no longer makes a NAT instance read the test client's whole record every second. A long trial could exhaust that instance's memory.
