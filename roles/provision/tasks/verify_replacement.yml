# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Warn about NAT instances that would not come back as they are. Used by playbooks/verify.yml, after it has read the nodes' disk revisions.
- name: Verify automatic replacement
  evernat.aws.nat_replacement:
    verify_only: true
