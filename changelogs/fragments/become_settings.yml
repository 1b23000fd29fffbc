# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - The playbook ``trial``, and ``site`` while a host leaves, become root by ``sudo`` also if ``ansible.cfg`` names another user or method.
