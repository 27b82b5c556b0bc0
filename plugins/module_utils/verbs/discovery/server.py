# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a new server has for a cluster, beyond the facts of node_info: disks, processor, time servers.

Private to the collection.
"""

from __future__ import annotations

import re
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from ...base.command import output
from ...base.resource import Object
from ...engines.disk import attachment, block_device
from ...engines.disk.content import looks_empty
from ...engines.node.system import ROOT, read_text

# Names below /dev/disk that stay the same, the best first: people find model and serial number on the disk's label.
LASTING = (
    r"by-id/(nvme-(?!eui\.|nvme\.)|ata-|virtio-)",
    r"by-id/(scsi-|wwn-|nvme-)",
    r"by-id/(?!lvm-|dm-)",
    "by-path/",
)
NAMESPACE = re.compile(r"(.*/by-id/nvme-.*)_\d+(-part\d+)?")
# Where timesyncd, dhclient and systemd-networkd keep time servers.
TIME_FILES = (
    *("etc/systemd/timesyncd.conf", "etc/systemd/timesyncd.conf.d/*.conf", "run/systemd/timesyncd.conf.d/*.conf"),
    *("var/lib/dhcp/dhclient*.leases", "run/systemd/netif/leases/*"),
)
# Those of ntpd and chrony, one to a line. Debian's own pool is the default anyway.
DAEMON_FILES = ("etc/ntp.conf", "etc/ntpsec/ntp.conf", "etc/chrony/chrony.conf")
DAEMON_SERVERS = re.compile(r"^\s*(?:server|pool)\s+(?!127\.127\.|\d\.debian\.pool\.)([\w.:][\w.:-]*)", re.MULTILINE)
TIME_SERVERS = re.compile(r"^\s*(?:NTP=|option ntp-servers |ntp_servers=)(.*)", re.MULTILINE)


def lasting_name(links: list[str]) -> str | None:
    """The name of a disk for the inventory; None if it has only the kernel's, which changes."""
    # Disks without a WWN take this link from each other.
    links = [link for link in links if not re.search(r"/(wwn-0x|scsi-3|nvme-eui\.)0+$", link)]
    # The namespaces of an NVMe drive do the same with the link that lacks their number, also one that is added later.
    moving = {found.expand(r"\1\2") for link in links if (found := NAMESPACE.fullmatch(link))}
    links = [link for link in links if link not in moving]
    ranked = (sorted((link for link in links if re.search(kind, link)), key=len) for kind in LASTING)
    return next((names[0] for names in ranked if names), None)


def known_use(disk: Object) -> str | None:
    """What is known to be on a disk, or keeps it from being used."""
    if disk["mounts"]:
        return "is the system disk" if "/" in disk["mounts"] else f"is mounted on {disk['mounts'][0]}"
    if disk["partitions"]:
        return "has partitions"
    if found := block_device.signatures(disk["path"]):
        return "can't be read" if found == ["unreadable"] else f"is not empty ({', '.join(found)})"
    if disk["holders"] or block_device.is_held(disk["path"]):
        return "is in use"
    return "is read-only" if disk["read_only"] else None


def doubted(disk: Object, disks: dict[str, Object]) -> str | None:
    """Why a disk without a signature should only be used if somebody asks for it. Nobody has declared it."""
    path = Path(disk["path"])
    return attachment.doubt(path.name, disks) or (None if looks_empty(path) else "has data without a signature")


def judge_disk(disk: Object, disks: dict[str, Object]) -> Object:
    """Describe one of the `disks`. It is free for the cluster if it has neither a `use` nor a `doubt`."""
    use, serial = known_use(disk), disk["serial"]
    # A link that only has the serial number moves between different disks that share it.
    shared = serial and any(one["serial"] == serial and one["wwn"] != disk["wwn"] for one in disks.values())
    name = lasting_name([link for link in disk["links"] if not (shared and link.endswith(serial))])
    return {
        "name": name or disk["path"],
        "aliases": [*disk["links"], disk["path"]],
        **{key: disk[key] for key in ("wwn", "serial", "type", "size")},
        "raid": attachment.is_raid_volume(Path(disk["path"]).name),
        "use": use or (None if name else "has no name that stays the same"),
        "doubt": None if use else doubted(disk, disks),
    }


def judged_disks() -> list[Object]:
    """Describe all disks. A hard disk takes seconds, so they are read at the same time."""
    disks = attachment.by_kernel()
    real = [disk for name, disk in disks.items() if not name.startswith("zram")]
    with ThreadPoolExecutor(32) as readers:
        return list(readers.map(lambda disk: judge_disk(disk, disks), real))


def processor_kind(root: Path = ROOT) -> Object:
    """The processor's `name`, and a word that is the same for all models of its `generation`."""
    fields = dict(re.findall(r"^(\w[\w ]*\w)\s*: (.*)$", read_text(root / "proc/cpuinfo"), re.MULTILINE))
    generation = "-".join(fields.get(name, "") for name in ("vendor_id", "cpu family", "model"))
    return {"name": " ".join(fields.get("model name", "unknown").split()), "generation": generation}


def time_servers(interface: str, root: Path = ROOT) -> list[str]:
    """The time servers that were configured or came with a lease. chrony replaces the program that uses them."""
    texts = [read_text(path) for pattern in TIME_FILES for path in sorted(root.glob(pattern))]
    texts.append(output("dhcpcd", "--dumplease", "-4", interface))
    lines = [found[-1] for text in texts if (found := TIME_SERVERS.findall(text))]
    lines += [name for path in DAEMON_FILES for name in DAEMON_SERVERS.findall(read_text(root / path))]
    return list(dict.fromkeys(name for line in lines for name in re.findall(r"[\w.:-]+", line)))
