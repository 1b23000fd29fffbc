# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - >-
    check_plan.py - refuses a plan that moves clients or can disrupt a NAT if the AWS CLI is missing, as it does if the CLI fails.
    Install the AWS CLI, or pass ``--state-only``.
  - >-
    check_plan.py - refuses every change that can take a NAT's address, association or attachment, or stop its instance, while a
    route leads to it. This includes in-place updates, replacements, and new resources that take the address or the ENI. Move the
    routes first, or leave that change out of the step.
  - >-
    check_plan.py - refuses an association or attachment whose target the plan does not show, if that could be a NAT. Write the ID
    itself, apply its source first with ``-target``, or add a data source ``aws_eip`` for an address outside the state.
minor_changes:
  - check_plan.py - reads the route tables of all VPCs for a NAT instance, whose ENIs can be in several.
  - check_plan.py - accepts the removal of an ordinary server's Elastic IP with a warning if the AWS CLI fails.
