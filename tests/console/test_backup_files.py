"""Single files, and the backups of removed VMs, in a browser."""

from __future__ import annotations

ODD = '<b>Büro & "Co" {{ 1 }}.txt'


def click(console, link):
    console.wait(lambda: console.one(link).click() is None, link)


def test_a_file_is_found_and_downloaded(console, resize, tmp_path):
    console.browser.execute_cdp_cmd("Browser.setDownloadBehavior", {"behavior": "allow", "downloadPath": str(tmp_path)})
    console.open("/vms/web1/saved")
    for link in ("a[href*='/backups/a90c7d1d']", "td a[href$='vg.root']", "td a[href$='srv']"):
        click(console, link)
    console.see("main table", r"<b>Büro & .Co. \{\{ 1 \}\}.txt")
    click(console, "td a[download][href*='.txt']")
    console.wait(lambda: [one.read_text() for one in tmp_path.glob("*.txt")] == ["Rechnung\n"], "the file")
    resize(390)
    assert console.browser.execute_script("return document.documentElement.scrollWidth") <= 390
    console.open("/vms/web1/backups/a90c7d1d?path=/vg.safe")
    console.see("main [role=alert]", "is encrypted")


def test_a_backup_of_a_removed_vm_is_deleted(console):
    console.open("/backups/former")
    click(console, "td a[href*='delete_backups'][href$='0ddba110']")
    console.press("Delete", ".drawer footer")
    console.see(".drawer .progress", "Done")
    console.close()
    console.open("/backups/former")
    console.see("main", "0ddba111")
    assert "0ddba110" not in console.one("main").text
