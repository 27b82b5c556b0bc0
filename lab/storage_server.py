"""The lab's NAS and SAN: Debian's NFS server and the iSCSI target tgt, on User Mode Linux."""

from __future__ import annotations

import ipaddress
from pathlib import Path

import host
from plan import Machine, StorageServer, Target, lun_disk, share_disk
from uml import UmlDriver

MEMORY = "1G"
PACKAGES = ("nfs-kernel-server", "tgt")
# The system disk is that of the nodes, and its LVM would activate their volumes on the LUNs.
NO_LVM = 'devices { global_filter = ["r|.*|"] }\n'


class StorageServerDriver(UmlDriver):
    """A machine that exports the shares and LUNs of the inventory's pools."""

    def configure(self, root: Path, node: Machine, gateway: ipaddress.IPv4Address, more: dict[str, str]) -> None:
        """Also install and configure the servers."""
        if not isinstance(node, StorageServer):
            raise TypeError(f"{node.name} is no storage server")
        apt = ("chroot", root, "env", "DEBIAN_FRONTEND=noninteractive", "apt-get", "--yes")
        host.run(*apt, "update")
        host.run(*apt, "install", "--no-install-recommends", *PACKAGES)
        own = files(node)
        super().configure(root, node, gateway, more | own | {"etc/fstab": more["etc/fstab"] + own["etc/fstab"]})

    def _memory(self) -> str:
        return MEMORY


def files(server: StorageServer) -> dict[str, str]:
    """Return the configuration of a server. Each share has a file system of its own, which a test can fill."""
    mounts = (f"{share_disk(n)} {path} ext4 x-systemd.makefs 0 2\n" for n, path in enumerate(server.shares))
    exports = (f"{path} *(rw,sync,no_root_squash,no_subtree_check)\n" for path in server.shares)
    addresses = "".join(f"iface eno2 inet static\n\taddress {address}\n" for address in server.storage_addresses)
    return {
        "etc/fstab": "".join(mounts),
        "etc/exports": "".join(exports),
        "etc/tgt/conf.d/lab.conf": "".join(map(_target, server.targets)),
        "etc/network/interfaces.d/storage": f"auto eno2\n{addresses}" if addresses else "",
        # Otherwise, each card would answer for the other's address, and a path could not be lost.
        "etc/sysctl.d/lab.conf": "net.ipv4.conf.all.arp_ignore = 1\n",
        "etc/lvm/lvmlocal.conf": NO_LVM,
    }


def _target(target: Target) -> str:
    """tgt makes a LUN's NAA identifier of the digits in its scsi_id; the first digit of a WWID says that it is one."""
    luns = [f"<backing-store {lun_disk(wwid)}>\nscsi_id {wwid[1:]}\n</backing-store>\n" for wwid in target.wwids]
    chap = f"incominguser {target.user} {target.password}\n" if target.user else ""
    return f"<target {target.name}>\n{''.join(luns)}{chap}</target>\n"
