# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""An in-process fake of AnsibleModule with canned command output."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any
from unittest import mock

import pytest
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible_collections.evernat.aws.plugins.module_utils._aws import client

from tests.support.virtual_time import VirtualClock


class Module:
    """A fake AnsibleModule.

    said: the exit code, stdout and stderr of commands, by their first words. Other commands succeed silently.
    """

    def __init__(self, said: Mapping[str, tuple[int, str, str]], check_mode: bool = False) -> None:
        self._said, self.check_mode, self._diff = said, check_mode, True
        self.commands: list[str] = []
        self.warnings: list[str] = []

    def run(self, module: Any, **given: Any) -> dict[str, Any]:
        """Run a module with these options, and return its result."""

        def make(argument_spec: Any, supports_check_mode: bool = False, no_log: bool = False, **rules: Any) -> Module:
            assert supports_check_mode or not self.check_mode
            read = ArgumentSpecValidator(argument_spec, **rules).validate(given)
            if read.error_messages:
                self.fail_json(msg=read.error_messages[0])
            self.params, self.no_log = read.validated_parameters, no_log
            return self

        own = mock.patch.multiple(module, create=True, AnsibleModule=make, AnsibleAWSModule=make)
        shared = mock.patch.multiple(client, AnsibleAWSModule=make, MonotonicClock=VirtualClock)
        with own, shared, pytest.raises(SystemExit) as ended:
            module.main()
        return dict(ended.value.args[0])

    def run_command(self, command: Any, check_rc: bool = False, data: str = "") -> tuple[int, str, str]:
        words = command if isinstance(command, str) else " ".join(command)
        self.commands.append(words)
        said = next((said for start, said in self._said.items() if words.startswith(start)), (0, "", ""))
        if check_rc and said[0]:
            self.fail_json(msg=said[2])
        return said

    def warn(self, warning: str) -> None:
        self.warnings.append(warning)

    def exit_json(self, **result: Any) -> None:
        raise SystemExit(result)

    def fail_json(self, **result: Any) -> None:
        raise SystemExit({"failed": True, **result})


class AwsModule(Module):
    """A fake AnsibleAWSModule that returns `boto` as the client of every service."""

    def __init__(self, boto: Any, check_mode: bool = False) -> None:
        super().__init__({}, check_mode)
        self.client = lambda service, config: boto
