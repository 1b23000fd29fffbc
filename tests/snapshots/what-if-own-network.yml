# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A cluster in a dedicated VPC, without public addresses or Auto Scaling groups. what_if.py describes the case format.

a host does not start:
  differs: {i-nat-b: {State.Name: pending}}
a host is lost:
  differs: {i-nat-b: gone}
  until: run_instances
a host is lost, and its zone no longer has the type:
  differs: {i-nat-b: gone}
  answers: {describe_instance_type_offerings: {InstanceTypeOfferings.0: null}}
the zone no longer has the type, and no host is lost:
  answers: {describe_instance_type_offerings: {InstanceTypeOfferings.0: null}}
AWS is to replace the hosts:
  run: site --check
  with: {replace_hosts: true}
AWS is to replace hosts that have no public addresses:
  run: replacement --check
  with: {replace_hosts: true}
the gateway is not attached, and the public table lacks its route:
  differs: {igw-nat: {Attachments: []}, rtb-nat-public: {Routes.1: null}}
the public table has only an IPv6 route to the gateway:
  differs: {rtb-nat-public: {Routes.1: {DestinationIpv6CidrBlock: '::/0', GatewayId: igw-nat, State: active}}}
there is a second gateway:
  differs: {igw-second: {like: igw-nat}, igw-nat: {Attachments: [{VpcId: vpc-other}]}}
there is to be a further private subnet:
  with: {network: {zone: eu-west-1a, cidr: 10.9.0.0/16, public_cidr: 10.9.1.0/24, private_cidrs: [10.9.2.0/24, 10.9.3.0/24]}}
  answers:
    create_subnet: Timeout
    describe_subnets by cidr-block: {Subnets: [{SubnetId: subnet-new}]}
other clients are named than the private subnets:
  run: site --check
  with: {client_cidrs: [10.9.2.0/25]}
the clients are left blank:
  with: {client_cidrs: []}
the clients' route is missing:
  differs: {rtb-nat-private: {Routes.1: null}}
a table of others has the name of the clients':
  differs: {rtb-other: {like: rtb-nat-private, Associations: [], Routes: [], Tags: {"evernat:pair": null}}}
the interface is gone:
  run: site --check
  differs: {eni-nat: gone, eipalloc-nat: {NetworkInterfaceId: null}}
the public subnet is another one than the interface's:
  differs: {eni-nat: {SubnetId: subnet-nat-private}}
others are in the VPC:
  run: teardown
  differs:
    subnet-other: {like: subnet-nat-private, Tags: {"evernat:pair": other}}
    eni-another: {like: eni-nat, Groups: [], Tags: {"evernat:pair": null}}
    eni-other: {like: eni-nat, Groups: [], Tags: {"evernat:pair": null}}
  answers:
    describe_subnets by tag:evernat:pair: {Subnets: []}
    describe_network_interfaces by tag:evernat:pair: {NetworkInterfaces.2: null, NetworkInterfaces.1: null}
    describe_network_acls: {NetworkAcls+: {NetworkAclId: acl-other, IsDefault: false}}
many others are in the VPC:
  run: teardown
  answers:
    describe_vpc_endpoints: {VpcEndpoints: [{VpcEndpointId: vpce-1}, {VpcEndpointId: vpce-2}, {VpcEndpointId: vpce-3}]}
    describe_vpn_gateways: {VpnGateways: [{VpnGatewayId: vgw-1}]}
    describe_route_tables by vpc-id: {RouteTables+: {RouteTableId: rtb-other, Routes: [], Associations: [{Main: false}]}}
    describe_security_groups by vpc-id: {SecurityGroups+: {GroupId: sg-other, GroupName: other}}
a gateway is left of a run that failed, and the main route table has a subnet:
  run: teardown
  differs: {igw-second: {like: igw-nat, Attachments: []}}
  answers:
    describe_route_tables by vpc-id: {RouteTables+: {RouteTableId: rtb-main, Routes: [], Associations: [{Main: false}, {Main: true}]}}
