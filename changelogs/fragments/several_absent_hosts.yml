# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - If two hosts are to leave in one run, ``site`` says that they must leave one by one. It told you to remove the pair's tag from them before.
  - You can make two lost hosts absent in one run.
