# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keys for cephx, and the keyring files that hold them.

Private to the collection.
"""

from __future__ import annotations

import base64
import os
import re
import struct
import time
from pathlib import Path


def new_secret() -> str:
    """Create a key like `ceph-authtool --gen-key`: type 1 (AES), creation time, length, 16 random bytes."""
    return base64.b64encode(struct.pack("<hiih", 1, int(time.time()), 0, 16) + os.urandom(16)).decode()


def made(secret: str) -> int:
    """Return when a key was created, in seconds since 1970."""
    (seconds,) = struct.unpack_from("<i", base64.b64decode(secret), 2)
    return int(seconds)


def keyring(entity: str, secret: str, caps: dict[str, str] | None = None) -> str:
    """Return the text of a keyring with one key."""
    lines = [f"[{entity}]", f"\tkey = {secret}"]
    quoted = {daemon: cap.replace('"', '\\"') for daemon, cap in (caps or {}).items()}
    lines += [f'\tcaps {daemon} = "{cap}"' for daemon, cap in quoted.items()]
    return "\n".join([*lines, ""])


def keyring_secrets(text: str) -> dict[str, str]:
    """Return the keys in the text of a keyring, by client."""
    return dict(re.findall(r"\[(client\.[^]\s]+)]\s+key\s*=\s*\"?([A-Za-z0-9+/]{38,}=*)", text))


def secret_in(path: Path) -> str | None:
    """Return the key in a keyring that holds one; None if there is none."""
    try:
        text = path.read_text(encoding="utf-8")
    except OSError:
        return None
    found = [line.partition("=")[2].strip() for line in text.splitlines() if line.strip().startswith("key")]
    return found[0] if found else None
