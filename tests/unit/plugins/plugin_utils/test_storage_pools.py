"""Pools outside Ceph in the plan: what is refused, where VMs with local disks run, and who works on their disks."""

from __future__ import annotations

import json
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.disk import content
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.lvm.names import group_of
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import Problems
from ansible_collections.cairn.hci.plugins.plugin_utils.planning import preflight
from ansible_collections.cairn.hci.plugins.plugin_utils.read import node_options
from ansible_collections.cairn.hci.plugins.plugin_utils.read.checked import checked
from ansible_collections.cairn.hci.plugins.plugin_utils.vm import steps

from .conftest import GIB, Change, World, both, device, domain, put

FAST = {"kind": "local", "devices": ["/dev/disk/by-id/ata-FAST"]}
NAS = {"kind": "nfs", "server": "192.0.2.5", "path": "/srv/vms"}
ISCSI = {"portals": ["192.0.2.6", "[2001:db8::6]:3260"], "target": "iqn.2026-01.com.example:vms"}
SAN = {
    "kind": "san",
    "wwids": ["36001405abc0000000000000000000000"],
    "iscsi": ISCSI | {"user": "cairn", "password": "Chap-secret"},
}
POOLS = {"fast": FAST, "nas": NAS, "san": SAN}


@pytest.fixture
def pooled(cluster: World) -> World:
    """A cluster whose nodes have an empty pool of each kind."""
    cluster.nodes["storage_pools"] = dict(POOLS)
    for facts in cluster.facts.values():
        room = {"size": 100 * GIB, "free": 100 * GIB, "error": None}
        facts["pools"] = {name: room | {"kind": one["kind"], "volumes": {}} for name, one in POOLS.items()}
        facts["images"] = {}
    return cluster


def pool(name: str, settings: dict[str, Any]) -> Change:
    return put("nodes", "storage_pools", name, settings)


def disk(name: str | None, size: str = "20GiB", vm: str = "web1") -> Change:
    return put("hosts", vm, "vm_disks", [{"size": size, "pool": name}])


def volume(node: str, name: str = "fast", vm: str = "web1") -> Change:
    return put("facts", node, "pools", name, "volumes", {f"{vm}.disk0": 20 * GIB})


def runs(node: str) -> Change:
    return put("facts", node, "domains", [domain("web1", transient=True)])


def silent(name: str, *nodes: str) -> Change:
    report = {"kind": POOLS[name]["kind"], "size": None, "free": None, "volumes": None, "error": "No answer."}
    return both(*(put("facts", node, "pools", name, report) for node in nodes))


def lacks_fast(node: str) -> Change:
    return put("hosts", node, "storage_pools", {"nas": NAS, "san": SAN})


def spec(plan: Any, vm: str = "web1") -> Any:
    return next(one for one in plan["ha_vms"] if one["name"] == vm)


def warnings(world: World) -> list[str]:
    problems = Problems()
    inventory, options, _fetch = world.read(problems)
    preflight.check(inventory, options, problems)
    return problems.warnings()


def images(plan: Any, stage: str, node: str) -> list[str]:
    made = steps.Steps(plan, 30, False, lambda seeds: []).of(stage, node)
    return [image["name"] for step in made if step["module"] == "rbd_image" for image in step["params"]["images"]]


DEFINED = put("facts", "node1", "vm_macs", {"web1": []})
BACKED_UP = both(put("nodes", "backup_repository", "nfs:nas:/backups"), put("nodes", "backup_password", "x" * 20))
DOTTED = put("hosts", "web1", "vm_disks", [{"name": "a.b", "size": "1GiB", "pool": "nas"}])
MIXED = both(
    put("hosts", "web1", "vm_disks", [{"size": "1GiB"}, {"size": "1GiB", "pool": "fast"}]),
    put("facts", "node1", "images", {"vms/web1.disk0": GIB}),
)
TOGETHER = both(put("vms", "vm_together", ["pair"]), put("vms", "vm_affinity_strict", True))
REFUSED: list[tuple[Change, str]] = [
    (pool("Fast Pool", NAS | {"path": "/b"}), "storage_pools.Fast Pool: use at most 24 small letters"),
    (pool("data-vg", NAS | {"path": "/b"}), "storage_pools.data-vg: Debian's own volume groups"),
    (pool("vms", NAS | {"path": "/b"}), "storage_pools.vms: Ceph has a pool of this name"),
    (pool("nas", NAS | {"kind": "smb"}), "storage_pools.nas.kind is 'smb'; choose one of local, mirrored, nfs, san"),
    (pool("nas", {"server": "nas"}), "storage_pools.nas.kind is missing"),
    (pool("nas", {"kind": "nfs", "server": "nas"}), "storage_pools.nas.path is missing"),
    (pool("nas", NAS | {"path": "vms"}), "storage_pools.nas.path: 'vms' must begin with /"),
    (pool("nas", NAS | {"server": "nas:/srv"}), "storage_pools.nas.server: 'nas:/srv' is not a name"),
    (pool("nas", NAS | {"options": ["soft"]}), "storage_pools.nas.options: soft "),
    (pool("again", NAS | {"path": "/srv/vms/"}), "overlaps the share of the pool"),
    (pool("again", NAS | {"path": "/srv/vms/inner"}), "overlaps the share of the pool"),
    (pool("again", NAS | {"path": "//srv"}), "overlaps the share of the pool"),
    (pool("again", SAN), "36001405abc0000000000000000000000 is already in the pool san"),
    (pool("san", SAN | {"wipe": ["lun@c0ffee"]}), "storage_pools.san.wipe has no meaning for a pool of the kind san"),
    *(
        (pool("san", SAN | {"wwids": [wwid]}), f"storage_pools.san.wwids: '{wwid}' is invalid")
        for wwid in (
            "/dev/sdb",
            "naa.624a9370ab",
            "0x624a9370ab",
            "3624A9370AB",
            "624a9370ab",
            "mpatha",
            "36001405a1b2",
        )
    ),
    *(
        (pool("san", SAN | {"iscsi": ISCSI | {"portals": [portal]}}), f"iscsi.portals: '{portal}' is invalid")
        for portal in ("1", "192.168.010.020", "0x7f.1", "192.0.2.6:3260,1", "192.0.2.6:0")
    ),
    (pool("nas", NAS | {"server": "192.168.010.020"}), "storage_pools.nas.server: '192.168.010.020' is not a name"),
    (pool("san", SAN | {"iscsi": ISCSI | {"user": "cairn", "password": "two words"}}), "ASCII without blanks"),
    (pool("san", SAN | {"iscsi": ISCSI | {"user": "cairn"}}), "CHAP needs both user and password"),
    (pool("san", SAN | {"iscsi": ISCSI | {"portals": []}}), "storage_pools.san.iscsi.portals is empty"),
    (pool("fast", FAST | {"wipe": ["ata-FAST"]}), "a disk's name alone could erase later data"),
    (pool("fast", FAST | {"devices": ["/dev/nvme*"]}), "Ceph takes /dev/disk/by-id/nvme-disk1, too"),
    (
        put(
            "facts",
            "node1",
            "osd_devices",
            [device("lun", aliases=["/dev/disk/by-id/wwn-0x6001405abc0000000000000000000000"])],
        ),
        "storage_pools.san: Ceph takes /dev/disk/by-id/nvme-lun, too",
    ),
    (put("hosts", "node2", "storage_pools", {"san": SAN}), "storage_pools.nas differs between node1 and node2"),
    (put("hosts", "node2", "storage_pools", POOLS | {"fast": NAS | {"path": "/b"}}), "storage_pools.fast.kind differs"),
    (both(volume("node2"), lacks_fast("node2")), "the pool fast of the kind local still has volumes (web1.disk0)"),
    (put("nodes", "ha_storage_fencing", "alone"), "could go on writing; set ha_storage_fencing: with"),
    (put("nodes", "ha_fencing", False), "could go on writing; set ha_fencing: true"),
    (disk("fsat"), "fsat is not in ceph_pools or storage_pools; did you mean fast?"),
    (both(disk("san"), put("vms", "vm_snapshots", {"daily": 1})), "a pool on a SAN, which has no snapshots"),
    (both(disk("nas"), put("vms", "vm_mirror", True)), "a pool on NFS, which can't be mirrored"),
    (both(disk("fast"), put("vms", "vm_ha", True)), "a local pool, which allows no failover"),
    (both(disk("fast"), TOGETHER), "vm_together pair is strict, but a VM with a disk in the local pool fast"),
    (disk("san", "1536KiB"), "a pool on a SAN needs a whole number of MiB; write 2MiB"),
    (both(DOTTED, put("facts", "node1", "images", {"vms/web1.a.b": GIB})), "it can't have a dot"),
    (
        put("hosts", "web1", "vm_disks", [{"size": "1GiB", "pool": "nas", "cache": "writeback"}]),
        "vm_disks[0].cache: nas is a pool on NFS, where writeback",
    ),
    (disk("san", "101GiB"), "the pool san has only 100 GiB free"),
    (both(disk("nas"), put("facts", "node1", "pools", "nas", "free", GIB)), "the pool nas has only 1 GiB free"),
    (both(disk("nas", "1GiB"), volume("node1", "nas")), "can't be shrunk"),
    (both(disk("fast"), volume("node2"), put("hosts", "web1", "vm_node", "node1")), "are on node2, which vm_node"),
    (both(disk("fast"), volume("node2"), put("hosts", "web1", "vm_nodes", ["node1"])), "are on node2, which vm_nodes"),
    (both(disk("fast"), volume("node1"), volume("node2")), "on node1, node2, and nothing tells which are current"),
    (both(disk("fast"), runs("node2"), lacks_fast("node2")), "it is on node2, which has no pool fast"),
    (
        both(disk("fast"), lacks_fast("node2"), put("hosts", "web1", "vm_node", "node2")),
        "none of its nodes (node2) has",
    ),
]


@pytest.mark.parametrize(("change", "words"), REFUSED, ids=[words for _change, words in REFUSED])
def test_it_is_refused_by_name(pooled: World, change: Change, words: str) -> None:
    change(pooled)
    errors = "\n".join(pooled.errors())
    assert words in errors
    assert "Chap-secret" not in errors


def test_the_plan_has_the_settings_without_login_and_consent(pooled: World) -> None:
    both(pool("fast", FAST | {"wipe": ["ata-FAST@c0ffee"]}), lacks_fast("node3"))(pooled)
    plan = pooled.plan()
    assert plan["nodes"]["node1"]["pools"] == POOLS | {"san": SAN | {"iscsi": ISCSI}}
    assert plan["nodes"]["node3"]["pools"]["fast"] == {"kind": "local", "elsewhere": True}
    assert "Chap-secret" not in json.dumps(plan)


@pytest.mark.parametrize("theirs", [[{"name": "data", "disks": ["sdb"]}], {"default": {"path": "/srv"}}, "images"])
def test_the_variable_of_another_role_is_left_alone(world: World, theirs: Any) -> None:
    world.nodes |= {"storage_pools": theirs, "storage_pool": "default"}
    assert world.plan()["nodes"]["node1"]["pools"] == {}
    assert "storage_pools is ignored" in warnings(world)[0]


@pytest.mark.parametrize(
    ("value", "wanted"),
    [(POOLS, ["thin-provisioning-tools", "nfs-common", "multipath-tools", "open-iscsi"]), (None, []), (["sdb"], [])],
)
def test_each_kind_brings_its_packages(value: Any, wanted: list[str]) -> None:
    def packages(variables: dict[str, Any]) -> list[str]:
        return node_options.packages(
            lambda name: checked(name, variables, variables.get, {"strict": False}), monitored=False
        )

    usual = {*packages({}), "lvm2"}
    assert [name for name in packages({"storage_pools": value}) if name not in usual] == wanted


def test_a_local_pool_needs_no_bmc(pooled: World) -> None:
    pooled.nodes |= {"storage_pools": {"fast": FAST}, "ha_storage_fencing": "alone"}
    assert list(pooled.plan()["nodes"]["node1"]["pools"]) == ["fast"]


@pytest.mark.parametrize(
    ("change", "node"),
    [
        (volume("node3"), "node3"),
        (both(volume("node2"), volume("node3"), runs("node3")), "node3"),
        (both(put("facts", "node1", "images", {"vms/web1.disk0": 20 * GIB}), runs("node2")), "node2"),
        (put("hosts", "web1", "vm_prefer", ["node3", "node2"]), "node3"),
        (put("facts", "node2", "memory", 64 * GIB), "node2"),
        (both(lacks_fast("node1"), lacks_fast("node2")), "node3"),
        (both(put("hosts", "web1", "vm_from", "db1"), disk("fast", vm="db1"), volume("node3", vm="db1")), "node3"),
    ],
)
def test_the_node_of_a_vm_with_a_local_disk(pooled: World, change: Change, node: str) -> None:
    both(disk("fast"), change)(pooled)
    plan = pooled.plan()
    assert spec(plan)["disks_on"] == plan["holders"]["web1"] == node


def test_it_may_migrate_to_the_nodes_with_its_pool(pooled: World) -> None:
    both(disk("fast"), lacks_fast("node1"))(pooled)
    assert spec(pooled.plan())["nodes"] == ["node2", "node3"]
    assert "web1: with a disk in the local pool fast, it goes down with its node, without failover." in warnings(pooled)
    volume("node2")(pooled)
    assert warnings(pooled) == []


def test_vms_that_run_apart_get_their_disks_on_different_nodes(pooled: World) -> None:
    both(disk("fast"), disk("fast", vm="db1"), put("facts", "node2", "memory", 64 * GIB))(pooled)
    pooled.vms |= {"vm_apart": ["pair"], "vm_affinity_strict": True}
    assert pooled.plan()["holders"] == {"web1": "node2", "db1": "node1"}


def test_a_vm_outside_pacemaker_is_defined_where_its_disks_are(pooled: World) -> None:
    both(disk("fast"), volume("node3"), put("hosts", "web1", "vm_ha", False))(pooled)
    assert [one["name"] for one in pooled.plan()["domains"]["node3"]] == ["web1"]


def test_no_spare_room_is_kept_for_a_vm_that_goes_down_with_its_node(pooled: World) -> None:
    pooled.hosts["web2"] = {"ansible_host": "192.0.2.103"}
    pooled.groups["vms"].append("web2")
    for vm in pooled.groups["vms"]:
        pooled.hosts[vm]["vm_memory"] = "18GiB"
        disk("nas", vm=vm)(pooled)
    assert "the other nodes have no room" in pooled.errors()[0]
    both(*(disk("fast", vm=vm) for vm in pooled.groups["vms"]))(pooled)
    assert sorted(pooled.plan()["holders"].values()) == ["node1", "node2", "node3"]


def test_the_modules_take_the_plan(pooled: World) -> None:
    both(disk("fast"), disk("san", vm="db1"))(pooled)
    plan = pooled.plan()
    made = steps.Steps(plan, 30, True, lambda seeds: [])
    assert all(made.of(stage, "node1") for stage in (steps.DISKS, steps.LOCAL_DISKS, steps.CLUSTER))


def test_only_its_node_makes_a_local_disk(pooled: World) -> None:
    both(disk("fast"), put("hosts", "web1", "vm_prefer", ["node3"]), disk("san", vm="db1"))(pooled)
    plan = pooled.plan()
    assert images(plan, steps.DISKS, "node1")[1:] == ["db1.disk0"]
    assert [images(plan, steps.LOCAL_DISKS, node) for node in plan["nodes"]] == [[], [], ["web1.disk0"]]


@pytest.mark.parametrize(
    ("change", "holders"),
    [
        (disk("san"), {"web1": "node2"}),
        (both(disk("nas"), volume("node1", "san")), {"web1": "node2"}),
        (both(volume("node1", "san"), put("hosts", "db1", "vm_from", "web1")), {"web1": "node2", "db1": "node2"}),
        (disk("nas"), {}),
    ],
)
def test_the_node_that_runs_a_vm_works_on_its_san_disks(pooled: World, change: Change, holders: Any) -> None:
    both(runs("node2"), change)(pooled)
    plan = pooled.plan()
    assert plan["holders"] == holders
    assert ("disks_on" in spec(plan), spec(plan)["nodes"]) == (False, None)


def test_the_node_that_runs_a_vm_gets_its_san_disk_even_without_a_size(pooled: World) -> None:
    both(runs("node2"), volume("node1", "san"), put("hosts", "web1", "vm_disks", [{"pool": "san"}]))(pooled)
    assert images(pooled.plan(), steps.LOCAL_DISKS, "node2") == ["web1.disk0"]


@pytest.mark.parametrize("size", ["20GiB", "30GiB"])
def test_a_node_that_a_vm_leaves_during_the_run_gets_no_empty_disk(pooled: World, size: str) -> None:
    both(disk("fast", size), volume("node2"), runs("node2"))(pooled)
    pooled.hosts["web1"]["vm_disks"].append({"size": "1GiB", "pool": "fast"})
    found = {one["name"]: one.get("requires") for one in pooled.plan()["disks"] if one["pool"] == "fast"}
    assert found == {"web1.disk0": "fast/web1.disk0", "web1.disk1": "fast/web1.disk0"}


def test_a_node_without_a_monitor_uses_the_key_of_the_guests(pooled: World) -> None:
    pooled.add_node("node4")
    pooled.available()
    both(disk("fast"), put("hosts", "web1", "vm_prefer", ["node4"]))(pooled)
    made = steps.Steps(pooled.plan(), 30, False, lambda seeds: seeds).of(steps.LOCAL_DISKS, "node4")
    clients = {step["module"]: step["params"]["client"] for step in made}
    assert clients == {"vm_identity": "client.libvirt", "rbd_image": "client.libvirt"}


def test_only_its_node_removes_a_local_disk(pooled: World) -> None:
    both(disk("fast"), volume("node2"), put("hosts", "web1", "vm_state", "absent"))(pooled)
    pooled.hosts["web1"]["vm_delete_disks"] = True
    plan = pooled.plan()
    assert (images(plan, steps.REMOVE, "node1"), images(plan, steps.LOCAL_REMOVE, "node2")) == ([], ["web1.disk0"])
    put("facts", "node2", "pools", "fast", "volumes", {})(pooled)
    assert pooled.plan()["disks_absent"] == []


def test_a_disk_that_leaves_a_local_pool_is_moved_by_its_node_and_frees_its_vm(pooled: World) -> None:
    both(disk("nas"), volume("node2"), runs("node2"))(pooled)
    plan = pooled.plan()
    made = steps.Steps(plan, 30, False, lambda seeds: []).of(steps.LOCAL_DISKS, "node2")
    assert [step["module"] for step in made][:2] == ["vm_identity", "vm_disk"]
    assert ("disks_on" in spec(plan), spec(plan)["nodes"]) == (False, None)


@pytest.mark.parametrize(
    ("change", "waiting"),
    [
        (both(disk("nas"), silent("nas", "node1", "node2", "node3")), ["web1"]),
        (both(disk("nas"), silent("nas", "node1")), []),
        (both(disk("fast"), silent("fast", "node2")), ["web1"]),
        (both(disk("fast"), silent("fast", "node2"), volume("node1")), []),
        # Its node is gone for good, and only a backup has its data.
        (both(disk("fast"), DEFINED), ["web1"]),
        (both(disk("fast"), DEFINED, put("hosts", "web1", "vm_from", "backup"), BACKED_UP), []),
        # A reinstalled node may have its second disk.
        (both(MIXED, DEFINED), []),
        (both(MIXED, DEFINED, put("facts", "node2", "pools", {})), ["web1"]),
        # Its disk may be on the share that it is to leave.
        (both(runs("node1"), silent("nas", "node1", "node2", "node3")), ["web1"]),
    ],
)
def test_no_disk_is_made_in_the_place_of_one_that_is_out_of_reach(
    pooled: World, change: Change, waiting: list[str]
) -> None:
    change(pooled)
    plan = pooled.plan()
    assert plan["out_of_reach"] == waiting
    assert [one["name"] for one in plan["disks"] if "clone_of" in one and one["name"][:-6] in waiting] == []
    assert "db1.disk0" in images(steps.without(plan, waiting), steps.DISKS, "node1")


def in_group(group: str | None) -> dict[str, Any]:
    return device("own", busy=True, lvm={"group": group, "devices": 1, "volumes": []})


@pytest.mark.parametrize("is_new", [True, False])
@pytest.mark.parametrize(
    ("devices", "error", "said"),
    [
        ([device("own")], None, None),
        ([in_group(group_of("fast"))], None, None),
        ([in_group(None)], None, None),
        ([], "/dev/disk/by-id/ata-FAST is not a block device", "ata-FAST is not a block device"),
        ([], None, "No disk of this node matches /dev/disk/by-id/ata-FAST: correct storage_pools.fast.devices."),
        ([device("own", doubt="is removable")], None, "No disk of this node matches"),
        ([device("own", signatures=["ext4"])], None, "is not empty (ext4); to erase it, add"),
        ([in_group("data")], None, "is an LVM physical volume; to erase it, add"),
        ([device("own", mounts=["/srv"])], None, "is mounted on /srv"),
    ],
)
def test_the_disks_of_a_new_pool_must_be_usable_and_a_present_one_warns(
    pooled: World, devices: list[Any], error: str | None, said: str | None, is_new: bool
) -> None:
    pooled.facts["node2"]["pool_devices"] = {"fast": {"devices": devices, "error": error}}
    if is_new:
        del pooled.facts["node2"]["pools"]["fast"]
    errors, warned = pooled.judge()[0], [one for one in warnings(pooled) if said and said in one]
    assert [said in one for one in errors] == ([True] if said and is_new else [])
    assert len(warned) == (1 if said and not is_new else 0)


def test_a_used_disk_of_a_new_pool_passes_with_consent(pooled: World) -> None:
    used = device("own", signatures=["ext4"])
    pooled.facts["node2"]["pool_devices"] = {"fast": {"devices": [used], "error": None}}
    del pooled.facts["node2"]["pools"]["fast"]
    pool("fast", FAST | {"wipe": [content.word(used["aliases"], used["content"])]})(pooled)
    assert pooled.judge()[0] == []
