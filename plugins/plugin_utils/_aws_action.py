# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Actions that call AWS themselves, in the process that Ansible forks for their task. PRIVATE to the collection."""

from __future__ import annotations

import contextlib
import json
import os
import subprocess
import sys
import urllib.request
from collections.abc import Callable, Mapping
from typing import Any, NoReturn, TypeVar

from ansible.plugins.action import ActionBase
from ansible_collections.amazon.aws.plugins.module_utils.exceptions import AnsibleBotocoreError
from ansible_collections.amazon.aws.plugins.module_utils.modules import aws_argument_spec
from ansible_collections.amazon.aws.plugins.plugin_utils.base import AWSPluginBase
from ansible_collections.evernat.aws.plugins.module_utils._aws.client import Api, Failure, services
from ansible_collections.evernat.aws.plugins.module_utils._aws.discovery import NoPair
from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Refused
from ansible_collections.evernat.aws.plugins.plugin_utils import _credentials

Answer = TypeVar("Answer")
MOST_SECONDS = 24 * 3600.0  # each call has a deadline of its own
QUERY_SECONDS = 60.0
ANYWHERE = "us-east-1"  # for who has named no region: the credentials are judged all the same
NO_BOTO3 = f"Ansible's Python has no boto3. Install it there: {sys.executable} -m pip install boto3"
PROXIES = "import json, urllib.request; print(json.dumps(urllib.request.getproxies()))"
PROXIES_SECONDS = 10.0


class Clients(AWSPluginBase):
    """Makes boto3's clients as the plugins of amazon.aws do. options: those that its modules have in common."""

    ansible_name = "evernat.aws.nat_pair"

    def __init__(self, options: Mapping[str, Any]) -> None:
        self._options = options

    def get_options(self) -> dict[str, Any]:
        return dict(self._options)

    def client(self, service: str, retry_decorator: Any = None, **more: Any) -> Any:
        place = {} if service != "sts" or self.region else {"region": ANYWHERE}
        return super().client(service, retry_decorator, **place, **more)

    def _do_fail(self, message: str) -> NoReturn:
        raise Refused(message)


class AwsAction(ActionBase):
    """What these actions have in common."""

    _requires_connection = True
    _apis: Mapping[str, Api] = {}

    def options(self, own: Mapping[str, Any]) -> dict[str, Any]:
        """The task's own options. It may also have those that all modules of amazon.aws take.

        own: as a module's argument spec. The task's environment stays set, because this process is the task's own.
        """
        environment: dict[str, Any] = {}
        self._compute_environment_string(environment)
        os.environ.update({str(name): str(value) for name, value in environment.items()})
        given = self.validate_argument_spec({**aws_argument_spec(), **own})[1]
        self._access = {name: value for name, value in given.items() if name not in own}
        return {name: given[name] for name in own}

    def connect(self, region: str = "") -> Mapping[str, Api]:
        """AWS's services, by their names. Raises Refused. region: of the pair; the task's own stands without it."""
        if not self._apis:
            self._apis = connect({**self._access, **({"region": region} if region else {})})
        return self._apis

    def request(
        self, region: str, question: Callable[[Mapping[str, Any]], Answer], seconds: float = QUERY_SECONDS
    ) -> Answer:
        """What a question to AWS comes to. Raises NoPair or Refused. seconds: that it may take."""
        try:
            return question({name: api.with_deadline(seconds) for name, api in self.connect(region).items()})
        except NoPair:
            raise
        except (Failure, Refused, EOFError) as error:  # boto3 has nobody to ask for a code
            raise Refused(self.plainly(error)) from error

    def plainly(self, error: Exception) -> str:
        """What went wrong in a call. If AWS answers nothing at all, that is said instead."""
        return (_credentials.problem(self._apis) if self._apis else "") or str(error)


def connect(options: Mapping[str, Any]) -> dict[str, Api]:
    """AWS's services, by their names. Raises Refused. options: those that the modules of amazon.aws have in common."""
    _leave_terminal()
    _keep_from_system_proxies()
    clients = Clients(options)
    try:
        clients.require_aws_sdk()
    except AnsibleBotocoreError as error:
        raise Refused(NO_BOTO3) from error
    return services(clients, MOST_SECONDS)


def _leave_terminal() -> None:
    """There boto3 would ask for a code, and wait for ever. ansible-core does the same from 2.19 on."""
    with contextlib.suppress(OSError):  # it has none
        os.setsid()
    sys.stdin = open(os.devnull, encoding="utf-8")  # noqa: SIM115


def _keep_from_system_proxies() -> None:
    """macOS ends a forked process that asks the system for its proxies. Python doesn't if the environment has any."""
    if sys.platform == "darwin" and not urllib.request.getproxies_environment():
        asked = [sys.executable, "-c", PROXIES]
        told = subprocess.run(asked, capture_output=True, text=True, timeout=PROXIES_SECONDS, check=False).stdout
        found = {f"{kind}_proxy": url for kind, url in json.loads(told or "{}").items()}
        os.environ.update(found or {"no_proxy": "*"})
