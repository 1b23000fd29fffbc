# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a role's variables mean, whatever type they came with. PRIVATE to the collection.

`-e name=value` gives texts, an INI inventory guesses, and YAML takes an unquoted `no` for a yes or no. What a variable
is to be stands in its role's argument_specs.yml, and these pure functions read its value as that.
"""

from __future__ import annotations

import datetime
import difflib
import re
from collections.abc import Callable, Iterable, Mapping
from typing import Any

import yaml
from ansible.module_utils.parsing.convert_bool import boolean

Option = Mapping[str, Any]

# Between these a single text holds several values. No list that the roles take has values with one of them inside.
SEPARATORS = re.compile(r"[\s,;]+")
# An INI inventory takes what stands behind a value for a part of it.
COMMENT = re.compile(r"\s+#\s.*$")
# What a text from a web page or a word processor has around it, beside blanks.
AROUND = "\u200b\u200c\u200d\u2060\ufeff\u201c\u201d\u201e\u2018\u2019\u201a"

NOTHING: Mapping[str, Any] = {"str": "", "int": 0, "bool": False, "list": [], "dict": {}}


class InvalidValue(Exception):
    """A value that cannot be what its variable is to be. Each of its texts goes on from the variable's name.

    remains: the value without what is wrong, so that the rest can be judged. None if nothing can be read.
    """

    def __init__(self, *texts: str, remains: Any = None) -> None:
        super().__init__(*texts)
        self.remains = remains


def convert_all(given: Mapping[str, Any], options: Mapping[str, Option]) -> tuple[dict[str, Any], list[str]]:
    """The `given` values of `options`, each as it is meant, and a sentence for each that has no meaning."""
    values: dict[str, Any] = {}
    problems: list[str] = []
    for name in [name for name in options if name in given]:
        try:
            values[name] = convert(given[name], options[name])
        except InvalidValue as misread:
            # A message would show a secret to whoever reads the log.
            texts = [" must be one text, in quotes."] if options[name].get("no_log") else misread.args
            problems += [f"{name}{text}" for text in dict.fromkeys(texts)]
    return values, problems


def fallback_value(value: Any, option: Option) -> Any:
    """What can be judged of a value that was misread, or else the option's default, or nothing of its type."""
    try:
        return convert(value, option)
    except InvalidValue as misread:
        kind = option.get("type", "str")
        return misread.remains if misread.remains is not None else option.get("default", NOTHING[kind])


def convert(value: Any, option: Option) -> Any:
    """`value` as the option's type. One that is empty is the option's default. The roles take secrets as they are."""
    kind = option.get("type", "str")
    if isinstance(value, str) and option.get("no_log"):
        return value
    if isinstance(value, str) and "\n" not in value.strip() and kind != "dict":
        value = COMMENT.sub("", value)
    may_be_empty = kind == "str" and "choices" not in option
    if value is None or (isinstance(value, str) and not value.strip() and not may_be_empty):
        if "default" not in option:
            raise InvalidValue(" has no value: give one, or leave the variable out.")
        return option["default"]
    return _READERS[kind](_plain(value), option)


def _plain(value: Any) -> Any:
    """A text for what is none of YAML's types, such as an encrypted value."""
    known = (bool, int, float, str, list, tuple, Mapping, datetime.date)
    return value if isinstance(value, known) else str(value)


def _text(value: Any, option: Option) -> str:
    if isinstance(value, bool) and "choices" not in option:
        raise InvalidValue(
            f" is {value}, because YAML reads yes, no, on and off as true or false. Put the text in quotes."
        )
    if isinstance(value, float):
        raise InvalidValue(f" is the number {value}, and YAML may have removed zeros from it. Put it in quotes.")
    if isinstance(value, (list, tuple)) and len(value) == 1:
        return _text(_plain(value[0]), option)
    if isinstance(value, (list, tuple, Mapping)):
        raise InvalidValue(f" is a {'dictionary' if isinstance(value, Mapping) else 'list'}, and must be one text.")
    text = str(value)
    if not text.isprintable() and any("\ud800" <= letter <= "\udfff" for letter in text):
        raise InvalidValue(" has letters that are not in UTF-8: save the file in that encoding.")
    if "\n" not in text.strip():  # more than one line is a document, to be left as it is
        text = text.strip().strip(AROUND).strip()
    return _choice(text, option["choices"]) if "choices" in option else text


def _choice(text: str, choices: Iterable[str]) -> str:
    """The choice that is written like the text, but for capitals, blanks and dashes. A no is the choice `none`."""

    def bare(word: str) -> str:
        return re.sub(r"[\W_]", "", word).lower()

    by_bare = {bare(choice): choice for choice in choices}
    found = by_bare.get(bare(text)) or (by_bare.get("none") if _yes_or_no(text) is False else None)
    if found is None:
        *others, last = choices
        raise InvalidValue(f" is {text}: it must be {', '.join(others)} or {last}.")
    return found


def _number(value: Any, option: Option) -> int:
    if isinstance(value, float) and value.is_integer():
        return int(value)
    for base in (0, 10):  # 0x45, and 007
        try:
            return int(str(value), base)
        except ValueError:
            pass
    if _yes_or_no(value) is False:  # cluster_check_interval: no
        return 0
    raise InvalidValue(f" is {_shown(value)}: it must be a whole number, without a unit.")


def _truth(value: Any, option: Option) -> bool:
    found = _yes_or_no(value)
    if found is None:
        raise InvalidValue(f" is {_shown(value)}: it must be true or false.")
    return found


def _yes_or_no(value: Any) -> bool | None:
    try:
        return bool(boolean(value))
    except TypeError:
        return None


def _list(value: Any, option: Option) -> list[Any]:
    element = {"type": option.get("elements", "str")}
    element.update({key: option[key] for key in ("options", "choices") if key in option})
    if isinstance(value, str):
        value = (
            _flow(value)
            if value.lstrip()[:1] in ("[", "{")
            else [word.strip("'\"") for word in SEPARATORS.split(value)]
        )
    if isinstance(value, Mapping) and element["type"] != "dict":
        raise InvalidValue(" is a dictionary, and must be a list.")
    if isinstance(value, Mapping) and value and all(isinstance(each, Mapping) for each in value.values()):
        value = [{"name": key, **each} for key, each in value.items()]  # {a: {...}, b: {...}}
    values: list[Any] = []
    texts: list[str] = []
    for each in value if isinstance(value, (list, tuple)) else [value]:
        if each not in (None, ""):
            try:
                values.append(convert(each, element))
            except InvalidValue as misread:
                texts += misread.args
                values += [] if misread.remains is None else [misread.remains]
    if texts:
        raise InvalidValue(*texts, remains=values or None)
    return values


def _dictionary(value: Any, option: Option) -> dict[str, Any]:
    parts = option.get("options", {})
    if isinstance(value, str):
        value = _flow(value) if value.lstrip().startswith("{") else _pairs(value, parts)
    if not parts:
        value = _tags(value)
    if not isinstance(value, Mapping):
        raise InvalidValue(f" is {_shown(value)}: it must be a dictionary, as in {{key: value}}.")
    if not parts:
        return {str(key): each for key, each in value.items()}
    given = dict(_part(str(key), each, parts) for key, each in value.items())
    known = ", ".join(parts)
    texts = [f" has an unknown key {key}. The known ones are {known}." for key in given if key not in parts]
    meant = {(key if key in parts else _nearest(key, parts)): each for key, each in given.items() if each is not None}
    values, problems = convert_all(meant, parts)
    needed = [key for key, part in parts.items() if part.get("required")]
    missing = [key for key in needed if meant.get(key) in (None, "")]
    if missing and not texts:
        entry = ", ".join(f"{key}: {each}" for key, each in given.items())
        texts = [f" has an entry without {' and '.join(missing)}: {{{entry}}}."]
    texts += [f".{problem}" for problem in problems]
    if texts:
        raise InvalidValue(*texts, remains=values if {*needed} <= values.keys() else None)
    return values


def _nearest(key: str, parts: Iterable[str]) -> str:
    return next(iter(difflib.get_close_matches(key, parts, n=1, cutoff=0.75)), key)


def _tags(value: Any) -> Any:
    """AWS's own form, {Key: Name, Value: main}, as what it means; and a list of dictionaries as one."""
    entries = [_tags(each) for each in value] if isinstance(value, (list, tuple)) else [value]
    if not all(isinstance(each, Mapping) for each in entries):
        return value
    if isinstance(value, Mapping):
        keys = {str(key).lower(): key for key in value}
        return {value[keys["key"]]: value[keys["value"]]} if keys.keys() == {"key", "value"} else value
    return {key: each for entry in entries for key, each in entry.items()}


def _part(key: str, value: Any, parts: Mapping[str, Option]) -> tuple[str, Any]:
    """A key as it is known, with its value. Without a blank behind the colon, YAML takes both for the key."""
    first, colon, rest = key.partition(":")
    if value is None and colon and first.strip() in parts:
        return first.strip(), rest
    usual = key.strip().lower().replace("-", "_")
    return (usual if usual in parts else key), value


def _pairs(text: str, parts: Mapping[str, Option]) -> dict[str, str]:
    """`a=1,b=2`; or the one value that is needed, as the name of a host in provision_hosts."""
    needed = [key for key, part in parts.items() if part.get("required")]
    if "=" not in text and len(needed) == 1:
        return {needed[0]: text}
    pairs = [pair.partition("=") for pair in text.split(",") if pair.strip()]
    if not all(equals for key, equals, value in pairs):
        raise InvalidValue(f" is {text}: it must be a dictionary, as in {{key: value}}.")
    return {key.strip(): value.strip() for key, equals, value in pairs}


def _flow(text: str) -> Any:
    """A list or dictionary that came as a text: JSON, or YAML's short form."""
    if text.lstrip().startswith("{") and "[" not in text:
        text = re.sub(r"([{,]\s*[\w.-]+):(?=\S)", r"\1: ", text)  # a blank would end the value on a command line
    try:
        return yaml.safe_load(text)
    except yaml.YAMLError:
        raise InvalidValue(f" is {text}: its brackets and quotes do not make a list or dictionary.") from None


def _shown(value: Any) -> str:
    if isinstance(value, (list, tuple)):
        return "a list"
    return "a dictionary" if isinstance(value, Mapping) else str(value)


_READERS: dict[str, Callable[[Any, Option], Any]] = {
    "str": _text,
    "int": _number,
    "bool": _truth,
    "list": _list,
    "dict": _dictionary,
}
