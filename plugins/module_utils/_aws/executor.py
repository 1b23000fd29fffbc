# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Plans of plain calls to AWS, and who carries them out. This module util is PRIVATE to the collection.

A plan is a generator without I/O: it yields one call after the other, and gets the answer of each. It may also yield a
list of calls, which are made side by side. In check mode the answers are empty, and the plan goes on without the ids
that are not there yet.
"""

from __future__ import annotations

import re
import uuid
from collections.abc import Callable, Generator, Iterable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from fnmatch import fnmatchcase
from typing import Any, NamedTuple, Optional, Union

from ansible_collections.evernat.aws.plugins.module_utils._aws.client import Api, describe_parameters
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.api import DENIED, ApiError

Answer = Mapping[str, Any]
INTERVAL = 2.0
UNAUTHORIZED = (DENIED, "AccessDenied", "AccessDeniedException")
ANY = "*"
# What AWS says of something that another call has made a moment ago. IAM takes longest to tell EC2 of a profile.
UNSEEN = re.compile(r"\.NotFound|\.Unknown\b|does not exist|NoSuchEntity|instance profile", re.IGNORECASE)
# With one token, a call can be repeated after a lost answer.
TAKES_TOKEN = ("create_network_interface", "run_instances")


class Step(NamedTuple):
    """One call. Those with the same text belong together, and without one it only looks."""

    text: str  # as in "to make an image of nat-a"
    service: str
    operation: str
    parameters: Mapping[str, Any]
    # Errors by their codes, or "code: message". * stands for anything.
    tolerates: Sequence[str] = ()  # which are an answer: {"code": its name, "refused": what AWS says}
    awaits: Sequence[str] = ()  # which go by themselves
    until: Optional[Callable[[Answer], bool]] = None  # asked again until the answer is right
    waits_for: str = ""  # as in "EC2 to finish the image of nat-a". Without it, the last answer counts in the end
    seconds: float = 60.0  # that all of this may take
    unless: Any = None  # a Step: before a call is repeated, this tells whether it is done already

    @property
    def permission(self) -> str:
        return f"{self.service}:{''.join(word.capitalize() for word in self.operation.split('_'))}"


Plan = Generator[Union[Step, Sequence[Step]], Any, Any]


class Refused(Exception):
    """The plan ends here. The message is for the user."""


class Unfinished(Refused):
    """What there is works without the rest. The message is a warning."""


class Denied(Refused):
    """The caller lacks a right."""

    def __init__(self, message: str, right: str) -> None:
        super().__init__(message)
        self.permission = right


def query(
    operation: str, filters: Mapping[str, Any], parameters: Optional[Mapping[str, Any]] = None, **more: Any
) -> Step:
    """A question to EC2. parameters: beside the filters. more: of the step."""
    return Step("", "ec2", operation, {**describe_parameters(operation, filters), **(parameters or {})}, **more)


def concurrently(plans: Iterable[Plan]) -> Plan:
    """Returns what each of these plans returns. Their next calls are made side by side, again and again."""
    under_way: dict[int, tuple[Plan, Any]] = {place: (plan, None) for place, plan in enumerate(plans)}
    returned: dict[int, Any] = {}
    while under_way:
        asked: dict[int, Union[Step, Sequence[Step]]] = {}
        for place, (plan, answer) in under_way.items():
            try:
                asked[place] = plan.send(answer)
            except StopIteration as end:
                returned[place] = end.value
        calls = [step for steps in asked.values() for step in as_steps(steps)]
        answers = iter((yield calls) if calls else [])
        under_way = {
            place: (
                under_way[place][0],
                next(answers) if isinstance(steps, Step) else [next(answers) for _step in steps],
            )
            for place, steps in asked.items()
        }
    return [returned[place] for place in sorted(returned)]


def labeled(text: str, plan: Plan) -> Plan:
    """The same plan, told as one step."""
    answer: Any = None
    while True:
        try:
            asked = plan.send(answer)
        except StopIteration as end:
            return end.value
        answers = yield [step._replace(text=text) for step in as_steps(asked)]
        answer = answers[0] if isinstance(asked, Step) else answers


def as_steps(asked: Union[Step, Sequence[Step]]) -> Sequence[Step]:
    """What a plan has yielded, as a list."""
    return [asked] if isinstance(asked, Step) else asked


def preview(plan: Plan) -> list[str]:
    """What a plan would do."""
    return walk(plan, lambda steps: [{} for _step in steps])[0]


def execute(
    plan: Plan, apis: Mapping[str, Api], say: Callable[[str], None] = lambda text: None
) -> tuple[list[str], Any]:
    """Returns the texts of the steps that were taken, and what the plan returns.

    say: is told each text before its first call. Raises Refused, or an ApiError that names no step.
    """

    def take(steps: Sequence[Step]) -> list[Answer]:
        for service in {step.service for step in steps}:
            apis[service].connect()
        with ThreadPoolExecutor(max(1, len(steps))) as pool:
            return [*pool.map(lambda step: _run_step(step, apis[step.service]), steps)]

    return walk(plan, take, say)


def walk(
    plan: Plan, take: Callable[[Sequence[Step]], Sequence[Answer]], say: Callable[[str], None] = lambda text: None
) -> tuple[list[str], Any]:
    """Go through a plan. take: returns the answers of steps."""
    told: list[str] = []
    answer: Any = None
    while True:
        try:
            asked = plan.send(answer)
        except StopIteration as end:
            return told, end.value
        steps = as_steps(asked)
        for text in (step.text for step in steps):
            if text and text not in told:
                told.append(text)
                say(text)
        answers = take(steps)
        answer = answers[0] if isinstance(asked, Step) else answers


def _run_step(step: Step, api: Api) -> Answer:
    """Make a call until its answer is right. What was made a moment ago may not be known everywhere yet."""
    api, is_repeated = api.with_deadline(step.seconds), False
    while True:
        try:
            answer = _ask(step, api, is_repeated)
            if not step.until or step.until(answer):
                return answer
        except ApiError as error:
            is_denied = _is_denied(error)
            if ANY in step.tolerates or (_is_among(step.tolerates, error) and not is_denied):
                return {"refused": error.message or error.code, "code": error.code}
            aim = f". That was to {step.text}" if step.text else ""
            told = f"{step.permission} failed: {str(error).rstrip('.')}{aim}"
            if is_denied:
                raise Denied(told, _missing_right(step, error)) from error
            is_passing = _is_among(step.awaits, error) or UNSEEN.search(str(error))
            if not is_passing or not api.pause(INTERVAL):
                raise Refused(told) from error
        else:
            if not api.pause(INTERVAL):
                if step.waits_for:
                    raise Refused(f"The time is over. This was still waiting for {step.waits_for}")
                return answer
        is_repeated = True


def _ask(step: Step, api: Api, is_repeated: bool) -> Answer:
    """is_repeated: an earlier call may have been heard, or somebody else may have done the same."""
    token = {"ClientToken": uuid.uuid4().hex} if step.operation in TAKES_TOKEN else {}

    def call(left: float) -> Answer:
        nonlocal is_repeated
        if is_repeated and step.unless:
            seen: Answer = api.request_once(step.unless.operation, left, **step.unless.parameters)
            if step.unless.until(seen):
                return seen
        is_repeated = True
        return api.request_once(step.operation, left, **step.parameters, **token) or {}

    return api.retrying(call)


def _is_among(patterns: Sequence[str], error: ApiError) -> bool:
    return any(fnmatchcase(text, pattern) for text in (error.code, str(error)) for pattern in patterns)


def _is_denied(error: ApiError) -> bool:
    """Auto Scaling tells of a launch template that the caller may not use by an error of another name."""
    return error.code in UNAUTHORIZED or "not authorized" in error.message.lower()


def _missing_right(step: Step, error: ApiError) -> str:
    """The one that AWS names may be another one than the call's: iam:PassRole."""
    named = re.search(r"perform:? ([a-z0-9-]+:[A-Za-z]+)", error.message)
    return named[1] if named else step.permission
