# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Check that this node forwards a simulated client packet to the internet. Imported by end_change.yml, before the client routes change.
- name: Check that clients will reach the internet
  evernat.aws.nat_host_verify:
    # The name of the variable in vars/main.yml that defines the checks.
    questions: __cluster_forwarding_check
  register: __cluster_forwarding  # for the provision role
