# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give a Linux guest the drivers for virtio, in its new volumes, with Debian's virt-v2v-in-place.

Private to the collection.
"""

from __future__ import annotations

import shutil
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path

from ...base.command import PATIENCE, CommandFailed, excerpt, run, start, wait
from ...base.resource import ResourceError
from ...engines.pools.pool import QemuImage

PROGRAMS = ("virt-v2v-in-place", "nbdfuse")
# It builds the guest's initramfs, and may relabel all of its files.
LONGEST_SECONDS = 7200
# Nothing may write to the volumes when the next run has begun.
WITH_PARENT = ("setpriv", "--pdeathsig", "TERM")
DISK = "<disk type='file' device='disk'><driver type='raw'/><source file='{}'/><target dev='sd{}' bus='scsi'/></disk>"
DOMAIN = "<domain type='kvm'><name>guest</name><memory>1048576</memory><os{}/><devices>{}</devices></domain>"


def check_programs() -> None:
    """Raise ResourceError unless this node can convert a guest."""
    if not all(map(shutil.which, PROGRAMS)):
        raise ResourceError(
            "virtio: this node can't convert guests; run 'apt install --no-install-recommends virt-v2v libnbd-bin' "
            "there. Nothing was changed."
        )


@contextmanager
def as_file(image: QemuImage, file: Path) -> Iterator[None]:
    """Show a volume as a file, which is all that virt-v2v can open without a port that everybody reaches."""
    file.touch()
    # virt-v2v trims the file systems, and Ceph would fetch all that is trimmed before it drops it.
    ready, server = file.with_suffix(".pid"), ("qemu-nbd", "--discard=ignore", *image.options, "-f", image.format)
    command = (*WITH_PARENT, "nbdfuse", "-P", str(ready), str(file), "--socket-activation", *server, image.file)
    with start(*command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as process:
        try:
            wait(lambda: ready.exists() or process.poll() is not None, PATIENCE, "nbdfuse did not show a disk")
            if not ready.exists():
                raise ResourceError(f"nbdfuse can't show a disk: {excerpt(process.communicate()[1])}")
            yield
            run("sync", str(file))
        finally:
            process.terminate()


def convert(images: Sequence[QemuImage], *, uefi: bool) -> None:
    """Convert the guest on these disks, the boot disk first. After a ResourceError, they may be half converted."""
    with tempfile.TemporaryDirectory(prefix="cairn-virtio-") as folder, ExitStack() as shown:
        disks = ""
        for number, image in enumerate(images):
            shown.enter_context(as_file(image, file := Path(folder, f"disk{number}")))
            disks += DISK.format(file, "".join(chr(ord("a") + one) for one in divmod(number, 26)))
        (domain := Path(folder, "guest.xml")).write_text(DOMAIN.format(" firmware='efi'" if uefi else "", disks))
        command = (*WITH_PARENT, "virt-v2v-in-place", "--root=first", "-i", "libvirtxml", str(domain))
        try:
            run(*command, seconds=LONGEST_SECONDS, environment={"LIBGUESTFS_BACKEND": "direct"})
        except CommandFailed as error:
            said = " ".join(error.words.rpartition("error: ")[2].partition("\n\n")[0].split())
            raise ResourceError(f"virt-v2v can't convert it ({excerpt(said)}); import it without virtio.") from error
