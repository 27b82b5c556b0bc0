"""A VM that the cluster has and the inventory lacks."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.filter.vms import restored_variables
from cairn.models import Change, ChangeState, Problem
from cairn.server.cluster.news.domains import Definition

from ..conftest import Visit
from .conftest import GIB, IMPORTED, Desk
from .forms import Page

DOMAIN = """
<domain type="kvm"><name>old</name><memory unit="KiB">524288</memory><vcpu>2</vcpu>
  <os><type machine="pc-i440fx-9.2">hvm</type></os><clock offset="localtime"/>
  <devices>
    <disk type="network" device="disk"><source protocol="rbd" name="vms/old.disk0"/><target dev="sda" bus="sata"/>
      <driver discard="unmap"/><alias name="ua-disk-disk0"/></disk>
    <interface type="bridge"><source bridge="dmz"/><mac address="00:50:56:01:02:03"/><model type="e1000"/>
      <alias name="ua-nic-dmz"/></interface>
  </devices>
</domain>
"""


def declare(desk: Desk, name: str) -> Change:
    found = desk.post(f"/vms/{name}/declare", {})
    assert isinstance(found, Change), found
    return found


def test_it_has_a_page_and_can_be_stopped(desk: Desk) -> None:
    desk.imported("new9")
    links = [link for link in Page(desk.text("/vms/new9")).links if link.startswith("/vms/new9/")]
    assert "/vms/new9/power/stopped" in links
    assert {desk.client.get(link).status_code for link in links} <= {200, 303}
    head = desk.parts.inventory.head()
    assert desk.post("/vms/new9/power/stopped", {}) == ""
    assert desk.runs.list()[0].answers == {"vms": ["new9"], "power": "stopped"}
    assert desk.parts.inventory.head() == head


@pytest.mark.parametrize("shared", [{"vm_firmware": "uefi", "vm_power": "stopped"}])
def test_one_click_declares_an_imported_vm(desk: Desk) -> None:
    run = desk.imported("new9")
    desk.cluster.now.problems = [Problem(text="It is not declared.", about="new9", key="undeclared:new9")]
    for path in ("/", "/vms/new9", f"/runs/{run}"):
        assert "/vms/new9/declare" in [one for form in Page(desk.text(path)).forms.values() for one in form.actions]
    change = declare(desk, "new9")
    assert (change.state, desk.parts.inventory.head()) == (ChangeState.APPLIED, change.commit)
    assert change.effects[0].text == "new9 stays as it is."
    desk.plan(change)
    assert desk.settings(change, "new9").items() >= (IMPORTED | {"vm_power": "running"}).items()
    assert desk.client.post("/vms/new9/declare").status_code == 409
    # Its copy has no cloud-init either.
    assert desk.settings(desk.change("/new?source=new9"), "new10")["vm_image"] == ""


def test_an_appliance_brings_its_cd(desk: Desk) -> None:
    images = {"new9-cd0": {"path": "/srv/a.ova#0", "checksum": f"sha256:{'b' * 64}"}}
    desk.imported("new9", IMPORTED | {"vm_images": images, "vm_cdroms": list(images)})
    change = declare(desk, "new9")
    assert (change.state, desk.settings(change, "new9")["vm_images"]) == (ChangeState.APPLIED, images)


def test_what_a_restore_has_not_shown_is_named(desk: Desk) -> None:
    saved = {"ansible_host": "192.0.2.101", "vm_user": "{{ user }}", "vm_user_data": {"password": "hunter2"}}
    desk.imported("copy", restored_variables(saved, "plain", "copy") | {"vm_from": "backup:plain"})
    assert "vm_user_data+may+have+passwords" in desk.client.post("/vms/copy/declare").headers["location"]
    (change,) = desk.parts.changes.list()
    assert change.state == ChangeState.READY
    assert change.edits[0].settings == {"vm_user": "{{ user }}", "vm_from": "backup:plain"}
    assert '!unsafe "{{ user }}"' in change.diff


def test_without_a_run_libvirt_says_what_it_is(desk: Desk) -> None:
    desk.has("old", ["dmz"], [2 * GIB], declared=False)
    options = desk.cluster.definitions["old"] = dict(Definition.parse(DOMAIN).options)
    change = declare(desk, "old")
    assert change.state == ChangeState.READY
    desk.plan(change)
    assert change.edits[0].settings == {
        "vm_image": "",
        "vm_vcpus": 2,
        "vm_memory": "512MiB",
        "vm_machine": "pc",
        "vm_clock": "localtime",
        **dict.fromkeys(("vm_console_log", "vm_guest_agent", "vm_rng", "vm_vnc"), False),
        "vm_disks": [{"size": "2GiB", "name": "disk0", "pool": "vms", "bus": "sata"}],
        "vm_nics": [{"network": "dmz", "name": "dmz", "mac": "00:50:56:01:02:03", "model": "e1000"}],
    }
    options["cloud_init"] = {"pool": "vms", "image": "old.seed"}
    assert "gets its addresses and users from cloud-init" in desk.client.post("/vms/old/declare").text


@pytest.mark.parametrize("user", ["ops2", "audit1", "shop1"])
def test_only_who_may_change_the_cluster_declares(visit: Visit, user: str) -> None:
    assert visit(user).post("/vms/web1/declare").status_code == 403
