"""A VM's identity through its life: in its record, on its disks, and in the trash."""

from __future__ import annotations

from contextlib import nullcontext, suppress
from dataclasses import replace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import identities
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.custody import Move, Stage
from ansible_collections.cairn.hci.plugins.module_utils.cluster.volumes import seeds
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.directory.pool import DirectoryPool
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.ceph import CephStore
from ansible_collections.cairn.hci.plugins.module_utils.verbs.identities import Identities
from ansible_collections.cairn.hci.plugins.module_utils.verbs.move_to_cluster.ticket import (
    DETAILS,
    from_ticket,
    to_ticket,
)
from ansible_collections.cairn.hci.plugins.module_utils.verbs.trash import resource as trash

from tests.unit.store import MemoryStore

from ..engines.pools.contract import MIB
from ..engines.pools.test_jobs_on_pools import Node

X = "a" * 32


class Life(Node):
    def __init__(self, monkeypatch, folder):
        super().__init__(monkeypatch, folder)
        self.store, self.pool = self.storage.store("vms"), self.storage["nas"]
        for module in (trash, seeds):
            monkeypatch.setattr(module, "open_store", lambda: nullcontext(self.store))

    def set(self, state, name="web1"):
        """Run the module, and return the identity."""
        self.run(Identities, {"name": name, "state": state})
        return identities.of(self.store, name).get("identity")

    def create(self):
        identity = self.set("new")
        for disk in ("disk0", "data"):
            self.pool.create(f"web1.{disk}", MIB)
        return identity

    def discard(self, second):
        """Remove web1 with its disks, and return the ID of the first one in the trash."""
        self.set("absent")
        for disk in ("disk0", "data"):
            self.pool.rename(f"web1.{disk}", f"web1.{disk}.cairn-trash-{second}")
        return next(one["id"] for one in self.pool.bin.entries() if one["name"] == "web1.disk0")


@pytest.fixture
def life(monkeypatch, tmp_path):
    return Life(monkeypatch, tmp_path)


def back(number=None):
    return {"pool": "nas", "name": "web1.disk0", "id": number, "state": "restored"}


def test_an_existing_vm_gets_an_identity_once(life):
    life.define("nas")
    life.change(Identities, {"name": "web1", "state": "present"})
    assert identities.of(life.store, "web1")["unsorted"] == "web1"
    life.change(Identities, {"name": "web1", "state": "absent"})
    assert identities.of(life.store, "web1") == {}


def test_a_vm_comes_back_with_its_disks_also_after_a_namesake(life):
    first = life.create()
    assert (life.set("present"), life.set("absent"), life.set("present")) == (first, None, first)
    old = life.discard(1)
    assert life.create() not in (first, None)
    life.discard(2)
    life.run(trash.Trash, back(old))
    # The plan may be older than the restore.
    assert life.set("new") == first


def test_a_vm_that_was_removed_behind_our_back_leaves_its_namesake_nothing(life):
    assert life.set("new") != life.set("new")


def test_a_plan_from_before_a_renaming_does_not_take_the_identity_away(life):
    first = life.create()
    assert life.set("new") == first


def test_a_copy_does_not_get_the_identity_on_its_disks(life):
    first = life.create()
    life.set("absent")
    life.pool.rename("web1.data", "clone.disk0")
    assert life.set("present", "clone") != first
    identities.renew(life.store, {"www1": {"identity": first}})
    assert life.set("present") != first


@pytest.mark.parametrize("has_passport", [True, False])
def test_the_disk_of_an_earlier_vm_only_leaves_the_trash_by_its_id(life, has_passport):
    life.create()
    if not has_passport:
        identities.renew(life.store, {"web1": {}})
    old = life.discard(1)
    life.set("new")
    assert f"an earlier VM with this name; to get it, set id to {old}" in life.refusal(trash.Trash, back())
    life.change(trash.Trash, back(old))


@pytest.mark.parametrize("writes", range(4))
def test_an_interrupted_removal_keeps_the_identity(life, monkeypatch, writes):
    first, left = life.create(), [writes]

    def counted(function):
        def call(*given, **options):
            if not options.get("read_only"):
                left[0] -= 1
                if left[0] == -1:
                    raise InterruptedError
            return function(*given, **options)

        return call

    with monkeypatch.context() as patch, suppress(InterruptedError):
        patch.setattr(DirectoryPool, "open", counted(DirectoryPool.open))
        patch.setattr(CephStore, "put", counted(CephStore.put))
        life.set("absent")
    assert (left[0] < 0) == (writes < 3)
    assert (life.set("present"), life.set("absent"), life.set("present")) == (first, None, first)


def test_a_seed_gets_the_instance_with_which_its_vm_has_come_back(life):
    identities.renew(life.store, {"web1": {"identity": X, "instance": "first-name"}})
    life.pool.create("web1.disk0", MIB)
    assert (life.set("absent"), life.set("present")) == (None, X)
    item = {"name": "web1.seed", "pool": "vms", "file": None, "state": "present", "meta_data": {}, "files": {}}
    item |= {"user_data": {}, "network_config": None}
    made = seeds.Seeds(item | {"conf": "", "client": "", "timeout": 1})
    made.open()
    made.read([item])
    made.normalise(item, None)
    assert b"first-name" in made.content["vms/web1.seed"]["meta-data"]


@pytest.mark.parametrize("shown", [{"identity": X}, {"identity": "x,requested"}, {}])
def test_a_vm_brings_its_identity_to_another_cluster(shown):
    store, details = MemoryStore(), {name: kind() for name, kind in DETAILS[Stage.OFFERED].items()}
    identities.renew(store, {"web1": {"identity": "b" * 32, "inherited": ["1"]}})
    offer = replace(Move("web1", Stage.OFFERED, "east", 1, "node1"), details=details | shown)
    identities.arrive(store, "web1", identities.passport(from_ticket(to_ticket(offer), target=True).details))
    found = identities.of(store, "web1")
    assert (found["identity"] == X, "inherited" in found) == (shown == {"identity": X}, False)
    assert identities.passport(found)["identity"] != "b" * 32
