#!/usr/bin/env bash
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# Delete the gateways and addresses of a bypass, without Ansible. See "End a bypass" in docs/troubleshooting.md.
# Set the two variables below. Then run this file, or paste it into bash, for example in CloudShell. It needs only the AWS CLI.
# shellcheck disable=SC2086 # lists of IDs are split into arguments
CLUSTER=nat VPC=vpc-0123456789abcdef0
(
  [ -n "${BASH_VERSION:-}" ] || { echo "These commands need bash. Run bash, and repeat them there." >&2; exit 1; }
  set -euo pipefail
  fail() { echo "$*" >&2; exit 1; }
  ec2() { AWS_PAGER='' aws ec2 "$@" --output text; }
  enis() { ec2 describe-network-interfaces --filters "Name=vpc-id,Values=$VPC" --query "NetworkInterfaces[?TagSet[?Key=='evernat:pair' && Value=='$CLUSTER']].$1"; }
  own() { ec2 "$1" --query "$2[?Tags[?Key=='evernat:gateway-for' && Value=='$CLUSTER in $VPC']] | $3"; }
  users() { ec2 describe-route-tables --query "RouteTables[?Routes[?contains('$1', NatGatewayId || NetworkInterfaceId || 'none')]].RouteTableId"; }

  # Check that the clients are back.
  OWNERS=$(enis "[TagSet[?Key=='evernat:owner'].Value | [0]]" | sort -u | wc -l)
  [ "$OWNERS" -le 1 ] || fail "$VPC has $OWNERS clusters named $CLUSTER. To choose among them, use the playbook."
  ENIS=$(enis NetworkInterfaceId)
  GATEWAYS=$(own describe-nat-gateways NatGateways '[].NatGatewayId')
  EIPS=$(own describe-addresses Addresses '[].AllocationId')
  [ -n "$ENIS$GATEWAYS$EIPS" ] || fail "$VPC has no cluster or bypass named $CLUSTER. Check CLUSTER, VPC and the Region."
  TABLES=$(users "$GATEWAYS")
  [ -z "$TABLES" ] || fail "These tables still use a gateway of the bypass: $TABLES. Return their routes first."
  TABLES=$(users "$ENIS")
  [ -z "$ENIS" ] || [ -n "$TABLES" ] || fail "No route leads to $CLUSTER. Return the clients first."

  # Delete the gateways, release their addresses, and remove the tags.
  GATEWAYS=$(own describe-nat-gateways NatGateways "[?contains('pending available deleting', State)].NatGatewayId")
  for gateway in $GATEWAYS; do ec2 delete-nat-gateway --nat-gateway-id "$gateway"; done
  [ -z "$GATEWAYS" ] || ec2 wait nat-gateway-deleted --nat-gateway-ids $GATEWAYS
  EIPS=$(own describe-addresses Addresses '[?!AssociationId].AllocationId')
  for eip in $EIPS; do ec2 release-address --allocation-id "$eip"; done
  EGRESS_IPS=$(enis 'PrivateIpAddresses[].Association.AllocationId')
  [ -z "$ENIS" ] || ec2 delete-tags --resources $ENIS $EGRESS_IPS --tags Key=evernat:bypass Key=evernat:bypass-routes-{1..10}
  EIPS=$(own describe-addresses Addresses '[?AssociationId].PublicIp')
  [ -z "$EIPS" ] || fail "These addresses of the bypass are still in use: $EIPS. Repeat these commands once they are free."
  echo "The bypass of $CLUSTER in $VPC is finished."
)
