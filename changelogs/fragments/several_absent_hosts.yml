# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - If two hosts are to leave in one run, ``site`` says that they must leave one by one. It told you to remove the pair's tag from them before.
  - "``site`` no longer refuses two lost hosts that you make absent in one run."
  - A host that serves can leave while ``provision_admin_cidrs`` is empty. The first run of ``site`` failed before, and asked for that variable.
  - "``site`` no longer asks for ``provision_admin_cidrs`` when it follows another playbook of the collection in one command."
