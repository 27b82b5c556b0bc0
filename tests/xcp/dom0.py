"""The stand-in's hosts as SSH shows them: a program `ssh` runs our commands with a lsblk, find and ip of that host."""

from __future__ import annotations

import shlex
from dataclasses import dataclass, field
from pathlib import Path

SSH = """#!/bin/sh
for word; do target=$command; command=$word; done
home={folder}/${{target#root@}}
[ -e "$home/password" ] || {otherwise}
if [ -z "$SSH_ASKPASS" ] || [ "$("$SSH_ASKPASS")" != "$(cat "$home/password")" ]; then
    echo "$target: Permission denied (publickey,password)." >&2
    exit 255
fi
PATH=$home:$PATH exec sh -c "$command"
"""
SYSTEM, SPARE = "0000:00:17.0", "0000:04:00.0"


@dataclass
class Drive:
    """A disk, with the file system and the mount point of each partition."""

    kernel: str
    name: str
    size: int = 10**12
    signature: str = ""
    partitions: list[tuple[str, str]] = field(default_factory=list)


def usual_drives(number: int) -> dict[str, list[Drive]]:
    """The disks of a host by controller: the system with the local storage on SATA, and an empty NVMe disk."""
    parts = [("ext3", "/"), ("ext3", ""), ("LVM2_member", "")]
    return {
        SYSTEM: [Drive("sda", f"wwn-0x500{number}", partitions=parts)],
        SPARE: [Drive("nvme0n1", f"nvme-eui.000{number}")],
    }


def listings(drives: dict[str, list[Drive]]) -> dict[str, str]:
    """What lsblk and find print."""
    row = 'KNAME="{}" PKNAME="{}" TYPE="{}" SIZE="{}" FSTYPE="{}" MOUNTPOINT="{}"\n'
    rows, links = [], []
    for address, drive in ((address, drive) for address, listed in drives.items() for drive in listed):
        rows.append(row.format(drive.kernel, "", "disk", drive.size, drive.signature, ""))
        links.append(f"/sys/block/{drive.kernel} ../devices/pci0000:00/0000:00:01.0/{address}/block/{drive.kernel}\n")
        links += [f"/dev/disk/by-id/{drive.name} ../../{drive.kernel}\n"] if drive.name else []
        for number, part in enumerate(drive.partitions, 1):
            rows.append(row.format(f"{drive.kernel}{number}", drive.kernel, "part", 2**30, *part))
            links.append(f"/dev/disk/by-id/{drive.name}-part{number} ../../{drive.kernel}{number}\n")
    return {"lsblk": "".join(rows), "find": "".join(links)}


def write_program(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(0o755)


def show(home: Path, password: str, drives: dict[str, list[Drive]], neighbours: list[str]) -> None:
    """Let a host have these disks, and see machines at these addresses. Its ping sends nothing."""
    table = "".join(f"{one} dev xenbr0 lladdr 52:54:00:00:00:01 REACHABLE\n" for one in neighbours)
    for name, text in (listings(drives) | {"ip": f"{table}192.0.2.254 dev xenbr0  FAILED\n", "ping": ""}).items():
        write_program(home / name, f"#!/bin/sh\nprintf %s {shlex.quote(text)}\n")
    (home / "password").write_text(password)


def install_ssh(folder: Path, otherwise: str) -> Path:
    """Return a folder for PATH with the program. `otherwise` is the shell's command for machines that are no hosts."""
    write_program(folder / "bin/ssh", SSH.format(folder=shlex.quote(str(folder)), otherwise=otherwise))
    return folder / "bin"
