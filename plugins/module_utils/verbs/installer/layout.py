# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which disks may take the system, how they are partitioned, and the files of the new system. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
import shlex

from ...base.resource import Object
from ...engines.disk import content as disk_content

MIB = 1 << 20
SMALLEST = 8 << 30
EFI_SIZE = 512 * MIB
# The names of the partitions, in their order.
BIOS, EFI, ROOT = PARTITIONS = ("cairn-bios", "cairn-efi", "cairn-root")
BIOS_BOOT = "21686148-6449-6E6F-744E-656564454649"  # GPT partition type "BIOS boot"
# The boot code of a disk until GRUB replaces it. It begins with "int 18h", which sends a BIOS on to the next device.
UNFINISHED = b"\xcd\x18cairn.hci has begun to install a system on this disk."
_HOST_NAME = re.compile(r"(?=.{1,64}$)[A-Za-z0-9][A-Za-z0-9-]*(\.[A-Za-z0-9][A-Za-z0-9-]*)*")


def is_unfinished(head: bytes, partitions: list[str]) -> bool:
    """Whether a disk holds an interrupted installation, by its first MiB and the names of its partitions.

    The boot code is not enough, because it survives when somebody else partitions the disk.
    """
    return head.startswith(UNFINISHED) and (tuple(partitions) == PARTITIONS or not any(head[len(UNFINISHED) :]))


def _held(disk: Object) -> str | None:
    """Describe what would be lost with a disk."""
    if disk["partitions"]:
        return f"has partitions ({', '.join(disk['partitions'])})"
    if disk["label"] or disk["lvm"]:
        return "holds an OSD" if disk["label"] else "is an LVM physical volume"
    if disk["signatures"]:
        return f"is not empty ({', '.join(disk['signatures'])})"
    return None if disk["blank"] else "has no signature, but holds data"


def _unfit(disk: Object) -> str | None:
    """Say why a disk can't take the system, whatever the user consents to."""
    if disk["claimed"]:
        return f"also matches {disk['claimed']}; exclude it there with '!{disk['path']}'"
    if not disk["whole"]:
        return "is a partition; name a whole disk in installer_disks"
    if disk["size"] < SMALLEST:
        return f"is smaller than {SMALLEST >> 30} GiB; choose another in installer_disks"
    if disk["content"] is None:
        return "can't be read; choose another in installer_disks"
    if not disk["ours"] and (disk["mounts"] or disk["holders"] or disk["busy"]):
        return "is in use; free it, or choose another in installer_disks"
    return None


def disk_refusal(disk: Object, wipe: list[str]) -> str | None:
    """Return the sentence that refuses a disk; None if it may be overwritten."""
    if unfit := _unfit(disk):
        return f"{disk['path']} {unfit}."
    lost = _held(disk)
    if lost is None or disk["ours"] or disk_content.consented(disk["aliases"], disk["content"], wipe):
        return None
    consent = f"add {disk_content.word(disk['aliases'], disk['content'])} to installer_wipe"
    if tuple(disk["names"]) == PARTITIONS:
        return (
            f"{disk['path']} holds an installed system, but the server has booted the installer again; put the disk "
            f"first in the boot order and reboot, or, to install again, {consent}."
        )
    return f"{disk['path']} {lost}; to erase it, {consent}."


def installation_refusals(name: str, disks: list[Object], wipe: list[str]) -> list[str]:
    """Return all that is wrong with an installation."""
    found = [sentence for disk in disks if (sentence := disk_refusal(disk, wipe))]
    if len(disks) not in (1, 2) or len({disk["kernel"] for disk in disks}) < len(disks):
        found.append("installer_disks must name one disk, or two different ones for a mirror; correct it.")
    if not _HOST_NAME.fullmatch(name):
        found.append(f"{name} becomes the hostname; use only letters, digits and hyphens.")
    return found


def partition_table(sizes: list[int]) -> str:
    """Return the input of sfdisk for each of the disks with these sizes."""
    # Before the root come one MiB for the table and one for GRUB; the last one holds the table's backup.
    root = (min(sizes) - EFI_SIZE) // MIB - 3
    return (
        "label: gpt\n"
        f"start=1MiB, size=1MiB, type={BIOS_BOOT}, name={BIOS}\n"
        f"start=2MiB, size={EFI_SIZE // MIB}MiB, type=uefi, name={EFI}\n"
        f"start={EFI_SIZE // MIB + 2}MiB, size={root}MiB, type={'raid' if len(sizes) > 1 else 'linux'}, name={ROOT}\n"
    )


def ports_to_keep(links: list[Object], routes: list[Object], reached: str | None) -> list[str]:
    """Return the ports that keep their lease: the one with the address `reached`, and one with a default route.

    The others stay down, as after Debian's installer. `links` and `routes` are the output of `ip -json`.
    """
    leased = {link["ifname"]: [one["local"] for one in link["addr_info"] if one.get("dynamic")] for link in links}
    ours = [name for name, addresses in leased.items() if reached in addresses]
    default = sorted((one for one in routes if one["dst"] == "default"), key=lambda one: one.get("metric", 0))
    routed = [one["dev"] for one in default]
    if not ours:
        return [name for name, addresses in leased.items() if addresses]
    return ours if ours[0] in routed else ours + routed[:1]


def system_files(name: str, uuids: dict[str, str], ports: list[str], command_line: str) -> dict[str, str]:
    """Return the files that make the image this node's system. `uuids` are those of the file systems, by partition."""
    names = " ".join(dict.fromkeys([name, name.partition(".")[0]]))
    options = " ".join(command_line.partition(" --- ")[2].split())
    # Either may miss a port: auto one that comes late, and allow-hotplug one for which udev has run out of time.
    stanzas = "".join(f"\nauto {port}\nallow-hotplug {port}\niface {port} inet dhcp\n" for port in ports)
    return {
        "etc/hostname": f"{name}\n",
        "etc/hosts": f"127.0.0.1\tlocalhost\n127.0.1.1\t{names}\n::1\tlocalhost ip6-localhost ip6-loopback\n",
        "etc/fstab": (
            f"UUID={uuids[ROOT]} / ext4 errors=remount-ro 0 1\nUUID={uuids[EFI]} /boot/efi vfat umask=0077,nofail 0 2\n"
        ),
        "etc/network/interfaces": f"source /etc/network/interfaces.d/*\n\nauto lo\niface lo inet loopback\n{stanzas}",
        "etc/default/grub.d/10-installer.cfg": f"GRUB_CMDLINE_LINUX={shlex.quote(options)}\n",
    }
