# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The addresses at which each node shows the disks of backups to its own clients.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import secrets

from ...engines.store.interface import Store
from ...engines.store.opener import options_here
from ..backup.records import FETCHED

CONNECTION = options_here(30)
PORT = 7480
# The attribute with the unguessable part of the addresses. That must not change while anything is being fetched, so it
# is not derived from the password.
WORD = "word"


def secret_word(store: Store) -> str:
    """Return the unguessable part of the addresses, the same on all nodes; created at the first use."""
    return store.attribute(FETCHED, WORD, secrets.token_urlsafe(24))


def source(word: str, backup: str, folder: str) -> str:
    """Return the URL of a disk of a backup."""
    return f"http://127.0.0.1:{PORT}/{word}/{backup}/{folder}"
