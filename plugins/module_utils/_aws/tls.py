# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Keep concurrent boto3 calls from crashing the process in OpenSSL.

The connections of a boto3 client share one SSLContext, and urllib3 loads the CA bundle into it for each new connection.
OpenSSL 3.0 does not lock X509_STORE_add_lookup(), so two first loads at once can corrupt the certificate store. The
process then dies with SIGSEGV, which Ansible reports as "A worker was found in a dead state". botocore has no public
way to prepare its contexts, so this module wraps the method of SSLContext.

PRIVATE to the collection.
"""

from __future__ import annotations

import ssl
import threading
from typing import Any
from weakref import WeakKeyDictionary

_load = ssl.SSLContext.load_verify_locations
_loading = threading.Lock()
_loaded: WeakKeyDictionary[ssl.SSLContext, list[tuple[Any, Any, Any]]] = WeakKeyDictionary()


def serialize_ca_loading() -> None:
    """Make all SSLContexts of this process load their CA certificates one at a time, and each source only once."""
    ssl.SSLContext.load_verify_locations = _load_once  # type: ignore[method-assign, assignment]


def _load_once(context: ssl.SSLContext, cafile: Any = None, capath: Any = None, cadata: Any = None) -> None:
    source = (cafile, capath, cadata)
    with _loading:
        sources = _loaded.setdefault(context, [])
        if source not in sources:  # otherwise, each waiting thread would parse the bundle again in turn
            _load(context, *source)
            sources.append(source)
