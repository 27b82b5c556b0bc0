"""What a cluster does when a VM changes sides."""

from __future__ import annotations

import json
from contextlib import nullcontext
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.sites.record import RECORD, Held, reason_to_stay_off
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.names import ROLLED_BACK
from ansible_collections.cairn.hci.plugins.module_utils.verbs.second_cluster import job, point, promote
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.find import FoundVm

from tests.unit.ceph import Ioctx

# Ceph's states of mirror snapshots.
OWN, OWN_DEMOTED, COPIED, DEMOTED = range(4)
RBD = SimpleNamespace(
    RBD_SNAP_NAMESPACE_TYPE_USER=0,
    RBD_SNAP_MIRROR_STATE_PRIMARY_DEMOTED=OWN_DEMOTED,
    RBD_SNAP_MIRROR_STATE_NON_PRIMARY=COPIED,
    RBD_SNAP_MIRROR_STATE_NON_PRIMARY_DEMOTED=DEMOTED,
    ImageBusy=OSError,
)
EAST = {"pool": "vms", "site": "east", "peer": "west", "vms": {}}


def disks(site: str, term: int, *, copy: bool) -> list[Held]:
    """Return the only disk of web1."""
    return [Held("web1.disk0", "web1", copy, site, term, ("web1.disk0",))]


class Copy:
    """An image with a point and then these mirror snapshots. Like Ceph, it can be promoted whatever has arrived."""

    def __init__(self, *states: int, complete: bool = True) -> None:
        self.primary = self.rolled_back = False
        self.metadata: dict[str, str] = {}
        self.metadata_set, self.metadata_list = self.metadata.__setitem__, self.metadata.items
        self.snapshots: list[Any] = [{"id": 0, "name": "mirror-1", "namespace": 0}]
        for state in states:
            mirror = {"state": state, "complete": True, "primary_mirror_uuid": "west" * (state >= COPIED)}
            self.snapshots.append({"id": len(self.snapshots), "name": "", "namespace": 3, "mirror": mirror})
        self.snapshots[-1]["mirror"]["complete"] = complete
        self.list_snaps = self.snapshots.copy

    def mirror_image_get_info(self) -> dict[str, bool]:
        """Say whether it was promoted."""
        return {"primary": self.primary}

    def mirror_image_promote(self, _forced: bool) -> None:
        """Promote it."""
        self.primary = True


@pytest.fixture(autouse=True)
def _ceph(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(point, "librbd", lambda: RBD)
    monkeypatch.setattr(promote, "read_omap", lambda *_object: {})
    monkeypatch.setattr(promote, "put_json", lambda *_change: None)
    monkeypatch.setattr(promote, "open_image", lambda pools, _path, **_options: nullcontext(pools.image))
    monkeypatch.setattr(promote, "go_back", lambda _rbd, image, _point: setattr(image, "rolled_back", True))


def promotion(image: Copy, own: list[Held]) -> promote.Promotion:
    """Return the promotion of east's disks."""
    return promote.Promotion(type("Pools", (dict,), {"rbd": RBD, "image": image})(vms=Ioctx()), EAST, own)


@pytest.mark.parametrize(
    ("image", "here", "there", "arrived"),
    [
        (Copy(OWN_DEMOTED, COPIED, DEMOTED), ("west", 2), ("west", 2), True),
        # It is called off.
        (Copy(OWN, OWN_DEMOTED), ("east", 1), ("east", 1), True),
        # Nothing was copied since the VM left.
        (Copy(OWN_DEMOTED), ("east", 1), ("west", 2), False),
        (Copy(DEMOTED, OWN, OWN_DEMOTED), ("east", 2), ("west", 3), False),
        (Copy(COPIED, DEMOTED, complete=False), ("west", 2), ("west", 2), False),
        # Nothing was copied since west called off an earlier move.
        (Copy(DEMOTED), ("west", 1), ("west", 2), False),
    ],
)
def test_a_planned_move_waits_for_all_that_the_other_cluster_wrote(
    image: Copy, here: tuple[str, int], there: tuple[str, int], arrived: bool
) -> None:
    assert promotion(image, disks(*here, copy=True)).has_arrived(disks(*there, copy=True)) is arrived


@pytest.mark.parametrize(
    ("states", "rolled_back"), [((COPIED, COPIED), True), ((COPIED, DEMOTED), False), ((OWN, OWN_DEMOTED), False)]
)
def test_a_lost_cluster_costs_no_data_if_all_of_it_is_here(states: tuple[int, ...], rolled_back: bool) -> None:
    image = Copy(*states)
    promotion(image, disks("west", 1, copy=True)).run(forced=True, seconds=0)
    assert (image.primary, image.rolled_back) == (True, rolled_back)
    assert ROLLED_BACK in image.metadata


@pytest.mark.parametrize("begun", [True, False])
def test_an_interrupted_takeover_counts_only_if_it_changed_a_disk(begun: bool, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(promote, "read_omap", lambda *_object: {"web1": '{"point": "mirror-1", "uneven": true}'})
    image = Copy(COPIED, DEMOTED)
    promotion(image, disks("west", 1, copy=not begun)).run(forced=False, seconds=0)
    assert image.rolled_back is begun


def test_a_cluster_that_is_lost_right_after_a_move_gives_way() -> None:
    # The record of west has not been copied yet.
    image = Copy(OWN, OWN_DEMOTED)
    promotion(image, disks("east", 1, copy=True)).run(forced=True, seconds=0)
    east, west = disks("east", json.loads(image.metadata[RECORD])["term"], copy=False), disks("west", 2, copy=False)
    assert reason_to_stay_off("web1", "west", "east", west, east)
    assert not reason_to_stay_off("web1", "east", "west", east, west)


@pytest.mark.parametrize(
    ("here", "there", "node", "stopped"),
    [
        (disks("east", 1, copy=False), disks("west", 3, copy=False), "node1", True),
        # Pacemaker would try to start it again, maybe when west does not answer.
        (disks("east", 1, copy=False), disks("west", 3, copy=False), None, True),
        (disks("east", 1, copy=False), disks("east", 1, copy=True), "node1", False),
        # It is just being taken over.
        (disks("west", 1, copy=False), disks("west", 1, copy=True), None, False),
    ],
)
def test_a_vm_that_was_taken_over_is_switched_off(
    here: list[Held], there: list[Held], node: str | None, stopped: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    found: list[FoundVm] = []
    monkeypatch.setattr(job, "stop_at_once", found.append)
    finder: Any = SimpleNamespace(find=lambda names: {name: FoundVm(name, "", (), node=node) for name in names})
    job.give_way(finder, EAST, {"web1": here}, {"web1": there})
    assert bool(found) is stopped


@pytest.mark.parametrize(("copy", "ended"), [(True, True), (False, False)])
def test_mirroring_does_not_end_while_the_lost_cluster_could_start_the_vm(copy: bool, ended: bool) -> None:
    stopped: list[object] = []
    mirror: Any = SimpleNamespace(
        settings=EAST | {"vms": {}, "not_mirrored": ["web1"], "interval": 60},
        finder=SimpleNamespace(find=dict.fromkeys),
        stop_sending=stopped.append,
        send=lambda _vm, _disks: None,
    )
    job.send_all(mirror, {"web1": disks("east", 3, copy=False)}, {"web1": disks("west", 1, copy=copy)})
    assert bool(stopped) is ended


def test_a_node_that_outlives_its_ceph_forgets_the_other_cluster(monkeypatch: pytest.MonkeyPatch) -> None:
    forgotten = []
    monkeypatch.setitem(job.ADMIN, "conf", "/nowhere")
    monkeypatch.setattr(job, "forget_contact", lambda: forgotten.append(True))
    with pytest.raises(ResourceError):
        job.run_job(EAST)
    assert forgotten
