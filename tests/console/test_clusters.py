"""Several clusters in a browser. east shows west, north, which is silent, and south, which is older."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from cairn.models import Mirror, Move, MoveOrder, Reach, Vm, VmState
from cairn.server.app import create_app
from selenium.webdriver import Chrome

from tests.unit.manager.demo.manager import for_browser
from tests.unit.manager.demo.served import Served, await_reach, join, serve, show
from tests.unit.plugins.module_utils.engines.image.appliances import raw

from .steps import Console, Wanted, change_in_another_cluster, terminal_text
from .test_console import flaws

WEST = "/clusters/west"
PAGES = ["/clusters", "/clusters/vms", "/search?text=db", "/vms/db1", f"{WEST}/", f"{WEST}/vms/db1", f"{WEST}/new"]
PAGES += [f"{WEST}/do/promote?vms=db1", f"{WEST}/users", "/clusters/north/", "/moves/new?vm=db1&to=west"]


@pytest.fixture(scope="module")
def east(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Served]:
    parts = {name: for_browser(tmp_path_factory.mktemp(name)) for name in ("east", "west", "north", "south")}
    now = datetime.now(UTC)
    mirror = Mirror(at=now - timedelta(minutes=3), due=now + timedelta(days=1))
    parts["east"].cluster.now.vms[0].mirror = mirror
    parts["west"].cluster.now.vms[0] = Vm(name="db1", state=VmState.STOPPED, elsewhere="east", mirror=mirror)
    parts["west"].cluster.now.problems = []
    older = create_app(parts["south"].settings, parts["south"])
    with ExitStack() as running:
        home = running.enter_context(serve(parts["east"], tls=False))
        join(home, "west", running.enter_context(serve(parts["west"])))
        show(home, "south", running.enter_context(serve(parts["south"], older)))
        older.router.routes = [one for one in older.routes if one.path != "/api/v1/peer"]
        with serve(parts["north"]) as north:
            join(home, "north", north)
        for one in parts.values():
            one.inventory.reader.close()
        await_reach(home, "north", Reach.UNREACHABLE)
        await_reach(home, "south", Reach.OLDER)
        yield home
    for one in parts.values():
        one.inventory.reader.close()


@pytest.fixture
def console(east: Served, browser: Chrome, resize: Callable[..., None]) -> Iterator[Console]:
    """Log in to east."""
    resize(1440)
    found = Console(browser, east.url, 120)
    found.log_in("ops1", "cairn")
    yield found
    found.open("/login")  # It has no stream, which would outlive the server.
    browser.get_log("browser")


def test_everybody_can_use_them(console: Console, resize: Callable[..., None]) -> None:
    assert not flaws(console, resize, PAGES)
    # To look at.
    for place, path in enumerate(PAGES if (folder := os.environ.get("CAIRN_PICTURES")) else []):
        for width in (1440, 390):
            resize(width)
            console.open(path)
            console.browser.save_screenshot(f"{folder}/clusters-{place}-{width}.png")


def test_a_vm_of_another_cluster_is_found_and_changed(console: Console) -> None:
    change_in_another_cluster(console, "west", Wanted("web2", more=8), "ops1 via east")
    console.press("east", ".switch")
    console.press("VMs", ".bar")
    console.press("web2", ".vms")
    console.see(".lead p", "6 GiB")
    assert not [line for line in console.browser.get_log("browser") if "Content Security" in line["message"]]


def test_the_move_of_a_vm_in_another_cluster_is_checked(console: Console, resize: Callable[..., None]) -> None:
    console.open(f"{WEST}/vms/git1")
    console.press("More", ".lead")
    console.press("Move to another cluster", ".lead")
    console.see("main h1", "^Move git1 from west to east$")
    console.press("Check", "main form")
    console.see("#move .said", "^git1 would move to east")
    assert not flaws(console, resize, [console.browser.current_url.removeprefix(console.url)])


def test_the_page_of_a_move_outlasts_a_lost_answer_and_a_restart(console: Console, east: Served) -> None:
    order = MoveOrder(vm="git1", source="east", to="west")
    east.parts.moves["m1"] = Move(id="m1", order=order, author="ops1", started=datetime.now(UTC))
    console.open("/moves/m1")
    console.see("#move", "It goes on")
    browser = console.browser
    browser.execute_cdp_cmd("Network.enable", {})
    browser.execute_script("addEventListener('htmx:sendError', () => { window.lost = true; })")
    browser.execute_cdp_cmd("Network.setBlockedURLs", {"urls": ["*/moves/m1"]})
    console.wait(lambda: bool(browser.execute_script("return window.lost")), "a lost request")
    browser.execute_cdp_cmd("Network.setBlockedURLs", {"urls": []})
    del east.parts.moves["m1"]
    console.see("main h1", "moving the VM again finishes it")


def test_screens_shells_and_uploads_of_another_cluster(console: Console, tmp_path: Path) -> None:
    there = Console(console.browser, console.url + WEST, console.patience)
    there.watch("erp1")
    there.open("/nodes/node1/shell")
    there.wait(lambda: "root@node1" in terminal_text(there), "the prompt")
    (tmp_path / "disk.raw").write_bytes(raw())
    there.open("/images")
    there.one("#file").send_keys(str(tmp_path / "disk.raw"))
    there.wait(lambda: f"{WEST}/uploads/" in there.browser.current_url, "the page of the upload")


def test_the_browser_keeps_a_page_of_another_cluster_from_the_others(console: Console) -> None:
    """Even if something got past the rewriting."""
    console.open(f"{WEST}/vms")
    script = """
        const [paths, done] = arguments;
        Promise.all(paths.map((path) => fetch(path).then(({ status }) => status, () => "refused"))).then(done);
    """
    paths = [f"{WEST}/vms", "/me", "/api/v1/vms", "/clusters/north/vms", f"{WEST}/../../me"]
    assert console.browser.execute_async_script(script, paths) == [200, *["refused"] * 4]
