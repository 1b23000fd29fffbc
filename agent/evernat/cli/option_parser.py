# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse the options of a subcommand."""

from __future__ import annotations

from _evernat_core.parsers import number, words

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence


def parse_into(options: object, arguments: Sequence[str], attributes: Mapping[str, str], positional: str = "") -> bool:
    """Set the attributes of `options` from the arguments. Return False if one is unknown or lacks its value.

    attributes: the attribute for each option. The type of its default makes the option a flag, a text or a number.
        An invalid number becomes 0.
    positional: the attribute for the one argument without a name, if the subcommand has one.
    """
    left = words(arguments)
    while left:
        word = left.pop(0)
        attribute = attributes.get(word, "")
        default = getattr(options, attribute, None)
        if isinstance(default, bool):
            setattr(options, attribute, True)
        elif attribute and left:
            value = left.pop(0)
            setattr(options, attribute, value if isinstance(default, str) else number(value) or 0)
        elif positional and not word.startswith("-") and not getattr(options, positional):
            setattr(options, positional, word)
        else:
            return False
    return True
