"""The console and the API of a cluster with a mirrored pool, and no Ceph."""

from __future__ import annotations

import pytest
from cairn.cli import show
from cairn.models import CopyTrouble, Edit, OtherPool, Storage

from ..conftest import OPS1
from .conftest import GIB, Desk

NO_SNAPSHOTS = "plain has a disk in twin, a mirrored pool, which has no snapshots"


@pytest.fixture
def twins(desk: Desk) -> Desk:
    settings = {"storage_pools": {"twin": {"kind": "mirrored", "devices": ["/dev/sdb"]}}, "ceph_osd_devices": []}
    whole = Edit(host="own", settings={"vm_disks": [{"size": f"{size}GiB"} for size in (11, 20, 30)]})
    change = desk.parts.changes.propose([whole, Edit(host="nodes", whole_group=True, settings=settings)], OPS1)
    desk.parts.changes.apply(change.id, OPS1)
    now = desk.cluster.now
    now.store, now.storage = "etcd", Storage(size=300 * GIB, used=160 * GIB)
    now.other_pools = [
        OtherPool(name="twin", kind="mirrored", node=node, size=100 * GIB, free=free * GIB)
        for node, free in {"node1": 10, "node2": 40, "node3": 90}.items()
    ]
    now.nodes = [node.model_copy(update={"osds": [], "monitor": True}) for node in now.nodes]
    for disk in (disk for vm in now.vms for disk in vm.disks):
        disk.pool = "twin"
    return desk


def trouble(desk: Desk, condition: str) -> None:
    desk.cluster.now.other_pools[0].troubles = [CopyTrouble(vm="plain", condition=condition, behind="node2")]


def verbs(desk: Desk) -> set[str]:
    return {verb["name"] for verb in desk.client.get("/api/v1/verbs").json()}


def test_no_snapshot_is_offered(twins: Desk) -> None:
    page = twins.text("/vms/plain")
    assert NO_SNAPSHOTS in page
    assert [link for link in ("/do/snapshot?", "settings/vm_snapshots") if link in page] == []


def test_a_snapshot_is_refused_before_any_run(twins: Desk) -> None:
    runs = len(twins.runs.list())
    assert NO_SNAPSHOTS in twins.client.post("/do/snapshot", data={"vms": "plain"}).text
    answer = twins.client.post("/api/v1/runs", json={"verb": "snapshot", "answers": {"vms": "plain"}})
    assert answer.is_client_error
    assert NO_SNAPSHOTS in answer.text
    assert len(twins.runs.list()) == runs


@pytest.mark.parametrize(
    ("condition", "words", "migrates"),
    [
        ("single", "The copy on node2 is missing", False),
        ("split", "Split brain", False),
        ("different", "The copies differ", True),
    ],
)
def test_the_page_of_a_vm_tells_of_its_copies(twins: Desk, condition: str, words: str, migrates: bool) -> None:
    trouble(twins, condition)
    lead = twins.text("/parts/vm/plain")
    assert (words in lead, "/do/migrate?" in lead) == (True, migrates)
    assert "/do/migrate?" in twins.text("/parts/vm/own")


def test_a_vm_is_not_said_to_run_on_all_nodes(twins: Desk) -> None:
    assert "only on the two that have its copies" in twins.text("/vms/plain")


@pytest.mark.parametrize(("condition", "mark"), [("single", "warn"), ("split", "bad")])
def test_the_storage_is_not_fine_while_a_vm_lacks_a_copy(twins: Desk, condition: str, mark: str) -> None:
    trouble(twins, condition)
    headline = twins.text("/storage").partition("<h1>")[2].partition("</h1>")[0]
    assert f"mark {mark}" in headline
    assert headline.endswith("1 VM is without two equal copies.")


def test_a_new_disk_needs_its_room_on_two_nodes(twins: Desk) -> None:
    assert "40 GiB are free" in twins.text("/new")


def test_what_needs_ceph_is_not_offered(twins: Desk) -> None:
    assert verbs(twins) & {"client", "demote", "promote", "resync", "remove_osd", "pair"} == {"pair"}
    assert "at once" not in twins.text("/vms/plain/saved").partition("replace the disks")[2].partition("</p>")[0]


def test_what_needs_a_mirrored_pool_is_not_offered_without_one(desk: Desk) -> None:
    assert verbs(desk) & {"client", "demote", "pair", "choose_copy"} == {"client", "demote"}


def test_the_command_line_has_no_column_for_osds(twins: Desk) -> None:
    assert [column.header for column in show.nodes(twins.cluster.now.nodes).columns][-1] == "Memory for VMs"
