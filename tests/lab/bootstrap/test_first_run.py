"""bootstrap.yml on stock servers: from one command to the console, once more, and after the loss of the manager."""

from __future__ import annotations

import re
import time

import pytest
from cairn.models import Edit, RunState

pytestmark = [pytest.mark.lab("bootstrap", start="stock"), pytest.mark.story, pytest.mark.timeout(3 * 3600)]

# An emulated manager can spend the minute that it gives the nodes on packing the module for them.
PATIENT = """
set -e; sudo systemctl set-environment ANSIBLE_TIMEOUT=60; sudo systemctl restart cairn-manager
timeout 600 sh -c 'until ss -Hltn sport = 443 | grep .; do sleep 2; done'
"""


@pytest.mark.number(92)
def test_one_command_leads_to_the_console(room, record_property):
    start = time.monotonic()
    session = room.bootstrap().succeed()
    minutes = (time.monotonic() - start) / 60
    room.check_cluster(room.laptop)
    assert "nvme-LAB_data has data without a signature" in session.text
    assert "node3 is fenced only at the storage, not by its BMC" in session.text
    files = "".join(path.read_text() for path in room.laptop.inventory.rglob("*") if path.is_file())
    secrets = (room.laptop.passphrase(), "admin-of-lab", room.on("node3", "/etc/pacemaker/cairn/bmc-node1"))
    assert [one for one in secrets if one in files + session.text] == []
    lines = [line for line in (room.laptop.inventory / "hosts").read_text().splitlines() if "# " not in line]
    record_property("from the command to the console, with the packages already on the servers", f"{minutes:.1f} min")
    record_property("questions", len(session.asked))
    record_property("lines of the inventory", len(lines))


@pytest.mark.number(93)
def test_the_same_command_again_changes_nothing(room, record_property):
    files, start = room.laptop.files(), time.monotonic()
    session = room.bootstrap().succeed()
    record_property("the same command again", f"{time.monotonic() - start:.0f} s")
    assert re.findall(r"changed=[1-9]", session.text) == []
    assert room.laptop.files() == files
    room.check_precious()


@pytest.mark.number(94)
def test_the_servers_of_another_cluster_are_refused(room):
    laptop = room.other_laptop()
    session = laptop.bootstrap(room.servers, room.image, consent="no")
    assert session.finish() != 0
    assert "it is already part of a cluster" in session.text
    assert laptop.files() == []


@pytest.mark.number(95)
def test_a_lost_manager_is_restored_with_its_history_while_vms_run(room, record_property):
    settings = {"vm_memory": "384MiB", "vm_disks": [{"size": "4GiB"}], "ansible_host": "10.92.0.101"}
    room.laptop.run("ssh", f"debian@{room.manager(room.laptop)}", PATIENT)
    with room.console(room.laptop) as cairn:
        change = cairn.propose(Edit(host="web1", settings=settings, new=True))
        # Asking more often would take half of the emulated manager's time.
        *_before, done = cairn.follow(cairn.apply(change.id), every=10)
        assert done.state == RunState.DONE, [problem.text for problem in done.problems]
        node = str(cairn.vm("web1").node)
    process = room.on(node, "cat /run/libvirt/qemu/web1.pid")
    room.on("node1", "cairn vm power-off console")
    room.on("node1", "for image in $(rbd ls vms | grep ^console); do rbd rm vms/$image; done")
    laptop, start = room.other_laptop(), time.monotonic()
    variables = (f"restore={room.addresses['node2']}", f"recovery={room.laptop.inventory}/cairn-recovery.vault")
    laptop.bootstrap(*variables, passphrase=room.laptop.passphrase()).succeed()
    minutes = (time.monotonic() - start) / 60
    room.check_cluster(laptop)
    laptop.run("git", "-C", str(laptop.inventory), "fetch", f"cairn@{room.manager(laptop)}:inventory.git", "main")
    history = laptop.run("git", "-C", str(laptop.inventory), "log", "--format=%s", "FETCH_HEAD")
    assert "web1: new VM" in history
    assert room.on(node, "cat /run/libvirt/qemu/web1.pid") == process, "web1 was restarted"
    record_property("a lost manager restored", f"{minutes:.1f} min")
