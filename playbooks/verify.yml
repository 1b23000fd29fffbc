# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Looks at everything and changes nothing:  ansible-playbook evernat.aws.verify -e @pair.yml
# For a Terraform cluster:  terraform output -raw inventory > nat.yml; ansible-playbook -i nat.yml evernat.aws.verify
# verify_egress_url is asked from the interface which address the internet sees; any URL that answers with the caller's address does.
- name: Load the settings of a Terraform or configure cluster
  ansible.builtin.import_playbook: load_settings.yml

- name: Verify what AWS says
  # Several pairs are hosts of an inventory, in the group evernat_pairs. One pair needs none.
  hosts: "{{ groups.evernat_pairs | default(['localhost'], true) if __verify_is_needed | default(true) and 'evernat_preexisting' not in groups else '!all' }}"
  strategy: ansible.builtin.linear
  timeout: 0
  gather_facts: false
  vars:
    ansible_connection: local
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Verify what AWS says
      ansible.builtin.import_role:
        name: evernat.aws.provision
        tasks_from: verify
        rolespec_validate: false

- name: Verify the hosts
  hosts: "{{ 'evernat_hosts' if 'evernat_hosts' in groups and __verify_is_needed | default(true) else '!all' }}"
  strategy: ansible.builtin.linear
  timeout: 0
  connection: ssh
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  gather_facts: false
  any_errors_fatal: true  # trial, switchover and upgrade begin with this, and may not go on if a host can't be reached
  tasks:
    - name: Verify the hosts
      ansible.builtin.import_role:
        name: evernat.aws.cluster
        tasks_from: verify
        rolespec_validate: false
      vars:
        cluster_egress_url: "{{ verify_egress_url | default('https://checkip.amazonaws.com') }}"

    # Once for each pair, and only where both hosts have passed.
    - name: Say how the pair stands
      ansible.builtin.debug:
        msg: "{{ hostvars[item | first].__cluster_status.summary }}"
      loop: "{{ ansible_play_hosts | map('extract', hostvars, 'cluster_nodes') | map('map', attribute='name') | map('list') | unique }}"
      loop_control:
        label: "{{ item | join(' and ') }}"
      when: item | difference(ansible_play_hosts) | length == 0
      run_once: true
