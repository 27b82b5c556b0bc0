# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The first login to a pool: which certificates get root's password.

Private to the collection.
"""

from __future__ import annotations

from contextlib import suppress

from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.engines.image.xapi import SHOW_FINGERPRINT, Refused
from ..bootstrap.dialog import UNCHANGED, prompt, tell
from . import client


def trusted(address: str, port: int, pinned: list[str]) -> str:
    """Return the fingerprint of a host: a pinned one; if none is, one that this machine or its user trusts."""
    shown = client.shown_fingerprint(address, port)
    if shown in pinned:
        return shown
    with suppress(ResourceError):
        client.connect(address, port, "").close()
        return ""
    found = f"The certificate of {address} has the fingerprint {bytes.fromhex(shown).hex(':').upper()}."
    compare = f"Compare it with what '{SHOW_FINGERPRINT}' shows there"
    if pinned:
        raise ResourceError(f"{found} That is not a known one. {compare}, and add it to -e fingerprint=. {UNCHANGED}")
    tell(found, f"{compare}.")
    if prompt('Type "yes" to send the password to this host:', f"-e fingerprint={shown}") != "yes":
        raise ResourceError(f'The answer was not "yes". {UNCHANGED}')
    return shown


def log_in(address: str, port: int, password: str, pinned: list[str]) -> tuple[client.Client, Object]:
    """Log in to the coordinator of a host's pool. Return the session, and the options for a login without password."""

    def attempt(host: str) -> tuple[client.Client, Object]:
        login = {"host": host, "port": port, "user": "root", "fingerprint": trusted(host, port, pinned)}
        return client.Client(login | {"password": password}), login

    try:
        return attempt(address)
    except Refused as error:
        if error.code != "HOST_IS_SLAVE":
            raise
        return attempt(error.details[0])
