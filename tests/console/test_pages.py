"""Pages keep what somebody has chosen, and don't outlast what they show."""

from __future__ import annotations

from collections.abc import Callable

from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys

from .steps import Console
from .test_tasks import ask


def test_ticks_outlast_the_filter(console: Console) -> None:
    console.open("/vms")
    console.one("[value=db1]").click()
    console.one("[value=git1]").click()
    console.fill(".filter input", "db")
    console.see("[data-selected]", "1 selected")
    console.one(".filter input").send_keys(Keys.BACKSPACE * 2)
    console.see("[data-selected]", "2 selected")


def test_a_laptop_shows_console_and_memory_without_scrolling(console: Console, resize: Callable[..., None]) -> None:
    for width in (1024, 1280):
        resize(width)
        console.open("/vms/erp1")
        assert all(console.one(css).rect["y"] < 700 for css in (".console .btn", "a[href$=vm_memory]"))


def test_a_page_gives_way_when_somebody_else_renames_or_removes_its_vm(console: Console) -> None:
    console.open("/vms/proxy1")
    for edit, title in (({"host": "proxy1", "new_name": "gate1"}, "gate1"), ({"host": "gate1", "remove": True}, "VMs")):
        change = ask(console, "changes", {"edits": [edit]})
        ask(console, f"changes/{change['id']}/apply")
        console.see("main h1", f"^{title}$")
        console.wait(lambda: not console.browser.find_elements(By.CSS_SELECTOR, "main .running"), "the end of its task")
