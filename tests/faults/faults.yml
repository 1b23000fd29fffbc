# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# The fault catalogue for all topologies; README.md describes the format. A case name starts with its row in the fault table.

# The cases that --subset selects, for each topology.
subsets:
  quick:
    elastic_ip: [H1-power-cut, C4-planned-move, N3-nothing-between, "A8-denied-once-at-takeover[ReplaceRoute]", "K1-rules-flushed[holder]"]
    eni: [H1-power-cut, C4-standby-mode, E1-detach-stuck]
  ci:
    elastic_ip: [H1-power-cut, "H4-taker-dies[AssociateAddress]", C4-planned-move, N1-ring-cut, A2-associate-denied-at-planned-move,
      "A8-denied-once-at-takeover[ReplaceRoute]", H12-monitor-and-stop-killed]
    eni: [H1-power-cut, C2-corosync-killed-alone, C4-standby-mode, N1-ring-cut, N3-nothing-between, N8-back-while-throttled, A3-throttled,
      E1-detach-stuck, K1]
    multi_az: [H1-power-cut, N3-nothing-between]
  zones:
    multi_az: [Z*, H1, H3, H4-freeze-long, H4-pause-long, H4-pause-meanwhile, H8, "C1-daemon-killed[pacemaker-controld,KILL]",
      "C1-daemon-killed[pacemaker-execd,KILL]", "C1-watcher-killed[holder]", C2-corosync-killed, C3, N3-holder-isolated, N3-nothing-between,
      A2-api-down-at-takeover, A3-throttled-at-takeover, A5, A6, E5-moved, E9, "K1-rules-flushed[holder]", K2, K5-primary-link-down,
      "K7-conntrackd-killed[holder]"]
  # The cases of `zones` that do not apply to three nodes. A release runs the others in three AZs.
  two_nodes:
    multi_az: [N3-nothing-between, Z3-zones-cut-clock-off, Z3-zones-cut-holder-without-api, Z3-zones-cut-old-answers, Z3-zones-cut-storm,
      Z8-corosync-killed-alone]
  # The cases that do not apply to Elastic IP failover.
  own:
    eni: [H7-stop-halted, H10-override, H10-waits, H12-stop-killed, N3-taker-dies, I3-stale-metadata, E1, E2-no-link, E6-deleted, E7]
  # One case for each way in which a node is fenced, or must not be.
  fencing:
    eni: [H1-power-cut, H2-standby-power-cut, H4-pause-long, "H5-pause-short[holder]", H8-both-power-cut, C2-corosync-killed, C4-standby-mode,
      N1-ring-cut, "N1-ring-cut-without-api[both]", N3-holder-isolated, "N8-heals-at-fencing[10]", H12-monitor-and-stop-killed]
  soak:
    elastic_ip: [L1-left-alone, N3-nothing-between]

# --- H: instances ---

H1-power-cut:
  title: The active node loses power
  steps:
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move}
  fencing: {outage: detection + fence + move, fenced: holder, calls: 200}

# The first node requests the connections from the second as soon as its conntrackd runs. With an Elastic IP, it has to wait for the lease (12 s) that
# the second node held while it was alone.
H2-both-in-turn:
  title: The active node crashes and boots, and its successor crashes as soon as it has rejoined
  skip: {multi_az: &active "The case needs an idle standby, and in multi-AZ every node is active."}
  steps:
    - power_cut: {at: holder, until: moved}
    - wait: {until: joined}
    - power_cut: {at: standby, until: flowing}
  expect: {moves: 2, holder: same, outage: detection + move + 12, outages: 2, calls: 120}
  eni: {expect: {outage: detection + move}}

H2-standby-power-cut:
  title: The standby loses power
  skip: {multi_az: *active}
  steps:
    - power_cut: {at: standby, for: 5}
  expect: {moves: 0}
  fencing: {fenced: standby, calls: 200}

# A node that is back before its loss is detected may stay active.
H3-reboot:
  title: The active node crashes and boots at once
  steps:
    - reboot: {at: holder, for: 3, until: flowing}
  expect: {moves: at most 1, holder: any, outage: detection + move + boot, flows: moved}
  eni: {expect: {flows: all}}
  fencing: {outage: detection + fence + move + boot, fenced: one, calls: 200}

H4-freeze-long:
  title: The active node's processes hang while its kernel forwards and answers probes
  steps:
    - freeze: {at: holder, for: 12, until: alone, stretch: for}
  expect: {moves: 0}
  fencing: &either_fenced {moves: at most 1, holder: any, outage: detection + fence + move, fenced: one, calls: 200}

H4-pause-long:
  title: The active instance pauses for longer than the token timeout
  steps:
    - pause: {at: holder, for: 8}
  expect: {moves: 1, holder: peer, outage: fault + detection + move}
  fencing: {moves: at most 1, holder: any, outage: fault + detection + fence + move, fenced: one, calls: 200}

# The resumed node still reports itself as active, which must not stop the new active node. --sweep 2 8 0.1 tries every moment.
H4-pause-meanwhile:
  title: The active instance pauses, and resumes during the failover
  vary: {for: [2.2, 2.5, 3.5, 4.1, 4.5]}
  steps:
    - pause: {at: holder}
  expect: {moves: at most 1, holder: any, outage: fault + detection + move, outages: 1}
  eni: {vary: {for: [2.5, 3, 3.5, 4, 5]}, expect: {outages: null}}

# The resumed node has to restore NAT alone, and must not wait for its own lease.
H4-taker-dies:
  title: The active instance pauses, and resumes when the standby has lost power partway through the failover
  skip: {eni: &eip_calls "A floating ENI fails over without changes to the Elastic IP or the routes.", multi_az: *active}
  vary: {action: [AssociateAddress, ReplaceRoute]}
  steps:
    - power_cut_at_call: {at: standby, and_next: true}
    - pause: {at: holder, until: struck}
    - wait: {for: 3, until: flowing, within: 27}
  expect: {moves: at most 2, holder: same, outage: detection + move + 20}

# Without its marker tag, the standby moves the Elastic IP in two calls. The resumed node has to associate the free address itself.
H4-taker-dies-in-swap:
  title: The active instance pauses, and resumes when the standby has lost power after DisassociateAddress
  skip: {eni: *eip_calls, multi_az: *active}
  steps:
    - api: {at: standby, action: CreateTags, what: error, code: UnauthorizedOperation, and_next: true}
    - power_cut_at_call: {at: standby, action: DisassociateAddress, and_next: true}
    - pause: {at: holder, until: struck}
    - wait: {for: 3, until: flowing, within: 27}
  expect: {moves: 1, holder: same, outage: detection + move + 30}

# Half of the tolerated time, because a busy machine makes the pause longer.
H5-pause-short:
  title: An instance pauses for less than the token timeout
  vary: {at: [holder, standby]}
  steps:
    - pause: {after: 5, for: 0.5, stretch: times}
  expect: {moves: 0, outage: fault}
  multi_az: &holder_only {vary: {at: [holder]}}
  fencing: {}

# A node that answers probes stays active (docs/development/design.md).
H6-corosync-stopped:
  title: Corosync hangs on the active node
  steps:
    - stop_process: {at: holder, daemon: corosync, for: 10, until: alone}
  expect: {moves: 0}
  fencing: *either_fenced

H6-corosync-stopped-on-standby:
  title: Corosync hangs on the standby, and the active node warns of it
  steps:
    - stop_process: {at: standby, daemon: corosync, for: 5, until: holder_warns, within: 30}
  expect: {moves: 0}

# The halt is longer than the agent's timeout for a response, so it reads again.
H7-start-halted:
  title: The standby's start action halts while no node has the ENI or the Elastic IP
  steps:
    - agent_halted: {at: standby, task: start, seconds: 5, and_next: true}
    - power_cut: {at: holder, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + fault + move}

# EC2 refuses the attach, or the watcher notices that the Elastic IP has left again. The other instance is not active, so a later attempt takes over from it.
H7-start-overtaken:
  title: The standby's start action halts, and an operator gives the ENI or the Elastic IP back to the lost node
  steps:
    - agent_overtaken: {at: standby, and_next: true}
    - power_cut: {at: holder, until: flowing}
  expect: {moves: 2, holder: peer, outage: detection + fault}
  eni: {expect: {moves: 1, log: [AttachNetworkInterface answered \S+; lost the race]}}

H7-stop-halted:
  title: The stop action halts after its detach
  skip: &local_stop {elastic_ip: &no_call "The stop action makes no EC2 call. H12-migration-killed interrupts a switchover.", multi_az: *no_call}
  steps:
    - agent_halted: {at: holder, task: stop, seconds: 5, and_next: true}
    - standby_mode: {at: holder, until: moved}
  expect: {moves: 1, holder: peer, outage: fault + move}

# No remaining node has the conntrack state.
H8-both-power-cut:
  title: Both nodes lose power, and boot together
  steps:
    - power_cut: {at: both, for: 3}
  expect: {moves: at most 1, holder: any, outage: fault + boot + detection + move, flows: any}
  multi_az: {expect: {moves: at most 2, others: fault + boot + detection + move}}
  fencing: {}

H9-both-start:
  title: Pacemaker starts on both nodes at once
  skip: {multi_az: *active}
  steps:
    - unit_stopped_everywhere: {unit: pacemaker, for: 2}
  expect: {moves: at most 1, holder: any, outage: fault + boot + move}
  eni: {expect: {moves: 1}}

H10-alone:
  title: Both nodes lose power, and the former active node boots alone
  skip: {multi_az: *active}
  steps:
    - power_cut: {at: standby, and_next: true}
    - reboot: {at: holder, until: flowing}
  expect: {moves: 0, outage: boot, flows: any}

H10-override:
  title: The standby boots alone and waits, and an operator cancels the wait
  skip: &no_quorum {elastic_ip: &lease "A node that boots alone reads the lease instead of waiting: see H10-standby-alone.", multi_az: *lease}
  steps:
    - power_cut: {at: holder, and_next: true}
    - reboot: {at: standby, for: 5, until: waiting, and_next: true}
    - quorum_override: {at: standby, until: flowing}
  expect: {moves: at most 2, holder: peer, outage: boot + detection + move, flows: any}
  fencing: {outage: boot + fence + detection + move, fenced: holder, calls: 200}

H10-standby-alone:
  title: Both nodes lose power, and the standby boots alone and takes over
  skip: {eni: "The standby waits for its peer: see H10-waits.", multi_az: *active}
  steps:
    - power_cut: {at: holder, and_next: true}
    - reboot: {at: standby, until: flowing}
  expect: {moves: 1, holder: peer, outage: boot + detection + move, flows: any}

# EC2 reports the peer as running, so it may be active behind a partition.
H10-waits:
  title: Both nodes lose power, and the standby boots alone and waits for its peer
  skip: *no_quorum
  steps:
    - power_cut: {at: holder, and_next: true}
    - reboot: {at: standby, for: 25, until: waiting, within: 30}
  expect: {moves: at most 1, holder: any, outage: fault + boot + detection + move, flows: any, log: [Waiting for all cluster members]}

H11-busy:
  title: Busy loops run on every core of both nodes
  steps:
    - busy: {at: both, for: 20, stretch: for}
  expect: {moves: 0}
  fencing: {}

H11-throttled:
  title: The active node is limited to a tenth of a CPU, and is busy
  steps:
    - throttle: {at: holder, for: 20}
  expect: {moves: 0}

# The watcher's monitor and stop time out. Only the kernel works as usual.
H11-starved:
  title: The active node has 3% of a CPU, and 20 busy processes
  steps:
    - starve: {at: holder, for: 75}
  expect: {moves: 0, calls: 150}

H12-agent-missing:
  title: The agent's file is missing for a while on the active node
  steps:
    - agent_missing: {at: holder, for: 12}
  expect: {moves: at most 1, holder: any, outage: retry + move, codes: [5]}

H12-migration-killed:
  title: The target's migrate_from action is killed after it has associated the Elastic IP
  skip: {eni: &no_overlap "A floating ENI switches over by a stop and a start, so the source cannot keep forwarding."}
  steps:
    - agent_killed: {at: standby, task: migrate_from, and_next: true}
    - planned_move: {for: 3, until: flowing}
  expect: {moves: at most 2, holder: any, outage: monitor + move}

H12-migrate-to-killed:
  title: The source's migrate_to action is killed
  skip: {eni: *no_overlap}
  steps:
    - action_fails: {at: holder, task: migrate_to, once: true, and_next: true}
    - planned_move: {for: 3, until: flowing}
  expect: {moves: at most 1, holder: any, outage: monitor + move}

H12-monitor-and-stop-killed:
  title: A monitor is killed, and then its stop, once that has removed the address
  steps:
    - action_fails: {at: holder, task: stop, how: killed at its end, once: true, and_next: true}
    - action_fails: {at: holder, task: monitor, once: true, until: moved, within: 30}
  expect: {moves: 1, holder: peer, outage: move, log: [action=refresh]}
  fencing: {outage: fence + move, fenced: holder, calls: 200, log: []}

H12-monitor-hangs:
  title: The active node's monitor hangs
  steps:
    - action_fails: {at: holder, task: monitor, how: hangs, for: 35}
  expect: {moves: 0}

# At the second move, the monitor has hung since the resource started on that node.
H12-monitor-hangs-at-planned-move:
  title: An operator runs evernat move while the monitors of both nodes hang
  skip: {multi_az: *active}
  steps:
    - action_fails: {at: both, task: monitor, how: hangs, for: 6, and_next: true}
    - planned_move: {until: flowing}
    - standby_mode: {at: standby, after: 12, until: home, within: 30}
  expect: {moves: 2, holder: same, outage: move + move, calls: 100}

H12-monitor-hangs-at-path-failure:
  title: The active node loses internet access while the first monitor after a new probe hangs
  steps:
    - action_fails: {at: holder, task: monitor, how: hangs, and_next: true}
    - monitor_rescheduled: {at: holder, for: 3}
    - isolate: {at: holder, partners: [internet, api], links: secondary, until: moved}
  expect: {moves: 1, holder: peer, outage: 16 + move, calls: 100}

H12-monitor-hangs-at-takeover:
  title: The active node loses power while the standby's monitors hang
  steps:
    - action_fails: {at: standby, task: monitor, how: hangs, for: 6, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
    - wait: {until: joined}
  expect: {moves: 1, holder: peer, outage: detection + move}

# Pacemaker treats this as a failed resource, and restarts it.
H12-monitor-killed:
  title: The monitor action is killed
  steps:
    - agent_killed: {at: holder, task: monitor, for: 2, until: flowing}
  expect: {moves: 0, outage: move}
  eni: {expect: {moves: 1}}

H12-monitor-killed-without-api:
  title: The monitor action is killed during an EC2 outage, and the node restarts NAT without EC2
  skip: {eni: "The stop action of a floating ENI waits for its detach call: see A1-api-down-at-planned-move."}
  steps:
    - api: {at: both, what: unavailable, and_next: true}
    - agent_killed: {at: holder, task: monitor, for: 4, until: flowing, within: 20}
  expect: {moves: 0, outage: move, calls: 150}

H12-out-of-descriptors:
  title: Pacemaker's executor has no file descriptors on the active node, so monitors and stops fail
  steps:
    - out_of_descriptors: {at: holder, for: 12}
  expect: {moves: 0, log: [action=refresh]}

H12-out-of-processes:
  title: The active node cannot start a process for longer than the failure timeout
  steps:
    - out_of_processes: {at: holder, for: 64}
  expect: {moves: 0, log: [action=refresh], calls: 100}

H12-out-of-memory:
  title: A node runs out of memory, and the kernel kills no cluster daemon
  vary: {at: [holder, standby]}
  steps:
    - out_of_memory: {for: 20}
  expect: {moves: 0}

H12-start-killed:
  title: The standby's start action is killed while no node has the ENI or the Elastic IP
  steps:
    - agent_killed: {at: standby, task: start, and_next: true}
    - power_cut: {at: holder, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + fault + move}

# The resumed node answers probes, which blocks the standby. So it has to notice that the address has left.
H12-start-killed-after-pause:
  title: The active instance pauses, and resumes when the standby's start action was killed after AssociateAddress
  skip: {eni: *eip_calls}
  steps:
    - agent_killed: {at: standby, task: start, and_next: true}
    - pause: {at: holder, until: struck}
    - wait: {for: 3, until: flowing, within: 27}
  expect: {moves: at most 2, holder: any, outage: detection + move + 20}

H12-stop-keeps-failing:
  title: A monitor is killed, and every stop is killed once it has removed the address
  steps:
    - action_fails: {at: holder, task: stop, how: killed at its end, and_next: true}
    - action_fails: {at: holder, task: monitor, once: true, for: 15, until: moved}
  expect: {moves: 1, holder: peer, outage: move}

H12-stop-has-no-effect:
  title: The active node enters standby mode, and for a minute every stop is killed before it removes the address
  steps:
    - action_fails: {at: holder, task: stop, and_next: true}
    - standby_mode: {at: holder, for: 60, until: advises_stop}
  expect: {moves: at most 2, holder: any, outage: move + move, calls: 120}

# The last step follows the advice of evernat status.
H12-stop-and-probe-keep-failing:
  title: The address is gone, and no action can run on the active node
  steps:
    - action_fails: {at: holder, task: stop, how: killed at its end, and_next: true}
    - action_fails: {at: holder, task: probe, and_next: true}
    - action_fails: {at: holder, task: monitor, once: true, until: advises_stop, and_next: true}
    - power_cut: {at: holder, until: flowing}
  expect: {moves: 1, holder: peer, outage: fault, flows: any}

H12-watcher-stop-fails:
  title: On both nodes, the watcher's monitor is killed, and then its stop, once that has ended the daemon
  steps:
    - action_fails: {at: both, agent: watcher, task: stop, how: killed at its end, once: true, and_next: true}
    - action_fails: {at: both, agent: watcher, task: monitor, once: true, for: 12}
  expect: {moves: 0, log: [action=refresh]}

H12-stop-killed:
  title: The stop action is killed after its detach
  skip: *local_stop
  steps:
    - agent_killed: {at: holder, task: stop, and_next: true}
    - standby_mode: {at: holder, until: moved}
  expect: {moves: 1, holder: peer, outage: move}

H13-disk-frozen:
  title: The active node's state disk hangs while the CIB changes
  steps:
    - state_disk: {at: holder, trouble: frozen, for: 5, and_next: true}
    - maintenance: {for: 5}
  expect: {moves: 0}

H13-disk-full:
  title: The active node's state disk is full or read-only while the CIB changes
  vary: {trouble: [full, read-only]}
  steps:
    - state_disk: {at: holder, and_next: true}
    - maintenance: {for: 5}
  expect: {moves: 0, log: [Disabling CIB disk writes after failure]}

H13-disk-full-at-takeover:
  title: The active node loses power while the standby's state disk is full
  steps:
    - state_disk: {at: standby, trouble: full, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move}

# Corosync exits whenever it cannot store a new ring ID. The kernel keeps forwarding.
H13-read-only-without-ring:
  title: The active node's state disk is read-only while the standby crashes and boots
  skip: {multi_az: *active}
  steps:
    - state_disk: {at: holder, trouble: read-only, and_next: true}
    - power_cut: {at: standby, for: 10}
  expect: {moves: 0}

H13-run-full:
  title: /run is full on both nodes during a switchover
  steps:
    - run_full: {at: both, and_next: true}
    - standby_mode: {at: holder, until: moved}
  expect: {moves: 1, holder: peer, outage: move}

# --- C: cluster daemons and operator actions ---

C1-daemon-killed:
  title: A Pacemaker daemon dies on the active node
  vary: {daemon: [pacemaker-attrd, pacemaker-based, pacemaker-controld, pacemaker-execd, pacemaker-fenced, pacemaker-schedulerd], by: [KILL, SEGV]}
  steps:
    - kill: {at: holder, for: 6}
  expect: {moves: 0}

C1-watcher-killed:
  title: The watcher dies, and its monitor action restarts it
  vary: {at: [holder, standby]}
  steps:
    - kill: {daemon: watcher, for: 8}
  expect: {moves: 0, log: [repaired=.the watcher has died]}

C2-corosync-killed:
  title: Corosync dies on the active node, and systemd restarts it
  steps:
    - kill: {at: holder, daemon: corosync, for: 6}
  expect: {moves: 0}
  fencing: *either_fenced

C2-corosync-killed-alone:
  title: Corosync dies on the active node while the standby has no power
  skip: {multi_az: *active}
  steps:
    - power_cut: {at: standby, and_next: true}
    - kill: {at: holder, daemon: corosync, after: 4, for: 20}
  expect: {moves: 0}
  fencing: {fenced: one, calls: 200}

C3-pacemakerd-killed:
  title: pacemakerd dies on the active node, and its children keep running
  steps:
    - kill: {at: holder, daemon: pacemakerd, for: 6}
  expect: {moves: 0}

C4-pacemaker-stopped:
  title: An operator stops Pacemaker on the active node
  steps:
    - unit_stopped: {at: holder, unit: pacemaker, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: move}
  fencing: {}

# The lab's relay between AZs loses packets on a busy machine. A failed switchover loses 200 or more.
C4-planned-move:
  title: An operator runs evernat move
  steps:
    - planned_move: {until: flowing}
  expect: {moves: 1, holder: peer}
  eni: {expect: {outage: move}}
  multi_az: &relayed {expect: {lost: 50}}

C4-standby-mode:
  title: An operator puts the active node into standby mode
  steps:
    - standby_mode: {at: holder, until: moved}
  expect: {moves: 1, holder: peer, outage: move}
  fencing: {}

# Playbooks take minutes, and the drift check calls EC2 every 10 s.
C5-rolling-upgrade:
  title: The agents are upgraded one node at a time, with a switchover in between
  steps:
    - upgraded: {at: standby}
    - standby_mode: {at: holder, until: moved}
    - upgraded: {at: holder}
  expect: {moves: 1, holder: peer, outage: move, calls: 400}

C6-pushed-at-planned-move:
  title: A playbook changes the CIB during a switchover
  steps:
    - pushed: {task: Configure and start the cluster resources, and_next: true}
    - standby_mode: {at: holder, until: moved}
  expect: {moves: 1, holder: peer, outage: move, calls: 300}

# The switchover comes first: Pacemaker decides on a reload by the parameters of the last start, which a cleanup erases.
C7-parameter-changed:
  title: Resource parameters change, and the agents reload without a restart
  steps:
    - standby_mode: {at: holder, until: moved}
    - parameter: {resource: nat, name: repair, value: "false", after: 8, for: 5}
    - parameter: {resource: watch, name: probes, value: "4", for: 5}
  expect: {moves: 1, holder: peer, outage: move,
    log: ['Result of reload-agent operation for (eni|eip\S+) on \S+: (ok|OK)', 'Result of reload-agent operation for watch\S* on \S+: (ok|OK)']}

# Only the replica still has the connections, so the suggested fixes must not lose it.
C8-maintenance-forgotten:
  title: The active node dies in maintenance mode, and an operator follows the advice of evernat status
  steps:
    - maintenance: {and_next: true}
    - power_cut: {at: holder, for: 26, and_next: true}
    - advice: {at: standby, until: flowing}
  expect: {moves: 1, holder: peer, outage: fault + detection + move}

# Without contact to its peer, the active node would otherwise treat either change as an interrupted failover.
C8-no-writes-in-maintenance:
  title: In maintenance mode and without the standby, an operator frees the Elastic IP and changes the route
  skip: {eni: *eip_calls, multi_az: *active}
  steps:
    - maintenance: {for: 6, and_next: true}
    - isolate: {at: standby, for: 6, and_next: true}
    - eip_off: {for: 20}
    - route_moved: {for: 20}
  expect: {moves: 0, outage: fault, flows: any, calls: 100}

C8-restart-in-maintenance:
  title: Pacemaker restarts on the active node in maintenance mode
  steps:
    - maintenance: {and_next: true}
    - unit_stopped: {at: holder, unit: pacemaker, for: 5}
  expect: {moves: 0}

# --- N: network ---

N1-ring-cut:
  title: Corosync traffic is blocked, and both nodes reach EC2
  hosts: [2]
  steps:
    - cut_ring: {for: 20, until: alone, stretch: for}
  expect: {moves: 0}
  fencing: &standby_fenced {fenced: standby, calls: 200}

N1-ring-cut-reported:
  title: Corosync traffic is blocked, and evernat status warns of it on both nodes
  hosts: [2]
  vary: {way: [both, from holder]}
  steps:
    - cut_ring: {for: 5, until: both_warn, within: 30}
  expect: {moves: 0}

N1-ring-cut-watcher-killed:
  title: Corosync traffic is blocked, and a watcher is killed repeatedly
  hosts: [2]
  vary: {at: [holder, standby]}
  steps:
    - cut_ring: {for: 2, until: alone, and_next: true}
    - kill: {daemon: watcher, for: 15, times: 2, stretch: times}
  expect: {moves: 0}

# With fencing, both nodes are still retrying when EC2 returns, and either may win.
N1-ring-cut-without-api:
  title: Corosync traffic is blocked while no node reaches EC2
  vary: {way: [both, from holder, from standby]}
  steps:
    - isolate: {at: both, partners: [api], and_next: true}
    - cut_ring: {for: 20, stretch: for}
  expect: {moves: 0}
  fencing: {<<: *either_fenced, calls: 400}

N1-watcher-killed-at-the-cut:
  title: A watcher is killed, and Corosync traffic is blocked before it restarts
  vary: {at: [holder, standby]}
  steps:
    - kill: {daemon: watcher, and_next: true}
    - cut_ring: {for: 20, stretch: for}
  expect: {moves: 0}
  fencing: *standby_fenced

N2-ring-cut-one-way:
  title: Corosync traffic is blocked in one direction
  vary: {way: [from holder, from standby]}
  steps:
    - cut_ring: {for: 20, stretch: for}
  expect: {moves: 0}
  fencing: *standby_fenced

# N8 covers a node that returns before the failover has finished.
N3-holder-isolated:
  title: The active node is isolated from everything
  steps:
    - isolate: {at: holder, for: 15, until: moved, within: 120}
  expect: {moves: 1, holder: peer, outage: detection + move}
  fencing: {outage: detection + fence + move, fenced: holder, calls: 200}

# A security group can cause this. The lease prevents a failover; a floating ENI has none, and fails over once.
N3-hosts-heard-alone:
  title: The nodes reach each other's primary address, but Corosync and the probes of the NAT address are blocked
  hosts: [2]
  steps:
    - cut_ring: {and_next: true}
    - isolate: {at: both, partners: [ring], links: secondary, for: 45, stretch: for}
  expect: {moves: 0, calls: 200}
  eni: &one_failover {expect: {moves: at most 1, holder: any, outage: detection + move, outages: 1, calls: 200}}

# With a floating ENI, the partition lasts long enough to show that the ENI does not flap.
N3-nothing-between:
  title: The nodes are partitioned, and both reach EC2
  hosts: [2]
  steps:
    - partition: {for: 20, until: alone, stretch: for}
  expect: {moves: 0}
  eni:
    <<: *one_failover
    steps:
      - partition: {for: 40, stretch: for}

# The standby takes over when the lease (12 s) has expired.
N3-lease-holder-dies:
  title: The nodes are partitioned, and the active node then loses power
  skip: {eni: &no_lease "A floating ENI has no lease, so a partition causes a failover: see N3-nothing-between.",
    multi_az: "The standby cannot reach the clients of the other AZ during the partition."}
  steps:
    - partition: {for: 8, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move + 12, calls: 200}

# EC2 still reports the instance as running, so the other node waits for the partition to end.
N3-taker-dies:
  title: The nodes are partitioned, and the node that took the ENI loses power
  skip: {elastic_ip: &no_taker "The lease prevents a failover in a partition: see N3-lease-holder-dies.", multi_az: *no_taker}
  steps:
    - isolate: {at: holder, partners: [ring], until: moved, and_next: true}
    - power_cut: {at: standby, after: 8, for: 15}
  expect: {moves: at most 2, holder: any, outage: fault + boot + detection + move, flows: any, calls: 250}

N4-no-api:
  title: A node cannot reach EC2
  vary: {at: [holder, both]}
  steps:
    - isolate: {partners: [api], for: 15}
  expect: {moves: 0}

N5-path-lost:
  title: The active node's NAT ENI loses internet access, and the standby still has it
  steps:
    - path_health: {holddown: 5, until: path_known, and_next: true}
    - isolate: {at: holder, partners: [internet], links: secondary, for: 40, until: flowing}
  expect: {moves: 1, holder: peer, outage: 14 + move, log: [only the peer reaches the internet]}

N5-path-lost-by-default:
  title: The active node's NAT ENI loses internet access, and no path targets are configured
  steps:
    - isolate: {at: holder, partners: [internet, api], links: secondary, for: 75}
  expect: {moves: 1, holder: peer, outage: &diagnosed 16 + move, outages: 1}

# The case outlasts cluster_home_after.
N5-path-lost-without-failback:
  title: The preferred node's NAT ENI stays without internet access, and the traffic does not fail back
  skip: {eni: &no_failback "A floating ENI has no preferred node, so it does not fail back.", multi_az: *active}
  steps:
    - isolate: {at: holder, partners: [internet, api], links: secondary, for: 400}
  expect: {moves: 1, holder: peer, outage: *diagnosed, outages: 1}

N5-target-without-path:
  title: The NAT ENI of a switchover's target has no internet access, and the clients end on the source
  skip: {eni: *no_overlap, multi_az: *active}
  steps:
    - isolate: {at: standby, partners: [internet, api], links: secondary, and_next: true}
    - planned_move: {fails: true, until: idle, and_next: true}
    - wait: {for: 10, until: flowing, within: 10}
  expect: {moves: at most 2, holder: same, outage: 30 + move, outages: 1, calls: 100}

N5-path-lost-again:
  title: The active node loses internet access, and so does its successor during the hold-down
  skip: {multi_az: *active}
  steps:
    - path_health: {holddown: 40, for: 40, until: path_known, and_next: true}
    - isolate: {at: holder, partners: [internet], links: secondary, until: moved}
    - isolate: {at: standby, partners: [internet], links: secondary, after: 5, for: 22}
  expect: {moves: 1, holder: peer, outage: 14 + move + 22}

N5-upstream-lost:
  title: Both nodes lose internet access
  steps:
    - path_health: {holddown: 5, until: path_known, and_next: true}
    - isolate: {at: both, partners: [internet], for: 40}
  expect: {moves: 0, outage: "40"}
  multi_az: {expect: {others: "40"}}

N6-ring-disorderly:
  title: Corosync packets are reordered and duplicated
  hosts: [2]
  steps:
    - delay_ring: {seconds: 0.005, jitter: 0.05, duplicates: 0.2, for: 20}
  expect: {moves: 0}

N6-ring-lossy:
  title: Corosync packets are lost
  vary: {percent: [5, 10, 20]}
  steps:
    - cut_ring: {for: 20}
  expect: {moves: 0}
  fencing: {}

N6-ring-slow:
  title: Corosync packets are delayed
  hosts: [2]
  vary: {seconds: [0.05, 0.1]}
  steps:
    - delay_ring: {for: 20}
  expect: {moves: 0}

N7-mtu-hole:
  title: Corosync packets of more than 1400 bytes are silently dropped
  steps:
    - cut_ring: {longer_than: 1400, for: 40}
  expect: {moves: 0}
  fencing: {}

# The standby must probe again before it retries. Throttling outlasts the isolation, because a call just after the last lost probe is legitimate.
N8-back-while-throttled:
  title: The active node is isolated, and returns while EC2 throttles the failover's first write
  vary: {action: [AssociateAddress]}
  steps:
    - api: {at: both, what: throttle, for: 1, and_next: true}
    - isolate: {at: holder, for: 7}
    - api: {at: both, what: throttle, for: 3}
  expect: {moves: 0, outage: fault, calls: 300, writes: [ReplaceRoute]} # the route accompanies the first attempt, and is returned
  eni: {vary: {action: [DetachNetworkInterface]}, expect: {writes: [], log: ["that node answers probes on the ENI's address"]}}

# Both nodes have requested fencing, and the isolated one reaches EC2 again when the standby's delay ends.
N8-heals-at-fencing:
  title: The active node is isolated, and returns when the standby is about to fence it
  skip: {elastic_ip: &no_fencing "The case needs fencing, which the runner sets up only with a floating ENI.", multi_az: *no_fencing}
  vary: {for: [10, 15]}
  steps:
    - isolate: {at: holder}
  fencing: {moves: at most 1, holder: any, outage: fault + detection + fence + move, fenced: one, calls: 200}

# Pacemaker may find the resource active on both nodes, and must stop it on the right one.
N8-heals-meanwhile:
  title: The active node is isolated, and returns during the failover
  vary: {for: [1.5, 2, 2.5, 3]}
  steps:
    - isolate: {at: holder}
  expect: {moves: at most 1, holder: any, outage: fault + detection + move}
  fencing: {outage: fault + detection + fence + move, fenced: one, calls: 200}

N9-ring-flapping:
  title: Corosync traffic is blocked and restored repeatedly
  steps:
    - cut_ring: {for: 10, after: 10, times: 6, stretch: times}
  expect: {moves: 0}
  fencing: *standby_fenced

# --- A: EC2 API ---

A1-api-down:
  title: EC2 returns errors or closes connections
  vary: {what: [unavailable, drop-before]}
  steps:
    - api: {at: both, for: 15, stretch: for}
  expect: {moves: 0}

# Standby mode orders the node to stop, which must work without EC2. NAT resumes on whichever node can start first.
A1-api-down-at-planned-move:
  title: The active node is put into standby mode during an EC2 outage
  vary: {what: [unavailable, throttle, error, hang]}
  steps:
    - api: {at: both, seconds: 60, for: 1, and_next: true}
    - standby_mode: {at: holder, for: 10}
  expect: {moves: at most 1, holder: any, outage: fault + retry + move, calls: 300}
  eni:
    steps:
      - api: {at: both, seconds: 60, for: 1, and_next: true}
      - standby_mode: {at: holder, for: 3, until: stopped}

# The outage lasts until Pacemaker has finished its recovery.
A1-move-without-api:
  title: evernat move fails during an EC2 outage, and the source keeps forwarding
  skip: {eni: *no_overlap}
  vary: {what: [unavailable, error]}
  steps:
    - api: {at: both, code: AuthFailure, and_next: true}
    - planned_move: {fails: true, for: 5, until: idle, within: 200}
  expect: {moves: 0, calls: 300}

# With a floating ENI, the start timeout is 15 s instead of 180 s, and the action gives up before it.
A2-api-down-at-planned-move:
  title: EC2 fails for the target of a switchover
  steps:
    - api: {at: standby, what: unavailable, action: AssociateAddress, dry_runs: false, and_next: true}
    - planned_move: {fails: true, for: 5, until: idle, within: 200}
  expect: {moves: 0, calls: 300}
  eni:
    steps:
      - start_timeout: {seconds: 15, and_next: true}
      - api: {at: standby, what: unavailable, and_next: true}
      - standby_mode: {at: holder, until: failed}
    expect: {moves: 1, holder: any, outage: fault + move, log: ["action=start rc=1 reason=\".*gave up after"], longest: 15, calls: 60}

A2-api-down-at-takeover:
  title: EC2 is unavailable from before a power failure until the lost node is back
  steps:
    - api: {at: both, what: unavailable, for: 1, and_next: true}
    - power_cut: {at: holder, for: 10}
  expect: {moves: at most 1, holder: any, outage: fault + retry + detection + move, flows: moved, calls: 300}
  eni: {expect: {flows: all}}

# Dry runs succeed, so no check can refuse the switchover in advance.
A2-associate-denied-at-planned-move:
  title: EC2 denies the association of a switchover, and the source keeps forwarding
  skip: {eni: *no_overlap}
  steps:
    - api: {at: standby, what: error, code: UnauthorizedOperation, action: AssociateAddress, dry_runs: false, and_next: true}
    - planned_move: {fails: true, for: 5, until: idle}
  expect: {moves: 0, log: [UnauthorizedOperation]}

A2-routes-down-at-planned-move:
  title: ReplaceRoute is unavailable during a switchover, and the clients end on the source
  skip: {eni: *eip_calls}
  steps:
    - api: {at: both, what: unavailable, action: ReplaceRoute, dry_runs: false, and_next: true}
    - planned_move: {fails: true, for: 5, until: idle, within: 200}
  expect: {moves: at most 2, holder: same, calls: 150}
  multi_az: *relayed

A3-tags-throttled-at-takeover:
  title: EC2 throttles every CreateTags call, and the active node loses power
  skip: {eni: *no_lease}
  steps:
    - api: {at: both, what: throttle, action: CreateTags, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: &one_minute "50", calls: 150}  # the checker adds 10 s

A3-throttled:
  title: EC2 throttles every call
  steps:
    - api: {at: both, what: throttle, for: 15, stretch: for}
  expect: {moves: 0}

A3-throttled-at-takeover:
  title: EC2 throttles half of the calls during a failover
  steps:
    - api: {at: both, what: throttle, probability: 0.5, for: 1, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move + 20}

A4-api-slow:
  title: Every EC2 call is slow
  vary: {seconds: [5, 20, 60]}
  steps:
    - api: {at: both, what: latency, for: 15}
  expect: {moves: 0}

A4-api-slow-at-takeover:
  title: Every EC2 call is slow during a failover
  vary: {seconds: [2, 7]}
  steps:
    - api: {at: both, what: latency, for: 1, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing, within: 80}
  expect: {moves: 1, holder: peer, outage: slow_calls}
  eni: {vary: {seconds: [5]}, expect: {outage: detection + move + 60}}

A5-answer-lost:
  title: EC2 carries out a call of a failover, and the response is lost
  vary: {action: [AssociateAddress, ReplaceRoute]}
  steps:
    - api: {at: standby, what: drop-after, count: 1, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move + 5}
  eni: {vary: {action: [AttachNetworkInterface, DetachNetworkInterface]}, expect: {outage: detection + move + 20}}

A4-slow-write-after-pause:
  title: The active instance pauses while EC2 takes 5 s to move an address
  skip: {eni: *eip_calls}
  vary: {for: [4.5, 6.5]}
  steps:
    - api: {at: both, what: latency, action: AssociateAddress, seconds: 5, for: 1, and_next: true}
    - pause: {at: holder}
    - wait: {for: 60, until: flowing, within: 60}
  expect: {moves: at most 2, holder: any, outage: "35"}

A5-answer-lost-in-swap:
  title: The standby may not write its marker tag, and the response to DisassociateAddress is lost
  skip: {eni: *eip_calls}
  steps:
    - api: {at: standby, action: CreateTags, what: error, code: UnauthorizedOperation, and_next: true}
    - api: {at: standby, action: DisassociateAddress, what: drop-after, count: 1, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing, within: 40}
  expect: {moves: 1, holder: peer, outage: detection + move + 20}

# The standby polls until EC2 shows its write.
A6-stale-reads:
  title: EC2 reads are several seconds stale during a failover
  vary: {value: [2.0, 5.0]}
  steps:
    - setting: {name: stale_reads, for: 1, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move + 7}
  eni: {vary: {value: [5.0]}, expect: {outage: detection + move + 30, calls: 150}}

A6-very-stale-reads:
  title: EC2 reads lag by more than the lease's duration, and the active node loses power
  skip: {eni: *no_lease, multi_az: *active}
  vary: {value: [20.0, 90.0]}
  steps:
    - setting: {name: stale_reads, for: 1, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: *one_minute, calls: 150}

A7-garbled-answers:
  title: EC2 responds to the reads of a failover with invalid XML
  vary: {action: [DescribeAddresses]}
  steps:
    - api: {at: both, what: garbage, count: 2, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move + 20}
  eni: {vary: {action: [DescribeNetworkInterfaces]}}

A7-garbled-attach:
  title: EC2 carries out the write of a switchover, and responds with invalid XML
  vary: {action: [AssociateAddress]}
  steps:
    - api: {at: standby, what: garbage, count: 1, and_next: true}
    - standby_mode: {at: holder, until: moved}
  expect: {moves: 1, holder: peer, outage: move}
  eni: {vary: {action: [AttachNetworkInterface]}}

A8-attach-denied-once:
  title: EC2 denies a write of a switchover once
  vary: {action: [AssociateAddress, ReplaceRoute]}
  steps:
    - api: {at: standby, what: error, code: UnauthorizedOperation, count: 1, and_next: true}
    - planned_move: {for: 3}
  expect: {moves: 1, holder: peer}
  multi_az: *relayed
  eni:
    vary: {action: [AttachNetworkInterface]}
    steps:
      - api: {at: standby, what: error, code: UnauthorizedOperation, count: 1, and_next: true}
      - standby_mode: {at: holder, until: moved}
    expect: {outage: move, log: ["action=start refused=\".*AttachNetworkInterface was refused: UnauthorizedOperation"]}

A8-denied:
  title: EC2 denies every call
  steps:
    - api: {at: both, what: error, code: UnauthorizedOperation, for: 15, stretch: for}
  expect: {moves: 0}

A8-denied-once-at-takeover:
  title: EC2 denies a write of a failover once
  vary: {action: [AssociateAddress, ReplaceRoute]}
  steps:
    - api: {at: standby, what: error, code: UnauthorizedOperation, count: 1, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing, within: 30}
  expect: {moves: 1, holder: peer, outage: detection + move + 10}
  eni: {vary: {action: [DetachNetworkInterface, AttachNetworkInterface]}}

A8-denied-once-in-swap:
  title: The standby may not write its marker tag, and EC2 denies DisassociateAddress once
  skip: {eni: *eip_calls}
  steps:
    - api: {at: standby, action: CreateTags, what: error, code: UnauthorizedOperation, and_next: true}
    - api: {at: standby, action: DisassociateAddress, what: error, code: UnauthorizedOperation, count: 1, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing, within: 50}
  expect: {moves: 1, holder: peer, outage: detection + move + 30}

# The denial outlasts the start action, so the active node has to write the route later.
A8-route-denied-at-takeover:
  title: EC2 denies ReplaceRoute for the first 15 s after a power failure
  skip: {eni: *eip_calls}
  steps:
    - power_cut: {at: holder, and_next: true}
    - api: {at: standby, what: error, code: UnauthorizedOperation, action: ReplaceRoute, for: 15}
    - wait: {until: flowing, within: 30}
  expect: {moves: 1, holder: peer, outage: fault, calls: 100}

# All namespaces share one real-time clock, so the lab shifts AWS's clock instead. EC2 accepts 15 minutes of skew; beyond that, requests must be
# signed with its time.
A9-clock-off:
  title: The nodes' clocks differ from EC2's, and the active node loses power
  vary: {value: [600, -600, 86400, -86400]}
  steps:
    - setting: {name: clock_skew, for: 15, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move, log: ["this node's clock is (10|1440) min (behind|ahead of) EC2's"]}

# A wrong region, endpoint or clock can cause this.
A9-refused:
  title: EC2 rejects the nodes' signatures
  vary: {code: [AuthFailure, RequestExpired]}
  steps:
    - api: {at: both, what: error, for: 15}
  expect: {moves: 0, log: ["action=check reason=\"(AuthFailure|RequestExpired): "]}

# Each call takes a second, so that AWS's clock jumps during the start action. The effect of a local clock jump on Pacemaker is not tested.
A10-clock-jumps:
  title: The clock jumps during a failover
  vary: {value: [86400, -86400]}
  steps:
    - api: {at: standby, what: latency, seconds: 1, and_next: true}
    - power_cut: {at: holder, for: 4, and_next: true}
    - setting: {name: clock_skew, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move + 15}

# --- I: instance metadata ---

I1-imds-down:
  title: The instance metadata service fails
  vary: {what: [unavailable, hang]}
  steps:
    - imds: {at: both, for: 15}
  expect: {moves: 0}

I1-imds-down-at-takeover:
  title: The standby's instance metadata service fails, and the active node loses power
  vary: {what: [unavailable, hang]}
  steps:
    - imds: {at: standby, for: 5, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move}

I2-credentials-over:
  title: The role's credentials expire, and are not renewed
  steps:
    - setting: {name: credentials_expired, value: true, for: 15}
  expect: {moves: 0, log: ["action=check reason=\"RequestExpired: "]}

# With an Elastic IP, no start action is attempted while the lease cannot be read.
I2-credentials-over-at-takeover:
  title: The role's credentials have expired at a failover, and are renewed later
  steps:
    - power_cut: {at: holder, and_next: true}
    - setting: {name: credentials_expired, value: true, for: 10}
    - wait: {until: flowing, within: 30}
  expect: {moves: 1, holder: peer, outage: fault, log: [RequestExpired], calls: 100}
  eni:
    steps:
      - power_cut: {at: holder, and_next: true}
      - setting: {name: credentials_expired, value: true, until: failed}
    expect: {holder: any, outage: fault + move + 10, log: ["action=start rc=1 reason=\".*RequestExpired"]}

I3-stale-metadata:
  title: The instance metadata still lists the ENI on the former active node, even after a reboot
  skip: &fixed_enis {elastic_ip: &fixed "Each node keeps its own NAT ENI, so a failover attaches and detaches nothing.", multi_az: *fixed}
  steps:
    - setting: {name: stale_metadata, value: true, and_next: true}
    - standby_mode: {at: holder, until: moved}
    - reboot: {at: holder, for: 15}
  expect: {moves: 1, holder: peer, outage: move}

# --- E: AWS resources ---

E1-detach-stuck:
  title: A normal detach from the lost node never completes
  skip: *fixed_enis
  steps:
    - setting: {name: dead_detach, value: stuck, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move + 10, log: [forced=true]}

# The forced detach follows after 5 s, and takes 10 s more. The agent polls about 90 times meanwhile.
E1-detach-stuck-and-slow:
  title: A normal detach from the lost node never completes, and a forced detach is slow
  skip: *fixed_enis
  steps:
    - setting: {name: dead_detach, value: stuck, and_next: true}
    - setting: {name: detach_delay, value: 15.0, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move + 15, calls: 115}

E2-no-link:
  title: The ENI is attached to the standby, but no link appears
  skip: *fixed_enis
  steps:
    - power_cut: {at: holder, and_next: true}
    - no_link: {at: standby, until: failed, within: 90}
  expect: {moves: 2, holder: any, outage: fault + move, log: ["is attached, but no link with the MAC .* it was detached again"], longest: 30}

# The node cannot distinguish this from a failover, so it leaves a floating ENI to its peer.
E3-detached:
  title: An operator detaches the active node's NAT ENI
  hosts: [2]
  steps:
    - eni_detached: {for: 2, until: flowing}
  expect: {moves: 1, holder: peer, outage: monitor + move}

# For a floating ENI, the monitor reports the loss within 5 s, and a start follows after the hold-down of 10 s.
E4-moved-away:
  title: An operator moves the ENI or the Elastic IP out of the cluster, and the nodes leave it there
  steps:
    - address_moved_away: {for: 20}
  expect: {moves: 0, outage: fault + move}
  eni:
    steps:
      - eni_moved_away: {for: 20}
    expect: {moves: 1, holder: any, outage: fault + move + 10,
      log: ["action=start rc=1 reason=\"eni-\\w+ is attached to i-\\w+ .*DetachNetworkInterface was refused: UnauthorizedOperation"]}

E5-moved:
  title: An operator moves the ENI or the Elastic IP to the standby
  steps:
    - moved_by_hand: {for: 8, until: flowing}
  expect: {moves: at most 1, holder: any, outage: fault + monitor + move + retry}

# The active node takes it back after 10 s: the hold-down of a floating ENI, or the interval of the drift check.
E5-moved-to-reserve:
  title: An operator moves the ENI or the Elastic IP to a node in standby mode
  skip: {multi_az: *active}
  steps:
    - standby_mode: {at: standby, and_next: true}
    - moved_by_hand: {for: 2, until: flowing}
  expect: {moves: 1, holder: same, outage: monitor + move + 10}

# The error must not ban the node permanently: EC2 also returns it for eventual consistency or a wrong region.
E6-deleted:
  title: An operator deletes the ENI
  skip: {elastic_ip: &detached "An ENI must be detached before it is deleted, and that causes the failover: see E3-detached.", multi_az: *detached}
  steps:
    - eni_deleted: {for: 8}
  expect: {moves: 1, holder: any, outage: fault + move + 10, log: ["action=start rc=1 reason=\".*there is no eni-\\w+ .*in eu-west-1"]}

E7-index-taken:
  title: The standby has another ENI at the device index during a failover
  skip: *fixed_enis
  steps:
    - more_interfaces: {at: standby, count: 1, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move, log: [step=attach .*device_index=2]}

# The former active node resumes after its boot, without the connections.
E7-no-room:
  title: The standby has reached its instance type's ENI limit
  skip: *fixed_enis
  steps:
    - more_interfaces: {at: standby, count: 2, and_next: true}
    - power_cut: {at: holder, until: failed}
  expect: {moves: 1, holder: any, outage: fault + boot + move + 10, flows: any,
    log: ["action=start rc=1 reason=\".*AttachNetworkInterface was refused: AttachmentLimitExceeded"]}

E8-delete-on-termination:
  title: An operator turns on DeleteOnTermination for the NAT ENI
  steps:
    - delete_on_termination: {for: 25}
  expect: {moves: 0, log: [DeleteOnTermination is on]}

# For up to 32 s after the previous case's faults, the active node would treat a free address as an interrupted failover, and take it back.
E9-elastic-ip-off:
  title: An operator disassociates the Elastic IP
  steps:
    - eip_off: {after: 35, for: 25}
  expect: {moves: 0, outage: fault, log: [has no Elastic IP]}

E10-source-dest-check:
  title: An operator turns on the NAT ENI's source/destination check
  steps:
    - source_dest_check_on: {for: 25}
  expect: {moves: 0, outage: fault, log: [source/dest check is on]}

E10-source-dest-check-on-standby:
  title: The source/destination check of the standby's NAT ENI is on, so a switchover is refused
  skip: &own_eni {eni: "The standby has no NAT ENI of its own.", multi_az: *active}
  steps:
    - source_dest_check_on: {of: standby, until: unready, within: 40, and_next: true}
    - planned_move: {fails: true}
  expect: {moves: 0}

E11-security-group:
  title: An operator gives the NAT ENI a security group without inbound rules
  steps:
    - security_group_closed: {for: 25}
  expect: {moves: 0, outage: fault, log: [the security groups are]}

E11-security-group-on-standby:
  title: The standby's NAT ENI has a security group without inbound rules, so a switchover is refused
  skip: *own_eni
  steps:
    - security_group_closed: {of: standby, until: unready, within: 40, and_next: true}
    - planned_move: {fails: true}
  expect: {moves: 0}

E12-route-gone:
  title: An operator deletes the clients' default route
  steps:
    - route_gone: {for: 25}
  expect: {moves: 0, outage: fault, log: [0.0.0.0/0 of .* is missing]}

# --- K: kernel data path ---

# Without rules, the kernel answers the servers' packets with a RST, so connections can break before the repair.
K1-rules-flushed:
  title: The firewall rules are flushed
  vary: {at: [holder, standby]}
  steps:
    - rules_flushed: {for: 8}
  expect: {moves: 0, outage: monitor, flows: any, log: [repaired=]}
  multi_az: *holder_only

K2-sysctl-reset:
  title: IP forwarding is turned off on the active node
  steps:
    - sysctl: {at: holder, values: {ipv4/ip_forward: 0}, for: 8}
  expect: {moves: 0, outage: monitor, log: [repaired=]}

K3-table-full:
  title: A client fills the active node's conntrack table
  steps:
    - table_full: {at: holder, for: 8}
  expect: {moves: 0, log: [the conntrack table is nearly full]}

K4-ports-exhausted:
  title: A client has more flows to one server than there are source ports
  steps:
    - ports_exhausted: {at: holder, for: 8}
  expect: {moves: 0}

# On a node's own ENI, the address is what marks the resource as running. Its loss therefore causes a restart or a failover, not a repair.
K5-address-removed:
  title: The NAT address is removed from its link
  steps:
    - address_removed: {at: holder, for: 8}
  expect: {moves: at most 1, holder: any, outage: monitor + move}
  eni: {expect: {moves: 0, holder: same, outage: monitor, log: [repaired=]}}

K5-link-down:
  title: The NAT link is set down
  steps:
    - link_down: {at: holder, for: 8, until: flowing}
  expect: {moves: at most 1, holder: same, outage: monitor + move}

# The node still answers probes on its NAT ENI, so there is no failover and it must keep forwarding.
K5-primary-link-down:
  title: The active node's primary link is set down
  steps:
    - primary_link_down: {at: holder, for: 15}
  expect: {moves: 0}

K5-routes-removed:
  title: The NAT link's routing table is flushed
  steps:
    - routes_removed: {at: holder, for: 8}
  expect: {moves: 0, outage: monitor, log: [repaired=]}

# Debian's cloud images have no NetworkManager, and cloud-init works through networkd.
K6-networkd:
  title: systemd-networkd is asked to reconfigure the NAT link, and restarts
  steps:
    - networkd: {at: holder, for: 8}
  expect: {moves: 0}

K6-networkd-at-planned-move:
  title: systemd-networkd restarts on both nodes just before a switchover
  steps:
    - networkd: {at: both, and_next: true}
    - standby_mode: {at: holder, for: 5, until: moved}
  expect: {moves: 1, holder: peer, outage: move}

K7-conntrackd-killed:
  title: conntrackd dies
  vary: {at: [holder, standby]}
  steps:
    - kill: {daemon: conntrackd, for: 6}
  expect: {moves: 0}

# Detection takes under 2 s, so the stall covers the first 3 s of the start action.
K7-conntrackd-stalls:
  title: The standby's conntrackd stalls during a failover, and the connections survive
  steps:
    - power_cut: {at: holder, and_next: true}
    - stop_process: {at: standby, daemon: conntrackd, for: 5.5}
    - wait: {until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move + 4}

K7-sync-cut:
  title: conntrackd's messages are lost
  steps:
    - cut_replication: {for: 10}
  expect: {moves: 0}

# --- S: security ---

S1-wrong-key:
  title: A node with the wrong Corosync key is rejected, and rejoins with the right one
  skip: {multi_az: *active}
  steps:
    - wrong_key: {at: standby, for: 5, until: alone}
  expect: {moves: 0, log: [Digest does not match]}

S2-hostile-client:
  title: A client tries to reach Corosync, conntrackd, pcsd and the node's instance metadata
  steps:
    - hostile_client: {at: holder, for: 2}
  expect: {moves: 0}

# --- L: long runs ---

# For a whole day, use --long 86400.
L1-left-alone:
  title: Without faults, nothing moves, and no daemon restarts or grows
  steps:
    - left_alone: {for: 60, stretch: for}
  expect: {moves: 0}

# --- Z: leases, routes, failback and Availability Zones ---

# Only these two nodes can serve the first node's clients.
Z1-neighbours-power-cut:
  title: Two of three nodes lose power
  hosts: [3]
  steps:
    - power_cut: {at: both, for: 15}
  expect: {moves: at most 2, holder: any, outage: fault + boot + detection + move, others: detection + move, flows: any, flows_of_others: all}

# The AZ's clients are lost too. When they return, the standby serves them.
Z2-zone-lost:
  title: An Availability Zone fails
  skip: {elastic_ip: &one_zone "Both nodes are in one AZ: see H8-both-power-cut.", eni: *one_zone}
  steps:
    - zone_lost: {at: holder, for: 10, until: moved}
  expect: {moves: 1, holder: peer, outage: fault}

# The third node reaches only EC2, which shows that no other node serves the second node's clients.
Z3-third-cut-second-power-cut:
  title: The third node is partitioned from the others, and the second loses power
  hosts: [3]
  steps:
    - isolate: {at: third, partners: [ring], for: 5, and_next: true}
    - power_cut: {at: standby, for: 30}
  expect: {moves: 1, holder: any, others: detection + move + 15}

Z3-two-of-three-cut:
  title: Two of three AZs are partitioned, and both reach the third and EC2
  hosts: [3]
  vary: {between: ["holder, standby", "holder, third", "standby, third"]}
  steps:
    - partition: {for: 30, until: told, stretch: for}
  expect: {moves: 0}

# The third node relays Corosync, so the cluster stays complete.
Z3-two-of-three-cut-holder-without-api:
  title: Two of three AZs are partitioned, and the active node cannot reach EC2
  hosts: [3]
  steps:
    - isolate: {at: holder, partners: [api], and_next: true}
    - partition: {for: 30, stretch: for}
  expect: {moves: 0}

Z3-zones-cut-clock-off:
  title: The nodes are partitioned, and their clocks differ from EC2's by minutes
  skip: {eni: *no_lease}
  hosts: [2]
  vary: {value: [200, -200]}
  steps:
    - setting: {name: clock_skew, and_next: true}
    - partition: {for: 25}
  expect: {moves: 0}

# Without a lease, the standby takes over. In multi-AZ, it reaches the clients only after the partition.
Z3-zones-cut-holder-without-api:
  title: The nodes are partitioned, and only the standby reaches EC2
  skip: {eni: *no_lease}
  hosts: [2]
  steps:
    - isolate: {at: holder, partners: [api], and_next: true}
    - partition: {for: 15, until: moved}
  expect: {moves: 1, holder: peer, outage: detection + move, taken: true}
  multi_az: {expect: {outage: fault + detection + move}}

Z3-zones-cut-old-answers:
  title: The nodes are partitioned, and EC2 reads are several seconds stale
  skip: {eni: *no_lease}
  hosts: [2]
  vary: {value: [2.0, 5.0]}
  steps:
    - setting: {name: stale_reads, and_next: true}
    - partition: {for: 20, until: alone}
  expect: {moves: 0}

Z3-zones-cut-one-way:
  title: The nodes are partitioned in one direction
  skip: {eni: *no_lease}
  vary: {way: [from holder, from standby]}
  steps:
    - partition: {for: 20, stretch: for}
  expect: {moves: 0}

# During a network incident, many customers call EC2 at once.
Z3-zones-cut-storm:
  title: The nodes are partitioned, and EC2 throttles a share of all calls
  skip: {eni: *no_lease}
  hosts: [2]
  vary: {probability: [0.5, 0.8]}
  steps:
    - api: {at: both, what: throttle, and_next: true}
    - partition: {for: 40}
  expect: {moves: 0, calls: 400}

Z3-zones-cut-throttled:
  title: The nodes are partitioned, and the first write of the lease fails
  skip: {eni: *no_lease}
  vary: {what: [throttle, drop-before, drop-after]}
  steps:
    - api: {at: holder, action: CreateTags, count: 1, and_next: true}
    - partition: {for: 20}
  expect: {moves: 0}

Z3-zones-cut-without-api:
  title: The nodes are partitioned, and neither reaches EC2
  skip: {eni: *no_lease}
  steps:
    - isolate: {at: both, partners: [api], and_next: true}
    - partition: {for: 20, stretch: for}
  expect: {moves: 0}

Z3-zones-flapping:
  title: The nodes are partitioned and rejoined repeatedly
  skip: {eni: *no_lease}
  steps:
    - partition: {for: 5, after: 5, times: 4, stretch: times}
  expect: {moves: 0}

Z3-zones-lossy:
  title: A third of the packets between the nodes is lost
  skip: {eni: *no_lease}
  steps:
    - partition: {percent: 33, for: 20, stretch: for}
  expect: {moves: 0}

Z4-paused-goes-home:
  title: The preferred instance pauses, and its traffic later fails back
  skip: {eni: *no_failback}
  steps:
    - pause: {at: holder, for: 5, until: moved}
    - goes_home: {until: home, within: 120}
  expect: {moves: 2, holder: same, outage: fault + detection + move, outages: 1}

# The calls are those of a switchover, a failover, and the migration with which Pacemaker stops the resumed node.
Z4-paused-with-both:
  title: The target of a switchover pauses right afterwards
  skip: {eni: *no_overlap}
  vary: {for: [3, 6]}
  steps:
    - planned_move
    - pause: {at: standby}
  expect: {moves: at most 2, holder: any, outage: fault + detection + move, outages: 1, calls: 90}
  multi_az: {expect: {moves: at most 3, others: fault + detection + move}}

# The first node serves the third node's clients. The second node's clients have no NAT until one of the two returns.
Z4-third-isolated-second-power-cut:
  title: The third node is isolated from everything, and the second loses power
  hosts: [3]
  steps:
    - isolate: {at: third, for: 8, and_next: true}
    - power_cut: {at: standby, for: 8}
  expect: {moves: at most 2, holder: any, others: fault + boot + detection + move, third: detection + move, flows_of_others: any}

Z5-address-swapped:
  title: An operator moves the Elastic IP to the standby and back
  skip: {eni: &no_own_eni "The standby has no NAT ENI to point the Elastic IP or a route at."}
  steps:
    - address_swapped: {seconds: 4, for: 5, until: flowing}
  expect: {moves: at most 1, holder: any, outage: fault + monitor + move + retry}

# The standby tunnels the packets to the active node. An interrupted failover leaves the same state, so the active node may restore the route.
Z5-route-moved:
  title: An operator points the clients' routes at the standby
  skip: {eni: *no_own_eni}
  steps:
    - route_moved: {for: 15}
  expect: {moves: 0, writes: [ReplaceRoute]}

# The gateway has another public address, so the connections break.
Z5-gateway-route-at-planned-move:
  title: An operator's route to a NAT gateway survives a switchover
  skip: {eni: *eip_calls}
  steps:
    - route_moved_away: {to: gateway, stays: true, for: 2, and_next: true}
    - standby_mode: {at: holder, for: 20, until: moved}
  expect: {moves: 1, holder: peer, outage: move, flows: any}

Z5-gateway-route-at-takeover:
  title: An operator's route to a NAT gateway survives a failover
  skip: {eni: *eip_calls}
  steps:
    - route_moved_away: {to: gateway, stays: true, for: 2, and_next: true}
    - power_cut: {at: holder, for: 20, until: moved}
  expect: {moves: 1, holder: peer, outage: move, flows: any}

Z5-gateway-route-repaired:
  title: With cluster_repair_drift, the active node takes its route back from a NAT gateway
  skip: {eni: *eip_calls}
  steps:
    - parameter: {resource: watch, name: repair_drift, value: route, for: 5, and_next: true}
    - route_moved_away: {to: gateway, stays: false, for: 35}
  expect: {moves: 0, outage: move, flows: any, writes: [ReplaceRoute]}

Z5-blackhole-route-at-takeover:
  title: A failover takes a route whose foreign target is dead
  skip: {eni: *eip_calls}
  steps:
    - route_moved_away: {to: blackhole, stays: false, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move}

Z6-routes-fail:
  title: A failover moves the Elastic IP, and ReplaceRoute fails three times
  skip: {eni: *eip_calls}
  vary: {what: [unavailable, drop-before, garbage, throttle]}
  steps:
    - api: {at: standby, action: ReplaceRoute, count: 3, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move + 10}

Z7-api-errors:
  title: A call of a switchover is throttled once, or its response is lost
  skip: {eni: *eip_calls}
  vary: {action: [AssociateAddress, ReplaceRoute], what: [throttle, drop-after]}
  steps:
    - api: {at: standby, count: 1, and_next: true}
    - planned_move: {for: 3}
  expect: {moves: 1, holder: peer}
  multi_az: *relayed

Z7-goes-home:
  title: The preferred node loses power, and its traffic later fails back
  skip: {eni: *no_failback}
  steps:
    - power_cut: {at: holder, for: 1, until: flowing}
    - goes_home: {until: home, within: 120}
  expect: {moves: 2, holder: same, outage: detection + move}

Z7-goes-home-by-default:
  title: The preferred node loses power, and its traffic fails back after the default delay
  skip: {eni: *no_failback, multi_az: "Z7-goes-home tests the same failback with a shorter delay."}
  steps:
    - power_cut: {at: holder, for: 1, until: flowing}
    - wait: {until: home, within: 420}
  expect: {moves: 2, holder: same, outage: detection + move, outages: 1}

Z7-new-host-power-cut:
  title: The target of a switchover loses power while both nodes forward
  skip: {eni: *no_overlap}
  vary: {head_start: [0.0, 1.0, 2.0]}
  steps:
    - planned_move: {and_next: true}
    - power_cut: {at: standby, for: 1, until: flowing}
  expect: {moves: at most 2, holder: any, outage: detection + move}
  multi_az: &target_lost {expect: {moves: at most 3, others: detection + move}}

Z7-new-host-power-cut-between-probes:
  title: The target of a switchover loses power; the last probe that it answers is for its primary address
  skip: {eni: *no_overlap}
  steps:
    - planned_move: {head_start: 1.5, and_next: true}
    - probes_lost: {for: 0.3, and_next: true}
    - power_cut: {at: standby, for: 1, until: flowing}
  expect: {moves: at most 2, holder: any, outage: detection + move}
  multi_az: *target_lost

Z7-planned-move:
  title: The association or the route of a switchover takes effect late
  skip: {eni: *eip_calls}
  vary: {name: [association_delay, route_delay]}
  steps:
    - setting: {value: 6, and_next: true}
    - planned_move: {for: 8}
  expect: {moves: 1, holder: peer}
  multi_az: *relayed

Z8-corosync-killed-alone:
  title: Corosync dies on the only remaining node just after a failover
  hosts: [2]
  steps:
    - power_cut: {at: holder, until: moved, and_next: true}
    - kill: {at: standby, daemon: corosync, after: 4, for: 20}
  expect: {moves: at most 2, holder: any, outage: detection + move, outages: 1, calls: 200}

Z8-corosync-killed-everywhere:
  title: Corosync dies on both nodes at once
  steps:
    - kill: {daemon: corosync, at: both, for: 8}
  expect: {moves: 0}

# Rows without a case, each with the reason.
excluded:
  L2: "Random sequences are generated: use --random N --seed S."
# Rows that still need a case.
todo: []
