# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Map S3 requests to operations and the IAM permissions that they require. moto stores the objects."""

from __future__ import annotations

import json
import re
import time
from collections import Counter
from collections.abc import Iterator, Mapping
from typing import Any
from urllib.parse import parse_qsl, unquote
from xml.sax.saxutils import unescape

from lab.aws.authentication import Denied
from lab.aws.patching import add, replace
from lab.aws.settings import ACCOUNT_ID
from lab.aws.world import world

OF_OBJECT = {"GET": "GetObject", "HEAD": "GetObject", "PUT": "PutObject", "DELETE": "DeleteObject"}
OF_BUCKET = {"GET": "ListBucket", "HEAD": "ListBucket", "PUT": "CreateBucket", "DELETE": "DeleteBucket"}
PLAIN = {"x-id", "versionId", "list-type", "prefix", "delimiter", "max-keys", "continuation-token", "encoding-type"}
CONDITION_KEYS = {
    "VersionId": "s3:versionid", "Prefix": "s3:prefix", "IfMatch": "s3:if-match", "IfNoneMatch": "s3:if-none-match",
}  # fmt: skip
OBJECT_TAGS_MAX = 10
# What follows Get or Put in the permission for a bucket's subresource:
# https://docs.aws.amazon.com/AmazonS3/latest/userguide/using-with-s3-policy-actions.html
BUCKET_SETTINGS = {
    "accelerate": "AccelerateConfiguration", "acl": "BucketAcl", "cors": "BucketCORS",
    "encryption": "EncryptionConfiguration", "lifecycle": "LifecycleConfiguration", "location": "BucketLocation",
    "logging": "BucketLogging", "object-lock": "BucketObjectLockConfiguration", "policy": "BucketPolicy",
    "publicAccessBlock": "BucketPublicAccessBlock", "replication": "ReplicationConfiguration",
    "requestPayment": "BucketRequestPayment", "tagging": "BucketTagging", "versioning": "BucketVersioning",
    "website": "BucketWebsite",
}  # fmt: skip
# The permission for each of these actions. Deleting most settings needs the permission to put them.
PERMISSIONS = {
    **{
        f"{action}?{name}": f"{verb}{setting}"
        for name, setting in BUCKET_SETTINGS.items()
        for action, verb in (("ListBucket", "Get"), ("CreateBucket", "Put"), ("DeleteBucket", "Put"))
    },
    **{f"{verb}Object?tagging": f"{verb}ObjectTagging" for verb in ("Get", "Put", "Delete")},
    "DeleteBucket?policy": "DeleteBucketPolicy",
    "DeleteBucket?website": "DeleteBucketWebsite",
    "ListBucket?versions": "ListBucketVersions",
}
CONTROL_API = "v20180820"  # S3 Control, whose path for tags is /v20180820/tags/ARN
OF_CONTROL = {"GetObject": "ListTagsForResource", "POST": "TagResource", "DeleteObject?tagKeys": "UntagResource"}


def parameters(environ: Mapping[str, Any]) -> dict[str, str]:
    """Return a request in the form of EC2's parameters: Action, Bucket, Key, and those of CONDITION_KEYS that it has.

    A subresource is appended to the action (GetObject?tagging), so no policy for plain calls allows it.
    """
    method, query = environ["REQUEST_METHOD"], dict(parse_qsl(environ.get("QUERY_STRING", ""), keep_blank_values=True))
    bucket, _, key = unquote(environ.get("PATH_INFO", "/")).lstrip("/").partition("/")
    subresources = "&".join(sorted(set(query) - PLAIN))
    action = (OF_OBJECT if key else OF_BUCKET).get(method, method)
    optional = {
        "VersionId": query.get("versionId"),
        "Prefix": query.get("prefix"),
        "IfMatch": environ.get("HTTP_IF_MATCH") if method in ("PUT", "DELETE") else None,
        "IfNoneMatch": environ.get("HTTP_IF_NONE_MATCH") if method == "PUT" else None,
    }
    return {
        "Action": f"{action}?{subresources}" if subresources else action,
        "Bucket": bucket,
        "Key": key,
        **{name: value for name, value in optional.items() if value is not None},
    }


def demands(asked: Mapping[str, str]) -> Iterator[tuple[str, str, dict[str, list[str]]]]:
    """Yield the permissions that a call needs, each with its resource ARN and condition keys."""
    action, bucket = asked["Action"], f"arn:aws:s3:::{asked['Bucket']}"
    if asked["Bucket"] == CONTROL_API:
        yield f"s3:{OF_CONTROL.get(action, action)}", asked["Key"].removeprefix("tags/"), {}
        return
    if not asked["Bucket"]:
        yield "s3:ListAllMyBuckets", "*", {}
        return
    if action == "POST?delete":  # the objects' keys are in the body
        yield from ((f"s3:{each}", f"{bucket}/*", {}) for each in ("DeleteObject", "DeleteObjectVersion"))
        return
    action = PERMISSIONS.get(action, action)
    arn = f"{bucket}/{asked['Key']}" if asked["Key"] else bucket
    suffix = "Version" if "VersionId" in asked and action in ("GetObject", "DeleteObject") else ""
    owner = {"s3:resourceaccount": [world().settings.bucket_owner]}
    keys = {key: [asked[name]] for name, key in CONDITION_KEYS.items() if name in asked}
    yield f"s3:{action}{suffix}", arn, {**keys, **owner}
    if action == "PutObject" and "IfMatch" in asked:
        yield "s3:GetObject", arn, owner
    if action == "GetObject" and not _exists(asked):
        yield "s3:ListBucket", bucket, owner  # without it, a missing object is a 403 instead of a 404


def check(asked: Mapping[str, str], headers: Mapping[str, str]) -> None:
    """Raise Denied for a call that S3 rejects before it reads or stores anything."""
    owner = world().settings.bucket_owner
    if asked["Action"] != "CreateBucket" and headers.get("x-amz-expected-bucket-owner", owner) != owner:
        raise Denied("AccessDenied", "Access Denied", 403)
    if asked["Action"] == "GetObject" and _misses_new_object(asked):
        raise Denied("NoSuchKey", "The specified key does not exist.", 404)
    if asked["Action"] != "PutObject":
        return
    if asked.get("IfNoneMatch", "*") != "*":
        raise Denied("NotImplemented", "A header you provided implies functionality that is not implemented", 501)
    if len(parse_qsl(headers.get("x-amz-tagging", ""), keep_blank_values=True)) > OBJECT_TAGS_MAX:
        raise Denied("BadRequest", f"Object tags cannot be greater than {OBJECT_TAGS_MAX}", 400)
    if "IfMatch" in asked and asked["Bucket"] in _backend().buckets and not _exists(asked):
        raise Denied("NoSuchKey", "The specified key does not exist.", 404)


def _misses_new_object(asked: Mapping[str, str]) -> bool:
    """Count a read, and return whether it fails because versioning has not propagated yet."""
    bucket = _backend().buckets.get(asked["Bucket"])
    since = getattr(bucket, "versioned_since", None)
    if since is None or time.monotonic() - since >= world().settings.versioning_lag:
        return False
    bucket.reads[asked["Key"]] += 1
    return bool(bucket.reads[asked["Key"]] % 2)


def bucket_policies(asked: Mapping[str, str]) -> list[dict[str, Any]]:
    """The bucket's own policy, as if it were one of the caller's. NotImplementedError if it names principals."""
    bucket = _backend().buckets.get(asked["Bucket"])
    if bucket is None or not bucket.policy:
        return []
    document = json.loads(bucket.policy)
    statements = document["Statement"] if isinstance(document["Statement"], list) else [document["Statement"]]
    if any(each.get("Principal") not in ("*", {"AWS": "*"}) for each in statements):
        raise NotImplementedError(f"the policy of {asked['Bucket']} names principals in another way than by conditions")
    shorter = [{name: value for name, value in each.items() if name != "Principal"} for each in statements]
    return [{**document, "Statement": shorter}]


def _exists(asked: Mapping[str, str]) -> bool:
    """Return whether the object or version exists. A delete marker counts as missing."""
    backend, bucket = _backend(), asked["Bucket"]
    return bucket in backend.buckets and backend.get_object(bucket, asked["Key"], asked.get("VersionId")) is not None


def _backend() -> Any:
    from moto.s3.models import s3_backends

    return s3_backends[ACCOUNT_ID]["aws"]


def put_bucket(self: Any, request: Any, bucket_name: str, querystring: dict[str, Any]) -> Any:
    """Give a new bucket the tags of its call, and record when versioning is first enabled."""
    answer = _put_bucket(self, request, bucket_name, querystring)
    tags = re.findall(rb"<Tag><Key>(.*?)</Key><Value>(.*?)</Value></Tag>", self.body or b"")
    if b"<CreateBucketConfiguration" in (self.body or b"") and tags:
        _backend().put_bucket_tagging(
            bucket_name, {unescape(key.decode()): unescape(text.decode()) for key, text in tags}
        )
    bucket = _backend().buckets.get(bucket_name)
    if bucket is not None and bucket.is_versioned and not hasattr(bucket, "versioned_since"):
        bucket.versioned_since, bucket.reads = time.monotonic(), Counter[str]()
    return answer


def apply() -> None:
    """Put this in moto's place: it heeds no conditions of a bucket's policy, and no tags of a new one."""
    global _put_bucket
    from moto.iam.access_control import PermissionResult
    from moto.s3.models import FakeBucket, FakeKey
    from moto.s3.responses import S3Response

    replace(FakeBucket, "get_permission", lambda self, action, resource: PermissionResult.NEUTRAL)
    _put_bucket = replace(S3Response, "_bucket_response_put", put_bucket)
    # To list versions, moto copies the content of each one in the bucket. With saved packages, that takes seconds.
    add(FakeKey, "__deepcopy__", lambda self, memo: self)


_put_bucket: Any = None
