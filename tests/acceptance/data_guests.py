"""Guests without cloud-init.

One is like Windows: UEFI, Secure Boot, TPM, started from a CD. Its system tells on the console whether it finds what it
wrote to the firmware's variables and to the TPM before. The others only have a boot sector, which says where it is.
"""

from __future__ import annotations

import re
import struct
from pathlib import Path

from counter import ORIGIN, SECTOR
from data_life import COPY_SECONDS, clear_console, home, incomplete, live_through, remove, shows
from nodes import Site

from tests.lab.harness.basics import expect, wait

NAME = "cd1"
CD = Path(__file__).with_name("remote") / "cd.sh"
TINY, RENAMED, PLAIN = "tiny1", "tiny2", "plain1"
SETTINGS = {"vm_memory": "64MiB", "vm_shutdown_timeout": 1, "vm_wait": 0}
BIOS_CD = """
apt-get install -y -qq --no-install-recommends xorriso >/dev/null 2>&1
cd "$(mktemp -d)" && cat > sector && xorriso -as mkisofs -quiet -b sector -no-emul-boot . 2>/dev/null
"""
FILE = f"/var/lib/libvirt/images/{PLAIN}.qcow2"
DOMAIN = f"""<domain type='qemu'><name>{PLAIN}</name><memory>65536</memory><os><type>hvm</type></os><devices>
<disk type='file'><driver type='qcow2'/><source file='{FILE}'/><target dev='vda' bus='virtio'/></disk>
</devices></domain>"""


def declare(site: Site) -> None:
    """Build the CD on a node, and declare a VM that starts from it."""
    node = next(iter(site.hosts))
    done = site.cluster.on(node, "bash -s", stdin=CD.read_bytes(), seconds=300)
    expect(done.returncode == 0, f"{node} can't build the CD: {done.stderr.decode()[-500:]}")
    path = site.path.with_name("cairn.iso")
    path.write_bytes(done.stdout)
    site.tree["lab"]["vars"]["vm_images"]["cairn-cd"] = {"path": str(path)}
    vm = {"vm_os": "windows", "vm_image": "", "vm_cdroms": ["cairn-cd"], "vm_disks": [{"size": "1GiB"}]}
    site.tree["vms"]["hosts"][NAME] = vm | {"vm_memory": "512MiB", "vm_shutdown_timeout": 5}


def guests(site: Site) -> str:
    """Start a VM like Windows from a CD: whatever happens to it, its variables and its TPM are still there."""
    declare(site)
    clear_console(site, NAME)
    site.succeed("site")
    shows(site, NAME, "secure boot 1, variable new, tpm new")
    return f"{live_through(site, NAME, 'secure boot 1, variable kept, tpm kept')}, with variables and TPM"


def saying(text: str, size: int) -> bytes:
    """Return a medium whose boot sector writes a line to the serial port."""
    line = f"{text}\r\n".encode()
    # ds = 0; si = the line; cx = its length; dx = the port; cld; rep outsb; cli; hlt
    code = (
        struct.pack("<IBHBHBH", 0xD88EC031, 0xBE, ORIGIN + 18, 0xB9, len(line), 0xBA, 0x3F8) + b"\xfc\xf3\x6e\xfa\xf4"
    )
    return ((code + line).ljust(SECTOR - 2, b"\0") + b"\x55\xaa").ljust(size, b"\0")


def boots(site: Site, vm: str, text: str, *playbook: str) -> None:
    """Run a playbook, after which a VM must show a text."""
    clear_console(site, vm)
    site.succeed(*playbook)
    shows(site, vm, text)


def rescued(site: Site) -> str:
    """Start a VM from its CD, once."""
    media = {"tiny-disk": saying("from disk", 8 << 20)}
    media["tiny-cd"] = site.cluster.on(
        next(iter(site.hosts)), BIOS_CD, stdin=saying("from CD", 2048), seconds=300
    ).stdout
    for name, content in media.items():
        site.path.with_name(name).write_bytes(content)
        site.tree["lab"]["vars"]["vm_images"][name] = {"path": str(site.path.with_name(name))}
    own = {"vm_image": "tiny-disk", "vm_cdroms": ["tiny-cd"], "vm_disks": [{"size": "8MiB"}]}
    site.tree["vms"]["hosts"][TINY] = own | SETTINGS
    boots(site, TINY, "from disk", "site", "--tags", "vm,backup")
    site.refuse("only VMs with vm_cdroms", "vm/power", "-e", "vms=web1", "-e", "power=from_cd")
    boots(site, TINY, "from CD", "vm/power", "-e", f"vms={TINY}", "-e", "power=from_cd")
    clear_console(site, TINY)
    site.cluster.on(home(site, TINY), f"virsh reset {TINY}")
    shows(site, TINY, "from disk")
    return "from its disk, from its CD, and from its disk again"


def renamed(site: Site) -> str:
    """Rename that VM, back it up, destroy its boot sector, move it to another pool, and return it to the backup."""
    hosts = site.tree["vms"]["hosts"]
    hosts[RENAMED] = hosts.pop(TINY)
    boots(site, RENAMED, "from disk", "vm/rename", "-e", f"vm={TINY}", "-e", f"new_name={RENAMED}")
    site.succeed("vm/backup", "-e", f"vms={RENAMED}")
    site.cluster.ask(f"rbd bench --io-type write --io-size 4K --io-total 4K vms/{RENAMED}.disk0")
    listed = site.succeed("vm/snapshots", "-e", f"vms={RENAMED}")
    held = re.search(r"Together they hold (.*?),", listed)
    # A new VM with the old name must not get the same UUID.
    hosts[TINY] = dict(hosts[RENAMED])
    hosts[RENAMED] |= {"vm_disks": [{"size": "8MiB", "pool": "bulk"}]}
    site.tree["nodes"]["vars"]["ceph_pools"] = {"vms": {}, "bulk": {}}
    boots(site, TINY, "from disk", "site")
    uuids = {site.cluster.on(home(site, vm), f"virsh domuuid {vm}").stdout for vm in (TINY, RENAMED)}
    expect(len(uuids) == 2, f"{TINY} and {RENAMED} have the same UUID")
    remove(site, TINY)
    words = ("vm/restore", "-e", f"vm={RENAMED}", "-e", f"over={RENAMED}")
    site.refuse("would keep its network", *words, "-e", "connected=false")
    boots(site, RENAMED, "from disk", *words)
    wait(lambda: incomplete(site), COPY_SECONDS)
    remove(site, RENAMED)
    expect(held, "snapshots.yml does not say what the snapshot of the backup holds")
    return f"renamed, backed up, and returned to its backup; its snapshot held {held and held[1]}"


def adopted(site: Site) -> str:
    """Import a machine of plain libvirt, whose disk is a file."""
    node = next(reversed(site.hosts))
    create = f"""cat > {FILE}.raw && qemu-img convert -O qcow2 {FILE}.raw {FILE} && rm {FILE}.raw
        echo "{DOMAIN}" | virsh -q define /dev/stdin"""
    site.cluster.run(node, create, stdin=saying("from file", 8 << 20))
    source = f"source=libvirt://root@{site.hosts[node]['ansible_host']}/{PLAIN}"
    key = "--private-key", str(site.path.parents[1] / "lab/id_ed25519")
    options = "--ssh-common-args", site.tree["lab"]["vars"]["ansible_ssh_common_args"]
    try:
        boots(site, TINY, "from file", "vm/import", "-e", f"vm={TINY}", "-e", source, *key, *options)
    finally:
        site.cluster.on(node, f"virsh -q undefine {PLAIN}; rm {FILE}")
    site.adopt()
    site.tree["vms"]["hosts"][TINY] |= SETTINGS
    site.succeed("site", "--tags", "vm")
    boots(site, TINY, "from file", "vm/power", "-e", f"vms={TINY}", "-e", "power=restarted")
    remove(site, TINY)
    return "boots from RBD, also without the file"


STEPS = (guests, rescued, renamed, adopted)
