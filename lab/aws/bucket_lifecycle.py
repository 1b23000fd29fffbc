# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lifecycle configuration of a bucket. It is validated and stored, but no object expires.

The Terraform provider polls until it reads back exactly what it wrote, including a header that moto omits.
"""

from __future__ import annotations

from typing import Any

from moto.s3.responses import S3Response

from lab.aws.patching import replace

MINIMUM_SIZE = "x-amz-transition-default-minimum-object-size"


def put_bucket(self: Any, request: Any, bucket_name: str, querystring: dict[str, Any]) -> Any:
    answer = _put_bucket(self, request, bucket_name, querystring)
    if "lifecycle" not in querystring:
        return answer
    headers = {MINIMUM_SIZE: self.headers.get(MINIMUM_SIZE) or "all_storage_classes_128K"}
    self.backend.get_bucket(bucket_name).stored_lifecycle = (headers, self.body)
    return 200, dict(headers), ""


def get_lifecycle(self: Any) -> Any:
    if not self.backend.get_bucket_lifecycle(self.bucket_name):
        return _get_lifecycle(self)  # NoSuchLifecycleConfiguration
    headers, body = self.backend.get_bucket(self.bucket_name).stored_lifecycle
    return 200, dict(headers), body


def apply() -> None:
    """Patch moto."""
    global _put_bucket, _get_lifecycle
    _put_bucket = replace(S3Response, "_bucket_response_put", put_bucket)
    _get_lifecycle = replace(S3Response, "get_bucket_lifecycle", get_lifecycle)


_put_bucket: Any = None
_get_lifecycle: Any = None
