# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - >-
    site, configure, Terraform - keep a Pacemaker ban, such as one from ``crm_resource --ban`` or ``--move``, and fail while it
    leaves the cluster without a standby. If ``evernat status`` reports ``by-hand``, run the command that it prints before you upgrade.
