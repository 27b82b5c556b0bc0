"""Build the installer: a Debian system that runs from memory, as an ISO image and as files for PXE.

The folder ``system`` is added to Debian's packages, and ends up on the server's disk. The folder ``memory`` is laid
over that only while the system runs from memory. See docs/handbook/setup/installer.md.
"""

from __future__ import annotations

import argparse
import hashlib
import lzma
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
RELEASE = "trixie"
MIRROR = "http://deb.debian.org/debian"
ISO = "cairn-installer.iso"
TOOLS = {
    "cpio": "cpio",
    "mcopy": "mtools",
    "mkfs.vfat": "dosfstools",
    "mksquashfs": "squashfs-tools",
    "mmdebstrap": "mmdebstrap",
    "xorriso": "xorriso",
}
# In addition to Debian's packages of the priority "important".
PACKAGES = [
    *("apparmor", "ca-certificates", "dbus", "ethtool", "libpam-systemd", "openssh-server", "pciutils", "python3"),
    *("sudo", "systemd-timesyncd", "dosfstools", "e2fsprogs", "mdadm", "efibootmgr", "ipxe"),
    *("linux-image-amd64", "initramfs-tools", "busybox-static", "zstd", "amd64-microcode", "intel-microcode"),
    *("grub-efi-amd64", "grub-efi-amd64-signed", "grub-pc-bin", "shim-signed"),
    *(f"firmware-{name}" for name in ("bnx2", "bnx2x", "intel-misc", "misc-nonfree", "qlogic", "realtek")),
]
# Updates of GRUB and shim go where the firmware looks without a boot entry, too. It has no entry for a mirror.
DEBCONF = """\
grub-efi-amd64 grub2/force_efi_extra_removable boolean true
grub-efi-amd64 grub2/update_nvram boolean false
"""
# The initramfs gets the microcode of all processors, not of the one that builds it.
MICROCODE = {"IUCODE_TOOL_INITRAMFS": "early", "IUCODE_TOOL_SCANCPUS": "no", "AMD64UCODE_INITRAMFS": "early"}
# What identifies a machine, and what came from the one that builds.
PRIVATE = ("etc/ssh/ssh_host_*", "etc/hostname", "var/lib/dbus/machine-id", "etc/apt/apt.conf.d/99mmdebstrap")
EMPTIED = ("etc/machine-id", "etc/resolv.conf")
# In memory, nothing may assemble, mount, trim or swap on a disk, or hold apt's lock.
MASKED = [
    *(f"etc/udev/rules.d/{name}.rules" for name in ("64-md-raid-assembly", "69-lvm")),
    *(f"etc/systemd/system-generators/systemd-{name}-generator" for name in ("gpt-auto", "hibernate-resume")),
    *(f"etc/systemd/system/{name}.timer" for name in ("apt-daily", "apt-daily-upgrade", "e2scrub_all", "fstrim")),
]
# For squashfs on a loop device, with an overlay.
MODULES = ("loop", "squashfs", "overlay")
# As in Debian's installer, the options after "---" stay on the installed system.
KERNEL_OPTIONS = "--- console=ttyS0,115200 console=tty0"
MENU = """\
set timeout=2
menuentry "cairn installer: run from memory" {{
    linux /vmlinuz quiet {options}
    initrd /initrd.img
}}
"""
BIOS_MODULES = ("biosdisk", "iso9660", "normal", "linux")
PUBLIC_KEY = re.compile(r"(^|\s)(ssh|ecdsa|sk)-\S+ AAAA\S+")


class BuildError(Exception):
    """One sentence that says what is wrong and what to do."""


def run(*command: str | Path, stdin: str | None = None, cwd: Path | None = None) -> str:
    """Run a command and return its output."""
    words = [str(word) for word in command]
    environment = {**os.environ, **MICROCODE, "DEBIAN_FRONTEND": "noninteractive"}
    done = subprocess.run(words, input=stdin, cwd=cwd, env=environment, capture_output=True, text=True, check=False)
    if done.returncode:
        raise BuildError(f"{words[0]} failed: " + "\n".join((done.stderr or done.stdout).strip().splitlines()[-12:]))
    return done.stdout


def public_keys(files: list[Path]) -> str:
    """Return the keys in files, as authorized_keys. Refuse anything else, above all a private key."""
    keys = []
    for file in files:
        if not file.is_file():
            raise BuildError(f"{file} does not exist; correct INSTALLER_KEYS.")
        lines = [line for line in file.read_text().splitlines() if line.strip() and not line.startswith("#")]
        if not all(PUBLIC_KEY.search(line) for line in lines):
            raise BuildError(f"{file} is not a public SSH key; correct INSTALLER_KEYS.")
        keys += lines
    if not keys:
        raise BuildError("nobody could log in without a public SSH key; run ssh-keygen, or set INSTALLER_KEYS.")
    return "".join(f"{key}\n" for key in dict.fromkeys(keys))


def sources(mirror: str) -> str:
    """Return sources.list for a mirror that has the security updates beside it, as Debian's own has."""
    suites = ((mirror, RELEASE), (mirror, f"{RELEASE}-updates"), (f"{mirror}-security", f"{RELEASE}-security"))
    return "".join(f"deb {uri} {suite} main non-free-firmware\n" for uri, suite in suites)


def copy_tree(source: Path, target: Path) -> None:
    """Copy a folder of the repository, without the owners and the umask of whoever cloned it."""
    for path in sorted(source.rglob("*")):
        copy = target / path.relative_to(source)
        if path.is_dir():
            copy.mkdir(parents=True, exist_ok=True)
        else:
            shutil.copyfile(path, copy)
            copy.chmod(0o755 if path.stat().st_mode & 0o100 else 0o644)


def bootstrap(root: Path, mirror: str, packages: list[str]) -> None:
    """Install Debian in a directory. This machine's settings for downloads are used, but not kept."""
    settings = re.findall(r'^Acquire::(?:https?|Check-|Retries).*[^"]";$', run("apt-config", "dump"), re.MULTILINE)
    copy_tree(HERE / "system/etc/initramfs-tools", root / "etc/initramfs-tools")
    command = ["mmdebstrap", "--variant=important", "--mode=root", "--architectures=amd64", "--skip=check/empty"]
    command += [f"--include={','.join(packages)}", *(f"--aptopt={line}" for line in settings)]
    command += [f"--essential-hook=echo '{DEBCONF}' | chroot \"$1\" debconf-set-selections"]
    run(*command, RELEASE, root, "-", stdin=sources(mirror))
    copy_tree(HERE / "system", root)
    run("chroot", root, "systemctl", "enable", "install-boot-loader.service")
    for path in [path for pattern in PRIVATE for path in root.glob(pattern)]:
        path.unlink()
    for name in EMPTIED:
        (root / name).write_text("")
    (root / "etc/mdadm/mdadm.conf").write_text("HOMEHOST <system>\nMAILADDR root\n")
    # They are newer than /usr, so that no boot rebuilds caches.
    for stamp in ("etc/.updated", "var/.updated"):
        (root / stamp).touch()


def take_parts(root: Path, parts: Path) -> None:
    """Take from the system what boots it: kernel, first initramfs and boot loaders."""
    for name in ("bin", "dev", "proc", "run", "modules"):
        (parts / "initrd" / name).mkdir(parents=True)
    for number, name in enumerate(MODULES):
        module = next(root.glob(f"usr/lib/modules/*/kernel/**/{name}.ko.xz"))
        (parts / f"initrd/modules/{number}-{name}.ko").write_bytes(lzma.decompress(module.read_bytes()))
    run("mksquashfs", root, parts / "initrd/system.squashfs", "-quiet", "-comp", "zstd", "-Xcompression-level", "9")
    run("chroot", root, "grub-mkimage", "-O", "i386-pc-eltorito", "-p", "/boot/grub", "-o", "/bios.img", *BIOS_MODULES)
    for name, pattern in {
        "initrd/bin/busybox": "usr/bin/busybox",
        "vmlinuz": "boot/vmlinuz-*",
        "bios.img": "bios.img",
        "mbr.img": "usr/lib/grub/i386-pc/boot_hybrid.img",
        "bootx64.efi": "usr/lib/shim/shimx64.efi.signed",
        "grubx64.efi": "usr/lib/grub/x86_64-efi-signed/gcdx64.efi.signed",
        "undionly.kpxe": "usr/lib/ipxe/undionly.kpxe",
        "snponly.efi": "usr/lib/ipxe/snponly.efi",
    }.items():
        shutil.copy(next(root.glob(pattern)), parts / name)


def ensure_parts(output: Path, mirror: str, packages: list[str]) -> Path:
    """Return the folder with all that comes from Debian; build it unless there is one of the same recipe."""
    files = [Path(__file__), *sorted(path for path in (HERE / "system").rglob("*") if path.is_file())]
    recipe = [" ".join([mirror, *packages]).encode(), *(path.read_bytes() for path in files)]
    digest = hashlib.sha256(b"".join(recipe))
    parts = output / f".parts-{digest.hexdigest()[:12]}"
    if not parts.exists():
        print("Installing Debian's packages; this takes some minutes.", flush=True)
        with tempfile.TemporaryDirectory(dir=output, prefix=".work-") as work:
            bootstrap(Path(work, "root"), mirror, packages)
            take_parts(Path(work, "root"), Path(work, "parts"))
            for old in output.glob(".parts-*"):
                shutil.rmtree(old)
            Path(work, "parts").rename(parts)
    return parts


def write_initrd(parts: Path, tree: Path, keys: str, target: Path) -> None:
    """Write the initrd: the system, the program that mounts it, and what differs in memory."""
    shutil.copytree(parts / "initrd", tree, copy_function=os.link)
    shutil.copyfile(HERE / "init", tree / "init")
    (tree / "init").chmod(0o755)
    memory = tree / "memory"
    copy_tree(HERE / "memory", memory)
    links = dict.fromkeys(MASKED, "/dev/null")
    for unit in (memory / "etc/systemd/system").glob("*.service"):
        links[f"etc/systemd/system/multi-user.target.wants/{unit.name}"] = f"../{unit.name}"
    for name, destination in links.items():
        (memory / name).parent.mkdir(parents=True, exist_ok=True)
        (memory / name).symlink_to(destination)
    for name in ("root", "root/.ssh"):
        (memory / name).mkdir(mode=0o700)
    (memory / "root/.ssh/authorized_keys").write_text(keys)
    names = "".join(f"{path.relative_to(tree)}\n" for path in sorted(tree.rglob("*")))
    run("cpio", "--quiet", "--create", "--format=newc", "--owner=0:0", "-O", target, stdin=names, cwd=tree)


def write_iso(parts: Path, work: Path, options: str, output: Path) -> None:
    """Write an image that boots from a CD or a USB stick, by BIOS or by UEFI with Debian's signed shim and GRUB."""
    tree, efi = work / "iso", work / "efi.img"
    for name in ("boot/grub", ".disk"):
        (tree / name).mkdir(parents=True)
    # The signed GRUB finds its medium by this file.
    (tree / ".disk/info").write_text("cairn installer\n")
    (tree / "boot/grub/grub.cfg").write_text(MENU.format(options=options))
    shutil.copy(parts / "bios.img", tree / "boot/grub")
    run("mkfs.vfat", "-C", efi, "8192")
    run("mmd", "-i", efi, "::EFI", "::EFI/BOOT")
    run("mcopy", "-i", efi, parts / "bootx64.efi", parts / "grubx64.efi", "::EFI/BOOT")
    bios = ["-b", "boot/grub/bios.img", "-no-emul-boot", "-boot-load-size", "4", "-boot-info-table"]
    bios += ["--grub2-boot-info", "--grub2-mbr", str(parts / "mbr.img"), "--mbr-force-bootable"]
    uefi = ["-append_partition", "2", "0xef", str(efi), "-eltorito-alt-boot"]
    uefi += ["-e", "--interval:appended_partition_2:all::", "-no-emul-boot"]
    files = [tree, output / "vmlinuz", output / "initrd.img"]
    run(
        "xorriso",
        "-as",
        "mkisofs",
        "-r",
        "-V",
        "CAIRN",
        "-partition_offset",
        "16",
        *bios,
        *uefi,
        "-o",
        work / ISO,
        *files,
    )
    (work / ISO).rename(output / ISO)


def build(output: Path, keys: str, mirror: str, packages: list[str], options: str) -> None:
    """Build everything in the folder ``output``."""
    if os.geteuid():
        raise BuildError("only root can install Debian's packages; run 'make installer', which uses sudo.")
    if missing := sorted(package for tool, package in TOOLS.items() if not shutil.which(tool)):
        run("apt-get", "update")
        run("apt-get", "install", "--yes", "--no-install-recommends", *missing)
    os.umask(0o022)
    output.mkdir(parents=True, exist_ok=True)
    parts = ensure_parts(output, mirror, packages)
    for name in ("vmlinuz", "undionly.kpxe", "snponly.efi"):
        shutil.copyfile(parts / name, output / name)
    (output / "options").write_text(f"{options}\n")
    with tempfile.TemporaryDirectory(dir=output, prefix=".work-") as work:
        write_initrd(parts, Path(work, "tree"), keys, Path(work, "initrd.img"))
        Path(work, "initrd.img").rename(output / "initrd.img")
        write_iso(parts, Path(work), options, output)


def main() -> int:
    """Run the command line; print errors as one sentence."""
    parser = argparse.ArgumentParser(description="Build a Debian system that runs from memory.")
    parser.add_argument("keys", nargs="*", type=Path, help="files with the public SSH keys that may log in as root")
    parser.add_argument(
        "--output", type=Path, default=HERE.parent / "build/installer", help="the folder for the result"
    )
    parser.add_argument("--mirror", default="", help="Debian's mirror, also for the installed system")
    parser.add_argument("--packages", default="", help="further packages, separated by spaces or commas")
    parser.add_argument("--options", default="", help="further kernel options, also for the installed system")
    given = parser.parse_args()
    try:
        options = f"{KERNEL_OPTIONS} {given.options}".strip()
        packages = sorted({*PACKAGES, *given.packages.replace(",", " ").split()})
        build(given.output.resolve(), public_keys(given.keys), given.mirror.rstrip("/") or MIRROR, packages, options)
    except BuildError as error:
        print(f"installer: {error}", file=sys.stderr)
        return 1
    print(f"{given.output / ISO}: {(given.output / ISO).stat().st_size >> 20} MiB")
    return 0


if __name__ == "__main__":
    sys.exit(main())
