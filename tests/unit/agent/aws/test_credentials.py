# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that clients share credentials, and work while the metadata service is down."""

from __future__ import annotations

import time
from concurrent.futures import ThreadPoolExecutor
from unittest.mock import Mock

import pytest

from _evernat_core.api import ApiError
from evernat.aws import credentials, session
from evernat.aws.http_client import HttpClient, Response
from evernat.aws.signature import Credentials
from evernat.state import identity
from tests.support.node.ec2_responses import error_xml

NEW = Credentials("NEW", "secret", "token")
DOWN = ApiError("Timeout", "no answer from the instance metadata service")


@pytest.fixture(autouse=True)
def ec2(monkeypatch: pytest.MonkeyPatch) -> None:
    """An EC2 that responds with the caller's access key, but rejects EXPIRED."""

    def request(server: HttpClient, method: str, path: str, headers: dict[str, str], *more: object) -> Response:
        key = headers["Authorization"].partition("=")[2].partition("/")[0]
        if key == "EXPIRED":
            return Response(400, error_xml("RequestExpired"), None)
        return Response(200, f"<r>{key}</r>".encode(), None)

    monkeypatch.setattr(HttpClient, "request", request)


def store(key: str, age: float = 0.0) -> None:
    identity.write(identity.Identity(time.monotonic() - age, "i-0aaaaaaaaaaaaaaaa", (key, "secret", "token")))


def key_used(fetch: Mock) -> str | None:
    return session.ec2_client("eu-west-1", metadata=Mock(credentials=fetch)).ask({"Action": "Any"}, 120.0).text


def test_concurrent_clients_fetch_once(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(credentials, "PATIENCE_SECONDS", 60.0)
    fetch = Mock(side_effect=lambda timeout: time.sleep(0.05) or NEW)
    with ThreadPoolExecutor(30) as pool:
        assert set(pool.map(key_used, [fetch] * 30)) == {"NEW"}
    assert fetch.call_count == 1


@pytest.mark.parametrize(
    ("age", "result", "key", "fetches"), [(0.0, DOWN, "OLD", 0), (200.0, DOWN, "OLD", 1), (200.0, NEW, "NEW", 1)]
)
def test_only_old_credentials_are_refreshed_and_briefly(age: float, result: object, key: str, fetches: int) -> None:
    store("OLD", age)
    fetch = Mock(side_effect=[result])
    assert [key_used(fetch), key_used(fetch)] == [key, key]
    assert [call.args for call in fetch.call_args_list] == [(credentials.PATIENCE_SECONDS,)] * fetches


def test_rejected_credentials_are_replaced_for_all_clients() -> None:
    assert key_used(Mock(return_value=Credentials("OLDER", "secret", "token"))) == "OLDER"
    store("EXPIRED")
    fetch = Mock(side_effect=[NEW])
    assert [key_used(fetch), key_used(fetch)] == ["NEW", "NEW"]


def test_the_error_names_the_metadata_service() -> None:
    fetch = Mock(side_effect=DOWN)
    with pytest.raises(ApiError, match="metadata service"):
        key_used(fetch)
    assert fetch.call_args.args[0] < 110.0  # before a hedged call would time out and name EC2
    store("EXPIRED")
    with pytest.raises(ApiError, match=r"RequestExpired: .* cannot be renewed: .* metadata service"):
        key_used(fetch)
