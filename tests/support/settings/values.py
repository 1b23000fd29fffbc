# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Generate ordinary and slightly wrong values for a setting. EVERNAT_SEED in the environment selects other ones."""

from __future__ import annotations

import json
import os
import re
from collections.abc import Iterator, Mapping
from random import Random
from typing import Any

SEED = os.environ.get("EVERNAT_SEED", "0")
EMPTY = (None, "", " ", 0, -1)
Option = Mapping[str, Any]


def generated(name: str, option: Option, example: Any) -> list[Any]:
    """Return an ordinary value, and then its variations, both as YAML or Terraform and as `-e` pass them."""
    random = Random(f"{SEED} {name}")
    typed = [example, *EMPTY, *_variations(example, option, random)]
    as_text = [_on_command_line(value) for value in random.sample(typed, min(len(typed), 4))]
    return list({json.dumps(value): value for value in [*typed, _on_command_line(example), *as_text]}.values())


def _on_command_line(value: Any) -> str:
    if isinstance(value, list) and all(isinstance(each, str) for each in value):
        return ",".join(value)
    return value if isinstance(value, str) else json.dumps(value)


def _variations(value: Any, option: Option, random: Random) -> Iterator[Any]:
    if isinstance(value, bool):
        yield from (not value, str(value).upper(), random.choice(["yes", "off", "On"]), f"{value} # text", "true.", 2)
    elif isinstance(value, int):
        near = value + random.randint(1, 9)
        yield from (near, 1, f"{near}{random.choice(['s', 'ms', ' s', 'm'])}", f"{near}.", near + 0.5, float(near))
        yield from (hex(near), f"0{near}", f"{near} # text", value * 1000, 10**12)
    elif isinstance(value, str):
        yield from _texts(value, random)
        yield from option.get("choices", ())
    elif isinstance(value, list):
        yield from ([], value[0], [*value, value[0]], [*value, None])
        yield from ([first, *value[1:]] for first in _parts(value[0], option, random))
    else:
        yield {}
        for key, part in value.items():
            variations = _parts(part, option.get("options", {}).get(key, {}), random)
            yield from ({**value, key: each} for each in variations)
        key = random.choice(sorted(value))
        yield {(each.upper() if each == key else each): part for each, part in value.items()}


def _parts(value: Any, option: Option, random: Random) -> list[Any]:
    """Return the variations of an item. Those of a nested structure are too many, so take a sample."""
    variations = [*EMPTY, *_variations(value, option, random)]
    return random.sample(variations, min(len(variations), 12))


def _texts(text: str, random: Random) -> Iterator[Any]:
    yield from (text.upper(), text.title(), f"{text}.", f"{text}/", f"{text} # text", [text], text[:-1], text[1:])
    yield random.choice([f" {text} ", f"{text}\n", f"\u201c{text}\u201d"])
    yield text.replace("_", "-")
    yield text.rpartition("://")[2]  # without its scheme
    yield text.partition("/")[0]  # a network without its length
    yield re.sub(r"(?=:[0-9]+\b)", ".", text, count=1)  # a trailing dot in the host's name
    yield re.sub(r"([0-9]+)$", r"\g<1>000", text)
