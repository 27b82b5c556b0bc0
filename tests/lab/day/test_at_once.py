"""Four users give the manager random tasks at once. Each VM ends as its last task said, and site.yml agrees."""

from __future__ import annotations

import os
import random
import re
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import pytest
from cairn.client import Cairn
from cairn.errors import Conflict
from cairn.models import ChangeState, Edit, NewAccount, Role, RunState

from tests.lab.day.day import SMALL
from tests.lab.harness.changes import predicted

pytestmark = [pytest.mark.lab("default"), pytest.mark.timeout(3600)]
SEED, TASKS, USERS = int(os.environ.get("SEED") or 84), int(os.environ.get("TASKS") or 100), 4
SHARED = ["shared1", "shared2", "shared3"]
NEW = SMALL | {"ansible_user": "root", "vm_wait": 0, "vm_shutdown_timeout": 2}
PASSWORD = "a password of the lab"
KINDS = ["running"] * 3 + ["stopped", "powered_off", "memory", "memory", "disk", "snapshot", "migrate", "own", "own"]


class Office:
    """What the users have asked for, in the order in which the manager has accepted it."""

    def __init__(self, day):
        self.day, self.order, self.runs = day, threading.Lock(), []
        self.wanted = {vm: {"power": "running", "memory": 128, "disks": 1, "snapshots": set()} for vm in SHARED}
        self.gone = set()

    def edit(self, cairn, edit, then):
        """Propose, look at the prediction, and apply. Somebody else may have been faster."""
        change = predicted(cairn, cairn.propose(edit))
        assert change.state == ChangeState.READY, change.problems
        assert {one.about for one in change.effects} <= {"", *edit.hosts}, change.effects
        # Starts, stops and other changes of the same VM overtake it.
        with self.order, suppress(Conflict):
            self.runs.append(cairn.apply(change.id))
            then()

    def own(self, cairn, dice, user, number):
        """Create, rename or remove the user's own VM."""
        vm = next((name for name in list(self.wanted) if name.startswith(f"{user}-")), None)
        new = f"{user}-{number}"
        if vm is None:
            born = {"power": "running", "memory": 128, "disks": 1, "snapshots": set()}
            self.edit(cairn, Edit(host=new, new=True, settings=NEW), lambda: self.wanted.update({new: born}))
        elif dice.random() < 0.3:
            self.edit(cairn, Edit(host=vm, new_name=new), lambda: self.wanted.update({new: self.wanted.pop(vm)}))
        else:
            self.edit(
                cairn, Edit(host=vm, remove=True, settings={"vm_delete_disks": True}), lambda: self.wanted.pop(vm)
            )
        self.gone.add(vm)

    def task(self, cairn, dice, user, number):
        kind, vm = dice.choice(KINDS), dice.choice(SHARED)
        wanted = self.wanted[vm]
        if kind == "own":
            self.own(cairn, dice, user, number)
        elif kind == "memory":
            size = 130 + 2 * number
            self.edit(cairn, Edit(host=vm, settings={"vm_memory": f"{size}MiB"}), lambda: wanted.update(memory=size))
        elif kind == "disk":
            count = wanted["disks"] % 3 + 1
            disks = [{"size": "256MiB"}, *({"name": f"d{number}-{one}", "size": "16MiB"} for one in range(1, count))]
            self.edit(cairn, Edit(host=vm, settings={"vm_disks": disks}), lambda: wanted.update(disks=count))
        else:
            with self.order:
                if kind == "snapshot":
                    self.runs.append(cairn.start("snapshot", {"vms": vm, "snapshot": f"s{number}"}))
                    wanted["snapshots"].add(f"s{number}")
                elif kind == "migrate":
                    self.runs.append(cairn.start("migrate", {"vms": vm}))
                else:
                    self.runs += cairn.power([vm], kind)
                    wanted["power"] = "running" if kind == "running" else "stopped"

    def work(self, number):
        """Be one user, who waits for half of the tasks."""
        user, manager, dice = f"user{number}", self.day.manager, random.Random(f"{SEED} {number}")
        with Cairn(manager.url, trust=manager.authority) as stranger:
            token = stranger.login(user, PASSWORD, "random tasks")
        with Cairn(manager.url, token, manager.authority) as cairn:
            for task in range(number, TASKS, USERS):
                self.task(cairn, dice, user, task)
                if dice.random() < 0.5 and self.runs:
                    cairn.wait(self.runs[-1])


def found(day, vm):
    """Return what the cluster has of a VM."""
    text = day.machines.run(day.machines.nodes[0], f"rados -p vms getomapval cairn.vms {vm} /dev/stdout")
    state = day.at_home(vm, f"virsh domstate {vm}").strip()
    return {
        "power": state or "stopped",
        "memory": int(re.search(r"<currentMemory[^>]*>(\d+)", text)[1]) // 1024,
        "disks": text.count("device='disk'") - text.count(f"{vm}.seed'") * ("device='cdrom'" not in text),
        "snapshots": set(re.findall(r"\bs\d+\b", day.rbd(f"snap ls vms/{vm}.disk0"))),
    }


def test_random_tasks_of_four_users_at_once(lab, day, record_property):
    day.settle()
    cairn, office = day.cairn, Office(day)
    room = Edit(host="nodes", whole_group=True, settings={"libvirt_cpu_overcommit": 16})
    labels = {vm: {"vm_apart": ["pair"]} if vm in SHARED[:2] else {} for vm in SHARED}
    day.apply(cairn.propose(room, *(Edit(host=vm, new=True, settings=NEW | labels[vm]) for vm in SHARED)))
    for number in range(USERS):
        cairn.add_account(NewAccount(name=f"user{number}", password=PASSWORD, role=Role.CHANGE))
    day.settle()
    others = {vm: day.process(vm) for vm in day.machines.guests}
    with ThreadPoolExecutor(USERS) as users:
        list(users.map(office.work, range(USERS)))
    runs = [cairn.wait(run) for run in office.runs]
    # A VM that is off doesn't migrate, and a start gives way to a later power-off.
    failed = [run for run in runs if run.state != RunState.DONE]
    assert [(run.title, run.problems) for run in failed if run.verb not in ("migrate", "power")] == []
    assert {vm: found(day, vm) for vm in office.wanted} == office.wanted
    assert not (office.gone - office.wanted.keys()) & day.machines.where().keys()
    assert {vm: day.process(vm) for vm in others} == others
    assert [run.title for run in runs if run.state == RunState.DONE and not run.direct] == []
    day.kept_up(runs[-1])
    site = cairn.wait(cairn.start("site", {}))
    assert set(re.findall(r"\bchanged=(\d+)", cairn.output(site.id))) == {"0"}
    record_property("random tasks of four users at once", TASKS)
    record_property("of them accepted", len(runs))
    record_property("of them migrations or starts that a later task has made needless", len(failed))
