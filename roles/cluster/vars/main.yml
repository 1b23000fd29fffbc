# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Pacemaker brings a rule for its log, and depends on nobody who follows it.
__cluster_packages: >-
  {{ ['corosync', 'pacemaker', 'pacemaker-cli-utils', 'python3', 'logrotate'] + ([__cluster_fence_package] if __cluster_wanted.fencing == 'aws' else []) }}
# Debian 12 and Ubuntu 22.04 have all fence agents in one package.
__cluster_fence_package: "{{ 'fence-agents' if ansible_facts.distribution_major_version | default('') in ['12', '22'] else 'fence-agents-aws' }}"
# The host that asks and writes what is one for both. Several pairs may be in a play, so run_once would be once for all of them.
__cluster_speaker: "{{ cluster_nodes | map(attribute='name') | select('in', ansible_play_hosts) | first }}"
__cluster_speaks: "{{ inventory_hostname == __cluster_speaker }}"
__cluster_authkey_length: 256
# Pass -e __cluster_waits=false if each node configures itself and the caller waits for the other members and for working NAT.
# A change of the key still waits for the members: ending maintenance mode without them would split the cluster.
__cluster_waits: true
# What configure/look.yml has found when the run began.
__cluster_was_installed: "{{ 'installed' in __cluster_ours.stdout_lines }}"
__cluster_was_started: "{{ 'started' in __cluster_ours.stdout_lines }}"
__cluster_is_new: "{{ __cluster_marker not in __cluster_ours.stdout }}"
__cluster_had_members: "{{ __cluster_ours.stdout | regex_search('(?m)(?<=^members ).*') | default('', true) | split | sort }}"
# Hosts that Pacemaker still knows, and that have left.
__cluster_gone: >-
  {{ __cluster_ours.stdout | regex_search('(?m)(?<=^known ).*') | default('', true) | split | reject('in', __cluster_node_names) | list }}
__cluster_grows: >-
  {{ __cluster_is_ring and __cluster_had_members | length > 0 and cluster_nodes | rejectattr('name', 'in', __cluster_had_members) | list | length > 0 }}
# Both hosts have the same one, and it is the one that is wanted.
__cluster_has_key: >-
  {{ __cluster_hashes | length == 1 and __cluster_hashes[0] != '' and (cluster_authkey == '' or cluster_authkey | hash('sha256') in __cluster_hashes[0]) }}
__cluster_hashes: >-
  {{ cluster_nodes | map(attribute='name') | select('in', ansible_play_hosts) | map('extract', hostvars, ['__cluster_ours', 'stdout'])
     | map('regex_search', '(?m)^key .*') | map('default', '', true) | unique | list }}
# The wanted one, or one that a host has, or a new one that the look brought along. The last part of the expression refuses a line's end, which $ lets
# pass; a backslash would be doubled by Ansible.
__cluster_key: "{{ cluster_authkey or __cluster_keys | first | default('', true) or __cluster_new_key }}"
__cluster_keys: >-
  {{ cluster_nodes | map(attribute='name') | select('in', ansible_play_hosts)
     | map('extract', hostvars, ['__cluster_slurped', 'content']) | select('defined') | map('b64decode')
     | select('match', '^[!-~]{' ~ __cluster_authkey_length ~ '}$(?![^!-~])') | list }}
__cluster_new_key: "{{ hostvars[__cluster_speaker].__cluster_ours.stdout | regex_search('(?m)(?<=^new ).*') }}"
# Not by whether this run wrote it: an earlier one may have ended before it came to this.
__cluster_runs_with_old_key: >-
  {{ 'running' in __cluster_ours.stdout_lines
     and ('/etc/corosync/authkey' in __cluster_state.files or 'older than its key' in __cluster_ours.stdout_lines) }}
__cluster_has_unread_conf: >-
  {{ 'running' in __cluster_ours.stdout_lines
     and ('/etc/corosync/corosync.conf' in __cluster_state.files or 'older than its settings' in __cluster_ours.stdout_lines) }}
__cluster_conf_read: /run/evernat-corosync.read  # as new as the last settings that a running Corosync was told to read
# Its presence in corosync.conf tells a pair's cluster from the one-node cluster that Debian starts at the installation.
__cluster_marker: "cluster_name: {{ cluster_name }}"
__cluster_is_ring: "{{ cluster_nodes | length > 2 }}"
__cluster_second_addresses: "{{ __cluster_plan.second_addresses }}"
__cluster_has_second_link: "{{ __cluster_second_addresses | length > 0 }}"
# Where a running Corosync expects the hosts, and those of cluster_nodes that are elsewhere now: another instance has taken their name.
__cluster_known_addresses: "{{ __cluster_ours.stdout | default('') | regex_findall('ring0_addr [^=]*= ([0-9.]+)') }}"
__cluster_replaced: >-
  {{ cluster_nodes | rejectattr('address', 'in', __cluster_known_addresses) | map(attribute='name') | list
     if __cluster_known_addresses | difference(cluster_nodes | map(attribute='address')) else [] }}
# Those of second links that are to be elsewhere now. A link that comes or goes as a whole is no trouble.
__cluster_old_second_addresses: >-
  {{ __cluster_ours.stdout | default('') | regex_findall('ring1_addr [^=]*= ([0-9.]+)') | difference(__cluster_second_addresses)
     if __cluster_has_second_link else [] }}
__cluster_left_out: []  # of the nodelist, while Corosync is to forget them
# What a running Corosync is to forget before it is told of others.
__cluster_old_addresses: "{{ __cluster_replaced + __cluster_old_second_addresses }}"
__cluster_ocf: /usr/lib/ocf
__cluster_programs:
  - {src: ocf/resource.d/evernat/eip, dest: "{{ __cluster_ocf }}/resource.d/evernat/eip"}
  - {src: ocf/resource.d/evernat/eni, dest: "{{ __cluster_ocf }}/resource.d/evernat/eni"}
  - {src: ocf/resource.d/evernat/watch, dest: "{{ __cluster_ocf }}/resource.d/evernat/watch"}
  - {src: sbin/fence_evernat_gone, dest: "{{ __cluster_fence_agent }}"}
  - {src: bin/evernat, dest: "{{ __cluster_command }}"}
# The agents' files by their paths on the node: absolute, or relative to the library. The lookup also keeps ansible-core 2.18 from templating them.
__cluster_packed: >-
  {{ dict(__cluster_programs | map(attribute='dest')
          | zip(query('ansible.builtin.file', *(__cluster_programs | map(attribute='src') | map('regex_replace', '^', role_path ~ '/files/')), rstrip=false)))
     | evernat.aws.agent_files | to_json }}
__cluster_library: "{{ __cluster_ocf }}/lib/evernat-{{ __cluster_packed | hash('sha256') | truncate(12, true, '') }}"
# EC2 decides who has an Elastic IP, and a host asks it for claims before it takes one. A fencing host must know that it is not the one cut off.
__cluster_needs_no_quorum: "{{ __cluster_is_ring or (__cluster_wanted.services | default([]) | length > 0 and __cluster_wanted.fencing != 'aws') }}"
# Whether a host that boots alone asks EC2 if it may serve (lifecycle/lone_start.py). With fencing, it would stop the other one first.
__cluster_may_serve_alone: "{{ not __cluster_needs_no_quorum and __cluster_wanted.fencing != 'aws' and __cluster_wanted.wait_for_all | bool }}"
# Whether an interface for the clients may be missing when this host boots (lifecycle/attach.py). One that the hosts share comes and goes with the service.
__cluster_attaches: "{{ __cluster_wanted.hosts_replaced | bool and __cluster_wanted.services | default([]) | length > 0 }}"
__cluster_attach_unit: /etc/systemd/system/evernat-attach.service
__cluster_group_unit: /etc/systemd/system/evernat-group.service
# Whether a host that shuts down can hand over what it serves without a gap (lifecycle/handover.py). One interface for all is at one host only.
__cluster_hands_over: "{{ __cluster_wanted.services | default([]) | length > 0 }}"
__cluster_handover_unit: /etc/systemd/system/evernat-handover.service
__cluster_properties:
  no-quorum-policy: "{{ 'ignore' if __cluster_needs_no_quorum else 'freeze' }}"
  start-failure-is-fatal: "false"
  # The first election otherwise waits 20 s. A host that has lost one within 2 s loses the next one, too. So two that are left of three would go on
  # losing against each other, were the next one 2 s later.
  dc-deadtime: "{{ '5s' if __cluster_is_ring else '2s' }}"
  # A lost host means several updates of the CIB. A controller that asks for it while one of its own is under way sleeps for a
  # second ("Re-asking for the CIB"): 6 of 16 takeovers. With a moment of quiet before it asks: 0 of 12. Where two hosts are left, their updates go
  # through Corosync, which takes none while it forms the new membership. Pacemaker tries again after 0.21 s.
  transition-delay: "{{ '250ms' if __cluster_is_ring else '50ms' }}"
  # Pacemaker otherwise starts fewer operations at once on a busy host: of two services that it takes over, one would wait for the other.
  load-threshold: 0%
__cluster_fencing_properties:
  none:
    # EC2's attachment decides who holds the interface: two hosts cannot, so nobody need be shot.
    stonith-enabled: "false"
  aws:
    stonith-enabled: "true"
    # A fencing that has failed too often is tried again only then. Each look is some lines in Pacemaker's log.
    cluster-recheck-interval: 60s
    # Not "reboot": the takeover would wait for the boot, and the host that was wrong once would be back to be wrong again.
    stonith-action: "off"
    # The devices have their own (pcmk_off_timeout). This is how long the fencer waits for the answer of a member that has just left: 1.2 times that.
    stonith-timeout: 60s
    # For the host that serves (the interface's priority is 1, all else has 0), beside pcmk_delay_base: it fences first.
    priority-fencing-delay: "{{ cluster_fencing_delay | int * 2 }}s"
# By their level: the second is asked when the first has failed. One device for both hosts: Pacemaker never has a host fence itself where
# the other one can, and both parameters that differ by target take a map.
__cluster_fence_devices:
  fence:
    agent: fence_aws
    parameters:
      region: "{{ cluster_region }}"
      pcmk_host_map: "{{ __cluster_fence_map }}"
      # Where nobody serves there is no priority: then the first host fences first.
      pcmk_delay_base: "{{ cluster_nodes[0].name }}:{{ cluster_fencing_delay }}s;{{ cluster_nodes[1].name }}:0s"
      # A monitor would list all instances of the region.
      filter: "instance-id={{ cluster_nodes[0].instance_id | default('') }}"
      power_timeout: "{{ cluster_fencing_timeout }}"
      pcmk_off_timeout: "{{ cluster_fencing_timeout }}s"
      # skip_race_check stays away: a host that EC2 is stopping must not fence.
  gone:
    agent: fence_evernat_gone
    parameters:
      region: "{{ cluster_region }}"
      pcmk_host_map: "{{ __cluster_fence_map }}"
      hosts: "{{ __cluster_instance_ids | join(',') }}"
      power_timeout: "{{ cluster_fencing_timeout }}"
      pcmk_off_timeout: "{{ cluster_fencing_timeout }}s"
__cluster_fence_agent: /usr/sbin/fence_evernat_gone
__cluster_command: /usr/local/bin/evernat
# What moves by plan. A pair of an earlier release knows no `evernat move` until `site` was run: a program then does it for it.
__cluster_mover:
  - sh
  - -c
  - >-
    PATH={{ __cluster_command | dirname }}:$PATH;
    if evernat help | grep -q "evernat move"; then exec evernat move "$@"; fi;
    exec python3 -I -c "$0" "$@"
  - "{{ lookup('ansible.builtin.file', role_path ~ '/files/planned_move.py') }}"
  - --json
  - --timeout={{ cluster_timeout }}
  - --from={{ cluster_switchover_from }}
  - --service={{ cluster_switchover_service }}
__cluster_instance_ids: "{{ cluster_nodes | map(attribute='instance_id', default='') | list }}"
__cluster_fence_map: "{{ cluster_nodes | map(attribute='name') | zip(__cluster_instance_ids) | map('join', ':') | join(';') }}"
# Starts that failed which Pacemaker tells apart. When both hosts have so many, the next one is made where the last one was.
__cluster_start_steps: 3
# What Pacemaker keeps running, with its parameters (plugins/plugin_utils/_cluster_plan.py).
__cluster_plan: "{{ __cluster_wanted | evernat.aws.cluster_plan(inventory_hostname) }}"
# What `evernat status --json` said on this host: the one judge of the pair. Empty where it did not answer.
__cluster_said: "{{ __cluster_status.stdout | default('{}', true) | from_json }}"
__cluster_members: "{{ __cluster_said.hosts | default([], true) | selectattr('online') | map(attribute='name') | list }}"
__cluster_serving: "{{ __cluster_said.hosts | default([], true) | selectattr('serves') | map(attribute='name') | list }}"
__cluster_node_names: "{{ cluster_nodes | map(attribute='name') | list }}"
# What a verification asks a host, all at once.
__cluster_questions:
  host: "{{ inventory_hostname }}"
  managed_by: "{{ __cluster_wanted.managed_by }}"
  # The one judge of the pair. What passes by itself, as after a boot or a move, is given so many seconds to.
  status: {argv: ["{{ __cluster_command }}", status, --json]}
  patience: "{{ cluster_timeout | int / 4 }}"
  commands: >-
    {{ {'clients': __cluster_try_as_client, 'data_path': {'argv': [cluster_data_path, 'check']}}
       | combine({'fencing': __cluster_try_fencing} if __cluster_wanted.fencing == 'aws' else {}) }}
  agents: "{{ __cluster_plan.rehearsals }}"
  ocf: "{{ __cluster_ocf }}"
  egress: "{{ {'url': cluster_egress_url, 'source': cluster_eni_ip, 'address': cluster_egress_ip} if cluster_egress_url else {} }}"
# What `site` asks before it puts the clients' routes.
__cluster_forwarding_question:
  host: "{{ inventory_hostname }}"
  commands: {clients: "{{ __cluster_try_as_client }}"}
  closing: The clients' routes are as they were.
# What the host asks itself does not meet the rules for what it forwards, and clients may not ask yet. So this packet goes their way.
__cluster_try_as_client:
  argv: "{{ [__cluster_command, 'trace', '--json'] + [cluster_egress_url] | select | list }}"
  is_repeated: true
# By the agent that is asked last, with a DryRun of what the first one does.
__cluster_try_fencing:
  argv: ["{{ __cluster_fence_agent }}"]
  stdin: |
    action=monitor
    region={{ cluster_region }}
    hosts={{ __cluster_instance_ids | join(',') }}
# Who serves.
__cluster_from: "{{ __cluster_said.holder | default(__cluster_serves_all, true) }}"
# Of several services: the host that has them all, as while the other one is upgraded.
__cluster_serves_all: >-
  {{ __cluster_said.services[0].holder if __cluster_said.services | default([], true) | map(attribute='holder') | unique | length == 1 else '' }}
# In which order the hosts take turns (plugins/plugin_utils/_cluster_plan.py).
__cluster_order: "{{ __cluster_node_names | evernat.aws.cluster_order }}"
# When it is upgraded.
__cluster_turn: >-
  {{ __cluster_order[inventory_hostname].turn if __cluster_said.services is defined else
     'holders' if __cluster_from == inventory_hostname else 'standbys' }}
__cluster_has_upgrades: "{{ 'has packages to upgrade' in __cluster_upgrades.stdout_lines or __cluster_restarts | length > 0 }}"
__cluster_restarts: "{{ __cluster_upgrades.stdout | regex_findall('(?m)^restart (.+)$') }}"
__cluster_wants_boot: >-
  {{ __cluster_wanted.boot == 'always' or (__cluster_wanted.boot == 'needed' and 'needs a reboot' in __cluster_upgrades.stdout_lines) }}
# The host that makes a planned move. Either can, and the one that is to serve knows how long each step took. All go by what one host has said.
__cluster_new_host: >-
  {{ (__cluster_order[__cluster_old_host] | default({'next': __cluster_node_names})).next | select('in', ansible_play_hosts)
     | first | default(__cluster_speaker) }}
__cluster_old_host: "{{ cluster_switchover_from or __cluster_last_said.holder | default('', true) }}"
__cluster_last_said: "{{ hostvars[__cluster_speaker].__cluster_status.stdout | default('{}', true) | from_json }}"
# Of the pair's hosts, those that failed earlier in this run.
__cluster_absent: "{{ cluster_nodes | map(attribute='name') | difference(ansible_play_hosts) }}"
__cluster_absent_line: "{{ __cluster_absent | join(' and ') }} did not pass the verification above: fix what it names first."
__cluster_end_maintenance: crm_attribute --type crm_config --name maintenance-mode --delete
