"""The steps that make VMs in a cluster without Ceph."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.plugin_utils.vm import steps

from ..conftest import GIB, World, put
from ..made import made, names
from ..test_without_ceph import FAST, NAS, RUNNING, THREE

FOLDER, CD = "/var/lib/cairn/images", "base.cd.12345678"


@pytest.fixture
def bare(cluster: World) -> World:
    """A running cluster with a share on a NAS, and without VMs yet."""
    del cluster.nodes["ceph_osd_devices"]
    cluster.nodes["storage_pools"] = {"nas": NAS}
    for facts in cluster.facts.values():
        facts |= {"osd_devices": [], "images": {}, "image_files": []}
    RUNNING(cluster)
    return cluster


def with_cd(world: World) -> None:
    world.vms["vm_images"]["cd"] = {"url": "https://example.com/cd.iso", "checksum": "sha256:" + "12345678" * 8}
    world.hosts["web1"]["vm_cdroms"] = ["cd"]


def images_of(plan: Any, stage: str, node: str) -> dict[str, Any]:
    """Return the source of each image that a node gets, or the nodes that it asks."""
    found = made(plan, stage, node).get("node_image", {}).get("images", ())
    return {one["name"]: one["source"] or one["nodes"] for one in found}


def test_the_speaker_imports_the_image_and_copies_it_into_the_disks(bare: World) -> None:
    plan: Any = bare.plan()
    (upload,), calls = plan["uploads"], made(plan, steps.DISKS)
    base = upload["path"].rpartition("/")[2]
    assert list(calls) == ["node_image", "vm_identity", "rbd_image", "cloud_init_seed"]
    assert images_of(plan, steps.DISKS, "node1") == {base: upload["path"]}
    first = next(one for one in calls["rbd_image"]["images"] if one["name"] == "web1.disk0")
    assert (first["pool"], first["source"], first["clone_of"]) == ("nas", f"{FOLDER}/{base}", None)
    assert {one["pool"] for one in calls["cloud_init_seed"]["seeds"]} == {"vms"}
    assert made(plan, steps.LOCAL_DISKS, "node2") == {}


def test_a_vm_names_its_seed_and_variables_in_the_store_and_has_no_key(bare: World) -> None:
    bare.hosts["web1"] |= {"vm_firmware": "uefi", "vm_tpm": True}
    plan = steps.narrowed(bare.plan(), ["web1"], ["web1"])
    volumes = {one["name"]: one["pool"] for one in made(plan, steps.DISKS)["rbd_image"]["images"]}
    assert volumes == {"web1.disk0": "nas", "web1.nvram": "vms", "web1.tpm": "vms"}
    call = made(plan, steps.CLUSTER)["vm"]
    assert [call["vms"][0][part]["pool"] for part in ("cloud_init", "nvram")] == ["vms", "vms"]
    assert call["ceph_secret_uuid"] is None


def test_a_holder_copies_the_image_from_a_node_that_has_it_without_its_source(bare: World) -> None:
    bare.nodes["storage_pools"] = {"fast": FAST}
    bare.hosts["web1"]["vm_node"] = "node3"
    base = bare.plan()["images"][0]["name"]
    assert images_of(bare.plan(), steps.LOCAL_DISKS, "node3") == {base: THREE}
    bare.facts["node2"]["image_files"] = [base]
    plan = steps.narrowed(bare.plan(), ["web1"], [])
    assert (plan["uploads"], images_of(plan, steps.DISKS, "node1")) == ([], {})
    assert [images_of(plan, steps.LOCAL_DISKS, node) for node in THREE] == [{}, {}, {base: ["node2"]}]


def test_a_cd_goes_to_every_node_but_the_witness(bare: World) -> None:
    with_cd(bare)
    bare.hosts["node3"]["ha_witness"] = True
    bare.facts["node1"]["image_files"] = [CD]
    plan = steps.narrowed(bare.plan(), ["web1"], [])
    assert [images_of(plan, steps.LOCAL_DISKS, node) for node in THREE] == [{}, {CD: ["node1"]}, {}]
    assert made(plan, steps.CLUSTER)["vm"]["vms"][0]["cdroms"][0]["file"] == f"{FOLDER}/{CD}"


def test_what_exists_is_neither_made_again_nor_taken_for_a_dropped_pool(bare: World) -> None:
    room = {"kind": "nfs", "size": 100 * GIB, "free": 100 * GIB, "error": None}
    disks = {one["name"]: 1 for one in bare.plan()["disks"]}
    for node in THREE:
        put("facts", node, "pools", {"nas": room | {"volumes": disks}})(bare)
        put("facts", node, "images", {"vms/web1.seed": 1, "vms/web1.tpm": 1})(bare)
    plan = bare.plan()
    assert (plan["images"], [one for one in plan["disks"] if "source" in one]) == ([], [])
    bare.hosts["web1"] |= {"vm_state": "absent", "vm_delete_disks": True}
    calls = made(bare.plan(), steps.REMOVE)
    assert names(calls["rbd_image"]["images"]) == ["web1.disk0", "web1.tpm"]
    assert names(calls["cloud_init_seed"]["seeds"]) == ["web1.seed"]


def test_no_pool_has_the_name_of_the_store(bare: World) -> None:
    bare.nodes["storage_pools"] = {"vms": NAS}
    assert "seeds and UEFI variables are in vms; choose another name" in bare.errors()[0]


def test_all_nodes_copy_an_image_that_was_made_of_a_vm(bare: World) -> None:
    bare.facts["node2"]["image_files"] = ["base.gold.ffffffff"]
    bare.hosts["web1"]["vm_image"] = "gold"
    plan: Any = bare.plan()
    assert next(one for one in plan["disks"] if one["name"] == "web1.disk0")["source"] == f"{FOLDER}/base.gold.ffffffff"
    assert images_of(plan, "disks", "node1")["base.gold.ffffffff"] == ["node2"]
    assert images_of(plan, "local_disks", "node3") == {"base.gold.ffffffff": ["node2"]}
