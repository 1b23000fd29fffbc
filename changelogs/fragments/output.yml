# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    The nodes' files no longer contain the control node's ``ansible_managed``. If it had a date or a name, each colleague's run restarted services and
    replaced the images. If you have set your own text, that happens once more.
