"""A browser, and the demo's server."""

from __future__ import annotations

import os
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from cairn.server.app import create_app
from cairn.server.settings import Settings
from selenium.webdriver import Chrome

from tests.unit.manager.demo.manager import for_browser
from tests.unit.manager.demo.served import serve
from tests.unit.manager.shortcuts import RememberingReader, share_routes

from .desk import Desk
from .hasty import PAUSES, Hasty
from .network import Network
from .steps import Console, start_browser

ROOT = Path(__file__).parents[2]
PATIENCE_SECONDS = 120


@pytest.fixture(scope="session")
def demo(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[str, subprocess.Popen[bytes]]]:
    """Serve the demo, with the packages that `make console` has unpacked."""
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        port = free.getsockname()[1]
    paths = os.pathsep.join(str(ROOT / folder) for folder in ("manager", "collections", "."))
    environment = os.environ | {"PYTHONPATH": paths}
    log = tmp_path_factory.mktemp("demo") / "log"
    command = [sys.executable, "-m", "tests.unit.manager.demo", str(port)]
    with log.open("wb") as out, subprocess.Popen(command, env=environment, cwd=ROOT, stdout=out, stderr=out) as server:
        for _other in range(3000):
            with socket.socket() as attempt:
                if attempt.connect_ex(("127.0.0.1", port)) == 0:
                    break
            assert server.poll() is None, log.read_text()
            time.sleep(0.1)
        yield f"http://localhost:{port}", server
        server.terminate()


@pytest.fixture(scope="session")
def browser() -> Iterator[Chrome]:
    """Start a browser for all tests."""
    found = start_browser()
    yield found
    found.quit()


@pytest.fixture
def resize(browser: Chrome) -> Callable[..., None]:
    """Return a function that makes the window as wide as a phone's or a desk's."""

    def change(width: int, scheme: str = "light") -> None:
        size = {"width": width, "height": 900, "deviceScaleFactor": 1, "mobile": width < 500}
        browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", size)
        feature = {"name": "prefers-color-scheme", "value": scheme}
        browser.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": [feature]})

    return change


@pytest.fixture
def console(
    demo: tuple[str, subprocess.Popen[bytes]], browser: Chrome, resize: Callable[..., None]
) -> Iterator[Console]:
    """Log in to the demo. Nothing may have gone wrong in the browser at the end, such as a script that was refused."""
    resize(1440)
    found = Console(browser, demo[0])
    found.log_in("ops1", "cairn")
    yield found
    said = [line["message"] for line in browser.get_log("browser") if line["level"] == "SEVERE"]
    # Neither a request that the next page has cut off is a mistake, nor an Apply that is refused.
    assert not [message for message in said if "htmx:" not in message and "409 (Conflict)" not in message]


@pytest.fixture
def lose(demo: tuple[str, subprocess.Popen[bytes]]) -> Callable[[str], None]:
    """Return a function that takes the power from the node of the newest VM."""
    return lambda _other: demo[1].send_signal(signal.SIGUSR1)


@pytest.fixture(scope="module")
def tabs(browser):
    """Two tabs, the first of which has the focus."""
    first = browser.current_window_handle
    for _tab in range(2):
        browser.switch_to.new_window("window")
        browser.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": PAUSES})
        browser.set_script_timeout(PATIENCE_SECONDS)
        browser.set_window_size(1280, 800)
    found = [handle for handle in browser.window_handles if handle != first]
    yield found
    for handle in found:
        browser.switch_to.window(handle)
        browser.close()
    browser.switch_to.window(first)
    browser.get_log("browser")


@pytest.fixture(scope="session")
def reader(tmp_path_factory):
    """One process reads the inventories of all managers, and these share their routes."""
    home = tmp_path_factory.mktemp("reader")
    (home / "inventory").mkdir()
    found = RememberingReader(Settings(home=home, collections=ROOT / "collections"))
    with pytest.MonkeyPatch.context() as monkeypatch:
        share_routes(monkeypatch)
        yield found
    found.close()


@pytest.fixture
def desk(browser, tabs, reader, tmp_path, monkeypatch):
    monkeypatch.setattr("cairn.server.guests.housekeeper.LOOK", 3600)  # Only the browser changes anything.
    parts = for_browser(tmp_path, reader, step_seconds=0)
    network = Network(create_app(parts.settings, parts))
    browser.switch_to.window(tabs[0])
    with serve(parts, network, tls=False) as served:
        yield Desk(served, network, Hasty(browser, served.url, PATIENCE_SECONDS), tabs)
        for tab in tabs:  # The server would wait for their streams.
            browser.switch_to.window(tab)
            browser.get("about:blank")
    assert not [line["message"] for line in browser.get_log("browser") if "Uncaught" in line["message"]]
