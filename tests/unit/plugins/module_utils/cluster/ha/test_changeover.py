"""The VMs of a release 1.x are taken from Pacemaker, whose own tools work on a CIB in a file."""

from __future__ import annotations

from pathlib import Path
from xml.etree import ElementTree as ET

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import changeover, stored
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.placer import affinities
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.table import Record, Terms
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.view import read_view
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import cli
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib import merge
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.report import foreign_constraints

from tests.unit.simulated_cluster import GIB, NODES, started

from ..pacemaker.simulator import simulated

# What the module vm has written when each VM was a resource.
FORMER = ET.parse(Path(__file__).with_name("former_cib.xml")).getroot()
AT = {"web1": "node3", "web2": "node1", "db1": "node1", "db2": "node1", "twin1": "node2"}
PARAMS = {"timeout": 1}


class Interrupted(Exception):
    """The run has ended."""


def former_cluster(folder):
    """Return the scheduler's file, in which the VMs run."""
    found = simulated(folder)
    found.cib = merge(found.cib, [(part.tag, one) for part in FORMER for one in part], ())
    found.place({f"vm-{name}": node for name, node in AT.items()})
    for entry in found.cib.iterfind(".//lrm_resource[@template]"):
        entry.attrib = {"id": entry.get("id"), "class": "ocf", "provider": "cairn", "type": "vm"}
    ET.ElementTree(found.cib).write(found.file)
    return found


@pytest.fixture
def old(monkeypatch, tmp_path):
    """The nodes have the new services, and Pacemaker has the VMs. The run ends after so many `changes_left`."""
    real = {name: getattr(cli, name) for name in ("query", "configuration", "monitor", "patch")}
    cluster, scheduler = started(monkeypatch, tmp_path, NODES, 16 * GIB, active=False), former_cluster(tmp_path)
    for name, node in AT.items():
        cluster.nodes[node].create(name)
    cluster.run()
    cluster.changes_left, amend = -1, stored.amend

    def count():
        cluster.changes_left -= 1
        if not cluster.changes_left:
            raise Interrupted

    def patch(before, after):
        real["patch"](before, after)
        scheduler.cib = ET.parse(scheduler.file).getroot()
        for action, _name, _on, node in (one.split() for one in scheduler.then() if " vm-" in one):
            assert (action, cluster.nodes[node].has_former_agent) == ("stop", False)
        count()

    def write(store, change):
        found = amend(store, change)
        if change is changeover.activate:
            count()
        return found

    def wait(condition, *_seconds, **_pause):
        return condition() or cluster.run() or condition()

    for name, function in (real | {"patch": patch, "is_idle": lambda _shown: True}).items():
        monkeypatch.setattr(cli, name, function)
    monkeypatch.setenv("PATH", "/usr/sbin", prepend=":")
    monkeypatch.setenv("CIB_file", str(scheduler.file))
    monkeypatch.setattr(stored, "amend", write)
    monkeypatch.setattr(changeover, "wait", wait)
    monkeypatch.setattr(changeover, "running", lambda: {name: [node] for name, node in cluster.at.items()})
    return cluster


@pytest.mark.usefixtures("old")
def test_until_then_the_vms_are_read_from_pacemaker():
    view = read_view()
    vms, plain = view.table.vms, Terms(GIB, 1)
    assert (view.places, view.off) == (AT, {})
    assert vms["web1"].terms._replace(apart=()) == plain._replace(
        nodes=("node2", "node3"), prefer=("node3", "node2"), start_after=("db1", "db2"), apart_by="domain"
    )
    web2 = vms["web2"].terms
    assert (web2.memory, web2.guest_shutdown, web2.shutdown_timeout, vms["web2"].home) == (
        2 * GIB,
        "restart",
        300,
        "node1",
    )
    assert vms["db1"].terms == plain._replace(priority=5, together=("db",), affinity_strict=True)
    assert vms["off1"] == Record(plain, pin="node2")
    assert vms["twin1"] == Record(
        plain, wanted=True, node="node2", pair=("node2", "node3"), stale="node3", closed=("node1",)
    )
    assert [(sorted(one.vms), one.apart, one.by_domain, one.strict) for one in affinities(vms)] == [
        (["web1", "web2"], True, True, False),
        (["db1", "db2"], False, False, True),
    ]


@pytest.mark.parametrize("changes", [1, 2, 3], ids=("left alone", "written", "deleted"))
def test_no_vm_restarts_wherever_the_first_run_ends(old, changes):
    old.changes_left = changes
    with pytest.raises(Interrupted):
        changeover.change_over(PARAMS, check_mode=False)
    old.run()
    changeover.change_over(PARAMS, check_mode=False)
    old.run()
    assert (old.at, old.table.places(), old.starts, old.stops) == (AT, AT, [], [])
    assert not [one for one in cli.configuration().iter() if "vm-" in one.get("id", "") + one.get("rsc", "")]
    assert changeover.change_over(PARAMS, check_mode=False) == {"changed": False}
    old.lose("node1")
    assert old.at.keys() == AT.keys()


def test_check_mode_changes_nothing(old):
    assert changeover.change_over(PARAMS, check_mode=True) == {"changed": True}
    assert (old.changes_left, old.table.active) == (-1, False)


def test_a_node_without_this_release_keeps_the_vms_with_pacemaker(old):
    del old.store.tables[stored.REPORTS]["node3"]
    with pytest.raises(ResourceError, match="node3 doesn't have this release"):
        changeover.change_over(PARAMS, check_mode=False)
    assert old.changes_left == -1


def test_a_constraint_of_a_user_is_refused_until_its_remedy_is_followed(old):
    ban = '<rsc_location id="own" rsc="vm-web1" node="node1" score="-INFINITY"/>'
    cli.ask_pacemaker("cibadmin", "--create", "--scope", "constraints", "--xml-text", ban)
    with pytest.raises(ResourceError, match=r"^own in Pacemaker refers to vm-web1.*vm_nodes") as error:
        changeover.change_over(PARAMS, check_mode=False)
    assert old.changes_left == -1
    cli.ask_pacemaker("cibadmin", "--delete", "--xml-text", str(error.value).split("'")[-2])
    assert foreign_constraints(cli.query()) == []


@pytest.mark.parametrize(
    ("section", "text", "is_named"),
    [
        ("constraints", '<rsc_location id="own" rsc="vip" node="node1" score="5"/>', False),
        ("constraints", '<rsc_location id="own" rsc-pattern="^vip" node="node1" score="5"/>', False),
        ("constraints", '<rsc_location id="own" rsc-pattern="!^vip" node="node1" score="5"/>', True),
        ("constraints", '<rsc_location id="own" rsc="cairn-vm" node="node1" score="5"/>', True),
        ("constraints", '<rsc_colocation id="own" rsc="vip" with-rsc="vm-db1" score="5"/>', True),
        (
            "constraints",
            '<rsc_order id="own"><resource_set><resource_ref id="vm-db1"/></resource_set></rsc_order>',
            True,
        ),
        ("tags", '<tag id="own"><obj_ref id="vm-db1"/></tag>', True),
    ],
)
def test_what_of_a_user_refers_to_vms(section, text, is_named):
    (cib := ET.Element("cib")).append(FORMER)
    found = foreign_constraints(merge(cib, [(section, ET.fromstring(text))], ()))
    assert [one.split()[0] for one in found] == (["own"] if is_named else [])
