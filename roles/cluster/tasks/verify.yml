# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The role's entry point `verify`: check a node's cluster status, packet forwarding, IAM permissions and egress IP without changing anything.
# The playbooks `verify` and `configure` run it. `questions` names the variable in vars/main.yml that defines the checks.
- name: Verify this node
  evernat.aws.nat_host_verify:
    questions: __cluster_questions
  register: __cluster_status
