# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""List the IAM permissions that a recovery needs and this node's role lacks.

This is level 20 of the action `validate-all`. Level 10 stops at the first denial, and tests only a failover's calls.
Level 20 also sends each read, and each write as a dry run, and prints the outcome as JSON for the playbook `verify`.
That never changes the action's exit code.
"""

from __future__ import annotations

import contextlib
import json
import os
import random
from functools import partial
from typing import TYPE_CHECKING, TypeVar

from _evernat_core.api import UNAUTHORIZED_CODE, ApiError, MonotonicClock, backoff, retry_api_call
from evernat.aws import denials, session
from evernat.aws.imds import Metadata, find_instance_id
from evernat.state import managed

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Mapping

    from evernat.aws.ec2 import Ec2
    from evernat.pacemaker.ocf import Call
    from evernat.resources.settings import Settings
    from evernat.util.deadline import Deadline

Result = TypeVar("Result")

CHECK_LEVEL = 20
TOTAL_SECONDS = 25.0  # the permissions that remain after this time are reported as unchecked
CALL_SECONDS = 5.0
DENIAL_CODES = (UNAUTHORIZED_CODE, "AccessDenied")  # of EC2 and of Auto Scaling


class Audit:
    """The outcome of test calls, by permission.

    denied: the permissions that IAM denies.
    unchecked: for each permission without a result, the reason.
    """

    def __init__(self, ec2: Ec2, own_id: str, deadline: Deadline) -> None:
        self.ec2 = ec2
        self.own_id = own_id
        self.denied: list[str] = []
        self.unchecked: dict[str, str] = {}
        self._deadline = deadline

    def check(self, permission: str, call: Callable[[float], Result]) -> Result | None:
        """Return the result of a call that changes nothing, or None on error. `call` receives its timeout.

        An error about the resource, such as an ENI in use, says nothing against the permission.
        """
        try:
            return self._with_retries(call)
        except ApiError as error:
            if error.code in DENIAL_CODES:
                self.denied.append(permission)
            elif error.lost or error.busy:
                self.unchecked[permission] = error.code
            return None

    def read(self, parameters: Mapping[str, str]) -> None:
        self.check(f"ec2:{parameters['Action']}", partial(self.ec2.ask, parameters))

    def write(self, parameters: Mapping[str, str]) -> None:
        self.check(f"ec2:{parameters['Action']}", partial(self.ec2.dry_run, parameters))

    def release(self, action: str, id_name: str, read_action: str, read_id: Callable[[float], str]) -> None:
        """Test the read of an attachment's or association's ID, and the action that ends it, if one exists."""
        first_id = self.check(f"ec2:{read_action}", read_id)
        if first_id is None:
            self.unchecked[f"ec2:{action}"] = f"its test needs ec2:{read_action}"
            return

        def dry_run(tried_id: str) -> ApiError | None:
            try:
                if tried_id:
                    self._with_retries(partial(self.ec2.dry_run, {"Action": action, id_name: tried_id}))
            except ApiError as error:
                return error
            return None

        def follow_moves(_timeout: float) -> None:
            refusal = denials.repeat_if_moved(
                dry_run,
                lambda error: error is not None and error.code == UNAUTHORIZED_CODE,
                first_id,
                lambda: self._with_retries(read_id),
                self._deadline.left(),
            )
            if refusal:
                raise refusal

        self.check(f"ec2:{action}", follow_moves)

    def _with_retries(self, call: Callable[[float], Result]) -> Result:
        return retry_api_call(
            lambda: call(min(CALL_SECONDS, self._deadline.left())),
            MonotonicClock(),
            self._deadline.at,
            lambda times: backoff(times, random.Random()),
            lambda error: error.busy,
        )


def is_replaced() -> bool:
    """Return whether Auto Scaling replaces lost instances."""
    return os.path.exists(managed.AUTOSCALING_UNIT_FILE)


def check_instance_status(audit: Audit) -> None:
    audit.read({"Action": "DescribeInstanceStatus", "InstanceId.1": audit.own_id})


def _check_features(audit: Audit, settings: Settings) -> None:
    """Test the calls of fencing and of automatic replacement. The nodes share a role, so this one stands for its peer.

    Auto Scaling has no dry run, so EnterStandby and ExitStandby cannot be tested.
    """
    if settings.fencing:
        audit.read({"Action": "DescribeInstances", "InstanceId.1": audit.own_id})
        audit.write({"Action": "StopInstances", "Force": "true", "InstanceId.1": audit.own_id})
    if is_replaced():
        query = {"Action": "DescribeAutoScalingInstances", "InstanceIds.member.1": audit.own_id}
        scaling = session.service_client("autoscaling", settings.region)
        audit.check(f"autoscaling:{query['Action']}", partial(scaling.ask, query))


@contextlib.contextmanager
def listed_afterwards(call: Call, check_method: Callable[[Audit], None]) -> Iterator[None]:
    """At CHECK_LEVEL, print the missing permissions after the block, even if it fails.

    check_method: tests the calls of the failover method.
    """
    try:
        yield
    finally:
        if call.check_level >= CHECK_LEVEL:
            print(json.dumps(_run_audit(call, check_method)))


def _run_audit(call: Call, check_method: Callable[[Audit], None]) -> dict[str, object]:
    settings: Settings = call.settings
    deadline = call.deadline.part(TOTAL_SECONDS)
    try:
        own_id = settings.instance_id or find_instance_id(Metadata(), min(CALL_SECONDS, deadline.left()))
    except ApiError as error:
        return {"denied": [], "unchecked": {"all of them": error.code}}
    client = session.ec2_client(settings.region, settings.endpoint, private_ip=settings.private_ip or "")
    audit = Audit(client, own_id, deadline)
    _check_features(audit, settings)
    check_method(audit)
    return {"denied": sorted(set(audit.denied)), "unchecked": audit.unchecked}
