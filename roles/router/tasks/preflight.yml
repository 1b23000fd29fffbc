# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Validate the router_* variables and convert them to their documented types. It connects to no node.
# Later tasks read them from __router_wanted, without the prefix: router_client_cidrs becomes __router_wanted.client_cidrs.
- name: Check the router's settings
  evernat.aws.role_settings:
    role: router
  register: __router_wanted
