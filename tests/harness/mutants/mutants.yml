# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Plausible bugs, each with the test that detects it. `tests/run mutants` applies them one at a time to a copy of the
# checkout. `old` must occur exactly once in `file` and is replaced by `new`. No `test` needs root or running hosts.

# --- moving an ENI ----------------------------------------------------------------------------------------------------

- mutant: the first detach is forced
  file: plugins/module_utils/_evernat_core/eni_plan.py
  old: return Detach(held.attachment_id, force=False)
  new: return Detach(held.attachment_id, force=True)
  test: tests/unit/plugins/module_utils/_evernat_core/test_eni_plan.py::test_step

- mutant: a graceful detach that hangs is never forced
  file: plugins/module_utils/_evernat_core/eni_plan.py
  old: "if facts.now >= grace_end:"
  new: "if False:"
  test: tests/unit/plugins/module_utils/_evernat_core/test_eni_move.py::test_force_once_after_the_grace

- mutant: an acknowledged forced detach is repeated while EC2 still reports the attachment
  file: plugins/module_utils/_evernat_core/eni_plan.py
  old: "if held.attachment_id in facts.forced:"
  new: "if False:"
  test: tests/unit/plugins/module_utils/_evernat_core/test_eni_move.py::test_force_once_after_the_grace

- mutant: the ENI is detached from any current holder, not only from the original one
  file: plugins/module_utils/_evernat_core/eni_plan.py
  old: "if facts.aimed_id not in (None, held.attachment_id):"
  new: "if False:"
  test: tests/unit/plugins/module_utils/_evernat_core/test_eni_move.py::test_a_lost_race_names_the_winner_and_leaves_it_alone

- mutant: a lost response to a write aborts the move, although the write may have succeeded
  file: plugins/module_utils/_evernat_core/eni_move.py
  old: "if error.lost or error.busy or"
  new: "if error.busy or"
  test: tests/unit/plugins/module_utils/_evernat_core/test_eni_move.py::test_a_lost_reply_to_an_attach_that_took_effect_is_success

- mutant: the first read of the ENI is cached and never refreshed
  file: plugins/module_utils/_evernat_core/eni_move.py
  old: interface = self._call(DESCRIBE,
  new: interface = self.last or self._call(DESCRIBE,
  test: tests/unit/plugins/module_utils/_evernat_core/test_eni_move.py::test_a_plain_move

- mutant: a move polls EC2 without any delay
  file: plugins/module_utils/_evernat_core/eni_move.py
  old: interval = min(MAX_POLL_SECONDS, max(MIN_POLL_SECONDS, waited * POLL_FRACTION))
  new: interval = 0.0 * waited
  test: tests/unit/plugins/module_utils/_evernat_core/test_eni_move.py::test_reads_are_as_dense_as_the_wait_is_short

- mutant: a response that is not XML aborts the move instead of being retried
  file: plugins/module_utils/_evernat_core/api.py
  old: '"ConnectionError", "BadAnswer", '
  new: '"ConnectionError", '
  test: tests/unit/plugins/module_utils/_evernat_core/test_eni_plan.py::test_error_class

# --- start, stop and monitor actions ----------------------------------------------------------------------------------

- mutant: start ignores the hold-down time of another node's recent attachment
  file: agent/evernat/resources/guard.py
  old: left = 0.0 if age is None else self._holddown - age
  new: left = 0.0
  test: tests/unit/agent/resources/eni/test_agent.py::test_start_waits_for_the_end_of_the_holddown

- mutant: start takes the ENI from a holder that responds to probes
  file: agent/evernat/resources/guard.py
  old: "if self._answers():"
  new: "if False:"
  test: tests/unit/agent/resources/eni/test_agent.py::test_start_never_takes_it_from_a_holder_that_answers

- mutant: the watcher allows its node to take the ENI from a holder that responds to probes
  file: agent/evernat/watcher/decision.py
  old: return _barred(ELSEWHERE)
  new: return _free(ELSEWHERE)
  test: tests/unit/agent/watcher/test_agent.py::test_the_judgement

- mutant: a node claims an Elastic IP after detecting that the peer has taken it
  file: agent/evernat/watcher/partition/claims.py
  old: "  if self._ownership.is_lost:"
  new: "  if False:"
  test: tests/unit/agent/watcher/partition/test_claims.py::test_the_source_of_a_switchover_writes_no_claim_when_the_target_fails

- mutant: start exits with 7 on an EC2 error, which Pacemaker treats as cleanly stopped
  file: agent/evernat/resources/mover.py
  old: raise Failure(explain(error)) from error
  new: raise Failure(explain(error), 7) from error
  test: tests/unit/agent/resources/eni/test_agent.py::test_an_api_error_is_a_soft_failure_of_start

- mutant: start brings the link up before the peer's connections are committed to the kernel
  file: agent/evernat/resources/start.py
  old: |2
            self._wait_for_connections()
            self._configure()
  new: |2
            self._configure()
            self._wait_for_connections()
  test: tests/unit/agent/resources/eni/test_agent.py::test_connections_are_there_before_the_link_comes_up

- mutant: start logs its EC2 client, including the session token
  file: agent/evernat/resources/start.py
  old: instance=self.mover.instance_id or None,
  new: instance=self.mover.instance_id or None, client=vars(self.deps.client),
  test: tests/unit/agent/resources/eni/test_agent.py::test_a_start_logs_these_fields_and_no_others

- mutant: start does not commit the peer's connections
  file: agent/evernat/replication/loader.py
  old: self._run([conntrackd.COMMAND, "-c"], COMMIT_SECONDS)
  new: pass
  test: tests/unit/agent/replication/test_commit.py::test_a_commit_returns_its_count_and_duration

- mutant: start does not check whether udev has renamed the link in the meantime
  file: agent/evernat/kernel/netconfig.py
  old: "if _is_same(link, find_link(config.mac, links)):"
  new: "if True:"
  test: tests/unit/agent/kernel/test_netconfig.py::test_a_start_lives_through_a_rename_at_each_moment

- mutant: the ENI's link keeps an MTU of 1500 and drops jumbo frames from the VPC
  file: agent/evernat/kernel/netconfig.py
  old: "if link.mtu < mtu:"
  new: "if link.mtu > mtu:"
  test: tests/unit/agent/kernel/test_netconfig.py::test_the_link_takes_the_packets_of_the_vpc

- mutant: a probe keeps the repair history, so a resource cleanup does not clear the warning
  file: agent/evernat/resources/monitor.py
  old: path.forget_repairs()
  new: pass
  test: tests/unit/agent/resources/test_repair.py::test_a_probe_as_an_operators_cleanup_has_it_run_ends_the_complaint

- mutant: stop returns 0 as soon as EC2 accepts the detach, while the link is still up
  file: agent/evernat/resources/stop.py
  old: stop_locally(call)
  new: pass
  test: tests/unit/agent/resources/eni/test_agent.py::test_stop_fails_if_the_link_stays_up

- mutant: an action ignores Pacemaker's timeout
  file: agent/evernat/pacemaker/ocf.py
  old: deadline = Deadline(action_seconds(environ, action.timeout))
  new: deadline = Deadline(86400.0)
  test: tests/unit/agent/pacemaker/test_ocf.py::test_an_action_has_the_time_that_pacemaker_gives

- mutant: monitor also calls EC2 and treats an API error as "not running"
  file: agent/evernat/resources/monitor.py
  old: "    if netconfig.is_stopped(view, config):\n"
  new: |2
        from _evernat_core.api import ApiError
        from evernat.resources.dependencies import Dependencies

        try:
            Dependencies(call.settings).client.describe(call.settings.interface_id, 3.0)
        except ApiError:
            return ocf.OCF_NOT_RUNNING
        if netconfig.is_stopped(view, config):
  test: tests/unit/agent/resources/eni/test_agent.py::test_an_api_error_is_nothing_to_monitor

- mutant: monitor fails instead of repairing
  file: agent/evernat/resources/repair.py
  old: "if may_repair and found.has_carrier:"
  new: "if False:"
  test: tests/unit/agent/resources/test_repair.py::test_the_next_step

- mutant: a link that has lost its address is treated as a stopped resource
  file: agent/evernat/kernel/netconfig.py
  old: return view.link is None or (not view.link.up and not view.has_address(self.ip))
  new: return view.link is None or not view.link.up or not view.has_address(self.ip)
  test: tests/unit/agent/kernel/test_netconfig.py::test_stopped_means_no_link_or_down_without_address

- mutant: the data path is assumed to be unchanged, so its check command never runs
  file: agent/evernat/kernel/data_path.py
  old: return not self.command or fingerprint() == self.load_state().good
  new: return True
  test: tests/unit/agent/resources/test_repair.py::test_missing_rules_are_applied_before_the_link_is_configured

- mutant: the drift check ignores DeleteOnTermination
  file: plugins/module_utils/_evernat_core/drift.py
  old: "if seen.delete_on_termination:"
  new: "if False:"
  test: tests/unit/agent/watcher/checks/test_drift.py::test_each_drift_is_found_by_its_name

- mutant: an invalid errno in a netlink response makes monitor exit without its reason
  file: agent/evernat/kernel/netlink.py
  old: "if not 0 <= code <= MAX_ERRNO:"
  new: "if False:"
  test: tests/unit/agent/kernel/test_netlink.py::test_whatever_the_kernel_answers_is_read_or_an_error_of_its

- mutant: the wait for a process that survives SIGKILL uses the whole deadline, even one of days
  file: agent/evernat/watcher/agent.py
  old: deadline = deadline.part(KILL_WAIT_SECONDS)
  new: pass
  test: tests/unit/agent/watcher/test_agent.py::test_a_long_timeout_does_not_extend_the_wait_for_an_unkillable_process

- mutant: a number in an EC2 response is parsed by int() without validation
  file: agent/evernat/aws/responses.py
  old: index = parsers.number(text)
  new: index = int(text)
  test: tests/unit/agent/aws/test_responses.py::test_an_interface_is_read_or_refused

- mutant: stop does not verify that the link is down
  file: agent/evernat/resources/stop.py
  old: "if is_up:"
  new: "if False:"
  test: tests/unit/agent/resources/test_stop.py::test_leftover_state_fails_the_stop

- mutant: the route to the internet is added without its MTU
  file: agent/evernat/kernel/netlink.py
  old: "if route.mtu:"
  new: "if False:"
  test: tests/unit/agent/kernel/test_netconfig_real_kernel.py::test_a_shared_interface

- mutant: status reports a hung watcher as healthy
  file: agent/evernat/health/collector.py
  old: abs(beat.age()) > MAX_AGE_SECONDS
  new: abs(beat.age()) < 0
  test: tests/unit/agent/health/test_snapshot.py::test_a_watcher_that_does_not_work

# --- one node per Availability Zone -----------------------------------------------------------------------------------

- mutant: start takes the Elastic IP even from a node that has just acquired it
  file: agent/evernat/resources/eip/association.py
  old: '"AllowReassociation": str(from_other).lower(),'
  new: '"AllowReassociation": "true",'
  test: tests/unit/agent/resources/eip/test_mover.py::test_ec2_is_asked_in_its_own_words

- mutant: a node still updates routes after losing the Elastic IP again
  file: agent/evernat/resources/eip/route_mover.py
  old: "if self._now() - held_at > ROUTE_SECONDS:"
  new: "if False:"
  test: tests/unit/agent/resources/eip/test_mover.py::test_a_node_that_was_paused_after_the_association_writes_no_route

- mutant: a failover takes a NAT64 route that belongs to another NAT
  file: agent/evernat/resources/eip/routes.py
  old: " and targets[route].interface_id in interface_ids"
  new: ""
  test: tests/unit/agent/resources/eip/test_dry_run.py::test_only_the_clusters_routes_are_tried

- mutant: a NAT64 fault stops IPv4 NAT
  file: agent/evernat/resources/repair.py
  old: "if not line.startswith(translator.MISSING)"
  new: "if line"
  test: tests/unit/agent/resources/test_repair.py::test_a_nat64_fault_neither_fails_the_monitor_nor_reloads_the_rules

- mutant: a node that is no longer active still responds on the service address
  file: agent/evernat/kernel/netconfig.py
  old: found = [address for address in kernel.addresses() if address.ip == self.ip]
  new: found = [address for address in kernel.addresses() if address.ip == self.nat_ip]
  test: tests/unit/agent/resources/eip/test_mover.py::test_a_node_that_is_no_longer_active_stops_answering_probes

- mutant: a node that has just taken over gives up the service because of a stale EC2 read
  file: agent/evernat/watcher/partition/eip_witness.py
  old: "if not self._confirmation.is_here(client, seen):"
  new: "if location == WITH_PEER:"
  test: tests/unit/scenarios/test_failover_with_stale_reads.py::test_only_what_ec2_refuses_is_lost

- mutant: a node trusts an EC2 read that may predate the peer's claim
  file: agent/evernat/resources/eip/client.py
  old: "if age is not None and age < MILLISECOND:"
  new: "if seen:"
  test: tests/unit/scenarios/test_failover_with_stale_reads.py::test_a_later_read_sees_a_claim

- mutant: a failed switchover leaves the service address on the target node too
  file: agent/evernat/resources/eip/migrate.py
  old: "            netconfig.tear_down(config)\n            attributes.publish("
  new: "            attributes.publish("
  test: tests/unit/agent/resources/eip/test_migrate.py::test_a_planned_move_that_fails_leaves_nothing_on_the_new_host

- mutant: after a switchover, the old node fetches connections instead of sending them
  file: agent/evernat/cli/move_steps.py
  old: '"-B" if move.old == move.seen.name'
  new: '"-n" if move.old == move.seen.name'
  test: tests/unit/agent/cli/test_move_connections.py::test_the_old_host_sends_and_the_new_one_fetches

# --- node configuration and AWS calls ---------------------------------------------------------------------------------

- mutant: systemd-networkd removes the blackhole route that keeps client traffic off other routes
  file: roles/router/templates/evernat-router.sh.j2
  old: 'ip route replace blackhole default metric 9999 table "$table" protocol kernel'
  new: 'ip route replace blackhole default metric 9999 table "$table"'
  test: tests/snapshots/test_playbooks.py::test_files_written_on_a_node[settings-configure]

- mutant: the ban on a barred node requires both of its conditions on `wanted` instead of either
  file: roles/cluster/templates/constraints.xml.j2
  old: '-not-where-barred-unless" score="0" boolean-op="or">'
  new: '-not-where-barred-unless" score="0">'
  test: tests/snapshots/test_playbooks.py::test_files_written_on_a_node[settings-configure]

- mutant: nat_cluster does not wait for the nodes to join the cluster
  file: plugins/modules/nat_cluster.py
  old: cluster.wait_for(wanted["members"])
  new: pass
  test: tests/snapshots/test_playbooks.py::test_module_behavior

- mutant: teardown removes the cluster before the ten-second pause for canceling
  file: roles/provision/tasks/teardown.yml
  old: "      check_mode: true\n"
  new: ""
  test: tests/snapshots/test_playbooks.py::test_playbook_tasks[teardown]

- mutant: teardown releases a user-supplied Elastic IP
  file: plugins/plugin_utils/_provision/resources/elastic_ips.py
  old: _is_listed(found, address) or address.get("NetworkInterfaceId") not in own
  new: _is_listed(found, address) and address.get("NetworkInterfaceId") not in own
  test: tests/snapshots/test_calls.py::test_aws_calls[shared-interface]

- mutant: teardown leaves a policy attached to the role, which IAM then refuses to delete
  file: plugins/plugin_utils/_provision/resources/iam_role.py
  old: for arn in found.role["AttachedPolicies"]
  new: for arn in ()
  test: tests/snapshots/test_calls.py::test_aws_calls[own-network]

- mutant: the playbook does not pass the user-supplied Elastic IPs to teardown
  file: roles/provision/tasks/teardown.yml
  old: |2
            elastic_ips: "{{ __provision_wanted.elastic_ips }}"
  new: ""
  test: tests/snapshots/test_playbooks.py::test_playbook_tasks[teardown]

- mutant: the Corosync key is written as an ordinary file, so --diff shows it
  file: roles/cluster/tasks/configure/corosync.yml
  old: "secret: "
  new: "content: "
  test: tests/snapshots/test_playbooks.py::test_files_written_on_a_node[settings-configure]

- mutant: EC2 pagination stops after the second page
  file: plugins/module_utils/_aws/client.py
  old: while "MaxRecords" not in parameters
  new: if "MaxRecords" not in parameters
  test: tests/unit/plugins/module_utils/_aws/test_client.py::test_reads_are_filtered_and_follow_pages

- mutant: the egress filter's verdict is not replicated, so a failover resets accepted connections
  file: roles/router/templates/egress.rules.j2
  old: 'assured,"mark"'
  new: 'assured'
  test: tests/snapshots/test_playbooks.py::test_files_written_on_a_node[egress-configure-egress]

- mutant: the fast path bypasses the egress filter
  file: roles/router/templates/fast-path.rules.j2
  old: '{{ accepted }}flow add'
  new: 'flow add'
  test: tests/snapshots/test_playbooks.py::test_files_written_on_a_node[egress-configure-egress]

- mutant: a switchover's target resets connections that the source's egress filter has accepted
  file: roles/router/templates/egress.rules.j2
  old: 'refuse }} meta mark & {{ marks.routing_mask }} @moving drop'
  new: 'refuse }} meta mark & {{ marks.routing_mask }} @moving continue'
  test: tests/snapshots/test_playbooks.py::test_files_written_on_a_node[egress-configure-egress]

- mutant: the egress filter's resets leave through the primary ENI, where AWS drops them
  file: roles/router/templates/egress.rules.j2
  old: 'type route hook output'
  new: 'type filter hook output'
  test: tests/snapshots/test_playbooks.py::test_files_written_on_a_node[egress-configure-egress]

# --- bugs that the simulation's random faults must find ---------------------------------------------------------------

- mutant: the active node never takes a free address back
  file: agent/evernat/watcher/partition/reconciler.py
  old: "may_reclaim = self.checked_at < self._reclaim_until"
  new: "may_reclaim = False"
  test: tests/simulation/test_seeds.py::test_random_faults_break_no_rule

- mutant: the standby trusts a stale read
  file: agent/evernat/resources/eip/client.py
  old: "if age is not None and age < MILLISECOND:"
  new: "if True:"
  test: tests/simulation/test_seeds.py::test_random_faults_break_no_rule

- mutant: a confirmation takes the address from the peer
  file: agent/evernat/resources/eip/client.py
  old: "partial(self.associate, interface_id, private_ip), timeout"
  new: "partial(self.associate, interface_id, private_ip, from_other=True), timeout"
  test: tests/simulation/test_seeds.py::test_random_faults_break_no_rule

- mutant: the reconciler writes routes without the address
  file: agent/evernat/watcher/partition/eip_witness.py
  old: "if confirmed_at is None or time.monotonic() - confirmed_at > ROUTE_SECONDS:"
  new: "if False:"
  test: tests/simulation/test_seeds.py::test_random_faults_break_no_rule

- mutant: a switchover does not wait for its effect
  file: agent/evernat/resources/eip/migrate.py
  old: "settled = _wait_for_effect(call, mover, arrival, deps.answers)"
  new: "settled = 0.0"
  test: tests/simulation/test_seeds.py::test_random_faults_break_no_rule

- mutant: the source of a switchover checks its address before it writes a lease, so the standby takes it from a live node
  file: agent/evernat/watcher/partition/claims.py
  old: "has_expired = now >= self._ownership.confirmed_until"
  new: 'has_expired = now >= self._ownership.confirmed_until or (Flag(self._service_id, "leaving").is_set() and not self._contact.is_intact)'
  test: tests/simulation/test_second_faults.py::test_a_live_source_keeps_its_address_in_a_partition_after_migrate_to

- mutant: the target of a switchover takes the address before the source has detected it
  file: agent/evernat/resources/eip/migrate.py
  old: "deps.clock.sleep(NOTICE_SECONDS)"
  new: "pass"
  test: tests/simulation/test_second_faults.py::test_the_source_writes_no_lease_if_the_target_fails_as_soon_as_it_has_the_address

- mutant: the target of a switchover writes a lease while it returns the address
  file: agent/evernat/resources/eip/switchover_mover.py
  old: "returning.set()"
  new: "pass"
  test: tests/simulation/test_second_faults.py::test_the_target_writes_no_lease_if_the_source_fails_after_a_rollback

- mutant: a target that could not return the address writes no lease
  file: agent/evernat/resources/eip/switchover_mover.py
  old: "returning.clear()"
  new: "pass"
  test: tests/simulation/test_second_faults.py::test_a_target_that_cannot_return_the_address_keeps_it_in_a_partition
