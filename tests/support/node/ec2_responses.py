# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""EC2 responses, and a client that receives them from a fake transport."""

from __future__ import annotations

from typing import Any

from evernat.aws import ec2
from evernat.aws.http_client import Response
from evernat.aws.signature import Credentials

KEYS = Credentials("AKIDEXAMPLE", "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY", "")
NOW = 1440938160.0  # 2015-08-30T12:36:00Z, the time of AWS's test suite


def error_xml(code: str, message: str = "no") -> bytes:
    return (
        f"<Response><Errors><Error><Code>{code}</Code><Message>{message}</Message></Error></Errors>"
        "<RequestID>r-1</RequestID></Response>"
    ).encode()


DESCRIBED = b"""<DescribeNetworkInterfacesResponse xmlns="http://ec2.amazonaws.com/doc/2016-11-15/"><networkInterfaceSet><item>
<networkInterfaceId>eni-0123456789abcdef0</networkInterfaceId><status>in-use</status><macAddress>02:AB:00:00:00:01</macAddress>
<privateIpAddress>10.0.1.100</privateIpAddress><subnetId>subnet-1</subnetId><availabilityZone>eu-west-1a</availabilityZone>
<sourceDestCheck>false</sourceDestCheck><requesterManaged>false</requesterManaged><attachment><attachmentId>eni-attach-1
</attachmentId><instanceId>i-0aaaaaaaaaaaaaaaa</instanceId><deviceIndex>1</deviceIndex><status>attached</status>
<attachTime>2015-08-30T12:35:00.000Z</attachTime><deleteOnTermination>true</deleteOnTermination></attachment></item>
</networkInterfaceSet></DescribeNetworkInterfacesResponse>"""


class FakeServer:
    """Answers in turn; an exception is raised. Keeps the requests."""

    host_header = "ec2.eu-west-1.amazonaws.com"
    path = "/"

    def __init__(self, *answers: Any, now: float = NOW) -> None:
        self.answers = list(answers)
        self.now = now
        self.bodies: list[str] = []
        self.headers: list[dict[str, str]] = []
        self.timeouts: list[float] = []
        self.paths: list[str] = []

    def request(self, method: str, path: str, headers: dict[str, str], body: bytes, timeout: float) -> Response:
        self.bodies.append(body.decode())
        self.headers.append(headers)
        self.timeouts.append(timeout)
        self.paths.append(path)
        answer = self.answers.pop(0)
        if isinstance(answer, Exception):
            raise answer
        status, text = answer
        return Response(status, text, self.now)

    def close(self) -> None:
        pass


class Fetches:
    """A source that issues new credentials at first, and after each rejection."""

    def __init__(self) -> None:
        self.count = 0

    def __call__(self, timeout: float, rejected: Credentials | None = None) -> Credentials:
        self.count += rejected is not None or not self.count
        return Credentials(f"ASIA{self.count}", "secret", "token")


def client_of(*answers: Any, now: float = NOW) -> tuple[ec2.Ec2, FakeServer, Fetches]:
    server, fetches = FakeServer(*answers, now=now), Fetches()
    return ec2.Ec2("eu-west-1", server, fetches, lambda: NOW), server, fetches  # type: ignore[arg-type]
