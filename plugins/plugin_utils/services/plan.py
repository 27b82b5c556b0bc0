# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the cluster serves to others, and which nodes do it. Pure.

Private to the collection.
"""

from __future__ import annotations

import zlib

from ...module_utils.base.resource import Object, given
from ...module_utils.cluster.services.cib import GATEWAYS
from ..cluster.inventory import Inventory, answers, first_pool
from ..cluster.monitors import monitors
from ..cluster.plan_types import ServicesPlan
from ..common import notations
from .clients import DATA_POOL, FILE_SYSTEM, METADATA_POOL, client_keys, client_pools, share_caps

# A node has a daemon as long as it has this file.
UNITS = {
    "mds": "/etc/systemd/system/ceph-mds@.service.d/cairn.conf",
    "s3": "/etc/systemd/system/cairn-s3.service",
    "nfs": "/etc/systemd/system/cairn-nfs.service",
}
MEMORY = {"mds": 2 * 1024**3, "s3": 1024**3, "nfs": 1024**3}
# The autoscaler would give each pool 32 placement groups, too many for three OSDs. It leaves 16 alone until data comes.
GROWING, SMALL = {"pg_num": 16}, {"pg_num": 2, "pg_autoscale_mode": "off"}
_INHERITED = (("size", "min_size"), ("device_class", "crush_rule", "failure_domain"))
POOLS: dict[str, dict[str, Object]] = {
    "mds": dict.fromkeys((METADATA_POOL, DATA_POOL), GROWING | {"application": "cephfs"}),
    "s3": {
        ".rgw.root": SMALL | {"application": "rgw"},
        **{
            f"default.rgw.{end}": SMALL | {"application": "rgw"} for end in ("control", "meta", "log", "buckets.non-ec")
        },
        **{f"default.rgw.buckets.{end}": GROWING | {"application": "rgw"} for end in ("index", "data")},
    },
    "nfs": {},
}


def served(inventory: Inventory, what: str) -> dict[str, Object]:
    """The `clients`, `shares` or `pools` of the inventory, sorted by name."""
    found = inventory.cluster(f"services_{what}") or {}
    return dict(sorted(((_repositories(inventory) if what == "shares" else {}) | found).items()))


def _repositories(inventory: Inventory) -> dict[str, Object]:
    """The shares of the pools of XCP-ng. That of a revoked one keeps its data."""
    fixed = {"nfs_read_only": [], "root_squash": False, "state": "present"}
    return {
        name: fixed | {"quota": one["quota"], "nfs": (one["hosts"] or []) if one["state"] == "present" else []}
        for name, one in served(inventory, "clients").items()
        if one["type"] == "xcpng"
    }


def nfs_exports(inventory: Inventory) -> dict[str, Object]:
    """The shares that NFS serves. The ID is part of each file handle, so it must not depend on other shares."""
    return {
        name: share | {"id": zlib.crc32(name.encode()) % 65000 + 1}
        for name, share in served(inventory, "shares").items()
        if share["state"] == "present" and (share["nfs"] or share["nfs_read_only"])
    }


def needed_daemons(inventory: Inventory) -> list[str]:
    """The daemons that the clients and shares need."""
    s3 = any((one["type"], one["state"]) == ("s3", "present") for one in served(inventory, "clients").values())
    needs = {"mds": served(inventory, "shares"), "s3": s3, "nfs": nfs_exports(inventory)}
    return [kind for kind in UNITS if needs[kind]]


def running_daemons(inventory: Inventory) -> list[str]:
    """The daemons that should run."""
    return needed_daemons(inventory) if inventory.cluster("services_running") else []


def serving_nodes(inventory: Inventory) -> list[str]:
    """The nodes that may run the daemons: those with a monitor, because only they can create keys, but no witness."""
    chosen = monitors(inventory)
    return [name for name in inventory.nodes if name in chosen and name not in inventory.witnesses]


def service_memory(inventory: Inventory) -> dict[str, int]:
    """The memory that is kept from VMs, by node."""
    return dict.fromkeys(serving_nodes(inventory), sum(MEMORY[kind] for kind in running_daemons(inventory)))


def installed_daemons(inventory: Inventory) -> dict[str, list[str]]:
    """The daemons that each node has now."""
    files = {name: (node.facts or {}).get("files") or {} for name, node in inventory.nodes.items()}
    return {name: [kind for kind, path in UNITS.items() if path in there] for name, there in files.items()}


def needed_pools(inventory: Inventory) -> dict[str, Object]:
    """The pools that are in use, with their defaults."""
    of_clients = {
        pool: GROWING | {"application": "rbd", "quota": client["quota"]}
        for name, client in served(inventory, "clients").items()
        for pool in client_pools(name, client)
    }
    of_daemons = {name: pool for kind in needed_daemons(inventory) for name, pool in POOLS[kind].items()}
    return of_clients | of_daemons


def service_pools(inventory: Inventory) -> dict[str, Object]:
    """The pools with their options. They keep their copies like the first pool of the VMs."""
    model = (inventory.cluster("ceph_pools") or {}).get(first_pool(inventory)) or {}
    needed, declared, found = needed_pools(inventory), served(inventory, "pools"), {}
    for name in needed | declared:
        own = given(**declared.get(name, {}))
        inherited = [key for together in _INHERITED if own.keys().isdisjoint(together) for key in together]
        like = given(**{key: model.get(key) for key in inherited})
        found[name] = like | needed.get(name, {}) | own
    return found


def _daemon_keys(node: str, daemons: list[str], exports: list[str]) -> list[Object]:
    """The keys on a node."""
    gateways = {"cairn-s3": {"mon": "allow r", "osd": "allow rwx tag rgw *=*"}} if "s3" in daemons else {}
    if "nfs" in daemons:
        data = f"allow rw pool={METADATA_POOL} namespace=nfs, {share_caps(exports)['osd']}"
        gateways["cairn-nfs"] = {"mon": "allow r", "mds": f"allow r, {share_caps(exports)['mds']}", "osd": data}
    keys = [
        {
            "name": f"client.{name}",
            "caps": caps,
            "file": f"/etc/ceph/ceph.client.{name}.keyring",
            "owner": name,
        }
        for name, caps in gateways.items()
    ]
    if "mds" in daemons:
        caps = {"mon": "profile mds", "mgr": "profile mds", "mds": "allow *", "osd": "allow rw tag cephfs *=*"}
        # The name of a metadata server can't begin with a digit, as that of a node can.
        file = f"/var/lib/ceph/mds/ceph-cairn.{node}/keyring"
        keys.append({"name": f"mds.cairn.{node}", "caps": caps, "file": file, "owner": "ceph"})
    return keys


def _access(share: Object) -> list[list[str]]:
    """Who may use a share over NFS, and how. The first match counts, so the smallest entries come first."""
    options = {"RO": share["nfs_read_only"], "RW": share["nfs"]}
    rules = [(notations.networks(one, "nfs"), access) for access, entries in options.items() for one in entries]
    rules.sort(key=lambda rule: sum(part.num_addresses for part in rule[0]))
    return [[str(part) if part.prefixlen else "*", access] for parts, access in rules for part in parts]


def _s3_user(name: str, client: Object) -> Object:
    """A client as options of s3_user."""
    state = "present" if (client["type"], client["state"]) == ("s3", "present") else "revoked"
    return {"name": name, "access_key": client["access_key"] or name, "quota": client["quota"], "state": state}


def _deleted_keys(inventory: Inventory) -> list[str]:
    """The keys that the cluster has of clients that the inventory no longer has."""
    there = {key for facts in answers(inventory) for key in (facts.get("objects") or {}).get("served_keys", [])}
    declared = {key["name"] for name, one in served(inventory, "clients").items() for key in client_keys(name, one)}
    return sorted(there - declared - set(inventory.cluster("ceph_keys") or {}))


def _s3_names(inventory: Inventory) -> list[str]:
    """All clients that have ever had the type s3. They can only be revoked while S3 runs, which may be much later."""
    noted = {name for facts in answers(inventory) for name in facts["ceph"].get("s3_users", [])}
    return sorted(noted | {name for name, one in served(inventory, "clients").items() if one["type"] == "s3"})


def plan(inventory: Inventory) -> ServicesPlan | None:
    """The plan of the role services; None if it has nothing to set up or to remove."""
    clients, shares, there = served(inventory, "clients"), served(inventory, "shares"), installed_daemons(inventory)
    deleted, s3_names = _deleted_keys(inventory), _s3_names(inventory)
    if not (clients or shares or deleted or served(inventory, "pools") or any(there.values())):
        return None
    daemons, servers, exports = running_daemons(inventory), serving_nodes(inventory), nfs_exports(inventory)
    nodes: dict[str, Object] = {}
    for name in inventory.nodes:
        own = daemons if name in servers else []
        old = [kind for kind in there[name] if kind not in own]
        nodes[name] = {"daemons": own, "old": old, "ceph_keys": _daemon_keys(name, own, list(exports))}
    retired = sorted(inventory.leaving | {name for name, node in nodes.items() if "mds" in node["old"]})
    return {
        "address": inventory.cluster("services_address"),
        "servers": servers,
        "nodes": nodes,
        "units": UNITS,
        "daemons": daemons,
        "gateways": [kind for kind in daemons if kind in GATEWAYS],
        "pools": list(service_pools(inventory)),
        "file_system": {
            "name": FILE_SYSTEM,
            "metadata_pool": METADATA_POOL,
            "data_pool": DATA_POOL,
            "power": "running" if "mds" in daemons else "stopped",
            "standbys": int("mds" in daemons and len(servers) > 1),
        },
        "shares": [{"name": name, "quota": one["quota"], "state": one["state"]} for name, one in shares.items()],
        "exports": {name: share | {"access": _access(share)} for name, share in exports.items()},
        "clients": {name: one | {"ceph_keys": client_keys(name, one)} for name, one in clients.items()},
        "users": [_s3_user(name, one) for name, one in clients.items()]
        + [{"name": name, "state": "revoked"} for name in s3_names if name not in clients],
        "s3_names": s3_names,
        "deleted_keys": deleted,
        "old_keys": [f"mds.cairn.{name}" for name in retired],
    }
