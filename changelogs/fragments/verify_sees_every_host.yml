# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    The playbook ``verify`` fails if it cannot look at every host. It ended well before, without a look at any host, if a host's interface lacked
    a private address, an Elastic IP lacked its tag, or a further object had the pair's tag.
  - If several VPCs have the tags of ``provision_vpc_tags``, ``site`` no longer adds a sentence that names no VPC.
