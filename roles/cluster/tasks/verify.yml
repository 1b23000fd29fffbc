# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Entry point verify: check a node's cluster status, data path, IAM permissions and egress IP without changing anything.
# The playbooks verify and configure run it. __cluster_questions in vars/main.yml defines the checks.
- name: Verify this node
  evernat.aws.nat_host_verify:
    questions: __cluster_questions
  register: __cluster_status
