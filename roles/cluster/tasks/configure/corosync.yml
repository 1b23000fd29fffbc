# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Install Corosync and Pacemaker on a node, write their configuration and the related systemd units, and start them. Imported by setup.yml.
# __cluster_wanted holds the validated role variables; its `hosts_replaced` is true if Auto Scaling replaces failed instances.
# __cluster_initial_state is the node's current state, one finding per line, from read_state.yml. vars/main.yml defines the other __cluster_* names.
- name: Configure and start Corosync and Pacemaker
  evernat.aws.host_state:
    packages: "{{ __cluster_packages }}"
    files:
      # These drop-ins restart Corosync after a crash and make the OOM killer choose the cluster and its agents last.
      # With fencing, they also limit the shutdown time. They take effect at the next start.
      - path: /etc/systemd/system/corosync.service.d/evernat.conf
        content: "{{ lookup('ansible.builtin.template', 'corosync.service.conf.j2') }}"
      - path: /etc/systemd/system/pacemaker.service.d/evernat.conf
        content: "{{ lookup('ansible.builtin.template', 'pacemaker.service.conf.j2') }}"
      # Lets a node that boots without its peer become active. Starts with Corosync and exits by itself.
      - path: /etc/systemd/system/evernat-alone.service
        content: "{{ lookup('ansible.builtin.template', 'alone.service.j2') }}"
        state: "{{ 'file' if __cluster_may_serve_alone else 'absent' }}"
      # Attaches the ENI for client traffic at boot, because a replacement instance starts with only its primary ENI.
      - path: "{{ __cluster_attach_unit }}"
        content: "{{ lookup('ansible.builtin.template', 'attach.service.j2') }}"
        state: "{{ 'file' if __cluster_attaches else 'absent' }}"
      # Keeps Auto Scaling from replacing an instance that an operator has stopped.
      # The evernat programs also check for this file to detect that automatic replacement is enabled.
      - path: "{{ __cluster_group_unit }}"
        content: "{{ lookup('ansible.builtin.template', 'group.service.j2') }}"
        state: "{{ 'file' if __cluster_wanted.hosts_replaced | bool else 'absent' }}"
      # Elastic IP failover: switches client traffic over to the standby at shutdown.
      - path: "{{ __cluster_handover_unit }}"
        content: "{{ lookup('ansible.builtin.template', 'handover.service.j2') }}"
        state: "{{ 'file' if __cluster_hands_over else 'absent' }}"
      # Debian's images run unattended upgrades each morning, on both nodes within an hour. That must not cause a failover.
      - path: /etc/systemd/system/apt-daily-upgrade.service.d/evernat.conf
        content: "{{ lookup('ansible.builtin.template', 'apt-daily-upgrade.service.conf.j2') }}"
      # Patch management tools may also upgrade both nodes at once, so defer service restarts. A user's own policy-rc.d is kept.
      - path: /usr/sbin/policy-rc.d
        content: "{{ lookup('ansible.builtin.template', 'policy-rc.d.j2') }}"
        mode: "0755"
        when: "{{ 'has its own policy-rc.d' not in __cluster_initial_state.stdout_lines }}"
      # Ubuntu's images have needrestart. Debian's don't, but the user may install it.
      - path: /etc/needrestart/conf.d/evernat.conf
        content: "{{ lookup('ansible.builtin.template', 'needrestart.conf.j2') }}"
      # `evernat status` reads this list of nodes to show you where to log in. With automatic replacement, each node publishes its own instance ID.
      - path: /etc/evernat/hosts.json
        content: "{{ __cluster_wanted.nodes | map('combine', {'instance_id': ''} if __cluster_wanted.hosts_replaced | bool else {}) | to_json }}"
      - path: /usr/share/bash-completion/completions/evernat
        content: "{{ lookup('ansible.builtin.file', role_path ~ '/files/share/evernat.bash-completion') | regex_replace('\\r') }}\n"
        if_exists: /usr/share/bash-completion/completions
      # For `evernat status`.
      - path: /etc/evernat/elastic_ip
        content: "{{ __cluster_wanted.egress_ip }}\n"
        when: "{{ __cluster_wanted.egress_ip != '' }}"
      # Read by agent/evernat/state/managed.py. A missing file means that the playbook site manages the cluster.
      - path: /etc/evernat/managed_by
        content: "{{ __cluster_wanted.managed_by }}\n"
        state: "{{ 'absent' if __cluster_wanted.managed_by == 'site' else 'file' }}"
      # Read by agent/evernat/state/subnets.py.
      - path: /etc/evernat/auto_client_tables
        content: "{{ __cluster_wanted.auto_client_tables | sort | join(' ') }}\n"
        state: "{{ 'file' if __cluster_wanted.auto_client_tables else 'absent' }}"
      # Read by agent/evernat/state/nat64.py.
      - path: /etc/evernat/nat64-interfaces
        content: "{{ __cluster_plan.interface_ids | join(' ') }}\n"
        state: "{{ 'file' if __cluster_wanted.nat64 else 'absent' }}"
      # With Pacemaker's defaults, the first election would wait 20 s. The CIB of a running cluster replaces this one.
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
      # Written last, because the next run takes this file as proof that the node is configured for this cluster.
      - path: /etc/corosync/corosync.conf
        content: "{{ lookup('ansible.builtin.template', 'corosync.conf.j2') }}"
        validate: sh -c '! test -e /etc/corosync/authkey || exec corosync -t -c "$0"' %s  # corosync -t also reads the key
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
      # The router role's egress daemon runs from the node library, which this role may have replaced.
      - name: evernat-egress.service
        restart_for: ["{{ __cluster_ocf }}/lib/evernat-current"]
        if_exists: /etc/evernat/egress.rules
      - {name: corosync.service, when: "{{ not __cluster_was_started }}"}
      - {name: pacemaker.service, when: "{{ not __cluster_was_started }}"}
  register: __cluster_state
