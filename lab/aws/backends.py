# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Access moto's backends and WSGI application. The imports are deferred until `emulation.prepare()` has run."""

from __future__ import annotations

from typing import Any


def application() -> Any:
    """moto's WSGI application, whose errors come through as exceptions."""
    from moto.moto_server.werkzeug_app import DomainDispatcherApplication, create_backend_app

    def create(service: Any) -> Any:
        app = create_backend_app(service)
        app.config["PROPAGATE_EXCEPTIONS"] = True
        return app

    return DomainDispatcherApplication(create)


def ec2(region: str, account: str) -> Any:
    from moto.ec2.models import ec2_backends

    return ec2_backends[account][region]


def iam(account: str) -> Any:
    from moto.iam.models import iam_backends

    return iam_backends[account]["aws"]


def sts(account: str) -> Any:
    from moto.sts.models import sts_backends

    return sts_backends[account]["aws"]


def cloudwatch(region: str, account: str) -> Any:
    from moto.cloudwatch.models import cloudwatch_backends

    return cloudwatch_backends[account][region]


def registries(region: str, account: str) -> list[tuple[Any, str]]:
    """Return the dictionary and the key under which moto finds the backends of EC2, Auto Scaling and IAM."""
    from moto.autoscaling.models import autoscaling_backends
    from moto.ec2.models import ec2_backends
    from moto.iam.models import iam_backends

    return [(ec2_backends[account], region), (autoscaling_backends[account], region), (iam_backends[account], "aws")]
