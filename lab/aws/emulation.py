# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Load the pinned and patched moto. It is imported here first, so that its options are set before it reads them."""

from __future__ import annotations

import functools
import importlib.metadata
import os
import sys

from lab.aws import patching

MOTO_VERSION = "5.2.8"

# EC2 checks key pairs, images and instance types; moto only when told to, at import.
SWITCHES = {
    "MOTO_ENABLE_KEYPAIR_VALIDATION": "1",
    "MOTO_ENABLE_AMI_VALIDATION": "1",
    "MOTO_EC2_ENABLE_INSTANCE_TYPE_VALIDATION": "1",
    "MOTO_DISABLE_GLOBAL_CORS": "1",
}

_patched = False


def prepare() -> None:
    """Import and patch moto, once per process. Raises RuntimeError if it is another moto or came too early."""
    global _patched
    if _patched:
        return
    found = importlib.metadata.version("moto")
    if found != MOTO_VERSION:
        raise RuntimeError(f"moto {found} is installed; the emulator changes the inside of moto {MOTO_VERSION} only")
    if "moto.settings" in sys.modules:
        raise RuntimeError("moto was imported before lab.aws could set its switches")
    os.environ.update(SWITCHES)

    from lab.aws import (
        addresses,
        autoscaling,
        balancers,
        bucket_lifecycle,
        cpu_credits,
        encryption,
        filters,
        guards,
        iam_limits,
        images,
        instances,
        interfaces,
        ipv6_addresses,
        ipv6_blocks,
        launch_templates,
        lifecycle_api,
        metadata_tags,
        nat_gateways,
        network,
        placement,
        routes,
        s3,
        volumes,
        zones,
    )  # fmt: skip

    parts = (
        filters, zones, addresses, interfaces, instances, nat_gateways, balancers, routes, network, images, guards,
        launch_templates, autoscaling, lifecycle_api, s3, bucket_lifecycle, volumes, encryption, iam_limits,
        placement, cpu_credits, metadata_tags, ipv6_blocks, ipv6_addresses,
    )  # fmt: skip
    for part in parts:
        part.apply()
    _remember_methods()
    _remember_services()
    _patched = True


def _remember_methods() -> None:
    """moto lists all methods of its class for each call, which is an eighth of its work."""
    from moto.core import responses

    patching.replace(responses, "method_names_from_class", functools.cache(responses.method_names_from_class))


def _remember_services() -> None:
    """moto lists its own directory for each call."""
    from moto import backends

    services = [*backends.list_of_moto_modules()]
    patching.replace(backends, "list_of_moto_modules", lambda: services)


def reset() -> None:
    """Forget everything: an account on its first day."""
    from moto.core.base_backend import BackendDict

    from lab.aws import addresses

    BackendDict.reset()
    addresses.reset()
