# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The text in each backup that tells how to restore it with restic and a shell.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import re

from ...base.resource import Object

TEXT = """\
Backup of the VM {vm}, {at}

With cairn.hci: site.yml -e vm_from=backup --tags vm, on any cluster with this repository.

Without it, you need restic, a shell, and the repository's password. These lines write each disk to a file:

    {repository}
    restic restore latest --host '{vm}' --tag snapshot={snapshot} --target .
    join() {{
        truncate --size="$2" "$1.raw"
        for file in $(find . -type f -path "./$1/*"); do
            folder=${{file%/*}}
            dd if="$file" of="$1.raw" bs=4M seek=$((0x${{folder##*/}} * 256 + 0x${{file##*/}})) conv=notrunc status=none
        done
    }}
{joins}

The files are raw disk images, which QEMU and every other hypervisor can start:

{disks}

domain.xml is the VM's definition for libvirt, inventory.yml the one for cairn.hci.
"""


def restore_text(manifest: Object, repository: str) -> str:
    """Return the text for a backup."""
    disks = manifest["disks"]
    # It may have a password.
    place = re.sub(r"//[^/@]*@", "//", repository)
    # restic itself has no NFS.
    share = place.removeprefix("nfs:")
    export = f"export RESTIC_REPOSITORY='{place if share == place else '/mnt'}'"
    return TEXT.format(
        vm=manifest["vm"],
        snapshot=manifest["snapshot"],
        at=manifest["at"],
        repository=export if share == place else f"mount -t nfs '{share}' /mnt && {export}",
        joins="\n".join(f"    join {disk['folder']} {disk['size']}" for disk in disks),
        disks="\n".join(f"    {disk['folder']}.raw: {disk['image']}, {disk['size']} bytes" for disk in disks),
    )
