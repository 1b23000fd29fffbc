# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - >-
    ``evernat status``, ``verify``, ``show_status.py`` and the alerts warn if ``cloud_init`` or the user data has failed on an instance (``cloud-init``).
    The warning blocks nothing, and stays until you clear it. After the upgrade, it can report a failure from an existing instance's first boot.
bugfixes:
  - A failed installation shows apt's own reason, with the unmet dependencies or dpkg's error, even if an unrelated apt source has failed too.
  - The subject of an SNS message has at most 99 characters, as SNS requires.
  - The playbooks no longer pass ``--local`` to ``cibadmin``, which Pacemaker 3.0 deprecates.
