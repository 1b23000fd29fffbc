# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Install the timer that recovers from failed actions, and the check of cloud-init. Install or remove the optional timers of the maintenance window and
# Session Manager. Imported by setup.yml.
# These units work in the background, so their failure cannot fail a deployment. The SSM Agent stays installed if the setting is turned off.
- name: Set up the timers and the check of cloud-init
  evernat.aws.host_state:
    files:
      - path: /etc/systemd/system/evernat-recovery.service
        content: "{{ lookup('ansible.builtin.template', 'recovery.service.j2') }}"
      - path: /etc/systemd/system/evernat-recovery.timer
        content: "{{ lookup('ansible.builtin.template', 'recovery.timer.j2') }}"
      # Read by agent/evernat/state/patching.py.
      - path: /etc/evernat/patching.json
        content: "{{ __cluster_patching | to_json }}\n"
        state: "{{ 'file' if __cluster_has_window else 'absent' }}"
      # The name sorts after the numbered files, which allow the origins.
      - path: /etc/apt/apt.conf.d/zz-evernat-window
        content: "{{ lookup('ansible.builtin.template', 'apt-window.conf.j2') }}"
        state: "{{ 'file' if __cluster_has_window else 'absent' }}"
      # Version 0.6.0 installed two scripts there. A run that is waiting for this deployment continues with the new agent.
      - path: /usr/local/lib/evernat-patch
        state: absent
        then: systemctl try-restart evernat-patch.service
      - path: /etc/systemd/system/evernat-patch.service
        content: "{{ lookup('ansible.builtin.template', 'patch.service.j2') }}"
        state: "{{ 'file' if __cluster_has_window else 'absent' }}"
      - path: /etc/systemd/system/evernat-patch.timer
        content: "{{ lookup('ansible.builtin.template', 'patch.timer.j2') }}"
        state: "{{ 'file' if __cluster_has_window else 'absent' }}"
      - path: /etc/systemd/system/evernat-session-manager.service
        content: "{{ lookup('ansible.builtin.template', 'session-manager.service.j2') }}"
        state: "{{ 'file' if __cluster_wanted.session_manager else 'absent' }}"
      - path: /etc/systemd/system/evernat-session-manager.timer
        content: "{{ lookup('ansible.builtin.template', 'session-manager.timer.j2') }}"
        state: "{{ 'file' if __cluster_wanted.session_manager else 'absent' }}"
      - path: /etc/systemd/system/evernat-cloud-init.service
        content: "{{ lookup('ansible.builtin.template', 'cloud-init.service.j2') }}"
      - path: /etc/systemd/system/evernat-cloud-init.path
        content: "{{ lookup('ansible.builtin.template', 'cloud-init.path.j2') }}"
      # A later window would restore the last result from Pacemaker's copy. If Pacemaker does not run, there is no copy.
      - path: /var/lib/evernat/patching.json
        state: absent
        then: sh -c 'timeout 30 attrd_updater --name evernat-patching --private --delete || true'
        when: "{{ not __cluster_has_window }}"
    services:
      - name: evernat-recovery.timer
        restart_for: [/etc/systemd/system/evernat-recovery.timer]
      - name: evernat-cloud-init.path
      - name: evernat-patch.timer
        started: "{{ __cluster_has_window }}"
        if_exists: "{{ '/' if __cluster_has_window else '/etc/systemd/system/evernat-patch.timer' }}"
      - name: evernat-session-manager.timer
        started: "{{ __cluster_wanted.session_manager }}"
        if_exists: "{{ '/' if __cluster_wanted.session_manager else '/etc/systemd/system/evernat-session-manager.timer' }}"
  vars:
    __cluster_has_window: "{{ __cluster_wanted.maintenance_window | trim != '' }}"
    # One expression, or the number's type would depend on the version of ansible-core and on jinja2_native.
    __cluster_patching: >-
      {{ {'window': __cluster_wanted.maintenance_window | trim, 'boot': __cluster_wanted.boot, 'boot_timeout': __cluster_wanted.boot_timeout} }}
