# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Would EC2 let this host take over? Each call of a takeover that changes something, as DryRun."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING

from _evernat_core.api import DENIED, ApiError
from evernat.resources.eip import claim_tags
from evernat.resources.eip.association import associate, default_route
from evernat.state import managed

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from evernat.aws.ec2 import Ec2
    from evernat.resources.eip.association import Association

TAGS = "CreateTags"
NO_TAGS = "if the hosts lose contact, a host learns late or never that the other one is serving"


def calls(seen: Association, interface_id: str, private_ip: str, tables: Sequence[str]) -> list[Mapping[str, str]]:
    """What a takeover, or a cut between the zones, may need. EC2 has no DryRun of DescribeAddresses: that is asked."""
    ends = {"Action": "DisassociateAddress", "AssociationId": seen.association_id}
    actions = ("ReplaceRoute", "CreateRoute") if managed.may_create_routes() else ("ReplaceRoute",)
    return [
        *([ends] if seen.association_id else []),
        associate(seen.allocation_id, interface_id, private_ip),
        *(default_route(action, table, interface_id) for table in tables for action in actions),
        claim_tags.write(seen.allocation_id, "", 0),
        claim_tags.mark(seen.allocation_id, "", 0),
    ]


def refused(ec2: Ec2, wanted: Sequence[Mapping[str, str]], timeout: float) -> dict[str, ApiError]:
    """The calls that EC2 would refuse, each with its answer. Raises ApiError if EC2 can't be asked."""
    end = time.monotonic() + timeout
    answers: dict[str, ApiError] = {}
    for parameters in wanted:
        try:
            ec2.dry_run(parameters, end - time.monotonic())
        except ApiError as error:
            if error.lost or error.busy:
                raise
            answers.setdefault(_name(parameters), error)
    return answers


def format_refusals(answers: Mapping[str, ApiError]) -> str:
    """Missing rights have one cause, and any other refusal has its own."""
    denied = {name: error for name, error in answers.items() if error.code == DENIED}
    rights = f"its role may not call {', '.join(denied)}: {next(iter(denied.values())).message}" if denied else ""
    others = (f"EC2 would refuse {name}: {error}" for name, error in answers.items() if name not in denied)
    return "; ".join(filter(None, (rights, *others)))


def _name(parameters: Mapping[str, str]) -> str:
    """The action, and the tag that it writes: a policy may allow one, and not the other."""
    tag = parameters.get("Tag.1.Key")
    return f"{parameters['Action']} ({tag})" if tag else parameters["Action"]
