"""A security group and its VM are calls, which leave the nodes as the roles would. An export is downloaded."""

from __future__ import annotations

import hashlib

import pytest
from cairn.models import Edit, NetworkEdit, NetworkKind, RunState

from tests.lab.day import conftest as fixtures
from tests.lab.day.day import SMALL
from tests.lab.harness.changes import predicted

pytestmark = pytest.mark.lab("default")
day = fixtures.day
LOADED = "nft list table bridge cairn_protection"
FOLDER = "/var/tmp/downloaded"


def call(day, change):
    """Apply a change, which must need no playbook. Return its run."""
    run = day.cairn.wait(day.cairn.apply(predicted(day.cairn, change).id))
    assert (run.state, run.direct) == (RunState.DONE, True), run.problems
    return run


def group(day, **options):
    edit = NetworkEdit(kind=NetworkKind.SECURITY_GROUP, name="guard", **options)
    return call(day, day.cairn.propose_network(edit))


def on_nodes(day, command):
    return [day.machines.run(node, command) for node in day.machines.nodes]


def test_rules_come_and_go_without_a_playbook(lab, day, tmp_path):
    day.settle()
    group(day, new=True, options={"allow": ["tcp/22"]})
    own = SMALL | {"vm_nics": [{"network": "lan", "groups": ["guard"]}]}
    call(day, day.cairn.propose(Edit(host="guarded", new=True, settings=own)))
    assert all("tcp dport 22 accept" in text for text in on_nodes(day, LOADED))
    group(day, options={"allow": ["tcp/8443"]})
    assert all("tcp dport 8443 accept" in text and "dport 22 " not in text for text in on_nodes(day, LOADED))

    check = day.cairn.wait(day.cairn.start("site", {}, check=True))
    assert check.state == RunState.DONE, check.problems
    assert [one.text for step in check.steps for one in step.effects if "/etc/cairn/protection" in one.text] == []

    day.do("power", vms=["guarded"], power="powered_off")
    export = day.cairn.wait(day.cairn.start("export", {"vm": "guarded", "to": f"beta:{FOLDER}", "format": "qcow2"}))
    file = day.cairn.save_exported(export.id, "guarded.disk0.qcow2", tmp_path)
    there = day.machines.run("beta", f"sha256sum {FOLDER}/{file.name} && rm -r {FOLDER}")
    assert hashlib.sha256(file.read_bytes()).hexdigest() in there

    call(day, day.cairn.propose(Edit(host="guarded", remove=True, settings={"vm_delete_disks": True})))
    last = group(day, remove=True)
    assert not any("cairn_protection" in text for text in on_nodes(day, "nft list tables"))
    day.kept_up(last)
