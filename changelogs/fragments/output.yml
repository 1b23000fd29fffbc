# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - An unchanged ``site`` prints little more than half as many lines, and no skipped task.
bugfixes:
  - The progress of AWS calls goes to standard error, so the output of a JSON callback is valid JSON.
  - >-
    The nodes' files no longer contain the control node's ``ansible_managed``. If it had a date or a name, each colleague's run restarted services and
    replaced the images. If you have set your own text, that happens once more.
  - >-
    With ansible-core 2.18, the role ``router`` no longer fails without an egress filter, the filter's policy is valid JSON, and ``jinja2_native`` changes
    none of the nodes' files.
  - "``switchover`` checks the images for automatic replacement once, after the switchover, instead of twice."
