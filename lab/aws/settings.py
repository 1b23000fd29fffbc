# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Emulator settings, and the names and IDs that its callers need."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta

from lab.profiles import Profile

ACCOUNT_ID = "123456789012"
DEBIAN_OWNER_ID = "136693071363"
DEBIAN_13_AMI = "ami-0d13deb13a0000013"
DEBIAN_12_AMI = "ami-0d12deb12a0000012"
DEBIAN_13_ARM_AMI = "ami-0d13deb13a0000064"
DEBIAN_12_ARM_AMI = "ami-0d12deb12a0000064"
ROOT_DEVICE, ROOT_GIB = "/dev/xvda", 8  # of all

# Long on purpose: no_log of Ansible replaces every occurrence of a secret in its output.
OPERATOR_ACCESS_KEY = "AKIAEVERNATOPERATOR0"
OPERATOR_SECRET_KEY = "evernat-lab-operator-secret-key-000000000"

DEAD_DETACH_MODES = ("completes", "stuck")
STALE_ASSOCIATION_MODES = ("refused", "ignored")
MIXED_POLICY_MODES = ("launches", "group-refused", "launch-fails")
AWS_MANAGED_KEY = "alias/aws/ebs"
KINDS = (
    "elastic-ip", "instance", "instance-profile", "internet-gateway", "network-interface", "role", "route-table",
    "security-group", "subnet", "vpc",
)  # fmt: skip


@dataclass
class AwsSettings:
    """Settings of the emulator. All times are in seconds and are read when used, so they can be changed at any time."""

    region: str = "eu-west-1"
    zone: str = "eu-west-1a"  # of subnets that name no zone
    operator_secret: str | None = None  # None: every static key is the operator's, its signature unchecked
    credentials_lifetime: float = 6 * 3600.0  # of the role credentials that IMDS hands out
    idle_seconds: float | None = 5.0  # after which each service closes an unused connection; None: never
    vanish_every: int = 0  # one in this many of those connections ends without a FIN or reset; 0: none does
    api_delay: float = 0.0  # before each API call is carried out
    write_delay: float = 0.0  # in addition, before each mutating EC2 call or its dry run
    attach_delay: float = 0.0  # from `attaching` to `attached`
    detach_delay: float = 0.0  # from `detaching` to `available`
    architectures: Sequence[str] = ("x86_64", "arm64")  # for which there are images
    sold_out: Sequence[str] = ()  # instance types of which EC2 has none left: InsufficientInstanceCapacity
    no_spot: Sequence[str] = ()  # instance types of which EC2 has some left, but none as spot instances
    racks: int = 7  # with free capacity in each AZ: a spread placement group needs one for each instance
    default_cpu_credits: str = "unlimited"  # the account's default for T3 and later types; or "standard"
    default_metadata_tags: str = "disabled"  # the account's default for tags in the instance metadata; or "enabled"
    release_lag: float = 0.0  # for so long after its ENI was deleted, an Elastic IP cannot be released
    placement_group_lag: float = 0.0  # for so long after the first attempt, an empty group cannot be deleted
    versioning_lag: float = (
        0.0  # for so long after versioning is first enabled, every second read of an object is a 404
    )
    bucket_owner: str = ACCOUNT_ID  # or another account, which has taken the buckets' names and admits everyone
    spot_notice: float = 120.0  # from the notice to a spot instance until EC2 takes it back
    elastic_ip_quota: int = 20  # of the account; a new one has 5
    vcpu_quota: int = 1000  # for running On-Demand instances; a new account has 5
    vpc_quota: int = 100  # reported, but not enforced; a new account has 5
    reassign_delay: float = 0.0  # from the answer to a call that moves an address, Elastic IP or route to its effect
    # From the answer of a call that changes an Elastic IP's association, or a route, until packets see it; EC2 tells
    # the new state at once. None: as reassign_delay says, which delays what EC2 tells, too, and only what is moved.
    association_delay: float | None = None
    route_delay: float | None = None
    flow_spread: float = 0.0  # each flow sees a changed association up to so much later than association_delay says
    move_gap: float = 0.0  # from then on, the flow's packets are lost for so long
    nat_gateway_delay: float = 0.0  # from `pending` to `available`, and from `deleting` to `deleted`
    image_delay: float = 0.0  # from `pending` to `available` of an image, beyond what the copy of the disk needs
    pending_delay: float = 0.0  # from `pending` to `running`, beyond what the host needs to boot
    stopping_delay: float = 0.0  # from `stopping` to `stopped`, beyond what the host needs to shut down
    terminating_delay: float = 0.0  # the same, from `shutting-down` to `terminated`
    # From the moment at which an instance stops running until its Auto Scaling group sees it, and from a launch that
    # failed to the next try. AWS publishes neither.
    scaling_delay: float = 0.0
    failed_first_launches: int = 0  # the first N launches of each Auto Scaling group fail; later ones succeed
    failed_launch_message: str = "Authentication Failure."  # the start of their status message
    suspend_after: float = 24 * 3600.0  # of failed launches, until AWS suspends the group's process Launch
    force_delete_delay: float = 0.0  # from DeleteAutoScalingGroup until it terminates the instances (0.1 or more)
    group_delete_delay: float = 0.0  # the minimum time for which a deleted group is "Delete in progress"
    # A mixed instances policy whose launch template names an existing ENI. AWS does not document the result.
    mixed_policy_with_eni: str = "launches"  # one of MIXED_POLICY_MODES
    ebs_default_key: str = AWS_MANAGED_KEY  # or the ARN of a customer managed KMS key
    key_allows_auto_scaling: bool = False  # the policy of that customer managed key; those of other keys always do
    # Stand in for instances that boot no host: complete launch lifecycle hooks at once, and satisfy wait conditions as
    # soon as every Auto Scaling group has its desired InService instances.
    instances_report_ready: bool = True
    timeout_scale: float = 1.0  # multiplies the timeouts of lifecycle hooks and wait conditions, to shorten tests
    impaired_after: float | None = None  # without power, an instance fails EC2's status checks, and its group ends it
    stale_reads: float = 0.0  # Describe calls tell the state of so long ago
    iam_delay: float = 0.0  # from the answer of a call of IAM's until EC2 knows of its effect: rights, profiles
    # Out of KINDS: the first read that would show a new object of these does not. For the others amazon.aws's own
    # modules wait, 5 s and more each.
    unseen: Sequence[str] = ("elastic-ip", "instance-profile")
    unseen_for: float = 30.0  # after this time, even the first read shows a new object
    dead_detach: str = "completes"  # a polite detach from a dead guest; or "stuck": `detaching` until Force
    # DisassociateAddress of an association that is over: "refused" with InvalidAssociationID.NotFound, as others have
    # seen it, or "ignored", as the reference has it ("if you perform the operation more than once ... no error").
    stale_association: str = "refused"
    refuses_repeated_association: bool = False  # to the same private address, without AllowReassociation
    clock_skew: float = 0.0  # AWS's clock minus this machine's: Date headers, attach times, the age of a request
    credentials_expired: bool = False  # the roles' keys are over, and IMDS has no newer ones
    large_account: bool = True  # DescribeNetworkInterfaces is refused without pages and without one of some filters
    needs_page_size: bool = False  # route tables and security groups are listed only with MaxResults or by ID
    vpc_owner: str | None = None  # the other account that shares its VPCs with this one; None: they are this one's
    loopback_is_secure: bool = True  # aws:SecureTransport is true for plain HTTP from 127.0.0.0/8
    stale_metadata: bool = False  # IMDS goes on to show the interfaces that have left an instance
    public_objects: dict[str, str] = field(
        default_factory=dict
    )  # the files that S3 serves without a signature, by path

    def __post_init__(self) -> None:
        for name, modes in (
            ("dead_detach", DEAD_DETACH_MODES),
            ("stale_association", STALE_ASSOCIATION_MODES),
            ("mixed_policy_with_eni", MIXED_POLICY_MODES),
        ):
            if getattr(self, name) not in modes:
                raise ValueError(f"{name} is {getattr(self, name)!r}, not one of {', '.join(modes)}")
        if not set(self.unseen) <= set(KINDS):
            raise ValueError(f"unseen is {self.unseen!r}, not a list out of {', '.join(KINDS)}")

    def adopt(self, profile: Profile) -> None:
        """Behave as the profile says from now on."""
        self.refuses_repeated_association = profile.refuses_repeated_association
        self.stale_association = "ignored" if profile.ignores_stale_disassociation else "refused"
        self.write_delay = profile.write_seconds
        self.move_gap = profile.move_gap_seconds
        self.flow_spread = profile.flow_spread_seconds
        self.vanish_every = profile.vanish_every

    def now(self) -> datetime:
        """What AWS's clock shows."""
        return datetime.now(UTC) + timedelta(seconds=self.clock_skew)
