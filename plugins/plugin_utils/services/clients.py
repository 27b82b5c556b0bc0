# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pools and keys of those whom the cluster serves. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterable

from ...module_utils.base.resource import Object
from ...module_utils.engines.ceph.connection import SERVED

FILE_SYSTEM = "shares"
METADATA_POOL, DATA_POOL = "shares.meta", "shares.data"
# The keys of a client by its type: the pools that each may write, and those that it may read. All are ends of names.
RBD: dict[str, dict[str, tuple[list[str], list[str]]]] = {
    "rbd": {"": ([""], [])},
    "kubernetes": {"": ([""], [])},
    "openstack": {
        ".glance": ([".images"], []),
        ".cinder": ([".volumes", ".vms"], [".images"]),
        ".backup": ([".backups"], []),
    },
}
# To take over the lock of a dead client, another one blocklists it. Ceph's `profile rbd` would allow that for daemons,
# too, and for whole addresses (nonce 0), which fences a node and ends its VMs. A nonce of 2**32 would wrap around to 0,
# and `osd blocklist range` would take a small one for the length of a prefix.
_LIMIT = str(2**32)
_BELOW = [f"{_LIMIT[:n]}[{int(n == 0)}-{int(digit) - 1}][0-9]{{{9 - n}}}" for n, digit in enumerate(_LIMIT)]
ONE_CLIENT = f"^([0-9.]+|[[][0-9a-f:]+]):0/([1-9][0-9]{{3,8}}|{'|'.join(_BELOW)})$"
MAPS = "allow service mon r, allow service osd r, allow service pg r"
RBD_MON = f'{MAPS}, allow command "osd blocklist" with blocklistop=add addr regex "{ONE_CLIENT}"'


def share_caps(shares: Iterable[str], *, read_only: bool = False) -> dict[str, str]:
    """The caps for some shares: their directories, and the namespaces with their data."""
    allow, names = "allow r" if read_only else "allow rw", sorted(shares)
    return {
        "mon": f"allow r fsname={FILE_SYSTEM}",
        "mds": ", ".join(f"{allow} fsname={FILE_SYSTEM} path=/{name}" for name in names),
        "osd": ", ".join(f"{allow} pool={DATA_POOL} namespace={name}" for name in names),
    }


def client_pools(name: str, client: Object) -> list[str]:
    """The pools of a client."""
    keys = RBD.get(client["type"], {}) if client["state"] == "present" else {}
    return [f"{SERVED}{name}{end}" for written, _read in keys.values() for end in written]


def client_keys(name: str, client: Object) -> list[Object]:
    """The keys of a client, as options of ceph_key. Those that it would have with another type are absent."""
    own, caps = f"{SERVED}{name}", {}
    for key, (written, read) in RBD.get(client["type"], {}).items():
        write = [f"profile rbd pool={own}{end}" for end in written]
        both = [*write, *(f"profile rbd-read-only pool={own}{end}" for end in read)]
        # None for the managers: on Debian 13, `rbd task add remove` crashes them all. ceph-csi then deletes by itself.
        caps[key] = {"mon": RBD_MON, "osd": ", ".join(both)}
    if client["type"] == "cephfs":
        caps[""] = share_caps(client["shares"] or [], read_only=bool(client["read_only"]))
    return [
        {"name": f"client.{own}{key}", "caps": caps.get(key), "state": client["state"] if key in caps else "absent"}
        for key in ("", *RBD["openstack"])
    ]
