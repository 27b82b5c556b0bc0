"""A local pool: which disks it takes, its shape, and what an interrupted rollback leaves."""

from __future__ import annotations

import io
from contextlib import nullcontext
from itertools import pairwise

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import Object, ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.local import setup, thin
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.local.pool import LocalPool
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.lvm.group import Group, Logical
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.pool import PoolSilent, Status

MIB, GIB, TIB = 1 << 20, 1 << 30, 1 << 40
ITEM = {"name": "fast", "devices": ["/dev/sd*"], "wipe": []}


def disk(kernel: str = "sdb", **more: object) -> Object:
    """An empty disk."""
    nothing = {key: [] for key in ("partitions", "holders", "mounts", "signatures", "other_paths")}
    own = {"path": f"/dev/{kernel}", "kernel": kernel, "aliases": [f"/dev/{kernel}"], "content": "c0ffee"}
    return nothing | own | {"sector": 512, "busy": False, "label": None, "lvm": None, "named": False} | more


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
        ([disk(), disk("sdc", sector=4096)], "/dev/sdc has sectors of 4096 bytes, but the pool's other"),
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
    row = {"lv_size": "1000", "data_percent": used, "metadata_percent": used and "12.50", "lv_health_status": health}
    monkeypatch.setattr(Group, "report", lambda *_words: [row])
    if free is None:
        with pytest.raises(PoolSilent, match="The pool fast is"):
            LocalPool("fast", {}).status()
    else:
        assert LocalPool("fast", {}).status() == Status(1000, free, metadata=0.125)


def test_a_device_with_other_sectors_than_the_pool_is_refused_before_it_is_erased() -> None:
    resource = setup.LocalPools({})
    resource.surveys["fast"] = setup.Survey(new=[disk(signatures=["ext4"])], sector=4096)
    with pytest.raises(ResourceError, match="sdb has sectors of 512 bytes, but the pool's other devices have 4096"):
        resource.plan({"size": TIB, "unused": False}, ITEM | {"wipe": ["sdb@c0ffee"]})


class Lvm:
    """A group with one volume. As in LVM, the metadata has a spare of its size, and both need free extents."""

    def __init__(self, monkeypatch, size: int, data: int = 0, metadata: int = 0) -> None:
        self.size, self.data, self.metadata, self.used, self.chunk = size, data, metadata, 0, thin.chunk_for(size)
        self.volumes = {"a": Logical("a", MIB, ("cairn.id=7",))}
        monkeypatch.setattr(
            Group, "logicals", lambda _self: self.volumes | ({thin.THIN: Logical("+", 0)} if self.data else {})
        )
        monkeypatch.setattr(Group, "report", lambda *_words: [self.row()])
        monkeypatch.setattr(Group, "run", lambda _self, *words: self.run(*words))
        monkeypatch.setattr(LocalPool, "metadata_lock", lambda _self: nullcontext(0))
        self.pool = LocalPool("fast", {})

    @property
    def free(self) -> int:
        return self.size - self.data - 2 * self.metadata

    def row(self) -> dict[str, str]:
        sizes = {"vg_size": self.size, "vg_free": self.free, "lv_size": self.data, "lv_metadata_size": self.metadata}
        percent = {"data_percent": 3, "metadata_percent": 100 * self.used / (self.metadata or 1)}
        return {
            key: str(one) for key, one in (sizes | percent | {"chunk_size": self.chunk, "lv_health_status": ""}).items()
        }

    def run(self, _tool: str, *words: str) -> None:
        given = dict(pairwise(words))
        if "--snapshot" in words:
            self.volumes[given["--name"]] = Logical(given["--name"], MIB, (given["--addtag"],))
        self.data += int(given.get("--size", "0b")[:-1])
        self.metadata += int(given.get("--poolmetadatasize", "0b")[:-1])
        assert self.free >= 0, "Insufficient free space"

    def snapshot(self, name: str) -> None:
        with self.pool.open("a") as volume:
            volume.take_snapshot(name)


@pytest.mark.parametrize("size", [3 * GIB, TIB, 4 * TIB, 500 * TIB])
def test_a_new_pool_keeps_little_room_free_and_a_second_run_leaves_that(size: int, monkeypatch) -> None:
    lvm = Lvm(monkeypatch, size)
    setup.fill(lvm.pool.group)
    assert lvm.free >= 2 * min(3 * lvm.metadata, thin.MOST_METADATA - lvm.metadata) > 0
    assert (lvm.data > 0.95 * size, thin.wanted_growth(lvm.pool.group)) == (True, (0, 0))


def test_the_metadata_grows_with_the_snapshots_until_its_room_ends(monkeypatch) -> None:
    lvm = Lvm(monkeypatch, TIB)
    setup.fill(lvm.pool.group)
    for number, (used, grown) in enumerate([(0.9, 2), (1.9, 4), (3, 8), (5.9, 8)]):
        lvm.used = used * GIB
        lvm.snapshot(str(number))
        assert lvm.metadata == grown * GIB
    lvm.used = 6 * GIB
    with pytest.raises(ResourceError, match="fast takes no more snapshots, because 75% of its metadata is in use"):
        lvm.snapshot("last")
    assert len(lvm.volumes) == 5


def test_a_pool_without_free_extents_goes_on_and_a_new_device_helps_its_metadata_first(monkeypatch) -> None:
    lvm = Lvm(monkeypatch, TIB, TIB - 4 * GIB, 2 * GIB)
    lvm.used = 1.4 * GIB
    lvm.snapshot("a")
    assert thin.wanted_growth(lvm.pool.group) == (0, 0)
    lvm.used = 1.9 * GIB
    with pytest.raises(ResourceError, match="add a device"):
        lvm.snapshot("b")
    lvm.size += 8 * GIB
    setup.fill(lvm.pool.group)
    assert (lvm.data, lvm.metadata) == (TIB - 4 * GIB, 4 * GIB)
    lvm.snapshot("b")
