"""A further server boots the installer from the manager, and is confirmed in the console."""

from __future__ import annotations

import shutil
import time
from dataclasses import replace
from pathlib import Path

import pytest
from host import run, ssh_command
from login import find_manager
from qemu import KERNEL_OPTIONS, adapt_to_emulation
from qmp import execute
from stock import empty

from lab import Lab
from tests.console.steps import Console, start_browser
from tests.lab.harness.basics import ROOT, succeed, wait

pytestmark = [pytest.mark.lab("fourth"), pytest.mark.story, pytest.mark.timeout(12 * 3600)]

PICTURE = ROOT / "build/fourth.png"
PATIENCE = 3 * 3600


@pytest.fixture
def converge():
    """The manager serves the installer."""

    def install(lab):
        empty.build_image(KERNEL_OPTIONS)
        succeed(lab.inventory, "site", "-e", f"manager_pxe_source={empty.IMAGE}")

    return install


@pytest.fixture
def room(lab, tmp_path):
    """An inventory of the same lab that also has the empty server, of which the cluster must know nothing."""
    for path in (lab.inventory, Path(__file__).with_name("server.yml")):
        shutil.copy(path, tmp_path)
    return tmp_path


def on(address, command):
    """Run a command on a machine, by the lab's own way in."""
    return run(*ssh_command(address), command).strip()


def member():
    """Whether Pacemaker counts node4 as a member."""
    return "node4 member" in on("10.87.0.11", "crm_node --list")


def follow(console, reached, what):
    """Wait for a point in the run that the drawer shows. Fail as soon as the run does."""

    def there():
        time.sleep(3)  # Poll slowly: a busy browser would take the emulated server's core.
        verdict = console.one(".drawer :is(.progress, p.bad)")
        assert verdict.get_attribute("class") != "bad", console.one(".drawer").text
        return reached()

    console.wait(there, what, PATIENCE)


def confirm(room, link, button):
    """Confirm the waiting server in a browser, as node4. Return the time until it is done."""
    lab, manager = Lab(room), find_manager(room)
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
    assert on(server, "hostname; findmnt -no FSTYPE /").split() == ["node4", "ext4"]
    assert "4 osds: 4 up" in on("10.87.0.11", "ceph osd stat")
    assert member()
    with manager.log_in() as cairn:
        assert not cairn.newcomers()
    return f"{(time.monotonic() - start) / 60:.0f} min"


@pytest.mark.number(101)
def test_an_empty_server_boots_from_the_manager(room, record_property):
    start = time.monotonic()
    Lab(room).up()
    record_property("a server that boots from the manager answers on SSH", f"{(time.monotonic() - start) / 60:.1f} min")
    wait(lambda: [] if "Host key: " in on("10.87.0.14", "cat /etc/issue") else ["it shows no host key"], 600)


@pytest.mark.number(102)
def test_three_clicks_make_it_the_fourth_node(room, record_property):
    record_property("it is a node", confirm(room, "Make it a node", "Add node4"))


@pytest.mark.number(103)
def test_three_clicks_replace_it_after_the_loss_of_its_disks(room, record_property):
    assert member()
    lab = Lab(room)
    old = next(node for node in lab.plan.nodes if node.empty)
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
    record_property("it is replaced", confirm(room, "Replace node4", "Replace node4"))
