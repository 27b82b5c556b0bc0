"""Taking things away: disks through the trash, an image, and a bridge."""

from __future__ import annotations

import pytest
from cairn.models import Edit, NetworkEdit, NetworkKind

from tests.lab.day import media
from tests.lab.day.day import SMALL
from tests.lab.harness.basics import wait

pytestmark = pytest.mark.lab("default")
VM, DISK = "away1", "away1.disk1"


def stored(day, name, *, trashed):
    """Return an image as soon as the manager lists it."""

    def there():
        return [one for one in day.cairn.stored_images() if one.name == name and bool(one.trashed) == trashed]

    wait(lambda: [] if there() else [f"the manager doesn't list {name}"], 60)
    return there()[0]


def test_a_detached_disk_goes_to_the_trash_and_comes_back(lab, site, day):
    day.settle()
    day.provide(VM, SMALL | {"vm_disks": [*SMALL["vm_disks"], {"size": "64MiB"}]}, power="stopped")
    site.refuse(f"is a disk or CD of {VM}", "move_to_trash", "-e", f"image={DISK}")
    day.apply(day.cairn.propose(Edit(host=VM, settings={"vm_disks": SMALL["vm_disks"]})))
    disk = stored(day, DISK, trashed=False)
    assert [one.detached_from for one in day.cairn.occupants() if one.name == DISK] == [VM]
    day.finish(day.cairn.move_to_trash(disk))
    assert DISK not in day.rbd("ls vms")
    assert disk.id in site.succeed("trash")
    site.succeed("restore_from_trash", "-e", f"image={DISK}")
    assert f"id: {disk.id}" in day.rbd(f"info vms/{DISK}")
    day.rbd(f"snap create vms/{DISK}@mine")
    site.succeed("move_to_trash", "-e", f"image={DISK}")
    assert stored(day, DISK, trashed=True).id == disk.id
    site.succeed("delete_from_trash", "-e", f"image={DISK}", "-e", f"id={disk.id}")
    assert disk.id not in day.rbd("trash ls vms")


def test_a_removed_cd_leaves_the_pool(lab, day, tmp_path):
    day.settle()
    upload = day.cairn.upload(media.iso(tmp_path))
    name = f"base.away.{upload.checksum.removeprefix('sha256:')[:8]}"
    day.apply(day.cairn.add_image("away", upload.id))
    stored(day, name, trashed=False)
    day.apply(day.cairn.remove_image("away"))
    day.finish(day.cairn.delete_from_trash(stored(day, name, trashed=True)))
    assert name not in day.rbd("ls vms") + day.rbd("trash ls vms")


def test_a_removed_bridge_leaves_the_nodes(lab, day):
    def having():
        look = "ls /sys/class/net /etc/systemd/network"
        return [node for node in day.machines.nodes if "away0" in day.machines.run(node, look)]

    day.settle()
    bridge = {"kind": NetworkKind.BRIDGE, "name": "away0"}
    day.apply(day.cairn.propose_network(NetworkEdit(**bridge, new=True)))
    assert having() == list(day.machines.nodes)
    # The rule of the alert LinkDown tells bridges by this.
    assert day.machines.run(day.machines.nodes[0], "cat /sys/class/net/away0/name_assign_type").strip() == "3"
    day.apply(day.cairn.propose_network(NetworkEdit(**bridge, remove=True)))
    assert having() == []
