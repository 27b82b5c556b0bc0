"""A disk that existed is never created again, or taken for another."""

from __future__ import annotations

import random
from dataclasses import replace

import pytest
import yaml
from ansible_collections.cairn.hci.plugins.module_utils.base.units import parse_size
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.vms import vm_problems
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.options import derive_mac
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import Problems
from ansible_collections.cairn.hci.plugins.plugin_utils.planning import preflight
from ansible_collections.cairn.hci.plugins.plugin_utils.vm import steps
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.positions import Disk, disk_names, rivals

from ..conftest import GIB, domain
from ..test_storage_pools import pooled, silent

__all__ = ["pooled"]

FSID = "5d3b7e8e-0f5c-4f3a-9a52-0f1a1d5ec9f5"


def lines(text):
    """20 data=50 100@nas: sizes in GiB, with names and pools."""
    found = []
    for word in text.split():
        name, _is, rest = word.rpartition("=")
        size, _at, pool = rest.partition("@")
        found.append({key: one for key, one in (("name", name), ("size", f"{size}GiB"), ("pool", pool)) if one})
    return found


def tell(world, key, more):
    for facts in world.facts.values():
        facts[key] = (facts.get(key) or {}) | more


def lose(world, image):
    for facts in world.facts.values():
        facts["images"].pop(f"vms/{image}", None)
        for pool in facts["pools"].values():
            pool["volumes"].pop(image, None)


def judged(world, **options):
    problems = Problems()
    inventory, usual, fetch = world.read(problems)
    if options:
        inventory = replace(inventory, **options)
    return preflight.check(inventory, usual, problems, fetch), problems


def apply(world, text=None, *, until="definitions"):
    """Run site.yml with these disks for db1, and interrupt it after the disks, the records or the definitions."""
    if text is not None:
        world.hosts["db1"]["vm_disks"] = lines(text)
    plan = world.plan()
    plan = steps.without(plan, plan["out_of_reach"])
    for disk in plan["disks"]:
        if disk["pool"] == "vms":
            tell(world, "images", {f"vms/{disk['name']}": parse_size(disk["size"])})
        else:
            world.facts["node1"]["pools"][disk["pool"]]["volumes"][disk["name"]] = parse_size(disk["size"])
    if until != "disks":
        tell(world, "vm_records", {one["name"]: one for one in plan["records"]})
    for vm in plan["ha_vms"] if until == "definitions" else ():
        state = [f"vms/{vm['name']}.{kind}" for kind in ("nvram", "tpm") if vm.get(kind)]
        tell(world, "vm_volumes", {vm["name"]: [f"{one['pool']}/{one['image']}" for one in vm["disks"]] + state})
        tell(world, "vm_macs", {vm["name"]: [derive_mac(vm["name"], nic["name"]) for nic in vm["nics"]]})
    return plan


def offered(sentence):
    """The lists that a refusal prints."""
    return [next(iter(yaml.safe_load(line).values())) for line in sentence.splitlines()[1:]]


def made(plan):
    return {one["name"]: one for one in plan["disks"] if one["name"].startswith("db1.")}


@pytest.mark.parametrize(
    ("before", "after", "choices"),
    [
        ("20 50 100", "20 100", ["disk0 disk2"]),
        ("20 50 100", "50 100", ["disk1 disk2"]),
        ("20 100 50", "20 50", ["disk0 disk2"]),
        ("20 50 50", "20 50", ["disk0 disk1", "disk0 disk2"]),
        ("20 20", "20", ["disk0", "disk1"]),
        ("20 50 100", "20 200", ["disk0 disk1", "disk0 disk2"]),
        ("20 50", "20 100 50", ["disk0 disk2 disk1"]),
        ("20 50", "20 30 50", ["disk0 disk2 disk1"]),
        ("20 50 100", "20 100 50", ["disk0 disk2 disk1"]),
        ("20 50 50@nas", "20 50@nas 50", ["disk0 disk2 disk1"]),
        ("20 50 50@nas", "20 50@nas", ["disk0 disk2"]),
        ("20 data=50 100", "20 100", ["disk0 disk2"]),
        ("20 50", "20 data=30 50", ["disk0 data disk1"]),
    ],
)
def test_a_list_that_could_mean_other_disks_is_refused_with_names(pooled, before, after, choices):
    apply(pooled, before)
    pooled.hosts["db1"]["vm_disks"] = lines(after)
    (sentence,) = pooled.errors()
    assert sorted(" ".join(disk_names(one)) for one in offered(sentence)) == choices
    pooled.hosts["db1"]["vm_disks"] = offered(sentence)[0]
    assert [one["size"] for one in made(pooled.plan()).values()] == [one["size"] for one in lines(after)]


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ("20 50 100", "20 50"),
        ("50 20 50", "50 20"),
        ("20 50 50@nas", "20 50"),
        ("20 20", "20 20 20"),
        ("20 50", "50 50"),
        ("20 50", "20 60 100"),
        ("20 50", "20 50@nas"),
        ("20 20 data=20", "20 20"),
        ("20 50 100", "20 disk2=100"),
    ],
)
def test_a_list_without_doubt_needs_no_names(pooled, before, after):
    apply(pooled, before)
    assert list(made(apply(pooled, after))) == [f"db1.{name}" for name in disk_names(lines(after))]
    assert pooled.plan()["records"] == []


def test_the_list_of_a_group_is_refused_once_and_keeps_its_options(pooled):
    for vm in ("web1", "db1"):
        del pooled.hosts[vm]["vm_disks"]
    last = {"size": "100GiB", "bus": "scsi", "discard": False, "iops": 500}
    pooled.vms["vm_disks"] = [*lines("20 50"), last]
    apply(pooled)
    del pooled.vms["vm_disks"][1]
    (sentence,) = pooled.errors()
    assert sentence.startswith("web1, db1: vm_disks:")
    assert offered(sentence) == [[{"name": "disk0", "size": "20GiB"}, {"name": "disk2"} | last]]


@pytest.mark.parametrize("is_noted", [True, False])
def test_a_new_line_does_not_get_a_detached_disk(pooled, is_noted):
    apply(pooled, "20 50")
    apply(pooled, "20")
    for facts in () if is_noted else pooled.facts.values():
        del facts["vm_records"]
    pooled.hosts["db1"]["vm_disks"] = lines("20 50")
    (sentence,) = pooled.errors()
    assert list(map(disk_names, offered(sentence))) == [["disk0", "disk2"], ["disk0", "disk1"]]
    assert "db1.disk1" in made(apply(pooled, "20 disk1=50"))


@pytest.mark.parametrize("until", ["disks", "records"])
@pytest.mark.parametrize("before", [None, "20"])
def test_an_interrupted_run_is_finished(pooled, before, until):
    if before:
        apply(pooled, before)
    apply(pooled, "20 20", until=until)
    assert [len(vm["disks"]) for vm in apply(pooled)["ha_vms"] if vm["name"] == "db1"] == [2]


def test_the_missing_disks_of_a_first_creation_are_made(pooled):
    apply(pooled, "20 20", until="disks")
    lose(pooled, "db1.disk0")
    assert "clone_of" in made(apply(pooled))["db1.disk0"]


@pytest.mark.parametrize(
    ("text", "lost"),
    [("20 50", "disk0"), ("20 50", "disk1"), ("20@fast 50", "disk0"), ("20 50@nas", "disk1"), ("20 50@san", "disk1")]
    + [("20", state) for state in ("nvram", "tpm")],
)
def test_a_vm_with_a_lost_volume_is_left_alone_until_somebody_gives_that_up(pooled, text, lost):
    pooled.hosts["db1"] |= {"vm_firmware": "uefi", "vm_tpm": True}
    apply(pooled, text)
    lose(pooled, f"db1.{lost}")
    plan, problems = judged(pooled)
    assert (plan["out_of_reach"], made(plan)) == (["db1"], {})
    assert [vm["name"] for vm in apply(pooled)["ha_vms"]] == ["web1"]
    assert any(f"empty_disks=db1.{lost}." in one for one in problems.warnings())
    assert [(one.code, one.fails) for one in vm_problems(plan["vms"], {}) if one.about == "db1"] == [
        ("disk_lost", True)
    ]
    plan, _problems = judged(pooled, empty_disks=frozenset([f"db1.{lost}"]))
    assert (plan["out_of_reach"], f"db1.{lost}" in made(plan)) == ([], True)


def test_consent_names_all_that_is_lost_and_nothing_else(pooled):
    apply(pooled, "20 50 100")
    lose(pooled, "db1.disk1")
    lose(pooled, "db1.disk2")
    assert judged(pooled, empty_disks=frozenset(["db1.disk1"]))[0]["vms"]["db1"]["lost"] == ["disk2"]
    plan, problems = judged(pooled, empty_disks=frozenset(["db1.disk0"]))
    assert plan is None
    assert problems.sentences() == [
        "empty_disks: db1.disk0 is not a lost disk; leave it out. Lost now: db1.disk1, db1.disk2."
    ]


def test_a_disk_in_a_silent_pool_cannot_be_given_up(pooled):
    apply(pooled, "20 50@nas")
    silent("nas", *pooled.facts)(pooled)
    assert (pooled.plan()["out_of_reach"], pooled.plan()["vms"]["db1"]["lost"]) == (["db1"], [])
    assert judged(pooled, empty_disks=frozenset(["db1.disk1"]))[0] is None


@pytest.mark.parametrize(("source", "is_restored"), [("backup", True), ("backup:web1", False), ("web1", False)])
def test_only_its_own_backup_replaces_lost_disks(pooled, source, is_restored):
    apply(pooled, "20")
    lose(pooled, "db1.disk0")
    pooled.nodes |= {"backup_repository": "rest:https://backup.example.com/", "backup_password": "Long-enough-1"}
    pooled.hosts["db1"]["vm_from"] = source
    plan = pooled.plan()
    assert (bool(plan["restores"]), plan["clones"], not plan["out_of_reach"]) == (is_restored, [], is_restored)


@pytest.mark.parametrize(
    ("firmware", "lost", "is_restored"),
    [("bios", "disk0", False), ("bios", "disk0 disk1", True), ("uefi", "disk0 disk1", False)],
)
def test_a_backup_does_not_replace_a_part_of_a_vm(pooled, firmware, lost, is_restored):
    pooled.hosts["db1"]["vm_firmware"] = firmware
    apply(pooled, "20 50")
    for name in lost.split():
        lose(pooled, f"db1.{name}")
    pooled.nodes |= {"backup_repository": "rest:https://backup.example.com/", "backup_password": "Long-enough-1"}
    pooled.hosts["db1"]["vm_from"] = "backup"
    plan = pooled.plan()
    assert (bool(plan["restores"]), plan["vms"]["db1"]["lost"]) == (is_restored, [] if is_restored else lost.split())
    assert plan["out_of_reach"] == ([] if is_restored else ["db1"])
    plan, _problems = judged(pooled, empty_disks=frozenset(["db1.disk0"]))
    assert (plan["restores"], plan["vms"]["db1"]["lost"]) == ([], lost.split()[1:])
    assert ("clone_of" in made(plan).get("db1.disk0", {})) == (lost == "disk0")


def test_the_record_tells_what_a_vm_had_whose_definition_is_lost_with_its_node(pooled):
    pooled.hosts["db1"]["vm_ha"] = False
    apply(pooled, "20@fast 50")
    lose(pooled, "db1.disk0")
    assert pooled.plan()["vms"]["db1"]["lost"] == ["disk0"]
    pooled.hosts["db1"]["vm_state"] = "absent"
    assert pooled.plan()["records"] == [{"name": "db1", "state": "absent"}]


def test_no_vm_is_changed_while_nobody_knows_which_disks_exist(cluster):
    for name, facts in cluster.facts.items():
        facts["ceph"] |= {"fsid": FSID, "ours": True, "mon_store": name, "mon_running": True, "mon_fsid": FSID}
    assert cluster.plan()["out_of_reach"] == []
    cluster.facts["node1"]["domains"] = [domain("db1", transient=True, volumes=["vms/db1.disk0"])]
    assert cluster.plan()["out_of_reach"] == ["db1", "web1"]


def test_an_interface_does_not_get_the_addresses_of_the_one_above_it(pooled):
    second = {"network": "lan", "address": "192.0.2.150"}
    pooled.hosts["db1"]["vm_nics"] = [{"network": "lan"}, second]
    apply(pooled)
    pooled.hosts["db1"]["vm_nics"] = [second]
    (sentence,) = pooled.errors()
    assert offered(sentence) == [[{"name": name} | second] for name in ("lan", "lan-2")]
    pooled.hosts["db1"]["vm_nics"] = offered(sentence)[1]
    apply(pooled)


def test_the_address_of_a_vm_outside_the_inventory_is_taken_while_it_is_defined(pooled):
    apply(pooled)
    pooled.groups["vms"] = ["web1", "sql1"]
    pooled.hosts["sql1"] = pooled.hosts.pop("db1")
    (sentence,) = pooled.errors()
    assert sentence.startswith("sql1: 192.0.2.102 also belongs to db1, which is not in the inventory;")
    assert judged(pooled, unfinished=frozenset(["sql1"]))[0] is not None
    for facts in pooled.facts.values():
        del facts["vm_macs"]["db1"]
    pooled.plan()


def edit(dice, disks):
    """Change a list of lines, each with the name of the disk that it means, or None."""
    found, at = list(disks), dice.randrange(len(disks))
    kind = dice.choice(("delete", "insert", "swap", "grow"))
    if kind == "delete":
        del found[at]
    elif kind == "insert":
        found.insert(dice.randint(0, len(disks)), (random_line(dice, "new"), None))
    elif kind == "swap":
        other = dice.randrange(len(disks))
        found[at], found[other] = found[other], found[at]
    else:
        line, name = found[at]
        found[at] = (line | {"size": f"{parse_size(line['size']) // GIB + dice.choice((10, 30))}GiB"}, name)
    return kind, found


def random_line(dice, name):
    line = {"size": f"{dice.choice((10, 20, 50))}GiB", "pool": dice.choice(("vms", "vms", "nas"))}
    return line | ({"name": name} if dice.random() < 0.25 else {})


def test_no_edit_drops_grows_or_moves_a_disk_that_was_not_meant():
    dice, refusals = random.Random(100), 0
    for _round in range(3000):
        before = [random_line(dice, f"data{number}") for number in range(dice.randint(1, 5))]
        disks = list(zip(before, disk_names(before), strict=True))
        had = {name: Disk(parse_size(line["size"]), [line["pool"]]) for line, name in disks}
        kind, edited = edit(dice, disks)
        after = [line for line, _name in edited]
        meant = {name: (line["size"], line["pool"]) for line, name in edited if name}
        choices = rivals(after, had)
        refusals += bool(choices)
        results = [
            {name: (line["size"], line["pool"]) for line, name in zip(after, names, strict=True) if name in had}
            for names in choices or [disk_names(after)]
        ]
        assert meant in results or len(choices) == 4, (before, after, choices)
        assert not (choices and kind == "grow"), (before, after)
        for names in choices:
            assert rivals([line | {"name": name} for line, name in zip(after, names, strict=True)], had) == []
    assert 300 < refusals < 1500
