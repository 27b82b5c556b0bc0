"""A browser on the manager of the lab `default`."""

from __future__ import annotations

import re

import pytest

from tests.console.steps import start_browser
from tests.lab.day.day import Day
from tests.lab.day.user import User
from tests.lab.harness.labs import Lab


@pytest.fixture(scope="module")
def browser():
    with start_browser("--ignore-certificate-errors", "--window-size=1440,1000") as chrome:
        yield chrome


@pytest.fixture(scope="module")
def day(request):
    """The lab behind the console. In the end, it has only the VMs with which it began."""
    found = Day(request.config.getoption("inventory") or Lab("default").inventory)
    yield found
    if found.cairn:
        found.tidy()


@pytest.fixture
def user(request, lab, day, browser, record_property):
    """The administrator, on the first page. After a failure, the page is kept beside the journals."""
    day.settle()
    found, failed = User(browser, day.manager.url, record_property), request.session.testsfailed
    found.open("/")
    if not found.find("a", "admin: password, tokens, users and log out"):
        found.log_in("admin", day.manager.password)
    yield found
    if request.session.testsfailed > failed:
        folder = request.config.rootpath / "build/journals" / re.sub(r"\W+", "-", request.node.name)
        folder.mkdir(parents=True, exist_ok=True)
        browser.save_screenshot(str(folder / "page.png"))
        (folder / "page.txt").write_text(found.page())
        (folder / "manager.log").write_text(day.machines.ask(day.manager.name, "journalctl -u cairn-manager -n 300"))
        for run in day.cairn.runs(limit=2):
            (folder / f"run-{run.id}.txt").write_text(f"{run.title}\n{day.cairn.output(run.id)}")
        day.repair()
