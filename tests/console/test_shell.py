"""A node's shell in a browser, with the demo's cluster."""

from __future__ import annotations

import re

import pytest
from selenium.webdriver.common.keys import Keys

from .steps import terminal_text
from .test_console import AXE

VIOLATIONS = "axe.run().then((found) => arguments[0](found.violations.map((one) => [one.help, one.nodes[0].html])))"


def open_shell(console):
    console.open("/nodes/node3")
    console.press("Shell", "main")
    console.see("#state", "^Connected")


def enter(console, line):
    console.one("#console textarea").send_keys(line + Keys.ENTER)


def knows_its_size(console):
    """Ask the shell, and return the columns if it answers with the size of the page's terminal."""
    size = "import('/static/terminal.js').then(({ terminal }) => arguments[0]([terminal.rows, terminal.cols]))"
    rows, columns = console.browser.execute_async_script(size)
    enter(console, "stty size")
    return columns if re.search(rf"(?m)^{rows} {columns}$", terminal_text(console)) else 0


def test_a_shell_follows_the_window_and_ends_with_exit(console, resize):
    open_shell(console)
    console.see("main", "overwritten by site.yml")
    console.wait(lambda: knows_its_size(console) > 120, "the size of a desk's window")
    resize(390)
    console.wait(lambda: 20 < knows_its_size(console) < 50, "the size of a phone")
    assert not console.one("#again").is_displayed()
    enter(console, "exit")
    console.see("#state", "^The shell has ended")
    console.press("New shell")
    console.see("#state", "^Connected")
    console.open("/history?result=Shells+on+nodes")
    console.see(".jobs", r"^(?!(?s:.*)\bopen\b)(?s:.*)node3: root shell\s+ops1\s+closed")
    console.see("aside.job", "The page or the program was closed")


def test_logging_out_in_another_tab_ends_it(console):
    open_shell(console)
    first = console.browser.current_window_handle
    console.browser.switch_to.new_window("tab")
    console.open("/me")
    console.press("Log out")
    console.see("#password")
    console.browser.close()
    console.browser.switch_to.window(first)
    console.see("body", "The login has ended|Log in")
    console.log_in("ops1", "cairn")
    console.open("/history?result=Shells+on+nodes")
    console.see("aside.job", "The login has ended")
    console.browser.get_log("browser")  # The page's live parts were refused, too.


@pytest.mark.parametrize(("width", "scheme"), [(1440, "light"), (390, "dark")])
def test_everybody_can_use_it(console, resize, width, scheme):
    resize(width, scheme)
    open_shell(console)
    console.browser.execute_script(AXE.read_text(encoding="utf-8"))
    assert console.browser.execute_async_script(VIOLATIONS) == []
    assert console.browser.execute_script("return document.documentElement.scrollWidth") <= width
