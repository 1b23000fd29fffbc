# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - The playbook ``trial`` no longer makes a NAT instance read the test client's whole record every second. A long trial could exhaust that instance's memory.
  - The playbooks ``bypass``, ``finish_bypass`` and ``to_nat_gateways`` no longer search all route tables for each client route, which took seconds in a large VPC.
