"""Test playbooks/bootstrap.yml on machines without an operating system, which boot the installer by PXE.

    metal.py INVENTORY STEP

INVENTORY only describes the lab. The step `booted` recreates that; `installed` continues, also after
the machines were switched off halfway.
"""

from __future__ import annotations

import shutil
import time
from contextlib import nullcontext

from guest_image import ensure
from host import ssh_key
from person import Laptop
from qemu import adapt_to_emulation
from turnkey import PLACE, Room

from tests.lab.harness.basics import expect, main, wait

HOME = PLACE / "metal"
# Where nodes are emulated, the manager is a VM in a VM.
PATIENCE = 4 * 3600


def written(room: Room) -> list[str]:
    """The disks on which anything was written. They are sparse files."""
    folders = [room.lab.driver.directory(node) for node in room.lab.plan.nodes]
    disks = [disk for folder in folders for disk in folder.glob("*/[0-9]")]
    expect(len(disks) >= 2 * len(folders), f"the lab has only the disks {disks}")
    return [str(disk.relative_to(room.lab.state)) for disk in disks if disk.stat().st_blocks]


def booted(room: Room) -> str:
    """Switch the machines on, and say no to the plan."""
    ensure()
    room.lab.down()
    start = time.monotonic()
    room.lab.up()
    minutes = (time.monotonic() - start) / 60
    laptop = Laptop(HOME, new=True, patience=PATIENCE)
    for suffix in ("", ".pub"):
        shutil.copy(f"{ssh_key()}{suffix}", HOME / f".ssh/id_ed25519{suffix}")
    session = laptop.bootstrap(room.servers, room.image, consent="no")
    expect(session.finish() and 'The answer was not "yes".' in session.text, f"no plan: {session.text[-300:]}")
    expect("node1 gets Debian on ata-SYSTEM_left and ata-SYSTEM_right" in session.text, "the plan has no mirror")
    expect(not written(room), f"written before the yes: {written(room)}")
    return f"built and booted in {minutes:.1f} min; after the plan and a no, not a byte is on any disk"


def installed(room: Room) -> str:
    """From the command to the console."""
    room.lab.up()
    laptop, start = Laptop(HOME, patience=PATIENCE), time.monotonic()
    shutil.copytree(room.lab.inventory.with_name("emulated"), laptop.inventory, dirs_exist_ok=True)
    session = laptop.bootstrap(room.servers, room.image, "console_wait=3600")
    if session.until("Prepare the nodes"):
        for address in room.addresses.values():
            adapt_to_emulation(address)
    session.succeed()
    minutes = (time.monotonic() - start) / 60
    with room.console(laptop) as cairn:
        wait(lambda: [] if [vm for vm in cairn.vms() if vm.node] else ["the console shows no running VM"], 900)
    expect(room.on("node1", "ceph osd ls").split() == ["0", "1", "2"], "there are not three OSDs")
    for node in room.lab.plan.nodes:
        kinds = room.on(node.name, "lsblk --inverse --list --noheadings --output TYPE $(findmnt -no SOURCE /)").split()
        expect(node.empty and kinds.count("disk") == len(node.empty.disks), f"{node.name} runs from {kinds}")
        expect(room.on(node.name, "hostname") == node.name, f"{node.name} has another name")
    return f"{minutes:.0f} min, {len(session.asked)} question; two mirrors, by UEFI and BIOS, and a single disk"


if __name__ == "__main__":
    main(booted, installed, given=lambda lab: nullcontext(Room(lab)))
