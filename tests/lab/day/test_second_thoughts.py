"""Changing one's mind, in a browser: tasks that overlap, and things that are taken away or brought back.

Each test leaves pictures of its pages in build/screenshots.
"""

from __future__ import annotations

import pytest
from cairn.models import UNDER_WAY, Edit, NetworkEdit, NetworkKind, RunState

from tests.lab.day.day import SMALL
from tests.lab.harness.changes import of_vms, predicted

pytestmark = pytest.mark.lab("default")
VM, OTHER, RENAMED, BRIDGE = "mind1", "mind2", "mind3", "mind0"
# A guest that ignores its shutdown makes a Stop that lasts.
DEAF = "cd /sbin && echo '#!/bin/sh' > deaf && chmod +x deaf && ln -sf deaf poweroff && ln -sf deaf shutdown"
SLOW = SMALL | {"vm_shutdown_timeout": 600}


@pytest.fixture
def picture(request, browser):
    folder = request.config.rootpath / "build/screenshots"
    folder.mkdir(exist_ok=True)
    return lambda name: browser.save_screenshot(str(folder / f"{name}.png"))


def with_note(day, vm):
    day.inside(day.provide(vm), "echo mine > /data/note && sync")
    return vm


def test_undo_a_removal(user, day, picture):
    user.begin("remove a VM", "VMs", with_note(day, VM))
    user.click("More", "Remove")
    user.pick("Its disks", "Move them to the trash")
    user.predict("Its disks go to the trash", "Remove")
    user.confirm("Remove", lambda: f"{VM}.disk0" in day.rbd("trash ls vms"))
    user.begin("undo a removal")
    user.click("Revert")
    user.predict(f"{VM} gets back from the trash")
    picture("undo-a-removal")
    user.confirm("Apply", lambda: day.home(VM))
    assert day.inside(VM, "cat /data/note") == "mine"


def test_rename(user, day, picture):
    user.begin("rename", "VMs", with_note(day, VM))
    user.click("More", "Rename")
    user.type("New name", RENAMED)
    user.predict(f"{VM} is shut down, and starts again as {RENAMED}", "Rename")
    picture("rename")
    user.confirm("Rename", lambda: day.home(RENAMED) and not day.home(VM))
    assert day.inside(RENAMED, "cat /data/note") == "mine"
    assert f"{VM}." not in day.rbd("ls vms")


def test_remove_a_disk_for_good(user, day, picture):
    disk = f"{VM}.disk1"
    day.provide(VM, SMALL | {"vm_disks": [*SMALL["vm_disks"], {"size": "64MiB"}]}, power="stopped")
    user.begin("detach a disk", "VMs", VM)
    user.click("Detach", row="^disk1")
    user.predict("disk1", "Detach")
    user.confirm("Detach", lambda: day.latest().state == "applied")
    user.close()
    user.click("Add a disk")
    user.predict("name: disk2")
    picture("add-a-disk")
    user.close()
    user.begin("delete a detached disk")
    user.click("Delete in Storage")
    user.click("Delete", row=f"^{disk}", within="[aria-labelledby=detached]")
    user.confirm("Move to the trash", lambda: disk in day.rbd("trash ls vms"))
    user.close()
    user.read(disk, "[aria-labelledby=trash]")
    user.browser.execute_script("document.querySelector('#trash').scrollIntoView()")
    picture("trash")
    user.begin("empty the trash")
    user.click("Delete", row=f"^{disk}", within="[aria-labelledby=trash]")
    user.confirm("Delete for good", lambda: disk not in day.rbd("trash ls vms") + day.rbd("ls vms"))


def test_a_change_passes_a_new_bridge_which_is_then_removed(user, day):
    def having():
        return [node for node in day.machines.nodes if day.machines.ask(node, f"ip link show {BRIDGE}")]

    day.provide(OTHER, SLOW)
    change = day.cairn.propose_network(NetworkEdit(kind=NetworkKind.BRIDGE, name=BRIDGE, new=True))
    bridge = day.cairn.apply(predicted(day.cairn, change).id)
    user.begin("add memory beside a new bridge", "VMs", OTHER)
    user.click("Change", row="^Memory")
    user.type("Memory", "256M")
    user.predict("vm_memory: 256MiB")
    user.confirm("Apply", lambda: "262144" in day.at_home(OTHER, f"virsh dominfo {OTHER}"))
    assert day.cairn.run(bridge.id).state in UNDER_WAY
    assert [one.text for one in of_vms(day.latest(), [OTHER])] == [f"{OTHER}: memory 128 → 256 MiB. No restart."]
    day.finish(bridge)
    assert "262144" in day.at_home(OTHER, f"virsh dominfo {OTHER}")
    assert having() == list(day.machines.nodes)
    user.close()
    user.begin("remove a bridge")
    user.click("Networks")
    user.click("Change", within=f"h2:has([href*='/{BRIDGE}'])")
    user.click("Remove", within=".drawer footer")
    user.predict(BRIDGE, "Remove")
    user.confirm("Remove", lambda: not having())


def test_what_waits_is_cancelled_and_a_power_off_never_waits(user, day, picture):
    day.provide(VM, power="stopped")
    day.inside(day.provide(OTHER, SLOW), DEAF)
    stop = day.cairn.power([OTHER], "stopped")[0]
    snapshot = day.cairn.start("snapshot", {"vms": OTHER, "snapshot": "never"})
    day.apply(day.cairn.propose(Edit(host=VM, settings={"vm_vcpus": 2})))
    user.begin("cancel a task that waits")
    user.click("Tasks")
    user.read(rf"{OTHER}: snapshot never .*Waits for .*{OTHER}", ".tasks")
    picture("tasks")
    user.click("Cancel", row="snapshot never")
    user.check(lambda: day.cairn.run(snapshot.id).state == RunState.CANCELED)
    user.end()
    user.close()
    assert day.cairn.run(stop.id).state in UNDER_WAY
    user.begin("power off during another task", "VMs", OTHER)
    user.click("More", "Power off")
    user.confirm("Power off", lambda: not day.home(OTHER))
    assert "never" not in day.rbd(f"snap ls vms/{OTHER}.disk0")
