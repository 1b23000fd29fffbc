# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Mutants that somebody could make, and the test that notices each. `tests/run mutants` makes them one at a time, in a copy.
# `old` stands once in `file`. No `test` needs root or hosts.

# --- the move of an interface -----------------------------------------------------------------------------------------

- mutant: the first detach is a Force
  file: plugins/module_utils/_evernat_core/eni_plan.py
  old: return Detach(held.attachment_id, force=False)
  new: return Detach(held.attachment_id, force=True)
  test: tests/unit/plugins/module_utils/_evernat_core/test_eni_plan.py::test_step

- mutant: a polite detach that does not end is waited for, and never forced
  file: plugins/module_utils/_evernat_core/eni_plan.py
  old: "if facts.now >= grace_end:"
  new: "if False:"
  test: tests/unit/plugins/module_utils/_evernat_core/test_eni_move.py::test_force_once_after_the_grace

- mutant: an answered Force is sent again while the attachment still shows
  file: plugins/module_utils/_evernat_core/eni_plan.py
  old: "if held.attachment_id in facts.forced:"
  new: "if False:"
  test: tests/unit/plugins/module_utils/_evernat_core/test_eni_move.py::test_force_once_after_the_grace

- mutant: the interface is taken from whoever has it by now, not only from who had it at first
  file: plugins/module_utils/_evernat_core/eni_plan.py
  old: "if facts.aimed_id not in (None, held.attachment_id):"
  new: "if False:"
  test: tests/unit/plugins/module_utils/_evernat_core/test_eni_move.py::test_a_lost_race_names_the_winner_and_leaves_it_alone

- mutant: a write whose answer is lost ends the move, though EC2 may have done it
  file: plugins/module_utils/_evernat_core/eni_move.py
  old: "if error.lost or error.busy or"
  new: "if error.busy or"
  test: tests/unit/plugins/module_utils/_evernat_core/test_eni_move.py::test_a_lost_reply_to_an_attach_that_took_effect_is_success

- mutant: the first read of the interface is taken for all that follow
  file: plugins/module_utils/_evernat_core/eni_move.py
  old: interface = self._call(DESCRIBE,
  new: interface = self.last or self._call(DESCRIBE,
  test: tests/unit/plugins/module_utils/_evernat_core/test_eni_move.py::test_a_plain_move

- mutant: a move reads again as fast as EC2 answers
  file: plugins/module_utils/_evernat_core/eni_move.py
  old: interval = min(POLL_MAX, max(POLL_MIN, waited * POLL_SHARE))
  new: interval = 0.0 * waited
  test: tests/unit/plugins/module_utils/_evernat_core/test_eni_move.py::test_reads_are_as_dense_as_the_wait_is_short

- mutant: an answer that is no XML ends the move, instead of another read
  file: plugins/module_utils/_evernat_core/api.py
  old: '"ConnectionError", "BadAnswer", '
  new: '"ConnectionError", '
  test: tests/unit/plugins/module_utils/_evernat_core/test_eni_plan.py::test_error_class

# --- start, stop and monitor of a service -----------------------------------------------------------------------------

- mutant: a fresh attachment of another host is taken at once
  file: agent/evernat/resources/guard.py
  old: left = 0.0 if age is None else self._holddown - age
  new: left = 0.0
  test: tests/unit/agent/resources/eni/test_agent.py::test_start_waits_for_the_end_of_the_holddown

- mutant: a start takes the interface from a holder that answers
  file: agent/evernat/resources/guard.py
  old: "if self._answers():"
  new: "if False:"
  test: tests/unit/agent/resources/eni/test_agent.py::test_start_never_takes_it_from_a_holder_that_answers

- mutant: the watcher lets its host take the interface from a holder that answers
  file: agent/evernat/watcher/decision.py
  old: return Verdict(BARRED, ELSEWHERE)
  new: return Verdict(FREE, ELSEWHERE)
  test: tests/unit/agent/watcher/test_agent.py::test_the_judgement

- mutant: a host claims the Elastic IP that it knows to be the other one's
  file: agent/evernat/watcher/partition/claims.py
  old: "elif self._asked_in_silence and self._lost:"
  new: "elif False:"
  test: tests/unit/agent/watcher/partition/test_claims.py::test_who_knows_that_it_has_lost_it_claims_nothing_and_may_take_it_back

- mutant: a start that EC2 refuses ends with 7, which Pacemaker takes for a clean state
  file: agent/evernat/resources/mover.py
  old: raise Failure(explain(error)) from error
  new: raise Failure(explain(error), 7) from error
  test: tests/unit/agent/resources/eni/test_agent.py::test_an_api_error_is_a_soft_failure_of_start

- mutant: a start serves before the other host's connections are in its kernel
  file: agent/evernat/resources/start.py
  old: |2
            self._wait_for_connections()
            self._configure()
  new: |2
            self._configure()
            self._wait_for_connections()
  test: tests/unit/agent/resources/eni/test_agent.py::test_connections_are_there_before_the_link_comes_up

- mutant: a start writes its client into the journal, and the session token with it
  file: agent/evernat/resources/start.py
  old: instance=self.mover.instance_id or None,
  new: instance=self.mover.instance_id or None, client=vars(self.tools.client),
  test: tests/unit/agent/resources/eni/test_agent.py::test_a_start_logs_these_fields_and_no_others

- mutant: a start does not commit the other host's connections
  file: agent/evernat/replication/commit.py
  old: self._run([conntrackd.COMMAND, "-c"], COMMIT_SECONDS)
  new: pass
  test: tests/unit/agent/replication/test_follower_and_commit.py::test_a_commit_tells_how_many_and_how_long

- mutant: a start does not look whether udev has renamed the link meanwhile
  file: agent/evernat/kernel/netconfig.py
  old: "if _is_same(link, find_link(config.mac, links)):"
  new: "if True:"
  test: tests/unit/agent/kernel/test_netconfig.py::test_a_start_lives_through_a_rename_at_each_moment

- mutant: the interface's link keeps an MTU of 1500, and drops the VPC's large packets
  file: agent/evernat/kernel/netconfig.py
  old: "if link.mtu < mtu:"
  new: "if link.mtu > mtu:"
  test: tests/unit/agent/kernel/test_netconfig.py::test_the_link_takes_the_packets_of_the_vpc

- mutant: a probe does not forget the repairs, so an operator's cleanup ends no complaint
  file: agent/evernat/resources/monitor.py
  old: path.forget_repairs()
  new: pass
  test: tests/unit/agent/resources/test_repair.py::test_a_probe_as_an_operators_cleanup_has_it_run_ends_the_complaint

- mutant: a stop says 0 as soon as EC2 has taken the detach, and the link is still up
  file: agent/evernat/resources/stop.py
  old: stop_locally(call)
  new: pass
  test: tests/unit/agent/resources/eni/test_agent.py::test_stop_fails_if_the_link_stays_up

- mutant: an action has all the time in the world
  file: agent/evernat/pacemaker/ocf.py
  old: deadline = Deadline(action_seconds(environ, action.timeout))
  new: deadline = Deadline(86400.0)
  test: tests/unit/agent/pacemaker/test_ocf.py::test_an_action_has_the_time_that_pacemaker_gives

- mutant: a monitor asks EC2 as well, and takes an error for "not running"
  file: agent/evernat/resources/monitor.py
  old: "    if host.is_stopped(view, config):\n"
  new: |2
        from service.tools import Tools
        from module_utils._call import ApiError

        try:
            Tools(call.settings).client.describe(call.settings.interface_id, 3.0)
        except ApiError:
            return ocf.OCF_NOT_RUNNING
        if host.is_stopped(view, config):
  test: tests/unit/agent/resources/eni/test_agent.py::test_an_api_error_is_nothing_to_monitor

- mutant: a monitor fails where it could repair
  file: agent/evernat/resources/repair.py
  old: "if may_repair and found.has_carrier:"
  new: "if False:"
  test: tests/unit/agent/resources/test_repair.py::test_the_next_step

- mutant: a link without its address is taken for an interface that is not here
  file: agent/evernat/kernel/netconfig.py
  old: return view.link is None or (not view.link.up and not view.has_address(self.ip))
  new: return view.link is None or not view.link.up or not view.has_address(self.ip)
  test: tests/unit/agent/kernel/test_netconfig.py::test_stopped_means_no_link_or_down_without_address

- mutant: the command of the data path is never asked, and what it was once is taken for what it is
  file: agent/evernat/kernel/data_path.py
  old: return not self.command or fingerprint() == self.recall().good
  new: return True
  test: tests/unit/agent/resources/test_repair.py::test_what_the_command_misses_is_applied_before_the_link_is_configured

- mutant: the slow check does not look at DeleteOnTermination
  file: plugins/module_utils/_evernat_core/drift.py
  old: "if seen.delete_on_termination:"
  new: "if False:"
  test: tests/unit/agent/watcher/checks/test_drift.py::test_each_drift_is_found_by_its_name

- mutant: an error number that there is not, in a netlink answer, ends a monitor without its reason
  file: agent/evernat/kernel/netlink.py
  old: "if not 0 <= code <= MAX_ERRNO:"
  new: "if False:"
  test: tests/unit/agent/kernel/test_netlink.py::test_whatever_the_kernel_answers_is_read_or_an_error_of_its

- mutant: who has days of time waits as long for a process that not even SIGKILL ends
  file: agent/evernat/watcher/agent.py
  old: deadline = deadline.part(END_SECONDS)
  new: pass
  test: tests/unit/agent/watcher/test_agent.py::test_who_has_days_of_time_does_not_wait_for_a_process_that_sigkill_does_not_end

- mutant: a number of EC2's answer is read by int() alone
  file: agent/evernat/aws/responses.py
  old: index = parsers.number(text)
  new: index = int(text)
  test: tests/unit/agent/aws/test_responses.py::test_an_interface_is_read_or_refused

- mutant: a stop does not look whether the link is down
  file: agent/evernat/resources/stop.py
  old: "if is_up:"
  new: "if False:"
  test: tests/unit/agent/resources/test_stop.py::test_what_is_left_fails_the_stop

- mutant: the route to the internet is written without its MTU
  file: agent/evernat/kernel/netlink.py
  old: "if route.mtu:"
  new: "if False:"
  test: tests/unit/agent/kernel/test_netconfig_real_kernel.py::test_a_shared_interface

- mutant: status takes a watcher that hangs for one that works
  file: agent/evernat/health/snapshot.py
  old: abs(beat.age()) > BEAT_MAX_AGE
  new: abs(beat.age()) < 0
  test: tests/unit/agent/health/test_snapshot.py::test_a_watcher_that_does_not_work

# --- a host per zone --------------------------------------------------------------------------------------------------

- mutant: a start takes the Elastic IP also from a host that has just got it
  file: agent/evernat/resources/eip/association.py
  old: '"AllowReassociation": str(from_other).lower(),'
  new: '"AllowReassociation": "true",'
  test: tests/unit/agent/resources/eip/test_mover.py::test_ec2_is_asked_in_its_own_words

- mutant: a host that has lost the Elastic IP again still writes routes
  file: agent/evernat/resources/eip/mover.py
  old: "if self._now() - self._held_at <= STILL_HELD_SECONDS:"
  new: "if self._held_at:"
  test: tests/unit/agent/resources/eip/test_mover.py::test_who_stood_still_after_taking_it_looks_again_before_a_route

- mutant: a host that no longer serves still answers on the service's address
  file: agent/evernat/kernel/netconfig.py
  old: found = [address for address in kernel.addresses() if address.ip == self.ip]
  new: found = [address for address in kernel.addresses() if address.ip == self.nat_ip]
  test: tests/unit/agent/resources/eip/test_mover.py::test_who_no_longer_serves_no_longer_answers

- mutant: a host that has just taken over gives the service up for an old answer of EC2's
  file: agent/evernat/watcher/partition/eip_witness.py
  old: return not client.keep(*self._place, CALL_SECONDS)
  new: return seen.private_ip == self._peer_ip
  test: tests/unit/scenarios/test_failover_with_stale_reads.py::test_who_has_taken_over_keeps_it

- mutant: a host believes an answer of EC2's that may be older than the other host's claim
  file: agent/evernat/resources/eip/client.py
  old: "if age is not None and age < MILLISECOND:"
  new: "if seen:"
  test: tests/unit/scenarios/test_failover_with_stale_reads.py::test_in_a_cut_no_service_is_taken

- mutant: a planned move that fails leaves the service's address on the new host, too
  file: agent/evernat/resources/eip/migrate.py
  old: "            host.tear_down(config)\n            _want_no_more("
  new: "            _want_no_more("
  test: tests/unit/agent/resources/eip/test_migrate.py::test_a_planned_move_that_fails_leaves_nothing_on_the_new_host

- mutant: after a planned move, the new host sends its connections, and the old one fetches them
  file: agent/evernat/cli/move.py
  old: '"-B" if move.old == move.seen.name'
  new: '"-n" if move.old == move.seen.name'
  test: tests/unit/agent/cli/test_move_connections.py::test_the_old_host_sends_and_the_new_one_fetches

# --- what is written on a host, and asked of AWS ----------------------------------------------------------------------

- mutant: systemd-networkd removes the route that keeps the clients' packets from other ways
  file: roles/router/templates/evernat-router.sh.j2
  old: 'ip route replace blackhole default metric 9999 table "$table" protocol kernel'
  new: 'ip route replace blackhole default metric 9999 table "$table"'
  test: tests/expected/test_expected.py::test_what_is_written_on_a_host[settings-configure]

- mutant: one of two reasons is no longer enough to keep the interface where it is
  file: roles/cluster/templates/constraints.xml.j2
  old: '-not-where-barred-unless" score="0" boolean-op="or">'
  new: '-not-where-barred-unless" score="0">'
  test: tests/expected/test_expected.py::test_what_is_written_on_a_host[settings-configure]

- mutant: nobody waits until the hosts are in the cluster
  file: plugins/modules/nat_cluster.py
  old: cluster.wait_for(wanted["members"])
  new: pass
  test: tests/expected/test_expected.py::test_what_modules_do

- mutant: a teardown removes the pair before its ten seconds to think again
  file: roles/provision/tasks/teardown.yml
  old: "      check_mode: true\n"
  new: ""
  test: tests/expected/test_expected.py::test_what_a_playbook_does[teardown]

- mutant: a teardown releases the user's own Elastic IP
  file: plugins/plugin_utils/_pair/resources/elastic_ips.py
  old: is_users or address.get("NetworkInterfaceId") not in own
  new: is_users and address.get("NetworkInterfaceId") not in own
  test: tests/expected/test_calls.py::test_what_aws_is_asked_for[shared-interface]

- mutant: a teardown leaves a policy on the role, which IAM then refuses to delete
  file: plugins/plugin_utils/_pair/resources/iam_role.py
  old: for arn in found.role["AttachedPolicies"]
  new: for arn in ()
  test: tests/expected/test_calls.py::test_what_aws_is_asked_for[own-network]

- mutant: the playbook does not tell a teardown which Elastic IPs are the user's own
  file: roles/provision/tasks/teardown.yml
  old: |2
            elastic_ips: "{{ __provision_wanted.elastic_ips }}"
  new: ""
  test: tests/expected/test_expected.py::test_what_a_playbook_does[teardown]

- mutant: Corosync's key is written as any file, so that --diff shows it
  file: roles/cluster/tasks/configure/corosync.yml
  old: "secret: "
  new: "content: "
  test: tests/expected/test_expected.py::test_what_is_written_on_a_host[settings-configure]

- mutant: a list of EC2's ends after its second page
  file: plugins/module_utils/_aws/client.py
  old: while answer.get("NextToken")
  new: if answer.get("NextToken")
  test: tests/unit/plugins/module_utils/_aws/test_client.py::test_reads_are_filtered_and_follow_pages
