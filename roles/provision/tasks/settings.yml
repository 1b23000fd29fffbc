# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Convert the provision_* variables to their declared types, and register them as __provision_wanted. Used by the role trial.
- name: Read the settings
  evernat.aws.role_settings:
    role: provision
    command: trial
  register: __provision_wanted
