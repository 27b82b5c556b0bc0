"""The trash and the detached disks in a browser."""

from __future__ import annotations

TRASH, DETACHED = "[aria-labelledby=trash]", "[aria-labelledby=detached]"


def do(console, link, button):
    console.wait(lambda: console.one(link).click() is None, link)
    console.press(button, ".drawer footer")
    console.see(".drawer .progress", "Done")
    console.close()


def test_a_detached_disk_goes_to_the_trash_comes_back_and_is_deleted(console, resize):
    console.open("/storage")
    do(console, f"{DETACHED} a[href*='web1.scratch']", "Move to the trash")
    console.see(TRASH, r"web1.scratch.*web1.*20 GiB.*since")
    do(console, f"{TRASH} a[href*='restore'][href*='web1.scratch']", "Restore")
    console.see(DETACHED, "web1.scratch")
    resize(390)
    assert console.browser.execute_script("return document.documentElement.scrollWidth") <= 390
    do(console, f"{TRASH} a[href*='delete'][href*='5e3a1f6b8b45']", "Delete for good")
    console.wait(lambda: console.one(TRASH).text.count("since") == 1, "a trash with one image")


def test_the_trash_says_its_size_and_is_emptied(console):
    console.open("/storage")
    console.see(TRASH, r"The trash has \d images? of \d+ GiB in all.*Nothing expires")
    do(console, f"{TRASH} a[href='/storage/empty']", "Delete for good")
    console.see(TRASH, "The trash is empty")
