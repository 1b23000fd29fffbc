# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""An emulator of EC2, Auto Scaling, IAM, STS and IMDS that listens on loopback or in a network namespace.

The emulator is moto, patched to be as strict as AWS for the features that this project uses.
"""

from __future__ import annotations

from lab.aws.calls import Call, CallLog
from lab.aws.faults import IMDS, Fault, Faults
from lab.aws.hooks import Hooks
from lab.aws.server import Aws
from lab.aws.settings import (
    ACCOUNT_ID,
    DEBIAN_12_AMI,
    DEBIAN_12_ARM_AMI,
    DEBIAN_13_AMI,
    DEBIAN_13_ARM_AMI,
    DEBIAN_OWNER_ID,
    OPERATOR_ACCESS_KEY,
    OPERATOR_SECRET_KEY,
    AwsSettings,
)
from lab.aws.snapshot import (
    AttachmentRecord,
    GroupRecord,
    IngressRecord,
    InstanceRecord,
    InterfaceRecord,
    InternetGatewayRecord,
    RouteRecord,
    RouteTableRecord,
    SecurityGroupRecord,
    Snapshot,
    StackRecord,
    SubnetRecord,
    VpcRecord,
)

__all__ = [
    "ACCOUNT_ID",
    "DEBIAN_12_AMI",
    "DEBIAN_12_ARM_AMI",
    "DEBIAN_13_AMI",
    "DEBIAN_13_ARM_AMI",
    "DEBIAN_OWNER_ID",
    "IMDS",
    "OPERATOR_ACCESS_KEY",
    "OPERATOR_SECRET_KEY",
    "AttachmentRecord",
    "Aws",
    "AwsSettings",
    "Call",
    "CallLog",
    "Fault",
    "Faults",
    "GroupRecord",
    "Hooks",
    "IngressRecord",
    "InstanceRecord",
    "InterfaceRecord",
    "InternetGatewayRecord",
    "RouteRecord",
    "RouteTableRecord",
    "SecurityGroupRecord",
    "Snapshot",
    "StackRecord",
    "SubnetRecord",
    "VpcRecord",
]
