# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Install the evernat Python package on a node, with the wrapper scripts that Pacemaker runs as its agents. Imported by setup.yml.
# files/install.py switches versions atomically. Nothing is uploaded if the node already has this version.
# From vars/main.yml: __cluster_packed is a JSON map of paths to file contents, and __cluster_library the directory for this version.
- name: Install the agents
  evernat.aws.nat_agents:
    library: "{{ __cluster_library }}"
    packed: "{{ __cluster_packed | string }}"
    program: "{{ lookup('ansible.builtin.file', role_path ~ '/files/install.py') }}"
