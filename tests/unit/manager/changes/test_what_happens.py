"""Nothing happens to a VM that the prediction of its change hasn't named, whatever people and guests do meanwhile."""

from __future__ import annotations

import random
from collections import Counter
from contextlib import suppress

import pytest
from cairn.errors import Refused
from cairn.models import UNDER_WAY, ChangeState, Edit, Restart, RunState
from cairn.server.changes import withdrawals
from cairn.server.runs import change, rehearsal
from cairn.server.runs.shortcut import Reach

from ..conftest import OPS1
from .conftest import predicted
from .simulation import SCALARS

SETTINGS = {
    "vm_memory": ["1GiB", "2GiB", "3GiB", "6GiB"],
    "vm_vcpus": [1, 2, 3],
    "vm_firmware": ["bios", "uefi"],
    "vm_restart": ["allowed", "never"],
    "vm_power": ["running", "stopped"],
    "vm_autostart": [True, False],
    "vm_backup_keep": [{"daily": 14}, {"daily": 7, "weekly": 4}, {"daily": 3, "weekly": 8}],
}
KINDS = ["settings"] * 5 + ["power", "grow", "grow", "add", "detach", "new", "remove", "rule", "rule", "group", "node"]


def draw(dice, declared, number):
    kind, host = dice.choice(KINDS), dice.choice(sorted(declared.vms))
    disks = [
        {"name": one.get("name") or f"disk{place}", "size": one["size"]}
        for place, one in enumerate(declared.vms[host]["vm_disks"])
    ]
    groups = declared.find("nodes").get("network_security_groups") or {}
    if kind == "new" and len(declared.vms) < 5:
        return Edit(host=f"vm{number}", new=True, settings={"vm_disks": [{"size": "2GiB"}]})
    if kind == "remove" and len(declared.vms) > 2:
        return Edit(host=host, remove=True, settings={"vm_delete_disks": dice.random() < 0.5})
    if kind in ("rule", "node", "group"):
        known = {name: {"allow": one["allow"]} for name, one in groups.items()}
        settings = {
            "rule": {"network_security_groups": known | {dice.choice("abc"): {"allow": [f"tcp/{1000 + number}"]}}},
            "node": {"verify_timeout": 200 + number},
            "group": {"vm_vcpus": dice.choice(SETTINGS["vm_vcpus"])},
        }
        return Edit(host="vms" if kind == "group" else "nodes", whole_group=True, settings=settings[kind])
    free = [{"name": name, "size": "50GiB"} for name in ("disk1", "disk2") if all(one["name"] != name for one in disks)]
    lists = {
        "grow": [disks[0] | {"size": f"{21 + number}GiB"}, *disks[1:]],
        "add": disks + free[:1],
        "detach": disks[:1],
    }
    names = ["vm_power"] if kind == "power" else dice.sample(sorted(SETTINGS), dice.randint(1, 2))
    settings = {"vm_disks": lists[kind]} if kind in lists else {name: dice.choice(SETTINGS[name]) for name in names}
    return Edit(host=host, settings=settings)


def is_named(effects, vm, what, detail):
    """Whether a prediction has a line of the nodes' journal."""
    own, disk = [one for one in effects if one.about == vm], f"vms/{vm}.{detail}"
    whole = {one.code for one in own if not one.field and one.item in ("", vm)}
    if what == "restart":
        return any(one.restart == Restart.NOW for one in own)
    if what in ("remove", "trash"):
        return any(one.code == "removed" and (what == "remove" or not one.undoable or one.item == disk) for one in own)
    if what in ("create", "grow") or "created" in whole:
        return "created" in whole or any(one.item == disk for one in own)
    if what in ("new disk", "attach", "detach"):
        code = "removed" if what == "detach" else "created"
        return any(one.code == code and (one.field == f"disks.{detail}" or one.item == disk) for one in own)
    return any((one.field, one.after) == (what, detail) for one in own)


class Day:
    """People change VMs and networks, and cancel some of it. Guests shut down, and nodes fail."""

    def __init__(self, simulation, seed, pairs=False):
        self.it, self.dice, self.pairs = simulation, random.Random(seed), pairs
        self.seen, self.counts = {}, Counter()

    def meanwhile(self):
        it, dice = self.it, self.dice
        if it.nodes.vms and dice.random() < 0.25:
            vm = it.nodes.vms[dice.choice(sorted(it.nodes.vms))]
            self.counts["shut down from inside"] += vm["power"] != "stopped"
            vm["power"] = "stopped"
        under_way = [name for name in self.seen if it.runs.get(name).state in UNDER_WAY]
        if under_way and dice.random() < 0.2:
            it.runs.cancel(dice.choice(under_way))
            self.counts["cancelled"] += 1
        while it.begun and dice.random() < 0.5:
            it.work(dice.choice(list(it.begun)), breaks=dice.random() < 0.06)

    def apply(self, identity):
        """Look at a change, and apply it a little later."""
        self.it.drain(only_checks=True)
        shown = self.it.changes.get(identity)
        if shown.state in (ChangeState.READY, ChangeState.OVERTAKEN):
            self.meanwhile()
            before = self.it.inventory.declared()
            run = self.it.changes.apply(identity, OPS1)
            self.seen[run.id] = shown.effects
            self.counts["applied"] += 1
            self.check_foretold(shown, before, self.it.inventory.declared())

    def check_foretold(self, shown, before, after):
        said = " ".join(one.text for one in shown.effects)
        for name in before.vms.keys() & after.vms.keys():
            old, new = (one.vms[name]["vm_backup_keep"] for one in (before, after))
            for period in (period for period, number in old.items() if (new.get(period) or 0) < (number or 0)):
                assert f"{period} backups" in said, f"not predicted: {period} backups of {name} expire"
        old, new = (one.find("nodes").get("network_security_groups") or {} for one in (before, after))
        for name, group in new.items():
            for rule in {
                one["port"] if isinstance(one, dict) else one
                for one in group["allow"]
                if one not in old.get(name, {}).get("allow", ())
            }:
                assert f"{name} lets in TCP port {rule[4:]}" in said, f"not predicted: {rule}"

    def live(self, number):
        """Apply so many changes."""
        it, step = self.it, 0
        while self.counts["applied"] < number:
            step += 1
            assert step < 5 * number, self.counts
            with suppress(Refused):
                again = [one.id for one in it.changes.list(6) if one.state == ChangeState.OVERTAKEN]
                if again and self.dice.random() < 0.5:
                    self.apply(again[0])
                else:
                    edits = 2 if self.pairs and step % 4 == 0 else 1
                    drawn = [draw(self.dice, it.inventory.declared(), step) for _edit in range(edits)]
                    self.apply(it.changes.propose(list({edit.host: edit for edit in drawn}.values()), OPS1).id)
            self.meanwhile()
            self.check_journal()
        it.drain()
        self.check_journal()
        self.check_inventory()

    def check_journal(self):
        for run, *line in self.it.nodes.journal:
            assert is_named(self.seen[run.id], *line), f"not predicted: {line} by {run.title}: {self.seen[run.id]}"
            self.counts["effects"] += 1
        self.it.nodes.journal.clear()

    def check_inventory(self):
        """It has what the cluster has, apart from changes that are shown as failed."""
        it, runs = self.it, [self.it.runs.get(name) for name in self.seen]
        self.counts += Counter(
            withdrawn=sum(one.withdrawn for one in it.changes.history.list()),
            unforeseen=sum(bool(run.unforeseen) for run in runs),
            halfway=sum(run.state == RunState.FAILED for run in runs),
        )
        failed = [one for one in it.changes.leftovers.failed() if it.runs.get(one.run).touched]
        excused = {vm for one in failed for vm in one.concerns}
        for name in (it.inventory.declared().vms.keys() | it.nodes.vms.keys()) - excused:
            wanted, real = it.inventory.declared().vms.get(name, {}), it.nodes.vms.get(name, {})
            assert [wanted.get(f"vm_{key}") for key in SCALARS] == [real.get(key) for key in SCALARS], (
                f"never carried out: {name}"
            )
            assert [disk["size"] for disk in wanted["vm_disks"]] == [
                f"{it.nodes.images['vms/' + disk['image']] >> 30}GiB" for disk in real["disks"]
            ], f"never carried out: the disks of {name}"


@pytest.mark.parametrize(
    ("seed", "number"), [(0, 15), *(pytest.param(seed, 50, marks=pytest.mark.slow) for seed in range(1, 11))]
)
def test_nothing_happens_that_was_not_predicted(simulation, seed, number, record_property):
    day = Day(simulation, seed, pairs=seed in (0, 1, 10))
    day.live(number)
    for name, count in day.counts.items():
        record_property(name, count)
    assert all(day.counts[name] for name in ("effects", "cancelled", "withdrawn", "shut down from inside")), day.counts


MUTATIONS = {
    "no second look": [(change, "unforeseen", lambda *_given: []), (rehearsal, "unforeseen", lambda *_given: [])],
    "no withdrawal": [(withdrawals.Withdrawals, "_take_out", lambda *_given: False)],
    # Only a playbook has one, so the rules need theirs, too.
    "no reach": [
        (Reach, "variables", lambda _reach: {}),
        ("cairn.server.changes.changes.spares_links", lambda *_: False),
    ],
}


@pytest.mark.slow
@pytest.mark.parametrize("name", MUTATIONS)
def test_that_test_can_fail(simulation, monkeypatch, name):
    for mutation in MUTATIONS[name]:
        monkeypatch.setattr(*mutation)
    with pytest.raises(AssertionError, match=r"not predicted|never carried out"):
        Day(simulation, 10).live(50)


def grown(size):
    return Edit(host="web1", settings={"vm_disks": [{"size": size}]})


def test_a_cancelled_change_is_withdrawn_and_the_next_one_does_not_carry_it_out(simulation):
    changes, inventory = simulation.changes, simulation.inventory
    before = inventory.declared().layout.read("hosts")
    changes.apply(predicted(simulation, Edit(host="web1", settings={"vm_vcpus": 3})).id, OPS1)
    disk = changes.apply(predicted(simulation, grown("400GiB")).id, OPS1)
    more = changes.apply(predicted(simulation, grown("500GiB")).id, OPS1)
    last = changes.apply(predicted(simulation, Edit(host="web1", settings={"vm_memory": "3GiB"})).id, OPS1)
    simulation.runs.cancel(disk.id)
    simulation.drain()
    assert [changes.get(run.change).state for run in (disk, more, last)] == ["withdrawn", "withdrawn", "applied"]
    assert [line[2:] for line in simulation.nodes.journal] == [("vcpus", 3), ("memory", "3GiB")]
    assert inventory.git.text("log", "-1", "--format=%an: %s") == "manager: Withdraw: web1: disk0 20 → 400 GiB"
    assert inventory.declared().layout.read("hosts") == before.replace("vm_vcpus: 2", "vm_vcpus: 3").replace(
        "vm_memory: 2GiB", "vm_memory: 3GiB"
    )
    with suppress(Refused):  # web1 has changed, so people look at it again.
        changes.apply(disk.change, OPS1)
    simulation.drain()
    changes.apply(disk.change, OPS1)
    simulation.drain()
    assert simulation.nodes.images["vms/web1.disk0"] == 400 << 30


@pytest.mark.parametrize(
    "edit", [Edit(host="db1", remove=True), Edit(host="db1", new_name="db2"), Edit(host="new1", new=True)]
)
def test_vms_are_as_before_after_a_cancelled_change(simulation, edit):
    changes, before = simulation.changes, simulation.inventory.declared().vms
    simulation.runs.cancel(changes.apply(predicted(simulation, edit).id, OPS1).id)
    simulation.drain()
    assert (simulation.inventory.declared().vms, simulation.nodes.journal) == (before, [])


def test_vms_without_room_that_were_applied_blindly_leave_the_inventory(simulation):
    changes = simulation.changes
    run = changes.apply(changes.propose([Edit(host="big", new=True, settings={"vm_memory": "900GiB"})], OPS1).id, OPS1)
    simulation.drain()
    assert (simulation.runs.get(run.id).state, changes.get(run.change).state) == ("refused", "withdrawn")
    assert "big" not in simulation.inventory.declared().vms


def test_a_waiting_rule_is_withdrawn_alone(simulation):
    def add(name):
        there = simulation.inventory.declared().variables("nodes").get("network_security_groups", {})
        groups = {"network_security_groups": there | {name: {"allow": ["tcp/80"]}}}
        return simulation.changes.apply(
            predicted(simulation, Edit(host="nodes", whole_group=True, settings=groups)).id, OPS1
        )

    def groups(commit=None):
        return sorted(simulation.inventory.declared(commit).variables("nodes")["network_security_groups"])

    simulation.nodes.vms["web1"]["power"] = "stopped"
    first, second, third, _last = map(add, "abcd")
    simulation.runs.cancel(third.id)
    simulation.work(first.id)
    assert (groups(), groups(simulation.runs.get(second.id).commit)) == (["a", "b", "d"], ["a", "b"])
    simulation.drain()
    assert simulation.nodes.journal == []


@pytest.mark.parametrize("whole_group", [False, True], ids=["task", "playbook"])
def test_a_start_that_was_not_predicted_is_shown_instead_of_done(simulation, whole_group):
    changes, settings = simulation.changes, {"vm_autostart": False, "vm_firmware": "uefi"}
    first = predicted(
        simulation, Edit(host="vms" if whole_group else "web1", whole_group=whole_group, settings=settings)
    )
    simulation.nodes.vms["web1"]["power"] = "stopped"
    changes.apply(first.id, OPS1)
    simulation.drain()
    again = changes.get(first.id)
    assert (again.state, simulation.nodes.journal) == (ChangeState.OVERTAKEN, [])
    assert [any(one.text.startswith("web1 starts") for one in each.effects) for each in (first, again)] == [False, True]
    assert simulation.inventory.declared().vms["web1"]["vm_firmware"] == "bios"
    changes.apply(first.id, OPS1)
    simulation.drain()
    assert simulation.nodes.vms["web1"]["power"] == "running"


def test_a_change_says_that_it_finishes_one_which_has_failed_halfway(simulation):
    changes, settings = simulation.changes, {"vm_vcpus": 3, **grown("30GiB").settings}
    failed = predicted(simulation, Edit(host="web1", settings=settings))
    simulation.work(changes.apply(failed.id, OPS1).id, breaks=True)
    assert [one.id for one in changes.leftovers.failed("web1")] == [failed.id]
    later = predicted(simulation, Edit(host="web1", settings={"vm_memory": "3GiB"}))
    said = [one.text for one in later.effects if one.warning]
    assert said == [
        f'This also finishes "{failed.title}", which has failed halfway.',
        "Not part of this change, but the same run will do it: web1: vcpus 2 → 3",
    ]
    changes.apply(later.id, OPS1)
    simulation.drain()
    assert (changes.get(failed.id).state, list(changes.leftovers.failed())) == (ChangeState.APPLIED, [])


def test_shorter_retention_names_the_backups_that_expire(simulation):
    shorter = predicted(simulation, Edit(host="web1", settings={"vm_backup_keep": {"daily": 14, "weekly": 2}}))
    assert [one.text for one in shorter.effects if one.about] == [
        "web1: 2 weekly backups are kept instead of 4, and older ones will expire.",
        "web1: monthly backups are no longer kept, and those that there are will expire.",
    ]
