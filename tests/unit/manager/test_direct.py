"""Tasks without a playbook: the real inventory, plan and processes, and nodes that are a script."""

from __future__ import annotations

import json
import os
import sys
import time
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.ceph.report import NOTHING
from cairn.models import UNDER_WAY, ChangeState, Edit, Run, RunState
from cairn.server.changes import Changes
from cairn.server.runs import Catalogue, Runs
from cairn.server.web.proposals import mistakes
from jinja2 import Template

from tests.unit.plugins.plugin_utils.conftest import World, domain
from tests.unit.programs import ROOT

from .conftest import OPS1, Bring

PLAYBOOK = "site.yml has begun"
# Stands for ssh. It notes what a node is asked, and answers as the file says.
NODE = """
import json, os, sys, time
folder, address, command = sys.argv[1:]
(call,) = json.load(sys.stdin)
name, params = call["target"].rpartition(":")[2], call["params"]
with open(f"{folder}/asked", "a") as file:
    print(json.dumps([name, address, call["check_mode"], params]), file=file)
with open(f"{folder}/answers") as file:
    answers = json.load(file)
if answers[address]:
    print("# ", flush=True)
    about = json.dumps(params["only"] or params) if name == "perform" else ""
    while not call["check_mode"] and any(f'"{vm}"' in about for vm in os.listdir(f"{folder}/busy")):
        print("# Waits for the migration of web1 (on node2)", flush=True)
        time.sleep(0.02)
    own = answers.get("real") if name == "perform" and not call["check_mode"] else None
    usual = answers[address] if name == "look" else answers.get(f"{name} on {address}", answers[name])
    print(json.dumps(own or usual))
"""
DISKS = ["vms/web1.disk0", "vms/db1.disk0", "vms/db1.disk1"]
CONNECTION = ROOT / "roles/manager/templates/connection.yml.j2"
MORE = {"before": {"web1": {"memory": "2GiB"}}, "after": {"web1": {"memory": "4GiB"}}, "module": "vm"}
RULED = {
    "nodes": {"network_security_groups": {"web": {"allow": ["tcp/80"]}}},
    "vms": {"vm_nics": [{"network": "lan", "groups": ["web"]}]},
}
OVERLAY = {"network_overlays": {"back": {"vni": 7}}}
# A playbook that runs until the test lets it end.
HELD = "import os, time\nwhile os.path.exists('{}/hold'): time.sleep(0.02)"
SECURE = {"vms": {"vm_firmware": "uefi", "vm_secure_boot": True, "vm_secure_boot_update": True}}


class Site:
    """A manager whose playbooks end as soon as they begin."""

    def __init__(self, folder: Path, bring: Bring, **variables: Any) -> None:
        world = World(folder / "gone.raw")
        world.available()
        world.vms["vm_user_data"] = {"password": "hunter2"}
        world.nodes |= variables.get("nodes", {})
        world.vms |= variables.get("vms", {})
        images = dict.fromkeys(["vms/base.debian-13.0123abcd", *DISKS], 1 << 30)
        world.facts["node1"] |= {"images": images, "domains": [domain(vm, transient=True) for vm in ("web1", "db1")]}
        for facts in world.facts.values():
            facts.update({key: facts.get(key) for key in NOTHING} | variables.get("facts", {}))
            facts["interfaces"] += [facts["interfaces"][0] | {"name": "lan", "kind": "bridge", "addresses": []}]
        hosts = {
            group: {"hosts": {name: world.hosts[name] for name in names}, "vars": getattr(world, group)}
            for group, names in world.groups.items()
        }
        self.folder, inventory = folder, bring({"hosts": yaml.safe_dump(hosts)})
        self.answers = {world.hosts[name]["ansible_host"]: {"node": facts} for name, facts in world.facts.items()}
        self.answers["Images"] = {"images": []}
        self.answers["perform"] = {"changed": True, "diff": [MORE], "objects": {"ovn_network": {}}}
        self.answers["establish"] = {"changed": False}
        (folder / "busy").mkdir()
        self.write()
        inventory.settings.connection = folder / "connection.yml"
        inventory.settings.connection.write_text(Template(CONNECTION.read_text()).render(ansible_managed=""))
        self.runs = Runs(inventory.settings, inventory, Catalogue(inventory.settings))
        self.runs.login = lambda address: [str(folder / "ssh"), str(folder), address]
        self.changes = Changes(inventory, self.runs)

    def write(self):
        (self.folder / "answers").write_text(json.dumps(self.answers))
        (self.folder / "asked").write_text("")

    def wait(self, identity, until=lambda run: run.state not in UNDER_WAY):
        while not until(run := self.runs.get(identity)):
            assert run.state in UNDER_WAY, run.problems
            self.runs.look()
            time.sleep(0.02)
        self.runs.look()
        return run

    def predict(self, host="web1", **settings):
        self.write()
        change = self.changes.propose([Edit(host=host, settings=settings)], OPS1)
        self.wait(change.run)
        return self.changes.get(change.id)

    def apply(self, change):
        self.write()
        return self.wait(self.changes.apply(change.id, OPS1).id)

    def steps(self):
        """Return the arguments of each module that has made a change."""
        calls = [params for name, _node, check, params in self.asked() if (name, check) == ("perform", False)]
        return {step["module"]: step["params"] for call in calls for step in call["steps"]}

    def asked(self) -> list[list[Any]]:
        return [json.loads(line) for line in (self.folder / "asked").read_text().splitlines()]


def reaches_playbook(run: Run) -> bool:
    return any(PLAYBOOK in problem.text for problem in run.problems)


@pytest.fixture(autouse=True)
def programs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "node.py").write_text(NODE)
    drop_options = 'while [ "${1#-o}" != "$1" ]; do shift; done'
    (tmp_path / "ssh").write_text(f'#!/bin/sh\n{drop_options}\nexec {sys.executable} -SI {tmp_path}/node.py "$@"\n')
    (tmp_path / "ssh").chmod(0o700)
    package = tmp_path / "stub/cairn/server"
    package.mkdir(parents=True)
    (package.parent / "__init__.py").touch()
    (package / "play.py").write_text(f"print({PLAYBOOK!r})")
    monkeypatch.setitem(os.environ, "PYTHONPATH", str(tmp_path / "stub"))


def test_a_change_touches_only_its_vm_and_takes_no_lock(tmp_path, bring):
    site = Site(tmp_path, bring)
    change = site.predict(vm_memory="4GiB")
    assert [one.text for one in change.effects if one.code != "message"] == [
        "web1: memory 2 → 4 GiB. No restart.",
        "No other VM changes.",
    ]
    assert (change.state, site.runs.get(change.run).direct) == (ChangeState.READY, True)
    assert {(name, check) for name, _node, check, _params in site.asked()} == {("look", True), ("perform", True)}
    run = site.apply(change)
    assert (run.state, [step.notes for step in run.steps]) == (RunState.DONE, [["web1: memory 2GiB → 4GiB"]])
    *looks, rehearsal, (_name, _node, _check, call) = site.asked()
    assert rehearsal[::2] == ["perform", True]
    assert [(params["only_vms"], params["run"]) for *_other, params in looks] == [(True, None)] * 3
    assert (call["only"], call["untouched"]) == ({"web1": "change"}, True)
    assert [(vm["name"], vm["memory"], vm["power"]) for vm in site.steps()["vm"]["vms"]] == [("web1", "4GiB", None)]
    assert [seed["user_data"]["password"] for seed in site.steps()["cloud_init_seed"]["seeds"]] == ["hunter2"]
    files = [*(tmp_path / "home/runs").rglob("*"), tmp_path / "home/facts.json"]
    assert not [path for path in files if path.is_file() and "hunter2" in path.read_text()]


def test_what_does_not_fit_is_refused_at_its_field(tmp_path, bring):
    site = Site(tmp_path, bring)
    change = site.predict(vm_memory="900GiB")
    assert (change.state, site.runs.get(change.run).state) == (ChangeState.REFUSED, RunState.REFUSED)
    assert "it needs 900 GiB" in " ".join(mistakes(change, site.runs.get(change.run), ["vm_memory"], first=True))
    assert mistakes(change, site.runs.get(change.run), ["vm_vcpus"], first=False) == []


def test_a_vm_that_is_still_being_restored_is_not_removed_halfway(tmp_path, bring):
    site = Site(tmp_path, bring)
    site.answers["Images"] = {"images": [{"name": "web1.disk0", "fetching": True}]}
    change = site.predict(vm_state="absent", vm_delete_disks=True)
    assert change.state == ChangeState.REFUSED
    assert "still being copied from a backup" in site.runs.get(change.run).problems[0].text
    assert "perform" not in [call[0] for call in site.asked()]


def test_tasks_go_on_while_the_first_node_reboots(tmp_path, bring):
    site = Site(tmp_path, bring)
    change = site.predict(vm_memory="4GiB")
    site.answers["192.0.2.12"]["node"]["images"] = site.answers["192.0.2.11"]["node"]["images"]
    site.answers["192.0.2.12"]["node"]["domains"] = site.answers["192.0.2.11"]["node"]["domains"]
    site.answers["192.0.2.11"] = {}
    assert site.apply(change).state == RunState.DONE
    assert site.asked()[-1][:2] == ["perform", "192.0.2.12"]
    assert site.wait(site.runs.start("snapshot", {"vms": "web1"}, OPS1).id).state == RunState.DONE
    assert site.steps()["run_verb"]["answers"]["vms"] == ["web1"]


def test_tasks_of_one_vm_keep_their_order_and_say_what_they_wait_for(tmp_path, bring):
    site = Site(tmp_path, bring)
    changes = [site.predict(vm_memory="4GiB"), site.predict("db1", vm_vcpus=3)]
    site.write()
    (tmp_path / "busy/web1").touch()
    first = site.runs.start("snapshot", {"vms": "web1", "snapshot": "a"}, OPS1)
    second, other = (site.changes.apply(change.id, OPS1) for change in changes)
    assert site.wait(other.id).state == RunState.DONE
    assert site.wait(first.id, lambda run: run.waits).waits == "the migration of web1 (on node2)"
    assert (site.runs.get(second.id).state, site.runs.get(second.id).waits) == (RunState.QUEUED, "web1: snapshot a")
    site.runs.cancel(first.id)
    assert site.wait(first.id).state == RunState.CANCELED
    (tmp_path / "busy/web1").unlink()
    assert site.wait(second.id).state == RunState.DONE


def test_a_start_that_waits_does_not_undo_a_later_power_off(tmp_path, bring):
    site = Site(tmp_path, bring)
    (tmp_path / "busy/web1").touch()
    site.runs.start("snapshot", {"vms": "web1"}, OPS1)
    start, cut = (site.runs.start("power", {"vms": "web1", "power": one}, OPS1) for one in ("running", "powered_off"))
    assert (start.state, cut.state) == (RunState.QUEUED, RunState.RUNNING)
    (tmp_path / "busy/web1").unlink()
    assert (site.wait(start.id).state, site.wait(cut.id).state) == (RunState.CANCELED, RunState.DONE)


def test_a_failure_says_what_was_done_before_it(tmp_path, bring):
    site = Site(tmp_path, bring)
    change = site.predict(vm_memory="4GiB")
    site.answers["real"] = site.answers["perform"] | {"failed": True, "msg": "Image vms/web1.disk0: the pool is full."}
    run = site.apply(change)
    assert (run.state, [one.text for one in run.problems]) == (RunState.FAILED, [site.answers["real"]["msg"]])
    assert run.steps[-1].notes == ["web1: memory 2GiB → 4GiB"]


def test_no_vm_starts_before_the_rules_of_its_network(tmp_path, bring):
    site = Site(tmp_path, bring, **RULED)
    site.answers["perform"]["diff"] = [{"after": {"web1": {"power": "running"}}, "module": "vm"}]
    change = site.predict(vm_memory="4GiB")
    assert site.runs.get(change.run).direct
    assert site.apply(change).state == RunState.DONE
    assert [name for name, _node, check, _params in site.asked() if not check] == [*["establish"] * 3, "perform"]


def test_one_run_updates_what_follows_from_many_changes(tmp_path, bring):
    site = Site(tmp_path, bring)
    site.apply(site.predict(vm_memory="4GiB"))
    site.apply(site.predict("db1", vm_vcpus=3))
    assert not [run for run in site.runs.list() if run.upkeep]
    os.utime(tmp_path / "home/upkeep", (0, 0))
    site.runs.look()
    (run,) = (run for run in site.runs.list() if run.upkeep)
    assert "_only_followers: true" in (tmp_path / "home/runs" / run.id / "env/extravars").read_text()
    # It has failed, and is tried again.
    assert reaches_playbook(site.wait(run.id))
    assert (tmp_path / "home/upkeep").exists()


def test_no_playbook_gives_empty_disks_to_a_vm_that_waits_for_its_new_name(tmp_path, bring):
    site = Site(tmp_path, bring)
    site.runs.unfinished = site.changes.unfinished
    change = site.changes.propose([Edit(host="web1", new_name="www1")], OPS1)
    site.wait(change.run)
    site.answers["real"] = {"failed": True, "msg": "The pool is full."}
    site.apply(change)
    assert site.changes.propose([Edit(host="web1", new_name="www1")], OPS1).id == change.id
    run = site.runs.start("site", {}, OPS1)
    assert '"www1"]' in (tmp_path / "home/runs" / run.id / "env/extravars").read_text()


def test_a_change_that_is_applied_again_does_not_undo_a_later_one(tmp_path, bring):
    site = Site(tmp_path, bring)
    first = site.predict(vm_memory="4GiB")
    site.answers["real"] = {"failed": True, "msg": "No."}
    site.apply(first)
    site.apply(site.predict(vm_vcpus=3))
    del site.answers["real"]
    last = site.predict(vm_priority=2)
    (tmp_path / "busy/web1").touch()
    site.runs.start("snapshot", {"vms": "web1"}, OPS1)
    again, queued = (site.changes.apply(one.id, OPS1) for one in (first, last))
    site.runs.look()
    (tmp_path / "busy/web1").unlink()
    site.wait(again.id)
    site.wait(queued.id)
    calls = [
        step
        for name, _node, check, params in site.asked()
        if name == "perform" and not check
        for step in params["steps"]
    ]
    wanted = [step["params"]["vms"][0] for step in calls if step["module"] == "vm"]
    assert [(vm["vcpus"], vm["priority"] == 2) for vm in wanted] == [(3, False), (3, True)]


def test_an_undone_removal_gets_its_disks_back_or_nothing(tmp_path, bring):
    site = Site(tmp_path, bring)
    removal = site.changes.propose([Edit(host="web1", remove=True, settings={"vm_delete_disks": True})], OPS1)
    site.wait(removal.run)
    assert site.apply(removal).state == RunState.DONE
    back = site.changes.revert(removal.id, OPS1)
    site.wait(back.run)
    answers, site.answers = site.answers, dict.fromkeys(site.answers, False)
    assert (site.apply(back).state, site.steps().keys()) == (RunState.REFUSED, {"rbd_trash"})
    site.answers = answers
    assert site.apply(back).state == RunState.DONE
    assert (next(iter(site.steps())), site.steps()["vm"]["vms"][0]["power"]) == ("rbd_trash", "running")
    assert [one["name"] for one in site.steps()["rbd_trash"]["images"]] == ["web1.disk0"]
    calls = [(check, params["untouched"]) for name, _node, check, params in site.asked() if name == "perform"]
    assert calls == [(True, True), (False, True), (True, False), (False, False)]


def test_a_vm_of_a_drained_node_starts_after_the_rolling_run(tmp_path, bring):
    (tmp_path / "stub/cairn/server/play.py").write_text(HELD.format(tmp_path))
    (tmp_path / "hold").touch()
    site = Site(tmp_path, bring)
    site.runs.resting = lambda: ["node2"]
    rolling, runs = site.runs.start("rolling_reboot", {}, OPS1), []
    for node in ("node2", "node3"):
        new = Edit(host=f"on-{node}", new=True, group="vms", settings={"vm_node": node, "vm_image": ""})
        change = site.changes.propose([new], OPS1)
        assert site.wait(change.run).direct
        runs.append(site.changes.apply(change.id, OPS1))
    assert site.wait(runs[1].id).state == RunState.DONE
    assert site.wait(runs[0].id, lambda run: run.waits).state == RunState.QUEUED
    assert [one["name"] for one in site.steps()["domain"]["domains"]] == ["on-node3"]
    (tmp_path / "hold").unlink()
    site.wait(rolling.id)
    run = site.wait(runs[0].id)
    assert (run.state, run.direct) == (RunState.DONE, True)
    assert [one["name"] for one in site.steps()["domain"]["domains"]] == ["on-node2"]


@pytest.mark.parametrize("variables", [RULED, SECURE], ids=["groups", "secure boot"])
def test_what_no_rule_or_certificate_depends_on_is_a_call(tmp_path, bring, variables):
    site = Site(tmp_path, bring, **variables)
    site.answers["192.0.2.11"]["node"]["images"]["vms/web1.nvram"] = 1 << 20
    site.answers["perform"]["diff"] = [
        {"after": {"web1": {"resource": {}, "watchdog": True, "cdroms": []}}, "module": "vm"}
    ]
    change = site.predict(vm_priority=2, vm_watchdog=True, vm_user="ops")
    assert site.runs.get(change.run).direct
    assert site.apply(change).state == RunState.DONE
    assert site.steps()["vm"]["vms"][0]["priority"] == 2
    assert "establish" not in [call[0] for call in site.asked()]


@pytest.mark.parametrize(("holder", "state"), [("192.0.2.12", RunState.DONE), ("192.0.2.19", RunState.FAILED)])
def test_the_node_that_has_a_local_disk_deletes_it(tmp_path, bring, holder, state):
    site = Site(tmp_path, bring, nodes={"storage_pools": {"fast": {"kind": "local", "devices": ["/dev/sdb"]}}})
    site.answers |= {"perform": {"changed": False}, f"perform on {holder}": {"changed": True}}
    site.write()
    run = site.wait(site.runs.start("delete_from_trash", {"pool": "fast", "image": "a.disk0", "id": "x1"}, OPS1).id)
    assert run.state == state
    assert [node for _name, node, _check, _params in site.asked()][:2] == ["192.0.2.11", "192.0.2.12"]


def test_each_node_with_a_local_pool_empties_its_trash(tmp_path, bring):
    site = Site(tmp_path, bring, nodes={"storage_pools": {"fast": {"kind": "local", "devices": ["/dev/sdb"]}}})
    site.answers |= {"perform": {"changed": True}}
    site.write()
    assert site.wait(site.runs.start("empty_trash", {"everything": True}, OPS1).id).state == RunState.DONE
    assert sorted(node for _name, node, _check, _params in site.asked()) == [f"192.0.2.{n}" for n in (11, 12, 13)]


def test_a_restore_runs_beside_a_change_of_networks_which_spares_all_vms(tmp_path, bring):
    (tmp_path / "stub/cairn/server/play.py").write_text(HELD.format(tmp_path))
    (tmp_path / "hold").touch()
    site = Site(tmp_path, bring)
    change = site.changes.propose([Edit(host="nodes", whole_group=True, settings=OVERLAY)], OPS1)
    runs = [site.changes.apply(change.id, OPS1), site.runs.start("restore", {"vm": "web1"}, OPS1)]
    network, restore = ((tmp_path / "home/runs" / run.id / "env/extravars").read_text() for run in runs)
    (tmp_path / "hold").unlink()
    assert [run.state for run in runs] == [RunState.RUNNING] * 2
    assert "_powered_vms: []\n_only_vms: []" in network
    assert ("cluster_lock: false" in network, "cluster_lock: false" in restore) == (False, True)
