# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Three nodes in three Availability Zones, each with its own clients. what_if.py describes the case format.

a host is to leave, and serves:
  with: &without_c
    hosts:
      - &a {name: a, subnet_id: subnet-public, route_table_ids: [rtb-private]}
      - &b {name: b, subnet_id: subnet-public-2, route_table_ids: [rtb-private-2]}
      - {name: c, subnet_id: subnet-public-3, route_table_ids: [rtb-private-3], state: absent}
a host is to leave, in check mode:
  run: site --check
  with: *without_c
a host is to leave, while another one is stopped:
  with: *without_c
  differs: {i-nat-a: {State.Name: stopped}}
a host that is to leave does not end:
  with: {<<: *without_c, timeout: 100}
  differs: {eipalloc-nat-c: {NetworkInterfaceId: eni-nat-a}, nat-c: gone, i-nat-c: {State.Name: stopping}}
  answers: {terminate_instances: {}}
a host has left, but for its interface:
  with: *without_c
  differs: {i-nat-c: gone, nat-c: gone, eipalloc-nat-c: {NetworkInterfaceId: eni-nat-a}, eni-nat-c: {Attachment: null}}
two hosts are lost, and are to be absent:
  run: site --check
  with: {hosts: [*a, *b, {name: c, route_table_ids: [rtb-private-3], state: absent}, {name: d, state: absent}]}
  differs: {i-nat-c: gone, nat-c: gone, eni-nat-c: {Attachment: null}, eni-nat-d: {like: eni-nat-c, Attachment: null, Tags: {Name: nat-d}}}
the routes are put while the interface of an absent host is still there:
  run: routes
  with: *without_c
  differs:
    i-nat-c: gone
    eni-nat-a: {PrivateIpAddresses+: {PrivateIpAddress: 10.0.1.99}}
    eni-nat-b: {PrivateIpAddresses+: {PrivateIpAddress: 10.0.101.99}}
a host is to be a standby:
  with: &standby {hosts: [*a, *b, {name: c, subnet_id: subnet-public-3}]}
the routes are put after a host has become a standby:
  run: routes
  with: *standby
a host's clients are named:
  with: {hosts: [*a, *b, {name: c, subnet_id: subnet-public-3, route_table_ids: [rtb-private-3], client_cidrs: [10.0.192.0/18]}]}
the pair is to share an interface:
  with: {subnet_id: subnet-public, route_table_ids: [rtb-private], hosts: [{name: a}, {name: b}]}
two interfaces have a host's name:
  differs: {eni-other: {like: eni-nat-b}}
a host's interface is at another host:
  differs: {eni-nat-b: {Attachment.InstanceId: i-nat-a}}
  until: attach_network_interface
instances of others have two of the interfaces:
  differs: {eni-nat-a: {Attachment.InstanceId: i-other}, eni-nat-b: {Attachment.InstanceId: i-other}}
a host's interface is still at the one before it:
  differs: {eni-nat-b: {Attachment.InstanceId: i-earlier}, i-earlier: {like: i-nat-b, State.Name: shutting-down}}
  answers:
    attach_network_interface: InvalidNetworkInterface.InUse
    describe_network_interfaces by network-interface-id: [{}, {NetworkInterfaces.0.Attachment.InstanceId: i-nat-b}]
the answer to an attachment is lost, and EC2 does not show the interface:
  differs: {eni-nat-b: {Attachment: null}}
  answers: {attach_network_interface: [Timeout, {}], describe_network_interfaces by network-interface-id: {NetworkInterfaces: []}}
a host's interface lacks an address, and the answer to a further one is lost:
  differs: {eni-nat-b: {PrivateIpAddresses.1: null}}
  until: assign_private_ip_addresses
  answers: {assign_private_ip_addresses: Timeout}
a host's interface lacks an address, and so does the subnet:
  differs: {eni-nat-b: {PrivateIpAddresses.1: null}, subnet-public-2: {AvailableIpAddressCount: 0}}
a host's interface has a further address, to which a service leads:
  differs:
    eni-nat-b: {PrivateIpAddresses+: {PrivateIpAddress: 10.0.17.99}}
    eipalloc-nat-a: {NetworkInterfaceId: eni-nat-b, PrivateIpAddress: 10.0.17.99}
the hosts are not to look for drift:
  with: {drift_check: false}
the type takes too few addresses for a host that is to have three services:
  with: *without_c
  answers: {describe_instance_types: {InstanceTypes.0.NetworkInfo.Ipv4AddressesPerInterface: 2}}
the type takes too few addresses for one of the hosts:
  with: *standby
  answers: {describe_instance_types: {InstanceTypes.0.NetworkInfo.Ipv4AddressesPerInterface: 1}}
EC2 gives a host no Elastic IP of its own:
  differs: {eipalloc-nat-b-host: gone, eni-nat-b-host: {Association: null}}
  answers: {allocate_address: AddressLimitExceeded}
a host is stopped, and has no public address until it runs:
  differs: {i-nat-b: {State.Name: stopped}}
  until: start_instances
  answers: {describe_instances: {Reservations.0.Instances.1.PublicIpAddress: null}}
a host has no Elastic IP of its own:
  with: {replace_hosts: false}
  differs: {eipalloc-nat-b-host: gone, eni-nat-b-host: {Association: null}, i-nat-b: {PublicIpAddress: null}}
  until: associate_address
the user brings an Elastic IP for clients that nobody serves:
  with: {elastic_ips: [eipalloc-users]}
  differs:
    eipalloc-users: {like: eipalloc-nat-a, PublicIp: 198.51.100.90, NetworkInterfaceId: null, Tags: {Name: null, "evernat:pair": null}}
    eipalloc-nat-a: {NetworkInterfaceId: null}
the user brings Elastic IPs for the clients of two hosts that serve:
  run: site --check
  with: {elastic_ips: [198.51.100.90, 198.51.100.91]}
  differs:
    eipalloc-users-1: &users {like: eipalloc-nat-a, PublicIp: 198.51.100.90, NetworkInterfaceId: null, Tags: {Name: null, "evernat:pair": null}}
    eipalloc-users-2: {<<: *users, PublicIp: 198.51.100.91}
a host that is lost is in a zone that lacks the type:
  differs: {i-nat-b: gone, eni-nat-b: {Attachment: null}}
  answers: {describe_instance_type_offerings: {InstanceTypeOfferings: [{Location: eu-west-1c}]}}

routes lead elsewhere:
  run: routes
  differs:
    rtb-private: {Routes.1.NetworkInterfaceId: eni-nat-b}
    rtb-private-*: {Routes.1.NetworkInterfaceId: eni-other}
    eipalloc-nat-b: {NetworkInterfaceId: eni-nat-c}
    eipalloc-nat-c: {NetworkInterfaceId: null}
clients have no Elastic IP:
  run: verify
  differs: {eipalloc-nat-b: gone, eipalloc-nat-c: gone}
a host's interface lacks an address:
  run: verify
  differs: {eni-nat-b: {PrivateIpAddresses.1: null}}
a host is absent, and would be a spot instance:
  run: replacement
  with: {<<: *without_c, spot: true}
a host lacks its interface:
  run: verify
  differs: {eni-nat-b: gone}
there is an interface too many:
  run: verify
  differs: {eni-other: {like: eni-nat-b}}
two hosts' interfaces lack an address, and one of the hosts is lost:
  run: verify
  differs: {eni-nat-a: {PrivateIpAddresses.1: null}, eni-nat-b: {PrivateIpAddresses.1: null}, eni-nat-c: gone, i-nat-c: gone}
a host's interface is its first one:
  run: teardown
  differs: {eni-nat-a: {Attachment.DeviceIndex: 0}}
the last host's interface is the first one of an instance of others:
  run: teardown
  differs: {eni-nat-c: {Attachment.InstanceId: i-other, Attachment.DeviceIndex: 0}}
