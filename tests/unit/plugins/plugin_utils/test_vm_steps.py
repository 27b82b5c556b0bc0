"""The steps that make VMs, for the role vm and for one task."""

from __future__ import annotations

import re
from contextlib import closing

import pytest
from ansible_collections.cairn.hci.plugins.action.preflight import RunProblems
from ansible_collections.cairn.hci.plugins.filter.vms import vm_steps
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.codes import problem
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.claiming import on_behalf_of
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.stamps import Wish
from ansible_collections.cairn.hci.plugins.module_utils.cluster.volumes.images import Images
from ansible_collections.cairn.hci.plugins.plugin_utils.planning import preflight
from ansible_collections.cairn.hci.plugins.plugin_utils.vm import steps

from tests.unit.programs import ROOT
from tests.unit.store import Cluster

from .conftest import domain
from .made import made, names


def test_the_role_makes_all_stages_in_their_order():
    def text(file):
        own = (ROOT / "roles/vm/tasks" / file).read_text()
        return re.sub(r"import_tasks: (\S+)", lambda found: text(found[1]), own)

    assert tuple(re.findall(r"vm_steps\('(\w+)'", text("main.yml"))) == steps.STAGES


@pytest.mark.parametrize("available", [False, True])
def test_a_task_has_only_its_vm(world, available):
    if available:
        world.available()
    world.groups["vms"].append("web1.old")
    world.hosts["web1.old"] = {}
    whole = world.plan()
    assert len(made(whole, steps.DISKS)["cloud_init_seed"]["seeds"]) == 3
    plan = steps.narrowed(whole, ["web1"], [])
    disks = made(plan, steps.DISKS)
    assert [name for name in names(disks["rbd_image"]["images"]) if not name.startswith("base.")] == ["web1.disk0"]
    assert names(disks["cloud_init_seed"]["seeds"]) == ["web1.seed"]
    assert len(plan["uploads"]) == len(plan["images"]) == 1
    vms = [*made(plan, steps.CLUSTER).get("vm", {}).get("vms", ())]
    vms += [one for node in plan["nodes"] for one in made(plan, steps.NODE, node).get("domain", {}).get("domains", ())]
    assert [(vm["name"], vm["power"]) for vm in vms] == [("web1", None)]


def test_a_task_leaves_out_the_vms_that_share_a_label(world):
    world.available()
    world.hosts["web1"]["vm_apart"] = world.hosts["db1"]["vm_apart"] = ["a"]
    plan = steps.narrowed(world.plan(), ["web1"], ["web1"])
    assert names(made(plan, steps.CLUSTER)["vm"]["vms"]) == ["web1"]
    assert names(plan["seeds"]) == ["web1.seed"]


def test_the_disks_of_a_vm_that_still_runs_are_not_tried_in_check_mode(world):
    world.hosts["web1"] |= {"vm_state": "absent", "vm_delete_disks": True}
    world.facts["node2"]["domains"] = [domain("web1")]
    plan = world.plan()
    assert list(made(plan, steps.REMOVE)) == ["vm_identity", "rbd_image", "cloud_init_seed"]
    assert list(made(plan, steps.REMOVE, check_mode=True)) == ["vm_identity", "cloud_init_seed"]


def test_a_run_can_leave_vms_out(world):
    world.available()
    plan = steps.without(world.plan(), ["web1"])
    assert [(vm["name"], vm["power"]) for vm in made(plan, steps.CLUSTER)["vm"]["vms"]] == [("db1", "running")]
    assert [name for name in names(plan["disks"] + plan["seeds"]) if name.startswith("web1")] == []


@pytest.mark.parametrize(
    ("stage", "settings", "operation"),
    [(steps.DISKS, {}, "change"), (steps.REMOVE, {"vm_state": "absent", "vm_delete_disks": True}, "removal")],
)
def test_a_disk_with_a_dot_is_claimed_for_its_vm(world, monkeypatch, stage, settings, operation):
    world.hosts["db1"] |= settings
    world.hosts["db1"]["vm_disks"][1]["name"] = "log.old"
    world.facts["node1"]["images"] = {"vms/db1.disk0": 1 << 30, "vms/db1.log.old": 1 << 30}
    store, params = Cluster(monkeypatch), made(world.plan(), stage)["rbd_image"]
    with on_behalf_of(Wish()), closing(Images(params)) as images:
        images.wanted = params["images"]
        images.reserve({"vms/db1.log.old": []})
        assert store.claimed() == [{"db1": operation}]


def test_a_limited_run_starts_and_changes_no_other_vm(world):
    world.available()
    world.hosts["web1"]["vm_apart"] = world.hosts["db1"]["vm_apart"] = ["a"]
    whole = world.plan()

    def calls(stage, **limits):
        found = vm_steps(whole, stage, "node1", world.variables()["hostvars"], **limits)
        return {one["module"]: one["params"] for one in found}

    def powers(**limits):
        given = calls(steps.CLUSTER, **limits)["vm"]
        return {vm["name"]: vm["power"] for vm in given["vms"]}

    assert powers() == {"db1": "running", "web1": "running"}
    assert powers(powered=["db1"]) == {"db1": "running", "web1": None}
    assert powers(only=["web1"], powered=[]) == {"web1": None}
    assert calls(steps.CLUSTER, only=[], powered=[]) == {}
    assert [one["name"][:5] for one in calls(steps.DISKS, only=[])["rbd_image"]["images"]] == ["base."]


@pytest.mark.parametrize(
    ("only", "powered", "failing"),
    [
        (None, None, "off twice paused"),
        (None, [], "twice paused"),
        ([], [], "twice"),
        (["web1"], ["web1"], "off twice paused"),
    ],
)
def test_a_limited_run_does_not_fail_because_of_what_it_left_alone(world, only, powered, failing):
    found = [problem(code, "", "web1") for code in ("off", "twice", "paused")]
    assert [one.code for one in steps.within(found, world.plan(), only, powered) if one.fails] == failing.split()


@pytest.mark.parametrize(("only", "refused"), [(None, True), (["web1"], True), (["db1"], False), ([], False)])
def test_a_disk_that_a_task_enlarges_meanwhile_refuses_no_other_run(world, only, refused):
    world.facts["node1"]["images"] = {"vms/web1.disk0": 30 << 30}
    problems = RunProblems(only)
    inventory, options, fetch = world.read(problems)
    preflight.check(inventory, options, problems, fetch)
    assert ["can't be shrunk" in one for one in problems.sentences()] == [True] * refused
