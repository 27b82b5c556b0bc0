"""Detached disks, removed VMs and other names in the console."""

from __future__ import annotations

import asyncio
from types import SimpleNamespace

from cairn.models import Edit, Pool, RunState, Step
from cairn.server.runs.shortcut import RESTORING
from cairn.server.web import live
from cairn.server.web.view import View

from ..conftest import OPS1

NEW = "/vms/plain/items/vm_disks/new"


def test_a_new_disk_is_never_a_detached_one(desk):
    desk.cluster.images |= {f"vms/plain.{name}" for name in ("disk0", "disk1", "seed", "nvram", "example.disk2")}
    assert desk.settings(desk.change(NEW), "plain")["vm_disks"][1] == {"name": "disk2", "size": "10GiB"}
    assert "Attach it instead" in desk.send(NEW, {"name": "disk1"})
    for page in (NEW, "/vms/plain"):
        assert desk.text(page).count('href="/vms/plain/disks/') == 1
    change = desk.change("/vms/plain/disks/disk1/attach")
    assert desk.settings(change, "plain")["vm_disks"][1] == {"name": "disk1", "size": "30GiB"}
    assert change.title == "plain: disk1 attached"
    assert change.effects[0].text == "plain gets from the pool, with the data that is there: disk1."
    assert desk.client.get("/vms/plain/disks/seed/attach").status_code == 404


def test_nor_one_of_which_only_the_history_knows(desk):
    desk.parts.changes.apply(desk.change("/vms/own/items/vm_disks/2/detach").id, OPS1)
    assert desk.settings(desk.change("/vms/own/items/vm_disks/new"), "own")["vm_disks"][2]["name"] == "disk3"


def test_only_pools_for_disks_are_offered(desk):
    desk.cluster.now.storage.pools = [Pool(name=name, copies=3, stored=0, available=1) for name in (".mgr", "vms")]
    assert set(desk.form(NEW).choices["pool"]) - {""} == {"vms"}


def test_no_schedule_of_backups_without_a_repository(desk):
    page = desk.text("/parts/settings/plain")
    assert "no repository" in page
    assert "daily" not in page


def shown(desk, vm):
    """Return all that the stream of a VM's page would bring."""
    view = View(SimpleNamespace(cookies={}, headers={}, state=SimpleNamespace(secret="")), desk.parts, OPS1)
    parts = ("vm", "load", "disks", "points", "nics", "screen", "places", "settings")
    return "".join(asyncio.run(live._render(live.News(), view, f"{part}/{vm}")) for part in parts)


def test_a_page_says_once_what_has_become_of_its_vm(desk):
    assert shown(desk, "gone").count("There is no VM gone.") == 1
    desk.parts.changes.apply(desk.change("/vms/plain/rename", {"new_name": "simple"}).id, OPS1)
    desk.cluster.now.vms[0].name = "simple"
    page = shown(desk, "plain")
    assert 'It is now called <a href="/vms/simple">' in page
    assert "There is no" not in page


def test_a_revert_without_its_disks_offers_empty_ones(desk):
    removal = desk.change("/vms/plain/remove", {"disks": "delete"})
    desk.parts.changes.apply(removal.id, OPS1)
    back = desk.post(f"/changes/{removal.id}/revert", {})
    desk.runs.get(back.run).state = RunState.REFUSED
    way = f"/changes/{removal.id}/revert?empty_disks=true"
    assert way not in desk.text(f"/changes/{back.id}")
    desk.runs.get(back.run).steps = [Step(title=RESTORING, state="failed")]
    assert f'formaction="{way}"' in desk.text(f"/changes/{back.id}")
    assert (back.restores, desk.post(way, {}).restores) == (["vms/plain.disk0"], [])


def test_detaching_one_of_several_alike_names_the_others(desk):
    alike = {
        "vm_disks": [{"size": "30GiB"}] * 2,
        "vm_nics": [{"network": "lan"}, {"network": "lan", "address": "dhcp"}],
    }
    desk.parts.changes.apply(desk.parts.changes.propose([Edit(host="plain", settings=alike)], OPS1).id, OPS1)
    for variable, name in (("vm_disks", "disk0"), ("vm_nics", "lan")):
        change = desk.change(f"/vms/plain/items/{variable}/1/detach")
        assert [one["name"] for one in desk.settings(change, "plain")[variable]] == [name]
