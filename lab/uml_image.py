"""Build what all nodes of the driver ``uml`` share: Debian's User Mode Linux, and a system disk with its modules."""

from __future__ import annotations

import hashlib
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import host

SYSTEM_SIZE = "16G"
# Debian's installer adds AppArmor, because the kernel recommends it.
PACKAGES = ("user-mode-linux", "apparmor", "e2fsprogs")
KERNEL = "linux.uml"
DISK = "system.img"
BUILD = Path(__file__).with_name("uml_build.sh")
SOURCES = (BUILD, BUILD.with_name("uml_clock.c"))
# AppArmor lets each program load what is in this folder.
CLOCK = "usr/lib/x86_64-linux-gnu/lab-clock.so"


@contextmanager
def mounted(disk: Path) -> Iterator[Path]:
    """Mount a system disk beside its file."""
    root = disk.with_name("root")
    root.mkdir(exist_ok=True)
    host.run("mount", "-o", "loop,noatime", disk, root)
    try:
        yield root
    finally:
        host.run("umount", root)


def ensure(root: Path) -> Path:
    """Return the folder with the kernel and the disk for a root file system; build it if it isn't cached."""
    folder = host.CACHE / "uml" / f"{root.name}-{_digest(Path(__file__), *SOURCES)}"
    with host.locked(host.CACHE / "uml.lock"):
        if not folder.exists():
            host.say("building the system disk for User Mode Linux (once per machine)")
            temporary = folder.with_suffix(".new")
            if (temporary / "root").is_mount():
                host.run("umount", temporary / "root")
            host.remove(temporary)
            temporary.mkdir(parents=True)
            _build(root, temporary)
            temporary.rename(folder)
    return folder


def _build(source: Path, folder: Path) -> None:
    host.run("mke2fs", "-q", "-t", "ext4", "-m", "1", "-d", source, folder / DISK, SYSTEM_SIZE)
    with mounted(folder / DISK) as root:
        apt = ("chroot", root, "env", "DEBIAN_FRONTEND=noninteractive", "apt-get", "--yes")
        # The lists are as old as the root file system, and Debian's mirrors drop a kernel that was replaced.
        host.run(*apt, "update")
        host.run(*apt, "install", "--no-install-recommends", *PACKAGES)
        shutil.copy(root / "usr/bin" / KERNEL, folder)
        (own,) = (root / "usr/lib/uml/modules").iterdir()
        (root / "usr/lib/modules").mkdir(exist_ok=True)
        (root / "usr/lib/modules" / own.name).symlink_to(f"../uml/modules/{own.name}")
        built = _additions(root, folder)
        shutil.copytree(built / "modules", own / "updates")
        host.run("chroot", root, "depmod", own.name)
        shutil.copy(built / "clock.so", root / CLOCK)
        (root / "etc/ld.so.preload").write_text(f"/{CLOCK}\n")


def _additions(root: Path, folder: Path) -> Path:
    """Return the folder with what the kernel lacks; build it if it isn't cached."""
    built = folder.with_name(f"built-{_digest(folder / KERNEL, *SOURCES)}")
    if not built.exists():
        host.say("building modules of nftables and a clock for User Mode Linux (once per machine)")
        work = folder / "work"
        host.run("cp", "--archive", root, work)
        host.run("cp", *SOURCES, work)
        host.run("chroot", work, "bash", f"/{BUILD.name}")
        (work / "built").rename(built)
        shutil.rmtree(work)
    return built


def _digest(*paths: Path) -> str:
    return hashlib.sha256(b"".join(path.read_bytes() for path in paths)).hexdigest()[:12]
