# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Roll out a configuration that Terraform has written to S3 (pair.json) across the NAT instances of a cluster.

There is no control node. Each instance runs the playbook `configure` on itself, and publishes a report in the bucket.
From the configuration and the reports of all instances, each one decides on its own next step:

- A new instance starts from the last configuration that worked, and completes its launch lifecycle hook once it could
  take over.
- A changed setting is applied by one instance at a time, the standby first. If that fails, the instance records the
  failure and returns to the last working configuration, and the others do not try.
- With a floating ENI, the active instance checks a new release before any instance applies it.
- A change of the members or of an egress IP is applied in stages, which all instances pass together.
  A removed instance that is still running leaves the cluster before the last stage.
- A new egress IP, or that of another NAT, is associated last, when all instances are ready for it (the cutover).
- A change in the VPC, such as a new subnet of a served route table, is applied by all instances at once.
- An instance with an outdated image or type hands its traffic over and terminates itself, one at a time.
- While `terraform apply` waits, each instance signals success, or the reason for a failure.

Pure modules: `model` (data), `layout` (order and addresses of the nodes), `clients` and `nat64` (who is served),
`launch` (when an instance is outdated), `cutover` (which addresses and routes move), `decisions` (the next step),
`bans` (an operator's Pacemaker bans), `rounds` (the loop's other decisions) and `readiness` (when a wait is over).
I/O: `store` (the bucket), `cloud` (other AWS APIs), `vpc_cache`, `node` (this machine), `packages` (apt), `waits`,
`reporter`, `membership`, `identity` (restored instances), `cutover_tracker`, `route_repair`, `probe_records` and
`migrations` (instances of earlier modules).
`steps` carries a decision out, and `loop` joins everything.

Every instance can write below hosts/ in the bucket, so nothing that is read from there may become code or a setting.
"""
