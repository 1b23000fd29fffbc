# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Rolling upgrade of the nodes' Debian packages: upgrade the standby, switch the traffic over to it, then upgrade the other node.
# Usage:  ansible-playbook evernat.aws.upgrade -e @pair.yml
# Nodes that are up to date are skipped. If the active node is up to date, no switchover happens.
# On any error, the playbook stops and leaves a node active. Fix the error and run the same command again.
- name: Verify the cluster before starting
  ansible.builtin.import_playbook: verify.yml
  vars:
    __verify_replacement: false  # the last play updates the images

- name: Check for upgrades
  hosts: evernat_hosts
  strategy: ansible.builtin.linear
  timeout: 0
  connection: ssh
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Suspend the maintenance window
      ansible.builtin.import_role:
        name: evernat.aws.cluster
        tasks_from: hold_patching
        rolespec_validate: false

    - name: Check for upgrades
      ansible.builtin.import_role:
        name: evernat.aws.cluster
        tasks_from: look_for_upgrades
        public: true
        rolespec_validate: false

    # The cluster role derives __cluster_has_upgrades and __cluster_wants_boot (a reboot is needed) from the check above.
    - name: Report pending upgrades
      ansible.builtin.debug:
        msg: >-
          {{ inventory_hostname }} {{ ['has packages to upgrade' if __cluster_has_upgrades else '', 'needs a reboot' if __cluster_wants_boot else '']
          | select | join(' and ') or 'has nothing to upgrade' }}{{ ' (check mode does not refresh the package lists)' if ansible_check_mode else '' }}.

    - name: Group the nodes that need an upgrade
      ansible.builtin.group_by:
        key: evernat_upgrades
      changed_when: false
      when: __cluster_has_upgrades or __cluster_wants_boot

- name: Group the nodes into active and standby
  hosts: "{{ 'evernat_hosts' if 'evernat_upgrades' in groups else '!all' }}"
  strategy: ansible.builtin.linear
  timeout: 0
  connection: ssh
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Group the nodes into active and standby
      ansible.builtin.import_role:
        name: evernat.aws.cluster
        tasks_from: group_by_service
        rolespec_validate: false

# No other node is touched until these are complete. A standby goes first.
- name: Repair unfinished installations
  hosts: "{{ ['evernat_unfinished_standbys', 'evernat_unfinished_active'] | select('in', groups) | list or '!all' }}"
  serial: 1
  strategy: ansible.builtin.linear
  timeout: 0
  connection: ssh
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  gather_facts: false
  any_errors_fatal: true
  tasks: &upgrade
    - name: Drain this node
      ansible.builtin.import_role:
        name: evernat.aws.cluster
        tasks_from: move
        rolespec_validate: false
      vars:
        cluster_switchover_from: "{{ inventory_hostname }}"
      throttle: 1

    - name: Upgrade this node
      ansible.builtin.import_role:
        name: evernat.aws.cluster
        tasks_from: upgrade
        rolespec_validate: false

- name: Upgrade the standby
  hosts: "{{ 'evernat_standbys' if 'evernat_standbys' in groups else '!all' }}"
  strategy: ansible.builtin.linear
  timeout: 0
  connection: ssh
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  gather_facts: false
  any_errors_fatal: true
  tasks: *upgrade

- name: Upgrade the active node
  hosts: "{{ 'evernat_holders' if 'evernat_holders' in groups else '!all' }}"
  strategy: ansible.builtin.linear
  timeout: 0
  connection: ssh
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  gather_facts: false
  any_errors_fatal: true
  tasks: *upgrade

# With an odd number of nodes, the first node is upgraded last, after both of its neighbors.
- name: Upgrade the remaining node
  hosts: "{{ 'evernat_remaining' if 'evernat_remaining' in groups else '!all' }}"
  strategy: ansible.builtin.linear
  timeout: 0
  connection: ssh
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  gather_facts: false
  any_errors_fatal: true
  tasks: *upgrade

- name: Fail back to the preferred nodes
  hosts: "{{ 'evernat_hosts' if 'evernat_upgrades' in groups else '!all' }}"
  strategy: ansible.builtin.linear
  timeout: 0
  connection: ssh
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Fail back each egress IP
      ansible.builtin.import_role:
        name: evernat.aws.cluster
        tasks_from: switchover
        rolespec_validate: false
      when: __cluster_wanted.services | length > 0  # from look_for_upgrades

- name: Verify the cluster afterwards
  ansible.builtin.import_playbook: verify.yml
  vars:
    __verify_replacement: false
    __verify_is_needed: "{{ 'evernat_upgrades' in groups }}"

- name: Update the images for automatic replacement
  ansible.builtin.import_playbook: replacement.yml

- name: Finish the upgrade
  hosts: evernat_hosts
  strategy: ansible.builtin.linear
  timeout: 0
  connection: ssh
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  gather_facts: false
  tasks:
    - name: Resume the maintenance window
      ansible.builtin.import_role:
        name: evernat.aws.cluster
        tasks_from: release_patching
        rolespec_validate: false

    - name: Check that no update is left
      ansible.builtin.assert:
        that: __cluster_upgrades.shortfall == ''
        fail_msg: "{{ inventory_hostname }} {{ __cluster_upgrades.shortfall }}. All other updates are installed."
        quiet: true
