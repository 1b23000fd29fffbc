# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the resources that an example creates with the module's defaults (a floating ENI) with made-*.txt."""

from __future__ import annotations

import base64
import gzip
import itertools
import json
import os
import re
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from lab import ROOT
from lab.aws import Aws
from tests.support.terraform.tofu import copy_example, tofu

pytestmark = pytest.mark.usefixtures("installed")
HERE = Path(__file__).parent
# AWS, the provider or the order of the calls chooses them: each gets a number by its kind.
IDS = r"[a-z]+-(?:[a-z]+-)?(?=[0-9a-f]{17}\b|[0-9a-f]{8}\b|[0-9]{18}[0-9a-f]{8}\b)[0-9a-f]+"
ADDRESSES = r"(?:10\.0\.[0-9]+|198\.51\.100)\.[0-9]+(?![0-9./])|(?:[0-9a-f]{2}:){5}[0-9a-f]{2}"
UUID = r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}"
CHOSEN = re.compile(rf"\b(?:{IDS}|{ADDRESSES})\b")
FILES = "content_base64"  # of the collection, which has tests of its own
OF_PROVIDER = (
    "id",
    "arn",
    "tags_all",
    "region",
    "owner_id",
    "create_date",
    "unique_id",
    "private_dns",
    "public_dns",
    "etag",
)


@pytest.mark.parametrize("name", ["vpc"])
def test_the_resources_that_an_example_creates(name: str, tmp_path: Path) -> None:
    file = HERE / f"made-{name}.txt"
    main = copy_example(tmp_path / "user", name) / "main.tf"
    main.write_text(re.sub(r"(?m)^  failover .*\n", "", main.read_text()))
    with Aws() as aws:
        endpoint = "http://{}:{}".format(*aws.listen("127.0.0.1", 0))
        with tofu(main.parent, endpoint, aws.settings.region) as run:
            run("init", "-no-color")
            run.apply()
            state = json.loads(run("show", "-json"))
    text = re.sub(r"\d{4}-\d\d-\d\dT[\d:]{8}Z", "TIME", as_text(state["values"]["root_module"]))
    if os.environ.get("EXPECTED_WRITE"):
        file.write_text(text)
    assert text.splitlines() == file.read_text().splitlines(), (
        f"{file.name} differs. If that is intended, run tests/snapshots/write {Path(__file__).relative_to(ROOT)}"
    )


def as_text(module: dict[str, Any]) -> str:
    made = {each["address"].removeprefix("module.nat."): shown(each["values"]) for each in of_pair(module)}
    # The revision is a hash of IDs, and an attempt's ID and the version of an object are random.
    stable = re.sub(r"(?<=[-/])[0-9a-f]{12}-(?:[0-9a-f]{8})?", "ATTEMPT", re.sub(UUID, "UUID", json.dumps(made)))
    stable = re.sub(r"r-rtb-[0-9a-f]+", "ROUTE", stable)  # the provider appends a hash to the table's ID
    text = yaml.safe_dump(json.loads(stable), width=140, default_flow_style=None)
    numbers: dict[str, Iterator[int]] = defaultdict(lambda: itertools.count(1))
    known: dict[str, str] = {}

    def number(found: re.Match[str]) -> str:
        kind = "MAC " if ":" in found[0] else re.split(r"[0-9a-f]+$", found[0])[0]
        return known.setdefault(found[0], f"{kind}{next(numbers[kind])}")

    return CHOSEN.sub(number, text)


def of_pair(module: dict[str, Any]) -> Iterator[dict[str, Any]]:
    """What the module itself makes. What it only reads is left out."""
    yield from (
        each for each in module.get("resources", ()) if each["mode"] == "managed" and "module.nat." in each["address"]
    )
    for child in module.get("child_modules", ()):
        yield from of_pair(child)


def shown(value: Any) -> Any:
    """Without what is empty, or tells nothing of the module. JSON and user data are shown as what they say."""
    if isinstance(value, dict):
        told = {key: shown(each) for key, each in value.items() if key not in (FILES, *OF_PROVIDER)}
        return {key: each for key, each in told.items() if each not in (None, "", [], {})}
    if isinstance(value, list):
        return [shown(each) for each in value]
    if isinstance(value, str) and value.startswith("{"):
        return shown(json.loads(value))
    if isinstance(value, str) and value.startswith("H4sI"):  # gzip
        text = gzip.decompress(base64.b64decode(value)).decode()
        return re.sub(r"(?s)(\.py <<'END_OF_FILE'\n).*?(\nEND_OF_FILE)", r"\1(a program)\2", text).splitlines()
    return value
