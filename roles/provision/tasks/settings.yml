# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Validate the provision_* variables, convert them to their declared types and register them as __provision_wanted.
# Used by teardown.yml and the trial role.
- name: Read the settings
  evernat.aws.role_settings:
    role: provision
  register: __provision_wanted
