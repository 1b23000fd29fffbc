# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the action plugins against an emulated account and record their AWS calls, messages and results as text.

The text must not depend on the machine's speed. Concurrent calls run sequentially, the actions' clock advances only
when they sleep, their socket timeouts do not apply, and Auto Scaling catches up before each call.
"""

from __future__ import annotations

import copy
import functools
import importlib
import itertools
import json
import math
import re
import time
from collections import Counter
from collections.abc import Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from types import SimpleNamespace
from typing import Any

import pytest
import yaml
from ansible.template import Templar
from ansible_collections.evernat.aws.plugins.module_utils._aws import client, executor
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.api import ApiError, MonotonicClock
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.plan import replacement
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules import regions
from botocore.config import Config

from lab.aws import Aws, access
from tests.support.plugins.role_variables import LOADER, bare_task, inside
from tests.support.snapshots.flows import as_yaml
from tests.support.virtual_time import VirtualClock

ACTIONS = "ansible_collections.evernat.aws.plugins.action"
CONTROLLER = "192.0.2.50"  # the control node's public address
PAUSE = 0.02  # seconds; replaces each wait for AWS
MOST_PAUSES = 250  # per action, whose own deadlines would let a test poll the emulator for minutes
# One garbage collection in the emulator takes 0.4 s of CPU time. On a busy machine, that exceeds the actions' 7 s.
TIMEOUTS = Config(connect_timeout=600, read_timeout=600)
READS = ("describe_", "get_", "list_")
# Random values from AWS. They are numbered in order of appearance.
CHOSEN = re.compile(
    r"\b(?!ami-0d1)([a-z]+(?:-[a-z]+)?)-[0-9a-f]{8,17}\b|\b(?:[0-9a-f]{2}:){5}[0-9a-f]{2}\b|\b\d{8}-?T?\d{6}Z?\b"
)


class Account:
    """An emulated account on which action plugins run with one cluster's variables. `text` is the transcript."""

    def __init__(self, aws: Aws, patch: pytest.MonkeyPatch) -> None:
        self.aws = aws
        aws.settings.unseen_for = math.inf
        aws.settings.idle_seconds = None  # a call that meets the close of an idle connection would appear twice
        self._clock = VirtualClock()
        self.variables: dict[str, Any] = {}
        self._endpoint = "http://{}:{}".format(*aws.listen("127.0.0.1", 0))
        self.ec2, self.iam, self.scaling = (
            access.client(name, self._endpoint, aws.settings.region, config=TIMEOUTS)
            for name in ("ec2", "iam", "autoscaling")
        )
        self._lines: list[str] = []
        self._known: set[str] = set()  # reads and results that are already in the transcript
        self._patience: set[str] = set()  # the steps' retry rules, which only a slow AWS would trigger
        self._numbers: dict[str, str] = {}
        self._counts: Counter[str] = Counter()
        self._pauses = 0
        self._watch(patch)
        self._apis = client.services(self, 24 * 3600.0)

    def client(self, service: str, config: Any = None, **more: Any) -> Any:
        """Return a boto3 client for the collection's `services`."""
        config = config.merge(TIMEOUTS) if config else TIMEOUTS
        return access.client(service, self._endpoint, self.aws.settings.region, config=config, is_observer=False)

    def _watch(self, patch: pytest.MonkeyPatch) -> None:
        self._once, take = client.Api.request_once, executor._run_step

        def noted(api: client.Api, operation: str, timeout: float, **parameters: Any) -> Any:
            try:
                answer = self._answer(api, operation, timeout, parameters)
            except ApiError as error:
                self._note(operation, parameters, f" -> {error.code}")
                raise
            self._note(operation, parameters, "")
            return answer

        def taken(step: executor.Step, api: client.Api) -> Any:
            self._patience.add(_patience(step))
            return take(step, api)

        patch.setattr(client.Api, "request_once", noted)
        patch.setattr(executor, "_run_step", taken)
        patch.setattr(MonotonicClock, "now", lambda clock: self._clock.now())
        patch.setattr(MonotonicClock, "sleep", lambda clock, seconds: self._pause(seconds))
        for module in (client, executor, replacement):
            patch.setattr(module, "ThreadPoolExecutor", lambda workers: ThreadPoolExecutor(1))
        patch.setattr(f"{ACTIONS}.nat_pair.time", MonotonicClock())
        patch.setattr(f"{ACTIONS}.nat_pair.controller_public_ip", lambda url: "" if "silent" in url else CONTROLLER)
        patch.setattr(regions, "validate", functools.cache(regions.validate))  # deterministic and slow
        # With sequential IDs, sorting by ID gives the order of creation.
        numbers = itertools.count(0xA0000)
        patch.setattr("moto.ec2.utils.random_resource_id", lambda size=8: f"{next(numbers):0{size}x}")
        patch.delenv("SSH_AUTH_SOCK", raising=False)

    def _pause(self, seconds: float) -> None:
        self._pauses += 1
        assert self._pauses < MOST_PAUSES, f"an action waits in vain, after: {self._lines[-3:]}"
        self._clock.sleep(seconds)
        time.sleep(min(seconds, PAUSE))

    def _answer(self, api: client.Api, operation: str, timeout: float, parameters: Mapping[str, Any]) -> Any:
        self.aws.settle_groups()
        return self._once(api, operation, timeout, **parameters)

    def begin(self) -> None:
        """Reset the account and the transcript."""
        self.aws.reset()
        for each in (self.variables, self._lines, self._known, self._patience, self._numbers, self._counts):
            each.clear()

    def text(self) -> str:
        return "\n".join([*self._lines[1:], "", "== the steps' errors and waits", *sorted(self._patience - {""}), ""])

    @contextmanager
    def untold(self) -> Iterator[None]:
        """Omit the block's calls from the transcript, because another transcript covers them."""
        before = len(self._lines)
        yield
        del self._lines[before:]

    def heading(self, text: str) -> None:
        self._lines += ["", f"== {text}"]

    def run(self, name: str, is_check: bool = False, hostvars: Any = None, /, **options: Any) -> dict[str, Any]:
        """Run an action plugin with the given task options, and return its result."""
        self._lines.append(f"{name}{' in check mode' * is_check}")
        self._pauses = 0
        task = bare_task()
        task.action, task.args, task.check_mode, task.async_val = name, options, is_check, 0
        play = {"ansible_play_hosts": ["localhost"], "hostvars": hostvars or {}}
        variables = inside("provision", {**play, **self.variables})
        connection = SimpleNamespace(_shell=SimpleNamespace(tmpdir="none", env_prefix=lambda: ""))
        kind = importlib.import_module(f"{ACTIONS}.{name}").ActionModule
        action = kind(task, connection, None, LOADER, Templar(LOADER, variables=variables), None)
        action._apis = self._apis
        action._display = SimpleNamespace(
            display=lambda text, **_stream: self._lines.append(self._numbered(f"  says {text}"))
        )
        result: dict[str, Any] = action.run(task_vars=variables)
        for key, value in sorted(result.items()):
            self._tell(key, value)
        return result

    def _tell(self, key: str, value: Any) -> None:
        """Record one key of a result. Skip the steps, which are already recorded."""
        if key != "steps" and (value or key == "changed"):
            plain = json.loads(self._numbered(json.dumps(value)))
            if key == "hosts":
                self._lines += [line for host in plain for line in self._news(host)]
            else:
                self._lines += (
                    [f"  {key}: {plain}"] if key in ("changed", "failed", "msg") else as_yaml({key: plain}, "  ")
                )

    def _news(self, host: dict[str, Any]) -> list[str]:
        """Return the lines for a node's variables that are not in the transcript yet."""
        told = {**host.pop("variables"), **host}
        new = {key: value for key, value in told.items() if self._is_new(f"{host['name']} {key} {value}")}
        return as_yaml({f"host {host['name']}": new}, "  ") if new else []

    def _note(self, operation: str, parameters: Mapping[str, Any], outcome: str) -> None:
        """Record a call. Identical reads and retries appear only once."""
        plain = self._plain(parameters)
        call = {f"{operation}{outcome}": plain}
        is_read = operation.startswith(READS)
        told = f"    {operation}{outcome}: {in_one_line(plain)}" if is_read else "\n".join(as_yaml(call, "    "))
        if self._is_new(told) or not (is_read or told == self._lines[-1]):
            self._lines.append(told)

    def _plain(self, parameters: Mapping[str, Any]) -> Any:
        told = {name: "(random)" if name == "ClientToken" else value for name, value in parameters.items()}
        return json.loads(self._numbered(json.dumps(told, default=bytes.decode)), object_hook=_readable)

    def _is_new(self, text: str) -> bool:
        is_new = text not in self._known
        self._known.add(text)
        return is_new

    def _numbered(self, text: str) -> str:
        def number(found: re.Match[str]) -> str:
            if found[0] not in self._numbers:
                kind = found[1] or ("mac" if ":" in found[0] else "time")
                self._counts[kind] += 1
                self._numbers[found[0]] = f"{kind}-{self._counts[kind]}"
            return self._numbers[found[0]]

        return CHOSEN.sub(number, text)


def remembered(read: Any) -> Any:
    """Cache the reading of the variables, which takes longer than everything else."""
    known: dict[str, Any] = {}

    def cached(context: Any, variables: Mapping[str, Any], roles: Any, **options: Any) -> Any:
        key = json.dumps([{name: value for name, value in variables.items() if name != "hostvars"}, roles])
        if key not in known:
            known[key] = read(context, variables, roles, **options)
        return copy.deepcopy(known[key])

    return cached


def _patience(step: executor.Step) -> str:
    """Describe what a step tolerates and waits for. Return "" for a plain call."""
    told = [f"{name} {', '.join(getattr(step, name))}" for name in ("tolerates", "awaits") if getattr(step, name)]
    if step.unless:
        filters = sorted(each["Name"] for each in step.unless.parameters.get("Filters", ()))
        told.append(f"unless {step.unless.operation} by {', '.join(filters) or 'name'} shows it")
    if step.until:
        told.append("until it is right" + ", or it fails" * bool(step.waits_for))
    is_plain = not told and step.seconds == step._field_defaults["seconds"]
    return "" if is_plain else f"{step.operation}: {'; '.join([*told, f'{step.seconds:g} s'])}"


def in_one_line(parameters: Any) -> str:
    return yaml.safe_dump(parameters, default_flow_style=True, width=float("inf")).strip()


def _readable(given: dict[str, Any]) -> Any:
    """Abbreviate tags and filters, and decode JSON policies."""
    if given.keys() == {"Key", "Value"}:
        return f"{given['Key']}={given['Value']}"
    if given.keys() == {"Name", "Values"}:
        return f"{given['Name']}={'|'.join(sorted(given['Values']))}"
    return {name: json.loads(value) if str(value)[:2] == '{"' else value for name, value in given.items()}
