# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Entry point look_for_upgrades: find out whether a node needs package upgrades, service restarts or a reboot.
# The playbook upgrade runs it, and vars/main.yml parses the output. It changes nothing but apt's package lists.
- name: Read the settings
  evernat.aws.role_settings:
    role: cluster
  register: __cluster_wanted  # the validated cluster_* variables

# The script refreshes package lists that are over an hour old, and retries while apt is locked. __cluster_command is the evernat CLI.
- name: Check for upgrades
  ansible.builtin.shell: |
    set -o pipefail
    export LC_ALL=C
    lists=/var/lib/apt/lists
    is_old() { [ -z "$(find $lists /var/lib/apt/periodic/update-success-stamp -maxdepth 0 -mmin -60 2>/dev/null)" ]; }
    for try in {{ '' if ansible_check_mode else range(30) | join(' ') }}; do
        is_old || break
        output=$(apt-get --quiet --option APT::Update::Error-Mode=any update 2>&1) && touch $lists && break
        grep -q 'get lock' <<<"$output" && [ "$try" -lt 29 ] || { echo "$output" >&2; exit 1; }
        sleep 10
    done
    plan=$(apt-get --simulate dist-upgrade) || exit
    grep -q '^0 upgraded, 0 newly installed, 0 to remove' <<<"$plan" || echo has packages to upgrade

    # Restarts that an earlier upgrade deferred because this node was active.
    {{ __cluster_command }} policy waiting | sed 's/^/restart /'

    # Earlier releases of the agents lack this subcommand and print nothing.
    [ -z "$({{ __cluster_command }} updates boot)" ] || echo needs a reboot
  args:
    executable: /bin/bash
  register: __cluster_upgrades
  changed_when: false
  check_mode: false
