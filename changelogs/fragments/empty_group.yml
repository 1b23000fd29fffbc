# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - The playbooks take an inventory whose group ``evernat_pairs`` is empty. They called its name a mistake before.
