# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Say what will happen
  ansible.builtin.debug:
    msg:
      - >-
        The trial of {{ __trial_wanted.pair }} starts a client in {{ __trial_places | map(attribute='subnet_id') | join(', another in ') }}, and a server beside
        the pair. It removes them at the end.
      - >-
        It takes about {{ __trial_minutes_all }} minutes. EC2 charges {{ __trial_places | length + 1 }} {{ __trial_type }} and a public
        address for that time: some cents.
      - >-
        {{ 'The hosts go in turns' if __trial_homes else 'The active host goes' }} through
        {{ __trial_faults | map('extract', __trial_names) | join(', ') }}, {{ __trial_often }} each.
        Each time{{ ', except in planned moves,' if __trial_homes else '' }} ALL clients of {{ 'that host' if __trial_homes else 'the pair' }} are without
        internet for some seconds. Their open connections should live on.
      - >-
        Then EC2's own time is measured. {{ __trial_homes | first ~ "'s clients" if __trial_homes else 'ALL clients' }} are without internet for some seconds
        {{ 'once' if __trial_wanted.runs == 1 else __trial_often }} more.
      - >-
        If you press Ctrl+C, client and server go on and cost money.
        {{ 'Run trial again to remove them.' if __trial_is_terraform else 'Run trial again, or teardown: both remove them.' }}

- name: Ask whether to begin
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
