ancestor: null
releases:
  0.1.0:
    changes:
      release_summary: Released on 2026-12-18. Single-AZ clusters with a floating
        ENI, and the playbooks ``site``, ``verify``, ``switchover``, ``upgrade`` and
        ``teardown``.
    release_date: '2026-12-18'
  0.2.0:
    changes:
      breaking_changes:
      - A change in AWS that stops NAT is reported as ``cut-off``. Add it to your
        alerts on ``kind="drift"``.
      - 'Before a rollback to a release without the fast path, run the newer ``site``
        with ``router_fast_path: false``. Releases up to 0.2.0 may also require ``provision_eni_ip``,
        ``provision_client_cidrs``, ``provision_admin_cidrs``, ``provision_key_name``
        and ``provision_vpc_id``.'
      - The collection requires ansible-core 2.18 or later, and amazon.aws 11.3 to
        12.
      - With iptables, your own firewall rules are kept. Before you upgrade, check
        that rules loaded at boot allow SSH.
      - '``verify`` fails on more problems, and ``switchover`` and ``upgrade`` refuse
        such clusters. Check your scheduled jobs.'
      major_changes:
      - A fast path for established connections, and stable UDP source ports.
      - CloudWatch metrics like a NAT gateway's.
      - Existing Elastic IPs, shared VPCs and permissions boundaries.
      - Multi-AZ clusters of up to eight instances.
      - The commands ``evernat move``, ``evernat top`` and ``evernat trace``.
      - The playbooks ``trial`` (failover test) and ``configure`` (existing instances).
      minor_changes:
      - Multi-AZ instances need ``ec2:CreateTags`` for ``evernat:asked``, which ``site``
        grants.
      - The ``verify`` entry point of the role ``router`` omits replication and conntrack
        checks. Use that of ``cluster``.
      - The roles reject unworkable settings and misspelled variables. ``-e name=false``
        means false.
      - '``evernat status`` exits with 1 while cluster package upgrades are pending.
        Install them with ``upgrade``.'
      release_summary: Released on 2026-12-24.
      security_fixes:
      - Verbose output hides ``cluster_authkey`` and ``monitoring_webhook_token``.
        Rotate them if older logs contain them.
    release_date: '2026-12-24'
  0.3.0:
    changes:
      breaking_changes:
      - Automatic replacement needs the current ``operator-policy.json``, which is
        also limited to cluster resources and IAM roles named ``nat-*``. With the
        earlier policy, ``site`` warns and works without replacement.
      - If you manage the instance role, allow it to describe network ACLs and security
        groups. Otherwise ``evernat status`` reports ``rights``.
      - Install boto3 in the Python that runs Ansible, regardless of ``ansible_python_interpreter``.
      - Run ``site`` before ``upgrade``. A multi-AZ instance of an earlier release
        may not rejoin after a reboot.
      major_changes:
      - A module for Terraform and OpenTofu.
      - Auto Scaling replaces failed instances, unless ``provision_replace_hosts=false``.
      - Multi-AZ instances switch over before shutdown, and an instance that boots
        alone can become active.
      - Spot Instances (``provision_spot``), Local Zones, ``provision_open_ports``
        and ``provision_ssh_port``.
      - The drift check covers network ACLs, security groups and VPC Block Public
        Access.
      - Webhooks and SNS receive persistent problems. ``evernat events --test`` tests
        delivery.
      minor_changes:
      - In ``evernat status --json``, ``barred`` is ``false`` instead of ``0``.
      - Public single-AZ instances each get an Elastic IP, so their SSH addresses
        change once. Without enough Elastic IPs, the addresses stay and replacement
        is off.
      - The fast path is off while your own firewall rules filter forwarded packets,
        unless you set ``router_fast_path=true``.
      release_summary: Released on 2026-12-26.
      security_fixes:
      - Clients can no longer bypass the instances' security group to reach SSH or
        the exporters.
      - Playbook output hides the webhook URL, and the metrics service is sandboxed.
      - '``site`` accepts only instances with the cluster''s instance profile.'
    release_date: '2026-12-26'
  0.4.0:
    changes:
      breaking_changes:
      - Ansible - Let the first ``site`` finish, because it creates new images. Until
        then, ``verify`` reports the images as outdated, and a replacement cannot
        detect that its settings are old.
      - Ansible - Update your copy of ``operator-policy.json`` after upgrading the
        collection, and restore it before a rollback, because it denies the launch
        template version ``$Default`` of earlier releases. According to AWS's documentation,
        the old policy cannot retain a new instance's primary ENI.
      - Before you enable ``router_egress``, finish the upgrade, and reload the Prometheus
        rules and the dashboard. Switch it off before a rollback, because earlier
        releases cannot run or remove the filter.
      - Reload the Prometheus rules for the alert ``EvernatFlapping``. ``host-lost``
        is a warning at once for an instance that is in Auto Scaling's Standby state
        or runs without Pacemaker.
      - Terraform - The module requires AWS provider 5.24 or later, and IAM permissions
        for CloudFormation (unless ``rollout_timeout`` is 0), lifecycle hooks, and
        bucket versioning and lifecycle.
      - Terraform - ``instance_types`` defaults to ``t4g.small`` alone, because AWS
        does not document mixed instances policies for an existing ENI. An instance
        of a former fallback type is replaced unless you list that type.
      bugfixes:
      - After a restart of conntrackd, the active instance retries sending its connections
        to the standby.
      - An Elastic IP failover shortly after a reboot or a network partition is not
        blocked by the stopped instance's lease.
      - If the target instance fails during an Elastic IP switchover, the source instance's
        own lease no longer delays the failover by 37 seconds.
      - Reloading ``nftables.service`` or ``netfilter-persistent.service`` several
        times in a row does not cause a failover.
      - With Elastic IP failover, an instance keeps forwarding while its primary interface
        is down. It dropped all client traffic without a failover.
      - '``evernat trace`` reports a connection as blocked if a firewall rule on the
        instance resets it.'
      major_changes:
      - A single-AZ cluster can fail over by moving its Elastic IP, which is faster.
        Set ``failover`` (Terraform) or ``provision_failover`` (Ansible) to ``elastic_ip``
        for a new cluster. Existing clusters keep their floating ENI.
      - A webhook URL can contain credentials for Basic authentication. Events are
        queued in memory while the disk is unwritable.
      - Add ``hang`` to ``trial_faults`` to test an instance that stays unresponsive.
      - Ansible - SSH follows the inventory's host, user, port and key, and ``~/.ssh/config``.
      - Ansible - ``verify`` warns if an instance would not be replaced as it is,
        and ``site`` repairs its image, Auto Scaling group, Elastic IP or cluster
        key.
      - New warnings are ``no-nat`` (a routed subnet is not a client), ``outdated``
        (an instance has old settings) and ``events`` (notifications may not arrive).
      - Terraform - A new image or instance type replaces the instances one at a time.
      - Terraform - Inputs for the AMI, KMS key, cloud-init, SSH, untracked flows
        and IAM, and support for ``default_tags``.
      - Terraform - Reversible migration from a NAT gateway, secondary VPC CIDRs,
        and connection replication across three or more AZs.
      - Terraform - The input ``zones`` lets you add an Availability Zone (AZ) under
        traffic. ``subnet_ids`` and ``route_table_ids`` still work.
      - Terraform - You can remove any entry of ``zones`` without downtime in the
        other zones.
      - Terraform - ``apply`` waits until NAT works, and ``plan`` rejects unknown
        ``settings``. After a failed change, instances keep the last working configuration.
        New warnings are ``change-failed`` and ``not-syncing``.
      - '``configure`` has tags, and accepts an egress IP without route tables.'
      - '``evernat`` suggests fixes for the tool that deployed the cluster (``cluster_managed_by``).'
      - '``router_egress`` restricts clients to listed domain names and networks,
        with Ansible and Terraform. Accepted connections survive failovers. Its monitor
        mode records destinations, ``evernat egress list`` prints them as an allow
        list, and ``evernat top`` shows their names. It is off by default.'
      - '``verify``, ``switchover``, ``trial`` and ``upgrade`` accept the Terraform
        output ``inventory``. All but ``trial`` also accept an inventory for ``configure``.'
      minor_changes:
      - A webhook URL or token that cannot be sent is rejected. ``evernat events --test``
        also exits with 1 if the queue or its units are broken.
      - Ansible - A replacement does not fall back to the next larger instance type
        unless you list it in ``provision_other_instance_types``.
      - Ansible - SSH uses private addresses if ``provision_admin_cidrs`` has only
        private networks. An ``ansible_host`` of the instances or their groups takes
        precedence.
      - Ansible - Without ``provision_client_cidrs``, ``site`` admits the whole VPC
        to a single-AZ cluster, so that later subnets have NAT.
      - Ansible - ``configure`` fails if the inventory has no instances, and ``upgrade``
        fails if an apt source does not respond. A relative ``trial_folder`` is relative
        to the current directory.
      - Except with ``--from``, ``evernat move`` refuses a target with outdated settings.
      - Idle UDP other than DNS lasts 350 s, so it holds more conntrack entries and
        source ports. To undo that, set ``nf_conntrack_udp_timeout`` to 30 and ``nf_conntrack_udp_timeout_stream``
        to 120 in ``router_conntrack``. Longer values do not apply to DNS. The package
        nftables is always installed, for the table ``ip evernat_dns``.
      - Messages, task names and alert texts are reworded. Match on JSON keys, problem
        kinds, metrics and exit codes, which are unchanged.
      - Terraform - During the upgrade, ``evernat status`` may warn about ``ec2:CreateRoute``
        for a few minutes.
      - Terraform - Existing instances get the tag ``evernat:owner`` only when replaced.
        Until then, the IAM policies of Ansible clusters do not exclude them.
      - Terraform - In multi-AZ clusters, all subnets of the route tables get NAT,
        including those that ``client_cidrs`` omits.
      - Terraform - Unless your account encrypts EBS by default, existing root volumes
        stay unencrypted until you replace the instances.
      release_summary: Released on 2026-12-28. To upgrade from any release with Ansible,
        install the collection and run ``site`` before any other playbook. No packet
        is lost. With Terraform, upgrade in a separate ``apply`` with unchanged inputs,
        which keeps routes, ENIs, Elastic IPs and running instances. Read the required
        actions and the changed behavior from your installed version onward.
      security_fixes:
      - Ansible - An operator could launch an instance with any IAM role through the
        launch template version ``$Default``. Run ``site``, and update your copy of
        ``operator-policy.json``.
      - Ansible - ``site`` creates a new image after you change authorized keys or
        ``/etc``, so a replacement does not restore a revoked SSH key.
      - Terraform - A compromised instance cannot plant packages or code in the bucket,
        or act on another cluster of the same name.
      - Terraform - New root volumes are encrypted, the bucket requires TLS, and plans
        hide secrets in ``settings``.
      - '``site`` and ``teardown`` leave a Terraform cluster of the same name untouched.
        Update your copies of ``operator-policy.json`` and ``hosts-boundary.json``,
        which exclude resources tagged ``evernat:owner``.'
    fragments:
    - 0.4.0.yml
    - egress.yml
    - failover.yml
    - owner.yml
    - replacement.yml
    - reverse-path.yml
    - switchover.yml
    - wording.yml
    modules:
    - description: Get the role variables of a node that the playbook site did not
        create
      name: nat_host_settings
      namespace: ''
    plugins:
      filter:
      - description: Collect the source files of the program that runs on the NAT
          instances
        name: agent_files
        namespace: null
      - description: Compute a node's configuration of the egress filter
        name: egress_plan
        namespace: null
    release_date: '2026-12-28'
  0.5.0:
    changes:
      breaking_changes:
      - Add ``ec2:CreatePlacementGroup`` and ``ec2:DeletePlacementGroup`` to the operator's
        policy, and for Terraform ``autoscaling:ResumeProcesses``. Existing clusters
        need no placement group. Without the permission, ``site`` creates a new single-AZ
        cluster with a warning, and Terraform needs ``placement_group = false``.
      - Messages of ``evernat``, notifications and drift checks are reworded. JSON
        keys, problem kinds, exit codes, metrics and alert names are unchanged. Update
        scripts that match message text, including ``barred_why`` and a move's ``why``.
      - The egress filter now uses the conntrack labels, so your own rules must not
        set them. Its daemon resolves names from ``/etc/hosts`` and ``/etc/resolv.conf``,
        and no longer through other NSS modules.
      - The examples ``pair.example.yml``, ``pairs.yml``, ``terraform/examples/vpc``
        and ``company`` select Elastic IP failover. The default is unchanged. If you
        deployed an example in place, remove its new ``failover`` or ``provision_failover``
        line. Otherwise the run is refused before any change.
      - Upgrade with all nodes online. The upgrade reloads Corosync, and restarts
        conntrackd once.
      bugfixes:
      - A Terraform ``apply`` that was killed while it waited can be repeated. The
        instances delete the stack that it left, for which their role gains ``cloudformation:DeleteStack``
        on the cluster's stacks. A permissions boundary need not allow it.
      - A lease delays a failover by at most 12 s instead of 37 s, and also protects
        a node whose peer replies only on its primary address.
      - A single-AZ standby that was never active passes client packets to the active
        node.
      - A slow EC2 API delays an Elastic IP failover in proportion to its latency,
        instead of preventing it.
      - A switchover during an EC2 outage leaves the source forwarding, and ``evernat
        move`` reports the failure and its reason.
      - A switchover that moves nothing prints the command that would.
      - A wait that expires while AWS responds slowly reports what it was waiting
        for, instead of a network timeout.
      - An empty value in ``default_tags`` no longer fails ``apply``.
      - An upgrade from 0.1.0 no longer interrupts client traffic. systemd-networkd
        deleted that version's routing rules.
      - Automatic failback waits while Terraform or a playbook changes the preferred
        node.
      - Connections survive a failover while conntrackd is slow, a resync of more
        than 131,072 connections, and repeated failovers with a small conntrack table.
      - Corosync recovers after packet loss.
      - Terraform - Windows line endings and stray files in a checkout, such as .DS_Store
        or Terragrunt's manifests, no longer reach the instances or break the plan.
      - Terraform - a new egress IP no longer restarts the NAT, and removing an AZ
        no longer reports its routes as an outage.
      - Terraform - errors of CloudFormation, Auto Scaling or S3 no longer get a working
        instance terminated, and transient AWS errors no longer fail a rollout.
      - The drift check no longer reports the network ACL of an IPv6-only subnet as
        blocking IPv4 clients.
      - The drift check reads the exclusions from VPC Block Public Access with a page
        size, which EC2 requires.
      - The node that has the Elastic IP restarts NAT without EC2.
      - The playbook ``trial`` no longer injects faults if its verification could
        not reach a node. With a Terraform inventory, the other playbooks report only
        the SSH error.
      - The playbooks wait for cloud-init to configure a newly attached ENI before
        they install packages. Doing both at once could take a new instance offline.
      - With OpenSSL 3.0, parallel AWS calls no longer crash a playbook with ``A worker
        was found in a dead state``.
      - '``evernat status`` reports a failed stop and a full ``/run`` as such.'
      - '``teardown`` no longer reports success when AWS has kept an Elastic IP. After
        an error, it lists the remaining steps.'
      - '``trial`` no longer chooses an IPv6-only subnet for its client.'
      major_changes:
      - A settled cluster makes fewer AWS calls, and so fewer CloudTrail events. Terraform's
        instances no longer poll CloudFormation.
      - Changing ``provision_elastic_ips`` no longer stops NAT, and your own previous
        address need not be disassociated first.
      - Flows no longer stay dead after a firewall flush or a change of the egress
        IP. ``evernat-router apply`` corrects their conntrack entries.
      - Misleading egress entries get a warning. The alert ``EvernatEgressForeignAddress``
        reports refusals of listed names, and the overload metric includes the kernel's
        queue drops.
      - NAT resumes while a large conntrack table is still being loaded. The start's
        log line then omits ``commit``, and a later ``action=commit`` line has the
        duration.
      - NAT64, whose connections survive a failover. Enable it with ``provision_nat64``
        or the Terraform input ``nat64``, for which the deployer needs ``ec2:AssignIpv6Addresses``
        and ``ec2:UnassignIpv6Addresses``. It adds the problems ``nat64-down`` and
        ``nat64``, the metrics ``evernat_nat64_*`` and the alert ``EvernatNat64Repaired``.
      - New single-AZ clusters use a spread placement group (``placement_group``,
        ``provision_placement_group``), and burstable instances launch with unlimited
        CPU credits. An upgrade replaces no instance.
      - Source port exhaustion raises the warning ``crowded``.
      - Source ports below 1024 are translated to 1024-65535, so NTP and IKE pass
        a network ACL written for a NAT gateway. ESP and GRE flows survive a failover.
        With Elastic IP failover, ICMP errors arrive intact on any kernel, and hairpinned
        packets keep the egress IP as their source.
      - Terraform - ``shared_client_cidrs`` lists client networks that can arrive
        in any AZ, such as VPCs behind a transit gateway.
      - Terraform - the inputs ``take_over`` and ``hand_over`` migrate from another
        NAT instance or cluster, and keep the egress IP. The address and the routes
        move together once all instances are ready. See docs/migration-terraform.md.
      - Terraform's ``plan`` reports a withdrawn AMI and a wrong ``router_conntrack``
        entry. A withdrawn AMI no longer blocks ``destroy``.
      - The active node completes an Elastic IP failover that stopped halfway.
      - The egress filter allows protocols without a server name by the addresses
        of a name, as in ``github.com tcp/22``. Entries can have inner wildcards,
        port ranges, comments and ``verify=none``.
      - The egress filter's monitor mode logs what enforcement would refuse, and a
        change of mode or list is atomic. Listed names with rotating addresses or
        mutual TLS work, and ``trial`` works on an enforcing cluster.
      - With Elastic IP failover, the standby checks its own ENI. Both nodes report
        a fault as ``unready``, and refuse switchovers and failback to it.
      - '``provision_shared_client_cidrs`` admits networks that can arrive in any
        Availability Zone, such as those behind a transit gateway.'
      - '``router_conntrack`` accepts the names that ``sysctl`` prints, and reports
        unknown names and invalid values before any change.'
      - '``site`` takes an Elastic IP from another NAT instance or cluster together
        with the routes, after the new nodes are ready (``provision_elastic_ips``
        with ``provision_replace_default_routes``). It removes both from a previous
        cluster''s IAM policy.'
      minor_changes:
      - In multi-AZ, a CIDR that several instances list in ``client_cidrs`` now uses
        the egress IP of the instance that receives its packets, instead of the last
        one listed. Connections whose egress IP changes are reset once. To keep one
        egress IP, list the CIDR only once.
      - Instance types with less than 1 GiB of memory are refused, unless the cluster
        already has them.
      - On an active node whose lost peer is still running, ``evernat status`` reports
        a partition and exits with 1.
      - Terraform - a cluster with Elastic IP failover, one egress IP and no ``client_cidrs``
        now serves the VPC's CIDR blocks, so a new subnet has NAT at once. Other clusters
        with Elastic IP failover also serve any subnet whose default route leads to
        them.
      - The IAM statements of the playbooks have the same IDs as those of the Terraform
        module, so the first ``site`` rewrites the instances' policy.
      - The command ``evernat egress list`` now keeps the configured entries, and
        comments out web addresses without a name.
      - Unless ``client_cidrs`` is set, ``provision_hosts`` with only one egress IP
        admits the whole VPC, and a multi-AZ cluster also admits the subnets of unlisted
        route tables that lead to it.
      - With Elastic IP failover, the active node repoints a client route that leads
        to its standby, even without ``cluster_repair_drift``. It also reassociates
        a free Elastic IP for about 30 s after a move, and while its peer is unreachable.
      - 'With ``provision_put_routes: false``, the role ``provision`` replaces an
        egress IP in ``tasks_from: routes`` instead of ``main``.'
      - With one egress IP, ``monitoring_cloudwatch_gateways`` accepts the cluster's
        name as the key. Single-AZ Elastic IP clusters ignored that key, so their
        ``NatGatewayId`` changes to its value. Unknown keys cause a warning.
      release_summary: Released on 2026-12-30. Elastic IP failover completes interrupted
        moves, and tolerates a slow or unavailable EC2 API. IPv6-only clients get
        NAT64.
      security_fixes:
      - Removing a name from the egress filter's list now ends its connections even
        if similar names remain, such as other S3 buckets.
      - Terraform's instances refuse a bucket that another account owns.
    fragments:
    - 0.5.0.yml
    - deployment.yml
    - egress.yml
    - hotplug.yml
    - migrations.yml
    - nat64.yml
    - protect-rules.yml
    - tls.yml
    - unreachable.yml
    release_date: '2026-12-30'
  0.6.0:
    changes:
      breaking_changes:
      - Terraform - If your own ``aws_eip`` is an egress IP, add the tag ``evernat:bypass``
        to its ``ignore_changes``.
      - To change your own egress IP safely, add ``ec2:DisassociateAddress`` to the
        statement ``UseYourElasticIps`` of the operator's policy.
      - With NAT64, turn off DNS64 in dual-stack client subnets. Earlier releases
        advised it, although it sends their IPv4 traffic through NAT64.
      bugfixes:
      - During a failover or failback, ``verify``, ``site`` and the standby's periodic
        check could wrongly report that a node's role is denied ``DisassociateAddress``
        or ``DetachNetworkInterface``.
      - In a multi-AZ cluster, a node's drift checks take turns instead of calling
        EC2 at the same time.
      - With Elastic IP failover, ``trial`` could stop measuring a ``reboot`` or ``stop``
        before the traffic had moved, and then reported no downtime.
      deprecated_features:
      - The modules ``nat_host`` and ``nat_addresses``, and the filters ``address_problem``,
        ``cidr_problem``, ``cidrs_behind``, ``client_subnet_problem``, ``default_route_problem``
        and ``public_subnet_problem``, are no longer used by the collection. They
        keep working, but get no new features.
      major_changes:
      - A changed setting no longer restarts NAT after a refused switchover, a key
        rotation or ``crm_resource --cleanup``.
      - A failover works while EC2's reads lag, its tag API fails or the instance
        metadata service is down (new warning ``metadata``).
      - A migration from several NAT gateways shows partners no new address, and needs
        two Elastic IPs per AZ. With one gateway, you can choose an outage instead
        of a temporary address.
      - A new instance uses about 65 MiB less memory.
      - A weekly maintenance window, in which the instances patch and reboot one at
        a time (``cluster_maintenance_window``, ``evernat patch``).
      - An Elastic IP switchover verifies that the traffic and the routes have arrived.
        Otherwise it is rolled back, and ``evernat move`` fails.
      - CloudWatch alarms that also report the loss of the whole cluster (``monitoring_alarm_topic_arn``,
        or with Terraform ``alarm_topic_arns``).
      - In maintenance mode, the instances change no address or route, and request
        no failback.
      - Instances work in subnets with DNS64 and no NAT64 route. A dead address of
        AWS or a webhook no longer blocks the others.
      - NAT64 passes large packets from private servers.
      - On one vCPU, loading a large conntrack table no longer delays a failover.
      - Replication keeps up with thousands of new connections a second. ``evernat
        status`` and ``evernat_replication_overruns_total`` report lost events.
      - Session Manager (``cluster_session_manager``).
      - Settings under a plausible wrong name, and route tables that are assigned
        to the wrong AZ, get a warning. ``teardown`` shows its progress.
      - Terraform - A new key in ``default_tags`` works under the documented IAM policy.
      - Terraform - ``check_plan.py`` writes the ``moved`` blocks of a migration step,
        and refuses a plan that loses an address or a route.
      - Terraform - ``show_status.py`` shows every instance's status without a login.
      - The egress filter bypasses the instance's DNS cache, so rotating answers and
        ``.local`` names work on Debian 13. A ``::/0`` route that bypasses the filter
        gets a warning.
      - The playbook ``bypass`` sends the clients of either tool's cluster through
        NAT gateways, without SSH or a running instance. ``provision_end_bypass``
        or ``end_bypass`` returns them, and ``finish_bypass`` deletes the gateways.
      - The playbook ``to_nat_gateways``, and a procedure for Terraform, replace a
        cluster with NAT gateways that have its addresses.
      - The preview of ``site`` lists each route, and ends with what the clients would
        notice. ``evernat status`` reports an unfinished migration (``cutover``) and
        a bypass (``bypass``).
      - Thirty route tables, or a deleted one, no longer block a failback. No lasting
        state repeats ``AssociateAddress``.
      - '``python3 -m tools.acceptance`` tests either tool in a disposable VPC of
        your account, and writes a report. ``trial`` has the new fault ``terminate``.'
      - '``tools/assess.py`` estimates the saving for your NAT gateways, and prints
        the settings for either tool.'
      minor_changes:
      - A failover or switchover leaves a default route that points to a NAT gateway
        or another live target. To take it back, redeploy, or list ``route`` in ``cluster_repair_drift``.
      - Both tools refuse rule priorities, table numbers and marks that break NAT,
        such as a ``cluster_rule_priority`` two or more above ``router_rule_priority``
        with Elastic IP failover.
      - Fencing adds a line to ``/etc/gai.conf`` that prefers IPv4.
      - If clients get no replies and the standby reaches the internet, the traffic
        now fails over, once. Set ``cluster_path_failover`` to ``false`` to opt out.
      - Terraform - The user data grows by 0.5 kB, which leaves that much less for
        ``cloud_init``. No instance is replaced.
      - The playbook ``site`` refuses ``cluster_nat64`` and ``router_nat64`` without
        ``provision_nat64``.
      - The playbook ``teardown`` releases no egress IP while an entry of ``provision_elastic_ips``
        matches no address, or that list has a wrong name.
      - Traffic no longer returns by itself to an instance whose path has failed (new
        warning ``path-failed``). Switch over to it, or replace it.
      release_summary: Released on 2026-12-31. A cluster can alarm when it dies, patch
        itself, and give way to NAT gateways. Failovers and switchovers are evaluated
        by the clients' traffic.
      security_fixes:
      - Ansible - With NAT64, a new instance no longer accepts SSH over IPv6 until
        its firewall is loaded.
    fragments:
    - 0.6.0.yml
    - gateways.yml
    - traffic.yml
    - unattended.yml
    modules:
    - description: Create the CloudWatch alarms of a NAT cluster
      name: nat_alarms
      namespace: ''
    - description: Send the clients of a NAT cluster through NAT gateways
      name: nat_gateway_move
      namespace: ''
    release_date: '2026-12-31'
  0.7.0:
    changes:
      breaking_changes:
      - Terraform - Upgrade the module together with the collection. An ``apply``
        of an earlier module removes the record of the routes that a bypass has moved.
      - Terraform - ``check_plan.py`` needs the whole checkout. If the AWS CLI is
        installed, a plan that moves clients needs ``ec2:DescribeRouteTables``, or
        the option ``--state-only``.
      - Update your copy of ``bypass-policy.json``, which now allows the tags ``evernat:bypass-routes-*``.
        With the old policy a bypass works, but cannot record its routes.
      - With ``cluster_maintenance_window``, Debian's daily job no longer installs
        updates, so a security fix can wait until the next window. ``evernat patch
        --now`` installs it at once.
      bugfixes:
      - A bypass could choose a gateway without a route back to the clients behind
        a transit gateway, and failed on an Elastic IP that EC2 did not show yet.
      - A failover could overwrite an operator's route if reading the route tables
        took more than half a second.
      - A failover's write that reached EC2 late could leave the egress IP unassociated.
        The standby now returns it to the active instance.
      - A partner's outage could cause a failover if the security groups allow only
        partners. A network ACL that blocks only UDP replies prevented a needed one.
      - A patch run and ``upgrade`` took a half-configured package for up to date,
        did not notice a reboot into the old kernel, and could remove Pacemaker.
      - A repeated bypass ignored its options, and reported success even if its gateway
        was deleted. It now moves the clients, and reuses its own Elastic IPs.
      - A short pause of the active instance while EC2 throttled ``AssociateAddress``
        left the egress IP unassociated until the throttling ended.
      - A standby that was known to drop traffic counted as ready, so the alarm ``no-standby``
        could not fire. A fixed package now repairs it in the next window.
      - A switchover that was rolled back could cause a false ``cut-off`` alert.
      - After an interrupted ``to_nat_gateways``, ``site`` did not return the free
        egress IP to a cluster with Elastic IP failover.
      - An instance whose path had failed once never took over from a peer whose path
        failed later. It is now tried again after a minute, and then at growing intervals.
      - An interrupted ``teardown`` could leave an address of ``provision_elastic_ips``
        tagged, so that a run with other settings released it.
      - Credentials that expired on the control node ended a playbook with a traceback.
      - Debian's daily job installed an update on the active instance although the
        maintenance window had found that it breaks forwarding.
      - In a bypass and in ``to_nat_gateways``, one pending gateway delayed the other
        Availability Zones.
      - One failed apt source stopped all patching and the deployment of new instances.
        A held apt lock or a short ``cluster_home_after`` failed a patch run.
      - Terraform - The way back to NAT gateways cut off all clients if the cluster
        had fewer egress IPs than private route tables. The plan check refuses that,
        and the manual has steps for this layout.
      - The faults ``crash`` and ``reboot`` of the playbook ``trial`` no longer start
        up to a minute late.
      - The manual's command blocks continued after an error.
      - The playbook ``trial`` overstated the downtime if packets were both lost and
        delayed.
      - The problem ``fast-path`` failed ``verify``, and so blocked ``upgrade``, which
        is its fix.
      - The rollback of a switchover caused downtime if AWS needed more than 6 s to
        move the Elastic IP.
      - The settings that ``tools/assess.py`` printed omitted the clients behind a
        transit gateway.
      - With the settings of another VPC or account, ``teardown`` removed the cluster
        of the same name, and released its egress IP.
      - acceptance test - works with any locale, SSH banner or load balancer, survives
        expired credentials, and no longer reports a quota as AWS's behavior.
      - evernat top - no longer lists the health check's simulated client.
      minor_changes:
      - A bypass and ``to_nat_gateways`` move every route that leads to the cluster,
        whatever its table and destination. ``site`` returns them all when it ends
        a bypass.
      - A cutover is refused if it would cut off a network behind a transit gateway.
        List it in ``provision_shared_client_cidrs`` or ``shared_client_cidrs``. If
        it uses no NAT in the VPC, use ``provision_ignored_cidrs``, or ``--ignore``
        of the plan check.
      - An Elastic IP failover moves the address in one call, and the routes at the
        same time. It needs two EC2 writes in sequence instead of four. If you move
        the address at the very moment of a failover, the failover overwrites that.
      - An error begins with the clients that have no NAT, and the command that restores
        it. ``finish_bypass`` fails while there are such clients.
      - Every ``evernat`` command accepts ``--help``. ``evernat metrics`` no longer
        takes an option for the name of its file.
      - Terraform - The plan check reads all route tables of the VPC, and enforces
        the preconditions of the manual. ``--outage`` no longer accepts a route that
        loses its NAT permanently.
      - The gateways and addresses of a bypass get the cluster's tags.
      - The manual has tutorials, a generated reference, and pages on upgrading and
        on the supported systems. ``docs/docsite/build`` builds it as a site with
        search.
      - The playbook ``site`` no longer fails if EC2 takes some seconds to show a
        route that it has just set.
      - The playbook ``trial`` no longer reports surviving connections as dead after
        a downtime of more than 13 s.
      - The playbooks ``site``, ``bypass``, ``finish_bypass``, ``to_nat_gateways``
        and ``teardown`` print the cluster's account, Region and VPC. They refuse
        an ambiguous name, and settings that describe another place.
      - '``evernat measure`` is no longer refused for problems that affect neither
        NAT nor failover, and ``verify`` prints a warning for each problem that does
        not fail it.'
      - '``evernat status`` warns about a failed apt source (``apt-source``), three
        weeks without a successful patch run (``unpatched``), and the end of Debian''s
        support (``end-of-support``). Its JSON has ``takes_over`` for each instance.'
      - acceptance test - lists all obstacles before it asks, accepts ``--tag``, continues
        after a failed stage, asks its API questions last, and reports the duration
        of each EC2 write.
      - assessment - shows the length of its sample, cheaper instance types and a
        gateway's other routes, recommends only offered types, and accepts ``--profile``.
      - evernat measure - also times ``CreateTags`` and ``DisassociateAddress``, as
        ``tag`` and ``release``.
      - evernat move - says when the traffic fails back, and how to prevent that.
      - evernat trace - accepts ``HOST`` and ``HOST:PORT``.
      - site - ends with the cluster's status, and warns about values that YAML has
        converted and about variables that enable only half of a feature.
      - trial - the temporary resources get ``provision_tags``, or ``trial_tags``.
      release_summary: Released on 2027-01-03. The commands that remove or reroute
        are safe to repeat, and take all of a NAT's clients with them. No update reaches
        the active instance untested.
    fragments:
    - failover.yml
    - first-hour.yml
    - help.yml
    - lag.yml
    - patching.yml
    - safe-commands.yml
    - trial-overlap.yml
    - trial-timer.yml
    - trial.yml
    modules:
    - description: Find, download or install the pending updates of a NAT instance
      name: nat_host_packages
      namespace: ''
    release_date: '2027-01-03'
  0.7.1:
    changes:
      bugfixes:
      - A check that fails while clients work, such as ``cluster_path_targets`` that
        block the egress IP, causes one failover instead of one every ten minutes.
      - A throttled call at shutdown no longer gets a stopped instance replaced, and
        a stale read no longer keeps a terminated one from being replaced. ``poweroff``
        on an instance takes up to 9 s longer.
      - A webhook whose response has no ``Content-Length`` no longer receives the
        same event again and again.
      - After an unanswered write, the standby no longer reclaims an Elastic IP that
        a bypass or an operator has freed.
      - EC2 writes of up to 8 s no longer move an Elastic IP back and forth, or roll
        a switchover back. A request that is lost during a failover costs about 7
        s more.
      - Terraform - a new cluster shows no replication warning after ``apply``.
      - Terraform - an instance does not repeat a playbook because a later AWS call
        has failed, and a settled cluster does not reread known subnets.
      - The acceptance test does not repeat ``destroy`` when the credentials have
        expired.
      - The acceptance test's IAM policy allows it to remove GuardDuty's endpoint
        and security group.
      - The instances no longer send a request into a connection that AWS has closed.
      - The instances read responses of up to 16 MiB instead of 1 MiB, which 40 route
        tables of 100 routes exceeded.
      - The maintenance window and ``upgrade`` remove old kernels, which would have
        filled the disk on Debian 13.
      - The maintenance window installs a fixed package on a broken standby, even
        if no patch run has broken it.
      - The metrics timer no longer logs each start.
      - Turning the maintenance window off and on no longer restores an old result,
        and ``upgrade`` clears the warning ``updates`` at once.
      - bypass - stays behind the cluster's firewall, or warns that it does not.
      - check_plan.py - refuses to delete an inline default route, or a NAT instance
        that a route table outside the state uses.
      - site - waits up to a minute for an account's first Auto Scaling group to accept
        its instance.
      - site, verify - the summary names a node that is not ready, and that node keeps
        its earlier image.
      - teardown - lists every route that it breaks.
      minor_changes:
      - A replacement no longer installs updates without testing them. It waits for
        the next maintenance window, or for ``evernat patch --now``.
      - A variable with another role's prefix gets a hint.
      - Terraform - the examples route all private tables of the VPC module, instead
        of only the first. Check your copy for tables without a default route. If
        you adopt the new lines, each existing route needs a ``moved`` block.
      - The manual states the cost of AWS Config while a peer is missing, and the
        yearly renewal of Terraform's AMI. See the production checklist.
      - Updates that apt keeps back, for example because of a hold, make a patch run
        ``incomplete``, and make ``upgrade`` fail after it has installed all others.
      - teardown, bypass, to_nat_gateways - a setting that matches nothing stops the
        command, unless another setting is an ID in this account. Matching tags had
        let one account's settings remove another account's cluster.
      release_summary: Released on 2027-01-04. Terraform users need this version.
        AWS closes idle connections, and the instances of earlier versions then repeat
        their playbook without end, so that a migration from a NAT gateway can stop
        after the gateway is deleted.
    fragments:
    - guards.yml
    - moves.yml
    - small.yml
    - updates.yml
    - wire.yml
    release_date: '2027-01-04'
  0.7.2:
    changes:
      bugfixes:
      - A patch run no longer blames its updates for a standby's earlier fault.
      - An IPv6 route or a blackhole to an internet gateway no longer makes a subnet
        count as public, in the bypass, the drift check and the subnet checks.
      - The instances page their listings in accounts that refuse them without a page
        size, and the playbooks read all pages of IAM's listings.
      - check_plan.py - accepts the removal of an ordinary server's Elastic IP in
        a state with several VPCs.
      - site - warns that a node that is not ready, and has no image, would not be
        replaced.
      - tools/bypass.sh - gives its gateway and address the cluster's tags, which
        an organization may require.
      known_issues:
      - Since 0.7.1, a standby with an earlier path failure takes over from a running
        instance only if no client can connect. In a partial outage, switch over manually.
      - Since 0.7.1, if EC2 carries out a standby's ``DisassociateAddress`` minutes
        late, the egress IP stays free and its clients have no NAT. The drift check
        reports that, and repairs it if ``cluster_repair_drift`` includes ``elastic_ip``.
      - Since 0.7.1, the maintenance window tests a standby that has a path failure
        with the clients' traffic, if there is any update. The clients lose some seconds
        if the standby is still broken. Pacemaker's standby mode prevents that.
      minor_changes:
      - Terraform - the plan refuses route tables in a VPC that another account shares.
        ``destroy`` removes what an earlier ``apply`` has left there.
      - The active instance logs once that the standby's earlier path failure prevents
        a failover.
      - bypass - by default, uses a gateway whose subnet leads to a transit gateway
        or VPN only if the cluster's subnet leads there too, or if it can get no other.
        A warning names the next hop.
      - nat_pair_removal - ``wait_timeout`` limits only the termination of the instances,
        so a slow one leaves the later steps of ``teardown`` their retries.
      release_summary: Released on 2027-01-04. The bypass avoids gateways that may
        have no internet access, or warns about them, and the manual states the known
        limits.
    fragments:
    - limits.yml
    release_date: '2027-01-04'
  0.7.3:
    changes:
      bugfixes:
      - bypass - does not choose a regional NAT gateway whose route table has no route
        to the internet.
      - site - keeps a working default route to a firewall endpoint in a VPC from
        ``provision_network``.
      - site - refreshes apt's package lists if an installation fails, because they
        can be empty, outdated or partial despite a recent date.
      - switchover - separates each advised command from the next sentence.
      - tools/bypass.sh - stops with an error if it is pasted into zsh.
      minor_changes:
      - check_plan.py - refuses to remove any Elastic IP of an instance while a route
        leads to one of its ENIs, and names the instance. This includes a spare address,
        because the plan does not show which one carries the traffic.
      release_summary: Released on 2027-01-04. The playbooks install their packages
        despite empty package lists, and the plan check and the bypass detect two
        more ways to lose NAT.
    fragments:
    - guards.yml
    release_date: '2027-01-04'
  0.8.0:
    changes:
      breaking_changes:
      - '**1. Can stop traffic: check these first**


        - With a floating ENI and ``router_firewall: iptables``, your ``DROP`` and
        ``REJECT`` rules in ``FORWARD`` start to apply to the clients. Before you
        upgrade, review ``iptables -S`` on each instance, and ``ip6tables -S`` with
        NAT64. The upgrade is refused before any instance changes if the active node''s
        rules would block ``evernat trace``. Remove or narrow the rule, or add the
        message''s rule for the test client to your allow list.

        - The health check removes rules that you add to an ``evernat-*`` chain of
        iptables. Move them to ``FORWARD`` or to a chain of your own.

        - With Terraform, if a resource with ``create_before_destroy`` depends on
        the module, giving a route table another key or zone needs a ``moved`` block.
        Without one, ``apply`` fails with ``RouteAlreadyExists``, and the table keeps
        its route. It could succeed and leave the table without a route. If your last
        ``apply`` with an earlier release failed while it deleted a route, apply until
        the plan is empty before you upgrade.

        - An unattended bypass can now stop. The playbook asks before clients go around
        a firewall endpoint, transit gateway or VPN through which the cluster sends,
        and stops without a terminal. To allow that, pass ``-e bypass_unfiltered=true``.
        If you already pass it for the egress filter, it accepts this too.

        - ``tools/bypass.sh`` stops before any change if clients would go around an
        enforcing egress filter or a firewall. To accept that, set ``UNFILTERED=yes``
        beside ``CLUSTER`` and ``SUBNET``. Update the copies in your runbooks.

        - From 0.6.0 or earlier, end a bypass before you upgrade, if you can. Those
        versions did not record its routes. To redirect one that uses your own gateways,
        pass ``-e @pair.yml``, and name any unlisted tables in ``bypass_route_table_ids``.
        Instances of 0.5.0 or earlier take the routes back from a bypass in a failover,
        so stop them for its duration.'
      - '**2. Everyone**


        - Upgrade the nodes with ``site``, ``configure`` or ``apply`` before you run
        another playbook. ``switchover`` and ``upgrade`` need ``evernat move``, which
        0.1.0 lacks, and ``trial`` cannot pass the egress filter of 0.4.0.

        - ``site``, ``configure`` and Terraform keep a Pacemaker ban, such as one
        from ``crm_resource --ban`` or ``--move``, and fail while it leaves the cluster
        without a standby. If ``evernat status`` reports ``by-hand``, run the command
        that it prints before you upgrade.

        - The egress filter''s enforce mode is refused if a client route table has
        a route for ``::/0``, another IPv6 route to the internet such as ``2000::/3``,
        or ``64:ff9b::/96`` to another NAT. Delete the route, or add ``ipv6: unfiltered``
        to ``router_egress``. If Terraform manages the route, delete it first with
        ``apply -target``. Remove the key ``ipv6`` before a rollback.

        - You can roll back only to the previous release, 0.7.3. Follow "Rollback"
        in ``docs/upgrading.md``.

        - From 0.4.0, an instance that was offline during the upgrade may not rejoin
        until you restart Corosync, which can leave a link unused after failed path
        MTU discovery. A connection that the old egress filter accepted can stay open
        after you remove its name, if that name resembles a listed one.

        - From 0.4.0 or earlier, NAT64 needs ``ec2:AssignIpv6Addresses`` and ``ec2:UnassignIpv6Addresses``
        in the operator''s policy.'
      - '**3. Users of Terraform**


        - The module requires AWS provider 5.42 or later, which never lets two resources
        manage one route. If your lock file has an earlier version, run ``terraform
        init -upgrade``.

        - ``check_plan.py`` refuses a plan that moves clients or can disrupt a NAT
        if the AWS CLI is missing, as it does if the CLI fails. Install the AWS CLI,
        or pass ``--state-only``.'
      - '**4. Users of the playbooks**


        - ``site`` and the role ``provision`` refuse a ``router_``, ``cluster_`` or
        ``monitoring_`` variable that is set for ``evernat_pairs`` or ``localhost``
        and that the nodes do not get. It had no effect on them. Delete it, or move
        it to ``evernat_hosts``, which turns it on. Try a ``router_egress`` that you
        move in monitor mode first. The same value in both groups still works. The
        same applies to a filter that is set only for the cluster''s inventory host.

        - A blank value in ``provision_tags`` or ``trial_tags`` is written as empty
        text, and ``site`` corrects existing tags. A blank value in ``provision_vpc_tags``,
        ``provision_subnet_tags`` or ``provision_route_table_tags`` matches empty
        text. If you depend on the text ``None``, write ``"None"``.

        - The playbooks wait one minute instead of five for a node that refuses the
        SSH key. Only ``site`` still waits five, for a new instance with ``provision_user_data``.
        If your own user data or image installs the key later than that, let it finish
        before you run ``configure`` or ``site``.

        - ``teardown`` does not terminate an instance that only has the cluster''s
        tags, such as one restored from a backup. If that instance uses the cluster''s
        security group, instance profile or VPC, terminate or move it first.

        - Runs that did nothing because of ``--limit``, and exited with 0, now fail.
        ``site``, ``verify``, ``switchover`` and ``upgrade`` need a cluster and its
        nodes, so write ``--limit ''nat-1a*''``. ``teardown``, ``bypass``, ``finish_bypass``
        and ``to_nat_gateways`` need the cluster''s host, or ``localhost``. These
        four and ``site`` accept a limit that selects only unrelated hosts. To check
        only the AWS resources, run the role ``provision`` with ``tasks_from: verify``.'
      - '**5. Authors of their own playbooks**


        - In your own playbooks, replace the entry point ``input`` of the role ``cluster``
        with ``check_settings``, and the modules and filters under "Removed Features"
        as described there.

        - The role ``provision`` refuses to replace a working route or egress IP before
        the nodes are configured, and its entry point ``routes`` refuses unless a
        node forwards. Set ``provision_put_routes: false``, and run ``tasks_from:
        routes`` after the roles ``router`` and ``cluster``, in the same run.

        - The role ``provision`` refuses to move a route table to another egress IP.
        Run the playbook ``site`` for that change.

        - The roles ``provision``, ``router`` and ``cluster`` refuse the strategies
        ``free`` and ``host_pinned``, and the last two also a ``serial`` that separates
        the nodes of a cluster. Use ``strategy: linear``, and remove ``serial``.

        - ``eni_move``: an empty or malformed ID is an error in every option and state,
        and so is an empty value in a filter such as ``subnet-id``. Where a task passes
        an empty string for an option that it does not need, write ``default(omit)``.

        - ``nat_sourcedest``: a task without any ID fails instead of reporting ``ok``.
        If your lists may both be empty, skip the task with ``when``.'
      - '**6. New refusals, which come before any change and name their fix**


        - A duration or count outside the range that the settings reference states,
        such as a timeout or ``cluster_monitor_interval`` of 0, or a negative ``cluster_consensus``.
        A ``cluster_stickiness`` above 249998 prevented switchovers. With Terraform,
        ``apply`` fails, and the instances keep their last working release and settings.

        - An invalid ``router_sync_port``, ``monitoring_region``, ``cluster_egress_ip``
        or ``provision_topic_arn``. The port must not be Corosync''s 5405 or 5406.

        - A webhook''s token or password with ``http://`` to a public name or address.

        - In enforce mode, an entry of ``router_egress`` with a path or query, because
        it allowed the whole host.

        - Tags that leave no room for the cluster''s own. Most clusters can have 44
        with Terraform, including ``default_tags``, and 43 to 46 with Ansible, where
        you also remove the others from the resources. Terraform also refuses keys
        that begin with ``aws:``, or that the cluster sets itself.

        - Terraform: ``cluster_authkey``, ``cluster_eip_allocation_id``, ``cluster_hosts_replaced``,
        ``cluster_security_group_ids``, ``router_client_cidrs``, ``router_sync_address``
        and ``router_sync_peer`` in ``settings``, which were ignored or contradicted
        the module''s resources. The cluster keeps its key. ``cluster_fencing`` is
        also refused as ``AWS``.

        - Terraform: an invalid value or a Jinja expression in ``cluster_repair_drift``,
        ``cluster_session_manager``, ``monitoring_cloudwatch_namespace`` or ``monitoring_topic_arn``,
        because the instances'' IAM policy depends on them.

        - ``check_plan.py``: every change that can take a NAT''s address, association
        or attachment, or stop its instance, while a route leads to it. It also refuses
        an association or attachment whose target the plan does not show, if that
        could be a NAT.

        - Ansible: a variable that had no effect. That is one in a ``group_vars``
        or ``host_vars`` folder that Ansible does not read for ``site``, a ``provision_``
        variable that is set only for the nodes, or a ``provision_public_key`` that
        differs from the existing key pair''s.

        - Ansible: filter settings outside ``router_egress``, such as unindented keys,
        ``egress`` or ``router_egress_mode``. If such a variable is your own, rename
        it, or set ``router_egress: {mode: off}`` if you use no filter.

        - Ansible: nodes that differ in a variable that determines their IAM role,
        such as ``monitoring_topic_arn``, or that they share, such as ``cluster_token``.
        The former must not use facts of the nodes.

        - Ansible: in a run that lacks a node, a change of Corosync''s key, timers
        or nodes, the routing table, the rule priority or replication, turning on
        fencing, and generating a key.

        - ``site``: a ``provision_elastic_ips`` whose positions have shifted, if that
        would release an egress IP. With ``provision_network``, it also refuses another
        working default route in the private table, instead of replacing it.'
      bugfixes:
      - A blank ``cluster_check_interval``, or one with a comment, no longer withholds
        the IAM permissions for the drift check.
      - A blank or null ``router_fast_path`` is now the default, which turns the fast
        path off beside your own firewall rules. It acted as ``true``. To keep that
        behavior, set it to ``true``.
      - A failed installation shows apt's own reason, with the unmet dependencies
        or dpkg's error, even if an unrelated apt source has failed too.
      - A message about a setting no longer grows with its value. ``provision_eni_ip_count=100000``
        gave a message of 5.5 MB.
      - A network partition at the very end of a switchover no longer moves the Elastic
        IP back if the EC2 API is slow.
      - A secret that is given as a list of one item is used as that item, and a blank
        item of any list is ignored.
      - A value that the resource agents refuse no longer reaches Pacemaker, where
        it stopped NAT or the watchers on all nodes. Examples are a ``cluster_endpoint``
        without ``https://``, a relative ``cluster_data_path``, and a ``cluster_path_targets``
        entry with a trailing dot. A deployment now fails before it changes the cluster.
      - Backups and copies of AMIs, snapshots and launch templates are never launched
        or deleted, and stop neither ``site`` nor ``teardown``, although they have
        the cluster's tags.
      - Errors about ``cluster_nodes``, ``cluster_eni_ip``, ``cluster_subnet_cidr``,
        ``cluster_services`` and ``router_services`` name the setting.
      - In the manual's migration from several NAT gateways, the first step pauses
        for 10 s before it checks the routes. Without the pause, it could refuse to
        delete the gateways because of a route that it had just changed.
      - NAT64 no longer loses one UDP reply in 65,535, whose checksum TAYGA computed
        as 0.
      - On Debian 13, a refused SSH key is no longer blamed on the security group.
      - Terraform - The module's error messages no longer grow with the input.
      - Terraform - ``plan`` refuses tags, an ``iam_path``, policy ARNs and a number
        of route tables that exceed AWS's fixed limits, and names the input. ``apply``
        could fail after it had created dozens of resources.
      - The IAM role, the alarms and automatic replacement follow ``cluster_check_interval``,
        ``cluster_fencing``, ``cluster_repair_drift``, ``cluster_session_manager``,
        ``monitoring_alarm_topic_arn``, ``monitoring_cloudwatch_namespace`` and ``monitoring_topic_arn``
        in the nodes' groups. If you have set one only there, the next ``site`` applies
        it in AWS too. Preview that with ``--check``.
      - The first ``site`` or ``configure`` waits for a reboot at the end of the user
        data.
      - The first run on a node no longer causes Ansible's warning about ``remote_tmp``.
      - The manual names the instance families that get unlimited CPU credits, which
        are T2, T3, T3a and T4g.
      - The nodes now get the validated value of each setting. A blank or null one
        gets its default, a trailing comment is removed, and ``0x10`` is 16. A blank
        ``cluster_monitor_interval`` removed the health check, and a blank ``cluster_start_timeout``
        meant 20 s.
      - The nodes' files no longer contain the control node's ``ansible_managed``.
        If it had a date or a name, each colleague's run restarted services and replaced
        the images. If you have set your own text, that happens once more.
      - The playbook ``trial`` no longer makes a NAT instance read the test client's
        whole record every second. A long trial could exhaust that instance's memory.
      - The playbooks ``bypass``, ``finish_bypass`` and ``to_nat_gateways`` no longer
        search all route tables for each client route, which took seconds in a large
        VPC.
      - The playbooks no longer pass ``--local`` to ``cibadmin``, which Pacemaker
        3.0 deprecates.
      - The progress of AWS calls goes to standard error, so the output of a JSON
        callback is valid JSON.
      - The role ``cluster`` no longer fails with "Argument list too long" for eight
        nodes with long names.
      - The role ``provision`` passes Ansible's argument validation without ``provision_failover``.
      - 'The role ``provision`` with ``tasks_from: replacement`` reported success
        and created nothing. It now enables automatic replacement.'
      - The role ``router`` records the same hash of its settings as ``site`` and
        ``configure``, so switching between them changes no node and takes no image.
      - The status says what ``crm_resource --move --node`` does. With ``--lifetime``,
        it names the node, and an expired preference no longer blocks a switchover.
      - The subject of an SNS message has at most 99 characters, as SNS requires.
      - With Elastic IP failover, a node that has lost the address no longer repeats
        an unanswered lease. With a slow EC2 API, that could prolong the downtime
        by almost 30 s.
      - With Terraform, ``hand_over`` takes effect even if the instances refuse another
        setting of the same ``apply``.
      - With Terraform, the instances get the permission for a repair or for Session
        Manager however the setting is spelled, as in ``cluster_repair_drift = ["Route"]``.
      - With ``provision_network``, a new entry in ``provision_tags`` does not make
        ``site`` create the subnets again.
      - With a stopped instance, ``site --check`` previews the other nodes and warns,
        instead of failing after five minutes.
      - With ansible-core 2.18, the role ``router`` no longer fails without an egress
        filter, the filter's policy is valid JSON, and ``jinja2_native`` changes none
        of the nodes' files.
      - '``switchover`` checks the images for automatic replacement once, after the
        switchover, instead of twice.'
      - check_plan.py - its time now grows only linearly with the numbers of resources,
        NAT gateways and VPCs. A state of 30,000 resources took 36 s.
      - cloud-init's hotplug hook is now also removed on Debian 12, where it ran during
        each failover if the user data enabled it.
      - egress filter - entries with an inner wildcard, such as ``bucket.s3.*.amazonaws.com``,
        no longer slow down each connection to their domain. A lookup among 10,000
        took 6 ms.
      - eni_move - With ``state=attached``, an ``instance_id`` that is null no longer
        detaches the network interface.
      - evernat top - its memory no longer grows with the length of the sample. It
        kept about 490 bytes for each closed connection. Beyond 10,000 clients or
        destinations of closed connections, it drops the smallest and reports the
        possible error, in JSON as ``max_error``.
      - site - A line break in a tag, a role path or policy ARN that IAM refuses,
        and an IAM policy that does not fit beside the role's other inline policies
        failed only after resources had been created. They are refused before any
        change.
      minor_changes:
      - A file in your project's folder ``tasks/``, such as ``verify.yml``, no longer
        runs in place of a role's file of the same name.
      - Adding iptables rules ahead of the cluster's, except NAT rules, no longer
        counts as a repair or fails a monitor. ``evernat-router check`` reports it
        as ``misplaced``.
      - An instance that loses its last route table keeps its egress IP, disassociated,
        and AWS charges for it. ``site`` prints the command that releases it.
      - An unchanged ``site`` prints little more than half as many lines, and no skipped
        task.
      - In ``ansible-doc -l``, every plugin but ``eni_move``, ``nat_sourcedest`` and
        ``nat_pair_info`` is marked as internal.
      - In your own playbook, the roles wait for new instances and gather their facts.
        Like ``site``, they suspend failback and the maintenance window, check forwarding
        before the routes change, and wait for metrics before they create alarms.
        See ``docs/own-playbooks.md``.
      - Terraform - New tag keys no longer fail with ``AlreadyExistsException`` if
        a resource with ``create_before_destroy`` depends on the module. After a failure,
        the next ``apply`` also waits for the routes.
      - Terraform - ``apply`` reads the default and NAT64 routes back at its end,
        and fails if a listed table lacks one.
      - With ``provision_network``, ``site`` leaves a working default route of the
        public table, and a subnet that has another route table, and warns of them.
        To undo such a change, delete the route or the association, and run ``site``.
      - With ansible-core 2.18, the verification of a node no longer fails with a
        ``TypeError``, which also stopped ``site``.
      - Without ``provision_admin_cidrs``, the role ``provision`` allows SSH from
        the control node, as ``site`` does.
      - '``evernat status``, ``verify``, ``show_status.py`` and the alerts warn if
        ``cloud_init`` or the user data has failed on an instance (``cloud-init``).
        The warning blocks nothing, and stays until you clear it. After the upgrade,
        it can report a failure from an existing instance''s first boot.'
      - '``evernat trace`` and ``evernat status`` name the chain that holds a blocking
        rule, such as ``DOCKER-USER``, instead of the chain that jumps to it.'
      - '``evernat-router apply`` no longer hangs with iptables-legacy, and ``evernat-router
        check`` stays quick with hundreds of client networks.'
      - '``router_egress`` without a value means no filter, and gets no warning.'
      - '``verify`` warns of an IPv6 route that goes around the egress filter.'
      - bypass - prefers a gateway behind the cluster's firewall also if the cluster's
        own endpoint or ENI was deleted, or if routes for ``0.0.0.0/1`` and ``128.0.0.0/1``
        lead to the firewall. A gateway behind a firewall endpoint is only the last
        resort of a cluster behind a transit gateway.
      - check_plan.py - accepts the removal of an ordinary server's Elastic IP with
        a warning if the AWS CLI fails.
      - check_plan.py - reads the route tables of all VPCs for a NAT instance, whose
        ENIs can be in several.
      - site - A missing key pair is created from ``provision_public_key`` at once,
        and not only when an instance is launched.
      - site - ``provision_tags`` also reach existing resources, except the instances'
        primary ENIs. A value that you changed in AWS is set back. No tag is removed,
        and no IAM permission is new.
      release_summary: Released on 2027-01-08. Read the required actions before you
        upgrade. Your DROP and REJECT rules in FORWARD start to apply to the clients,
        and so do some variables in the nodes' groups to the IAM role. Several inputs
        that had no effect or did harm are refused, and the deprecated modules and
        filters are removed. In return, ordinary edits and neighbors do not cost an
        egress IP, a backup, a route or a ban, and nothing goes around the egress
        filter or your firewall without your consent. A setting takes effect as it
        was validated, or is refused before any change. The roles build a complete
        cluster from your own playbook. No version has run on AWS yet.
      removed_features:
      - The filter ``cidrs_behind``. Read the subnets with ``amazon.aws.ec2_vpc_route_table_info``
        and ``amazon.aws.ec2_vpc_subnet_info``.
      - The filters ``address_problem`` and ``cidr_problem``. Use the filter ``ansible.utils.ipaddr``.
      - The filters ``client_subnet_problem``, ``default_route_problem`` and ``public_subnet_problem``.
        The role ``provision`` makes these checks, also in check mode.
      - The module ``nat_addresses``. Use ``amazon.aws.ec2_eni`` with ``secondary_private_ip_address_count``.
      - The module ``nat_host``. Use ``amazon.aws.ec2_instance``.
      - The pages ``docs/choose.md``, ``docs/how-it-works.md``, ``docs/on-call.md``
        and ``docs/settings.md``, which only held links. See ``docs/planning.md``,
        ``docs/architecture.md``, ``docs/troubleshooting.md`` and ``docs/reference/settings.md``.
      security_fixes:
      - An ``ACCEPT`` rule in a chain of your own no longer lets other sources than
        the clients through the NAT, or lets clients reach link-local addresses.
      - 'With ``router_firewall: iptables``, client traffic skipped your rules in
        ``FORWARD``, also in ``ip6tables`` with NAT64. They now apply from the next
        health check. A ``DROP`` policy still blocks no client.'
    fragments:
    - bans.yml
    - bypass.yml
    - errors.yml
    - forward.yml
    - gateway-steps.yml
    - generated.yml
    - growth.yml
    - imported_tasks.yml
    - inventory.yml
    - judge.yml
    - lease.yml
    - nat64-checksum.yml
    - oldest_core.yml
    - output.yml
    - plancheck.yml
    - provision.yml
    - provision.yml
    - remote-tmp.yml
    - removals.yml
    - roles.yml
    - router-hash.yml
    - settings.yml
    - status.yml
    - summary.yml
    - templates.yml
    - terraform.yml
    - terraform.yml
    - timing.yml
    modules:
    - description: (internal) Check a node's firewall before it changes
      name: nat_host_firewall
      namespace: ''
    - description: (internal) Validate the settings before a role changes a node
      name: nat_host_preflight
      namespace: ''
    plugins:
      lookup:
      - description: (internal) List the inventory hosts that stand for clusters
        name: clusters
        namespace: null
    release_date: '2027-01-08'
  0.9.0:
    changes:
      breaking_changes:
      - '**1. Can stop traffic: users of Karpenter**


        - If your tags or the provider''s ``default_tags`` have the key ``karpenter.sh/discovery``,
        the cluster''s security groups now get the value ``evernat:excluded`` for
        it. Karpenter may then replace the nodes that have one of these groups. Before
        you upgrade, check that your ``EC2NodeClass`` selects another group, and that
        your workloads tolerate the replacement.'
      - '**2. Everyone**


        - Over ``http://``, a node sends a webhook''s token or password only to a
        private address or to one in its VPC, whatever the server''s name. If a name
        such as ``hooks.internal`` resolves to a public address, the node drops the
        events and reports the problem ``events``. Change such a ``monitoring_webhook``
        to ``https://``, and check it with ``sudo evernat events --test``.

        - ``site`` and Terraform''s plan refuse a ``provision_user_data`` or ``cloud_init``
        that cloud-init would ignore, such as one with a comment before ``#cloud-config``
        or with invalid YAML. Your instances lack what that text installs, which may
        be firewall rules. Correct it, or remove it. With Terraform, a corrected ``cloud_init``
        replaces the instances one at a time. With Ansible, it applies only to instances
        that you rebuild. The check does not stop ``teardown``, ``hand_over`` or ``destroy``.'
      - '**3. Users of Terraform**


        - ``check_plan.py`` and ``show_status.py`` need Python 3.11 or later, like
        the collection. If ``python3 --version`` is older, call them with a newer
        interpreter. ``assess.py`` still works with Python 3.9.'
      - '**4. Users of Ansible**


        - Only an explicit ``mode`` ends an enforcing egress filter. If ``router_egress``
        is unset or empty, ``site``, ``configure`` and the role ``router`` stop instead
        of removing the filter. To remove it, set ``router_egress: {mode: off}`` for
        one complete run.

        - ``provision_system: ubuntu-22.04`` can no longer be deployed, because its
        Pacemaker cannot recover from a split brain. Build a new cluster, and move
        the clients as in "Change the topology" in the manual. The value does not
        stop ``teardown``, ``switchover``, ``to_nat_gateways`` or a bypass.

        - ``site``, ``configure`` and the roles ``router``, ``cluster`` and ``monitoring``
        refuse a node with a Python older than 3.11, such as Ubuntu 22.04''s, before
        they change it. Rebuild such nodes on Debian before you upgrade, or move the
        clients to a new cluster.'
      - '**5. New refusals, which come before any change and name their fix**


        - An EKS address in the nodes'' ``cluster_endpoint``, because every failover
        would go there. It may stay in a group other than ``evernat_hosts``.

        - For ``site`` and ``configure``, any setting in a ``group_vars`` or ``host_vars``
        folder that Ansible does not read for them, and for ``teardown`` a ``provision_elastic_ips``
        there. Such a setting was ignored, and takes effect when you move the folder
        beside your inventory.

        - ``--tags`` with ``site``, which then did nothing, and ``--skip-tags`` with
        the tags of ``configure``. A playbook of your own that imports ``site`` may
        still use any tags.'
      bugfixes:
      - A lost probe, followed by a network partition at the end of a switchover,
        no longer moves the Elastic IP back.
      - A playbook that imports ``verify``, ``switchover``, ``upgrade`` or ``trial``
        works with a ``--limit`` that selects only other hosts.
      - A restored instance is no node, whatever its name. If it was renamed, ``teardown``
        terminated it, and ``verify`` and ``nat_pair_info`` took it for a node.
      - An empty text means the default also for ``provision_instance_type``, ``provision_failover``,
        ``provision_client_cidrs`` and the others that refused it.
      - An instance no longer writes a lease for an Elastic IP that it has just lost.
        That lease delayed its own failover by up to 12 s if the other instance failed
        during a switchover, after a rollback or after a pause.
      - An instance that is short of CPU time keeps forwarding. The NAT resource's
        monitor may take ten minutes, instead of 20 s.
      - Check mode works on new instances, whose package lists are empty. It reports
        missing packages without running apt.
      - Corosync does not start on an instance without a node's address, such as a
        restored instance that has kept a node's host name.
      - Error messages name the cause for a misspelled ``provision_instance_type``,
        a missing ``cluster_egress_ip``, and the source/destination check of the floating
        ENI. Without ``cluster_egress_ip``, a URL that does not answer no longer passes
        the verification.
      - If the source of a switchover fails after a rollback, the target takes over
        without waiting for the rollback to take effect.
      - On Debian 12, a path failure causes a failover, and a node with outdated settings
        is detected. The watcher could not read its peer's attributes there.
      - One lost request to a slow EC2 API no longer delays a failover by 30 s, and
        tags that arrive out of order no longer delay it by 12 s.
      - Replacing the watcher on the target of a switchover no longer stops NAT on
        both instances.
      - Terraform - after a change of ``spot`` or another replacement of an Auto Scaling
        group, recent versions of Terraform and the AWS provider failed each plan
        with ``Unexpected Identity Change``. If you have that error, see "Terraform
        apply fails" in ``docs/troubleshooting.md``.
      - The checks of the settings no longer run the lookups in your own variables.
      - The cluster recovers from a failed stop without fencing. It could leave the
        clients without NAT beside a healthy standby, or leave NAT and the watcher
        unmonitored. The new ``evernat-recovery.timer`` has Pacemaker probe the resource
        again, also on a cluster that is already in this state. If that does not help,
        ``evernat status`` says to stop the instance.
      - The maintenance window, package scripts and Terraform's replacement of an
        instance also leave a node running whose peer has just failed.
      - The playbook ``verify`` no longer reports that an admitted subnet has no internet
        because its route table is not listed. It warns if a network ACL blocks such
        a subnet.
      - The test client of ``evernat trace`` keeps its address when you add a client
        network, also on a replaced instance. A subnet with a lower address moved
        it, so that an allow list in ``FORWARD`` made healthy nodes look broken. If
        your rules block it, the message names its address.
      - Variables such as ``egress_allow`` are accepted if a later play's or another
        cluster's ``router_egress`` uses them.
      - With Elastic IP failover, a standby that had never been active or rebooted
        dropped the client packets that reached it. Until it had been active since
        its boot, it also counted the cluster's pings as martians. The upgrade corrects
        existing standbys.
      - With Terraform, a restored instance no longer overwrites the report of the
        node that it was copied from, attaches that node's ENI, or fails an ``apply``.
      - With the inventory of ``configure``, ``teardown`` and ``trial`` say that they
        do not support such a cluster.
      - Your own variables with names that other tools use too, such as a Kubernetes
        ``cluster_name`` or ``cluster_endpoint``, no longer stop ``site`` or the role
        ``provision``. The nodes no longer inherit an EKS or RDS endpoint from the
        group ``all``, and a bypass no longer takes its Region from such a ``cluster_region``.
      - '``evernat status`` names the steps that a deployment leaves to you, for a
        route to another target, an extra route to the cluster, a deleted route table
        and a misplaced Elastic IP.'
      - '``show_status.py`` takes the time from S3. With a late local clock, it showed
        dead instances as healthy.'
      - '``site`` associates a disassociated egress IP again with Elastic IP failover,
        and turns off ``DeleteOnTermination`` of a floating ENI.'
      - '``site`` no longer restarts a node with an old Corosync key, or terminates
        one with ``state: absent``, that has taken over during the run.'
      - '``site`` restores the cluster''s security group on every ENI that has lost
        it, with both failover methods. It removes that ENI''s other groups.'
      - '``teardown``, ``switchover``, ``verify``, ``upgrade``, ``trial`` and ``to_nat_gateways``
        fail only on the variables that they use, and warn of other problems. An invalid
        ``router_conntrack`` or ``cluster_maintenance_window`` stopped them.'
      - '``upgrade --check`` no longer fails if the active node has pending updates.'
      - '``upgrade`` no longer restarts or reboots a node that has taken over, or
        is about to, because its peer failed during the installation. It fails with
        the reason, and the next run does the remaining restarts and reboots.'
      - trial - a long trial no longer fills the test client's ``/run``, and the test
        instances no longer terminate after four hours if the plan needs more.
      - trial - a test client that has died, or has paused during a fault, is an error.
        Previously, the report could show 0.0 s of downtime for it, or blame the cluster.
        No further fault is injected, and the earlier results are still printed and
        saved.
      - trial - a test server that is short of CPU no longer falls behind with its
        replies, which counted as downtime.
      - trial - the report says so if the traffic did not settle after a fault.
      - trial - the results are printed before they are saved, and also if the clean-up
        fails. A ``trial_folder`` that cannot be written stops the playbook before
        the confirmation, and a missing one is created.
      minor_changes:
      - A deployment no longer refuses an ``http://`` webhook with a secret for its
        name, so an internal load balancer or a private DNS zone works. It warns about
        each such webhook, except on loopback. The Terraform module also has the warning
        in its output ``webhook_warnings``.
      - A security group that you or AWS Firewall Manager add to the cluster's ENIs
        is no longer drift, so it does not stop updates or switchovers. ``site`` leaves
        it. ``terraform apply`` still removes it.
      - An Elastic IP failover writes the default routes along with the address, instead
        of one EC2 call later.
      - An egress allow list may contain blank lines, and ``HOST/*`` means the same
        as ``HOST``, also in enforce mode.
      - An exporter that you remove from ``monitoring_exporters`` is stopped and disabled
        if the role ``monitoring`` enabled it. Earlier releases kept no record of
        that, so an exporter that they enabled counts as your own. Stop it with ``systemctl
        disable --now``.
      - If a node waits for its peer and cannot read that peer's state or lease from
        EC2, the journal and ``evernat status`` give the error. They no longer report
        the peer as running or active, so a network partition with such an error is
        now the critical problem ``unserved``.
      - If an action keeps failing on an instance, the webhook and the SNS topic get
        at most three events an hour about it.
      - If the active instance loses its path to the internet, the failover begins
        about 10 s sooner. A fault of only that instance's path that lasts about 9
        s can now cause a failover, as with ``cluster_path_targets``.
      - If the instance metadata cannot show a tag key, such as ``Cost Center``, instances
        launch without tags in their metadata. An account default that enables these
        tags prevented every launch and replacement. ``site`` also disables them on
        a running instance before it adds such a key.
      - T8i and T9g instances get unlimited CPU credits at their next launch, like
        the other burstable families. So do the burstable instances of ``trial``.
      - Terraform - a plan no longer passes the invalid route table ID ``none`` to
        EC2.
      - Terraform - a sensitive route table ID, instance type, client CIDR or ``iam_path``,
        such as an SSM parameter, no longer causes a warning in every plan. ``route_table_ids``
        accepts sensitive IDs too.
      - The error about resources with the same tags names only the duplicates, shows
        which are in use, and explains how to remove the others.
      - The playbook ``configure`` and the roles ``router`` and ``cluster`` compare
        a changed ID, MAC address or private address of an ENI with EC2 before they
        change a node. A mistyped value used to take NAT down. Such a change now stops
        if EC2 does not answer.
      - The playbook ``site`` warns of an instance that was restored from a node's
        backup, and ignores it. It used to stop.
      - '``verify`` and ``configure`` name all IAM permissions that a recovery needs
        and the instances'' role lacks, in one warning. It includes ``ec2:DescribeInstanceStatus``,
        without which a node with a floating ENI does not start alone after both instances
        were stopped.'
      release_summary: Released on 2027-01-10. The cluster recovers from two failures
        in a row, and a path failure costs a third less downtime. A forgotten file
        no longer ends an egress filter, and your own variables stop no playbook.
        No version has run on AWS yet.
      security_fixes:
      - 'Credentials in a play''s ``environment`` no longer reach the nodes under
        the names ``AWS_ACCESS_KEY``, ``AWS_SECRET_KEY`` and ``AWS_SECURITY_TOKEN``.
        If you have passed them that way to the role ``provision``, replace them:
        ``sudo`` has logged them on the nodes, and the nodes'' images have those logs.'
      - Terraform - with an enforcing egress filter, ``apply`` fails if it creates
        ``::/0`` or another IPv6 route around the filter before the module's second
        wait ends. Only the next plan was refused.
      - The playbook ``bypass`` and ``tools/bypass.sh`` ask before clients leave AWS's
        Automated Internet Firewall, if your botocore or AWS CLI supports it. The
        playbook prefers gateways that this firewall inspects.
      - The tag ``karpenter.sh/discovery`` no longer makes Karpenter give its nodes
        the cluster's open security group, or that of ``trial``.
    fragments:
    - account-tags-and-defaults.yml
    - configure.yml
    - explicit-filter-mode.yml
    - groups.yml
    - hook.yml
    - protocol.yml
    - python-311.yml
    - recovery.yml
    - restored-instances.yml
    - settings.yml
    - speed.yml
    - state.yml
    - summary.yml
    - test-client.yml
    - trial.yml
    - upgrade.yml
    - webhook-user-data-python.yml
    modules:
    - description: (internal) Compare changed ENI settings with EC2 before a node
        changes
      name: nat_host_eni
      namespace: ''
    - description: (internal) Check that the report of a failover trial can be saved
      name: trial_report_check
      namespace: ''
    plugins:
      filter:
      - description: (internal) List a node's client networks, beginning with those
          of its test clients
        name: router_probe
        namespace: null
      - description: (internal) Return the launch values for the test instances of
          a failover trial
        name: trial_launch
        namespace: null
    release_date: '2027-01-10'
