"""Tags, notes, groups and protection in a browser."""

from __future__ import annotations

from .steps import Console

NOTES = "{{ 6 * 7 }} <img src=x onerror=alert(1)>\nSee https://wiki.example.com/?page=7"


def test_vms_are_tagged_found_and_grouped(console: Console) -> None:
    console.open("/vms")
    console.one("[value=mon1]").click()
    console.one("[value=stage1]").click()
    console.press("Tags")
    console.fill("#add", "lab env:test")
    console.apply()
    console.open("/vms")
    console.choose("[name=tag]", "lab")
    console.see(".pages", "^2 of ")
    console.one("[data-all]").click()
    console.press("Groups")
    console.fill("#group", "lab_vms")
    console.apply()
    console.open("/vms?group=lab_vms")
    console.see("table.vms", "(?s)mon1.*env:test.*stage1")


def test_notes_stay_text_and_a_protected_vm_offers_no_removal(console: Console) -> None:
    console.open("/vms/db2/settings/vm_notes,vm_protected")
    console.fill("#vm-notes", NOTES)
    console.choose("#vm-protected", "yes")
    console.apply()
    console.open("/vms/db2")
    assert console.one(".written").text == NOTES
    assert "Remove" in console.one("[title='It is protected']").get_attribute("textContent")
