"""A prediction and a result speak of their change alone, and its run knows what it is about."""

from __future__ import annotations

from cairn.models import ChangeState, Edit, RunState
from cairn.server.runs.differences import differences, later

from ..conftest import OPS1
from ..test_changes import memory
from .conftest import done, texts

WILL = "Not part of this change, but the same run will do it: "
DETACHES = f"{WILL}db1: disk1 is detached, and stays in its pool with its data"
BESIDES = "Not part of this change, but done by the same run: "


def said(module, name, before, after):
    return list(differences({"before": {name: before}, "after": {name: after}}, module))


DETACHED = said("vm", "db1", {"disks.disk1": {"bus": "virtio"}}, {"disks.disk1": None})


def test_a_new_iso(changes, runs):
    images = changes.inventory.declared().find("vms")["vm_images"]
    iso = {"url": "http://192.0.2.1/tools.iso", "checksum": f"sha256:{'c' * 64}", "preload": True}
    runs.effects = said("rbd_image", "vms/base.tools.cccccccc", {}, {"protected": ["base"]})
    runs.effects += DETACHED
    change = changes.propose(
        [Edit(host="vms", whole_group=True, settings={"vm_images": images | {"tools": iso}})], OPS1
    )
    assert texts(change) == [
        "The image tools is added. It is copied to the cluster's storage now.",
        DETACHES,
    ]
    assert runs.edited[change.run].variables == ["vm_images"]


def test_a_new_bridge(changes, runs):
    bridges = {"lan": {"ports": ["eno1"]}, "dmz": {"ports": ["eno3"]}}
    runs.effects += said("bridge", "lab", {}, {"name": "lab"}) + said("bridge", "dmz", {}, {"name": "dmz"})
    change = changes.propose([Edit(host="nodes", whole_group=True, settings={"network_bridges": bridges})], OPS1)
    assert texts(change)[0].startswith("The bridge dmz is created")
    assert texts(change)[2:] == [f"{WILL}web1: memory 2 → 4 GiB", f"{WILL}lab: new bridge"]
    assert texts(done(changes, change))[2:] == [f"{BESIDES}web1: memory 2 → 4 GiB", f"{BESIDES}lab: new bridge"]


def test_what_vms_take_over_from_a_node_is_the_change_s_own(changes, runs):
    runs.effects = said("vm", "web1", {"cpu_model": "Haswell"}, {"cpu_model": "Westmere"}) + DETACHED
    change = changes.propose(
        [Edit(host="node4", new=True, group="nodes", settings={"ansible_host": "192.0.2.14"})], OPS1
    )
    assert texts(change)[1:] == ["web1: cpu_model Haswell → Westmere", DETACHES]


def test_a_group_s_setting_concerns_the_vms_that_inherit_it(changes, runs):
    runs.effects += DETACHED
    change = changes.propose([Edit(host="vms", whole_group=True, settings={"vm_memory": "4GiB"})], OPS1)
    assert texts(change) == ["web1: memory 2 → 4 GiB", DETACHES]


def test_other_settings_of_the_same_vm(changes, runs):
    change = changes.propose(memory("4GiB"), OPS1)
    runs.effects += [*said("vm", "web1", {"power": "running"}, {"power": "stopped"}), later("web1", "firmware")]
    result = done(changes, change)
    assert texts(result) == ["web1: memory 2 → 4 GiB. No restart.", f"{BESIDES}web1 shuts down"]
    assert result.state == ChangeState.APPLIED


def test_another_run_was_faster(changes, runs):
    runs.effects = said("vm", "new1", {}, {"name": "new1"})
    change = changes.propose([Edit(host="new1", new=True)], OPS1)
    runs.effects = []
    assert texts(done(changes, change))[:2] == ["new1 is created.", "An earlier run had done that for new1 already."]


def test_a_second_attempt_only_touches_its_vms(changes, runs):
    change = changes.propose(memory("4GiB"), OPS1)
    runs.end(changes.apply(change.id, OPS1).id, RunState.FAILED, "No node answers.")
    again = changes.apply(change.id, OPS1)
    assert (again.about, runs.edited[again.id].variables) == (["web1"], ["vm_memory"])
