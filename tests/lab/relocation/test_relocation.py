"""A running VM moves between two clusters, there and back, also while the link or a node fails.

East has three nodes with fencing, so that its failover takes part, once as the source and once as the target.
"""

from __future__ import annotations

import json
import re
import ssl
import statistics
import textwrap
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import pytest
import yaml
from cairn.client import fingerprint_of
from cairn.models import ClusterAddress, Reach, Role, Trust
from login import find_manager

from tests.console.steps import Console, Wanted, change_in_another_cluster, move_to_cluster, start_browser
from tests.lab.harness.basics import ROOT, record, recreate, wait
from tests.lab.harness.table import PYTHON
from tests.lab.relocation import recorder
from tests.lab.relocation.side import SECONDS, VM, Side, pause_of

AGENT = "ansible_collections.cairn.hci.plugins.module_utils.programs.agent"
pytestmark = [pytest.mark.lab("east", start="nothing"), pytest.mark.story]

OF_ONE_SERVER = ("ceph_pools", "ceph_config", "ha_fencing", "ha_spare", "preflight_allow_few_nodes")
DISKS = [{"image": "recorder", "boot_order": 1}, {"size": "64MiB", "boot_order": 2}]


def build(lab, change):
    """Create a lab from its inventory, without the mirror and with a change."""
    lab.copy_inventory()
    tree = yaml.safe_load(lab.inventory.read_text())
    tree["nodes"]["vars"] = {name: value for name, value in tree["nodes"]["vars"].items() if "mirror" not in name}
    change(tree)
    lab.inventory.write_text(yaml.safe_dump(tree))
    recreate(lab.inventory)


def as_east(tree):
    for name in OF_ONE_SERVER:
        del tree["nodes"]["vars"][name]
    tree["nodes"]["vars"]["network_storage"] = {"interface": "eno2", "cidr": "10.95.1.0/24"}
    for number in (1, 2, 3):
        bmc = {"address": "10.95.0.1", "port": 6230 + number, "user": "admin", "password": f"Power-of-east{number}"}
        tree["nodes"]["hosts"][f"east{number}"] = {"ansible_host": f"10.95.0.1{number}", "ha_bmc": bmc}
    tree["lab"]["vars"]["vm_images"] = {"recorder": {"path": "{{ inventory_dir }}/recorder.raw"}}
    tree["vms"]["hosts"] = {VM: {"vm_wait": 0, "vm_disks": DISKS}}


def as_west(tree):
    tree["nodes"]["vars"]["ceph_pools"]["writes"] = {"size": 1, "min_size": 1}
    tree["nodes"]["vars"]["network_bridges"] = {"office": {"ports": ["eno1"]}}
    tree["vms"] = {"hosts": {}}


def converge_both(*sides):
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda side: side.succeed("site"), sides))


@pytest.fixture
def sides(lab, west):
    """East, which has the VM at first, and west, which has other names for its pool and network."""
    image = lab.inventory.with_name("recorder.raw")
    if not image.exists():
        build(lab, as_east)
        build(west, as_west)
        recorder.write_image(image)
        converge_both(Side(lab, ""), Side(west, ""))
    return Side(lab, "vms"), Side(west, "writes")


def expect_in(side, other, before, restarts=0):
    """The VM runs on one node, and goes on after all records that there were `before`. Return its records."""
    now = side.await_records(len(before))
    now = side.await_records(len(now))
    assert (len(side.where()), other.where()) == (1, [])
    assert now[: len(before)] == before
    assert [number for number, _boot in now] == list(range(1, len(now) + 1))
    assert now[-1][1] == before[-1][1] + restarts
    return now


def move(source, target):
    """Run the command, which must leave nothing in the source but the trash."""
    assert not source.move(target).status
    assert VM not in source.ask(f"rbd ls vms; rbd ls {source.pool}; rados -p vms listomapkeys cairn.ha")
    assert f"{VM}.disk1" in source.ask(f"rbd trash ls {source.pool}")


@contextmanager
def stopped(source, target, moment):
    """Run the command until a moment. Yield the target's node, and the run."""
    with target.holding(moment) as reached, ThreadPoolExecutor() as pool:
        run = pool.submit(source.move, target)
        yield reached(), run


def test_a_vm_moves_there_by_tickets_and_back_by_one_command(sides, tmp_path):
    east, west = sides
    before, file = east.await_records(0), tmp_path / "ticket.json"
    inside = [pause_of([east], lambda: east.succeed("vm/migrate", vms=VM)) for _run in range(3)]

    def answers(**more):
        return {"json_file": str(file), "ticket": json.loads(file.read_text())["ticket"], **more}

    east.succeed("vm/send", vm=VM, json_file=str(file))
    west.succeed("vm/receive", **answers(pool="writes", network="office"))
    there = pause_of(sides, lambda: east.succeed("vm/send", **answers()))
    shown = west.succeed("vm/receive", **answers()).stdout
    east.succeed("vm/send", **answers())
    west.declare(textwrap.dedent(re.search(r"(?m)^( *)vms:\n(\1 .*\n)+", shown)[0]))
    before = expect_in(west, east, before)
    # East still declares the VM.
    assert "has moved to the cluster of west1" in east.succeed("site").text
    west.succeed("site")
    before = expect_in(west, east, before)

    back = pause_of(sides, lambda: move(west, east))
    record("records of a VM that moves to another cluster and back, none lost", len(expect_in(east, west, before)))
    within = statistics.median(inside)
    for name, seconds in (("within a cluster", within), ("to another cluster", there), ("back", back)):
        record(f"pause of a migration {name}", round(1000 * seconds), "ms")
    record("pause between clusters, against that within one", round(max(there, back) / within, 2), "times", "2")


def test_with_the_link_cut_early_the_vm_stays(sides):
    east, west = sides
    before = east.records()
    with stopped(east, west, "early") as (node, run), west.cut(node):
        assert "stays in this cluster" in run.result().text
    assert VM not in west.ask("rbd ls vms; rbd ls writes; virsh list")
    before = expect_in(east, west, before)
    move(east, west)
    expect_in(west, east, before)


def test_with_the_link_cut_late_the_ticket_finishes_the_move(sides):
    east, west = sides
    with stopped(west, east, "late") as (node, run), east.cut(node):
        before = west.records()
        assert not run.result().status
    expect_in(east, west, before)


def test_a_source_that_is_killed_early_fails_the_vm_over(sides):
    east, west = sides
    (home,) = east.where()
    with stopped(east, west, "early") as (_node, run):
        before = east.records()
        east.lab("kill", home)
        assert run.result().status
    before = expect_in(east, west, before, restarts=1)
    east.revive(home)
    move(east, west)
    expect_in(west, east, before)


def test_a_target_that_is_killed_late_starts_the_vm_from_its_new_disks(sides):
    east, west = sides
    with stopped(west, east, "late") as (node, _run):
        east.lab("kill", node)
        before = west.records()
    east.revive(node)
    move(west, east)
    expect_in(east, west, before, restarts=1)


def test_a_source_that_is_killed_late_does_not_start_the_vm_again(sides):
    east, west = sides
    (home,) = east.where()
    other = next(node for node in east.nodes if node != home)
    with stopped(east, west, "late"):
        before = east.records()
        east.lab("kill", home)
    start = f"import time; from {AGENT} import vm; vm.start({VM!r}, time.monotonic() + 60)"
    assert "has moved" in east.machines.ask(other, f"{PYTHON} 2>&1", start)
    east.revive(home)
    move(east, west)
    expect_in(west, east, before)


def test_with_a_target_that_is_killed_early_the_vm_stays(sides):
    east, west = sides
    before = west.records()
    with stopped(west, east, "early") as (node, run):
        east.lab("kill", node)
        assert run.result().status
    before = expect_in(west, east, before)
    east.revive(node)
    move(west, east)
    expect_in(east, west, before)


@pytest.fixture
def console(request, sides):
    """Give each cluster a manager, and west a VM of its own. Return a browser at east's, which shows west."""
    for side, network in zip(sides, ("10.95.0", "10.96.0"), strict=True):
        tree = yaml.safe_load(side.lab.inventory.read_text())
        tree["lab"]["children"]["manager"] = {}
        tree["manager"] = {"hosts": {"console": {"ansible_host": f"{network}.10", "ansible_user": "root"}}}
        if side is sides[1]:
            tree["vms"]["hosts"] = {"idle1": {"vm_power": "stopped", "vm_memory": "64MiB", "vm_disks": DISKS[1:]}}
        side.lab.inventory.write_text(yaml.safe_dump(tree))
        side.lab("up")
    if not request.config.getoption("as_is"):
        converge_both(*sides)
    east, west = (find_manager(side.lab.inventory) for side in sides)
    with east.log_in() as home, west.log_in() as other, start_browser("--ignore-certificate-errors") as chrome:
        authority = fingerprint_of(ssl.PEM_cert_to_DER_cert(other.http.get("login/authority").text))
        secret = home.add_cluster("west", ClusterAddress(url=west.url, fingerprint=authority, known_as="east")).hash
        other.give_trust(Trust(name="east", hash=secret, role=Role.CHANGE))
        wait(lambda: [one.why for one in home.clusters() if one.reach != Reach.ANSWERS], SECONDS)
        found = Console(chrome, east.url, SECONDS)
        found.log_in("admin", east.password)
        yield found
        chrome.save_screenshot(str(ROOT / "build" / f"{request.node.name}.png"))


def test_one_console_changes_a_vm_of_the_other_cluster_and_moves_one_there_and_back(sides, console):
    east, west = sides
    change_in_another_cluster(console, "west", Wanted("idle1", more=128, unit="MiB"), "admin via east")
    before = east.records()
    console.open(f"/vms/{VM}")
    move_to_cluster(console, VM, "west", lan="office", vms="writes")
    before = expect_in(west, east, before)
    move_to_cluster(console, VM, "east", office="lan", writes="vms")
    record("records of a VM that the console moves there and back, none lost", len(expect_in(east, west, before)))
    with find_manager(east.lab.inventory).log_in() as cairn:
        wait(lambda: [one.cluster for one in cairn.search(VM) if one.cluster != "east"], SECONDS)
        assert cairn.vm(VM).declared
