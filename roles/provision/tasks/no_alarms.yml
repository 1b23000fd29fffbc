# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Included by alarms.yml if there is nothing to do. A condition there would print a skipped task in every run.
[]
