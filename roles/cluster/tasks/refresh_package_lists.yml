# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Refresh apt's package lists, and fail unless every source responds. Imported by look_for_upgrades.yml and upgrade.yml.
# The age of the lists proves nothing, because a partly failed update also changes it. Without Error-Mode, such an update exits with 0.
# The script retries while apt is locked.
- name: Refresh the package lists
  ansible.builtin.shell: |
    for try in $(seq 30); do
        output=$(LC_ALL=C apt-get --quiet --option APT::Update::Error-Mode=any update 2>&1) && exit 0
        case $output in *'get lock'*) sleep 10 ;; *) break ;; esac
    done
    echo "$output" >&2
    echo 'The package lists could not be refreshed, so upgrades may be missing. Fix the error above, and run the playbook again.' >&2
    exit 1
  changed_when: false
  when: not ansible_check_mode
