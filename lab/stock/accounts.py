"""The accounts that Debian's installer creates: with a password for root (``su``), or without one (``sudo``)."""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path

import host
from plan import LabError

USER, PASSWORD = "admin", "admin-of-lab"  # documented in lab/README.md; only this machine can reach the nodes
# Debian's default refuses root's password. The lab's own key has a file that nobody else looks at.
SSHD = "UseDNS no\nAuthorizedKeysFile .ssh/authorized_keys /etc/ssh/lab_key_of_%u\n"


def files(login: str) -> dict[str, str]:
    """Return the files that let the lab's key log in as root."""
    key = host.ssh_key().with_suffix(".pub").read_text()
    if login == "root":
        return {"root/.ssh/authorized_keys": key}
    return {"etc/ssh/sshd_config.d/lab.conf": SSHD, "etc/ssh/lab_key_of_root": key}


def create(root: Path, login: str) -> None:
    """Create the first user, and its way to become root."""
    if login == "root":
        return
    host.run("chroot", root, "useradd", "--create-home", "--shell=/bin/bash", USER)
    host.run("chroot", root, "chpasswd", stdin=f"{USER}:{PASSWORD}")
    if login == "sudo":
        host.run("chroot", root, "usermod", "--append", "--groups=sudo", USER)
        host.run("chroot", root, "usermod", "--password=!", "root")
    else:
        with suppress(LabError):  # Ceph depends on it, if LAB_PACKAGES has that.
            host.run("chroot", root, "dpkg", "--purge", "--no-act", "sudo")
            host.run("chroot", root, "dpkg", "--purge", "sudo")
