# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A problem in the user's variables. No I/O. PRIVATE to the collection."""

from __future__ import annotations

import enum
from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

from ansible_collections.evernat.aws.plugins.plugin_utils._messages import shorten


class Kind(enum.Enum):
    """What is wrong with a variable."""

    MISSPELLED = "its name has a typo"
    UNRENDERABLE = "its template fails"
    MALFORMED = "it is missing, or its value has the wrong type or format"
    CONTRADICTORY = "it contradicts another variable"
    UNUSABLE = "its meaning is clear, but deploying it would not work, or not be safe"


class Problem(NamedTuple):
    """An error message, and the variables that it is about."""

    kind: Kind
    variables: tuple[str, ...]  # the one to correct, and then the others on which the problem depends
    text: str

    @property
    def subject(self) -> str:
        return self.variables[0]


def malformed(variable: str, text: str) -> Problem:
    return Problem(Kind.MALFORMED, (variable,), text)


def contradictory(variables: Sequence[str], text: str) -> Problem:
    return Problem(Kind.CONTRADICTORY, (*variables,), text)


def unusable(variable: str, text: str, depends_on: Sequence[str] = ()) -> Problem:
    return Problem(Kind.UNUSABLE, (variable, *depends_on), text)


def missing(variable: str) -> Problem:
    return malformed(variable, f"{variable} is missing.")


def labelled(variable: str, reasons: Iterable[str]) -> list[Problem]:
    """Return a problem for each result of a format check. An empty result means that the value is valid."""
    return [malformed(variable, f"{variable}: {reason}") for reason in reasons if reason]


def invalid_variables(problems: Iterable[Problem]) -> set[str]:
    """Return the variables whose value cannot be relied on. The value of a misspelled variable can."""
    return {problem.subject for problem in problems if problem.kind is not Kind.MISSPELLED}


def additional(known: Iterable[Problem], more: Iterable[Problem]) -> list[Problem]:
    """Return the problems in `more` that do not merely result from a known one."""
    invalid = invalid_variables(known)
    return [problem for problem in dict.fromkeys(more) if invalid.isdisjoint(problem.variables)]


def texts(problems: Iterable[Problem]) -> list[str]:
    return list(dict.fromkeys(problem.text for problem in problems))


def failure(messages: Iterable[str]) -> dict[str, Any]:
    """Return a failed task result with one line per message. Its size is limited, whatever the settings' size."""
    return {"failed": True, "msg": "\n".join(shorten(messages))}
