"""A root shell on a real node, in a browser and by the API."""

from __future__ import annotations

import re

import pytest
from cairn.models import Window
from selenium.webdriver.common.keys import Keys

from tests.console.steps import terminal_text

pytestmark = pytest.mark.lab("default")


def answer(user, line, pattern):
    """Type a line, and wait for its output."""
    user.one("#console textarea").send_keys(line + Keys.ENTER)
    user.wait(lambda: re.search(pattern, terminal_text(user)), f"{pattern!r} in the terminal")
    return re.search(pattern, terminal_text(user))


def test_open_a_shell_on_a_node(user, day):
    node = day.machines.nodes[1]
    user.begin("open a shell on a node", node)
    user.click("Shell")
    user.read("^Connected. You are root", "#state")
    user.end("shown")
    answer(
        user,
        "echo I am $(id -un) on $(hostname) in $PWD",
        f"I am root on {day.machines.ask(node, 'hostname')} in /root",
    )
    process = answer(user, "echo process $$.; sleep 600", r"process (\d+)\.")[1]
    rows, columns = map(int, day.machines.run(node, f"stty size < /proc/{process}/fd/0").split())
    assert rows > 24
    assert columns > 120
    user.click("Tasks")
    user.check(lambda: day.machines.ask(node, f"pgrep --session {process} || echo none") == "none")
    user.read(rf"{node}: root shell admin closed")


def test_a_shell_ends_with_the_login(user, day):
    node = day.machines.nodes[0]
    with day.manager.log_in() as cairn, cairn.shell(node) as shell:
        shell.send(Window(columns=132, rows=43).model_dump_json())
        shell.send(b"echo process $$ has $(stty size); yes\r")
        seen = b""
        while not (found := re.search(rb"process (\d+) has 43 132", seen)):
            seen = seen[-100:] + shell.recv(30)
        cairn.revoke(next(one.id for one in cairn.tokens() if one.this))
        user.check(lambda: day.machines.ask(node, f"pgrep --session {int(found[1])} || echo none") == "none")
    last = day.cairn.shells()[0]
    assert (last.node, last.author, last.ending) == (node, "admin", "The login has ended.")
