"""What somebody wants in the end is what the cluster has, and a tenant can do their work."""

from __future__ import annotations

from cairn.models import ChangeState, Edit

from tests.unit.manager.demo.state import GIB

from .desk import APPLY, Desk

CHANGED = "fields had changed since the prediction"


def click_twice(desk: Desk, correct) -> None:
    """Correct a form that is predicted, and click before the new prediction is there. Then click again."""
    desk.user.await_prediction()
    before = desk.done()
    with desk.network_is("slow"):
        correct()
        desk.apply()
        assert CHANGED in desk.user.await_trouble()
    assert desk.done() == before
    desk.user.await_prediction()
    assert desk.apply().status < 400
    desk.user.see(".drawer .progress", "^Done")


def test_a_corrected_size_is_the_one_that_the_disk_gets(desk: Desk) -> None:
    """Also if it was filled in without an event, and if another tab has proposed something else meanwhile."""
    user = desk.user
    user.log_in("ops1", "cairn")
    user.open("/vms/erp1/items/vm_disks/0")
    user.fill("#size", "500")
    user.await_prediction()
    with desk.second_tab():
        user.open("/vms/erp1/items/vm_disks/0")
        user.fill("#size", "60")
        user.await_prediction()
    click_twice(desk, lambda: user.browser.execute_script("document.querySelector('#size').value = '50'"))
    assert desk.vm("erp1").disks[0].size == 50 * GIB


def test_a_tenant_creates_removes_and_gets_back_a_vm(desk: Desk) -> None:
    user, quota = desk.user, {"preflight_quotas": {"shop": {"vms": 3, "disks": {"vms": "1000GiB"}}}}
    desk.cairn.apply(desk.cairn.propose(Edit(host="nodes", whole_group=True, settings=quota)).id)
    user.log_in("shop1", "cairn")
    user.press("New VM")
    user.fill("#name", "shop3")
    user.see("#problem-disk", "its quota allows")
    user.choose("#further-disks", "None")
    click_twice(desk, lambda: user.fill("#password", "typed last"))
    assert "chpasswd" in desk.parts.inventory.declared().vms["shop3"]["vm_user_data"]
    user.open("/new")
    user.fill("#name", "shop4")
    user.see("#problem-name", "would have 4 VMs")

    user.open("/vms/shop3/remove")
    click_twice(desk, lambda: user.choose("#disks", "Move them to the trash"))
    assert [one.name for one in desk.parts.cluster.unused if one.trashed and one.owner == "shop3"] == ["shop3.disk0"]
    user.press("Revert", ".drawer footer")
    user.apply()
    assert (desk.vm("shop3").state, desk.cairn.changes(limit=1)[0].state) == ("running", ChangeState.APPLIED)


def test_what_was_typed_outlasts_a_slip_and_a_new_login(desk: Desk) -> None:
    user = desk.user
    user.log_in("ops1", "cairn")
    user.open("/vms/erp1/settings/vm_memory")
    user.fill("#vm-memory", "20")
    user.await_prediction()
    user.browser.execute_script("document.querySelector('.scrim').click()")
    user.browser.delete_all_cookies()
    user.wait(lambda: user.one(APPLY).click() is None, "the button")
    user.fill(".login #name", "ops1")
    user.fill("#password", "cairn")
    user.press("Log in")
    user.see("#outcome .diff ins", "vm_memory: 20GiB")


def test_a_verb_follows_the_vm_and_the_node_that_are_chosen(desk: Desk) -> None:
    user = desk.user
    desk.cairn.start("snapshot", {"vms": "git1", "snapshot": "of-git1"})
    user.log_in("ops1", "cairn")
    user.open("/do/rollback?vm=erp1")
    user.see(".drawer h1", "^erp1: roll back")
    user.choose("#vm", "git1")
    user.see(".drawer h1", "^git1: roll back")
    user.see("#snapshot", r"^(?![\s\S]*before-upgrade)[\s\S]*of-git1")
    user.open("/do/drain?node=node2")
    assert user.one("#verb-warning").text == ""
    user.choose("#node", "node1")
    user.see("#verb-warning", "no place for ci1 and stage1")
