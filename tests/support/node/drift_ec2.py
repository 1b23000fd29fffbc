# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A fake EC2 for the drift check."""

from __future__ import annotations

from typing import Any

from evernat.aws import ec2

ENI, HERE, OTHER = "eni-0123456789abcdef0", "i-0aaaaaaaaaaaaaaaa", "i-0bbbbbbbbbbbbbbbb"
TABLE = "rtb-0123456789abcdef0"
INTERFACE = f"""<R xmlns="http://ec2.amazonaws.com/doc/2016-11-15/"><networkInterfaceSet><item>
<networkInterfaceId>{ENI}</networkInterfaceId><vpcId>vpc-1</vpcId><subnetId>subnet-1</subnetId><sourceDestCheck>false</sourceDestCheck><groupSet><item><groupId>sg-1</groupId>
</item><item><groupId>sg-2</groupId></item></groupSet><attachment><attachmentId>eni-attach-1</attachmentId>
<instanceId>{HERE}</instanceId><deleteOnTermination>false</deleteOnTermination></attachment><association>
<allocationId>eipalloc-0123456789abcdef0</allocationId></association></item></networkInterfaceSet></R>"""
TABLES = f"""<R xmlns="http://ec2.amazonaws.com/doc/2016-11-15/"><routeTableSet><item><routeTableId>{TABLE}</routeTableId><routeSet>
<item><destinationCidrBlock>10.0.0.0/16</destinationCidrBlock><gatewayId>local</gatewayId></item>
<item><destinationCidrBlock>0.0.0.0/0</destinationCidrBlock><instanceId>{HERE}</instanceId>
<networkInterfaceId>{ENI}</networkInterfaceId></item></routeSet></item></routeTableSet></R>"""


class FakeEc2:
    """Answers each action with its XML, or raises; keeps what it was asked."""

    def __init__(self, **answers: Any) -> None:
        self.answers = {"DescribeNetworkInterfaces": INTERFACE, "DescribeRouteTables": TABLES, **answers}
        self.asked: list[dict[str, str]] = []
        self.clock_error = 0.0

    def ask(self, parameters: dict[str, str], timeout: float) -> Any:
        self.asked.append(parameters)
        answer = self.answers.get(parameters["Action"], "<R/>")
        if isinstance(answer, Exception):
            raise answer
        return ec2.ElementTree.fromstring(answer)

    dry_run = ask

    def may_attach(self, interface_id: str, instance_id: str, device_index: int, timeout: float) -> None:
        if "attach" in self.answers:
            raise self.answers["attach"]

    def actions(self) -> list[str]:
        return [parameters["Action"] for parameters in self.asked]
