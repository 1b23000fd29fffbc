# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Implement the OCF 1.1 API for evernat's Pacemaker resource agents: parameters, meta-data, exit codes and deadlines.

This module avoids slow imports (typing, logging, re, dataclasses), because every monitor action is a new process.
"""

from __future__ import annotations

import os
import signal
import sys

from _evernat_core import parsers
from evernat import __version__
from evernat.util.deadline import Deadline
from evernat.util.log import MAX_REASON_CHARS, Log, one_line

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
MARGIN_FRACTION = 0.1  # the share of an action's timeout that is reserved for exiting cleanly
MAX_MARGIN_SECONDS = 3.0  # seconds; the upper limit of that margin
CONTENT_TYPES = {"int": "integer", "bool": "boolean"}  # OCF parameter types by Python type; the default is string
MAX_TIMEOUT_SECONDS = 86400.0  # seconds; timeouts are capped at a day because system calls reject very large ones


class Failure(Exception):
    """An unsuccessful action, with its OCF exit code and the exit reason that Pacemaker shows."""

    def __init__(self, reason: str, code: int = OCF_ERR_GENERIC) -> None:
        super().__init__(reason)
        self.reason = reason
        self.code = code


class Terminated(BaseException):
    """Raised on SIGTERM, which Pacemaker sends on timeout. A BaseException, so error handlers do not swallow it."""


class Parameter:
    """An OCF parameter. `parse` converts its text to a value or raises ValueError.

    reloadable: reload-agent applies a change without a stop. By default, optional parameters are reloadable.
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
        self.kind = CONTENT_TYPES.get(owner.__annotations__[name].partition(" ")[0], self.kind)

    def value(self, environ: Mapping[str, str]) -> Any:
        """Return the configured value or the default. Raises Failure(OCF_ERR_CONFIGURED)."""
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
    """Declare a field of Settings. The return type is Any, so the field can be annotated with its value's type."""
    return Parameter(*arguments, **options)


class Action:
    """An OCF action, with its handler and the timeout and interval in seconds that the meta-data advertises."""

    def __init__(self, name: str, timeout: int, handler: Callable[[Call], int], interval: int | None = None) -> None:
        self.name = name
        self.timeout = timeout
        self.handler = handler
        self.interval = interval


class Settings:
    """An agent's parsed parameters. Each agent declares its parameters and their types in a subclass."""

    def __init__(self, values: Mapping[str, Any]) -> None:
        for name, value in values.items():
            setattr(self, name, value)

    @classmethod
    def parameters(cls) -> list[Parameter]:
        fields = (field for each in cls.__mro__ for field in vars(each).values())
        return [field for field in fields if isinstance(field, Parameter)]


class Call:
    """One invocation of an action, with its environment, settings, deadline and logger."""

    def __init__(self, action: str, environ: Mapping[str, str], settings: Any, deadline: Deadline, log: Log) -> None:
        self.action = action
        self.environ = environ
        self.settings = settings  # an instance of the agent's Settings subclass
        self.deadline = deadline
        self.log = log

    @property
    def is_probe(self) -> bool:
        interval = self.environ.get("OCF_RESKEY_CRM_meta_interval", "0")  # Pacemaker 3.0 omits it for a probe
        return self.action == "monitor" and interval == "0"

    @property
    def check_level(self) -> int:
        return parsers.number(self.environ.get("OCF_CHECK_LEVEL", "")) or 0


def exit_reason(reason: str) -> None:
    """Write the one-line exit reason to stderr. Pacemaker shows it with the failed action."""
    line = one_line(reason)
    if len(line) > MAX_REASON_CHARS:
        line = line[: MAX_REASON_CHARS - 3] + "..."
    sys.stderr.write(f"ocf-exit-reason:{line}\n")
    sys.stderr.flush()


def degraded(reasons: Iterable[str]) -> int:
    """Report the reasons and return OCF_DEGRADED, which Pacemaker shows but does not act on. Return 0 if none."""
    text = "; ".join(reason for reason in map(one_line, reasons) if reason)
    if not text:
        return OCF_SUCCESS
    exit_reason(text)
    return OCF_DEGRADED


class Agent:
    """An OCF resource agent, which dispatches an action to its handler and turns the outcome into an exit code."""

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
        """Run the action named by the only argument and return an OCF exit code."""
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
        except Exception as error:  # even a bug must produce a one-line exit reason
            code, reason = OCF_ERR_GENERIC, f"{action.name} failed: {type(error).__name__}: {error}"
        _ignore_sigterm()
        if code != OCF_NOT_RUNNING:
            exit_reason(reason)
            log("error", action=action.name, rc=code, reason=reason)
        return code

    def settings_of(self, environ: Mapping[str, str]) -> Any:
        """Parse the parameters into the agent's Settings subclass. Raises Failure."""
        return self.settings_type({parameter.name: parameter.value(environ) for parameter in self.parameters})

    def _read_settings(self, action: str, environ: Mapping[str, str], log: Log) -> Settings:
        """Parse the parameters. A stop falls back to defaults: an invalid value must not keep a resource running."""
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
        """Return the agent's meta-data XML, which is valid under the OCF 1.1 schema.

        The schema and DTD in resource-agents are OCF 1.0 and lack the attribute reloadable and the action reload-agent.
        They are not declared inline either, because Pacemaker treats an internal DTD subset as an error.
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
    """Escape text for an XML element or a quoted attribute."""
    for char, entity in (("&", "&amp;"), ("<", "&lt;"), (">", "&gt;"), ('"', "&quot;")):
        text = text.replace(char, entity)
    return text


def action_seconds(environ: Mapping[str, str], advertised: float) -> float:
    """Return an action's time budget in seconds: Pacemaker's timeout (given in ms) minus a margin to exit cleanly."""
    milliseconds = parsers.number(environ.get("OCF_RESKEY_CRM_meta_timeout", ""))
    timeout = min(milliseconds / 1000, MAX_TIMEOUT_SECONDS) if milliseconds else float(advertised)
    return timeout - min(MAX_MARGIN_SECONDS, timeout * MARGIN_FRACTION)


def _terminate(signum: int, frame: object) -> None:
    raise Terminated


def _ignore_sigterm() -> None:
    """Ignore SIGTERM so that it cannot replace the exit code. Python would reset a handler function on exit."""
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
