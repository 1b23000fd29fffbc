# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A single-AZ cluster whose floating ENI is attached to nat-a. what_if.py describes the case format.

# --- site: instances
a host is stopping:
  differs: {i-nat-b: {State.Name: stopping}}
  until: start_instances
  answers: {start_instances: [IncorrectInstanceState, {}]}
a host does not start:
  with: {timeout: 100}
  differs: {i-nat-b: {State.Name: pending}}
the holder gets no public address:
  with: {replace_hosts: false}
  differs: {i-nat-a: {PublicIpAddress: null}, eipalloc-nat-*-host: gone}
the other host gets no public address:
  with: {replace_hosts: false}
  differs: {i-nat-b: {PublicIpAddress: null}, eipalloc-nat-*-host: gone}
a host is lost, and its group starts the next one:
  differs: {i-nat-b: gone, nat-b: {DesiredCapacity: 0}}
  until: set_desired_capacity
a host is lost, and its group cannot start the next one:
  with: {timeout: 100}
  differs: {i-nat-b: {State.Name: terminated, LifecycleState: Terminating}}
  answers: {describe_scaling_activities: {Activities: [{StatusMessage: There is no capacity.}]}}
a host is lost, and its group does not say why it starts none:
  with: {timeout: 100}
  differs: {i-nat-b: {State.Name: terminated, LifecycleState: Terminating}}
  answers: {describe_scaling_activities: {Activities: [{}]}}
a host is lost with its group:
  differs: &lost {i-nat-b: gone, nat-b: gone, eni-nat-b-host: gone, eipalloc-nat-b-host: {NetworkInterfaceId: null, AssociationId: null}}
  until: run_instances
a host is lost with its group, in check mode:
  run: site --check
  with: {key_name: lab}
  differs: *lost
a host is lost, and its group goes meanwhile:
  differs: {i-nat-b: gone}
  answers: {describe_auto_scaling_groups: [{}, {}, {AutoScalingGroups: []}]}
  until: run_instances
another run has started the lost host meanwhile:
  differs: {nat-b: gone}
  answers: {describe_instances: [{Reservations.0.Instances.1: null}, {}]}
EC2 ends a new host at once:
  differs: {nat-b: gone, i-nat-b: {State.Name: terminated, StateReason.Message: Client.InvalidKMSKey.InvalidState}}
both hosts are lost, and EC2 ends the new ones at once:
  differs: {nat-*: gone, i-nat-*: {State.Name: terminated}}
a host does not start, while an earlier one and one of others are shown:
  differs: {i-nat-b: {State.Name: pending}, i-earlier: {like: i-nat-b, State.Name: terminated}}
  answers:
    describe_instances: [{}, {Reservations+: {Instances: [{InstanceId: i-other, State: {Name: running}, Tags: [{Key: Name, Value: nat-b}]}]}}]
a host is starting:
  answers:
    describe_instances: [{Reservations.0.Instances.1.State.Name: pending, Reservations.0.Instances.1.NetworkInterfaces.0.Association: null}, {}]
    describe_addresses: [{Addresses.4.NetworkInterfaceId: null}, {}]
a host is lost, and the hosts get no key:
  with: {use_key: false}
  differs: *lost
  until: run_instances
a host is lost with the key pair, and a public key is named:
  with: {public_key: ssh-rsa AAAAB3}
  differs: {<<: *lost, key-nat: gone}
  until: run_instances
a host is lost, and its group has the next one already:
  differs: {nat-b: {DesiredCapacity: 0}}
  answers: {describe_instances: [{Reservations.0.Instances.1: null}, {}]}
an instance has the tags of a host:
  differs: {i-other: {like: i-nat-b, IamInstanceProfile: null}}
two instances have the tags of hosts, and two hosts other names:
  differs:
    i-other: {like: i-nat-a, IamInstanceProfile: null}
    i-another: {like: i-nat-b, IamInstanceProfile: null}
    i-x: {like: i-nat-a, Tags: {Name: nat-x}}
    i-y: {like: i-nat-b, Tags: {Name: nat-y}}
a host that has ended is still shown:
  differs: {i-earlier: {like: i-nat-b, State.Name: terminated, IamInstanceProfile: null}}
a host has another name:
  differs: {i-nat-b: {Tags: {Name: nat-x}}}
the hosts are to have another type:
  with: {instance_type: t3.medium}
one host has the other type already:
  with: {instance_type: t3.medium}
  differs: {i-nat-b: {InstanceType: t3.medium}}
the hosts are to have another architecture:
  with: {instance_type: t4g.small}
the hosts are to have another architecture, which one has:
  with: {instance_type: t4g.small}
  differs: {i-nat-b: {InstanceType: t4g.nano, Architecture: arm64}}
the hosts are to have another type, and nobody replaces them:
  with: {instance_type: t3.medium, replace_hosts: false}
  differs: {nat-*: gone}
the image and the key pair are gone, and the zone lacks the type:
  differs: {ami-0d1*: gone, key-nat: gone}
  answers: {describe_instance_type_offerings: {InstanceTypeOfferings.0: null}}
a host's metadata reach the network:
  differs: {i-nat-b: {MetadataOptions.HttpPutResponseHopLimit: 2}}

# --- site: floating ENI and its addresses
the interface is at an instance of others:
  differs: {eni-nat: {Attachment.InstanceId: i-other}}
two interfaces have the tag:
  differs: {eni-other: {like: eni-nat, Tags: {Name: other}}}
another pair has an interface:
  differs: {eni-other: {like: eni-nat, SubnetId: subnet-other, Tags: {"evernat:pair": other}}}
the interface is to have another address:
  with: {eni_ip: 10.0.1.110}
the interface is to be in another subnet:
  with: {subnet_id: subnet-public-2, eni_ip: ""}
the pair is to have a host per zone:
  with:
    subnet_id: ""
    route_table_ids: []
    eni_ip: ""
    hosts: [{name: a, subnet_id: subnet-public, route_table_ids: [rtb-private]}, {name: b, subnet_id: subnet-public-2}]
the subnet is full:
  differs: {subnet-public: {AvailableIpAddressCount: 0}}
the interface has two addresses too many, and lacks one:
  with: {eni_ip_count: 2}
  differs:
    eni-nat: {PrivateIpAddresses: [{PrivateIpAddress: 10.0.1.100}, {PrivateIpAddress: 10.0.1.150}, {PrivateIpAddress: 10.0.1.151}]}
the source/dest check is on:
  differs: {eni-nat: {SourceDestCheck: true}, eni-nat-b-host: {SourceDestCheck: true}}
  until: modify_network_interface_attribute
the interface has an Elastic IP of others:
  differs: {eni-nat: {PrivateIpAddresses.0.Association.PublicIp: 198.51.100.1}, eipalloc-nat: {NetworkInterfaceId: eni-other}}
the interface has two Elastic IPs of others:
  differs:
    eni-nat:
      PrivateIpAddresses.0.Association.PublicIp: 198.51.100.1
      PrivateIpAddresses+: {PrivateIpAddress: 10.0.1.101, Association: {PublicIp: 198.51.100.2}}
the pair's Elastic IP is on a host's own interface:
  differs: {eipalloc-nat: {NetworkInterfaceId: eni-nat-a-host}}
others have the Elastic IPs of both hosts:
  differs: {eipalloc-nat-*-host: {NetworkInterfaceId: eni-other}}
the pair's Elastic IP is at another address of the interface:
  differs: {eipalloc-nat: {PrivateIpAddress: 10.0.1.150}}
  until: associate_address
the hosts' Elastic IPs are exchanged:
  differs: {eipalloc-nat-a-host: {NetworkInterfaceId: eni-nat-b-host}, eipalloc-nat-b-host: {NetworkInterfaceId: eni-nat-a-host}}
  until: associate_address
EC2 does not show a host's Elastic IP in its place:
  differs: {eipalloc-nat-b-host: {NetworkInterfaceId: null}}
EC2 shows a host's Elastic IP on the other host:
  differs: {eipalloc-nat-b-host: {NetworkInterfaceId: eni-nat-a-host}}
a host has its Elastic IP twice:
  differs: {eipalloc-twice: {like: eipalloc-nat-b-host, PublicIp: 198.51.100.90, NetworkInterfaceId: null, AssociationId: null}}
  until: release_address
the user brings an Elastic IP by its address, and it has the pair's tag:
  with: {elastic_ips: [198.51.100.1]}
  differs: {eipalloc-users-1: {Tags: {"evernat:pair": nat, Name: nat}}}
  until: associate_address
the user's Elastic IP is on the interface:
  with: {elastic_ips: [eipalloc-nat]}
  differs: {eipalloc-nat: {Tags: {"evernat:pair": null}}}
only one host has an Elastic IP of its own:
  differs: {eipalloc-nat-b-host: gone, eni-nat-b-host: {Association.IpOwnerId: amazon}}
  answers: {allocate_address: AddressLimitExceeded}
the pair has its Elastic IP twice:
  differs: {eipalloc-twice: {like: eipalloc-nat, PublicIp: 198.51.100.90, NetworkInterfaceId: null, AssociationId: null}}
  until: release_address
the pair has its Elastic IP twice, and both are in use:
  differs: {eipalloc-twice: {like: eipalloc-nat, PublicIp: 198.51.100.90, NetworkInterfaceId: eni-other}}
Elastic IPs are left of further addresses:
  differs:
    eipalloc-there: {like: eipalloc-nat, PublicIp: 198.51.100.91, Tags: {Name: nat-10.0.1.102}}
    eipalloc-here: {like: eipalloc-nat, PublicIp: 198.51.100.90, Tags: {Name: nat-10.0.1.101}}
    eipalloc-of-others: {like: eipalloc-nat, PublicIp: 198.51.100.92, Tags: {Name: nat-x host}, NetworkInterfaceId: eni-other}
the user names the pair's Elastic IP as his own:
  with: {elastic_ips: [eipalloc-nat]}
the user names two Elastic IPs with the pair's tag as his own:
  run: site --check
  with: {eni_ip_count: 2, elastic_ips: [eipalloc-nat, eipalloc-users-1]}
  differs: {eipalloc-users-1: {Tags: {"evernat:pair": nat}}}
both hosts have their Elastic IPs twice:
  run: site --check
  differs:
    eipalloc-a-twice: {like: eipalloc-nat-a-host, PublicIp: 198.51.100.90, NetworkInterfaceId: null, AssociationId: null}
    eipalloc-b-twice: {like: eipalloc-nat-b-host, PublicIp: 198.51.100.91, NetworkInterfaceId: null, AssociationId: null}
the user has given a host an Elastic IP of his own:
  differs:
    eipalloc-nat-b-host: {Tags: {Name: null, "evernat:pair": null}}
the hosts have no Elastic IPs, and the quota no room:
  differs: &amazons {eipalloc-nat-*-host: gone, eni-nat-*-host: {Association.IpOwnerId: amazon}}
  answers: {describe_account_attributes: {AccountAttributes.0.AttributeValues.0.AttributeValue: "4"}}
a host has no Elastic IP, and the quota has room once a spare one is released:
  run: site --check
  differs:
    eipalloc-nat-b-host: gone
    eni-nat-b-host: {Association.IpOwnerId: amazon}
    eipalloc-twice: {like: eipalloc-nat, PublicIp: 198.51.100.90, NetworkInterfaceId: null, AssociationId: null}
  answers: {describe_account_attributes: {AccountAttributes.0.AttributeValues.0.AttributeValue: "5"}}
the hosts have no Elastic IPs, and EC2 gives none:
  differs: *amazons
  answers: {allocate_address: AddressLimitExceeded}
the answer to a new Elastic IP is lost:
  differs: {eipalloc-nat: gone, eni-nat: {PrivateIpAddresses.0.Association: null}}
  until: associate_address
  answers:
    allocate_address: Timeout
    describe_addresses by tag:Name:
      Addresses: [{PublicIp: 198.51.100.90, AssociationId: eipassoc-other}, {PublicIp: 198.51.100.1, AllocationId: eipalloc-users-1}]
nobody is to replace the hosts, which have Elastic IPs:
  run: site --check
  with: {replace_hosts: false}
nobody is to replace the hosts, which have no Elastic IPs:
  run: site --check
  with: {replace_hosts: false}
  differs: *amazons

# --- site: security groups
the hosts' group is of others:
  differs: {sg-nat-hosts: {Tags: {"evernat:pair": null}}}
the interface's group is of others:
  differs: {sg-nat-nat: {Tags: {"evernat:pair": other}}}
the hosts' group has rules of others:
  differs:
    sg-nat-hosts:
      IpPermissions.0.IpRanges.0.Description: mine
      IpPermissions.0.Ipv6Ranges: [{CidrIpv6: "::/0"}]
      IpPermissions.1.PrefixListIds: [{PrefixListId: pl-1}]
      IpPermissions.3.IpRanges: [{CidrIp: 10.7.0.0/16}]
      IpPermissions+: {IpProtocol: tcp, FromPort: 0, ToPort: 9, IpRanges: [{CidrIp: 10.7.0.0/16}]}
      IpPermissionsEgress: []
the interface's group lets other clients in, and too little out:
  differs:
    sg-nat-nat:
      IpPermissions+: {IpProtocol: icmp, FromPort: -1, ToPort: -1, IpRanges: [{CidrIp: 10.7.0.0/16}]}
      IpPermissions.0.IpRanges: [{CidrIp: 10.7.0.0/16}]
      IpPermissionsEgress.0.IpRanges: [{CidrIp: 10.0.0.0/8}]
the hosts' group is full:
  with: {ssh_port: 2222, open_ports: [{port: 443, sources: [sg-0123456789abcdef0, 10.7.0.0/16, 10.6.0.0/16]}]}
  answers: {authorize_security_group_ingress: [RulesPerSecurityGroupLimitExceeded, {}]}
others have added two networks to a rule of the hosts' group:
  differs: {sg-nat-hosts: {IpPermissions.1.IpRanges: [{CidrIp: 10.7.0.0/16}, {CidrIp: 10.6.0.0/16}]}}
the flows are to be tracked:
  with: {untracked_flows: false}
the controller's address is not told, and no admins are named:
  options: {egress_url: https://silent.example.com}
the controller's address is not told, and others have opened a port:
  options: {egress_url: https://silent.example.com}
  differs: {sg-nat-hosts: {IpPermissions+: {IpProtocol: tcp, FromPort: 80, ToPort: 80, IpRanges: [{CidrIp: 0.0.0.0/0}]}}}
the controller's address is not told, and two networks may log in:
  options: {egress_url: https://silent.example.com}
  differs: {sg-nat-hosts: {IpPermissions.0.IpRanges+: {CidrIp: 10.8.0.0/16, Description: ssh}}}
the controller's address is not told, and nobody may log in:
  options: {egress_url: https://silent.example.com}
  differs: {sg-nat-hosts: {IpPermissions.0: null}}
the controller has moved:
  differs: {sg-nat-hosts: {IpPermissions.0.IpRanges.0.CidrIp: 192.0.2.99/32}}
ports are opened for a group, and for networks:
  with: {open_ports: [{port: 443, sources: [sg-0123456789abcdef0, sg-0123456789abcdef1]}, {port: 80, sources: [10.7.0.0/16, 10.6.0.0/16]}], monitoring_cidrs: [10.0.9.0/24]}
the interface's group has more clients than the quota that is named:
  with: {rules_per_group: 6, client_cidrs: [10.0.2.0/24, 10.0.8.0/24]}
  differs: {sg-nat-nat: {IpPermissions.0.IpRanges+: {CidrIp: 10.0.8.0/24, Description: clients}}}
the interface's group is to get more clients than the quota that is named:
  with: {rules_per_group: 6, client_cidrs: [10.0.2.0/24, 10.0.8.0/24]}
the access list is closed while the pair serves:
  answers: {describe_network_acls: {NetworkAcls.0.Entries.0.RuleAction: deny}}
a subnet behind the table is no client while the pair serves:
  with: {client_cidrs: [10.0.2.0/24]}
  differs: {subnet-more: {like: subnet-private, CidrBlock: 10.0.8.0/24}, rtb-private: {Associations+: {SubnetId: subnet-more}}}
other admins are named:
  with: {admin_cidrs: [10.8.0.0/16]}

# --- site: IAM role
the role is of others:
  answers: {get_role: {Role.Tags: {"evernat:pair": null}}}
the role's path is typed without slashes:
  with: {role_path: network}
  answers: {get_role: {Role.Path: /network/}}
the role has a boundary of others:
  answers: {get_role: {Role.PermissionsBoundary.PermissionsBoundaryArn: "arn:aws:iam::123456789012:policy/a"}}
the role has its boundary:
  with: {permissions_boundary: "arn:aws:iam::123456789012:policy/a"}
  answers: {get_role: {Role.PermissionsBoundary.PermissionsBoundaryArn: "arn:aws:iam::123456789012:policy/a"}}
somebody has changed the role's description and trust, and it is to have a boundary and tags:
  with: {permissions_boundary: "arn:aws:iam::123456789012:policy/a", tags: {team: network}}
  answers: {get_role: {Role.Description: another one, Role.AssumeRolePolicyDocument.Statement.0.Effect: Deny}}
the profile has another role:
  answers: {get_instance_profile: {InstanceProfile.Roles.0.RoleName: other}}
the hosts are to repair all that they can:
  with: {repair_drift: [elastic_ip, route, source_dest_check], replace_hosts: false, cloudwatch_namespace: NAT}
the account is in China:
  answers: {get_caller_identity: {Arn: "arn:aws-cn:sts::123456789012:user/me"}}
the caller may not give rights:
  with: {drift_check: false, topic_arn: "arn:aws:sns:eu-west-1:123456789012:nat", cloudwatch_namespace: NAT}
  answers: {put_role_policy: "AccessDenied: User is not authorized to perform: iam:PutRolePolicy"}
the caller may not see Auto Scaling groups:
  answers: {describe_auto_scaling_groups: AccessDenied}
Auto Scaling refuses to answer:
  answers: {describe_auto_scaling_groups: "ValidationError: No."}
the credentials have expired:
  answers: {get_caller_identity: "ExpiredToken: The token has expired."}

# --- routes
the clients' route leads elsewhere:
  run: routes
  differs: &elsewhere {rtb-private: {Routes.1.NetworkInterfaceId: eni-other}}
  answers: {create_route: RouteAlreadyExists}
the clients' route is missing, and site is to put none:
  with: {put_routes: false}
  differs: {rtb-private: {Routes.1: null}}
the clients' route is missing:
  differs: {rtb-private: {Routes.1: null}}
the route of a table of another account leads elsewhere:
  run: routes
  differs: {<<: *elsewhere, vpc-lab: {OwnerId: "210987654321"}}
the routes of two tables of another account lead elsewhere:
  run: routes
  with: {route_table_ids: [rtb-private, rtb-private-2]}
  differs: {<<: *elsewhere, vpc-lab: {OwnerId: "210987654321"}}
the route of a table of another account leads here:
  run: routes
  differs: {vpc-lab: {OwnerId: "210987654321"}}

# --- verify
a host is stopped:
  run: verify
  with: {ssh_port: 2222}
  differs: {i-nat-b: {State.Name: stopped}}
a host is gone, and the pair need not be sound:
  run: verify
  options: {must_be_sound: false}
  differs: {i-nat-b: gone}
a host's group is gone, and the other one's is suspended:
  run: verify
  differs: {nat-a: gone, nat-b: {SuspendedProcesses: [{ProcessName: Launch}]}}
a host is not in its group:
  run: verify
  differs: {nat-b: {Instances: []}}
no host has a group yet:
  run: verify
  differs: {lt-*: gone, nat-*: gone}
the caller may not see the groups:
  run: verify
  answers: {describe_auto_scaling_groups: AccessDenied}
the owner of the VPC was asked for the route a moment ago:
  run: verify
  options: {asked_route_table_ids: [rtb-private]}
  differs: {<<: *elsewhere, vpc-lab: {OwnerId: "210987654321"}}
the owner of the VPC has led the route elsewhere:
  run: verify
  differs: {<<: *elsewhere, vpc-lab: {OwnerId: "210987654321"}}
a subnet behind the table is only in part a client, and others have dead routes:
  run: verify
  options: {must_be_sound: false}
  with: {client_cidrs: [10.0.2.0/25]}
  differs: {rtb-private-2: {Routes+: {DestinationCidrBlock: 10.7.0.0/16, NatGatewayId: nat-old, State: blackhole}}}
the clients' default route is dead:
  run: verify
  options: {must_be_sound: false}
  differs: {rtb-private: {Routes.1.State: blackhole, Routes.1.NetworkInterfaceId: eni-gone}}
a group of others has the name of the interface's, and lets nothing in:
  run: verify
  differs: {sg-other: {like: sg-nat-nat, IpPermissions: [], Tags: {"evernat:pair": null}}}
the interface's group lets only the clients in, so that AWS tracks their flows:
  run: verify
  differs: {sg-nat-nat: {IpPermissions: [{IpProtocol: "-1", IpRanges: [{CidrIp: 10.0.2.0/24}]}]}}
the owner of the VPC does not show the clients' table:
  run: verify
  with: {client_cidrs: [10.0.0.0/16]}
  differs: {rtb-private: gone, vpc-lab: {OwnerId: "210987654321"}}
no table has the clients' tags:
  run: verify
  with: {route_table_ids: [], route_table_tags: {tier: clients}}
an instance of others has the interface, and a client's route is dead:
  run: verify
  options: {must_be_sound: false}
  differs:
    eni-nat: {Attachment.InstanceId: i-other}
    rtb-private: {Routes+: {DestinationCidrBlock: 10.7.0.0/16, NatGatewayId: nat-old, State: blackhole}}
there is an interface too many:
  run: verify
  differs: {eni-other: {like: eni-nat}}
there is a host too many:
  run: verify
  differs: {i-other: {like: i-nat-b, Tags: {Name: nat-x}}}
the Elastic IP has lost its tag:
  run: verify
  differs: {eipalloc-nat: {Tags: {"evernat:pair": null}}}
no host has a public address:
  run: verify
  differs: {eipalloc-nat-*-host: gone, eni-nat-*-host: {Association: null}}
two of the clients' tables have dead routes:
  run: verify
  options: {must_be_sound: false}
  with: {route_table_ids: [rtb-private, rtb-private-2]}
  differs: {rtb-private*: {Routes+: {DestinationCidrBlock: 10.7.0.0/16, NatGatewayId: nat-old, State: blackhole}}}
the access list is closed, and the VPC blocks public access:
  run: verify
  differs: {subnet-public: {BlockPublicAccessStates.InternetGatewayBlockMode: block-bidirectional}}
  answers: {describe_network_acls: {NetworkAcls.0.Entries.0.RuleAction: deny}}
a group has an earlier host before the one that runs:
  run: verify
  differs: {nat-b: {Instances: [{InstanceId: i-earlier}, {InstanceId: i-nat-b}]}}
a host has no public address:
  run: verify
  differs: {eipalloc-nat-b-host: gone, eni-nat-b-host: {Association: null}}
the variables contradict each other:
  run: verify
  with: {failover: elastic_ip, eni_ip: 10.0.1.100}
variables that verify does not use contradict each other:
  run: verify
  with: {spot: true, replace_hosts: false}
EC2 does not answer verify:
  run: verify
  answers: {describe_instances: UnauthorizedOperation}

# --- replacement
a host's disk has changed:
  run: replacement
  options: &changed {revisions: {nat-a: 0a1b2c3d4e5f}}
  answers:
    describe_images by name: {Images: [{ImageId: ami-new, State: available}]}
    create_launch_template_version: {LaunchTemplateVersion.VersionNumber: 2}
a host's disk has changed, in check mode:
  run: replacement --check
  options: *changed
a host has no image and was not asked:
  run: replacement
  options: {revisions: {}}
  differs: {ami-nat-b: gone}
a host has no image and was not asked, in check mode:
  run: replacement --check
  options: {revisions: {}}
  differs: {ami-nat-b: gone}
a host is gone:
  run: replacement
  differs: {i-nat-b: gone}
a host is yet to be made, in check mode:
  run: replacement --check
  differs: {i-nat-b: gone, ami-nat-b: gone, lt-nat-b: gone, nat-b: gone}
an image is not finished yet:
  run: replacement
  differs: {ami-nat-b: {State: pending}}
  answers: {describe_images by name: [{Images: []}, {}, {Images.0.State: available}]}
an image shows its snapshot only when it is finished:
  run: replacement
  differs: {ami-nat-b: {State: pending, BlockDeviceMappings: []}}
  answers: {describe_images by name: {Images.0.State: available, Images.0.BlockDeviceMappings: [{Ebs: {SnapshotId: snap-nat-b}}]}}
an image is never finished:
  run: replacement
  differs: {ami-nat-b: {State: pending}}
an image has failed, and fails again:
  run: replacement
  differs: {ami-nat-b: {State: failed, StateReason.Message: The volume is gone}}
there are older images, and the host came from one:
  run: replacement
  differs:
    ami-older: {like: ami-nat-b, CreationDate: "2026-01-02T00:00:00.000Z", BlockDeviceMappings: [{Ebs: {SnapshotId: snap-older}}]}
    ami-oldest: {like: ami-nat-b, CreationDate: "2026-01-01T00:00:00.000Z", BlockDeviceMappings: [{Ebs: {SnapshotId: snap-oldest}}, {}]}
    snap-older: {like: snap-nat-b}
    snap-oldest: {like: snap-nat-b}
    i-nat-b: {ImageId: ami-oldest}
interfaces are left of earlier hosts:
  run: replacement
  differs:
    eni-earlier: {like: eni-nat-b-host, Status: available}
    eni-in-use: {like: eni-nat-b-host}
    eni-nat-a-host: {Status: available}
a host's interface lacks its tags, and goes with the host:
  run: replacement
  differs: {eni-nat-b-host: {Tags: {"evernat:host": null}, Attachment.DeleteOnTermination: true}}
a host's interface lacks its tags, which an earlier one has:
  run: replacement
  answers: {describe_network_interfaces: {NetworkInterfaces.1.NetworkInterfaceId: eni-earlier}}
a host has no Elastic IP:
  run: replacement
  differs: {eni-nat-b-host: {Association.IpOwnerId: amazon}, lt-nat-b: gone}
no host has an Elastic IP:
  run: replacement
  differs: {eni-nat-*-host: {Association.IpOwnerId: amazon}}
no group takes its host:
  run: replacement
  differs: {nat-*: {Instances: []}}
  answers: {attach_instances: "ValidationError: The AMI is gone."}
the type runs two architectures:
  run: replacement
  with: {instance_type: t3.metal}
  answers: {describe_instance_types: {InstanceTypes: [{ProcessorInfo: {SupportedArchitectures: [i386, x86_64]}}]}}
two older images are left, and a failed one of this revision:
  run: replacement
  differs:
    ami-nat-b: {State: failed}
    ami-older: &older {like: ami-nat-b, Name: nat-b older, Tags: {"evernat:revision": older}}
    ami-oldest: *older
  answers: {describe_images by name: {Images: [{ImageId: ami-new, State: available}]}}
a host is on standby:
  run: replacement
  differs: {i-nat-b: {LifecycleState: Standby}}
a group has an earlier host only:
  run: replacement
  differs: {nat-b: {Instances: [{InstanceId: i-earlier, LifecycleState: Terminating}]}}
AWS tells a template's tags in another order:
  run: replacement
  answers:
    describe_launch_template_versions:
      - {}
      - LaunchTemplateVersions.0.LaunchTemplateData.TagSpecifications:
          - {ResourceType: volume, Tags: &tags [{Key: "evernat:pair", Value: nat}, {Key: Name, Value: nat-b}]}
          - {ResourceType: instance, Tags: *tags}
a template has another interface:
  run: replacement
  answers: {describe_launch_template_versions: [{}, {LaunchTemplateVersions.0.LaunchTemplateData.NetworkInterfaces.0.NetworkInterfaceId: eni-earlier}]}
a template has another tag on the volumes:
  run: replacement
  answers: {describe_launch_template_versions: [{}, {LaunchTemplateVersions.0.LaunchTemplateData.TagSpecifications.1.Tags: {Name: other}}]}
a host was not asked:
  run: replacement
  options: {revisions: {}}
  differs: {lt-nat-b: gone}
EC2 calls a host's images invalid:
  run: replacement --check
  differs: {ami-nat-a: {State: error}, ami-nat-b: {State: invalid}}
the answer to a new group of one type was lost:
  run: replacement
  with: {other_instance_types: [t3.small]}
  differs: {nat-b: gone}
  answers: {create_auto_scaling_group: AlreadyExists}
nobody is to replace the hosts, and only an image is left of one:
  run: replacement
  with: {replace_hosts: false}
  differs: {nat-*: gone, lt-*: gone, ami-nat-a: gone}
a group is in another zone:
  run: replacement
  differs: {nat-b: {AvailabilityZones: [eu-west-1b]}}
a group does not take its host:
  run: replacement
  differs: {nat-b: {Instances: []}}
  answers: {attach_instances: "ValidationError: The AMI of the instance for nat-b is gone."}
a group has just taken its host:
  run: replacement
  answers:
    describe_auto_scaling_groups: [{AutoScalingGroups.1.Instances: [], AutoScalingGroups.1.DesiredCapacity: 0}, {}]
    attach_instances: "ValidationError: The instance is already part of the group nat-b."
another group has taken the host:
  run: replacement
  differs: {nat-b: {Instances: []}}
  answers: {attach_instances: "ValidationError: The instance is already part of the group other."}
Auto Scaling refuses several types:
  run: replacement
  with: {other_instance_types: [t3.medium]}
  differs: {nat-b: gone}
  answers: {create_auto_scaling_group: [ValidationError, {}]}
the answer to a new group was lost:
  run: replacement
  with: {other_instance_types: [t3.medium]}
  differs: {nat-b: gone}
  answers: {create_auto_scaling_group: AlreadyExists}
the user names other types:
  run: replacement
  with: {other_instance_types: [t3a.small, t3.small]}
the caller may not read the default KMS key:
  run: replacement
  answers: {get_ebs_default_kms_key_id: UnauthorizedOperation}
a host is to become a spot instance:
  run: replacement
  with: {spot: true}
a spot instance is to stay one:
  run: replacement
  with: {spot: true, other_instance_types: [t3a.small]}
  differs: {i-nat-b: {InstanceLifecycle: spot}}
  answers:
    describe_launch_template_versions: [{}, {LaunchTemplateVersions.0.LaunchTemplateData.InstanceMarketOptions.MarketType: spot}]
a spot instance is to become another one:
  run: replacement
  differs: {i-nat-b: {InstanceLifecycle: spot}, nat-b: {Tags: {"evernat:types": t3.small spot}}}
one host has the new architecture already:
  run: replacement
  with: {instance_type: t4g.small}
  differs: {i-nat-b: {Architecture: arm64, InstanceType: t4g.small}}
a template has a further interface:
  run: replacement
  answers: {describe_launch_template_versions: [{}, {LaunchTemplateVersions.0.LaunchTemplateData.NetworkInterfaces+: {DeviceIndex: 1}}]}
the caller may not see images:
  run: replacement
  answers: {describe_images: UnauthorizedOperation}
the caller may make no group:
  run: replacement
  differs: {nat-*: gone}
  answers: {create_auto_scaling_group: "AccessDenied: User is not authorized to perform: iam:PassRole"}
EC2 refuses to tell of snapshots:
  run: replacement
  answers: {describe_snapshots: "InvalidParameter: No."}
EC2 refuses to tell of the type:
  run: replacement
  answers: {describe_instance_types: "InvalidParameter: No."}
nobody is to replace the hosts, and only parts are left:
  run: replacement
  with: {replace_hosts: false}
  differs: {lt-nat-a: gone, nat-a: {Instances: []}, ami-nat-a: gone, i-nat-b: {ImageId: ami-nat-b}, eni-nat-a-host: {Attachment.DeleteOnTermination: true}}
nobody is to replace the hosts, and one has two of everything:
  run: replacement
  with: {replace_hosts: false}
  differs:
    nat-b: {Instances+: {InstanceId: i-earlier}}
    ami-older: {like: ami-nat-b}
    ami-oldest: {like: ami-nat-b, BlockDeviceMappings: [{Ebs: {SnapshotId: snap-root}}, {Ebs: {SnapshotId: snap-data}}]}
    snap-root: {like: snap-nat-b}
    snap-data: {like: snap-nat-b}
    i-nat-b: {ImageId: ami-oldest}
a group has an earlier host before the one that runs, whose interface comes after an earlier one:
  run: replacement
  differs:
    nat-b: {Instances: [{InstanceId: i-earlier, LifecycleState: Standby}, {InstanceId: i-nat-b, LifecycleState: InService}]}
    eni-nat-a-host: {Tags: {Name: nat-b host}}
a variable is wrong:
  run: replacement
  with: {timeout: soon}

# --- teardown
teardown in check mode:
  run: teardown --check
  differs: {eni-nat: {PrivateIpAddresses.0.Association.PublicIp: 198.51.100.1}, eipalloc-nat: gone}
only a trial is to go:
  run: teardown
  options: {only_trial: true}
the hosts have ended already:
  run: teardown
  differs: {i-nat-*: {State.Name: terminated}}
a host is shutting down:
  run: teardown
  differs: {i-nat-b: {State.Name: shutting-down}}
  options: {wait_timeout: 100}
both hosts are shutting down:
  run: teardown
  differs: {i-nat-*: {State.Name: shutting-down}}
  options: {wait_timeout: 100}
a host's interface goes with it:
  run: teardown
  differs: {eni-nat-b-host: {Attachment.DeleteOnTermination: true}}
an instance of others has the interface:
  run: teardown
  differs: {eni-nat: {Attachment.InstanceId: i-other}}
the interface is the first one of an instance of others:
  run: teardown
  differs: {eni-nat: {Attachment.InstanceId: i-other, Attachment.DeviceIndex: 0}}
the interface is the first one of a host:
  run: teardown
  differs: {eni-nat: {Attachment.DeviceIndex: 0}}
others use the Elastic IPs:
  run: teardown
  differs: {eipalloc-nat: {NetworkInterfaceId: eni-other}}
  options: {elastic_ips: [198.51.100.4]}
an Elastic IP is of a Local Zone, and in no use:
  run: teardown
  differs: {eipalloc-nat: {NetworkBorderGroup: eu-west-1-abc-1, NetworkInterfaceId: null}}
two Elastic IPs have reverse DNS names:
  run: teardown
  answers: {describe_addresses_attribute: {Addresses: [{AllocationId: eipalloc-nat, PtrRecord: nat.example.com.}, {AllocationId: eipalloc-nat-a-host}, {AllocationId: eipalloc-nat-b-host, PtrRecord: b.example.com.}]}}
instances of others have the profile:
  run: teardown
  answers:
    describe_instances by iam-instance-profile.arn:
      Reservations+: {Instances: [{InstanceId: i-other, State: {Name: stopped}}, {InstanceId: i-ended, State: {Name: terminated}}]}
a host has a further interface that stays:
  run: teardown
  answers:
    describe_network_interfaces by group-id:
      NetworkInterfaces:
        - {NetworkInterfaceId: eni-stays, VpcId: vpc-lab, Groups: [{GroupId: sg-nat-hosts}, {GroupId: sg-other}], Attachment: {InstanceId: i-nat-a}}
        - {NetworkInterfaceId: eni-goes, Groups: [{GroupId: sg-nat-hosts}], Attachment: {InstanceId: i-nat-a, DeleteOnTermination: true}}
        - {NetworkInterfaceId: eni-other, VpcId: vpc-lab, Groups: [{GroupId: sg-nat-nat}], Attachment: {InstanceId: i-other, DeleteOnTermination: true}}
        - {NetworkInterfaceId: eni-of-a-service, VpcId: vpc-lab, Groups: [{GroupId: sg-nat-nat}, {GroupId: sg-nat-hosts}], Description: a balancer}
there are two key pairs:
  run: teardown
  differs: {key-earlier: {like: key-nat, KeyName: earlier}}
the role and the profile are of others:
  run: teardown
  answers: {get_role: {Role.Tags: {"evernat:pair": other}}, get_instance_profile: {InstanceProfile.Tags: {"evernat:pair": null}}}
only the role is left, without its profile:
  run: teardown
  answers: {get_instance_profile: NoSuchEntity}
a host takes clients back that had a NAT gateway already:
  run: teardown
  differs: {rtb-private: {Routes.1.NetworkInterfaceId: null, Routes.1.InstanceId: null, Routes.1.NatGatewayId: nat-new}}
  until: terminate_instances
a host takes clients back that had a peering already:
  run: teardown
  differs: {rtb-private: {Routes.1.NetworkInterfaceId: null, Routes.1.InstanceId: null, Routes.1.VpcPeeringConnectionId: pcx-new}}
  until: terminate_instances
the hosts are gone, and their interfaces have their Elastic IPs:
  run: teardown
  differs: {i-nat-*: gone, eni-nat*: {Attachment: null}}
the caller may not end the hosts:
  run: teardown
  answers: {terminate_instances by DryRun: UnauthorizedOperation}
the caller may not see the images that are to go:
  run: teardown
  answers: {describe_images: UnauthorizedOperation}
EC2 refuses to answer once the hosts have ended:
  run: teardown
  answers: {describe_key_pairs: [{}, {}, "InvalidParameter: No."]}
others have two groups with rules that name the pair's:
  run: teardown
  answers:
    describe_security_groups by ip-permission.group-id:
      SecurityGroups: [{GroupId: sg-other, GroupName: other}, {GroupId: sg-another, GroupName: another}]
the rehearsal gets no answer:
  run: teardown
  answers: {terminate_instances by DryRun: Timeout}
the caller may not release Elastic IPs:
  run: teardown
  answers: {release_address by DryRun: UnauthorizedOperation}
EC2 throttles the rehearsal:
  run: teardown
  answers: {terminate_instances by DryRun: RequestLimitExceeded}
a group stays in use:
  run: teardown
  answers: {delete_security_group: DependencyViolation}
