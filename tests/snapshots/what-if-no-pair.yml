# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A VPC in two Availability Zones without a cluster. what_if.py describes the case format.

# --- VPC, subnets and route tables
the subnet is found by its tags, and so are the VPC and the table:
  with: {subnet_id: "", route_table_ids: [], vpc_tags: {Name: lab}, subnet_tags: {Name: public}, route_table_tags: {Name: private}}
the subnet's tags alone tell the VPC:
  with: {subnet_id: "", subnet_tags: {Name: public}}
two subnets have the tags:
  with: {subnet_id: "", subnet_tags: {Name: public}}
  differs: {subnet-public-2: {Tags: {Name: public}}}
a subnet of another VPC has the tags, too:
  with: {vpc_id: vpc-lab, subnet_id: "", subnet_tags: {Name: public}}
  differs: {subnet-other: {like: subnet-public, VpcId: vpc-other}}
two subnets of the VPC have the tags, and so does one of another VPC:
  with: {vpc_id: vpc-lab, subnet_id: "", subnet_tags: {Name: public}}
  differs: {subnet-public-2: {Tags: {Name: public}}, subnet-other: {like: subnet-public, VpcId: vpc-other}}
one subnet has its tags, and no VPC has those of the VPC:
  with: {vpc_tags: {Name: none}, subnet_id: "", subnet_tags: {Name: public}}
two VPCs have the tags:
  with: {vpc_tags: {Name: lab}}
  differs: {vpc-other: {like: vpc-lab}}
two route tables have the tags:
  with: {route_table_ids: [], route_table_tags: {tier: clients}}
  differs: {rtb-private*: {Tags: {tier: clients}}}
one of two route tables has only one of the tags:
  with: {route_table_ids: [], route_table_tags: {tier: clients, team: network}}
  differs: {rtb-private: {Tags: {tier: clients}}, rtb-private-2: {Tags: {tier: clients, team: network}}}
no route table has the tags:
  with: {route_table_ids: [], route_table_tags: {tier: clients}}
a subnet and a table are named, and others have the tags:
  with: {subnet_tags: {Name: public-2}, route_table_tags: {Name: private-2}}
the VPC is not there, and nothing has the tags:
  with: {vpc_id: vpc-0123456789abcdef0, vpc_tags: {Name: none}, subnet_id: "", subnet_tags: {Name: none}}
the VPC is not there:
  with: {vpc_id: vpc-0123456789abcdef0}
the subnet is not there, and neither is one of the tables:
  with: {subnet_id: subnet-0123456789abcdef0, route_table_ids: [rtb-private, rtb-0123456789abcdef0]}
the subnet is not there, and EC2 does not tell of tables:
  with: {subnet_id: subnet-0123456789abcdef0}
  answers: {describe_route_tables: UnauthorizedOperation}
the hosts' subnets and two of their tables are not there:
  with:
    subnet_id: ""
    route_table_ids: []
    hosts:
      - {name: a, subnet_id: subnet-0123456789abcdef0, route_table_ids: [rtb-private, rtb-0123456789abcdef0]}
      - {name: b, subnet_id: subnet-0123456789abcdef1, route_table_ids: [rtb-private-2, rtb-0123456789abcdef1]}
the subnet has IPv6 alone:
  differs: {subnet-public: {CidrBlock: null}}
the subnet is a private one:
  with: {subnet_id: subnet-private-2}
the VPC has no public subnet:
  differs: {rtb-public*: {Routes.1: null}}
the second host is in a private subnet:
  with: {hosts: [{name: a}, {name: b, subnet_id: subnet-private-2}]}
  differs: {subnet-private-2: {AvailabilityZone: eu-west-1a}}
the second host is in a private subnet, and needs no public address:
  with: {public_addresses: false, admin_cidrs: [10.8.0.0/16], hosts: [{name: a}, {name: b, subnet_id: subnet-private-2}]}
  differs: {subnet-private-2: {AvailabilityZone: eu-west-1a}}
the second host is in a private subnet that blocks public access:
  with: {public_addresses: false, admin_cidrs: [10.8.0.0/16], hosts: [{name: a}, {name: b, subnet_id: subnet-private-2}]}
  differs: {subnet-private-2: {AvailabilityZone: eu-west-1a, BlockPublicAccessStates.InternetGatewayBlockMode: block-bidirectional}}
the second host is in a public subnet that blocks public access:
  with: {hosts: [{name: a}, {name: b, subnet_id: subnet-public-2}]}
  differs: {subnet-public-2: {AvailabilityZone: eu-west-1a, BlockPublicAccessStates.InternetGatewayBlockMode: block-bidirectional}}
the VPC has many public subnets:
  with: {subnet_id: subnet-private-2}
  answers:
    describe_route_tables: {RouteTables.0.Routes+: {DestinationCidrBlock: 0.0.0.0/0, GatewayId: igw-other}}
  differs: {subnet-c: &more {like: subnet-public}, subnet-d: *more, subnet-e: *more, subnet-f: *more}
the subnet lacks one address:
  with: {eni_ip: 10.0.1.100, eni_ip_count: 2}
  differs: {subnet-public: {AvailableIpAddressCount: 3}}
the subnet has just enough addresses:
  differs: {subnet-public: {AvailableIpAddressCount: 3}}
the second host's own subnet is full:
  with: {hosts: [{name: a}, {name: b, subnet_id: subnet-public-2}]}
  differs: {subnet-public-2: {AvailabilityZone: eu-west-1a, AvailableIpAddressCount: 0}}
a subnet lacks an address for a host per zone:
  with: &zones
    subnet_id: ""
    route_table_ids: []
    hosts:
      - {name: a, subnet_id: subnet-public, route_table_ids: [rtb-private]}
      - {name: b, subnet_id: subnet-public-2, route_table_ids: [rtb-private-2]}
  differs: {subnet-public-2: {AvailableIpAddressCount: 2}}
the interface's address is not in the subnet:
  with: {eni_ip: 10.0.2.100}
others have one of the interface's addresses:
  with: {eni_ip: 10.0.1.100, eni_ip_count: 2}
  answers:
    describe_network_interfaces by addresses.private-ip-address:
      NetworkInterfaces:
        - {NetworkInterfaceId: eni-other, SubnetId: subnet-public}
        - {NetworkInterfaceId: eni-another, SubnetId: subnet-public}
        - {NetworkInterfaceId: eni-elsewhere, SubnetId: subnet-other}
the clients have a NAT gateway:
  differs: &gateway
    rtb-private: {Routes+: {DestinationCidrBlock: 0.0.0.0/0, NatGatewayId: nat-old, State: active}}
    rtb-private-2: {Routes+: {DestinationCidrBlock: 0.0.0.0/0, NatGatewayId: nat-old, State: active}}
the clients have another pair:
  differs: {rtb-private: {Routes+: {DestinationCidrBlock: 0.0.0.0/0, NetworkInterfaceId: eni-other, State: active}}}
  answers:
    describe_network_interfaces by tag-key:
      NetworkInterfaces:
        - {NetworkInterfaceId: eni-other, VpcId: vpc-lab, SubnetId: subnet-public, Groups: [], TagSet: [{Key: "evernat:pair", Value: other}]}
the clients have a NAT gateway, which the pair may replace:
  with: {replace_default_routes: true}
  differs: *gateway
the clients have two NAT gateways, which other routes lead to as well:
  with: {replace_default_routes: true, route_table_ids: [rtb-private, rtb-private-2]}
  differs:
    rtb-private: {Routes+: {DestinationCidrBlock: 0.0.0.0/0, NatGatewayId: nat-old}}
    rtb-private-2: {Routes+: {DestinationCidrBlock: 0.0.0.0/0, NatGatewayId: nat-elder}}
    rtb-public: {Routes+: {NatGatewayId: nat-old, DestinationCidrBlock: 10.7.0.0/16}}
    rtb-public-2: {Routes+: {NatGatewayId: nat-elder, DestinationCidrBlock: null, DestinationIpv6CidrBlock: "64:ff9b::/96"}}
    rtb-third: {like: rtb-public, Associations: [], Routes: [{DestinationCidrBlock: 0.0.0.0/0, NatGatewayId: nat-old}]}
the clients have a transit gateway, which another route leads to as well:
  with: {replace_default_routes: true}
  differs: {rtb-private*: {Routes+: {DestinationCidrBlock: 0.0.0.0/0, TransitGatewayId: tgw-1}}}
the VPC is another account's:
  differs: {<<: *gateway, vpc-lab: {OwnerId: "210987654321"}}
the VPC is another account's, which does not show the clients' table:
  with: {client_cidrs: [10.0.2.0/24]}
  differs: {vpc-lab: {OwnerId: "210987654321"}, rtb-private: gone}
the VPC of a host per zone is another account's:
  with: *zones
  differs: {vpc-lab: {OwnerId: "210987654321"}}
the VPC blocks public access:
  differs: {subnet-public: {BlockPublicAccessStates.InternetGatewayBlockMode: block-bidirectional}}
the VPC blocks what comes in:
  differs: {subnet-public: {BlockPublicAccessStates.InternetGatewayBlockMode: block-ingress}}
the VPC blocks public access, and EC2 does not tell of exclusions or access lists:
  differs: {subnet-public: {BlockPublicAccessStates.InternetGatewayBlockMode: block-bidirectional}}
  answers: {describe_vpc_block_public_access_exclusions: UnauthorizedOperation, describe_network_acls: UnauthorizedOperation}
the VPC enforces encryption:
  answers: {describe_vpc_encryption_controls: {VpcEncryptionControls: [{VpcId: vpc-lab, Mode: enforce}]}}
the VPC enforces encryption, and the type takes one interface:
  answers:
    describe_vpc_encryption_controls: {VpcEncryptionControls: [{VpcId: vpc-lab, Mode: enforce}]}
    describe_instance_types: {InstanceTypes.0.NetworkInfo.MaximumNetworkInterfaces: 1}
the VPC enforces encryption, which the type has:
  answers:
    describe_vpc_encryption_controls: {VpcEncryptionControls: [{VpcId: vpc-lab, Mode: enforce}]}
    describe_instance_types: {InstanceTypes.0.NetworkInfo.EncryptionInTransitSupported: true}

# --- Availability Zones
the zone is a Local Zone:
  run: site
  answers:
    describe_availability_zones: &local {AvailabilityZones.0.NetworkBorderGroup: eu-west-1-abc-1}
    allocate_address: UnauthorizedOperation
the user's Elastic IP is not of that Local Zone:
  with: {elastic_ips: [eipalloc-users-1]}
  answers: {describe_availability_zones: *local}
one of two zones is a Local Zone:
  with: *zones
  answers: {describe_availability_zones: *local}
the user's Elastic IPs are of a Local Zone:
  with: {elastic_ips: [eipalloc-users-1, eipalloc-users-2], eni_ip: 10.0.1.100, eni_ip_count: 2}
  differs: {eipalloc-users-*: {NetworkBorderGroup: eu-west-1-abc-1}}
the zone is a Wavelength Zone:
  answers: {describe_availability_zones: {AvailabilityZones.0.ZoneType: wavelength-zone}}
the second of two zones is a Wavelength Zone:
  with: *zones
  answers: {describe_availability_zones: {AvailabilityZones.1.ZoneType: wavelength-zone}}
the zone lacks the type:
  answers: {describe_instance_type_offerings: {InstanceTypeOfferings.0: null}}
both zones lack the type:
  with: *zones
  answers: {describe_instance_type_offerings: {InstanceTypeOfferings: [{Location: eu-west-1d}, {Location: eu-west-1c}]}}
EC2 tells neither where the type can be had nor the quota:
  answers: {describe_instance_type_offerings: UnauthorizedOperation, describe_account_attributes: UnauthorizedOperation}
the zone of a new network is impaired, and lacks the type:
  with: &network
    subnet_id: ""
    route_table_ids: []
    network: {zone: eu-west-1a, cidr: 10.9.0.0/16, public_cidr: 10.9.1.0/24, private_cidrs: [10.9.2.0/24]}
  answers:
    describe_availability_zones: {AvailabilityZones.0.State: impaired}
    describe_instance_type_offerings: {InstanceTypeOfferings.0: null}
a new network, in check mode:
  with: *network
a VPC of others has the name of the new one:
  with: *network
  answers: {describe_vpcs by cidr: {Vpcs: [{VpcId: vpc-other, Tags: [{Key: Name, Value: nat}]}]}}
a host per zone, and a count of addresses:
  with: {<<: *zones, eni_ip_count: 2}

# --- instance type, AMI and key pair
the type takes one interface, and one address on it:
  with: *zones
  answers:
    describe_instance_types:
      InstanceTypes.0.NetworkInfo.MaximumNetworkInterfaces: 1
      InstanceTypes.0.NetworkInfo.Ipv4AddressesPerInterface: 1
the type takes just enough interfaces and addresses:
  answers:
    describe_instance_types:
      InstanceTypes.0.NetworkInfo.MaximumNetworkInterfaces: 2
      InstanceTypes.0.NetworkInfo.Ipv4AddressesPerInterface: 1
the type takes too few addresses:
  with: {eni_ip: 10.0.1.100, eni_ip_count: 5}
no image has the name:
  with: {image_name: none-*, image_owner: amazon}
the account has no image of its own:
  with: {image_owner: self}
the image is not there:
  with: {image_id: ami-0123456789abcdef0}
the image is for another architecture:
  with: {image_id: ami-0d13deb13a0000064}
there is a newer image:
  differs: {ami-newer: {like: ami-0d13deb13a0000013, CreationDate: "2026-06-01T00:00:00.000Z"}}
the key pair is not there:
  with: {key_name: mine}
the key pair's name and a tag look like patterns:
  with: {key_name: la*, subnet_id: "", subnet_tags: {Name: "publi?"}}
the controller has no key:
  options: {public_key: "", key_files: [id_ed25519.pub, id_rsa.pub]}
the user's key pair is there:
  with: {key_name: lab}
the user's key pair is there, and so is a public key:
  with: {key_name: lab, public_key: ssh-rsa AAAAB3}
a run that failed has made the key pair:
  with: {key_name: lab, public_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGqq1Wv5lZ1mQ8a9m0w0X0m3o8bJ0Zr0n3mV8p2w6c1T}
  differs: {key-lab: {Tags: {"evernat:pair": nat}}}
a run that failed has made the key pair from another key:
  with: {key_name: lab, public_key: ssh-rsa AAAAB3}
  differs: {key-lab: {Tags: {"evernat:pair": nat}}}
the hosts get no key, and the controller has none:
  with: {use_key: false}
  options: {public_key: ""}
the hosts get no key, and no encrypted disks:
  with: {use_key: false, encrypt_volumes: false, user_data: "#cloud-config"}
EC2 would start a host in none of two subnets:
  with: *zones
  answers: {run_instances by DryRun: "UnauthorizedOperation: You are not authorized to perform this operation."}
EC2 would start no host:
  answers: {run_instances by DryRun: "UnauthorizedOperation: You are not authorized to perform this operation."}

# --- SSH access
the controller is not among the admins:
  with: {admin_cidrs: [10.8.0.0/16, 198.51.100.0/24]}
all admin networks are private:
  with: {admin_cidrs: [10.8.0.0/16]}
the controller is among the admins:
  with: {admin_cidrs: [10.8.0.0/16, 192.0.2.0/24]}
the controller is not among the admins, and has a bastion:
  with: {admin_cidrs: [198.51.100.0/24]}
  options: {has_own_way: true}
the controller has a bastion, and no admins are named:
  options: {has_own_way: true}
nobody is asked for the controller's address, and no admins are named:
  options: {egress_url: ""}
a group takes too few rules:
  with: {rules_per_group: 6, client_cidrs: [10.0.2.0/24, 10.0.8.0/24], monitoring_cidrs: [10.0.9.0/24]}
a group takes the clients if the flows are tracked:
  with: {rules_per_group: 5, untracked_flows: false, client_cidrs: [10.0.2.0/24, 10.0.8.0/24]}
a group takes too few rules for the ports that are opened:
  with: {rules_per_group: 6, open_ports: [{port: 443, sources: [10.7.0.0/16, sg-0123456789abcdef0]}]}
a group takes just enough rules:
  with: {rules_per_group: 7, client_cidrs: [10.0.2.0/24, 10.0.8.0/24], monitoring_cidrs: [10.0.9.0/24]}

# --- Elastic IPs
the user's Elastic IPs are not there:
  with: {elastic_ips: [198.51.100.98, 198.51.100.99], eni_ip: 10.0.1.100, eni_ip_count: 2}
the user's Elastic IP is not there, which is told at once because a value is wrong:
  with: {elastic_ips: [198.51.100.98], ssh_port: 0}
the quota is used up:
  answers: {describe_account_attributes: &two {AccountAttributes.0.AttributeValues.0.AttributeValue: "2"}}
the quota is used up, but for addresses that do not count:
  differs: {eipalloc-users-1: {ServiceManaged: alb}, eipalloc-users-2: {PublicIpv4Pool: ipv4pool-ec2-1}}
  with: {eni_ip: 10.0.1.100, eni_ip_count: 2}
  answers: {describe_account_attributes: *two}
the quota has no room for those of a host per zone:
  with: *zones
  answers: {describe_account_attributes: {AccountAttributes.0.AttributeValues.0.AttributeValue: "5"}}
the quota has just room for all:
  answers: {describe_account_attributes: {AccountAttributes.0.AttributeValues.0.AttributeValue: "5"}}
EC2 gives one of two:
  run: site
  with: {eni_ip: 10.0.1.100, eni_ip_count: 2}
  answers:
    allocate_address: &one
      - {PublicIp: 198.51.100.1, AllocationId: eipalloc-users-1}
      - "AddressLimitExceeded: The maximum number of addresses has been reached."
EC2 gives one of two, and shows it only later:
  run: site
  with: {eni_ip: 10.0.1.100, eni_ip_count: 2}
  answers: {allocate_address: *one, describe_addresses by public-ip: [{Addresses: []}, {}]}
EC2 gives one of two, and then refuses to show it:
  run: site
  with: {eni_ip: 10.0.1.100, eni_ip_count: 2}
  answers: {allocate_address: *one, describe_addresses by public-ip: UnauthorizedOperation}
a run that failed has got the Elastic IPs:
  differs:
    eipalloc-users-1: {Tags: {Name: nat, "evernat:pair": nat}}
    eipalloc-users-2: {Tags: {Name: nat-a host, "evernat:pair": nat}}

# --- variable validation
no place is named:
  with: {subnet_id: "", route_table_ids: []}
the hosts have subnets, and nobody has a table:
  with: {route_table_ids: [], hosts: [{name: a, subnet_id: subnet-public}, {name: b}]}
values are typed with capitals, and one machine without its prefix:
  with: {instance_type: T3.Small, other_instance_types: [T3.Medium], admin_cidrs: [192.0.2.50], monitoring_cidrs: [10.0.9.9]}
values that AWS would refuse:
  with:
    public_key: ~/.ssh/id_ed25519.pub
    permissions_boundary: mine
    image_id: debian
    tags: {team: a;b}
    ssh_port: 0
    open_ports: [{port: 1, sources: &some [10.0.9.0/24]}, {port: 65535, sources: *some}, {port: 65536, sources: *some}]
a value is of another type:
  with: {timeout: soon}
the region is none:
  with: {region: mars}
ids are of another kind, or are names:
  with: {vpc_id: subnet-0123456789abcdef0, subnet_id: public}
a new network lacks parts:
  with: {<<: *network, network: {public_cidr: 10.9.1.0/24, private_cidrs: []}}
a new network is too large, and the zone is not there:
  with: {<<: *network, network: {zone: eu-west-1x, cidr: 10.0.0.0/8, public_cidr: 10.9.1.0/24, private_cidrs: [10.9.2.0/29]}}
a new network has a subnet that is none:
  with: {<<: *network, network: {zone: eu-west-1a, cidr: 10.9.0.0/16, public_cidr: 10.9.1.0/24, private_cidrs: [10.9.2.1/24]}}
a new network, and an existing subnet:
  with: {<<: *network, subnet_tags: {Name: none}}
a new network, and the id of an existing subnet:
  with: {<<: *network, subnet_id: subnet-0123456789abcdef0}
a host has a name that none can have:
  with: {hosts: [{name: a}, {name: B_1}]}
three hosts are to share an interface:
  with: {hosts: [{name: a}, {name: b}, {name: c}]}
all hosts are absent, and the subnet is too small:
  with: {hosts: [{name: a, state: absent}, {name: b, state: absent}], eni_ip_count: 0}
  differs: {subnet-public: {AvailableIpAddressCount: 2}}
a host per zone, and what is for a shared interface:
  with: {<<: *zones, subnet_id: subnet-public, route_table_ids: [rtb-private], client_cidrs: [10.0.2.0/24], eni_ip: 10.0.1.100}
a host per zone, and tags and a network that are for a shared interface:
  with: {<<: [*zones, *network], subnet_tags: {Name: public}, route_table_tags: {Name: private}}
two hosts have the same table, and too many Elastic IPs:
  with:
    <<: *zones
    hosts:
      - {name: a, subnet_id: subnet-public, route_table_ids: [rtb-private]}
      - {name: b, subnet_id: subnet-public-2, route_table_ids: [rtb-private-2, rtb-private]}
    elastic_ips: [198.51.100.1, 198.51.100.2, 198.51.100.3]
a standby stands in for a standby:
  with:
    <<: *zones
    hosts: [{name: a, subnet_id: subnet-public}, {name: b, subnet_id: subnet-public}, &home {name: c, subnet_id: subnet-public, route_table_ids: [rtb-private]}]
standbys serve the clients of an absent host:
  with:
    <<: *zones
    hosts:
      - {name: a, subnet_id: subnet-public}
      - {name: b, subnet_id: subnet-public}
      - *home
      - {name: d, route_table_ids: [rtb-private-2], state: absent}

# --- other playbooks
no host was configured, because --check makes none:
  run: routes --check
  options: {is_served: false}
no host was configured:
  run: routes
  options: {is_served: false}
verify is given a value of another type:
  run: verify
  with: {nat64: soon}
verify is given a wrong value that it does not use:
  run: verify
  with: {timeout: soon}
verify may find no pair:
  run: verify
  options: {must_be_sound: false}

# --- Terraform
a tag is reserved for the Terraform module:
  with: {tags: {"evernat:owner": me}}
