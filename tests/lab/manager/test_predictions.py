"""What the manager predicts and applies without a playbook is what site.yml does."""

from __future__ import annotations

import os
import random
import re

import pytest
from cairn.models import ChangeState, Edit, RunState

from tests.lab.day.day import SMALL, Day
from tests.lab.harness.changes import of_vms, predicted

pytestmark = [pytest.mark.lab("default"), pytest.mark.long, pytest.mark.timeout(3 * 3600)]
# Each round predicts ten edits, and applies one of them.
SEED, ROUNDS = int(os.environ.get("SEED") or 66), int(os.environ.get("ROUNDS") or 20)
RUNNING, STOPPED = ["web1", "web2", "db1", "on1", "on2", "on3"], ["off1", "off2", "off3", "off4"]
NEW = SMALL | {"vm_power": "stopped", "ansible_user": "root", "vm_wait": 0}
# An edit of a node, which changes nothing in the cluster, makes the manager run all of site.yml.
WHOLE = Edit(host="alpha", settings={"verify_timeout": 121})
HARMLESS = {
    "vm_memory": ["256MiB", "384MiB", "512MiB"],
    "vm_vcpus": [1, 2],
    "vm_priority": [0, 1, 2, 3],
    "vm_rng": [True, False],
    "vm_user": ["debian", "ops"],
    "vm_apart": [[], ["web"]],
}
# Only predicted: these stop a VM, can't be undone, or are refused.
OTHERS = {
    "vm_memory": ["96MiB", "900GiB"],
    "vm_firmware": ["bios", "uefi"],
    "vm_restart": ["allowed"],
    "vm_vcpus_max": [4, 8],
    "vm_nics": [
        [{"network": "lan"}, {"name": "second", "network": "lan", "address": "dhcp"}],
        [{"network": "lan", "link": False}],
    ],
}


def draw(dice: random.Random, cairn, host: str, number: int, *, applied: bool) -> Edit:
    """Return an edit that differs from the inventory."""
    kind = dice.choice(["settings"] * 5 + ["new", "grow", "disk"] + ["remove"] * (not applied))
    now = {one.name: one.value for one in cairn.settings(host)}
    if kind == "new":
        return Edit(host=f"{host}-{number}", new=True, settings=NEW)
    if kind == "remove":
        return Edit(host=host, remove=True)
    if kind != "settings":
        first, *others = now["vm_disks"] or [{}]
        more = [first | {"size": f"{1024 + number}MiB"}, *others] if kind == "grow" else [first, *others]
        return Edit(host=host, settings={"vm_disks": more + [{"size": "64MiB"}] * (kind == "disk")})
    tables = [HARMLESS] if applied else [HARMLESS, OTHERS]
    choices = [(name, one) for table in tables for name, values in table.items() for one in values if one != now[name]]
    return Edit(host=host, settings=dict(dice.sample(choices, dice.randint(1, 3))))


@pytest.fixture
def day(lab):
    found = Day(lab.inventory)
    found.settle()
    # Otherwise, the lab's few processors would soon have no room for what is applied.
    room = Edit(host="nodes", whole_group=True, settings={"libvirt_cpu_overcommit": 16})
    found.apply(found.cairn.propose(room, *(Edit(host=vm, new=True, settings=NEW) for vm in STOPPED)))
    for vm in RUNNING:
        found.provide(vm, NEW | {"vm_power": "running"})
    yield found
    found.tidy()


def check(cairn, *edits):
    """Return a change as its check has left it."""
    change = predicted(cairn, cairn.propose(*edits))
    cairn.discard(change.id)
    return change


def opinion(changes, edits):
    """Return what changes say, together. Each of them repeats what waits for a VM's next start."""
    effects = {repr(one) for change in changes for one in of_vms(change, [edit.host for edit in edits])}
    return {one.state for one in changes}, effects, {one.text for change in changes for one in change.problems}


def compare(cairn, own):
    """Compare the predictions of edits of different VMs with one check by site.yml."""
    edits, changes = zip(*own, strict=True)
    of_site = check(cairn, *edits, WHOLE)
    assert not (of_site.run and cairn.run(of_site.run).direct)
    if of_site.state == ChangeState.REFUSED and len(own) > 1:  # There may be room for each, but not for all.
        compare(cairn, own[::2])
        compare(cairn, own[1::2])
    else:
        assert opinion(changes, edits) == opinion([of_site], edits), edits


def predict(cairn, edits):
    """Return the prediction of each edit, which must be that of site.yml."""
    own = [(edit, check(cairn, edit)) for edit in edits]
    accepted = [(edit, change) for edit, change in own if change.state == ChangeState.READY]
    for group in [accepted, *([one] for one in own if one not in accepted)]:
        compare(cairn, group)
    return [change for _edit, change in own]


def test_random_edits_are_predicted_and_applied_as_by_site_yml(day, record_property):
    dice, cairn, changes = random.Random(SEED), day.cairn, []
    for number in range(ROUNDS):
        hosts = dice.sample(RUNNING + STOPPED, len(RUNNING + STOPPED))
        edits = [draw(dice, cairn, host, number, applied=host == hosts[0]) for host in hosts]
        changes += predict(cairn, edits)
        run = cairn.wait(cairn.apply(predicted(cairn, cairn.propose(edits[0])).id))
        assert (run.state, run.direct) == (RunState.DONE, True), f"{edits[0]}: {run.problems}"
        day.kept_up(run)
        site = cairn.wait(cairn.start("site", {}))
        assert set(re.findall(r"\bchanged=(\d+)", cairn.output(site.id))) == {"0"}, edits[0]
    direct = sum(not one.run or cairn.run(one.run).direct for one in changes)
    record_property("edits that are predicted as by site.yml", len(changes))
    record_property("of them refused", sum(one.state == ChangeState.REFUSED for one in changes))
    record_property("of them without a playbook", direct)
    record_property("edits that are applied, and leave site.yml nothing to do", ROUNDS)
    assert direct > 0.9 * len(changes)
