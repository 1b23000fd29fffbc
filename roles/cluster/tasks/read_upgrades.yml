# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# List the pending upgrades, restarts and reboot of a node. Imported by look_for_upgrades.yml and upgrade.yml; vars/main.yml parses the output.
# __cluster_command is the evernat CLI.
- name: Check for upgrades
  ansible.builtin.shell: |
    set -o pipefail
    export LC_ALL=C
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
