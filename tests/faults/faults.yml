# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# Faults and their expected outcomes; README.md describes the format. A case name starts with its row in the fault table.

H1-power-cut:
  title: The holder loses its power
  ci: true
  fencing: ["off", "on"]
  steps:
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move, fencing: {outage: detection + fence + move, fenced: holder, calls: 200}}

# The first one has asked the second one for the connections as soon as its conntrackd ran.
H2-both-in-turn:
  title: "The holder dies and boots, and the host that took over dies as soon as the first one is in the cluster again"
  steps:
    - power_cut: {at: holder, until: moved}
    - wait: {until: joined}
    - power_cut: {at: standby, until: flowing}
  expect: {moves: 2, holder: same, outage: detection + move, outages: 2, calls: 120}

H2-standby-power-cut:
  title: The standby loses its power
  fencing: ["off", "on"]
  steps:
    - power_cut: {at: standby, for: 5}
  expect: {moves: 0, fencing: {fenced: standby, calls: 200}}

# It may be back before anybody has missed it: then it may go on as the holder.
H3-reboot:
  title: The holder falls over and boots at once
  fencing: ["off", "on"]
  steps:
    - reboot: {at: holder, for: 3, until: flowing}
  expect: {moves: at most 1, holder: any, outage: detection + move + boot,
    fencing: {outage: detection + fence + move + boot, fenced: one, calls: 200}}

H4-freeze-long:
  title: "The holder's user space stands still; its kernel goes on, and answers"
  fencing: ["off", "on"]
  steps:
    - freeze: {at: holder, for: 12, until: alone}
  expect: {moves: 0, fencing: {moves: at most 1, holder: any, outage: detection + fence + move, fenced: one, calls: 200}}

H4-pause-long:
  title: The whole machine of the holder stands still for longer than the token
  fencing: ["off", "on"]
  steps:
    - pause: {at: holder, for: 8}
  expect: {moves: 1, holder: peer, outage: fault + detection + move,
    fencing: {moves: at most 1, holder: any, outage: fault + detection + fence + move, fenced: one, calls: 200}}

# Its cluster still thinks that it has the interface when the hosts meet again: the one that serves by now must not be stopped for that.
H4-pause-meanwhile:
  title: "The whole machine of the holder stands still, and goes on while the other takes over"
  vary: {for: [2.5, 3, 3.5, 4, 5]}
  steps:
    - pause: {at: holder}
  expect: {moves: at most 1, holder: any, outage: fault + detection + move}

# Half of what is tolerated: a busy machine makes it longer.
H5-pause-short:
  title: A whole machine stands still for less than the token
  fencing: ["off", "on"]
  vary: {at: [holder, standby]}
  steps:
    - pause: {after: 5, for: 0.5, stretch: times}
  expect: {moves: 0, outage: fault}

# The fault table has 1 move. Here the holder that answers keeps the interface (docs/development/design.md): 0.
H6-corosync-stopped:
  title: "Corosync alone stands still on the holder, which answers"
  fencing: ["off", "on"]
  steps:
    - stop_process: {at: holder, daemon: corosync, for: 10, until: alone}
  expect: {moves: 0, fencing: {moves: at most 1, holder: any, outage: detection + fence + move, fenced: one, calls: 200}}

# Longer than the agent waits for an answer: it reads again.
H7-start-halted:
  title: "The new holder's start stands still before its attach"
  steps:
    - agent_halted: {at: standby, task: start, seconds: 5, and_next: true}
    - power_cut: {at: holder, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + fault + move}

# What the start has read is old when it goes on: EC2 refuses its attach, and it gives way to whoever came first. That
# one serves nothing, so the next start takes the interface from it once the hold-down is over.
H7-start-overtaken:
  title: "The new holder's start stands still before its attach, and somebody attaches the interface meanwhile"
  steps:
    - agent_overtaken: {at: standby, and_next: true}
    - power_cut: {at: holder, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + fault, log: [AttachNetworkInterface answered \S+; lost the race]}

H7-stop-halted:
  title: "The old holder's stop stands still after its detach"
  steps:
    - agent_halted: {at: holder, task: stop, seconds: 5, and_next: true}
    - standby_mode: {at: holder, until: moved}
  expect: {moves: 1, holder: peer, outage: fault + move}

# Nobody is left who knows the connections.
H8-both-power-cut:
  title: "Both hosts lose their power at once, and boot together"
  fencing: ["off", "on"]
  steps:
    - power_cut: {at: both, for: 3}
  expect: {moves: at most 1, holder: any, outage: fault + boot + detection + move, flows: any}

H9-both-start:
  title: Pacemaker starts on both hosts at once
  steps:
    - unit_stopped_everywhere: {unit: pacemaker, for: 2}
  expect: {moves: 1, holder: any, outage: fault + boot + move}

# The connections are in no kernel any more. EC2 has attached the interface to this host, so the other one can't serve.
H10-alone:
  title: "Of two hosts without power the one that has the interface boots alone, and serves"
  steps:
    - power_cut: {at: standby, and_next: true}
    - reboot: {at: holder, until: flowing}
  expect: {moves: 0, outage: boot, flows: any}

# The connections are in no kernel any more.
H10-override:
  title: "Of two hosts without power one boots alone and waits, and the operator has it wait no longer"
  fencing: ["off", "on"]
  steps:
    - power_cut: {at: holder, and_next: true}
    - reboot: {at: standby, for: 5, until: waiting, and_next: true}
    - quorum_override: {at: standby, until: flowing}
  expect: {moves: at most 2, holder: peer, outage: boot + detection + move, flows: any,
    fencing: {outage: boot + fence + detection + move, fenced: holder, calls: 200}}

# For EC2, the holder runs. It may serve, and this host does not hear it.
H10-waits:
  title: "Of two hosts without power the one that lacks the interface boots alone, and waits for the other one"
  steps:
    - power_cut: {at: holder, and_next: true}
    - reboot: {at: standby, for: 25, until: waiting, within: 30}
  expect: {moves: at most 1, holder: any, outage: fault + boot + detection + move, flows: any, log: [Waiting for all cluster members]}

H11-busy:
  title: "Endless loops on every core, of both hosts"
  fencing: ["off", "on"]
  steps:
    - busy: {at: both, for: 20, stretch: for}
  expect: {moves: 0}

H11-throttled:
  title: "The holder has a tenth of a CPU, and work for all of it"
  steps:
    - throttle: {at: holder, for: 20}
  expect: {moves: 0}

# Pacemaker cannot tell it from a resource that failed: it is stopped and started again where it is.
H12-monitor-killed:
  title: "The agent's monitor is killed"
  steps:
    - agent_killed: {at: holder, task: monitor, for: 2, until: flowing}
  expect: {moves: 1, outage: move}

H12-out-of-memory:
  title: "A host has no memory left: what has taken it is killed, and nothing of the cluster"
  vary: {at: [holder, standby]}
  steps:
    - out_of_memory: {for: 20}
  expect: {moves: 0}

H12-start-killed:
  title: "The agent's start is killed between its read and its attach"
  steps:
    - agent_killed: {at: standby, task: start, and_next: true}
    - power_cut: {at: holder, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + fault + move}

H12-stop-killed:
  title: "The agent's stop is killed after its detach"
  steps:
    - agent_killed: {at: holder, task: stop, and_next: true}
    - standby_mode: {at: holder, until: moved, within: 150}
  expect: {moves: 1, holder: peer, outage: retry + boot + move}

H13-disk-frozen:
  title: "The disk with the cluster's state stands still on the holder, and the CIB changes"
  steps:
    - state_disk: {at: holder, trouble: frozen, for: 5, and_next: true}
    - maintenance: {for: 5}
  expect: {moves: 0}

H13-disk-full:
  title: "The disk with the cluster's state is full or read-only on the holder, and the CIB changes"
  vary: {trouble: [full, read-only]}
  steps:
    - state_disk: {at: holder, and_next: true}
    - maintenance: {for: 5}
  expect: {moves: 0, log: [Disabling CIB disk writes after failure]}

H13-disk-full-at-takeover:
  title: "The holder loses its power, and the disk with the standby's state is full"
  steps:
    - state_disk: {at: standby, trouble: full, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move}

# A Corosync that cannot write down a new ring gives up, is restarted, and gives up again. The holder's kernel forwards.
H13-read-only-without-ring:
  title: "The disk with the holder's state is read-only while the standby falls over and comes back"
  steps:
    - state_disk: {at: holder, trouble: read-only, and_next: true}
    - power_cut: {at: standby, for: 10}
  expect: {moves: 0}

H13-run-full:
  title: "Nothing can be written to /run on either host, and the interface moves by plan"
  steps:
    - run_full: {at: both, and_next: true}
    - standby_mode: {at: holder, until: moved}
  expect: {moves: 1, holder: peer, outage: move}

C1-daemon-killed:
  title: "A daemon of Pacemaker's dies on the holder"
  vary: {daemon: [pacemaker-attrd, pacemaker-based, pacemaker-controld, pacemaker-execd, pacemaker-fenced, pacemaker-schedulerd], by: [KILL, SEGV]}
  steps:
    - kill: {at: holder, for: 6}
  expect: {moves: 0}

C1-watcher-killed:
  title: The watcher dies; its monitor puts another one in its place
  vary: {at: [holder, standby]}
  steps:
    - kill: {daemon: watcher, for: 8}
  expect: {moves: 0, log: [repaired=.the watcher has died]}

# The fault table has 1 move. Here the holder that answers keeps the interface (docs/development/design.md): 0.
C2-corosync-killed:
  title: Corosync dies on the holder; its unit brings it back
  fencing: ["off", "on"]
  steps:
    - kill: {at: holder, daemon: corosync, for: 6}
  expect: {moves: 0, fencing: {moves: at most 1, holder: any, outage: detection + fence + move, fenced: one, calls: 200}}

# The interface is attached to the holder all the time, so nobody else can serve.
C2-corosync-killed-alone:
  title: Corosync dies on the holder while the other host has no power; its unit brings it back
  ci: true
  fencing: ["off", "on"]
  steps:
    - power_cut: {at: standby, and_next: true}
    - kill: {at: holder, daemon: corosync, after: 4, for: 20}
  expect: {moves: 0, fencing: {fenced: one, calls: 200}}

C3-pacemakerd-killed:
  title: "Pacemaker's first process dies on the holder; its children live on"
  steps:
    - kill: {at: holder, daemon: pacemakerd, for: 6}
  expect: {moves: 0}

C4-pacemaker-stopped:
  title: The operator stops Pacemaker on the holder
  fencing: ["off", "on"]
  steps:
    - unit_stopped: {at: holder, unit: pacemaker, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: move}

C4-planned-move:
  title: The operator moves the interface by plan
  steps:
    - planned_move: {until: flowing}
  expect: {moves: 1, holder: peer, outage: move}

C4-standby-mode:
  title: The operator takes the holder out of service
  ci: true
  fencing: ["off", "on"]
  steps:
    - standby_mode: {at: holder, until: moved}
  expect: {moves: 1, holder: peer, outage: move}

# Two playbooks take minutes, and the slow check looks every 10 s.
C5-rolling-upgrade:
  title: "The agents are upgraded on one host after the other, and the interface moves by plan in between"
  steps:
    - upgraded: {at: standby}
    - standby_mode: {at: holder, until: moved}
    - upgraded: {at: holder}
  expect: {moves: 1, holder: peer, outage: move, calls: 400}

# A playbook takes minutes, and the slow check looks every 10 s.
C6-pushed-at-planned-move:
  title: "The operator's playbook changes the CIB while the interface moves by plan"
  steps:
    - pushed: {task: Configure and start the cluster resources, and_next: true}
    - standby_mode: {at: holder, until: moved}
  expect: {moves: 1, holder: peer, outage: move, calls: 300}

# The move comes first: Pacemaker tells a reload by what it gave to the last start, and a cleanup makes it forget that.
C7-parameter-changed:
  title: "Parameters change on a cluster that serves: the agents are told, and nothing is started again"
  steps:
    - standby_mode: {at: holder, until: moved}
    - parameter: {resource: eni, name: holddown, value: "12", after: 5, for: 5}
    - parameter: {resource: watch, name: probes, value: "4", for: 5}
  expect: {moves: 1, holder: peer, outage: move,
    log: ["Result of reload-agent operation for eni on \\S+: (ok|OK)", "Result of reload-agent operation for watch on \\S+: (ok|OK)"]}

# The replica is all that is left of the connections. Whoever does what the hosts say must not lose it.
C8-maintenance-forgotten:
  title: "The holder dies in forgotten maintenance mode, and the operator does what `evernat status` says"
  steps:
    - maintenance: {and_next: true}
    - power_cut: {at: holder, for: 26, and_next: true}
    - advice: {at: standby, until: flowing}
  expect: {moves: 1, holder: peer, outage: fault + detection + move}

C8-restart-in-maintenance:
  title: Pacemaker is restarted on the holder in maintenance mode
  steps:
    - maintenance: {and_next: true}
    - unit_stopped: {at: holder, unit: pacemaker, for: 5}
  expect: {moves: 0}

N1-ring-cut:
  title: The ring is cut both ways; both hosts reach EC2
  ci: true
  fencing: ["off", "on"]
  steps:
    - cut_ring: {for: 20, until: alone, stretch: for}
  expect: {moves: 0, fencing: {fenced: standby, calls: 200}}

N1-ring-cut-watcher-killed:
  title: "The ring is cut, and a host's watcher is killed again and again"
  vary: {at: [holder, standby]}
  steps:
    - cut_ring: {for: 2, until: alone, and_next: true}
    - kill: {daemon: watcher, for: 15, times: 2, stretch: times}
  expect: {moves: 0}

# Each host is still trying when EC2 is back, and either may come first.
N1-ring-cut-without-api:
  title: The ring is cut while no host reaches EC2
  fencing: ["off", "on"]
  vary: {way: [both, from holder, from standby]}
  steps:
    - isolate: {at: both, partners: [api], and_next: true}
    - cut_ring: {for: 20, stretch: for}
  expect: {moves: 0, fencing: {moves: at most 1, holder: any, outage: detection + fence + move, fenced: one, calls: 400}}

N1-watcher-killed-at-the-cut:
  title: "A host's watcher is killed, and the ring is cut before it is replaced"
  fencing: ["off", "on"]
  vary: {at: [holder, standby]}
  steps:
    - kill: {daemon: watcher, and_next: true}
    - cut_ring: {for: 20, stretch: for}
  expect: {moves: 0, fencing: {fenced: standby, calls: 200}}

N2-ring-cut-one-way:
  title: The ring is cut one way
  fencing: ["off", "on"]
  vary: {way: [from holder, from standby]}
  steps:
    - cut_ring: {for: 20, stretch: for}
  expect: {moves: 0, fencing: {fenced: standby, calls: 200}}

# It is back only after a monitor has found the interface gone: before that Pacemaker takes it for active on both (N8).
N3-holder-isolated:
  title: The holder is cut off from everything
  fencing: ["off", "on"]
  steps:
    - isolate: {at: holder, for: 15, until: moved, within: 120}
  expect: {moves: 1, holder: peer, outage: detection + move, fencing: {outage: detection + fence + move, fenced: holder, calls: 200}}

# As with a security group that lets the hosts' echo pass, and neither Corosync nor the interface's echo.
N3-hosts-heard-alone:
  title: "Of all that the hosts send each other, only the answers of their own addresses arrive"
  steps:
    - cut_ring: {and_next: true}
    - isolate: {at: both, partners: [ring], links: secondary, for: 45, stretch: for}
  expect: {moves: at most 1, holder: any, outage: detection + move, outages: 1, calls: 200}

# The first move can't be told from the takeover of a dead host. Then the host that lost the interface knows that the other one lives.
N3-nothing-between:
  title: "Nothing passes between the hosts, and both reach EC2 and the clients"
  ci: true
  steps:
    - isolate: {at: holder, partners: [ring], for: 40, stretch: for}
  expect: {moves: at most 1, holder: any, outage: detection + move, outages: 1, calls: 200}

# EC2 goes on calling the instance a running one, so only the end of the cut tells. Whoever returns still has the interface.
N3-taker-dies:
  title: "Nothing passes between the hosts, and the one that took the interface dies"
  steps:
    - isolate: {at: holder, partners: [ring], until: moved, and_next: true}
    - power_cut: {at: standby, after: 8, for: 15}
  expect: {moves: at most 2, holder: any, outage: fault + boot + detection + move, flows: any, calls: 250}

N4-no-api:
  title: A host does not reach EC2
  vary: {at: [holder, both]}
  steps:
    - isolate: {partners: [api], for: 15}
  expect: {moves: 0}

N5-path-lost:
  title: "The holder's interface has lost the internet, and the standby has not"
  steps:
    - path_health: {holddown: 5, until: path_known, and_next: true}
    - isolate: {at: holder, partners: [internet], links: secondary, for: 40, until: flowing}
  expect: {moves: 1, holder: peer, outage: 14 + move, log: [only the other host reaches the internet]}

N5-path-lost-again:
  title: "The interface has lost the internet on one host, and soon after it came on the other"
  steps:
    - path_health: {holddown: 40, for: 40, until: path_known, and_next: true}
    - isolate: {at: holder, partners: [internet], links: secondary, until: moved}
    - isolate: {at: standby, partners: [internet], links: secondary, after: 5, for: 22}
  expect: {moves: 1, holder: peer, outage: 14 + move + 22}

N5-upstream-lost:
  title: Both hosts have lost the internet
  steps:
    - path_health: {holddown: 5, until: path_known, and_next: true}
    - isolate: {at: both, partners: [internet], for: 40}
  expect: {moves: 0, outage: "40"}

N6-ring-disorderly:
  title: "The ring's packets overtake one another, and some come twice"
  steps:
    - delay_ring: {seconds: 0.005, jitter: 0.05, duplicates: 0.2, for: 20}
  expect: {moves: 0}

N6-ring-lossy:
  title: The ring loses packets
  fencing: ["off", "on"]
  vary: {percent: [5, 10, 20]}
  steps:
    - cut_ring: {for: 20}
  expect: {moves: 0}

N6-ring-slow:
  title: "The ring's packets come late"
  vary: {seconds: [0.05, 0.1]}
  steps:
    - delay_ring: {for: 20}
  expect: {moves: 0}

N7-mtu-hole:
  title: "The ring loses every packet of more than 1400 bytes, and nobody tells"
  fencing: ["off", "on"]
  steps:
    - cut_ring: {longer_than: 1400, for: 40}
  expect: {moves: 0, fencing: {fenced: nobody}}

# The start has asked for the detach while the holder was silent, in vain, and tries again when it serves.
# EC2 throttles for some seconds after the holder is back: a detach that follows the last silence at once is nobody's mistake.
N8-back-while-throttled:
  title: "The holder is cut off from everything, and is back before EC2 takes the detach"
  ci: true
  steps:
    - api: {at: both, what: throttle, action: DetachNetworkInterface, for: 1, and_next: true}
    - isolate: {at: holder, for: 7}
    - api: {at: both, what: throttle, action: DetachNetworkInterface, for: 3}
  expect: {moves: 0, outage: fault, log: ["it answers on the interface's address"], calls: 300}

# Each host has wanted to fence the other one for a while, and the way to EC2 opens for the holder when the standby's delay is over.
N8-heals-at-fencing:
  title: "The holder is cut off from everything, and is back when the other is about to fence it"
  fencing: ["on"]
  vary: {for: [10, 15]}
  steps:
    - isolate: {at: holder}
  expect: {moves: at most 1, holder: any, outage: fault + detection + fence + move, fenced: one, calls: 200}

# Where the members meet again before the old holder's monitor has missed the interface, Pacemaker takes it for active on
# both, and must stop it on the right one.
N8-heals-meanwhile:
  title: "The holder is cut off from everything, and is back while the other takes over"
  fencing: ["off", "on"]
  vary: {for: [1.5, 2, 2.5, 3]}
  steps:
    - isolate: {at: holder}
  expect: {moves: at most 1, holder: any, outage: fault + detection + move,
    fencing: {outage: fault + detection + fence + move, fenced: one, calls: 200}}

N9-ring-flapping:
  title: The ring is cut and healed in turns
  fencing: ["off", "on"]
  steps:
    - cut_ring: {for: 10, after: 10, times: 6, stretch: times}
  expect: {moves: 0, fencing: {fenced: standby, calls: 200}}

A1-api-down:
  title: "EC2 answers with errors, or not at all"
  vary: {what: [unavailable, drop-before]}
  steps:
    - api: {at: both, for: 15, stretch: for}
  expect: {moves: 0}

# The stop ends well without EC2, and leaves nothing up; the interface is served again where it can be had first.
A1-api-down-at-planned-move:
  title: The holder is taken out of service while EC2 is of no use
  vary: {what: [unavailable, throttle, error, hang]}
  steps:
    - api: {at: both, seconds: 60, for: 1, and_next: true}
    - standby_mode: {at: holder, for: 3, until: stopped}
  expect: {moves: at most 1, holder: any, outage: fault + retry + move, calls: 300}

# The start has 15 s instead of 180, and gives up by itself before they are over.
A2-api-down-at-planned-move:
  title: "EC2 answers the standby with errors alone, and the interface moves there by plan"
  steps:
    - start_timeout: {seconds: 15, and_next: true}
    - api: {at: standby, what: unavailable, and_next: true}
    - standby_mode: {at: holder, until: failed}
  expect: {moves: 1, holder: any, outage: fault + move, log: ["action=start rc=1 reason=\".*gave up after"], longest: 15}

A2-api-down-at-takeover:
  title: "EC2 answers with errors when it is needed, and until the lost host is back"
  steps:
    - api: {at: both, what: unavailable, for: 1, and_next: true}
    - power_cut: {at: holder, for: 10}
  expect: {moves: at most 1, holder: any, outage: fault + retry + detection + move, calls: 300}

A3-throttled:
  title: EC2 throttles every call
  ci: true
  steps:
    - api: {at: both, what: throttle, for: 15, stretch: for}
  expect: {moves: 0}

A3-throttled-at-takeover:
  title: EC2 throttles every second call when it is needed
  steps:
    - api: {at: both, what: throttle, probability: 0.5, for: 1, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move + 20}

A4-api-slow:
  title: EC2 takes its time for each call
  vary: {seconds: [5, 20, 60]}
  steps:
    - api: {at: both, what: latency, for: 15}
  expect: {moves: 0}

A4-api-slow-at-takeover:
  title: EC2 takes 5 s for each call when it is needed
  steps:
    - api: {at: both, what: latency, seconds: 5, for: 1, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move + 60}

A5-answer-lost:
  title: "EC2 has done what it was asked for, and its answer is lost"
  vary: {action: [AttachNetworkInterface, DetachNetworkInterface]}
  steps:
    - api: {at: both, what: drop-after, count: 1, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move + 20}

# Reads are dense after a write, and tell of it late.
A6-stale-reads:
  title: "EC2 tells how things were 5 s ago, when it is needed"
  steps:
    - setting: {name: stale_reads, value: 5.0, for: 1, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move + 30, calls: 150}

A7-garbled-answers:
  title: EC2 answers with what is no XML when it is needed
  steps:
    - api: {at: both, what: garbage, action: DescribeNetworkInterfaces, count: 2, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move + 20}

A7-garbled-attach:
  title: "EC2 attaches the interface by plan, and answers with what is no XML"
  steps:
    - api: {at: standby, what: garbage, action: AttachNetworkInterface, count: 1, and_next: true}
    - standby_mode: {at: holder, until: moved}
  expect: {moves: 1, holder: peer, outage: move}

A8-attach-denied-once:
  title: EC2 denies the attach of a planned move once
  steps:
    - api: {at: standby, what: error, code: UnauthorizedOperation, action: AttachNetworkInterface, count: 1, and_next: true}
    - standby_mode: {at: holder, until: moved}
  expect: {moves: 1, holder: peer, outage: move, log: ["action=start refused=\".*AttachNetworkInterface was refused: UnauthorizedOperation"]}

A8-denied:
  title: EC2 denies every call
  steps:
    - api: {at: both, what: error, code: UnauthorizedOperation, for: 15, stretch: for}
  expect: {moves: 0}

# Linux has one realtime clock for all namespaces: it is AWS's that goes wrong, which to a host is the same. Up to 15 min
# EC2 does not mind; beyond that it refuses what is signed, until that is signed by EC2's own clock.
A9-clock-off:
  title: "The hosts' clocks and EC2's differ, and the holder loses its power"
  vary: {value: [600, -600, 86400, -86400]}
  steps:
    - setting: {name: clock_skew, for: 15, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move, log: ["this host's clock is (10|1440) min (behind|ahead of) EC2's"]}

# As of a wrong region or endpoint, or of a clock that cannot be put right.
A9-refused:
  title: "EC2 takes no signature of the hosts'"
  vary: {code: [AuthFailure, RequestExpired]}
  steps:
    - api: {at: both, what: error, for: 15}
  expect: {moves: 0, log: ["action=check reason=\"(AuthFailure|RequestExpired): "]}

# Each call takes a second, so that the clock jumps in the middle of a start. It is AWS's clock (see A9). What a jump of
# its own clock does to Pacemaker is not in this.
A10-clock-jumps:
  title: The clock jumps while the standby takes over
  vary: {value: [86400, -86400]}
  steps:
    - api: {at: standby, what: latency, seconds: 1, and_next: true}
    - power_cut: {at: holder, for: 4, and_next: true}
    - setting: {name: clock_skew, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move + 15}

I1-imds-down:
  title: The instance metadata service is of no use
  vary: {what: [unavailable, hang]}
  steps:
    - imds: {at: both, for: 15}
  expect: {moves: 0}

I2-credentials-over:
  title: "The role's credentials are over, and there are no new ones"
  steps:
    - setting: {name: credentials_expired, value: true, for: 15}
  expect: {moves: 0, log: ["action=check reason=\"RequestExpired: "]}

I2-credentials-over-at-takeover:
  title: "The role's credentials are over when they are needed, and renewed later"
  steps:
    - power_cut: {at: holder, and_next: true}
    - setting: {name: credentials_expired, value: true, until: failed}
  expect: {moves: 1, holder: any, outage: fault + move + 10, log: ["action=start rc=1 reason=\".*RequestExpired"], calls: 100}

I3-stale-metadata:
  title: "The metadata service goes on to show the interface on the host that gave it up, also at its boot"
  steps:
    - setting: {name: stale_metadata, value: true, and_next: true}
    - standby_mode: {at: holder, until: moved}
    - reboot: {at: holder, for: 15}
  expect: {moves: 1, holder: peer, outage: move}

E1-detach-stuck:
  title: A polite detach from the lost host never ends
  ci: true
  steps:
    - setting: {name: dead_detach, value: stuck, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move + 10, log: [forced=true]}

# Force comes after the grace of 5 s, EC2 takes it, and the attachment still shows for 10 s.
# Reads are dense after each write: some 90 in this time.
E1-detach-stuck-and-slow:
  title: "A polite detach from the lost host never ends, and one with Force takes its time"
  steps:
    - setting: {name: dead_detach, value: stuck, and_next: true}
    - setting: {name: detach_delay, value: 15.0, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move + 15, calls: 115}

E2-no-link:
  title: "The interface is attached to the standby, and no link appears there"
  steps:
    - power_cut: {at: holder, and_next: true}
    - no_link: {at: standby, until: failed, within: 90}
  expect: {moves: 2, holder: any, outage: fault + move, log: ["is attached, but no link with the MAC .* it was detached again"], longest: 30}

# It could as well be the other host that is taking it, so this one leaves it to that.
E3-detached:
  title: Somebody detaches the interface
  steps:
    - eni_detached: {for: 2, until: flowing}
  expect: {moves: 1, holder: peer, outage: monitor + move}

# The monitor tells of its absence within 5 s, and a start tries after the hold-down, 10 s later.
E4-moved-away:
  title: Somebody moves the interface to an instance that is none of the pair
  steps:
    - eni_moved_away: {for: 20}
  expect: {moves: 1, holder: any, outage: fault + move + 10,
    log: ["action=start rc=1 reason=\"eni-\\w+ is attached to i-\\w+ .*DetachNetworkInterface was refused: UnauthorizedOperation"]}

E5-moved:
  title: Somebody moves the interface to the standby
  steps:
    - eni_moved: {for: 8, until: flowing}
  expect: {moves: at most 1, holder: any, outage: fault + monitor + move + retry}

# The holder cannot know that nobody is to start it there: it leaves it alone for the hold-down (10 s), and takes it back.
E5-moved-to-reserve:
  title: "Somebody moves the interface to the standby, which is out of service"
  steps:
    - standby_mode: {at: standby, and_next: true}
    - eni_moved: {until: flowing}
  expect: {moves: 1, holder: same, outage: monitor + move + 10}

# A code that bars the host for good would be wrong: EC2 also says so while it is not consistent yet, or of another region.
E6-deleted:
  title: Somebody deletes the interface
  steps:
    - eni_deleted: {for: 8}
  expect: {moves: 1, holder: any, outage: fault + move + 10, log: ["action=start rc=1 reason=\".*there is no eni-\\w+ .*in eu-west-1"]}

E7-index-taken:
  title: "The standby has another interface at the device index, and takes over"
  steps:
    - more_interfaces: {at: standby, count: 1, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move, log: [step=attach .*device_index=2]}

# The holder comes back, and its boot has cost it the connections.
E7-no-room:
  title: The standby has as many interfaces as its type can have
  steps:
    - more_interfaces: {at: standby, count: 2, and_next: true}
    - power_cut: {at: holder, until: failed}
  expect: {moves: 1, holder: any, outage: fault + boot + move + 10, flows: any,
    log: ["action=start rc=1 reason=\".*AttachNetworkInterface was refused: AttachmentLimitExceeded"]}

E8-delete-on-termination:
  title: "Somebody has the interface deleted with the holder's instance"
  steps:
    - delete_on_termination: {for: 25}
  expect: {moves: 0, outage: keep, log: [DeleteOnTermination is on]}

E9-elastic-ip-off:
  title: Somebody takes the Elastic IP off the interface
  steps:
    - eip_off: {for: 25}
  expect: {moves: 0, outage: fault, log: [has no Elastic IP]}

E10-source-dest-check:
  title: "Somebody switches the interface's source/dest check on"
  steps:
    - source_dest_check_on: {for: 25}
  expect: {moves: 0, outage: fault, log: [source/dest check is on]}

E11-security-group:
  title: Somebody gives the interface another security group
  steps:
    - security_group_closed: {for: 25}
  expect: {moves: 0, outage: fault, log: [the security groups are]}

E12-route-gone:
  title: "Somebody deletes the clients' default route"
  steps:
    - route_gone: {for: 25}
  expect: {moves: 0, outage: fault, log: [0.0.0.0/0 of .* is missing]}

# Without rules the kernel answers what servers push with a RST: such connections die, whoever repairs the rules.
K1-rules-flushed:
  title: Every rule of the packet filter is gone
  ci: true
  vary: {at: [holder, standby]}
  steps:
    - rules_flushed: {for: 8}
  expect: {moves: 0, outage: monitor, flows: any, log: [repaired=]}

K2-sysctl-reset:
  title: "The holder's kernel forwards no more"
  steps:
    - sysctl: {at: holder, values: {ipv4/ip_forward: 0}, for: 8}
  expect: {moves: 0, outage: monitor, log: [repaired=]}

K3-table-full:
  title: "A client's scan fills the holder's table of connections"
  steps:
    - table_full: {at: holder, for: 8}
  expect: {moves: 0, log: [the table of connections is nearly full]}

K4-ports-exhausted:
  title: A client has more flows to one server than the interface has ports for them
  steps:
    - ports_exhausted: {at: holder, for: 8}
  expect: {moves: 0}

K5-address-removed:
  title: The floating address is taken off its link
  steps:
    - address_removed: {at: holder, for: 8}
  expect: {moves: 0, outage: monitor, log: [repaired=]}

K5-link-down:
  title: The floating link is set down
  steps:
    - link_down: {at: holder, for: 8, until: flowing}
  expect: {moves: at most 1, holder: same, outage: monitor + move}

K5-primary-link-down:
  title: The active node's primary link is set down
  steps:
    - primary_link_down: {at: holder, for: 15}
  expect: {moves: 0}

K5-routes-removed:
  title: "The interface's routing table is emptied"
  steps:
    - routes_removed: {at: holder, for: 8}
  expect: {moves: 0, outage: monitor, log: [repaired=]}

# Debian's cloud images have no NetworkManager. cloud-init would have networkd do the same.
K6-networkd:
  title: "systemd-networkd is told to take the interface in hand, and is restarted"
  steps:
    - networkd: {at: holder, for: 8}
  expect: {moves: 0}

K6-networkd-at-planned-move:
  title: The interface moves by plan to a host on which systemd-networkd is restarted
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

K7-sync-cut:
  title: "conntrackd's messages are lost"
  steps:
    - cut_replication: {for: 10}
  expect: {moves: 0}

S1-wrong-key:
  title: "A host has another key than the ring: it is refused, and comes back with its own"
  steps:
    - wrong_key: {at: standby, for: 5, until: alone}
  expect: {moves: 0, log: [Digest does not match]}

S2-hostile-client:
  title: "A client tries what is not for it: ring, replication, pcsd, and the host's credentials"
  steps:
    - hostile_client: {at: holder, for: 2}
  expect: {moves: 0}

# A stable day: --long 86400.
L1-left-alone:
  title: "Nobody does anything: no move, no change, and the daemons stay as they are"
  steps:
    - left_alone: {for: 60, stretch: for}
  expect: {moves: 0}

# Rows without a case, each with the reason why the lab cannot do it.
excluded:
  L2: "It is no single case: --random N --seed S plays it, with the same checker."
# Rows without a case until somebody writes one.
todo: []
