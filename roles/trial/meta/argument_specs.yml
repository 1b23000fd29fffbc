# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Test failovers from a client's point of view
    description:
      - Starts a client in one of the clients' subnets, and a server with a public address. The client sends packets and holds connections through the
        cluster. Meanwhile the role moves, reboots, crashes and stops the active instance.
      - In multi-AZ, each service gets a client, and the faults hit the instances in turns.
      - It prints what the client saw, and writes it into O(trial_folder) as C(trial-PAIR.json) and C(trial-PAIR.svg).
      - Client and server have the tag C(evernat:trial). The role removes them at the end, and what an interrupted run has left.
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
      trial_faults:
        type: list
        elements: str
        choices: [planned_move, reboot, crash, stop]
        default: [planned_move, reboot, crash, stop]
        description:
          - What happens to the active instance, in this order.
          - V(planned_move) moves the NAT ENI, as the playbook C(switchover) does. V(reboot) shuts the instance down and boots it. V(crash) resets it
            without a shutdown, as a kernel panic does. V(stop) has EC2 stop the instance, and start it again.
          - V(stop) is left out if the cluster has a Spot Instance, because EC2 does not stop those.
      trial_runs:
        type: int
        default: 3
        description: How often each fault is injected, and EC2 is asked to detach and attach the NAT ENI, to measure its part.
      trial_confirm:
        type: bool
        default: true
        description: Whether to ask before anything is started.
      trial_despite_troubles:
        type: bool
        default: false
        description: Whether to test a cluster that has problems. It shows what these mean to the clients.
      trial_subnet_id:
        type: str
        default: ""
        description:
          - Subnet for the client. By default the first one whose default route leads to the cluster.
          - In multi-AZ, it is for the client of the service that this subnet uses.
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
        description: Folder for the results. Unless given, the current one.
