# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Look up ENIs in EC2 for the Ansible module nat_host_eni, which runs this file from a temporary copy of the library.

The standard input is a JSON object with `region`, `endpoint` and `filters`, which maps the name of an EC2 filter to its
values. The output is a JSON object with `interfaces`, the ENIs that match any of the filters, or with `error`.
"""

from __future__ import annotations

import json
import random
import sys
from collections.abc import Mapping, Sequence
from typing import Any
from xml.etree.ElementTree import Element

from _evernat_core.api import ApiError, Clock, MonotonicClock, backoff, retry_api_call
from evernat.aws import responses, session
from evernat.aws.ec2 import Caller
from evernat.aws.filters import all_pages, filtered_call

CALL_SECONDS = 10.0
RETRY_SECONDS = 20.0  # no call is repeated after this time


def look_up(client: Caller, filters: Mapping[str, Sequence[str]], clock: Clock) -> dict[str, Any]:
    """Return the program's output."""
    end = clock.now() + RETRY_SECONDS
    rng = random.Random()

    def ask(call: Mapping[str, str]) -> Element:
        return retry_api_call(lambda: client.ask(call, CALL_SECONDS), clock, end, lambda times: backoff(times, rng))

    interfaces: list[dict[str, Any]] = []
    try:
        for name, values in filters.items():
            answer = all_pages(ask, filtered_call("DescribeNetworkInterfaces", {name: values}))
            interfaces += map(_describe, answer.findall("./{*}networkInterfaceSet/{*}item"))
    except ApiError as error:
        return {"error": str(error)}
    return {"interfaces": interfaces}


def _describe(item: Element) -> dict[str, Any]:
    """Return an ENI's ID, MAC address and private addresses, of which the primary one is the first."""
    interface = responses.read_interface(item)
    listed = [each.text for each in item.findall("./{*}privateIpAddressesSet/{*}item/{*}privateIpAddress")]
    addresses = [each for each in dict.fromkeys([interface.private_ip, *listed]) if each]
    return {"id": interface.interface_id, "mac": interface.mac_address, "addresses": addresses}


def main() -> None:
    request = json.load(sys.stdin)
    client = session.ec2_client(request["region"], request["endpoint"])
    print(json.dumps(look_up(client, request["filters"], MonotonicClock())))


if __name__ == "__main__":
    main()
