# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Emulate public IPs: Elastic IPs, which have at most one association, and addresses auto-assigned at launch."""

from __future__ import annotations

import time
from functools import partial
from typing import Any

import moto.ec2.models.elastic_ip_addresses as eips
from moto.core.responses import ActionResult, EmptyResult
from moto.ec2.models.elastic_ip_addresses import ElasticAddress, ElasticAddressBackend
from moto.ec2.responses.account_attributes import AccountAttributes
from moto.ec2.responses.elastic_ip_addresses import ElasticIPAddresses
from moto.ec2.utils import EC2_PREFIX_TO_RESOURCE, generate_dns_from_ip, random_eip_association_id

from lab.aws import zones
from lab.aws.errors import refusal
from lab.aws.patching import add, replace
from lab.aws.world import world

ELASTIC_PREFIX = "198.51.100."  # RFC 5737 TEST-NET-2
INSTANCE_PREFIX = "203.0.113."  # RFC 5737 TEST-NET-3
RUNNING = ("pending", "running")


class Pool:
    """The addresses .1 to .254 of a prefix, each handed out again only after all the others."""

    def __init__(self, prefix: str) -> None:
        self.prefix = prefix
        self.last = 0

    def next(self, in_use: set[str]) -> str:
        for step in range(1, 255):
            number = (self.last + step - 1) % 254 + 1
            if self.prefix + str(number) not in in_use:
                self.last = number
                return self.prefix + str(number)
        raise refusal("InsufficientAddressCapacity", "Insufficient address capacity.")


elastic_pool = Pool(ELASTIC_PREFIX)
instance_pool = Pool(INSTANCE_PREFIX)


def reset() -> None:
    elastic_pool.last = instance_pool.last = 0


def _backends() -> list[Any]:
    from moto.ec2.models import ec2_backends

    return [backend for account in ec2_backends.values() for backend in account.values()]


def next_elastic_address() -> str:
    """Those of AWS's services are listed with the account's, and use up no quota."""
    known = [eip for backend in _backends() for eip in backend.addresses]
    if len([eip for eip in known if not eip.service_managed]) >= world().settings.elastic_ip_quota:
        raise refusal("AddressLimitExceeded", "The maximum number of addresses has been reached.")
    return elastic_pool.next({eip.public_ip for eip in known})


def next_instance_address() -> str:
    return instance_pool.next(
        {getattr(eni, "_auto_public_ip", None) or "" for backend in _backends() for eni in backend.enis.values()}
    )


# --- what an interface shows -----------------------------------------------------------------------------------


def public_ips_by_private_ip(eni: Any) -> dict[str, str]:
    """Each private address that has a public one, with it: an Elastic IP comes before the launch's address."""
    result = {eip.private_ip: eip.public_ip for eip in eni.ec2_backend.addresses if eip.eni is eni}
    auto = getattr(eni, "_auto_public_ip", None)
    if auto:
        result.setdefault(eni.private_ip_address, auto)
    return result


def interface_public_ip(eni: Any) -> str | None:
    return public_ips_by_private_ip(eni).get(eni.private_ip_address)


def set_auto_public_ip(eni: Any, address: str | None) -> None:
    eni._auto_public_ip = address


def release_auto_public_ip(eni: Any) -> None:
    eni._auto_public_ip = None


def assign_auto_public_ip(eni: Any) -> None:
    """At a start, or when its Elastic IP has left.

    None is given to an instance with several interfaces, nor beside an Elastic IP, of a secondary address too.
    """
    alone = eni.instance is None or len(eni.instance.nics) == 1
    wanted = str(eni.public_ip_auto_assign).lower() == "true"
    if wanted and alone and not public_ips_by_private_ip(eni):
        eni._auto_public_ip = next_instance_address()


def association(eni: Any, public_ip: str) -> dict[str, Any]:
    """The Association element of an address."""
    shown: dict[str, Any] = {
        "PublicIp": public_ip,
        "PublicDnsName": generate_dns_from_ip(public_ip),
        "IpOwnerId": "amazon",
    }
    eip = next((eip for eip in eni.ec2_backend.addresses if eip.eni is eni and eip.public_ip == public_ip), None)
    if eip:
        shown.update(
            AllocationId=eip.allocation_id, AssociationId=eip.association_id, IpOwnerId=eni.ec2_backend.account_id
        )
    return shown


def interface_association(eni: Any) -> dict[str, Any]:
    public_ip = interface_public_ip(eni)
    return association(eni, public_ip) if public_ip else {}


# --- Elastic IPs ---------------------------------------------------------------------------------------------------


def associate(
    backend: Any,
    instance: Any = None,
    eni: Any = None,
    address: str | None = None,
    allocation_id: str | None = None,
    reassociate: bool = False,
    private_ip: str | None = None,
) -> str:
    """Move an Elastic IP to a private address. Returns the association's id."""
    eip = (backend.address_by_ip([address]) if address else backend.address_by_allocation([allocation_id]))[0]
    if eni is None:
        if len(instance.nics) != 1 and private_ip is None:
            raise refusal(
                "InvalidInstanceID",
                f"There are multiple interfaces attached to instance '{instance.id}'. "
                "Please specify an interface ID for the operation instead.",
            )
        eni = _interface_with(instance, private_ip) if private_ip else instance.nics[0]
    _check_managed(eip.eni)
    _check_managed(eni)
    private_ip = private_ip or eni.private_ip_address
    if private_ip not in [entry["PrivateIpAddress"] for entry in eni.private_ip_addresses]:
        raise refusal("InvalidParameterValue", f"Address {private_ip} is not assigned to interface {eni.id}.")
    if eip.network_border_group != zones.border_group(eni.subnet.availability_zone, backend.region_name):
        raise refusal("OperationNotPermitted", "Elastic IP and interface belong in different network border groups.")
    if not has_gateway(backend, eni.vpc_id):
        raise refusal("Gateway.NotAttached", f"Network {eni.vpc_id} is not attached to any internet gateway")
    is_there = eip.eni is eni and eip.private_ip == private_ip
    settings = world().settings
    if not reassociate and (not is_there or settings.refuses_repeated_association):
        _check_unassociated(backend, eip, eni, private_ip)
    world().end_dry_run()
    if is_there:
        return str(eip.association_id)
    association_id = random_eip_association_id()
    delay = settings.reassign_delay if settings.association_delay is None and eip.eni is not None else 0.0
    world().take_effect(delay, partial(_put, backend, eip, eni, private_ip, association_id))
    return association_id


def _put(backend: Any, eip: Any, eni: Any, private_ip: str, association_id: str) -> None:
    """Give an Elastic IP to a private address, which loses any that it has."""
    if eip.eni is not None:
        _disassociate(eip)
    for other in backend.addresses:
        if other.eni is eni and other.private_ip == private_ip:
            _disassociate(other)
    eip.eni, eip.instance, eip.private_ip = eni, eni.instance, private_ip
    eip.association_id = association_id
    if private_ip == eni.private_ip_address:
        eni._auto_public_ip = None  # the launch's address goes back to the pool


def give(backend: Any, allocation_id: str, eni: Any) -> Any:
    """Associate a free Elastic IP with an interface of AWS's own, and return it."""
    eip = backend.address_by_allocation([allocation_id])[0]
    _put(backend, eip, eni, eni.private_ip_address, random_eip_association_id())
    return eip


def give_own(backend: Any, eni: Any, service: str) -> None:
    """An address that one of AWS's services has got for its interface."""
    known = {eip.public_ip for each in _backends() for eip in each.addresses}
    eip = backend.allocate_address("vpc", elastic_pool.next(known))
    eip.service_managed = service
    _put(backend, eip, eni, eni.private_ip_address, random_eip_association_id())


def follow(backend: Any, private_ip: str, old: Any, new: Any) -> None:
    """A private address goes to another interface: its Elastic IP goes along."""
    for eip in backend.addresses:
        if eip.eni is old and eip.private_ip == private_ip:
            eip.eni, eip.instance = new, new.instance


def leave(backend: Any, private_ip: str, eni: Any) -> None:
    """A private address is taken off an interface: its Elastic IP is free again."""
    for eip in backend.addresses:
        if eip.eni is eni and eip.private_ip == private_ip:
            _disassociate(eip)


def private_addresses(eni: Any) -> list[dict[str, Any]]:
    """The private addresses of an interface, each with what it is associated with, as Describe calls show them."""
    public_ips = public_ips_by_private_ip(eni)
    shown = []
    for address in eni.private_ip_addresses:
        entry = {name: value for name, value in address.items() if name != "Association"}
        public_ip = public_ips.get(address["PrivateIpAddress"])
        shown.append({**entry, "Association": association(eni, public_ip)} if public_ip else entry)
    return shown


def _interface_with(instance: Any, private_ip: str) -> Any:
    for eni in instance.nics.values():
        if private_ip in [entry["PrivateIpAddress"] for entry in eni.private_ip_addresses]:
            return eni
    raise refusal("InvalidParameterValue", f"Address {private_ip} is not assigned to instance {instance.id}.")


def has_gateway(backend: Any, vpc_id: str) -> bool:
    """Whether an internet gateway is attached to a VPC."""
    return any(gateway.vpc and gateway.vpc.id == vpc_id for gateway in backend.internet_gateways.values())


def _check_managed(eni: Any) -> None:
    """An interface that AWS manages, as a NAT gateway's, keeps its Elastic IP until AWS lets it go."""
    if eni is not None and eni.requester_managed:
        raise refusal("AuthFailure", "You do not have permission to access the specified resource.")


def _check_unassociated(backend: Any, eip: Any, eni: Any, private_ip: str) -> None:
    if eip.eni is not None:
        text = f"resource {eip.allocation_id} is already associated with associate-id {eip.association_id}"
        raise refusal("Resource.AlreadyAssociated", text)
    if any(other.eni is eni and other.private_ip == private_ip for other in backend.addresses):
        raise refusal("Resource.AlreadyAssociated", f"resource {eni.id} is already associated with an address")


def disassociate(backend: Any, address: str | None = None, association_id: str | None = None) -> None:
    """End an association. Its id is over once the address has another one, or none."""
    if address is None and world().settings.stale_association == "ignored":
        found = [eip for eip in backend.addresses if eip.association_id == association_id]
    else:
        found = backend.address_by_ip([address]) if address else backend.address_by_association([association_id])
    for eip in found:
        _check_managed(eip.eni)
    world().end_dry_run()
    for eip in found:
        _disassociate(eip)


def _disassociate(eip: Any) -> None:
    """The address is free. An instance that was launched with a public address of its own gets another one."""
    eni = eip.eni
    eip.eni = eip.instance = eip.association_id = eip.private_ip = None
    if eni is not None and eni.device_index == 0 and eni.instance is not None and eni.instance.state in RUNNING:
        assign_auto_public_ip(eni)


def forget_interface(backend: Any, eni: Any) -> None:
    """The interface goes: its Elastic IPs are free again."""
    for eip in backend.addresses:
        if eip.eni is eni:
            _disassociate(eip)
            eip.deleted_eni = (eni.id, time.monotonic())


def release(
    backend: Any, address: str | None = None, allocation_id: str | None = None, border_group: str | None = None
) -> None:
    eip = (backend.address_by_ip([address]) if address else backend.address_by_allocation([allocation_id]))[0]
    _check_managed(eip.eni)
    if eip.network_border_group != (border_group or backend.region_name):
        raise refusal("InvalidAddressID.NotFound", f"The address '{eip.public_ip}' does not exist.")
    if eip.eni is not None:
        raise refusal("InvalidIPAddress.InUse", f"Address {eip.public_ip} is in use.")
    if eip.deleted_eni and time.monotonic() - eip.deleted_eni[1] < world().settings.release_lag:
        text = f"The networkInterface ID '{eip.deleted_eni[0]}' does not exist"
        raise refusal("InvalidNetworkInterfaceID.NotFound", text)
    if eip.ptr_record:
        text = f"The address with allocation id [{eip.id}] cannot be released because it has a PTR record set."
        raise refusal("InvalidAddress.PtrSet", text)
    backend.addresses.remove(eip)
    backend.tags.pop(eip.id, None)


def init_address(self: ElasticAddress, *arguments: Any, **more: Any) -> None:
    self.private_ip = None  # type: ignore[attr-defined]  # the private address it is mapped to
    self.ptr_record = None  # type: ignore[attr-defined]  # its reverse DNS name
    self.deleted_eni = None  # type: ignore[attr-defined]  # the ENI that was deleted with it associated, and when
    self.service_managed = None  # type: ignore[attr-defined]  # the service of AWS's that got it for itself
    _init_address(self, *arguments, **more)
    self.network_border_group = self.ec2_backend.region_name  # type: ignore[attr-defined]


def respond_allocate(self: Any) -> ActionResult:
    """AllocateAddress: for a Local Zone, in its network border group."""
    backend, group = self.ec2_backend, self._get_param("NetworkBorderGroup") or self.ec2_backend.region_name
    if group not in zones.border_groups(backend.region_name):
        raise refusal("InvalidParameterValue", f"Value ({group}) for parameter networkBorderGroup is invalid.")
    answer = _respond_allocate(self)
    (eip,) = backend.address_by_allocation([answer.result["AllocationId"]])
    eip.network_border_group = group
    answer.result["NetworkBorderGroup"] = group
    return answer


def respond_release(self: Any) -> EmptyResult:
    self.error_on_dryrun()
    get = self._get_param
    if not get("PublicIp") and not get("AllocationId"):
        raise refusal("MissingParameter", "Either public IP or allocation id must be specified")
    self.ec2_backend.release_address(get("PublicIp"), get("AllocationId"), get("NetworkBorderGroup"))
    return EmptyResult()


def address_filter(self: Any, name: str, method: str | None = None) -> Any:
    if name == "network-interface-owner-id":
        return self.network_interface_owner_id
    if name == "private-ip-address":
        return self.private_ip
    if name == "instance-id":
        return self.instance_id
    if name == "network-border-group":
        return self.network_border_group
    return _address_filter(self, name, method)


def respond_account_attributes(self: Any) -> ActionResult:
    """Only the quota that the emulator knows."""
    values = [{"AttributeValue": str(world().settings.elastic_ip_quota)}]
    return ActionResult({"AccountAttributes": [{"AttributeName": "vpc-max-elastic-ips", "AttributeValues": values}]})


def respond_disassociate(self: Any) -> EmptyResult:
    address, association_id = self._get_param("PublicIp"), self._get_param("AssociationId")
    if not address and not association_id:
        raise refusal("MissingParameter", "Either public IP or association id must be specified")
    self.ec2_backend.disassociate_address(address=address, association_id=association_id)
    return EmptyResult()


def respond_associate(self: Any) -> ActionResult:
    backend, get = self.ec2_backend, self._get_param
    if bool(get("InstanceId")) == bool(get("NetworkInterfaceId")):
        raise refusal("MissingParameter", "Either 'InstanceId' or 'NetworkInterfaceId' must be provided")
    if not get("AllocationId") and not get("PublicIp"):
        raise refusal("MissingParameter", "Either public IP or allocation id must be specified")
    association_id = backend.associate_address(
        instance=backend.get_instance(get("InstanceId")) if get("InstanceId") else None,
        eni=backend.get_network_interface(get("NetworkInterfaceId")) if get("NetworkInterfaceId") else None,
        address=get("PublicIp"),
        allocation_id=get("AllocationId"),
        reassociate=str(get("AllowReassociation")).lower() == "true",
        private_ip=get("PrivateIpAddress"),
    )
    return ActionResult({"AssociationId": association_id})


def respond_modify_attribute(self: Any) -> ActionResult:
    """Set the reverse DNS name. EC2 asks first whether that name leads to the address; here nobody does."""
    return _with_ptr_record(self, self._get_param("DomainName").rstrip(".") + ".")


def respond_reset_attribute(self: Any) -> ActionResult:
    return _with_ptr_record(self, None)


def _with_ptr_record(self: Any, name: str | None) -> ActionResult:
    (eip,) = self.ec2_backend.address_by_allocation([self._get_param("AllocationId")])
    eip.ptr_record = name
    return ActionResult({"Address": eip})


def apply() -> None:
    """Put all of this in moto's place."""
    global _init_address, _address_filter, _respond_allocate
    # An Elastic IP has one association and a private address has one Elastic IP; a repeated call changes nothing.
    # (Taking one from elsewhere has to be allowed. The API reference calls that automatic: here, say it.)
    replace(ElasticAddressBackend, "associate_address", associate)
    replace(ElasticIPAddresses, "associate_address", respond_associate)
    replace(ElasticAddressBackend, "disassociate_address", disassociate)
    replace(ElasticIPAddresses, "disassociate_address", respond_disassociate)
    replace(AccountAttributes, "describe_account_attributes", respond_account_attributes)
    # An address that is associated or has a reverse DNS name can't be released. That of a NAT gateway stays there.
    replace(ElasticAddressBackend, "release_address", release)
    # An address belongs to a network border group: it is allocated, associated and released there.
    _respond_allocate = replace(ElasticIPAddresses, "allocate_address", respond_allocate)
    replace(ElasticIPAddresses, "release_address", respond_release)
    add(ElasticIPAddresses, "modify_address_attribute", respond_modify_attribute)
    add(ElasticIPAddresses, "reset_address_attribute", respond_reset_attribute)
    # The instance of an address is the one that its interface is attached to now.
    replace(ElasticAddress, "instance_id", property(_holder_of))
    replace(ElasticAddress, "network_interface_id", property(lambda self: self.eni.id if self.eni else None))
    replace(ElasticAddress, "private_ip_address", property(lambda self: self.private_ip))
    _init_address = replace(ElasticAddress, "__init__", init_address)
    _address_filter = replace(ElasticAddress, "get_filter_value", address_filter)
    # Elastic IPs are public addresses, not loopback's.
    replace(eips, "random_ip", next_elastic_address)
    # Their resource type is elastic-ip, as DescribeTags' filter says.
    EC2_PREFIX_TO_RESOURCE["eipalloc"] = "elastic-ip"


def _holder_of(eip: Any) -> str | None:
    return eip.eni.instance.id if eip.eni and eip.eni.instance else None


_init_address: Any = None
_address_filter: Any = None
_respond_allocate: Any = None
