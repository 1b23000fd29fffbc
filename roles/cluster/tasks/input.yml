# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Entry point input: an alias of check_settings, kept for existing playbooks.
- name: Check the settings
  ansible.builtin.import_tasks: check_settings.yml
