"""Snapshots with memory, images of VMs, independent clones, and emptying the trash."""

from __future__ import annotations

import pytest

from tests.lab.harness.machines import Machines

pytestmark = pytest.mark.lab("default")
GONE = {"vm_state": "absent", "vm_delete_disks": True}
# A tmpfs, so only the guest's memory has it.
COUNTER = "/tmp/remembered/counter"
BOOT = "cat /proc/sys/kernel/random/boot_id"


@pytest.fixture
def machines(lab):
    return Machines(lab.inventory)


def test_a_counter_in_memory_returns_with_its_snapshot(play, machines):
    machines.await_ssh("web2")
    machines.run("web2", f"mkdir -p /tmp/remembered && mount -t tmpfs none /tmp/remembered && echo 1 > {COUNTER}")
    boot = machines.boot("web2")
    play("vm/snapshot", vms="web2", snapshot="awake", with_memory=True)
    machines.run("web2", f"echo 2 > {COUNTER}")
    play("vm/rollback", vm="web2", snapshot="awake")
    machines.await_ssh("web2")
    assert machines.run("web2", f"cat {COUNTER}; {BOOT}").split() == ["1", boot]
    play("vm/remove_snapshot", vm="web2", snapshot="awake")
    assert "cairn-memory" not in machines.run("alpha", "rbd ls vms")
    assert not any(machines.ask(node, "ls /var/lib/cairn/memory") for node in machines.nodes)
    # Its clock is behind, which later tests must not inherit.
    play("vm/power", vms="web2", power="restarted")
    machines.await_ssh("web2")


def test_vms_from_a_template_become_independent_and_leave_nothing(play, site, machines):
    hosts, tiny = site.tree["vms"]["hosts"], site.tree["vms"]["children"]["tiny"]["hosts"]
    machines.await_ssh("web1")
    machines.run("web1", "echo golden > /data/note && sync")
    play("vm/make_image", vm="web1", image="gold")
    hosts["first"], tiny["first"] = {"ansible_host": "10.90.0.141", "vm_image": "gold", "vm_power": "stopped"}, None
    play("site", "--tags", "vm")
    assert "base.gold.ffffffff" in machines.run("alpha", "rbd info vms/first.disk0")
    play("vm/flatten", vms="first")
    assert "parent:" not in machines.run("alpha", "rbd info vms/first.disk0")
    hosts["second"], tiny["second"] = {"ansible_host": "10.90.0.142", "vm_from": "first"}, None
    play("site", "--tags", "vm")
    del hosts["second"]["vm_from"]
    hosts["first"] |= GONE
    play("site", "--tags", "vm")
    assert "parent:" not in machines.run("alpha", "rbd info vms/second.disk0")
    play("empty_trash", vms="first")
    assert "first.disk0" not in machines.run("alpha", "rbd trash ls vms")
    assert Machines(site.path).inside("second", "cat /data/note") == "golden"
    hosts["second"] |= GONE
    play("site", "--tags", "vm")
    for vm in ("first", "second"):
        del hosts[vm], tiny[vm]
    play("move_to_trash", image="base.gold.ffffffff")
    play("empty_trash", everything=True)
    assert not {"second.disk0", "base.gold.ffffffff"} & set(machines.run("alpha", "rbd trash ls vms").split())
