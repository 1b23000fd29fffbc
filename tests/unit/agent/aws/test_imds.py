# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that any metadata response results in header-safe values or an ApiError that leaks no secret."""

from __future__ import annotations

import json

import pytest
from hypothesis import given
from hypothesis import strategies as st

from _evernat_core.api import ApiError
from evernat.aws.http_client import Response
from evernat.aws.imds import Metadata
from tests.support.node.malformed import broken, outcome

KEYS = {"AccessKeyId": "ASIA1", "SecretAccessKey": "CANARY/key", "Token": "CANARY//token="}
ROLE = "/latest/meta-data/iam/security-credentials/"
SOUND = {
    "/latest/api/token": b"CANARY-AQAEAHbDbQ==",
    "/latest/meta-data/instance-id": b"i-0aaaaaaaaaaaaaaaa",
    ROLE: b"nat-pair-role\n",
    f"{ROLE}nat-pair-role": json.dumps({"Code": "Success", "Type": "AWS-HMAC", **KEYS}).encode(),
}
BROKEN = st.sampled_from(sorted(SOUND)).flatmap(lambda path: st.tuples(st.just(path), broken(SOUND[path])))


class Service:
    """The metadata service, one of whose answers is broken."""

    def __init__(self, path: str, text: bytes, status: int) -> None:
        self.answers = {**{path: (200, text) for path, text in SOUND.items()}, path: (status, text)}

    def close(self) -> None:
        pass

    def request(self, method: str, path: str, headers: dict[str, str], body: bytes, timeout: float) -> Response:
        assert all(value.isascii() and value.isprintable() for value in [path, *headers.values()])
        return Response(*self.answers.get(path, (404, b"")), None)


@given(BROKEN, st.sampled_from([200, 200, 200, 401, 404, 500]))
def test_an_instance_knows_itself_and_its_role_or_why_not(answer: tuple[str, bytes], status: int) -> None:
    metadata = Metadata(Service(*answer, status))  # type: ignore[arg-type]
    for ask in (metadata.instance_id, metadata.credentials):
        found = outcome(ApiError, lambda ask=ask: ask(3.0))
        if isinstance(found, ApiError):
            assert "CANARY" not in str(found)
        else:
            texts = [found] if isinstance(found, str) else vars(found).values()
            assert all(text and text.isascii() and text.isprintable() for text in texts)


def test_valid_responses_are_accepted() -> None:
    metadata = Metadata(Service("/latest/meta-data/instance-type", b"t3.small\n", 200))  # type: ignore[arg-type]
    assert (metadata.instance_id(3.0), metadata.item("instance-type", 3.0)) == ("i-0aaaaaaaaaaaaaaaa", "t3.small")
    assert list(vars(metadata.credentials(3.0)).values()) == list(KEYS.values())


def test_the_instances_own_service_is_the_default(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("evernat.aws.imds.METADATA_URL", "http://metadata.test")
    assert Metadata().server.name == "metadata.test"
