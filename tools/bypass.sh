#!/usr/bin/env bash
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# Send the clients of a cluster through one NAT gateway, without Ansible. See "Bypass the cluster" in docs/troubleshooting.md.
# Set CLUSTER and SUBNET below. Then run this file, or paste it into bash, for example in CloudShell. It needs only the AWS CLI.
# The gateway goes around the egress filter and any firewall behind the cluster. The script does that only with UNFILTERED=yes.
# shellcheck disable=SC2086 # lists of IDs are split into arguments
CLUSTER=nat SUBNET=subnet-0123456789abcdef0 UNFILTERED=no # SUBNET is a public subnet in a working AZ
(
  [ -n "${BASH_VERSION:-}" ] || { echo "These commands need bash. Run bash, and repeat them there." >&2; exit 1; }
  set -euo pipefail
  fail() { echo "$*" >&2; exit 1; }
  ec2() { AWS_PAGER='' aws ec2 "$@" --output text; }
  enis() { ec2 describe-network-interfaces --filters "Name=vpc-id,Values=$VPC" --query "NetworkInterfaces[?TagSet[?Key=='evernat:pair' && Value=='$CLUSTER']].$1"; }
  tables() { ec2 describe-route-tables --filters "Name=vpc-id,Values=$VPC" --query "RouteTables$1"; }
  routes() { # the table, destination, target and state of each route to $TARGETS, default routes first
    tables "[].[RouteTableId, Routes[?contains('$TARGETS', NatGatewayId || NetworkInterfaceId || 'none')].[
      DestinationCidrBlock || DestinationIpv6CidrBlock || DestinationPrefixListId, NatGatewayId || NetworkInterfaceId, State]]" |
      awk 'NF == 1 {table = $1} NF > 1 {print table, $1, $2, $3}' | sort -k 2,2
  }
  uplinks() { # each table, its subnets, and the targets of 0.0.0.0/1, 128.0.0.0/1 and 0.0.0.0/0, unless those are NAT devices
    local target='not_null(GatewayId, VpcEndpointId, TransitGatewayId, CoreNetworkArn, LocalGatewayId, CarrierGatewayId, VpcPeeringConnectionId)'
    local halves="Routes[?contains(['0.0.0.0/1', '128.0.0.0/1'], DestinationCidrBlock)]"
    local default="min_by(Routes[?DestinationCidrBlock=='0.0.0.0/0'], &to_string(Origin=='EnableVgwRoutePropagation'))"
    tables "[].[RouteTableId, join(' ', Associations[].not_null(SubnetId, Main && 'main' || 'edge')), join(' ', [$halves, $default][].$target)]"
  }
  uplink_of() { # the line of $UPLINKS for a subnet
    echo "$UPLINKS" | awk -F '\t' -v subnet="$1" '
      index(" " $2 " ", " " subnet " ") {own = $0}
      index(" " $2 " ", " main ") {main = $0}
      END {print (own ? own : main)}'
  }
  firewall_of() { # the firewall endpoint, transit gateway or the like through which a subnet sends
    uplink_of "$1" | cut -s -f 3 | tr ' ' '\n' | awk '/^igw-/ {next} NF && seen++ == 0'
  }
  # shellcheck disable=SC2317 # is_new_detour calls it
  goes_around() { # whether a subnet reaches the internet without $FIREWALLS. A firewall has an endpoint in each AZ.
    local own
    own=$(firewall_of "$1")
    case $own in
      '') [[ $(uplink_of "$1") == *igw-* ]] ;;
      vpce-*) [[ $FIREWALLS != *vpce-* ]] ;;
      *) [[ $FIREWALLS != *"$own"* ]] ;;
    esac
  }
  is_inspected() { # whether the traffic of a subnet passes the Automated Internet Firewall, which is at the internet gateway
    case $(firewall_of "$1") in
      '' | vpce-*) [[ $INSPECTED == *"[$1]"* ]] ;;
      *) return 1 ;;
    esac
  }
  # shellcheck disable=SC2317 # is_new_detour calls it
  skips_inspection() { ! is_inspected "$1"; }
  is_new_detour() { # whether the given test holds for SUBNET, but not for the current target of some route
    local target subnet
    "$1" "$SUBNET" || return 1
    for target in $(echo "$ROUTES" | cut -d ' ' -f 3); do
      subnet=$(echo "$GATEWAY_ROWS" | awk -v gateway="$target" '$1 == gateway {print $2}')
      if [ -z "$subnet" ] || ! "$1" "$subnet"; then return 0; fi
    done
    return 1
  }
  user_tags() { # the tags of the ENIs, which an organization may require, as JSON objects that each end with a comma
    # Each line has a key and its whole tag. Skip the reserved keys, and print each other tag once.
    enis 'TagSet[].[to_string([Key]), to_string(@)]' |
      awk -F '\t' '
        /^\["(Name"|aws:|evernat:)/ {next}
        NF == 2 {tags[$1] = $2}
        END {for (key in tags) print tags[key] ","}'
  }

  # Check the cluster and the subnet.
  ACCOUNT=$(aws sts get-caller-identity --query Account --output text)
  REGION=$(ec2 describe-availability-zones --query 'AvailabilityZones[0].RegionName')
  VPC=$(ec2 describe-subnets --subnet-ids "${SUBNET:?}" --query 'Subnets[].VpcId')
  echo "Account $ACCOUNT, Region $REGION, VPC $VPC"
  OWNERS=$(enis "[TagSet[?Key=='evernat:owner'].Value | [0]]" | sort -u | wc -l)
  [ "$OWNERS" -eq 1 ] || fail "$VPC has $OWNERS clusters named $CLUSTER. Check CLUSTER and SUBNET. To choose among several, use the playbook."
  UPLINKS=$(uplinks)
  TABLE=$(uplink_of "$SUBNET" | cut -f 1)
  UPLINK=$(tables "[?RouteTableId=='$TABLE'].Routes[] | [?DestinationCidrBlock=='0.0.0.0/0' && State=='active'].GatewayId")
  [[ $UPLINK == igw-* ]] || fail "$SUBNET is not public. Choose a subnet whose default route leads to an internet gateway."
  OWN="Name=tag:evernat:gateway-for,Values=$CLUSTER in $VPC"
  ENI_ROWS=$(enis "[NetworkInterfaceId, SubnetId, TagSet[?Key=='evernat:egress'].Key | [0]]")
  GATEWAY_ROWS=$(ec2 describe-nat-gateways --filter "$OWN" --query 'NatGateways[].[NatGatewayId, SubnetId]')
  ENIS=$(echo "$ENI_ROWS" | cut -f 1)
  TARGETS="$ENIS $(echo "$GATEWAY_ROWS" | cut -f 1)"
  ROUTES=$(routes)
  [ -n "$ROUTES" ] || fail "No route leads to $CLUSTER or to a gateway of its bypass. Check the clients' route tables."

  # Stop if clients would leave the egress filter or a firewall. Those that an earlier bypass has taken around it do not count.
  LOSSES=
  [[ $ENI_ROWS != *evernat:egress* || $ROUTES != *eni-* ]] || LOSSES="the egress filter of $CLUSTER"
  FIREWALLS=$(for subnet in $(echo "$ENI_ROWS" | cut -f 2); do firewall_of "$subnet"; done | sort -u)
  if [ -n "$FIREWALLS" ] && is_new_detour goes_around; then
    for firewall in $FIREWALLS; do LOSSES+="${LOSSES:+ and }$firewall"; done
  fi
  # A subnet has this field only in a VPC with that firewall, and only if the CLI is recent enough.
  INSPECTED=$(ec2 describe-subnets --filters "Name=vpc-id,Values=$VPC" --query 'Subnets[].[SubnetId, NetworkFirewallConnectivityType]' |
    awk 'NF == 2 && $2 !~ /^(None|exclude|az-unsupported)$/ {print "[" $1 "]"}')
  for subnet in $(echo "$ENI_ROWS" | cut -f 2); do
    if is_inspected "$subnet" && is_new_detour skips_inspection; then
      LOSSES+="${LOSSES:+ and }the VPC's Automated Internet Firewall"
      break
    fi
  done
  if [ -n "$LOSSES" ] && [ "${UNFILTERED:-}" != yes ]; then
    echo "Nothing was changed. The clients would go around $LOSSES, and could reach any server." >&2
    fail "To accept that, repeat these commands with this line of variables: CLUSTER=$CLUSTER SUBNET=$SUBNET UNFILTERED=yes"
  fi

  # Find or create the gateway.
  GATEWAY=$(ec2 describe-nat-gateways --filter "$OWN" "Name=subnet-id,Values=$SUBNET" Name=state,Values=pending,available --query 'NatGateways[:1].NatGatewayId')
  if [ -z "$GATEWAY" ]; then
    TAGS=$(user_tags)
    TAGS+="{\"Key\": \"evernat:gateway-for\", \"Value\": \"$CLUSTER in $VPC\"}, {\"Key\": \"Name\", \"Value\": \"$CLUSTER bypass in $SUBNET\"}"
    EIP=$(ec2 describe-addresses --filters "$OWN" --query 'Addresses[?!AssociationId] | [:1].AllocationId')
    [ -n "$EIP" ] || EIP=$(ec2 allocate-address --domain vpc --tag-specifications "{\"ResourceType\": \"elastic-ip\", \"Tags\": [$TAGS]}" --query AllocationId)
    GATEWAY=$(ec2 create-nat-gateway --subnet-id "$SUBNET" --allocation-id "$EIP" --tag-specifications "{\"ResourceType\": \"natgateway\", \"Tags\": [$TAGS]}" --query NatGateway.NatGatewayId)
    TARGETS="$TARGETS $GATEWAY"
  fi

  # Tag the cluster, so that it does not take the routes back, and move them.
  WANTED=$(echo "$ROUTES" | awk -v gateway="$GATEWAY" '{print $1, $2, gateway, "active"}')
  ID=$(enis "TagSet[] | [?Key=='evernat:bypass'] | [:1].Value")
  if [ -z "$ID" ] || [ "$ROUTES" != "$WANTED" ]; then
    ID=$(date -u +%Y%m%dT%H%M%SZ)
    EGRESS_IPS=$(enis 'PrivateIpAddresses[].Association.AllocationId')
    ec2 create-tags --resources $ENIS $EGRESS_IPS --tags "Key=evernat:bypass,Value=$ID"
  fi
  echo "Waiting for $GATEWAY. A new gateway takes a few minutes."
  ec2 wait nat-gateway-available --nat-gateway-ids "$GATEWAY"
  echo "$ROUTES" | while read -r table destination target _; do
    case $destination in pl-*) kind=prefix-list-id ;; *:*) kind=ipv6-cidr-block ;; *) kind=cidr-block ;; esac
    [ "$target" = "$GATEWAY" ] || ec2 replace-route --route-table-id "$table" "--destination-$kind" "$destination" --nat-gateway-id "$GATEWAY"
  done

  # Read the routes back. AWS can take a few seconds to show a change.
  for delay in 0 2 5 10; do
    sleep "$delay"
    ROUTES=$(routes)
    [ "$ROUTES" != "$WANTED" ] || break
  done
  echo "$ROUTES"
  [ "$ROUTES" = "$WANTED" ] || fail "Not all routes lead to $GATEWAY. Stop whatever changes them back, and repeat these commands."
  ADDRESS=$(ec2 describe-nat-gateways --nat-gateway-ids "$GATEWAY" --query 'NatGateways[].NatGatewayAddresses[].PublicIp')
  echo "Bypass $ID uses $GATEWAY, with the address $ADDRESS"
)
