# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The inventory that describes somebody else's Ceph as it is. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
import sys
import textwrap
from collections import defaultdict

import yaml

from ...module_utils.base.resource import Object
from ..common.schema import Problems
from . import options
from .found import Server
from .links import network_variables

HEAD = "Written by playbooks/adopt.yml, and yours to edit. docs/variables.md lists all variables."
FENCING = (
    "Give each node its ha_bmc, see docs/handbook/setup/fencing.md. Without it, nodes are only fenced at the storage."
)


class Reference(str):
    """A template that is meant as one."""

    __slots__ = ()


class _Dumper(yaml.SafeDumper):
    """Keeps Ansible from running what a server has reported as a template."""

    def ignore_aliases(self, data: object) -> bool:
        """Write each value out."""
        return True

    def represent_text(self, text: str) -> yaml.Node:
        """Mark a text that looks like a template."""
        looks = re.search(r"\{[{%#]", text) and not isinstance(text, Reference)
        return self.represent_scalar("!unsafe", str(text)) if looks else self.represent_str(str(text))


_Dumper.add_representer(str, _Dumper.represent_text)
# Ansible has its own kinds of texts and numbers.
_Dumper.add_multi_representer(str, _Dumper.represent_text)
_Dumper.add_multi_representer(int, lambda dumper, number: dumper.represent_int(int(number)))
_Dumper.add_multi_representer(float, lambda dumper, number: dumper.represent_float(float(number)))


def as_yaml(tree: object, *, one_line: bool = False) -> str:
    """Values as YAML that Ansible takes literally."""
    style = True if one_line else None
    return yaml.dump(tree, Dumper=_Dumper, sort_keys=False, default_flow_style=style, width=sys.maxsize)


def local_config(server: Server) -> dict[str, Object]:
    """The value of ceph_local_config. A secret stays on the server, and the inventory asks for a variable."""
    return {
        section: {
            name: Reference("{{ vault_" + re.sub(r"\W", "_", name) + " }}") if value is None else value
            for name, value in found.items()
        }
        for section, found in options.local_options(server).items()
    }


def _device_class(server: Server, osds: list[Object], notes: Problems) -> str | None:
    """The value of ceph_osd_class: the class of all these OSDs, unless Ceph would detect it for each."""
    classes = sorted({osd["class"] for osd in osds if osd["class"]})
    detected = {osd["id"]: [osd["detected_class"]] if osd.get("detected_class") else ["hdd", "ssd"] for osd in osds}
    if all(osd["class"] in (None, *detected[osd["id"]]) for osd in osds):
        return None
    if len(classes) == 1:
        return str(classes[0])
    notes.add(
        server.name,
        f"its OSDs keep their classes ({', '.join(classes)}), but ceph_osd_class is one for all, so a new disk gets "
        "the class that Ceph detects.",
    )
    return None


def disk_variables(server: Server, cluster: Object, notes: Problems) -> Object:
    """The variables for the server's OSDs. Those of a node have one layout, so take the most frequent one."""
    fsid, osds = cluster["fsid"], {osd["id"]: osd for osd in server.osds(cluster)}
    fast = server.parts(fsid, "db")
    with_db = {part["id"] for parts in fast.values() for part in parts}
    layouts: dict[tuple[int, bool, bool], list[str]] = defaultdict(list)
    data = server.parts(fsid, "block")
    for path, parts in data.items():
        kinds = {(part["encrypted"], part["has_db"]) for part in parts}
        # A database on a plain partition can't be declared.
        known = all(part["id"] in osds and part["has_db"] == (part["id"] in with_db) for part in parts)
        if len(kinds) == 1 and path not in fast and known:
            layouts[len(parts), *kinds.pop()].append(path)
    (count, encrypted, has_db), paths = max(
        layouts.items(), key=lambda one: len(one[1]), default=((1, False, False), [])
    )
    for path in (path for path in data if path not in paths):
        notes.add(
            server.name,
            f"{path} is set up unlike the other disks, so it is not in ceph_osd_devices. Its OSDs keep running; add "
            "their memory to libvirt_reserved_memory.",
        )
    if wal := server.parts(fsid, "wal"):
        notes.add(server.name, f"the OSDs keep their WAL on {', '.join(wal)}, but one that is recreated gets none.")
    found = {
        "ceph_osd_devices": paths,
        "ceph_osd_db_devices": has_db and list(fast),
        "ceph_osd_encrypted": encrypted,
        "ceph_osds_per_device": count > 1 and count,
        "ceph_osd_class": _device_class(server, [osds[part["id"]] for path in paths for part in data[path]], notes),
        "ceph_osd_memory": bool(data) and options.osd_memory(server, cluster),
    }
    return {name: value for name, value in found.items() if value}


def _server_notes(server: Server, notes: Problems) -> None:
    """Name what a server has besides its monitor, manager and OSDs."""
    ours = f"ceph-mgr@{server.name}" if server.facts["ceph"]["mon_store"] else None
    if others := [unit for unit in server.survey["units"] if unit != ours]:
        notes.add(
            server.name,
            f"{', '.join(others)} will keep running, but is not managed, and must not be mixed with services_shares "
            "or S3; add its memory to libvirt_reserved_memory.",
        )
    if server.survey["tuning"]:
        notes.add(server.name, f"{', '.join(server.survey['tuning'])} will stay, but new nodes won't get it.")
    if server.facts["hostname"] != server.name:
        notes.add(server.name, "the hostname loses its domain.")
    for found in local_config(server).values():
        for name in (name for name, value in found.items() if isinstance(value, Reference)):
            notes.add(server.name, f"{name} in its ceph.conf is a secret; define {found[name]} with Ansible Vault.")


def _pool(cluster: Object, notes: Problems) -> Object:
    """The options of the VMs' pool. With a number of its own, it takes no placement groups away from the others."""
    rules = [pool["rule"] for name, pool in cluster["pools"].items() if pool["replicated"] and not name.startswith(".")]
    if all(osd["root"] == "default" for osd in cluster["osds"]):
        return {"pg_num": 32}
    notes.add("", "Some OSDs are outside the CRUSH root default; check the crush_rule in ceph_pools.")
    return {"pg_num": 32, "crush_rule": max(rules, key=rules.count, default="replicated_rule")}


def variables_of(
    servers: list[Server], cluster: Object, logins: dict[str, Object], notes: Problems
) -> dict[str, Object]:
    """All variables of each node. `logins` has those with which Ansible reaches it."""
    pool = next(name for name in ("vms", "cairn", *(f"cairn{n}" for n in range(99))) if name not in cluster["pools"])
    common = {
        "base_ntp_servers": list(dict.fromkeys(name for one in servers for name in one.survey["time_servers"])),
        "ceph_monitors": sorted(cluster["monitors"]),
        "ceph_pools": {pool: _pool(cluster, notes)},
        "ceph_config": options.kept_options(servers, cluster),
        "ceph_keys": options.kept_keys(cluster, pool),
    }
    nodes = {}
    for server in servers:
        login = logins[server.name]
        found = login | network_variables(server, cluster, login["ansible_host"], notes)
        found |= disk_variables(server, cluster, notes)
        found |= {"ceph_local_config": options.with_needed(local_config(server), servers, cluster)} | common
        nodes[server.name] = {name: value for name, value in found.items() if value not in ({}, [])}
        _server_notes(server, notes)
    notes.extend("", options.option_notes(servers, cluster))
    notes.add("", "VMs get the memory that ceph_osd_memory leaves; ceph-ansible gives most of it to the OSDs.")
    notes.add("", FENCING)
    return nodes


def compose(nodes: dict[str, Object], notes: list[str]) -> str:
    """The text of the inventory, with what all nodes have in common written once."""
    first = next(iter(nodes.values()))
    shared = {name: value for name, value in first.items() if all(one.get(name) == value for one in nodes.values())}
    hosts = {node: {name: value for name, value in one.items() if name not in shared} for node, one in nodes.items()}
    comments = [textwrap.fill(note, 140, initial_indent="# - ", subsequent_indent="#   ") for note in notes]
    return "\n".join(
        [f"# {HEAD}", *comments, as_yaml({"nodes": {"hosts": hosts, "vars": shared}, "vms": {"hosts": {}}})]
    )
