# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Example settings for a multi-AZ cluster: one NAT instance per Availability Zone.
# Copy this file to pair.yml, edit it, and run:  ansible-playbook evernat.aws.site -e @pair.yml

provision_name: nat    # prefix of all resource names
provision_hosts:       # one instance per AZ, with its public subnet and its clients' route tables
  - {name: a, subnet_id: subnet-0123456789abcdef0, route_table_ids: [rtb-0123456789abcdef0]}
  - {name: b, subnet_id: subnet-0123456789abcdef1, route_table_ids: [rtb-0123456789abcdef1]}
  # - {name: c, subnet_id: subnet-0123456789abcdef2, route_table_ids: [rtb-0123456789abcdef2]}

# See pair.example.yml for other common settings.
