# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Variables of the trial role, for validation, ansible-doc and the README. The NAT ENI is the interface for client traffic.
argument_specs:
  main:
    short_description: Test failovers from a client's point of view
    description:
      - Starts a client in one of the clients' subnets, and a server with a public address. The client sends packets and holds connections through the
        cluster. Meanwhile the role moves, reboots, crashes and stops the active instance. It can also hang it.
      - In multi-AZ, each egress IP gets a client, and the faults rotate through the instances.
      - It prints the client's measurements, and saves them in O(trial_folder) as C(trial-PAIR.json) and C(trial-PAIR.svg).
      - Client and server have the tag C(evernat:trial). The role removes them at the end, along with any leftovers of an interrupted run.
      - The playbook C(evernat.aws.trial) verifies the cluster first, and runs this role.
    author:
      - evernat.aws contributors
    options:
      trial_pair:
        type: str
        description: Name of the cluster. Unless given, O(evernat.aws.provision#role:main:provision_name).
      trial_region:
        type: str
        description: AWS region. Unless given, O(evernat.aws.provision#role:main:provision_region).
      trial_tags:
        type: dict
        description: Additional tags for the temporary resources. Unless given, O(evernat.aws.provision#role:main:provision_tags).
      trial_faults:
        type: list
        elements: str
        choices: [planned_move, reboot, crash, stop, hang, terminate]
        default: [planned_move, reboot, crash, stop]
        description:
          - Faults to inject into the active instance, in this order.
          - V(planned_move) moves the traffic, as the playbook C(switchover) does. V(reboot) shuts the instance down and boots it. V(crash) resets it
            without a shutdown. V(stop) has EC2 stop the instance, and start it again.
          - V(stop) is left out if the cluster has a Spot Instance, because EC2 does not stop those.
          - V(hang) causes a kernel panic, so the instance stays dead while EC2 reports it as running. With kdump, it reboots early. Where a panic is not
            possible, V(hang) freezes the services and takes the network links down.
          - V(terminate) has EC2 terminate the instance, and waits for its automatic replacement for up to three times O(trial_timeout).
      trial_hang_seconds:
        type: int
        default: 120
        description:
          - Seconds until a hung instance resets itself, even if you interrupt the trial. From 30 to 600.
          - If the instance fails its status checks for several minutes, Auto Scaling may replace it.
      trial_runs:
        type: int
        default: 3
        description: Number of times to inject each fault, and to time how long EC2 takes to detach and attach the NAT ENI.
      trial_confirm:
        type: bool
        default: true
        description: Whether to ask before anything is started.
      trial_despite_troubles:
        type: bool
        default: false
        description: Whether to test a cluster that has problems. It shows how they affect the clients.
      trial_subnet_id:
        type: str
        default: ""
        description:
          - Subnet for the client. By default the first one whose default route leads to the cluster.
          - In multi-AZ, it is for the client of the egress IP that this subnet uses.
      trial_instance_type:
        type: str
        default: ""
        description: Instance type of client and server. By default that of the cluster's instances.
      trial_timeout:
        type: int
        default: 300
        description: Seconds to wait for each step, such as the boot of an instance.
      trial_folder:
        type: str
        description: Directory for the results. By default, the current one. It is created if necessary.
