# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Locks in the cluster, so that several nodes never do the same work at once.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import os
import uuid
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from threading import Event, Thread
from typing import Any

from ...base.command import retry
from ..ceph.connection import librados
from .interface import Taken

OBJECT = "cairn.locks"
# Seconds after which the lock of a dead process or node is free, and between renewals.
DURATION, RENEWAL = 60, 15
MAY_RENEW = 1


@contextmanager
def exclusive(ioctx: Any, name: str, seconds: float = 0) -> Iterator[None]:
    """Hold the lock `name`, such as `snapshot/web1`, in a pool. Raise Taken if it is not free within `seconds`."""
    rados, cookie = librados(), str(uuid.uuid4())
    own = f"{os.uname().nodename}, process {os.getpid()}"

    def take(flags: int = 0) -> None:
        ioctx.lock_exclusive(OBJECT, name, cookie, own, DURATION, flags)

    try:
        retry(take, rados.ObjectBusy, rados.ObjectExists, seconds=seconds)
    except (rados.ObjectBusy, rados.ObjectExists) as error:
        raise Taken(f"{name}: another process is working on it; try again later.") from error
    done = Event()

    def renew() -> None:
        while not done.wait(RENEWAL):
            # After an outage of the storage, the next attempt succeeds.
            with suppress(rados.Error):
                take(MAY_RENEW)

    thread = Thread(target=renew, daemon=True)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()
        with suppress(rados.Error):
            ioctx.unlock(OBJECT, name, cookie)
