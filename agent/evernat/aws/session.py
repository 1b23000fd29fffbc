# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create AWS API clients that use the instance's IAM role. A client must not be shared between threads."""

from __future__ import annotations

from functools import partial

from evernat.aws import credentials, ec2
from evernat.aws.endpoint import aws_endpoint, ec2_endpoint
from evernat.aws.http_client import HttpClient
from evernat.aws.imds import Metadata

CONNECT_SECONDS = 3.0  # timeout for a connection that is opened before the first request
# The AWS services other than EC2: endpoint prefix -> (display name, API version).
SERVICES = {
    "autoscaling": ("Auto Scaling", "2011-01-01"),
    "cloudformation": ("CloudFormation", "2010-05-15"),
    "monitoring": ("CloudWatch", "2010-08-01"),
    "sns": ("SNS", "2010-03-31"),
}


def ec2_client(
    region: str,
    endpoint: str | None = None,
    metadata: Metadata | None = None,
    private_ip: str = "",
    mac: str = "",
    is_urgent: bool = False,
) -> ec2.Ec2:
    """Return an EC2 client. See `ec2.Ec2` for `private_ip` and `mac`.

    is_urgent: connect in the background right away, while the credentials are fetched.
    """
    server = HttpClient(ec2_endpoint(endpoint, region), "the EC2 endpoint")
    if is_urgent:
        server.open_early(CONNECT_SECONDS)
    return ec2.Ec2(region, server, _shared_credentials(metadata), private_ip=private_ip, mac=mac)


def service_client(name: str, region: str, metadata: Metadata | None = None) -> ec2.Ec2:
    """Return a client for one of SERVICES. They use the same Query protocol as EC2, and so the same class."""
    display_name, version = SERVICES[name]
    server = HttpClient(aws_endpoint(name, region), display_name)
    return ec2.Ec2(region, server, _shared_credentials(metadata), service=name, version=version)


def _shared_credentials(metadata: Metadata | None) -> ec2.CredentialSource:
    return partial(credentials.SHARED.get, (metadata or Metadata()).credentials)
