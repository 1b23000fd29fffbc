# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Configure and start Corosync and Pacemaker
  evernat.aws.host_state:
    packages: "{{ __cluster_packages }}"
    files:
      # Its own restart when it dies, and that the kernel, short of memory, kills the agents and the cluster last. From the next start on.
      # With fencing, also a bound for the end of a host.
      - path: /etc/systemd/system/corosync.service.d/evernat.conf
        content: "{{ lookup('ansible.builtin.template', 'corosync.service.conf.j2') }}"
      - path: /etc/systemd/system/pacemaker.service.d/evernat.conf
        content: "{{ lookup('ansible.builtin.template', 'pacemaker.service.conf.j2') }}"
      # Each start of Corosync brings it along, and it ends by itself.
      - path: /etc/systemd/system/evernat-alone.service
        content: "{{ lookup('ansible.builtin.template', 'alone.service.j2') }}"
        state: "{{ 'file' if __cluster_may_serve_alone else 'absent' }}"
      # A new instance has its first interface alone.
      - path: "{{ __cluster_attach_unit }}"
        content: "{{ lookup('ansible.builtin.template', 'attach.service.j2') }}"
        state: "{{ 'file' if __cluster_attaches else 'absent' }}"
      # By it, a host also knows that it is replaced if it is lost.
      - path: "{{ __cluster_group_unit }}"
        content: "{{ lookup('ansible.builtin.template', 'group.service.j2') }}"
        state: "{{ 'file' if __cluster_wanted.hosts_replaced | bool else 'absent' }}"
      - path: "{{ __cluster_handover_unit }}"
        content: "{{ lookup('ansible.builtin.template', 'handover.service.j2') }}"
        state: "{{ 'file' if __cluster_hands_over else 'absent' }}"
      # Debian's images upgrade themselves each morning, both hosts within an hour. Nobody has asked for a move then.
      - path: /etc/systemd/system/apt-daily-upgrade.service.d/evernat.conf
        content: "{{ lookup('ansible.builtin.template', 'apt-daily-upgrade.service.conf.j2') }}"
      # Others upgrade both hosts at once, too: a company's patch run. What the user has there stays.
      - path: /usr/sbin/policy-rc.d
        content: "{{ lookup('ansible.builtin.template', 'policy-rc.d.j2') }}"
        mode: "0755"
        when: "{{ 'has its own policy-rc.d' not in __cluster_ours.stdout_lines }}"
      # Ubuntu's images have needrestart. Debian's don't, but the user may install it.
      - path: /etc/needrestart/conf.d/evernat.conf
        content: "{{ lookup('ansible.builtin.template', 'needrestart.conf.j2') }}"
      # For `evernat status`: where to log in. Hosts that are replaced tell themselves which instance they are.
      - path: /etc/evernat/hosts.json
        content: "{{ cluster_nodes | map('combine', {'instance_id': ''} if __cluster_wanted.hosts_replaced | bool else {}) | to_json }}"
      - path: /usr/share/bash-completion/completions/evernat
        content: "{{ lookup('ansible.builtin.file', role_path ~ '/files/share/evernat.bash-completion') }}\n"
        if_exists: /usr/share/bash-completion/completions
      # For `evernat status`.
      - path: /etc/evernat/elastic_ip
        content: "{{ cluster_egress_ip }}\n"
        when: "{{ cluster_egress_ip != '' }}"
      # For the agents and `evernat` (managed.py). No file means site.
      - path: /etc/evernat/managed_by
        content: "{{ __cluster_wanted.managed_by }}\n"
        state: "{{ 'absent' if __cluster_wanted.managed_by == 'site' else 'file' }}"
      # The first election would wait 20 s by Pacemaker's own settings. Those of a cluster that runs replace these.
      - path: /var/lib/pacemaker/cib/cib.xml
        content: "{{ lookup('ansible.builtin.template', 'first_cib.xml.j2') }}"
        owner: hacluster
        group: haclient
        mode: "0600"
        when: "{{ __cluster_is_new }}"
      - path: /etc/corosync/authkey
        secret: "{{ '' if __cluster_has_key else __cluster_key }}"
        mode: "0400"
        when: "{{ not __cluster_has_key }}"
      # The last one: by it the next run knows that this host has a cluster of the pair's.
      - path: /etc/corosync/corosync.conf
        content: "{{ lookup('ansible.builtin.template', 'corosync.conf.j2') }}"
        validate: sh -c '! test -e /etc/corosync/authkey || exec corosync -t -c "$0"' %s  # it reads the key, too
    services:
      - name: evernat-attach.service
        started: "{{ __cluster_attaches }}"
        if_exists: "{{ '/' if __cluster_attaches else __cluster_attach_unit }}"
      - name: evernat-group.service
        started: "{{ __cluster_wanted.hosts_replaced | bool }}"
        if_exists: "{{ '/' if __cluster_wanted.hosts_replaced | bool else __cluster_group_unit }}"
      - name: evernat-handover.service
        started: "{{ __cluster_hands_over }}"
        if_exists: "{{ '/' if __cluster_hands_over else __cluster_handover_unit }}"
      - {name: corosync.service, when: "{{ not __cluster_was_started }}"}
      - {name: pacemaker.service, when: "{{ not __cluster_was_started }}"}
  register: __cluster_state
