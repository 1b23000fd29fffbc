# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Example inventory for several single-AZ clusters ("pairs"), one per Availability Zone:  ansible-playbook -i pairs.yml evernat.aws.site
# Each host in the group evernat_pairs represents one cluster. Its inventory name is the prefix of the cluster's resource names.
evernat_pairs:
  hosts:
    nat-1a:
      provision_subnet_tags: {Name: public-1a}
      provision_route_table_tags: {Name: private-1a}
    nat-1b:
      provision_subnet_tags: {Name: public-1b}
      provision_route_table_tags: {Name: private-1b}
  vars:
    provision_vpc_tags: {Name: main}
    provision_failover: elastic_ip  # cannot be changed later

# Node variables (router_..., cluster_...) for all clusters. To set them for one cluster, use its group, such as evernat_nat_1a.
evernat_hosts:
  vars:
    cluster_token: 2000  # Corosync's token timeout, in milliseconds
