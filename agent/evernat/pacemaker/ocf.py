# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The OCF layer (resource agent API 1.1): parameters, meta-data, exit codes and reasons, one deadline for each action.

Kept free of heavy imports (typing, logging, re, dataclasses): each monitor is a fresh process and pays for them.
"""

from __future__ import annotations

import os
import signal
import sys

from evernat import __version__
from evernat.util import parsers
from evernat.util.deadline import Deadline
from evernat.util.log import REASON_MAX, Log, one_line

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Mapping, Sequence
    from typing import Any


OCF_SUCCESS = 0
OCF_ERR_GENERIC = 1
OCF_ERR_ARGS = 2
OCF_ERR_UNIMPLEMENTED = 3
OCF_ERR_CONFIGURED = 6
OCF_NOT_RUNNING = 7
OCF_DEGRADED = 190
MARGIN_SHARE = 0.1
MARGIN_MAX = 3.0
KINDS = {"int": "integer", "bool": "boolean"}  # of parameters, by the types of their values; all others are texts
TIMEOUT_MAX = 86400.0  # a longer one is taken for a day: the system's own waits do not take any number of seconds


class Failure(Exception):
    """An action's end other than success: its exit code, and the reason that Pacemaker shows."""

    def __init__(self, reason: str, code: int = OCF_ERR_GENERIC) -> None:
        super().__init__(reason)
        self.reason = reason
        self.code = code


class Terminated(BaseException):
    """SIGTERM came: Pacemaker's patience is over. Not an Exception, so that no handler of errors keeps it."""


class Parameter:
    """A parameter of an agent. `parse` turns its text into a value, or raises ValueError with what is wrong.

    reloadable: a change takes effect by reload-agent, without a stop; by default what is not required.
    """

    def __init__(
        self,
        description: str,
        parse: Callable[[str], Any],
        default: str = "",
        required: bool = False,
        unique: bool = False,
        reloadable: bool | None = None,
    ) -> None:
        self.name, self.kind = "", "string"
        self.description = description
        self.parse = parse
        self.default = default
        self.required = required
        self.unique = unique
        self.reloadable = not required if reloadable is None else reloadable

    def __set_name__(self, owner: type, name: str) -> None:
        self.name = name
        self.kind = KINDS.get(owner.__annotations__[name].partition(" ")[0], self.kind)

    def value(self, environ: Mapping[str, str]) -> Any:
        """The value given, or the default. Raises Failure(OCF_ERR_CONFIGURED)."""
        text = environ.get(f"OCF_RESKEY_{self.name}", "").strip() or self.default
        if not text:
            if self.required:
                raise Failure(f"parameter {self.name} is missing", OCF_ERR_CONFIGURED)
            return None
        try:
            return self.parse(text)
        except ValueError as error:
            raise Failure(f"parameter {self.name}: {text!r} is {error}", OCF_ERR_CONFIGURED) from None


def parameter(*arguments: Any, **options: Any) -> Any:
    """A Parameter, for a field of Settings: to who reads a setting, the field is of its value's type."""
    return Parameter(*arguments, **options)


class Action:
    """An action as it is advertised: times in seconds."""

    def __init__(self, name: str, timeout: int, handler: Callable[[Call], int], interval: int | None = None) -> None:
        self.name = name
        self.timeout = timeout
        self.handler = handler
        self.interval = interval


class Settings:
    """An agent's parameters as values. Each agent has a subclass that describes them, with their types."""

    def __init__(self, values: Mapping[str, Any]) -> None:
        for name, value in values.items():
            setattr(self, name, value)

    @classmethod
    def parameters(cls) -> list[Parameter]:
        fields = (field for each in cls.__mro__ for field in vars(each).values())
        return [field for field in fields if isinstance(field, Parameter)]


class Call:
    """One run of an action: what it was given, and what it may take."""

    def __init__(self, action: str, environ: Mapping[str, str], settings: Any, deadline: Deadline, log: Log) -> None:
        self.action = action
        self.environ = environ
        self.settings = settings  # of the agent's own class
        self.deadline = deadline
        self.log = log

    @property
    def is_probe(self) -> bool:
        interval = self.environ.get("OCF_RESKEY_CRM_meta_interval", "0")  # Pacemaker 3.0 gives a probe none
        return self.action == "monitor" and interval == "0"

    @property
    def check_level(self) -> int:
        return parsers.number(self.environ.get("OCF_CHECK_LEVEL", "")) or 0


def exit_reason(reason: str) -> None:
    """Tell Pacemaker why: one line on stderr, which it shows with the failed action."""
    line = one_line(reason)
    if len(line) > REASON_MAX:
        line = line[: REASON_MAX - 3] + "..."
    sys.stderr.write(f"ocf-exit-reason:{line}\n")
    sys.stderr.flush()


def degraded(reasons: Iterable[str]) -> int:
    """190 with the reasons, if there are any: Pacemaker shows them, and does nothing about them. Else 0."""
    text = "; ".join(reason for reason in map(one_line, reasons) if reason)
    if not text:
        return OCF_SUCCESS
    exit_reason(text)
    return OCF_DEGRADED


class Agent:
    """An agent: its description, its settings and actions, and the way from an action's name to an exit code."""

    def __init__(
        self,
        name: str,
        shortdesc: str,
        longdesc: str,
        settings: type[Settings],
        actions: Sequence[Action],
    ) -> None:
        self.name = name
        self.shortdesc = shortdesc
        self.longdesc = longdesc
        self.parameters = settings.parameters()
        self.settings_type = settings
        self.actions = {action.name: action for action in actions}

    def main(self, argv: Sequence[str], environ: Mapping[str, str] | None = None) -> int:
        """Run the action that is named by the only argument. Returns an OCF exit code."""
        environ = os.environ if environ is None else environ
        name = argv[0] if len(argv) == 1 else ""
        if name == "meta-data":
            print(self.meta_data())
            return OCF_SUCCESS
        if name in ("usage", "help"):
            print(self.usage())
            return OCF_SUCCESS
        if name not in self.actions:
            sys.stderr.write(self.usage() + "\n")
            return OCF_ERR_UNIMPLEMENTED if name else OCF_ERR_ARGS
        signal.signal(signal.SIGTERM, _terminate)
        log = Log(f"{self.name}({environ.get('OCF_RESOURCE_INSTANCE', self.name)})", environ)
        return self._run(self.actions[name], environ, log)

    def usage(self) -> str:
        return f"usage: {self.name} {{{'|'.join([*self.actions, 'meta-data'])}}}"

    def _run(self, action: Action, environ: Mapping[str, str], log: Log) -> int:
        deadline = Deadline(action_seconds(environ, action.timeout))
        try:
            call = Call(action.name, environ, self._read_settings(action.name, environ, log), deadline, log)
            code = action.handler(call)
            _ignore_sigterm()
            return code
        except Failure as failure:
            code, reason = failure.code, failure.reason
        except Terminated:
            code, reason = OCF_ERR_GENERIC, f"{action.name} was ended by SIGTERM after {deadline.spent():.1f} s"
        except Exception as error:  # a fault of ours must still end in a reason, on one line
            code, reason = OCF_ERR_GENERIC, f"{action.name} failed: {type(error).__name__}: {error}"
        _ignore_sigterm()
        if code != OCF_NOT_RUNNING:
            exit_reason(reason)
            log("error", action=action.name, rc=code, reason=reason)
        return code

    def settings_of(self, environ: Mapping[str, str]) -> Any:
        """The parameters' values, in the agent's own class. Raises Failure."""
        return self.settings_type({parameter.name: parameter.value(environ) for parameter in self.parameters})

    def _read_settings(self, action: str, environ: Mapping[str, str], log: Log) -> Settings:
        """All parameters' values. A stop takes what it can get: a bad value must not keep a resource running."""
        values = {}
        for parameter in self.parameters:
            try:
                values[parameter.name] = parameter.value(environ)
            except Failure as failure:
                if action != "stop":
                    raise
                log("warning", action=action, reason=failure.reason)
                values[parameter.name] = parameter.parse(parameter.default) if parameter.default else None
        return self.settings_type(values)

    def meta_data(self) -> str:
        """The agent's description in XML, valid by OCF 1.1's schema.

        resource-agents' own schema and DTD are of OCF 1.0, and do not know the attribute reloadable and the action
        reload-agent. They are not declared here either: Pacemaker takes a DTD's inner declarations for an error.
        """
        parameters = "\n".join(_parameter_xml(parameter) for parameter in self.parameters)
        actions = "\n".join(
            f'<action name="{action.name}" timeout="{action.timeout}s"'
            + ("" if action.interval is None else f' interval="{action.interval}s" depth="0"')
            + " />"
            for action in self.actions.values()
        )
        return f"""<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="{escape(self.name)}" version="{__version__}">
<version>1.1</version>
<longdesc lang="en">
{escape(self.longdesc)}
</longdesc>
<shortdesc lang="en">{escape(self.shortdesc)}</shortdesc>
<parameters>
{parameters}
</parameters>
<actions>
{actions}
<action name="meta-data" timeout="5s" />
</actions>
</resource-agent>"""


def _parameter_xml(parameter: Parameter) -> str:
    default = f' default="{escape(parameter.default)}"' if parameter.default else ""
    flags = f'unique="{int(parameter.unique)}" required="{int(parameter.required)}"'
    flags += ' reloadable="1"' if parameter.reloadable else ""
    return f"""<parameter name="{parameter.name}" {flags}>
<longdesc lang="en">
{escape(parameter.description)}
</longdesc>
<shortdesc lang="en">{escape(parameter.description.partition(". ")[0])}</shortdesc>
<content type="{parameter.kind}"{default} />
</parameter>"""


def escape(text: str) -> str:
    """Text for XML, in an element or in a quoted attribute."""
    for char, entity in (("&", "&amp;"), ("<", "&lt;"), (">", "&gt;"), ('"', "&quot;")):
        text = text.replace(char, entity)
    return text


def action_seconds(environ: Mapping[str, str], advertised: float) -> float:
    """The seconds an action may take: Pacemaker's timeout for it (milliseconds) less a margin to end in order."""
    milliseconds = parsers.number(environ.get("OCF_RESKEY_CRM_meta_timeout", ""))
    timeout = min(milliseconds / 1000, TIMEOUT_MAX) if milliseconds else float(advertised)
    return timeout - min(MARGIN_MAX, timeout * MARGIN_SHARE)


def _terminate(signum: int, frame: object) -> None:
    raise Terminated


def _ignore_sigterm() -> None:
    """The result is known: a signal now must not take its place. (At its end Python puts the default back.)"""
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
