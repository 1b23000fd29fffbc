# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The registry of injector names and option types."""

from __future__ import annotations

import typing
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager, ExitStack, contextmanager
from dataclasses import dataclass
from inspect import Parameter, signature
from typing import Any, Literal, Union

from tests.faults.scene import Scene


@dataclass(frozen=True)
class Injector:
    """A fault. `begin(scene, instance, **options)` is its context manager; `on_host` is set if it takes an instance.

    `options` has the type of each option, and `required` lists those without a default.
    """

    begin: Callable[..., AbstractContextManager[None]]
    on_host: bool
    options: Mapping[str, Any]
    required: frozenset[str]

    @contextmanager
    def on(self, scene: Scene, at: str | None, options: Mapping[str, Any]) -> Iterator[None]:
        """Inject the fault during the block. A node fault applies to each node that `at` selects."""
        with ExitStack() as stack:
            if at is None:
                stack.enter_context(self.begin(scene, **options))
            else:
                for instance in scene.hosts(at):
                    stack.enter_context(self.begin(scene, instance, **options))
            yield


REGISTRY: dict[str, Injector] = {}


def injector(function: Callable[..., Iterator[None]]) -> None:
    """Register a generator under its name. Its keyword-only arguments are the step's options."""
    parameters = signature(function).parameters
    options = {name: one for name, one in parameters.items() if one.kind is Parameter.KEYWORD_ONLY}
    hints = typing.get_type_hints(function)
    REGISTRY[function.__name__] = Injector(
        contextmanager(function),
        on_host="instance" in parameters,
        options={name: hints[name] for name in options},
        required=frozenset(name for name, one in options.items() if one.default is Parameter.empty),
    )


def fits(value: Any, hint: Any) -> bool:
    """Return whether a value from the catalogue matches an option's type."""
    origin, arguments = typing.get_origin(hint), typing.get_args(hint)
    if origin is Literal:
        return value in arguments
    if origin is Union or isinstance(hint, type(int | None)):
        return any(fits(value, argument) for argument in arguments)
    if origin is list:
        return isinstance(value, list) and all(fits(item, arguments[0]) for item in value)
    if origin is dict:
        return isinstance(value, dict) and all(fits(item, arguments[1]) for item in value.values())
    if hint is float:
        return isinstance(value, (int, float)) and not isinstance(value, bool)
    return hint is Any or (isinstance(value, hint) and (hint is bool or not isinstance(value, bool)))
