# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# Faults and their expected outcomes for per-zone clusters. A case name starts with its row in the fault table.

# No remaining node has the conntrack state.
Z1-both-power-cut:
  title: "Both hosts lose their power at once, and boot together"
  steps:
    - power_cut: {at: both, for: 3}
  expect: {moves: at most 2, holder: any, outage: fault + boot + detection + move, others: fault + boot + detection + move, flows: any}

# The clients of the first host have nobody: only these two hosts can serve them.
Z1-neighbours-power-cut:
  title: Two of three hosts lose their power
  hosts: [3]
  steps:
    - power_cut: {at: both, for: 15}
  expect: {moves: at most 2, holder: any, outage: fault + boot + detection + move, others: detection + move, flows: any, flows_of_others: all}

Z1-power-cut:
  title: A host loses its power
  ci: true
  steps:
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move}

# The new host waits until EC2 shows what it has written, and keeps what it has taken.
Z1-power-cut-old-answers:
  title: "A host loses its power, and EC2 tells how things were some seconds ago"
  vary: {value: [2.0, 5.0]}
  steps:
    - setting: {name: stale_reads, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move + 7}

Z1-reboot:
  title: A host falls over and boots at once
  steps:
    - reboot: {at: holder, for: 3, until: flowing}
  expect: {moves: at most 1, holder: any, outage: detection + move + boot, flows: moved}

# Its clients are lost with it. When they are back, the other host serves them.
Z2-zone-lost:
  title: A zone is lost
  steps:
    - zone_lost: {at: holder, for: 10, until: moved}
  expect: {moves: 1, holder: peer, outage: fault}

# Its stand-in hears no host, and reaches EC2: that says that nobody else serves the second host's clients.
Z3-third-cut-second-power-cut:
  title: "The third host is cut off from the others, and the second loses its power"
  hosts: [3]
  steps:
    - isolate: {at: third, partners: [ring], for: 5, and_next: true}
    - power_cut: {at: standby, for: 30}
  expect: {moves: 1, holder: any, others: detection + move + 15}

Z3-two-of-three-cut:
  title: Two of three zones are cut from each other; both hosts reach the third one and EC2
  hosts: [3]
  vary: {between: ["holder, standby", "holder, third", "standby, third"]}
  steps:
    - cut_zones: {for: 30, until: told, stretch: for}
  expect: {moves: 0}

# Of two hosts, the other one takes over. Here the third host hears the one that serves, and the cluster stays whole.
Z3-two-of-three-cut-holder-without-api:
  title: Two of three zones are cut from each other; the host that serves does not reach EC2
  hosts: [3]
  steps:
    - isolate: {at: holder, partners: [api], and_next: true}
    - cut_zones: {for: 30, stretch: for}
  expect: {moves: 0}

# Of three hosts, the third one still hears both: see Z3-two-of-three-cut.
Z3-zones-cut:
  title: The zones are cut from each other; both hosts reach EC2
  hosts: [2]
  ci: true
  steps:
    - cut_zones: {for: 20, until: alone, stretch: for}
  expect: {moves: 0}

Z3-zones-cut-clock-off:
  title: "The zones are cut from each other, and the hosts' clocks are some minutes off EC2's"
  hosts: [2]
  vary: {value: [200, -200]}
  steps:
    - setting: {name: clock_skew, and_next: true}
    - cut_zones: {for: 25}
  expect: {moves: 0}

# Nobody can hear the host that serves, so the other one takes over. It reaches no clients before the zones are joined again.
Z3-zones-cut-holder-without-api:
  title: "The zones are cut from each other; the host that serves does not reach EC2, the other one does"
  hosts: [2]
  steps:
    - isolate: {at: holder, partners: [api], and_next: true}
    - cut_zones: {for: 15, until: moved}
  expect: {moves: 1, holder: peer, outage: fault + detection + move, taken: true}

# Of three hosts, the third one still hears both: see Z3-two-of-three-cut.
Z3-zones-cut-old-answers:
  title: "The zones are cut from each other, and EC2 tells how things were some seconds ago"
  hosts: [2]
  vary: {value: [2.0, 5.0]}
  steps:
    - setting: {name: stale_reads, and_next: true}
    - cut_zones: {for: 20, until: alone}
  expect: {moves: 0}

Z3-zones-cut-one-way:
  title: No packet comes from one zone to the other
  vary: {way: [from holder, from standby]}
  steps:
    - cut_zones: {for: 20, stretch: for}
  expect: {moves: 0}

# When zones lose each other, many customers ask EC2 at once.
Z3-zones-cut-storm:
  title: "The zones are cut from each other, and EC2 throttles a share of all calls meanwhile"
  hosts: [2]
  vary: {probability: [0.5, 0.8]}
  steps:
    - api: {at: both, what: throttle, and_next: true}
    - cut_zones: {for: 40}
  expect: {moves: 0, calls: 400}

Z3-zones-cut-throttled:
  title: "The zones are cut from each other, and EC2 refuses the first words of who serves"
  vary: {what: [throttle, drop-before, drop-after]}
  steps:
    - api: {at: holder, action: CreateTags, count: 1, and_next: true}
    - cut_zones: {for: 20}
  expect: {moves: 0}

Z3-zones-cut-without-api:
  title: "The zones are cut from each other, and no host reaches EC2"
  steps:
    - isolate: {at: both, partners: [api], and_next: true}
    - cut_zones: {for: 20, stretch: for}
  expect: {moves: 0}

Z3-zones-flapping:
  title: The zones are cut from each other and joined in turns
  steps:
    - cut_zones: {for: 5, after: 5, times: 4, stretch: times}
  expect: {moves: 0}

Z3-zones-lossy:
  title: A third of the packets between the zones is lost
  steps:
    - cut_zones: {percent: 33, for: 20, stretch: for}
  expect: {moves: 0}

Z4-frozen:
  title: "A host's user space stands still; its kernel goes on, and answers"
  steps:
    - freeze: {at: holder, for: 12, until: alone, stretch: for}
  expect: {moves: 0}

Z4-isolated:
  title: "A host is cut off from everything, and comes back"
  steps:
    - isolate: {at: holder, for: 15, until: moved}
  expect: {moves: 1, holder: peer, outage: detection + move}

Z4-paused:
  title: "The whole machine stands still for longer than the token, and goes on"
  steps:
    - pause: {at: holder, for: 8}
  expect: {moves: 1, holder: peer, outage: fault + detection + move}

Z4-paused-goes-home:
  title: "A machine stands still, and its service comes home by itself"
  steps:
    - pause: {at: holder, for: 5, until: moved}
    - goes_home: {until: home, within: 120}
  expect: {moves: 2, holder: same, outage: fault + detection + move, outages: 1}

# With --sweep 2 8 0.1 for every moment of the takeover at which the host may be back.
Z4-paused-holder:
  title: "A machine stands still, as EC2 moves it alive, and is back in the middle of the takeover"
  vary: {for: [2.2, 4.1]}
  steps:
    - pause: {at: holder}
  expect: {moves: at most 1, holder: any, outage: fault + detection + move, outages: 1}

Z4-paused-meanwhile:
  title: "The whole machine stands still, and goes on while the other host takes over"
  vary: {for: [2.5, 3.5, 4.5]}
  steps:
    - pause: {at: holder}
  expect: {moves: at most 1, holder: any, outage: fault + detection + move}

Z4-paused-with-both:
  title: A machine stands still that serves the clients of both zones
  vary: {for: [3, 6]}
  steps:
    - planned_move
    - pause: {at: standby}
  expect: {moves: at most 3, holder: any, outage: fault + detection + move, others: fault + detection + move, outages: 1}

# The first host serves the third one's clients. Nobody can serve those of the second before one of the two is back.
Z4-third-isolated-second-power-cut:
  title: "The third host is cut off from everything, and the second loses its power"
  hosts: [3]
  steps:
    - isolate: {at: third, for: 8, and_next: true}
    - power_cut: {at: standby, for: 8}
  expect: {moves: at most 2, holder: any, others: fault + boot + detection + move, third: detection + move, flows_of_others: any}

Z5-address-moved:
  title: Somebody has the Elastic IP lead to the other host
  steps:
    - address_moved: {for: 5, until: flowing}
  expect: {moves: at most 1, holder: any, outage: fault + monitor + move + retry}

Z5-address-off:
  title: "Somebody takes the Elastic IP off the host's interface"
  steps:
    - address_off: {for: 25}
  expect: {moves: 0, outage: fault, log: [has no Elastic IP]}

Z5-address-swapped:
  title: "Somebody has the Elastic IP lead to the other host, and back"
  steps:
    - address_swapped: {seconds: 4, for: 5, until: flowing}
  expect: {moves: at most 1, holder: any, outage: fault + monitor + move + retry}

Z5-route-moved:
  title: "Somebody has the clients' routes lead to the other host"
  steps:
    - route_moved: {for: 15}
  expect: {moves: 0}

Z6-answer-lost:
  title: "EC2 has done what a takeover asked for, and its answer is lost"
  vary: {action: [DisassociateAddress, AssociateAddress, ReplaceRoute]}
  steps:
    - api: {at: standby, what: drop-after, count: 1, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move + 5}

Z6-api-down:
  title: "EC2 answers with errors when it is needed, and until the lost host is back"
  steps:
    - api: {at: both, what: unavailable, for: 1, and_next: true}
    - power_cut: {at: holder, for: 10}
  expect: {moves: at most 1, holder: any, outage: fault + retry + detection + move, flows: moved, calls: 300}

Z6-routes-fail:
  title: "EC2 gives the Elastic IP to the other host, and fails for the routes"
  vary: {what: [unavailable, drop-before, garbage, throttle]}
  steps:
    - api: {at: standby, action: ReplaceRoute, count: 3, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move + 10}

Z6-throttled:
  title: EC2 throttles every second call of a takeover
  steps:
    - api: {at: both, what: throttle, probability: 0.5, for: 1, and_next: true}
    - power_cut: {at: holder, for: 1, until: flowing}
  expect: {moves: 1, holder: peer, outage: detection + move + 20}

# The lab's relay between zones loses packets on a busy machine. A move that fails loses 200 and more.
Z7-api-errors:
  title: "A service moves by plan, and EC2 refuses a call once, or its answer is lost"
  vary: {action: [AssociateAddress, ReplaceRoute], what: [throttle, drop-after]}
  steps:
    - api: {at: standby, count: 1, and_next: true}
    - planned_move: {for: 3}
  expect: {moves: 1, holder: peer, lost: 50}

Z7-goes-home:
  title: "A host loses its power, and its service comes home by itself"
  steps:
    - power_cut: {at: holder, for: 1, until: flowing}
    - goes_home: {until: home, within: 120}
  expect: {moves: 2, holder: same, outage: detection + move}

Z7-new-host-power-cut:
  title: The new host loses its power as a service has moved to it by plan
  vary: {head_start: [0.0, 1.0, 2.0]}
  steps:
    - planned_move: {and_next: true}
    - power_cut: {at: standby, for: 1, until: flowing}
  expect: {moves: at most 3, holder: any, outage: detection + move, others: detection + move}

Z7-new-host-power-cut-between-probes:
  title: "The target of a switchover loses power; the last probe that it answers is for its primary address"
  steps:
    - planned_move: {head_start: 1.5, and_next: true}
    - probes_lost: {for: 0.3, and_next: true}
    - power_cut: {at: standby, for: 1, until: flowing}
  expect: {moves: at most 3, holder: any, outage: detection + move, others: detection + move}

# The lab's relay between zones loses packets on a busy machine. A move that fails loses 200 and more.
Z7-planned-move:
  title: A service moves by plan; its association or its route takes effect late
  vary: {name: [association_delay, route_delay]}
  steps:
    - setting: {value: 6, and_next: true}
    - planned_move: {for: 8}
  expect: {moves: 1, holder: peer, lost: 50}

Z8-corosync-killed-alone:
  title: "A host has no power, and Corosync dies on the one that serves all clients; its unit brings it back"
  hosts: [2]
  steps:
    - power_cut: {at: holder, until: moved, and_next: true}
    - kill: {at: standby, daemon: corosync, after: 4, for: 20}
  expect: {moves: at most 2, holder: any, outage: detection + move, outages: 1, calls: 200}

Z8-corosync-killed-everywhere:
  title: Corosync dies on both hosts at once
  steps:
    - kill: {daemon: corosync, at: both, for: 8}
  expect: {moves: 0}

Z8-daemon-killed:
  title: A daemon of the cluster dies
  vary: {daemon: [corosync, pacemakerd, pacemaker-controld, pacemaker-execd, watcher, conntrackd]}
  steps:
    - kill: {at: holder, for: 8}
  expect: {moves: 0}

Z9-forwarding-off:
  title: "A host's kernel forwards no more"
  steps:
    - sysctl: {at: holder, values: {ipv4/ip_forward: 0}, for: 8}
  expect: {moves: 0, outage: monitor, log: [repaired=]}

# The node still answers probes on its NAT ENI, so there is no failover and it must keep forwarding.
Z9-primary-link-down:
  title: The active node's primary link is set down
  steps:
    - primary_link_down: {at: holder, for: 15}
  expect: {moves: 0}

# Without rules the kernel answers what servers push with a RST: such connections die, whoever repairs the rules.
Z9-rules-flushed:
  title: Every rule of the packet filter is gone
  steps:
    - rules_flushed: {at: holder, for: 8}
  expect: {moves: 0, outage: monitor, flows: any, log: [repaired=]}

# Rows without a case, each with the reason why the lab cannot do it.
excluded:
  Z10: "It is no single case: --services --random N --seed S plays it, with the same checker."
# Rows without a case until somebody writes one.
todo: []
