# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Send a cluster's clients through NAT gateways. The playbooks bypass, finish_bypass and to_nat_gateways set __provision_operation.
# The nat_gateway_move action reads the other variables itself.
- name: Change the NAT gateways and routes
  evernat.aws.nat_gateway_move:
    operation: "{{ __provision_operation }}"
  register: __provision_moved

- name: Go around the egress filter or a firewall
  when: __provision_moved.question is defined
  block:
    # Without a terminal, the answer is empty.
    - name: Ask for confirmation
      ansible.builtin.pause:
        prompt: "{{ __provision_moved.question }}"
      register: __provision_answer

    - name: Stop without confirmation
      ansible.builtin.fail:
        msg: "{{ __provision_moved.refusal }}"
      when: __provision_answer.user_input | default('') | trim | lower not in ['y', 'yes']

    - name: Change the NAT gateways and routes after the confirmation
      evernat.aws.nat_gateway_move:
        operation: "{{ __provision_operation }}"
        unfiltered: true
      register: __provision_moved_unfiltered

- name: Show the result
  ansible.builtin.debug:
    msg: "{{ __provision_moved.summary | default(__provision_moved_unfiltered.summary) }}"
