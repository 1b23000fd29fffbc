# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Record how the action plugins behave when an account differs from a baseline. The cases are in what-if-*.yml.

The emulator answers reads and receives no writes, so a case takes milliseconds and can describe any state. Its keys:

run      one of RUNS, optionally with --check. Default: site, in check mode if the account has no cluster
with     variables of the provision role, without their prefix
options  task options
differs  resources by ID, each with its changes or `gone`. An ID contains the resource name: i-nat-a, eni-nat-a-host.
         `like: ID` among the changes adds a copy of that resource. * is a wildcard
until    the API call after which these differences no longer apply
answers  API calls, each with changes to its baseline response or with an error. A list has one entry per call, and the
         last entry repeats. `CALL by FILTER` and `CALL by DryRun` match only the calls with that filter or flag

A change is a path and its value: `Attachment.DeviceIndex: 0`. Null removes the value, a path that ends with + appends,
and tags are a mapping. The output of a case contains only its differences from the baseline run.
"""

from __future__ import annotations

import copy
import fnmatch
import functools
import json
import random
import re
from collections import Counter
from collections.abc import Mapping
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._aws import client
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import instances_in, name_of, tag_list, tags_of
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.api import ApiError
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import reader

from lab.aws import Aws
from tests.support.snapshots.calls import ACTIONS, CHOSEN, READS, Account, in_one_line, remembered
from tests.support.snapshots.pairs import OF_SITE, REVISION
from tests.support.virtual_time import VirtualClock

Raw = Mapping[str, Any]
RUNS: dict[str, tuple[str, Raw]] = {
    "site": ("nat_pair", OF_SITE),
    "routes": ("nat_pair", {"routes": "only"}),
    "replacement": ("nat_replacement", {}),
    "verify": ("nat_pair_verify", {}),
    "teardown": ("nat_pair_removal", {"name": "nat"}),
}
# The lists in AWS responses, each with the ID key of its resources.
IDS = {
    "Addresses": "AllocationId",
    "AutoScalingGroups": "AutoScalingGroupName",
    "KeyPairs": "KeyPairId",
    "SecurityGroups": "GroupId",
    **{f"{kind}s": f"{kind}Id" for kind in ("Image", "Instance", "InternetGateway", "LaunchTemplate", "Snapshot")},
    **{f"{kind}s": f"{kind}Id" for kind in ("NetworkInterface", "RouteTable", "Subnet", "Vpc")},
}
SHORT = 100  # characters shown of a missing line
LONG = 300  # a line with more characters is shown in full only once


class WhatIf(Account):
    """An account that, once frozen, replays cached responses with each case's changes."""

    def __init__(self, aws: Aws, patch: pytest.MonkeyPatch) -> None:
        super().__init__(aws, patch)
        self._patch = patch
        self._is_frozen = False
        self._answers: dict[str, str] = {}  # the emulator's JSON responses, by request
        self._usual: dict[str, list[str]] = {}  # the baseline transcript of each run
        self._case: Raw = {}
        self._differs: dict[str, Any] = {}
        self._times: Counter[str] = Counter()  # how often each of a case's responses was used
        self._ids: dict[str, str] = {}  # by resource name

    def freeze(self) -> None:
        self._numbers.clear()
        self._counts.clear()
        for kind, key in IDS.items():
            for each in self._all(kind):
                name = name_of(each) or each.get("KeyName")
                if name and CHOSEN.fullmatch(each[key]):
                    self._numbers[each[key]] = f"{each[key].partition('-')[0]}-{name.replace(' ', '-')}"
        self._ids = {name: chosen for chosen, name in self._numbers.items()}
        self._patch.setattr(reader, "read", remembered(reader.read))
        self._is_frozen = True

    def _all(self, kind: str) -> list[Raw]:
        if kind == "AutoScalingGroups":
            return []
        own = {"Images": {"Owners": ["self"]}, "Snapshots": {"OwnerIds": ["self"]}}.get(kind, {})
        answer = getattr(self.ec2, "describe" + re.sub("[A-Z]", lambda found: f"_{found[0].lower()}", kind))(**own)
        return instances_in(answer) if kind == "Instances" else answer[kind]

    def told(self, cases: Raw) -> str:
        """Return each case's heading and its differences from the baseline."""
        lines, known = [], set()
        for heading, case in cases.items():
            lines += ["", f"== {heading}"]
            for line in self.differences(case):
                lines.append(
                    f"{re.split('[{=]', line)[0].rstrip()} as above" if len(line) > LONG and line in known else line
                )
                known.add(line)
        return "\n".join([*lines[1:], ""])

    def differences(self, case: Raw) -> list[str]:
        assert case.keys() <= {"run", "with", "options", "differs", "until", "answers"}, case
        run = case.get("run", "site" if "i-nat-a" in self._ids else "site --check")
        if run not in self._usual:
            self._usual[run] = self._play(run, {})
        usual, lines = self._usual[run], self._play(run, case)
        there = {*map(_subject, lines)}
        missing = [] if "  failed: true" in lines else [each for each in map(_subject, usual) if each not in there]
        return [
            *(line for line in lines if line not in usual),
            *(f"  not {each}" for each in dict.fromkeys(missing) if each),
        ]

    def _with_ids(self, case: Raw) -> Raw:
        """Return the case with resource IDs instead of names."""
        differs = case.get("differs", {}).items()
        each = {name: changes for some, changes in differs for name in fnmatch.filter(self._ids, some) or [some]}
        text = json.dumps({**case, "differs": each})
        return json.loads(re.sub(r"[\w-]+", lambda word: self._ids.get(word[0], word[0]), text))

    def _play(self, run: str, case: Raw) -> list[str]:
        self._case = self._with_ids(case)
        self._differs, self._lines, self._times = self._case["differs"], [], Counter()
        clock = self._start_clock()
        began = clock.now()
        run, _blank, check = run.partition(" ")
        (action, options), usual = RUNS[run], self.variables
        self.variables = {**usual, **{f"provision_{key}": value for key, value in self._case.get("with", {}).items()}}
        options = {**options, **self._case.get("options", {})}
        revisions = options.pop("revisions", dict.fromkeys(("nat-a", "nat-b", "nat-c"), REVISION))
        hosts = {name: {"evernat_revision": {"revision": revision}} for name, revision in revisions.items()}
        try:
            self.run(action, bool(check), hosts, **options)
        finally:
            self.variables = usual
        return [*self._lines, *([f"  waits: {clock.now() - began:.0f} s"] if clock.now() > began else [])]

    def _start_clock(self) -> VirtualClock:
        clock = VirtualClock()
        self._patch.setattr(f"{ACTIONS}.nat_pair.time", clock)
        for api in self._apis.values():
            api._clock, api._deadline, api._rng = clock, 24 * 3600.0, random.Random(0)
        return clock

    # --- AWS responses

    def _answer(self, api: client.Api, operation: str, timeout: float, parameters: Raw) -> Any:
        question, ask = _question(operation, parameters), super()._answer
        if not self._is_frozen:
            answer = ask(api, operation, timeout, parameters)
            if not operation.startswith(READS):
                self._answers[operation] = self._answers[question] = json.dumps(answer, default=str)
            return answer
        changes = self._of_case(operation, parameters)
        if isinstance(changes, str):
            error = ApiError(*changes.split(": ", 1))
            if error.lost:
                self._written(operation, parameters, is_usual=False)
            raise error
        if parameters.get("DryRun"):
            raise ApiError("DryRunOperation")
        if not operation.startswith(READS):
            self._written(operation, parameters, is_usual=changes is None)
            return _changed(
                json.loads(self._answers.get(question) or self._answers.get(operation, "{}")), changes or {}
            )
        if question not in self._answers:
            self._answers[question] = json.dumps(ask(api, operation, timeout, parameters), default=str)
        answer = _differing(json.loads(self._answers[question]), self._differs)
        return _changed(_in_asked_states(answer, parameters), changes or {})

    def _of_case(self, operation: str, parameters: Raw) -> str | Raw | None:
        by = ["DryRun"] if parameters.get("DryRun") else [each["Name"] for each in parameters.get("Filters", ())]
        names = [*(f"{operation} by {each}" for each in by), *([] if parameters.get("DryRun") else [operation])]
        answers = self._case.get("answers", {})
        name = next((each for each in names if each in answers), "")
        if not isinstance(answers.get(name), list):
            return answers.get(name)
        self._times[name] += 1
        return answers[name][: self._times[name]][-1]

    def _written(self, operation: str, parameters: Raw, is_usual: bool) -> None:
        if operation == self._case.get("until"):
            self._differs = {}
        if operation == "terminate_instances" and is_usual:
            self._differs.update({each: {"State.Name": "terminated"} for each in parameters["InstanceIds"]})

    # --- The transcript, whose lines are self-contained

    def _note(self, operation: str, parameters: Raw, outcome: str) -> None:
        if self._is_frozen:
            told = f"    {operation}{outcome}: {_in_one_line(json.dumps(self._plain(parameters)))}"
            if told not in (self._lines if operation.startswith(READS) else self._lines[-1:]):
                self._lines.append(told)

    def _tell(self, key: str, value: Any) -> None:
        if not self._is_frozen or key == "steps":
            return
        plain = json.loads(self._numbered(json.dumps(value)))
        if key == "hosts":
            for host in plain:
                told = {**host.pop("variables"), **host}
                self._lines += [f"  {host['name']}: {name}={json.dumps(each)}" for name, each in told.items()]
        elif key in ("msg", "warnings", "goes", "troubles"):
            self._lines += [f"  {key}: {each}" for each in (plain.splitlines() if key == "msg" else plain)]
        elif plain:
            self._lines.append(f"  {key}: {json.dumps(plain)}")


@functools.cache
def _in_one_line(told: str) -> str:
    return in_one_line(json.loads(told))


def _subject(line: str) -> str:
    """Return the key under which a line is reported as missing: one for each node, and "" for reads."""
    told = line.strip()
    if told.startswith(READS) or "DryRun" in told:
        return ""
    return f"host {told[:5]}" if told.startswith("nat-") else re.sub(r" \d+/\d+", "", told)[:SHORT]


def _question(operation: str, parameters: Raw) -> str:
    """Return a request's cache key. A write is identified by the name of the resource that it creates."""
    if operation.startswith(READS):
        return f"{operation} {json.dumps(parameters, sort_keys=True)}"
    return f"{operation} {name_of(next(iter(parameters.get('TagSpecifications', ())), {}))}"


def _differing(told: Any, differs: Raw, kind: str = "") -> Any:
    """Apply `differs` to the resources in a response, or in its part named `kind`."""
    if not differs or not isinstance(told, (dict, list)):
        return told
    if isinstance(told, dict):
        return {key: _differing(value, differs, key) for key, value in told.items()}
    inside = {name: changes for name, changes in differs.items() if "like" not in changes}
    if kind not in IDS:
        return [_differing(each, differs if kind == "Reservations" else inside) for each in told]
    return [version for each in told for version in _versions(_differing(each, inside), IDS[kind], differs)]


def _versions(thing: dict[str, Any], key: str, differs: Raw) -> list[Raw]:
    """Return a resource with its changes, and any modified copies that the case adds."""
    own = [changes for pattern, changes in differs.items() if fnmatch.fnmatchcase(thing.get(key, ""), pattern)]
    further = [
        _changed({**copy.deepcopy(thing), key: name}, changes)
        for name, changes in differs.items()
        if "like" in changes and changes["like"] == thing.get(key)
    ]
    return further if "gone" in own else [functools.reduce(_changed, own, thing), *further]


def _changed(thing: dict[str, Any], changes: Raw) -> dict[str, Any]:
    for path, value in copy.deepcopy(changes).items():
        *steps, last = [int(step) if step.isdigit() else step for step in path.removesuffix("+").split(".")]
        part = functools.reduce(_inside, steps, thing)
        if last == "Tags":
            tags = {key: each for key, each in {**tags_of(part), **value}.items() if each is not None}
            part["TagSet" if "TagSet" in part else "Tags"] = tag_list(tags)
        elif path.endswith("+"):
            part[last] = [*part.get(last, ()), value]
        elif value is not None:
            part[last] = value
        elif isinstance(part, list) or last in part:
            del part[last]
    return thing


def _inside(part: Any, step: str | int) -> Any:
    """Return a nested value, or an empty one, because some responses omit parts of a resource."""
    if isinstance(part, list):
        return part[step] if step < len(part) else {}
    return part.setdefault(step, {})


def _in_asked_states(answer: dict[str, Any], parameters: Raw) -> dict[str, Any]:
    """Filter the instances by state again, because the emulator has filtered them before the case's changes."""
    states = next(
        (each["Values"] for each in parameters.get("Filters", ()) if each["Name"] == "instance-state-name"), []
    )
    if "Reservations" not in answer:
        return answer
    found = [each for each in instances_in(answer) if not states or each["State"]["Name"] in states]
    return {"Reservations": [{"Instances": found}] if found else []}
