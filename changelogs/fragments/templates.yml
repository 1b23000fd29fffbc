# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - The nodes now get the validated value of each setting. A blank or null one gets its default, a trailing comment is removed, and ``0x10`` is 16.
    A blank ``cluster_monitor_interval`` removed the health check, and a blank ``cluster_start_timeout`` meant 20 s.
  - A blank or null ``router_fast_path`` is now the default, which turns the fast path off beside your own firewall rules. It acted as ``true``.
    To keep that behavior, set it to ``true``.
  - A blank ``cluster_check_interval``, or one with a comment, no longer withholds the IAM permissions for the drift check.
  - The role ``cluster`` no longer fails with "Argument list too long" for eight nodes with long names.
  - cloud-init's hotplug hook is now also removed on Debian 12, where it ran during each failover if the user data enabled it.
