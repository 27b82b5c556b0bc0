"""An ordinary Debian for virt-v2v, with GRUB's tools and an initramfs that has no virtio. The lab's own has neither."""

from __future__ import annotations

import shutil
import tempfile
from pathlib import Path

import boot_disk
import host
import rootfs
from guest_image import KERNEL_OPTIONS, LABEL, RELEASE

PACKAGES = [
    "linux-image-cloud-amd64",
    "initramfs-tools",
    "grub2-common",
    "systemd-sysv",
    "udev",
    "login",
    "e2fsprogs",
    "ca-certificates",
]
FILES = {
    "etc/fstab": f"LABEL={LABEL} / ext4 defaults 0 0\n",
    "etc/default/grub": f'GRUB_TIMEOUT=0\nGRUB_TERMINAL=console\nGRUB_CMDLINE_LINUX="{KERNEL_OPTIONS}"\n',
    "etc/initramfs-tools/conf.d/few": "MODULES=list\nCOMPRESS=gzip\nCOMPRESSLEVEL=1\n",
    "usr/share/initramfs-tools/modules.d/vmware": "vmw_pvscsi\nsd_mod\n",
}


def build(target: Path) -> None:
    """Write the image, unless it is there."""
    if target.exists():
        return
    host.require(*boot_disk.GRUB, commands={**host.PACKAGE_OF, **boot_disk.TOOLS})
    with tempfile.TemporaryDirectory(dir=target.parent) as folder:
        (root := Path(folder, "root")).mkdir()
        for name, text in FILES.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
        rootfs.bootstrap(RELEASE, root, PACKAGES)
        (kernel,) = (file.name for file in root.glob("boot/vmlinuz-*"))
        shutil.copytree("/usr/lib/grub/i386-pc", root / "boot/grub/i386-pc")
        lines = f"linux /boot/{kernel} {KERNEL_OPTIONS}\ninitrd /boot/{kernel.replace('vmlinuz', 'initrd.img')}\nboot\n"
        (root / "boot/grub/grub.cfg").write_text(lines)
        boot_disk.assemble(root, Path(folder), raw := Path(folder, "raw"), 1 << 30, LABEL)
        host.run("qemu-img", "convert", "-f", "raw", "-O", "qcow2", raw, image := Path(folder, "image"))
        image.rename(target)
