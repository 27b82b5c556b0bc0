"""Build stock Debian root file systems, once per release and recipe, and keep the nodes' shared package cache."""

from __future__ import annotations

import hashlib
import os
import shutil
from pathlib import Path

import host
from plan import LabError

RELEASES = ("trixie", "bookworm")

# What Debian's installer leaves on a server with the SSH task.
PACKAGES = [
    *("systemd-sysv", "udev", "dbus", "libpam-systemd", "openssh-server", "python3", "sudo", "cron", "logrotate"),
    *("ifupdown", "iproute2", "iputils-ping", "ca-certificates", "kmod", "procps", "netbase", "less", "vim-tiny"),
]

# Additional packages of a node with its own kernel.
KERNEL = ["linux-image-amd64", "initramfs-tools", "zstd", "grub2-common", "grub-pc-bin", "e2fsprogs", "pciutils"]
# The initramfs has only the drivers for the root disk, because unpacking all of them takes long under emulation.
KERNEL_FILES = {
    "etc/initramfs-tools/conf.d/lab": "MODULES=list\n",
    "usr/share/initramfs-tools/modules.d/lab": "virtio_pci\nvirtio_blk\next4\n",
}
GRUB_MODULES = "usr/lib/grub/i386-pc"

# In LAB_PACKAGES and LAB_GUEST_PACKAGES, this word stands for all packages that the role base installs.
ROLES = "roles"
# The same for a cluster with mirrored pools and no Ceph.
WITHOUT_CEPH = "roles-without-ceph"
ROLES_FILE = host.REPOSITORY / "roles/base/vars/main.yml"
# These conflict. Most nodes need the first.
MEMBER, REMOTE = {"corosync", "pacemaker"}, {"pacemaker-remote"}
# Otherwise they would start with Debian's default configuration when the node boots.
DISABLED = ("corosync.service", "etcd.service", "pacemaker.service", "pacemaker_remote.service")

# Nodes live for minutes, so they need no documentation, translations or syncs.
DPKG_OPTIONS = ["force-unsafe-io", *(f"path-exclude=/usr/share/{name}/*" for name in ("doc", "locale", "man"))]

FILES = {
    "etc/ssh/sshd_config.d/lab.conf": "PermitRootLogin yes\nUseDNS no\n",
    # Let ceph-volume use loop devices: in sessions of people and Ansible, and in systemd units.
    "etc/environment": "CEPH_VOLUME_ALLOW_LOOP_DEVICES=1\n",
    "etc/systemd/system.conf.d/lab.conf": "[Manager]\nDefaultEnvironment=CEPH_VOLUME_ALLOW_LOOP_DEVICES=1\n",
    # Syncing the journal is expensive, and it would survive nothing that matters here.
    "etc/systemd/journald.conf.d/lab.conf": "[Journal]\nStorage=persistent\nSystemMaxUse=64M\nSyncIntervalSec=10min\n",
}
# These timers take apt's lock at random moments.
MASKED = ("apt-daily.timer", "apt-daily-upgrade.timer", "dpkg-db-backup.timer")
PASSWORD = "root:cairn"  # documented in lab/README.md; only this machine can reach the nodes


def certificates() -> dict[str, bytes]:
    """Return the certificate authorities that this machine trusts in addition to Debian's."""
    return {path.name: path.read_bytes() for path in sorted(Path("/usr/local/share/ca-certificates").rglob("*.crt"))}


def further(variable: str, release: str) -> list[str]:
    """Return the packages in an environment variable, separated by spaces or commas."""
    names = os.environ.get(variable, "").replace(",", " ").split()
    packages = {package for name in names for package in _expanded(name, release)}
    return sorted(packages - MEMBER if packages & REMOTE else packages)


def _expanded(name: str, release: str) -> set[str]:
    if name not in (ROLES, WITHOUT_CEPH):
        return {name}
    known = host.read_variables(ROLES_FILE)
    packages = known["base_required_packages"] + known["base_ha_packages"] + known["base_release_packages"][release]
    if name == WITHOUT_CEPH:
        packages += known["base_etcd_packages"] + known["base_pool_packages"].get("mirrored", [])
        return set(packages) - set(known["base_ceph_packages"]) - REMOTE
    return set(packages) - REMOTE


def _recipe(release: str, packages: list[str]) -> str:
    parts = [Path(__file__).read_text(), *host.apt_sources(release), *host.apt_settings(), *packages]
    digest = hashlib.sha256("\n".join(parts).encode())
    for content in certificates().values():
        digest.update(content)
    return digest.hexdigest()[:12]


def pool(release: str) -> Path:
    """Return the directory of packages that nodes have downloaded; labs share them through hard links."""
    path = host.CACHE / "apt" / release
    path.mkdir(parents=True, exist_ok=True)
    return path


def link_packages(source: Path, target: Path) -> None:
    """Hard-link the .deb files of a directory into another one. apt checks their size and hash before using them."""
    target.mkdir(parents=True, exist_ok=True)
    for package in source.glob("*.deb"):
        if not (target / package.name).exists():
            os.link(package, target / package.name)


def ensure(release: str, *, kernel: bool = False) -> Path:
    """Return the root file system of a release, with LAB_PACKAGES; build it if it isn't cached on this machine.

    With ``kernel``, it has Debian's links /vmlinuz and /initrd.img, and GRUB's modules where grub-install puts them.
    """
    if release not in RELEASES:
        raise LabError(f"LAB_RELEASE={release} is not supported; use {' or '.join(RELEASES)}")
    packages = [*PACKAGES, *(KERNEL if kernel else []), *further("LAB_PACKAGES", release)]
    root = host.CACHE / "rootfs" / f"{release}{'-kernel' if kernel else ''}-{_recipe(release, packages)}"
    with host.locked(host.CACHE / "rootfs.lock"):
        if not root.exists():
            _build(release, root, packages, KERNEL_FILES if kernel else {})
    return root


def _write(root: Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        path = root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)


def _build(release: str, root: Path, packages: list[str], early: dict[str, str]) -> None:
    """Build a root file system. The files in ``early`` are written before the packages are installed."""
    host.say(f"building the root file system of {release} (once per machine)")
    temporary = root.with_suffix(".new")
    shutil.rmtree(temporary, ignore_errors=True)
    temporary.mkdir(parents=True)
    _write(temporary, early)
    bootstrap(release, temporary, packages)
    _write(temporary, FILES)
    disabled = [unit for unit in DISABLED if (temporary / "usr/lib/systemd/system" / unit).exists()]
    if disabled:
        host.run("systemctl", f"--root={temporary}", "--quiet", "disable", *disabled)
    if (temporary / GRUB_MODULES).exists():
        shutil.copytree(temporary / GRUB_MODULES, temporary / "boot/grub/i386-pc")
    for unit in MASKED:
        (temporary / "etc/systemd/system" / unit).symlink_to("/dev/null")
    for key in (temporary / "etc/ssh").glob("ssh_host_*"):
        key.unlink()
    (temporary / "etc/machine-id").write_text("")
    for stamp in ("etc/.updated", "var/.updated"):  # newer than /usr, so the first boot skips ldconfig and hwdb
        (temporary / stamp).touch()
    host.run("chroot", temporary, "chpasswd", stdin=PASSWORD)
    temporary.rename(root)


def bootstrap(release: str, root: Path, packages: list[str]) -> None:
    """Run mmdebstrap with this machine's mirrors; keep apt's lists, so that nodes needn't download them."""
    archives = root / "var/cache/apt/archives"
    authorities = root / "usr/local/share/ca-certificates"
    command: list[str | Path] = ["mmdebstrap", "--quiet", "--variant=apt", "--mode=root", "--format=directory"]
    command += ["--skip=check/empty,cleanup/apt/lists,cleanup/apt/cache", f"--include={','.join(packages)}"]
    command += [f"--aptopt={line}" for line in [*host.apt_settings(), 'Acquire::Languages "none";']]
    command += [f"--dpkgopt={line}" for line in DPKG_OPTIONS]
    command += [release, root, "-"]
    host.run(*command, stdin="".join(f"{line}\n" for line in host.apt_sources(release)))
    link_packages(archives, pool(release))
    for package in archives.glob("*.deb"):
        package.unlink()
    for name, content in certificates().items():
        (authorities / name).write_bytes(content)
    host.run("chroot", root, "update-ca-certificates")
