"""What every pool must do. To run it, derive a class `TestKIND` from `Contract`, with a fixture `pool`.

The pool needs 200 MiB. It may have volumes of others; those of the tests begin with `contract`, and are removed.
"""

from __future__ import annotations

import random
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.image.nbd import served
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.capabilities import STORED
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.names import HELD, UNFINISHED
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.pool import (
    Pool,
    Unsupported,
    VolumeBusy,
    VolumeMissing,
)

MIB = 1 << 20
NAME, OTHER, SIZE = "contract-1.disk0", "contract-2.disk0", 16 * MIB
LARGE = 4 << 40
OLD, NEW = random.Random(1).randbytes(MIB), random.Random(2).randbytes(MIB)


def write(pool: Pool, name: str, at: int, data: bytes) -> None:
    with pool.open(name) as volume:
        volume.write(at, data)
        volume.flush()


def read(pool: Pool, name: str, at: int, length: int, snapshot: str | None = None) -> bytes:
    with pool.open(name, snapshot=snapshot, read_only=True) as volume:
        return volume.read(at, length)


@contextmanager
def guest(pool: Pool, name: str) -> Iterator[None]:
    """Let QEMU have a volume as it would for a VM."""
    pool.acquire(name)
    try:
        with pool.qemu_image(name) as image, served("-f", image.format, *image.options, image.file) as export:
            export.write(0, NEW)
            export.flush()
            yield
    finally:
        pool.release(name)


class Contract:
    @pytest.fixture(autouse=True)
    def _volume(self, pool: Pool) -> Iterator[None]:
        """NAME exists, with OLD at its beginning."""
        pool.create(NAME, SIZE)
        write(pool, NAME, 0, OLD)
        yield
        for entry in pool.bin.entries():
            if entry["name"].startswith("contract"):
                pool.bin.purge(entry["id"])
        for name in pool.volumes():
            if name.startswith("contract"):
                pool.remove(name)

    @pytest.fixture
    def snapshots(self, pool: Pool) -> None:
        if not pool.can.snapshots:
            pytest.skip("this kind has no snapshots")

    def test_what_does_not_fit_is_refused(self, pool: Pool) -> None:
        status = pool.status()
        assert 0 < status.free <= status.size
        pool.refuse_overfill(MIB, "This")
        with pytest.raises(ResourceError, match=f"That takes .* the pool {pool.name} can take only"):
            pool.refuse_overfill(2 * status.size, "That")

    def test_a_new_volume_has_nothing_of_an_old_one(self, pool: Pool) -> None:
        write(pool, NAME, SIZE - MIB, OLD)
        with pool.open(NAME) as volume:
            volume.set_note("cairn.a", "old")
        before = pool.volumes()[NAME]
        pool.remove(NAME)
        assert NAME not in pool.volumes()
        pool.create(NAME, SIZE)
        with pool.open(NAME, read_only=True) as volume:
            assert (volume.size(), volume.notes(), volume.snapshots()) == (SIZE, {}, {})
            assert volume.read(0, SIZE) == bytes(SIZE)
        assert pool.volumes()[NAME] != before

    def test_no_volume_is_overwritten(self, pool: Pool) -> None:
        pool.create(OTHER, MIB + 1)
        before = pool.volumes()
        with pytest.raises(ResourceError):
            pool.create(NAME, SIZE)
        with pytest.raises(ResourceError):
            pool.rename(OTHER, NAME)
        assert (pool.volumes(), read(pool, NAME, 0, MIB)) == (before, OLD)
        assert read(pool, OTHER, MIB, 1) == b"\0"

    def test_a_missing_volume_is_told_from_other_faults(self, pool: Pool) -> None:
        for call in (pool.remove, pool.trash, lambda name: read(pool, name, 0, 1)):
            with pytest.raises(VolumeMissing):
                call(OTHER)

    def test_threads_write_anywhere_and_the_extents_have_it_all(self, pool: Pool) -> None:
        parts = {at: NEW[: at % 9999 + 1] for at in range(MIB + 1, SIZE - MIB, 2 * MIB + 77)}
        expected = bytearray(OLD.ljust(SIZE, b"\0"))
        with pool.open(NAME) as volume, ThreadPoolExecutor(4) as threads:
            list(threads.map(volume.write, parts, parts.values()))
            volume.flush()
        for at, data in parts.items():
            expected[at : at + len(data)] = data
        found = bytearray(SIZE)
        with pool.open(NAME, read_only=True) as volume:
            for at, length in volume.extents():
                found[at : at + length] = volume.read(at, length)
        assert found == expected

    def test_a_volume_occupies_at_least_its_data(self, pool: Pool) -> None:
        # LVM rounds its percentage. Ceph tells it by other means, slowly.
        assert 0.99 * MIB <= pool.occupied().get(NAME, MIB) <= SIZE

    def test_a_volume_of_4_tib_takes_only_its_data_or_is_refused(self, pool: Pool) -> None:
        if not pool.can.thin or pool.can is STORED:
            with pytest.raises(ResourceError):
                pool.create(OTHER, LARGE)
            assert OTHER not in pool.volumes()
            return
        pool.create(OTHER, LARGE // 2)
        places = (0, LARGE // 2 - MIB // 2, LARGE - MIB)
        with pool.open(OTHER) as volume:
            volume.grow(LARGE)
        for at in places:
            write(pool, OTHER, at, OLD)
        with pool.open(OTHER) as volume:
            volume.take_snapshot("a")
        write(pool, OTHER, places[-1], NEW)
        assert (read(pool, OTHER, places[-1], MIB), read(pool, OTHER, places[-1], MIB, "a")) == (NEW, OLD)
        with pool.open(OTHER) as volume:
            volume.roll_back("a")
            volume.remove_snapshot("a")
        with pool.open(OTHER, read_only=True) as volume:
            data = b"".join(volume.read(*part) for part in volume.extents() if part[1] <= SIZE)
            assert (volume.size(), pool.sizes()[OTHER], data.count(OLD)) == (LARGE, LARGE, len(places))
        assert max(len(data), pool.occupied().get(OTHER, 0)) <= 2 * SIZE

    def test_it_grows_with_zeros_and_never_shrinks(self, pool: Pool) -> None:
        with pool.open(NAME) as volume:
            volume.grow(2 * SIZE)
            volume.grow(MIB)
            assert volume.size() == 2 * SIZE
        assert read(pool, NAME, 0, 2 * SIZE) == OLD.ljust(2 * SIZE, b"\0")

    def test_notes_data_and_id_follow_a_rename(self, pool: Pool) -> None:
        text = "<a b='c'>\"ü\"\r\n</a> " * (1000 if pool.can.snapshots else 10)
        notes = {"cairn.snapshot.A:b+c": text, "cairn.snapshot.a:b+c": "x", "cairn.other": "new"}
        with pool.open(NAME) as volume:
            for key, value in [("cairn.other", "old"), ("cairn.gone", "x"), *notes.items()]:
                volume.set_note(key, value)
            volume.remove_note("cairn.gone")
            volume.remove_note("cairn.gone")
        identity = pool.volumes()[NAME]
        pool.rename(NAME, OTHER + HELD)
        assert (pool.volumes()[OTHER + HELD], NAME in pool.volumes()) == (identity, False)
        with pool.open(OTHER + HELD, read_only=True) as volume:
            assert (volume.notes(), volume.note("cairn.other"), volume.note("cairn.gone")) == (notes, "new", None)
            assert volume.read(0, MIB) == OLD
        assert pool.notes_of({OTHER + HELD: identity}, "cairn.o") == {OTHER + HELD: {"cairn.other": "new"}}

    def test_the_tools_of_qemu_write_and_read_it(self, pool: Pool, tmp_path: Path) -> None:
        (tmp_path / "in").write_bytes(content := NEW.rjust(SIZE, b"\0"))
        pool.create(OTHER, SIZE)
        with pool.qemu_image(OTHER) as image:
            into = ["-n", "--target-is-zero", "-f", "raw", "-O", image.format, tmp_path / "in", image.file]
            subprocess.run(["qemu-img", "convert", *into], check=True)
        with pool.qemu_image(OTHER) as image:
            out = ["-f", image.format, *image.options, image.file, tmp_path / "out"]
            subprocess.run(["qemu-img", "convert", *out], check=True)
        assert read(pool, OTHER, 0, SIZE) == (tmp_path / "out").read_bytes() == content

    def test_the_disk_of_a_running_vm_stays(self, pool: Pool) -> None:
        with guest(pool, NAME):
            with pool.open(NAME, read_only=True) as volume:
                assert (len(volume.users()), volume.size()) == (1, SIZE)
            with pytest.raises(VolumeBusy):
                pool.remove(NAME)
        pool.release(NAME)
        with pool.open(NAME, read_only=True) as volume:
            assert (volume.users(), volume.read(0, MIB)) == ([], NEW)

    def test_a_volume_comes_back_from_the_trash(self, pool: Pool) -> None:
        identity = pool.volumes()[NAME]
        pool.trash(NAME)
        assert NAME not in pool.volumes()
        assert [(one["name"], one["size"]) for one in pool.bin.entries() if one["id"] == identity] == [(NAME, SIZE)]
        pool.bin.restore(identity, NAME)
        assert (read(pool, NAME, 0, MIB), pool.bin.came_back(identity)) == (OLD, True)

    def test_what_an_import_has_left_is_cleared(self, pool: Pool) -> None:
        pool.create(OTHER + UNFINISHED, MIB)
        assert (pool.clear_unfinished(OTHER, 1), pool.clear_unfinished(NAME, 1)) == (False, True)
        assert OTHER + UNFINISHED not in pool.volumes()

    def test_snapshots_are_taken_or_refused_by_name(self, pool: Pool) -> None:
        with pool.open(NAME) as volume:
            if pool.can.snapshots:
                volume.take_snapshot("a")
            else:
                with pytest.raises(Unsupported, match=f"{pool.name} is {pool.can.title}"):
                    volume.take_snapshot("a")
            assert ("a" in volume.snapshots()) == pool.can.snapshots

    @pytest.mark.usefixtures("snapshots")
    def test_a_rollback_keeps_all_snapshots_and_notes(self, pool: Pool) -> None:
        with pool.open(NAME) as volume:
            volume.take_snapshot("2")
            volume.grow(2 * SIZE)
        write(pool, NAME, 0, NEW)
        with pool.open(NAME) as volume:
            volume.take_snapshot("Daily-10:00+1.x")
            volume.set_note("cairn.a", "later")
        pool.rename(NAME, OTHER)
        with pool.open(OTHER) as volume:
            volume.roll_back("2")
        with pool.open(OTHER, read_only=True) as volume:
            there = volume.snapshots()
            assert sorted(there, key=there.__getitem__) == ["2", "Daily-10:00+1.x"]
            assert (volume.read(0, MIB), volume.size(), volume.notes()) == (OLD, SIZE, {"cairn.a": "later"})
        assert read(pool, OTHER, 0, MIB, "Daily-10:00+1.x") == NEW

    @pytest.mark.usefixtures("snapshots")
    def test_a_snapshot_is_read_while_its_vm_writes(self, pool: Pool) -> None:
        with pool.open(NAME) as volume:
            volume.take_snapshot("a")
            volume.take_snapshot("b")
            with pytest.raises(ResourceError):
                volume.take_snapshot("a")
            volume.remove_snapshot("b")
            assert list(volume.snapshots()) == ["a"]
        with guest(pool, NAME):
            assert read(pool, NAME, 0, MIB, "a") == OLD
