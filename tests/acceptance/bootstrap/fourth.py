"""Test the way of a further server: it boots the installer from the manager, and is confirmed in the console.

    fourth.py INVENTORY STEP

INVENTORY is the folder that describes the lab. The step `served` recreates that; the others continue.
"""

from __future__ import annotations

import os
import sys
import time
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

from host import run, ssh_command
from login import find_manager
from qemu import KERNEL_OPTIONS, adapt_to_emulation
from qmp import execute
from stock import empty

from lab import Lab
from tests.console.steps import Console, start_browser
from tests.lab.harness.basics import ROOT, expect, main, succeed, wait

CLUSTER = "cluster/hosts"
PICTURE = ROOT / "build/field/fourth.png"
PATIENCE = 3 * 3600


def on(address: str, command: str) -> str:
    """Run a command on a machine, by the lab's own way in."""
    return run(*ssh_command(address), command).strip()


def member() -> bool:
    """Whether Pacemaker counts node4 as a member."""
    return "node4 member" in on("10.87.0.11", "crm_node --list")


def served(room: Path) -> str:
    """Create a cluster whose manager serves the installer, and switch on an empty machine."""
    Lab(room).down()
    Lab(room / CLUSTER).up()
    empty.build_image(KERNEL_OPTIONS)
    succeed(room / CLUSTER, "site", "-e", f"manager_pxe_source={empty.IMAGE}")
    start = time.monotonic()
    Lab(room).up()
    return f"it answers over SSH after {(time.monotonic() - start) / 60:.1f} min"


def follow(console: Console, reached: Callable[[], bool], what: str) -> None:
    """Wait for a point in the run that the drawer shows. Fail as soon as the run does."""

    def there() -> bool:
        time.sleep(3)  # Poll slowly: a busy browser would take the emulated server's core.
        verdict = console.one(".drawer :is(.progress, p.bad)")
        expect(verdict.get_attribute("class") != "bad", console.one(".drawer").text)
        return reached()

    console.wait(there, what, PATIENCE)


def confirm(room: Path, link: str, button: str) -> float:
    """Confirm the waiting server in a browser, as node4. Return the minutes until it is done."""
    lab, manager = Lab(room), find_manager(room / CLUSTER)
    (spare,) = lab.select("spare")
    server, screen = spare.address.partition("/")[0], lab.qemu.directory(spare) / "console.log"
    adapt_to_emulation(server)
    host_key = on(server, "cat /etc/issue").partition("Host key: ")[2].strip()
    chrome, start = start_browser("--ignore-certificate-errors"), time.monotonic()
    try:
        console = Console(chrome, manager.url, 900)
        console.log_in("admin", manager.password)
        console.confirm(link, host_key)
        console.see("#outcome :is(.effects, p.bad)", patience=PATIENCE)
        console.see("#outcome .effects", "node4 gets Debian on ata-SYSTEM_", 1)
        console.press(button, "#buttons")
        follow(console, lambda: b"node4 login:" in screen.read_bytes(), "the installed system")
        lab.start([spare])
        adapt_to_emulation(server)
        follow(console, lambda: "Done" in console.one(".drawer .progress").text, "the end of the run")
    finally:
        chrome.save_screenshot(str(PICTURE))
        chrome.quit()
    expect(on(server, "hostname; findmnt -no FSTYPE /").split() == ["node4", "ext4"], "node4 doesn't run from its disk")
    expect("4 osds: 4 up" in on("10.87.0.11", "ceph osd stat"), "there are not four OSDs, all up")
    expect(member(), "Pacemaker lacks node4")
    with manager.log_in() as cairn:
        expect(not cairn.newcomers(), "the console still lists the server")
    return (time.monotonic() - start) / 60


def added(room: Path) -> str:
    """Make it the fourth node."""
    return (
        f"3 clicks and nothing typed; a node with an OSD after {confirm(room, 'Make it a node', 'Add node4'):.0f} min"
    )


def replaced(room: Path) -> str:
    """Lose that server's disks, put in others, and ask for the installer at its keyboard."""
    expect(member(), "there is no node4 to replace")
    lab = Lab(room)
    old = next(node for node in lab.plan.nodes if node.empty)
    assert old.empty
    new = replace(old, empty=replace(old.empty, disks=("/dev/disk/by-id/ata-SYSTEM_other",)))
    lab.qemu.plan = lab.plan = replace(lab.plan, nodes=tuple(new if node is old else node for node in lab.plan.nodes))
    lab.qemu.reinstall(new, lab.gateway, keep_disks=False)
    screen = lab.qemu.directory(new) / "console.log"
    screen.write_text("")
    lab.qemu.start(new)
    wait(lambda: [] if b"Press i" in screen.read_bytes() else ["the manager doesn't know the node"], 600)
    execute(screen.with_name("monitor"), "send-key", keys=[{"type": "qcode", "data": "i"}])
    lab.start([new])
    wait(lambda: ["Pacemaker has not lost node4"] if member() else [], 600)
    wait(lambda: [] if "3 up" in on("10.87.0.11", "ceph osd stat") else ["Ceph has not lost node4"], 600)
    return f"3 clicks and nothing typed; back with a new OSD after {confirm(room, *['Replace node4'] * 2):.0f} min"


if __name__ == "__main__":
    os.environ.update(LAB_NAME=str(Path(sys.argv[1]).resolve()), LAB_OSD_SIZE="120G")
    main(served, added, replaced)
