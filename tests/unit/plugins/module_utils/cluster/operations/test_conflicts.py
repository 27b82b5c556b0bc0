"""The table of pairs is complete: whatever changes a VM has an operation in it, or a reason to have none."""

from __future__ import annotations

import ast
import importlib
import itertools
from functools import cache

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import Resource
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import conflicts
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.claiming import Claiming
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.conflicts import (
    Meeting,
    Operation,
    blocks,
    covers,
)

from tests.unit.programs import ROOT

FOLDER, PACKAGE = ROOT / "plugins/module_utils", "ansible_collections.cairn.hci.plugins.module_utils"
# The methods of libvirt and librbd that change a guest, its definition or its disks, and our functions that call them.
METHODS = """
Stillness admit ask_to_stop attachDeviceFlags await_powers blockCopy blockResize createWithFlags createXML
create_snap cut_power deep_copy defineXML destroy detachDeviceFlags flatten fsFreeze fsThaw
let_go migrateToURI3 mirror_image_demote mirror_image_promote release_forgotten release_overdue
remove_snap remove_snapshots rename_image resume resume_guest rollback_to_snap suspend trash_move trash_restore
undefineFlags updateDeviceFlags write_definitions copy_from remove_snapshot take_snapshot
"""
CHANGES = frozenset(METHODS.split())
# The files that call them without naming an operation, each with the file that claims the VM for it.
PARTS = {
    "verbs/backup/leftovers": "verbs/backup/job",
    "programs/agent/settlers": "programs/agent/settle",
    "verbs/second_cluster/promote": "verbs/second_cluster/vm",
    **dict.fromkeys(
        ("engines/pools/ceph/pool", "engines/pools/ceph/volume", "engines/pools/directory/volume"),
        "verbs/snapshot/take",
    ),
    "engines/pools/ceph/trash": "verbs/trash/resource",
    "verbs/snapshot/rollback": "verbs/snapshot/resource",
    "engines/pools/trash": "cluster/volumes/flattening",
    **dict.fromkeys(("cluster/volumes/memory", "engines/libvirt/saved"), "verbs/snapshot/resource"),
    "verbs/snapshot/still": "verbs/snapshot/take",
    **dict.fromkeys(("engines/libvirt/arrival", "engines/libvirt/release"), "verbs/migrate/transfer"),
    **dict.fromkeys(("engines/libvirt/power", "engines/libvirt/running", "cluster/ha/vm"), "cluster/vms/domain"),
    **dict.fromkeys(
        ("engines/pools/copying", "verbs/move_disk/definition", "verbs/move_disk/block_copy"), "verbs/move_disk/move"
    ),
}
# The files that call them without any claim, each with the reason.
UNCLAIMED = {
    "programs/agent/vm": "the cluster's starts, stops and failovers never wait",
    **dict.fromkeys(
        (f"programs/vms/{name}" for name in ("machine", "mover", "supervisor")),
        "they carry out the table, whose writers have the claims; a copy takes its own",
    ),
    **dict.fromkeys(("cluster/ha/rules", "cluster/ha/settling"), "their `let_go` only changes a record"),
    "programs/vms/agent": "its `admit` is about the node",
    "programs/agent/power": "a UPS that runs empty can't wait",
    "programs/agent/storage_vm": "Ceph, and so the store, needs these VMs",
    "verbs/move_to_cluster/gate": "its copy is no VM of this cluster until relocation/copy claims and installs it",
    "programs/vms/chores": "it lets go what a dead snapshot has kept still, whose claim has ended",
    "verbs/benchmark/probe": "its `admit` is about connections",
    **dict.fromkeys(
        (
            "verbs/restore/proof",
            "programs/selftest/failover",
            "programs/selftest/guests",
            "programs/selftest/snapshots",
        ),
        "only its own guests",
    ),
}
# The folders whose resources concern VMs, and the resources among them that need no claim.
ABOUT_VMS = (
    *("engines/libvirt", "engines/pools", "cluster/ha", "cluster/pacemaker", "cluster/vms", "cluster/volumes"),
    *(f"verbs/{name}" for name in ("backup", "imports", "move_disk", "restore", "second_cluster", "snapshot", "trash")),
    "verbs",
)
NO_CLAIM = {
    "Assignments": "one write, which the pool refuses if the VM has volumes",
    "Migrations": "it only asks for them, and the service claims each VM",
    "NodeImages": "base images belong to no VM",
    "SecureBootCertificates": "one write, which it refuses if anybody has the image open",
    **dict.fromkeys(("CephMirrors", "CibElements", "ClusterNodes", "LibvirtSecret", "TlsCertificate"), "not of a VM"),
}


@cache
def trees():
    texts = {str(path.relative_to(FOLDER))[:-3]: path.read_text() for path in FOLDER.rglob("*.py")}
    words = (*(f"{name}(" for name in CHANGES), "take import", "operations")
    return {name: ast.parse(text) for name, text in texts.items() if any(word in text for word in words)}


def changes_vms(tree):
    called = (node.func for node in ast.walk(tree) if isinstance(node, ast.Call))
    imported = (name.name for node in tree.body if isinstance(node, ast.ImportFrom) for name in node.names)
    return "take" in imported or any(getattr(one, "attr", getattr(one, "id", "")) in CHANGES for one in called)


def operations(tree):
    """Return the operations that a file names. A resource that says nothing else makes a change."""
    names = {ast.unparse(base) for node in tree.body if isinstance(node, ast.ClassDef) for base in node.bases}
    found = (node for node in ast.walk(tree) if isinstance(node, ast.Attribute))
    named = {Operation[node.attr] for node in found if getattr(node.value, "id", "") == "Operation"}
    return named | ({Operation.CHANGE} if names & {"ClaimsChanged", "PartOfVms"} else set())


def test_whatever_changes_a_vm_has_an_operation():
    named = {
        name: operations(tree)
        for name, tree in trees().items()
        if name not in ("cluster/operations/conflicts", "cluster/operations/work")
    }
    without = {name for name, tree in trees().items() if changes_vms(tree) and not named.get(name)}
    assert sorted(without - PARTS.keys() - UNCLAIMED.keys()) == [], "claim the VM, or say here why not"
    assert [owner for owner in PARTS.values() if not named[owner]] == []
    assert set(Operation) - set().union(*named.values()) == {Operation.FAILOVER}, "the cluster does that one"


def test_each_resource_of_vms_claims_them():
    names = [
        ".".join(path.relative_to(FOLDER).with_suffix("").parts)
        for one in ABOUT_VMS
        for path in (FOLDER / one).glob("[!_]*.py")
    ]
    modules = [importlib.import_module(f"{PACKAGE}.{name}") for name in names]
    classes = {
        one for module in modules for one in vars(module).values() if getattr(one, "__module__", "") == module.__name__
    }
    resources = {one for one in classes if isinstance(one, type) and issubclass(one, Resource)}
    acting = {one for one in resources if (one.apply, one.apply_all) != (Resource.apply, Resource.apply_all)}
    assert {one.__name__ for one in acting if not issubclass(one, Claiming)} == NO_CLAIM.keys()


def test_the_table_has_each_pair_under_the_right_heading():
    head, *rows = map(str.split, conflicts.TABLE.strip().splitlines())
    assert head == [one.name[:3] for one in Operation]
    assert [row[0] for row in rows] == [one.name for one in Operation]
    assert conflicts.PAIRS.keys() == set(itertools.product(Operation, repeat=2))


@pytest.mark.parametrize("second", [Operation.POWER_OFF, Operation.FAILOVER])
def test_a_power_off_and_a_failover_never_wait(second):
    assert {conflicts.meeting(first, second) for first in Operation} == {Meeting.TOGETHER}


def test_the_order_only_matters_for_what_ends_a_guest():
    unequal = {pair for pair in conflicts.PAIRS if blocks(*pair) and not blocks(*reversed(pair))}
    assert {pair for pair in unequal if pair[0] != Operation.POWER_OFF} == {(Operation.STOP, Operation.MIGRATE)}


@pytest.mark.parametrize(
    ("whole", "parts"),
    [
        (Operation.ROLLBACK, [Operation.STOP, Operation.SNAPSHOT, Operation.START]),
        (Operation.RENAME, [Operation.STOP]),
        (Operation.CLONE, [Operation.SNAPSHOT]),
        (Operation.START, [Operation.STOP]),
    ],
)
def test_an_operation_never_waits_for_its_own_parts(whole, parts):
    assert [part for part in parts if not covers(whole, part)] == []
