"""Another name for a VM, and a disk that is detached and comes back, in a browser."""

from __future__ import annotations

from pathlib import Path

from .steps import Console


def test_rename(console: Console, tmp_path: Path) -> None:
    console.open("/vms/stage1")
    console.press("More", ".actions")
    console.press("Rename", ".actions")
    console.fill("#new-name", "db1")
    console.see("#problem-new-name", "has db1 already")
    console.fill("#new-name", "share1")
    console.see("#outcome .effects", "stage1 is shut down, and starts again as share1")
    console.browser.save_screenshot(str(tmp_path / "rename.png"))
    console.apply("Rename")
    console.close()
    console.see("main h1", "^share1$")
    console.see(".lead p", "^Runs on")
    assert console.browser.current_url.endswith("/vms/share1")


def test_a_detached_disk_only_comes_back_when_asked_for(console: Console, tmp_path: Path) -> None:
    console.open("/vms/mail1/items/vm_disks/1/detach")
    console.apply("Detach")
    console.open("/vms/mail1")
    console.see("[aria-label='Detached disks']", "disk1")
    console.browser.execute_script("document.querySelector('#its-disks').scrollIntoView()")
    console.browser.save_screenshot(str(tmp_path / "page.png"))
    console.press("Add a disk")
    console.see("#outcome .diff", "name: disk2")
    console.browser.save_screenshot(str(tmp_path / "add.png"))
    console.press("disk1", ".drawer")
    console.see("#outcome .effects", "with the data that is there: disk1")
    console.browser.save_screenshot(str(tmp_path / "attach.png"))
    console.apply("Attach")
