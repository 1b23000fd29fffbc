# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Convert role variables to the types in the role's argument_specs.yml. No I/O. PRIVATE to the collection.

This is needed because `-e name=value` yields strings, an INI inventory guesses types, and YAML
reads an unquoted `no` as a boolean.
"""

from __future__ import annotations

import datetime
import difflib
import re
from collections.abc import Callable, Iterable, Mapping
from typing import Any

import yaml
from ansible.module_utils.parsing.convert_bool import boolean
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.webhook import PASTED_CHARACTERS
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import Problem, malformed

OptionSpec = Mapping[str, Any]

# The separators between list items in a string. No valid item of the roles' lists contains these characters.
LIST_SEPARATORS = re.compile(r"[\s,;]+")
# An INI inventory includes a trailing comment in the value.
TRAILING_COMMENT = re.compile(r"\s+#\s.*$")

EMPTY_VALUES: Mapping[str, Any] = {"str": "", "int": 0, "bool": False, "list": [], "dict": {}}


class InvalidValue(Exception):
    """A value that cannot be converted. Each message continues a sentence that starts with the variable's name.

    valid_part: the value without its invalid parts, so that validation can continue. None if nothing is usable.
    """

    def __init__(self, *messages: str, valid_part: Any = None) -> None:
        super().__init__(*messages)
        self.valid_part = valid_part


def convert_all(given: Mapping[str, Any], options: Mapping[str, OptionSpec]) -> tuple[dict[str, Any], list[Problem]]:
    """Return the converted values of the `given` options, and the problems of the invalid ones."""
    values: dict[str, Any] = {}
    problems: list[Problem] = []
    for name in [name for name in options if name in given]:
        try:
            values[name] = convert(given[name], options[name])
            if name.endswith("_tags"):  # a tag may have an empty value, which YAML reads as null
                values[name] = {key: "" if each is None else each for key, each in values[name].items()}
        except InvalidValue as error:
            # The detailed message would leak the secret to the log.
            messages = [" must be a single string, in quotes."] if options[name].get("no_log") else error.args
            problems += [malformed(name, f"{name}{text}") for text in dict.fromkeys(messages)]
    return values, problems


def fallback_value(value: Any, option: OptionSpec) -> Any:
    """Return the usable part of a value, or else the option's default, or else the empty value of its type."""
    try:
        return convert(value, option)
    except InvalidValue as error:
        kind = option.get("type", "str")
        return error.valid_part if error.valid_part is not None else option.get("default", EMPTY_VALUES[kind])


def convert(value: Any, option: OptionSpec) -> Any:
    """Convert a value to the option's type. An empty value becomes the default, and secrets are left unchanged."""
    kind = option.get("type", "str")
    if isinstance(value, str) and option.get("no_log"):
        return value
    if isinstance(value, str) and "\n" not in value.strip() and kind != "dict":
        value = TRAILING_COMMENT.sub("", value)
    may_be_empty = kind == "str" and "choices" not in option
    if value is None or (isinstance(value, str) and not value.strip() and not may_be_empty):
        if "default" not in option:
            raise InvalidValue(" has no value: give one, or leave the variable out.")
        return option["default"]
    return _CONVERTERS[kind](_plain(value), option)


def _plain(value: Any) -> Any:
    """Convert a value that has no plain YAML type, such as a vault-encrypted one, to a string."""
    known = (bool, int, float, str, list, tuple, Mapping, datetime.date)
    return value if isinstance(value, known) else str(value)


def _text(value: Any, option: OptionSpec) -> str:
    if isinstance(value, bool) and "choices" not in option:
        raise InvalidValue(
            f" is {value}, because YAML reads yes, no, on and off as true or false. Put the text in quotes."
        )
    if isinstance(value, float):
        raise InvalidValue(f" is the number {value}, and YAML may have removed zeros from it. Put it in quotes.")
    if isinstance(value, (list, tuple)) and len(value) == 1:
        return _text(_plain(value[0]), option)
    if isinstance(value, (list, tuple, Mapping)):
        raise InvalidValue(
            f" is a {'dictionary' if isinstance(value, Mapping) else 'list'}, and must be a single string."
        )
    text = str(value)
    if not text.isprintable() and any("\ud800" <= letter <= "\udfff" for letter in text):
        raise InvalidValue(" has characters that are not valid UTF-8: save the file in that encoding.")
    if "\n" not in text.strip():  # leave multi-line documents unchanged
        text = text.strip().strip(PASTED_CHARACTERS).strip()
    return _choice(text, option) if "choices" in option else text


def _choice(text: str, option: OptionSpec) -> str:
    """Return the matching choice, ignoring case, spaces and punctuation. A false value selects `none`."""

    def bare(word: str) -> str:
        return re.sub(r"[\W_]", "", word).lower()

    choices = option["choices"]
    by_bare = {bare(choice): choice for choice in (*choices, *option.get("retired_choices", ()))}
    found = by_bare.get(bare(text)) or (by_bare.get("none") if _parse_boolean(text) is False else None)
    if found is None:
        *others, last = choices
        raise InvalidValue(f" is {text}: it must be {', '.join(others)} or {last}.")
    return found


def _number(value: Any, option: OptionSpec) -> int:
    if isinstance(value, float) and value.is_integer():
        return int(value)
    for base in (0, 10):  # 0x45, and 007
        try:
            return int(str(value), base)
        except ValueError:
            pass
    if _parse_boolean(value) is False:  # cluster_check_interval: no
        return 0
    raise InvalidValue(f" is {_describe(value)}: it must be a whole number, without a unit.")


def _boolean(value: Any, option: OptionSpec) -> bool:
    found = _parse_boolean(value)
    if found is None:
        raise InvalidValue(f" is {_describe(value)}: it must be true or false.")
    return found


def _parse_boolean(value: Any) -> bool | None:
    try:
        return bool(boolean(value))
    except TypeError:
        return None


def _list(value: Any, option: OptionSpec) -> list[Any]:
    element = {"type": option.get("elements", "str")}
    element.update({key: option[key] for key in ("options", "choices") if key in option})
    if isinstance(value, str):
        value = (
            _flow(value)
            if value.lstrip()[:1] in ("[", "{")
            else [word.strip("'\"") for word in LIST_SEPARATORS.split(value)]
        )
    if isinstance(value, Mapping) and element["type"] != "dict":
        raise InvalidValue(" is a dictionary, and must be a list.")
    if isinstance(value, Mapping) and value and all(isinstance(each, Mapping) for each in value.values()):
        value = [{"name": key, **each} for key, each in value.items()]  # {a: {...}, b: {...}}
    values: list[Any] = []
    messages: list[str] = []
    for each in value if isinstance(value, (list, tuple)) else [value]:
        if each is not None and str(each).strip():
            try:
                values.append(convert(each, element))
            except InvalidValue as error:
                messages += error.args
                values += [] if error.valid_part is None else [error.valid_part]
    if messages:
        raise InvalidValue(*messages, valid_part=values or None)
    return values


def _dictionary(value: Any, option: OptionSpec) -> dict[str, Any]:
    suboptions = option.get("options", {})
    if isinstance(value, str):
        value = _flow(value) if value.lstrip().startswith("{") else _pairs(value, suboptions)
    if not suboptions:
        value = _tags(value)
    if not isinstance(value, Mapping):
        raise InvalidValue(f" is {_describe(value)}: it must be a dictionary, as in {{key: value}}.")
    if not suboptions:
        return {str(key): each for key, each in value.items()}
    given = dict(_suboption(str(key), each, suboptions) for key, each in value.items())
    known = ", ".join(suboptions)
    messages = [f" has an unknown key {key}. The known ones are {known}." for key in given if key not in suboptions]
    corrected = {
        (key if key in suboptions else _nearest(key, suboptions)): each
        for key, each in given.items()
        if each is not None
    }
    values, problems = convert_all(corrected, suboptions)
    needed = [key for key, part in suboptions.items() if part.get("required")]
    missing = [key for key in needed if corrected.get(key) in (None, "")]
    if missing and not messages:
        entry = ", ".join(f"{key}: {each}" for key, each in given.items())
        messages = [f" has an entry without {' and '.join(missing)}: {{{entry}}}."]
    messages += [f".{problem.text}" for problem in problems]
    if messages:
        raise InvalidValue(*messages, valid_part=values if {*needed} <= values.keys() else None)
    return values


def _nearest(key: str, suboptions: Iterable[str]) -> str:
    return next(iter(difflib.get_close_matches(key, suboptions, n=1, cutoff=0.75)), key)


def _tags(value: Any) -> Any:
    """Convert AWS's tag format, {Key: Name, Value: main}, to a mapping, and merge a list of mappings into one."""
    entries = [_tags(each) for each in value] if isinstance(value, (list, tuple)) else [value]
    if not all(isinstance(each, Mapping) for each in entries):
        return value
    if isinstance(value, Mapping):
        keys = {str(key).lower(): key for key in value}
        return {value[keys["key"]]: value[keys["value"]]} if keys.keys() == {"key", "value"} else value
    return {key: each for entry in entries for key, each in entry.items()}


def _suboption(key: str, value: Any, suboptions: Mapping[str, OptionSpec]) -> tuple[str, Any]:
    """Normalize a suboption's key. Also split `key:value`, which YAML reads as one key without a space."""
    first, colon, rest = key.partition(":")
    if value is None and colon and first.strip() in suboptions:
        return first.strip(), rest
    normalized = key.strip().lower().replace("-", "_")
    return (normalized if normalized in suboptions else key), value


def _pairs(text: str, suboptions: Mapping[str, OptionSpec]) -> dict[str, str]:
    """Parse `a=1,b=2`. A bare value sets the only required key, such as `name` in provision_hosts."""
    needed = [key for key, part in suboptions.items() if part.get("required")]
    if "=" not in text and len(needed) == 1:
        return {needed[0]: text}
    pairs = [pair.partition("=") for pair in text.split(",") if pair.strip()]
    if not all(equals for key, equals, value in pairs):
        raise InvalidValue(f" is {text}: it must be a dictionary, as in {{key: value}}.")
    return {key.strip(): value.strip() for key, equals, value in pairs}


def _flow(text: str) -> Any:
    """Parse a list or dictionary from a string in JSON or YAML flow style."""
    if text.lstrip().startswith("{") and "[" not in text:
        text = re.sub(r"([{,]\s*[\w.-]+):(?=\S)", r"\1: ", text)  # on a command line, a space would end the value
    try:
        return yaml.safe_load(text)
    except yaml.YAMLError:
        raise InvalidValue(f" is {text}: its brackets and quotes do not make a list or dictionary.") from None


def _describe(value: Any) -> str:
    if isinstance(value, (list, tuple)):
        return "a list"
    return "a dictionary" if isinstance(value, Mapping) else str(value)


_CONVERTERS: dict[str, Callable[[Any, OptionSpec], Any]] = {
    "str": _text,
    "int": _number,
    "bool": _boolean,
    "list": _list,
    "dict": _dictionary,
}
