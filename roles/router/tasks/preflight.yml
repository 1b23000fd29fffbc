# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Validate the router_* variables and register their typed values as __router_wanted. Imported by main.yml.
- name: Check the router's settings
  evernat.aws.role_settings:
    role: router
  register: __router_wanted
