"""A local pool: which disks it takes, its shape, and what an interrupted rollback leaves."""

from __future__ import annotations

import io

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.pools.local import setup, thin
from ansible_collections.cairn.hci.plugins.module_utils.pools.local.pool import LocalPool
from ansible_collections.cairn.hci.plugins.module_utils.pools.lvm.group import Group, Logical
from ansible_collections.cairn.hci.plugins.module_utils.pools.pool import PoolSilent, Status
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object, ResourceError

MIB, TIB = 1 << 20, 1 << 40
ITEM = {"name": "fast", "devices": ["/dev/sd*"], "wipe": []}


def disk(kernel: str = "sdb", **more: object) -> Object:
    """An empty disk."""
    nothing = {key: [] for key in ("partitions", "holders", "mounts", "signatures", "other_paths")}
    own = {"path": f"/dev/{kernel}", "kernel": kernel, "aliases": [f"/dev/{kernel}"], "content": "c0ffee"}
    return nothing | own | {"busy": False, "label": None, "lvm": None, "named": False} | more


def plan(*disks: Object, wipe: tuple[str, ...] = (), unfinished: tuple[str, ...] = ()) -> Object:
    resource = setup.LocalPools({})
    resource.surveys["fast"] = setup.Survey(new=list(disks), unfinished=set(unfinished))
    return {change.field: change.after for change in resource.plan(None, ITEM | {"wipe": list(wipe)})}


def test_a_disk_is_erased_only_with_consent_to_its_present_content() -> None:
    disks = disk(signatures=["ext4"]), disk("sdc", label={"id": 1}), disk("sdd")
    with pytest.raises(ResourceError) as refused:
        plan(*disks, wipe=("sdb@0ld",))
    assert str(refused.value).splitlines() == [
        "/dev/sdb is not empty (ext4); to erase it, add sdb@c0ffee to storage_pools.fast.wipe.",
        "/dev/sdc holds an OSD of Ceph; to erase it, add sdc@c0ffee to storage_pools.fast.wipe.",
    ]
    assert plan(*disks, wipe=("sdb@c0ffee", "sdc@c0ffee")) == {
        "erased": ["/dev/sdb", "/dev/sdc"],
        "devices": ["/dev/sdb", "/dev/sdc", "/dev/sdd"],
    }


@pytest.mark.parametrize(
    ("disks", "words"),
    [
        ([], "No disk of this node matches"),
        ([disk(mounts=["/srv"])], "is mounted on /srv"),
        ([disk(holders=["md0"])], "is in use by md0"),
        ([disk(lvm={"group": "vg", "devices": 2, "volumes": []})], "shares the volume group vg"),
        ([disk(wwn="0x51", other_paths=["sdc"]), disk("sdc", wwn="0x51")], "are the same disk"),
        ([disk(partitions=["sdb1"]), disk("sdb1")], "overlap"),
    ],
)
def test_no_consent_is_enough_for_these(disks: list[Object], words: str) -> None:
    with pytest.raises(ResourceError, match=words):
        plan(*disks, wipe=("sdb@c0ffee",))


def test_the_disk_of_an_interrupted_run_needs_no_consent() -> None:
    begun = disk(lvm={"group": None, "devices": 1, "volumes": []})
    assert plan(begun, unfinished=("/dev/sdb",)) == {"devices": ["/dev/sdb"]}
    with pytest.raises(ResourceError, match="is an LVM physical volume"):
        plan(begun)


@pytest.mark.parametrize("size", [64 * MIB, TIB, 4 * TIB, 30 * TIB, 500 * TIB])
def test_the_metadata_is_enough_for_a_pool_that_has_doubled(size: int) -> None:
    chunk = thin.chunk_for(size)
    assert 2 * size // chunk * thin.METADATA_PER_CHUNK <= thin.metadata_for(2 * size, chunk) < 15.81 * 1024 * MIB
    assert (chunk == 64 << 10) == (size <= TIB)


def test_the_extents_cover_every_mapping() -> None:
    dump = b"""<superblock uuid="" time="1" transaction="2" version="2" data_block_size="128" nr_data_blocks="0">
      <def name="7"><single_mapping origin_block="150" data_block="9" time="0"/></def>
      <device dev_id="1" mapped_blocks="4" transaction="0" creation_time="0" snap_time="1">
        <single_mapping origin_block="0" data_block="0" time="0"/>
        <range_mapping origin_begin="31" data_begin="1" length="2" time="0"/>
        <single_mapping origin_block="80" data_block="3" time="0"/><ref name="7"/>
      </device></superblock>"""
    assert list(thin.mapped(io.BytesIO(dump), 10 * MIB)) == [(0, 3 * MIB), (5 * MIB, MIB), (9 * MIB, MIB)]


@pytest.mark.parametrize(("there", "size"), [({"a": 1, "a+": 2}, 1), ({"a+": 2}, 2)])
def test_a_volume_exists_at_every_step_of_a_rollback(there: dict[str, int], size: int, monkeypatch) -> None:
    found = {name: Logical(name, size, ("cairn.id=7",)) for name, size in there.items()}
    others = {name: Logical(name, 9) for name in ("+pool", "+snapshot.7.1", "of-somebody-else")}
    monkeypatch.setattr(Group, "logicals", lambda _self: found | others)
    pool = LocalPool("fast", {})
    assert (pool.volumes(), pool.sizes()) == ({"a": "7"}, {"a": size})


@pytest.mark.parametrize(
    ("used", "health", "free"),
    [("25.00", "", 750), ("25.00", "metadata_read_only", 0), ("25.00", "partial", None), ("", "", None)],
)
def test_a_pool_that_can_not_write_has_no_room(used: str, health: str, free: int | None, monkeypatch) -> None:
    row = {"lv_size": "1000", "data_percent": used, "lv_health_status": health}
    monkeypatch.setattr(Group, "report", lambda *_words: [row])
    if free is None:
        with pytest.raises(PoolSilent, match="The pool fast is"):
            LocalPool("fast", {}).status()
    else:
        assert LocalPool("fast", {}).status() == Status(1000, free)
