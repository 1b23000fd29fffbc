# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Show the steps, cost and expected downtime of the failover test ("trial"), and ask the user to confirm. Included by main.yml.
#
# __trial_wanted: the validated role variables. `pair` is the cluster's name, and `runs` is how often each fault is injected.
# __trial_places: the subnets in which test clients are launched.
# __trial_type: the instance type of the test clients and the server.
# __trial_homes: the nodes that normally carry traffic. Empty with a floating ENI.
- name: Show the test plan
  ansible.builtin.debug:
    msg:
      - >-
        The trial of {{ __trial_wanted.pair }} starts a client in {{ __trial_places | map(attribute='subnet_id') | join(', another in ') }}, and a server in
        the cluster's public subnet. It removes them at the end.
      - >-
        It takes about {{ __trial_minutes_all }} minutes. EC2 charges for {{ __trial_places | length + 1 }} {{ __trial_type }} and a public
        address during that time: a few cents.
      - >-
        Faults to inject into {{ 'the nodes in turn' if __trial_homes else 'the active node' }}:
        {{ __trial_faults | map('extract', __trial_fault_labels) | join(', ') }}, {{ __trial_runs_text }} each.
        Each time{{ ', except in planned moves,' if __trial_homes else '' }} ALL clients of {{ 'that node' if __trial_homes else 'the cluster' }} lose
        internet access for a few seconds. Their open connections should survive.
      - >-
        Then the trial times the EC2 calls. {{ __trial_homes | first ~ "'s clients" if __trial_homes else 'ALL clients' }} lose internet access briefly
        {{ 'once' if __trial_wanted.runs == 1 else __trial_runs_text }} more.
      - >-
        If you press Ctrl+C, the client and server keep running and incur charges, for up to {{ (__trial_minutes | int / 60) | round(0, 'ceil') | int }} hours.
        {{ 'Run trial again to remove them.' if __trial_is_terraform else 'Run trial again, or teardown: both remove them.' }}
        {{- ' A hung node resets itself after ' ~ __trial_wanted.hang_seconds ~ ' s.' if 'hang' in __trial_faults else '' }}

- name: Ask for confirmation
  ansible.builtin.pause:
    prompt: Type yes to begin
  register: __trial_answer
  run_once: true
  when: __trial_wanted.confirm and not ansible_check_mode

- name: Check the answer
  ansible.builtin.assert:
    that: __trial_answer.user_input | default('') | lower in ['yes', 'y']
    fail_msg: Nothing was started, because you did not answer "yes". For unattended runs, set trial_confirm to false.
    quiet: true
  when: __trial_wanted.confirm and not ansible_check_mode
