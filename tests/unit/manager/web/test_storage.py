"""The trash, detached disks and unused images in the console and the API."""

from __future__ import annotations

import html
import re
from datetime import timedelta

import pytest
from cairn.models import OtherPool, StoredImage
from cairn.server.guests import Housekeeper

from ..conftest import OPS1

SPARE = "base.spare.bbbbbbbb"


@pytest.fixture
def shared():
    image = {"url": "http://192.0.2.1/a.iso", "checksum": f"sha256:{'b' * 64}"}
    return {"vm_images": dict.fromkeys(("debian-13", "installer", "spare"), image)}


def started(desk):
    return [(run.verb, run.answers) for run in desk.runs.list() if run.verb.endswith("trash")]


def test_each_link_asks_about_one_image_and_starts_its_verb(desk):
    links = [html.unescape(one) for one in re.findall(r'href="(/storage/confirm[^"]+)"', desk.text("/storage"))]
    before = desk.cluster.unused
    for link in links:
        desk.cluster.unused = before
        drawer = desk.text(link)
        given = dict(re.findall(r'form="act" name="(\w+)" value="([^"]*)"', drawer))
        assert desk.client.post(re.search(r'formaction="([^"]+)"', drawer)[1], data=given).status_code == 303
    assert sorted((verb, answers["image"], answers["id"]) for verb, answers in started(desk)) == [
        ("delete_from_trash", "ci9.disk0", "5e3a1f6b8b45"),
        ("move_to_trash", "base.tools.5f3a9c01", "3c5d10f2ab68"),
        ("move_to_trash", "old1.disk0", "1f07a2c4d9e1"),
        ("move_to_trash", "web1.scratch", "2b9c41e07a55"),
        ("restore_from_trash", "ci9.disk0", "4d2290aa13fe"),
        ("restore_from_trash", "ci9.disk0", "5e3a1f6b8b45"),
    ]
    restore = next(link for link in links if "restore" in link)
    desk.cluster.unused = before
    desk.cluster.images |= {"vms/ci9.disk0"}
    assert "formaction" not in desk.text(restore)
    desk.cluster.unused = []
    assert desk.client.get(restore).status_code == 404


@pytest.mark.parametrize(
    ("verb", "image", "said"),
    [
        ("move_to_trash", "own.disk2", "belongs to own in the inventory"),
        ("move_to_trash", "plain.seed", "belongs to plain in the inventory"),
        ("move_to_trash", SPARE, "is in vm_images"),
        ("delete_from_trash", "ci9.disk0", "ID: an answer is missing"),
    ],
)
def test_what_the_inventory_needs_stays(desk, verb, image, said):
    assert said in desk.client.post("/api/v1/runs", json={"verb": verb, "answers": {"image": image}}).text
    assert said in desk.client.post(f"/do/{verb}", data={"image": image}).text
    assert started(desk) == []


@pytest.mark.parametrize("age", ["new", "old"])
def test_a_removed_image_leaves_its_pool_unless_it_is_needed(desk, monkeypatch, age):
    monkeypatch.setattr("cairn.server.guests.removed.RECENT", timedelta(days=10**5 if age == "new" else -(10**5)))
    spare = {"pool": "vms", "kind": "image", "owner": "spare"}
    desk.cluster.unused += [
        StoredImage(name=SPARE, id="1", **spare),
        StoredImage(name="base.spare.00000000", id="2", clones=["old1.disk0"], **spare),
    ]
    said = desk.text("/images/spare/remove")
    assert f"{SPARE} goes to the trash" in said
    assert "base.spare.00000000 stays in the pool, because it is needed by old1.disk0." in said
    change = desk.change("/images/spare/remove")
    Housekeeper(desk.parts).look()
    assert started(desk) == []
    desk.parts.changes.apply(change.id, OPS1)
    for _restart in range(2):
        Housekeeper(desk.parts).look()
    assert started(desk) == ([("move_to_trash", {"image": SPARE, "pool": "vms", "id": "1"})] if age == "new" else [])


def test_the_pools_outside_ceph_are_listed(desk):
    desk.cluster.now.other_pools = [
        OtherPool(name="fast", kind="local", node="node1", size=2**32, free=2**30),
        OtherPool(name="nas", kind="nfs", errors={"node2": "Away."}),
    ]
    page = desk.text("/storage").partition("Pools outside Ceph")[2].partition("</section>")[0]
    assert all(words in page for words in ("fast", "3 GiB", "does not answer on node2"))


def test_the_headline_names_a_pool_that_does_not_answer(desk):
    desk.cluster.now.other_pools = [OtherPool(name="nas", kind="nfs", errors={"node2": "Away."})]
    assert "The pool nas does not answer.</h1>" in desk.text("/storage")


def test_the_vms_that_lack_a_copy_are_listed_with_the_progress(desk):
    assert "without two equal copies" not in desk.text("/storage")
    troubles = [{"vm": "web1", "condition": "resync", "behind": "node2", "unsynced": 3 * 2**30}]
    troubles.append({"vm": "db1", "condition": "stranded", "behind": "node1"})
    desk.cluster.now.other_pools = [OtherPool(name="twice", kind="mirrored", node="node1", troubles=troubles)]
    assert "node2 catches up, 3 GiB left" in desk.text("/storage").partition("without two equal copies")[2]
    assert "the copy on node1 may be stale" in desk.text("/storage").partition("without two equal copies")[2]


def test_an_image_of_a_vm_is_offered_for_new_vms_and_its_name_is_taken(desk):
    assert "/do/make_image?vm=own" in desk.text("/vms/own")
    desk.cluster.unused = [StoredImage(pool="vms", name="base.gold.ffffffff", kind="image", owner="gold")]
    assert 'value="gold"' in desk.text("/new")
    assert "/new?system=gold" in desk.text("/images")
    assert "made of a VM" in desk.text("/storage")
    for name in ("gold", "spare"):
        order = {"verb": "make_image", "answers": {"vm": "own", "image": name}}
        assert f"There is an image {name} already" in desk.client.post("/api/v1/runs", json=order).text
