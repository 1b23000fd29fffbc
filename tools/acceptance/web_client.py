# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""An instance in the private subnet that asks a web service for its public address once a second.

Unlike the client of the playbook `trial`, it uses DNS and TLS, and keeps working when the address changes.
"""

from __future__ import annotations

import shlex
from dataclasses import dataclass
from typing import NamedTuple

from tools.acceptance.account import METADATA_OPTIONS, Account, Failure, Json, TimedOut
from tools.acceptance.network import PUBLIC_CIDR, SMALLEST_TYPE, Network, node_addresses
from tools.acceptance.workspace import Workspace

CHECK_IP_URL = "https://checkip.amazonaws.com"
PORT, NO_ANSWER, STABLE_REQUESTS, WAIT_SECONDS = 8080, "-", 5, 300.0
USER_DATA = f"""#!/bin/sh
shutdown -h +360 # terminates the instance if nothing else does
mkdir /run/record && cd /run/record || exit
python3 -m http.server {PORT} 2>/dev/null &
python3 -u - >requests <<END
import time, urllib.request
while True:
    try:
        address = urllib.request.urlopen("{CHECK_IP_URL}", timeout=2).read().decode().split()[0]
    except Exception:
        address = "{NO_ANSWER}"
    print(time.monotonic(), address)
    time.sleep(1)
END
"""


class Request(NamedTuple):
    moment: float
    address: str


@dataclass
class WebClient:
    account: Account
    workspace: Workspace
    network: Network
    private_ip: str

    def requests(self) -> list[Request]:
        """Fetch the client's log through a NAT instance. Raise Failure if none of them can."""
        url = f"http://{self.private_ip}:{PORT}/requests"
        fetch = f"import urllib.request; print(urllib.request.urlopen('{url}', timeout=10).read().decode(), end='')"
        failure = Failure("No NAT instance is running.")
        for address in node_addresses(self.account, self.network).values():
            try:
                return parse(self.workspace.ssh(address, f"python3 -c {shlex.quote(fetch)}"))
            except Failure as error:
                failure = Failure(f"The client's log could not be read. {error}")
        raise failure

    def wait_for_address(self, address: str, since: int = 0) -> list[Request]:
        """Wait until the internet steadily sees this address. Return the requests from the number `since` on."""
        seen = ""

        def stable_requests() -> list[Request] | None:
            nonlocal seen
            try:
                requests = self.requests()[since:]
            except Failure as error:  # the client may still be booting
                seen = str(error)
                return None
            last = [request.address for request in requests[-STABLE_REQUESTS:]]
            seen = f"Its last requests returned: {', '.join(last)} ({NO_ANSWER} is no answer)."
            return requests if last == [address] * STABLE_REQUESTS else None

        try:
            return self.account.wait(stable_requests, f"a client to reach the internet as {address}", WAIT_SECONDS)
        except TimedOut as error:
            raise Failure(f"{error} {seen}") from None


def launch(account: Account, workspace: Workspace, network: Network, name: str) -> WebClient:
    ec2, name = account.ec2, f"{name}-web-client"
    group = ec2.create_security_group(
        GroupName=name,
        Description="Client of an acceptance test",
        VpcId=network.vpc,
        **account.tagged(name, "security-group"),
    )["GroupId"]
    rule = {"IpProtocol": "tcp", "FromPort": PORT, "ToPort": PORT, "IpRanges": [{"CidrIp": PUBLIC_CIDR}]}
    account.once_visible(ec2.authorize_security_group_ingress, GroupId=group, IpPermissions=[rule])
    [instance] = account.once_visible(
        ec2.run_instances, ImageId=network.image, InstanceType=SMALLEST_TYPE, MinCount=1, MaxCount=1,
        SubnetId=network.private_subnet, SecurityGroupIds=[group], UserData=USER_DATA,
        InstanceInitiatedShutdownBehavior="terminate", MetadataOptions=METADATA_OPTIONS,
        **account.tagged(name, "instance", "volume"),
    )["Instances"]  # fmt: skip
    return WebClient(account, workspace, network, instance["PrivateIpAddress"])


def parse(log: str) -> list[Request]:
    complete = log.split("\n")[:-1]  # the client may be writing the last line
    return [Request(float(moment), address) for moment, address in map(str.split, complete)]


def summarize(requests: list[Request]) -> Json:
    answered = [request for request in requests if request.address != NO_ANSWER]
    gaps = [later.moment - earlier.moment for earlier, later in zip([requests[0], *answered], answered)]
    return {
        "requests": len(requests),
        "failed": len(requests) - len(answered),
        "longest_gap_s": round(max(gaps, default=0.0), 1),
        "addresses": list(dict.fromkeys(request.address for request in answered)),
    }
