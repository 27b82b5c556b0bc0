"""The fixtures, options and markers of all tests on a lab. docs/tests.md explains them."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
import testinfra

from tests.lab.harness.basics import record, succeed
from tests.lab.harness.cluster import Cluster
from tests.lab.harness.labs import Lab, Labs
from tests.lab.harness.machines import Machines
from tests.lab.harness.selection import chosen, has_kvm
from tests.lab.harness.site import Site
from tests.quick_ansible import install

# After these seconds, a test counts as hanging, unless it has a marker `timeout`. They include building its lab.
SECONDS = 3600
LABS = pytest.StashKey[Labs]()
# The first test of each story that has failed.
BROKEN = pytest.StashKey[dict]()


def pytest_addoption(parser):
    group = parser.getgroup("lab")
    group.addoption("--only", default="", help="names of tests, cases or files, or numbers, separated by spaces")
    group.addoption("--keep", action="store_true", help="use the snapshot of an earlier run, and keep it and the lab")
    group.addoption("--as-is", action="store_true", help="use the lab that runs: don't build, restore or remove it")
    group.addoption("--inventory", type=Path, help="with --as-is, for tests/lab/day: another lab, such as the demo")


def pytest_configure(config):
    config.stash[LABS] = Labs(keep=config.getoption("keep"), as_is=config.getoption("as_is"))
    config.stash[BROKEN] = {}


def pytest_collection_modifyitems(config, items):
    if words := set(config.getoption("only").split()):
        taken = chosen(items, words)
        config.hook.pytest_deselected(items=[item for item in items if item not in taken])
        items[:] = taken
    for item in items:
        if not item.get_closest_marker("timeout"):
            item.add_marker(pytest.mark.timeout(SECONDS))
        if item.get_closest_marker("kvm") and not has_kvm():
            item.add_marker(pytest.mark.skip(reason="needs KVM, which this machine does not have"))


def pytest_runtest_setup(item):
    if failed := item.config.stash[BROKEN].get(item.path):
        pytest.skip(f"continues {failed}, which has failed")


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item, call):
    report = yield
    labs = item.config.stash[LABS]
    if report.failed and labs.lab and item.get_closest_marker("lab"):
        if item.get_closest_marker("story") or (call.when == "setup" and labs.user is None):
            item.config.stash[BROKEN].setdefault(item.path, item.name)
        labs.user = None
        folder = item.config.rootpath / "build/journals" / re.sub(r"\W+", "-", item.name)
        folder.mkdir(parents=True, exist_ok=True)
        # pytest only shows it at the end of the suite.
        (folder / f"{call.when}.txt").write_text(f"{report.longreprtext}\n{report.capstdout}")
        labs.lab.save_journals(folder)
    if call.when == "teardown":
        for name, value in item.user_properties:
            record(name, value)
    return report


def pytest_sessionfinish(session):
    """A lab stays as the last test has left it if that has failed, to be looked at."""
    labs = session.config.stash[LABS]
    if labs.user and not labs.keep:
        labs.close()


@pytest.fixture(scope="session", autouse=True)
def quick_ansible(tmp_path_factory):
    """Ansible's commands skip the work that each run would repeat, which is half of their time."""
    folder = tmp_path_factory.getbasetemp() / "ansible"
    install(folder)
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("PATH", str(folder), prepend=":")
        yield


@pytest.fixture
def converge():
    """What makes a cluster of a stock lab, before its snapshot. A suite that needs more overrides this."""
    return lambda lab: succeed(lab.inventory, "site")


@pytest.fixture
def lab(request, converge):
    """The lab that the marker `lab` names; `lab("kill", "node1")` runs a command of lab.py."""
    marker = request.node.get_closest_marker("lab")
    items = request.session.items
    later = [item for item in items[items.index(request.node) + 1 :] if item.get_closest_marker("lab") == marker]
    again = any(item.path != request.path or not item.get_closest_marker("story") for item in later)
    found = Lab(marker.args[0])
    request.config.stash[LABS].provide(found, request.path, marker.kwargs.get("start", ""), converge, again=again)
    return found


@pytest.fixture(scope="module")
def west(request):
    """The second lab, which a test creates when it needs it. It is removed at the end of the file."""
    lab, failed = Lab("west"), request.session.testsfailed
    yield lab
    if lab.inventory.exists() and not request.config.getoption("as_is"):
        if request.session.testsfailed > failed:
            folder = request.config.rootpath / "build/journals" / f"{request.path.stem}-west"
            folder.mkdir(parents=True, exist_ok=True)
            lab.save_journals(folder)
        lab("down")


@pytest.fixture
def cluster(request, lab):
    """The lab's cluster, whose guests are watched during the test."""
    options = request.node.get_closest_marker("lab").kwargs
    with Cluster(lab.inventory, options.get("guests", "vms"), options.get("slow", 1)) as found:
        yield found


@pytest.fixture
def site(request, lab):
    """The inventory, which a test may edit for itself and for the later tests of its file."""
    found = Site(lab.inventory, lambda: request.getfixturevalue("cluster"))
    yield found
    found.save()


@pytest.fixture
def play(site):
    """`play("vm/snapshot", vms="web1")` runs a playbook that must succeed, and returns its output in one line."""
    return site.succeed


@pytest.fixture
def host(lab):
    """`host("node1")` is testinfra's view of a node, a manager or a guest, over SSH."""
    machines = Machines(lab.inventory)

    def connect(name):
        _ssh, *options, login = machines.login(name)
        return testinfra.get_host(f"ssh://{login}", ssh_extra_args=" ".join(options), controlpersist=0)

    return connect
