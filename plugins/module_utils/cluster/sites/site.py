# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The two clusters that mirror VMs for each other, and the connection from one to the other.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import base64
import errno
import hashlib
import json
import struct
from pathlib import Path

from ...base.resource import NotInstalled, Object
from ...base.units import in_brackets
from ...engines.ceph.connection import Cluster

# The user with which each cluster reads the other one.
CLIENT = "client.cairn-mirror"
# Written by the role mirror on every node: `site`, `peer` and its `monitors`, their `secret`, `pool`, `interval` in
# seconds, the part of the inventory of each of the `vms` to mirror, and the others in `not_mirrored`.
SETTINGS = Path("/etc/cairn/mirror.json")
# Seconds to wait for the other cluster: before a VM starts, if it was silent lately, and in the background.
SECONDS, SILENT, PATIENT = 5, 1, 30


def link_key(secret: str) -> str:
    """Return the cephx key of CLIENT. Both clusters derive it from mirror_secret, so nobody has to copy a key."""
    digest = hashlib.scrypt(secret.encode(), salt=b"cairn.hci mirror", n=1 << 14, r=8, p=1, dklen=16)
    # Type 1 (AES), a creation time that is always the same, and the length.
    return base64.b64encode(struct.pack("<hiih", 1, 1, 0, 16) + digest).decode()


def load_settings() -> Object:
    """Return the settings of this node. Raise NotInstalled if the role mirror has not run."""
    try:
        found: Object = json.loads(SETTINGS.read_text(encoding="utf-8"))
    except FileNotFoundError as error:
        raise NotInstalled(
            "This cluster has no second cluster: set mirror_sites and mirror_secret, and run site.yml."
        ) from error
    return found


class OtherSite(Cluster):
    """The connection to the other cluster, which may be gone."""

    def __init__(self, name: str, monitors: list[str], key: str, seconds: int = SECONDS) -> None:
        """Take the name of the site, the addresses of its monitors and the key of CLIENT."""
        super().__init__({"conf": "/dev/null", "client": CLIENT, "timeout": seconds})
        self.name = name
        hosts = [in_brackets(address) for address in monitors]
        self.settings = {"mon_host": " ".join(hosts), "key": key}

    def refusal(self, error: Exception) -> str:
        """Explain why the connection failed."""
        if getattr(error, "errno", None) in {errno.EACCES, errno.EPERM}:
            return f"{self.name} rejects the key: set the same mirror_secret on both sides, and run site.yml there."
        return f"{self.name} does not answer ({self.settings['mon_host']})."


def other_site(settings: Object, seconds: int = PATIENT) -> OtherSite:
    """Return the connection to the other cluster that this node's settings describe."""
    return OtherSite(settings["peer"], settings["monitors"], link_key(settings["secret"]), seconds)
