# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Call a function for several items at once. Importing concurrent.futures would delay a failover."""

from __future__ import annotations

import threading
from typing import TYPE_CHECKING, TypeVar

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

Item = TypeVar("Item")


def for_each(call: Callable[[Item], object], items: Sequence[Item]) -> None:
    """Run each call in its own thread, and wait for all. Then raise the first error. Each call must have a timeout."""
    errors: list[Exception] = []

    def run(item: Item) -> None:
        try:
            call(item)
        except Exception as error:  # raised again in the caller's thread
            errors.append(error)

    threads = [threading.Thread(target=run, args=(item,), daemon=True) for item in items]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    if errors:
        raise errors[0]


def batches(items: Sequence[Item], size: int) -> list[Sequence[Item]]:
    return [items[first : first + size] for first in range(0, len(items), size)]
