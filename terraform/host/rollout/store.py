# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and write the S3 objects through which Terraform and the NAT instances coordinate a configuration change.

Terraform writes the configuration, pair.json. The instances write their status reports and shared state under hosts/.
"""

from __future__ import annotations

import json
import re
import secrets
from collections.abc import Iterable

from bucket import Bucket

from rollout.errors import ServiceError, calling
from rollout.model import Attempt, Config, Failure, LastGood, Members, Receipt, Report, dump, load, parse_config

LOCK_TTL_SECONDS = 1800.0  # the lock expires, so that an instance that dies with it does not block the others
AUTHKEY_OBJECT = "hosts/authkey"  # Corosync's authentication key
LOCK_OBJECT = "hosts/turn"  # the lock that lets one instance at a time apply a change or replace itself
LAST_GOOD_OBJECT = "hosts/last-good.json"  # the last configuration that all instances have applied
TEST_NETWORKS_OBJECT = "hosts/test-networks/{0}.json"
FAILURE_OBJECT = "hosts/failed.json"  # the last revision that an instance could not apply


class Store:
    """Access to the cluster's bucket for the node named `host`. Each method raises ServiceError if S3 fails."""

    def __init__(self, bucket: Bucket, host: str) -> None:
        self.bucket, self._host = bucket, host
        self._configs: dict[str, Config | None] = {}

    @calling("S3")
    def desired(self) -> Config | None:
        """Return the current configuration, or None if it is missing or an older Terraform module wrote it."""
        stored = self.bucket.get("pair.json")
        return parse_config(stored.body, stored.version) if stored else None

    @calling("S3")
    def config(self, version: str) -> Config | None:
        """Return an earlier version of pair.json, or None if there is no such version."""
        if version not in self._configs:
            try:
                stored = self.bucket.get("pair.json", version)
            except OSError as error:
                if "InvalidArgument" not in str(error):  # S3's answer to a malformed version ID
                    raise
                stored = None
            if stored is None:
                return None
            self._configs[version] = parse_config(stored.body, version)
        return self._configs[version]

    def members(self) -> list[str]:
        return load(Members, self._body("members.json")).names

    def attempt(self) -> Attempt:
        return load(Attempt, self._body("attempt.json"))

    def receipt(self, attempt: Attempt) -> Receipt:
        """Return the receipt, which is empty until the attempt has succeeded."""
        return load(Receipt, self._body(attempt.receipt))

    @calling("S3")
    def collection(self, version: str) -> bytes:
        """Return a version of the code archive."""
        stored = self.bucket.get("collection.json.gz", version)
        if stored is None:
            # A new bucket may hide an object at times, but a former version that is missing has been deleted.
            desired = self.desired()
            is_current = desired is None or desired.collection_version == version
            raise ServiceError("S3", f"version {version} of collection.json.gz is not in the bucket", is_current)
        return stored.body

    @calling("S3")
    def reports(self, hosts: Iterable[str]) -> dict[str, Report]:
        stored = {host: self.bucket.get(f"hosts/{host}.json") for host in hosts}
        return {host: load(Report, report.body) for host, report in stored.items() if report}

    @calling("S3")
    def publish(self, report: Report) -> None:
        # `failed` and `output` exist only after a failure.
        fields = {name: value for name, value in vars(report).items() if value or name not in ("failed", "output")}
        self.bucket.put(f"hosts/{self._host}.json", json.dumps(fields, indent=2).encode())

    def test_networks(self, host: str) -> bytes:
        """Return a node's record of its test clients (_router_probe.py), which outlasts its instance, or b""."""
        return self._body(TEST_NETWORKS_OBJECT.format(host))

    @calling("S3")
    def save_test_networks(self, record: bytes) -> None:
        self.bucket.put(TEST_NETWORKS_OBJECT.format(self._host), record)

    def last_good(self) -> LastGood:
        return load(LastGood, self._body(LAST_GOOD_OBJECT))

    @calling("S3")
    def save_last_good(self, last_good: LastGood, only_first: bool = False) -> None:
        (self.bucket.put_first if only_first else self.bucket.put)(LAST_GOOD_OBJECT, dump(last_good))

    def failure(self) -> Failure:
        return load(Failure, self._body(FAILURE_OBJECT))

    @calling("S3")
    def save_failure(self, failure: Failure) -> None:
        self.bucket.put(FAILURE_OBJECT, dump(failure))

    @calling("S3")
    def authkey(self) -> str:
        """Return Corosync's key. The first instance creates it. Raises ValueError if the object is no such key."""
        if not self._body(AUTHKEY_OBJECT):
            self.bucket.put_first(AUTHKEY_OBJECT, secrets.token_hex(128).encode())
        stored = self.bucket.get(AUTHKEY_OBJECT)
        if stored is None:  # AWS documents this for up to 15 minutes after versioning is first enabled
            raise ServiceError("S3", f"{AUTHKEY_OBJECT} is not visible yet")
        key = stored.body
        if not re.fullmatch(b"[0-9a-f]{256}", key):
            raise ValueError(
                f"{AUTHKEY_OBJECT} in the bucket is not 256 hex digits, so someone has changed it."
                ' See "After an intrusion" in docs/security.md.'
            )
        return key.decode()

    @calling("S3")
    def take_turn(self, now: float) -> bool:
        """Take the cluster-wide lock for a change or a replacement. Return False if another instance has it."""
        own_lock = json.dumps({"host": self._host, "until": now + LOCK_TTL_SECONDS}).encode()
        stored = self.bucket.get(LOCK_OBJECT)
        if stored is None:
            return self.bucket.put_first(LOCK_OBJECT, own_lock)
        lock = json.loads(stored.body)
        return (lock["host"] == self._host or lock["until"] < now) and self.bucket.put_first(
            LOCK_OBJECT, own_lock, stored.etag
        )

    @calling("S3")
    def end_turn(self) -> None:
        """Release the lock if this instance, or its predecessor of the same name, has it."""
        stored = self.bucket.get(LOCK_OBJECT)
        if stored and json.loads(stored.body)["host"] == self._host:
            self.bucket.put_first(LOCK_OBJECT, json.dumps({"host": self._host, "until": 0}).encode(), stored.etag)

    @calling("S3")
    def _body(self, key: str) -> bytes:
        stored = self.bucket.get(key)
        return stored.body if stored else b""
