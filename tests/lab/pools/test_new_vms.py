"""VMs that come from backups, other VMs, archives and CDs. A playbook takes minutes here, so each serves all kinds."""

from __future__ import annotations

import re
from pathlib import Path

from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.names import TRASHED

from tests.lab.disks.test_guests import add_image, build
from tests.lab.harness.basics import wait
from tests.lab.harness.life import clear_console, shows
from tests.lab.harness.repository import Repository
from tests.lab.pools.kinds import ANSWER_SECONDS, KINDS, LAB, expect_on, home, note, volumes, write

pytestmark = LAB

OUTSIDE = [KINDS[name] for name in ("local", "nfs", "san")]
MIXED, CLONE, IMPORTED, WINDOWS = "mixed1", "clone1", "imported1", "cd1"
EXPORTS = "node1:/var/tmp/exports"


def declare(site, vm, *kinds, **more):
    hosts = site.tree["vms"]["hosts"]
    disks = [{"size": "1GiB" if number == 0 else "16MiB", "pool": kind.pool} for number, kind in enumerate(kinds)]
    hosts[vm] = {"ansible_host": f"10.85.0.{110 + len(hosts)}", "vm_disks": disks, "vm_shutdown_timeout": 5} | more


def remove(site, *vms):
    hosts = site.tree["vms"]["hosts"]
    for vm in vms:
        hosts[vm] |= {"vm_state": "absent", "vm_delete_disks": True}
    site.succeed("site", "--tags", "vm,backup")
    for vm in vms:
        del hosts[vm]
    left = {name for node in site.hosts for kind in OUTSIDE for name in volumes(site.cluster, node, kind)}
    assert not {name for name in left if name.partition(".")[0] in vms and TRASHED not in name}


def write_all(machines, vm, word):
    """Leave a note on each of three disks."""
    machines.inside(vm, f"for one in b c; do printf %-16s {word}$one > /dev/vd$one; done")
    write(machines, vm, word)


def expect_all(site, machines, vm, word):
    assert machines.inside(vm, "cat /data/note; head -qc 16 /dev/vdb /dev/vdc").split() == [
        word,
        f"{word}b",
        f"{word}c",
    ]
    shown = site.cluster.run(home(site, vm), f"virsh domblklist {vm}").split()
    assert {kind.source.format(f"{vm}.disk{number}") for number, kind in enumerate(OUTSIDE)} <= set(shown)


def test_a_second_backup_from_each_kind_is_restored_into_the_next(site, machines):
    Repository(site)
    kinds = list(KINDS.values())
    for word in ("first", "second"):
        for kind in kinds:
            write(machines, kind.vm, f"{word}-{kind.vm}")
        site.succeed("vm/backup", vms=",".join(kind.vm for kind in kinds))
    copies = {f"copy-{old.vm}": (old, new) for old, new in zip(kinds, [*kinds[1:], kinds[0]], strict=True)}
    for vm, (old, new) in copies.items():
        declare(site, vm, new, vm_from=f"backup:{old.vm}")
    site.succeed("site", "--tags", "vm")
    for vm, (old, new) in copies.items():
        expect_on(site, vm, new)
        assert note(machines, vm) == f"second-{old.vm}"
    # In Ceph, a VM runs while its disk is still being restored, and until then the trash refuses it.
    wait(lambda: re.findall("Migration", site.cluster.run("node1", "rbd status vms/copy-san1.disk0")), ANSWER_SECONDS)
    remove(site, *copies)


def test_a_vm_on_all_kinds_is_restored_in_its_place_cloned_exported_and_imported(site, machines):
    Repository(site)
    declare(site, MIXED, *OUTSIDE, vm_prefer=["node1"])
    site.succeed("site", "--tags", "vm,backup")
    write_all(machines, MIXED, "saved")
    site.succeed("vm/backup", vms=MIXED)
    write_all(machines, MIXED, "lost")
    site.succeed("vm/restore", vm=MIXED, over=MIXED)
    expect_all(site, machines, MIXED, "saved")

    site.refuse("a pool on a SAN", "vm/export", vm=MIXED, to=EXPORTS)
    site.succeed("vm/power", vms=MIXED, power="stopped")
    site.succeed("vm/export", vm=MIXED, to=EXPORTS)
    declare(site, CLONE, *OUTSIDE)
    site.succeed("vm/clone", vm=MIXED, new_name=CLONE)
    declare(site, IMPORTED, *OUTSIDE, vm_prefer=["node1"], vm_image="")
    site.succeed("vm/import", vm=IMPORTED, source=f"{EXPORTS}/{MIXED}.ova", network="lan")
    for vm in (CLONE, IMPORTED):
        expect_all(site, machines, vm, "saved")
    remove(site, MIXED, CLONE, IMPORTED)


def test_running_vms_are_cloned(site, machines):
    kinds = {f"clone-{kind.vm}": kind for kind in (KINDS["local"], KINDS["nfs"])}
    for vm, kind in kinds.items():
        write(machines, kind.vm, "original")
        declare(site, vm, kind, vm_from=kind.vm)
    site.succeed("site", "--tags", "vm")
    for vm, kind in kinds.items():
        expect_on(site, vm, kind)
        assert note(machines, vm) == "original"
        write(machines, vm, "clone")
        assert note(machines, kind.vm) == "original"
    remove(site, *kinds)


def test_a_vm_like_windows_starts_from_a_cd_and_keeps_variables_and_tpm_through_a_drain(site):
    script = Path(__file__).parents[1] / "disks/cd.sh"
    add_image(site, "cairn-cd.iso", build(site, "bash -s", script.read_bytes()))
    declare(site, WINDOWS, *OUTSIDE, vm_os="windows", vm_image="", vm_cdroms=["cairn-cd"], vm_memory="512MiB")
    clear_console(site, WINDOWS)
    site.succeed("site", "--tags", "vm,libvirt")
    shows(site, WINDOWS, "secure boot 1, variable new, tpm new")
    node = home(site, WINDOWS)
    site.succeed("drain", node=node)
    assert site.cluster.run(node, "virsh list --name").split() == []
    site.succeed("undrain", node=node)
    site.succeed("vm/power", vms=WINDOWS, power="powered_off")
    site.succeed("vm/power", vms=WINDOWS, power="running")
    shows(site, WINDOWS, "secure boot 1, variable kept, tpm kept")
    remove(site, WINDOWS)
