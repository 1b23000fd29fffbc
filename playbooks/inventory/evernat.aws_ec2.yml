# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Example dynamic inventory of the running NAT instances, with one group per cluster:  ansible -i evernat.aws_ec2.yml evernat_nat -m ping
# Use it for your own playbooks and ad hoc commands. The collection's playbooks do not need it.
plugin: amazon.aws.aws_ec2
regions: [eu-west-1]
filters:
  tag-key: evernat:pair  # the value of this tag is the cluster's name
  instance-state-name: running
hostnames: [tag:Name]
keyed_groups:
  - key: (ec2_tags | default(tags))['evernat:pair']  # amazon.aws 11.2 and later name the variable ec2_tags
    prefix: evernat
compose:
  ansible_host: public_ip_address | default(private_ip_address, true)
  ansible_user: "'admin'"
