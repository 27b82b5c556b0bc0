# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a node has of a Ceph cluster, read without bindings, keys or a quorum.

Private to the collection.
"""

from __future__ import annotations

import fcntl
import json
import os
import re
import socket
import struct
import time
from functools import partial
from pathlib import Path
from typing import Any

from ...base.basics import external_settings
from ...base.command import retry
from ...base.resource import Object, ResourceError
from ..disk import bluestore, lvm_metadata
from ..disk import content as disk_content
from ..disk.lsblk import links_by_device
from ..node.system import read_text
from . import owner

ROOT = Path("/")
HEADER = "# Written by cairn.hci"
LOCK = "/run/lock/cairn.ceph"
# A monitor's states during an election, and also without a quorum. Only time shows the difference: an election waits
# for silent monitors for mon_election_timeout, by default 5 s.
VOTING = ("probing", "electing")
VOTE = 10
OPTION = re.compile(r"""\s*([^#;=]+?)\s*=\s*("[^"]*"|'[^']*'|.*?)\s*(?:(?<!\\)#.*|\s;.*)?""")


def option_name(text: str) -> str:
    """Return the name of an option in Ceph's usual spelling."""
    return re.sub(r"[\s-]+", "_", text)


def conf_sections(text: str) -> dict[str, dict[str, str]]:
    """Parse the text of a ceph.conf. The values are as written, with their quotes."""
    sections: dict[str, dict[str, str]] = {}
    section = "global"
    for line in text.replace("\\\n", "").splitlines():
        if head := re.fullmatch(r"\s*\[([^]]+)]\s*(?:[#;].*)?", line):
            section = head[1].strip()
        elif pair := OPTION.fullmatch(line):
            sections.setdefault(section, {})[option_name(pair[1])] = pair[2]
    return sections


def parse_conf(text: str) -> Object:
    """Parse the text of a ceph.conf: `fsid`, `monitors`, and whether the file is `ours`."""
    options = {name: value.strip('"') for name, value in conf_sections(text).get("global", {}).items()}
    # Each monitor is an address, or a list of addresses by protocol in brackets.
    hosts = re.findall(r"\[v\d:(?:[^][]|\[[^]]*])*]|[^\s,;]+", options.get("mon_host", ""))
    return {"fsid": options.get("fsid") or None, "monitors": hosts, "ours": text.startswith(HEADER)}


def ask_daemon(path: Path, command: Object) -> Any:
    """Query a daemon through its admin socket; return None if nothing answers within five seconds.

    The protocol is a JSON command and a zero byte, then four bytes of length and the answer.
    """
    try:
        with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as connection:
            connection.settimeout(5)
            connection.connect(str(path))
            connection.sendall(json.dumps({"format": "json", **command}).encode() + b"\0")
            with connection.makefile("rb") as answer:
                (length,) = struct.unpack(">I", answer.read(4))
                return json.loads(answer.read(length))
    except (OSError, struct.error, json.JSONDecodeError):
        return None


def mon_status(name: str, root: Path = ROOT) -> Object | None:
    """Return the status of this node's monitor, as it reports it; None if it is not running."""
    status: Object | None = ask_daemon(root / f"run/ceph/ceph-mon.{name}.asok", {"prefix": "mon_status"})
    return status if status and "monmap" in status else None


def votes(status: Object) -> bool:
    """Whether an election may be under way. Epoch 0 is a new monitor that waits for the others to be created."""
    return status["state"] in VOTING and status["monmap"]["epoch"] > 0


def mon_status_voted(name: str, root: Path = ROOT) -> Object | None:
    """Return the monitor's status outside elections, which begin whenever a monitor joins, leaves or hangs."""
    until = time.monotonic() + VOTE
    while (status := mon_status(name, root)) and votes(status) and time.monotonic() < until:
        time.sleep(0.2)
    return status


def mon_store(root: Path = ROOT) -> str | None:
    """Return the name of the monitor whose store is on this node."""
    found = sorted((root / "var/lib/ceph/mon").glob("ceph-*/store.db"))
    return found[0].parent.name.removeprefix("ceph-") if found else None


def osd_labels(root: Path = ROOT) -> list[Object]:
    """Return the OSDs on disks, partitions and logical volumes that this node can open; none without permission.

    OSDs on logical volumes are listed under their disk, even if the volume is inactive, or encrypted and closed.
    """
    names = links_by_device(root / "dev/disk")
    found = []
    for entry in sorted((root / "sys/class/block").glob("*")):
        device = root / "dev" / entry.name
        if entry.name.startswith(("ram", "sr", "zram", "nbd", "dm-")) or not device.exists():
            continue
        links = sorted(names.get(os.path.realpath(device), []))
        osds = _on_volumes(device) or _on_disk(device)
        content = _content(device, entry) if osds else None
        found += [{"device": str(device), "links": links, "content": content} | osd for osd in osds]
    return found


def _content(device: Path, entry: Path) -> str | None:
    """Return the digest of a device's content."""
    volumes = (lvm_metadata.read(str(device)) or {}).get("volumes", [])
    return disk_content.content_digest(device, [one["start"] for one in volumes] + disk_content.partitions(entry))


def _on_disk(device: Path) -> list[Object]:
    """Return the OSD directly on a device."""
    label = bluestore.read(device)
    if not (label and label["main"] and label["ceph_fsid"]):
        return []
    return [{key: label[key] for key in ("ceph_fsid", "osd_uuid", "id")}]


def _on_volumes(device: Path) -> list[Object]:
    """Return the OSDs on the logical volumes of a device, according to LVM's tags."""
    tags = [volume["tags"] for volume in (lvm_metadata.read(str(device)) or {}).get("volumes", [])]
    return [
        {"ceph_fsid": tag["ceph.cluster_fsid"], "osd_uuid": tag.get("ceph.osd_fsid"), "id": int(tag["ceph.osd_id"])}
        for tag in tags
        if tag.get("ceph.type") == "block" and tag.get("ceph.cluster_fsid") and tag.get("ceph.osd_id", "").isdigit()
    ]


def device_mapper() -> bool:
    """Whether the kernel supports device-mapper, which LVM needs; opening its control device loads the module."""
    try:
        os.close(os.open("/dev/mapper/control", os.O_RDONLY))
    except OSError:
        return False
    return True


def owned_by_ceph(path: Path) -> bool:
    """Whether a directory exists that the user ceph can write to, and all others can read."""
    try:
        return (path.owner(), path.group(), path.stat().st_mode & 0o7777) == ("ceph", "ceph", 0o755)
    except (OSError, KeyError):
        return False


def report(root: Path = ROOT) -> Object:
    """Describe what the node has of a cluster; `plugin_utils.cluster.ceph.decide` decides what to do about it."""
    text = read_text(root / "etc/ceph/ceph.conf")
    conf = parse_conf(text)
    name = mon_store(root)
    status = mon_status_voted(name, root) if name else None
    monmap, quorum = (status["monmap"], status.get("quorum", [])) if status else ({}, [])
    external = external_settings(root / "etc/ceph/ceph.conf")
    return conf | {
        "fsid": conf["fsid"] or (external or {}).get("fsid"),
        # As the inventory has them: without the port that the role adds.
        "monitors": [one.removesuffix(":3300") for one in conf["monitors"]],
        "external": external,
        "marked": owner.is_marked(root),
        "adoption": owner.adoption(root),
        "cluster_network": conf_sections(text).get("global", {}).get("cluster_network"),
        "other_tool": owner.other_tool(root),
        "mon_store": name,
        "mon_running": status is not None,
        "mon_fsid": monmap.get("fsid"),
        "mon_state": status["state"] if status else None,
        "mon_names": [mon["name"] for mon in monmap.get("mons", [])],
        "mon_quorum": [mon["name"] for mon in monmap.get("mons", []) if mon.get("rank") in quorum],
        "osds": osd_labels(root),
        "device_mapper": device_mapper(),
        # What the inventory had at the last run. The cluster can't tell these from those that people have made.
        "declared_keys": read_text(root / "etc/ceph/ceph.declared-keys").split(),
        "s3_users": read_text(root / "etc/ceph/ceph.s3-users").split(),
        "crash_directory": owned_by_ceph(root / "var/lib/ceph/crash/posted"),
    }


class Lock:
    """Lets only one module work on a node: a killed run may still be active when the next one begins."""

    def __init__(self, seconds: float, path: str = LOCK) -> None:
        """Wait at most `seconds` for the lock."""
        self.seconds = seconds
        self.path = path
        self.handle: int | None = None

    def take(self) -> None:
        """Take the lock. Raise ResourceError if that takes too long."""
        handle = os.open(self.path, os.O_WRONLY | os.O_CREAT | os.O_CLOEXEC, 0o600)
        take = partial(fcntl.flock, handle, fcntl.LOCK_EX | fcntl.LOCK_NB)
        try:
            retry(take, BlockingIOError, seconds=self.seconds, pause=0.2)
        except BlockingIOError:
            os.close(handle)
            raise ResourceError(
                f"An earlier run is still working on Ceph on this node after {self.seconds:g} s; find its "
                f"process with 'fuser {self.path}', and run this again when it has ended."
            ) from None
        self.handle = handle

    def release(self) -> None:
        """Release the lock."""
        if self.handle is not None:
            os.close(self.handle)
            self.handle = None
