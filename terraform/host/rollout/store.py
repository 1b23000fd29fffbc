# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The objects in the cluster's bucket. Each method raises OSError if S3 fails."""

from __future__ import annotations

import json
import re
import secrets
from collections.abc import Iterable

from bucket import Bucket

from rollout.model import Config, Failure, LastGood, Report, dump, load, parse_config

TURN_SECONDS = 1800.0  # after this time, an instance that has died in its turn no longer blocks the others
AUTHKEY, TURN, LAST_GOOD, FAILED = "hosts/authkey", "hosts/turn", "hosts/last-good.json", "hosts/failed.json"


class Store:
    def __init__(self, bucket: Bucket, host: str) -> None:
        self.bucket, self._host = bucket, host
        self._configs: dict[str, Config | None] = {}

    def desired(self) -> Config | None:
        found = self.bucket.get("pair.json")
        return parse_config(found.body, found.version) if found else None

    def config(self, version: str) -> Config | None:
        """Return an earlier version of pair.json, or None if there is no such version."""
        if version not in self._configs:
            try:
                found = self.bucket.get("pair.json", version)
            except OSError as error:
                if "InvalidArgument" not in str(error):  # S3's answer to a malformed version ID
                    raise
                found = None
            self._configs[version] = parse_config(found.body, version) if found else None
        return self._configs[version]

    def reports(self, hosts: Iterable[str]) -> dict[str, Report]:
        found = {host: self.bucket.get(f"hosts/{host}.json") for host in hosts}
        return {host: load(Report, answer.body) for host, answer in found.items() if answer}

    def publish(self, report: Report) -> None:
        # `failed` and `output` exist only after a failure.
        fields = {name: value for name, value in vars(report).items() if value or name not in ("failed", "output")}
        self.bucket.put(f"hosts/{self._host}.json", json.dumps(fields, indent=2).encode())

    def last_good(self) -> LastGood:
        return load(LastGood, self._body(LAST_GOOD))

    def save_last_good(self, last_good: LastGood, only_first: bool = False) -> None:
        (self.bucket.put_first if only_first else self.bucket.put)(LAST_GOOD, dump(last_good))

    def failure(self) -> Failure:
        return load(Failure, self._body(FAILED))

    def save_failure(self, failure: Failure) -> None:
        self.bucket.put(FAILED, dump(failure))

    def authkey(self) -> str:
        """Return Corosync's key. The first instance creates it. Raises ValueError if the object is no such key."""
        if not self._body(AUTHKEY):
            self.bucket.put_first(AUTHKEY, secrets.token_hex(128).encode())
        key = self._body(AUTHKEY)
        if not re.fullmatch(b"[0-9a-f]{256}", key):
            raise ValueError(
                f"{AUTHKEY} in the bucket is not 256 hex digits, so someone has changed it."
                ' See "After an intrusion" in docs/security.md.'
            )
        return key.decode()

    def take_turn(self, now: float) -> bool:
        """Take the cluster-wide lock for a change or a replacement. Return False if another instance has it."""
        mine = json.dumps({"host": self._host, "until": now + TURN_SECONDS}).encode()
        found = self.bucket.get(TURN)
        if found is None:
            return self.bucket.put_first(TURN, mine)
        turn = json.loads(found.body)
        return (turn["host"] == self._host or turn["until"] < now) and self.bucket.put_first(TURN, mine, found.etag)

    def end_turn(self) -> None:
        """Release the lock if this instance, or its predecessor of the same name, has it."""
        found = self.bucket.get(TURN)
        if found and json.loads(found.body)["host"] == self._host:
            self.bucket.put_first(TURN, json.dumps({"host": self._host, "until": 0}).encode(), found.etag)

    def _body(self, key: str) -> bytes:
        found = self.bucket.get(key)
        return found.body if found else b""
