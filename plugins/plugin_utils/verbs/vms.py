# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks of the playbooks in playbooks/vm/. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any

from ansible.module_utils.common.text.formatters import bytes_to_human

from ...module_utils.base.resource import Object
from ...module_utils.cluster.operations import labels
from .run import Run, is_true
from .start import refuse_without_ceph

NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]*")


def _given(text: str, *fields: str) -> Callable[[Run], None]:
    """Return a check that these questions are answered."""

    def check(run: Run) -> None:
        if missing := [field for field in fields if not run.names(field)]:
            run.refuse("not_given", text, field=missing[0])

    return check


def _vms(hint: str) -> Callable[[Run], None]:
    return _given(f"No VM is given; pass {hint}.", "vms")


some_vms = _vms("its name, such as -e vms=web1")
backup = _vms("those to back up, such as -e vms=web1,web2")
snapshot = _vms("those to take a snapshot of, such as -e vms=web1,db1")
migrate = _vms("those to migrate, such as -e vms=web1,web2, and optionally the node, such as -e to=node3")
cancel_migration = _vms("those that should stay where they are, such as -e vms=web1,web2")
one_snapshot = _given(
    "No snapshot is given; pass the VM and the snapshot, such as -e vm=web1 -e snapshot=before-upgrade.",
    "vm",
    "snapshot",
)
export = _given(
    "Give the VM and the folder, such as -e vm=web1 -e to=/home/me/exports, or to=node1:/srv/exports for a folder on "
    "a node.",
    "vm",
    "to",
)


def _check_not_protected(run: Run, vm: str, what: str) -> None:
    """The nodes refuse it, too, once a run has told them."""
    if is_true(run.of(vm, "vm_protected")):
        run.refuse("protected", labels.refusal(vm, what), vm, "vm_protected")


def rollback(run: Run) -> None:
    """Check that a snapshot is given, of a VM that is not protected."""
    one_snapshot(run)
    _check_not_protected(run, run.text("vm"), labels.ROLLED_BACK)


def second_cluster(run: Run) -> None:
    """Check that the cluster can have a second one, and that VMs are named."""
    if not refuse_without_ceph(run, "a second cluster", "restore the VMs from their backups instead"):
        some_vms(run)


def power(run: Run) -> None:
    """Check that VMs that should start from a CD have one."""
    some_vms(run)
    if run.text("power") == "from_cd":
        declared = [name for name in run.names("vms") if name in run.variables["hostvars"]]
        if without := ", ".join(name for name in declared if not run.of(name, "vm_cdroms")):
            text = "Nothing was changed, because only VMs with vm_cdroms can start from a CD; set it, and run site.yml."
            run.refuse("no_cd", text, without, "vm_cdroms")


def rename(run: Run) -> None:
    """Check that the inventory has the new name instead of the old one."""
    old, new = run.text("vm"), run.text("new_name")
    if not (old and new):
        text = "Pass the old and the new name of the VM, such as -e vm=web1 -e new_name=www1. Nothing was changed."
        run.refuse("not_given", text, field="new_name" if old else "vm")
    elif new not in run.group("vms") or old in run.group("vms"):
        text = f"Nothing was changed; rename {old} to {new} in the inventory first, then run this again."
        run.refuse("not_renamed", text, old)


def _exists(run: Run, name: str, disks: Any) -> bool:
    """Whether a VM has its first disk. That is made last, so that an interrupted run can be continued."""
    disk = disks[0] if isinstance(disks, list) and disks else None
    first = disk.get("name") or "disk0" if isinstance(disk, dict) else "disk0"
    images = run.facts(run.asked["speaker"]).get("images") if run.asked["speaker"] else None
    return any(image.partition("/")[2] in (f"{name}.disk0", f"{name}.{first}") for image in images or ())


def _check_not_absent(run: Run, name: str) -> None:
    """The VM would be planned as absent, and not be created."""
    if run.of(name, "vm_state") == "absent":
        run.refuse(
            "declared_absent",
            f"Nothing was changed, because the inventory says that {name} is absent. Remove that entry, or choose "
            "another name with -e new_name=...",
            name,
            "new_name",
        )


def make_image(run: Run) -> None:
    """Refuse the name of an entry of vm_images, which would hide the new image."""
    _given("Give the VM and a name for its image, such as -e vm=web1 -e image=web.", "vm", "image")(run)
    hosts, image = [run.text("vm"), *run.group("vms")[:1], *run.group("nodes")[:1]], run.text("image")
    if any(image in (run.of(host, "vm_images") or {}) for host in hosts):
        run.refuse("name_taken", f"There is an image {image} in vm_images; choose another name.", field="image")


def clone(run: Run) -> Object:
    """Return the `name` of the new VM, and whether it is `known` to the inventory."""
    vm = run.text("vm")
    name = run.text("new_name") or f"{vm}-clone"
    known = name in run.group("vms")
    if vm not in run.group("vms") or not NAME.fullmatch(name) or name == vm:
        run.refuse(
            "not_given",
            "Nothing was changed; pass the VM to clone, which must be in the inventory, and another name, such as "
            "-e vm=web1 -e new_name=web5.",
            field="new_name" if vm in run.group("vms") else "vm",
        )
    elif _exists(run, name, run.of(name if known else vm, "vm_disks")):
        text = f"{name} exists, and nothing was changed; choose another name with -e new_name=..."
        run.refuse("exists", text, name, "new_name")
    _check_not_absent(run, name)
    return {"name": name, "known": known}


def restore(run: Run) -> Object:
    """Return the `vm` of the backup, the `name` to restore it as, whether that is `known`, and stays `connected`."""
    # The verb restore_over only asks for `over`.
    over = run.text("over")
    vm = run.text("vm") or over
    name = over or run.text("new_name") or f"{vm}-restored"
    known, connected = name in run.group("vms"), run.flag("connected", default=True)
    if not (NAME.fullmatch(vm) and NAME.fullmatch(name)) or over not in ("", vm):
        run.refuse(
            "not_given",
            "Nothing was changed. Pass the VM whose backup you need, such as -e vm=web1. To replace its disks, name it "
            "twice: -e vm=web1 -e over=web1.",
            field="vm",
        )
    # Ignoring it would connect a copy that was meant to be isolated.
    if str(run.get("network", "")).lower() in ("false", "no", "off", "0"):
        text = "Nothing was changed, because network=false is now called connected=false."
        run.refuse("old_name", text, field="network")
    if not connected and (over or known):
        text = f"{name} would keep its network. Restore a copy, with a name that the inventory doesn't have."
        run.refuse("keeps_network", f"Nothing was changed, because {text}", name, "connected")
    if not run.get("backup_repository"):
        text = "there are no backups; set backup_repository and backup_password, and run site.yml."
        run.refuse("no_backups", f"Nothing was changed, because {text}", field="backup_repository")
    _check_not_absent(run, name)
    _check_not_protected(run, over, labels.REPLACED)
    return {"vm": vm, "name": name, "known": known, "connected": connected}


def restore_as_new(run: Run) -> None:
    """Check that the new VM doesn't exist. Only the backup tells the name of its first disk."""
    name = run.asked["name"]
    if not run.get("over") and _exists(run, name, run.result("restore_vars").get("vm_disks")):
        run.refuse(
            "exists",
            f"{name} exists, and nothing was changed. Choose another name with -e new_name=..., or replace its disks "
            f"with -e vm={name} -e over={name}.",
            name,
            "new_name",
        )


def import_vm(run: Run) -> None:
    """Check that the new VM and the old machine are given."""
    if not NAME.fullmatch(run.text("vm")) or not run.get("source"):
        run.refuse(
            "not_given",
            "Give the name of the new VM and the old machine, such as -e vm=web9 -e source=/srv/web9.ova. Nothing was "
            "changed.",
            field="source" if NAME.fullmatch(run.text("vm")) else "vm",
        )


def import_room(run: Run) -> None:
    """Check that the files fit. A Ceph monitor stops when its file system is nearly full, so a tenth stays free."""
    size, blocks, free = map(int, run.result("import_space")["stdout_lines"][0].split())
    needed, room = int(run.get("import_bytes")), max(size * (free - blocks // 10), 0)
    if needed > room:
        node = run.text("inventory_hostname")
        run.refuse(
            "no_room",
            f"The files of the old machine take {bytes_to_human(needed)}, but {run.text('import_folder')} on {node} "
            f"has room for {bytes_to_human(room)}, because a tenth of its file system must stay free; make room, or "
            "put them on a larger file system of a node and give NODE:/PATH as the source.",
            node,
            "source",
        )


def import_as_declared(run: Run) -> None:
    """Check that the inventory doesn't make the VM from an image. That would fail after the old one has stopped."""
    vm = run.text("vm")
    if any(disk.get("clone_of") for disk in run.result("cairn_plan")["disks"] if disk["name"].rpartition(".")[0] == vm):
        text = f'Nothing was changed, because the inventory makes {vm} from an image; give it vm_image: "".'
        run.refuse("has_image", text, vm, "vm")


def import_node(run: Run) -> None:
    """Check that the node that reads the old machine is the one on which the new VM gets its local disks."""
    old, vm = run.result("import_from"), run.text("vm")
    reader = old["host"] if old["kind"] == "node" else run.text("inventory_hostname")
    if (holder := run.result("cairn_plan").get("holders", {}).get(vm, reader)) != reader:
        run.refuse(
            "other_node",
            f"Nothing was changed, because {vm} would get its local disks on {holder}, but {reader} reads the old "
            f"machine. Give {holder}:/PATH as the source, set vm_prefer: [{reader}], or import it into a "
            "shared pool and move the disks later.",
            vm,
            "source",
        )


def import_from_host(run: Run) -> None:
    """Check that libvirt has not saved the old machine."""
    old = run.result("import_from")
    if re.search(r"Managed save:\s+yes", run.result("import_state").get("stdout", "")):
        text = f"so its disks lack what is in its memory; start it on {old['host']}, and run this again."
        run.refuse("saved", f"{old['name']} is saved, {text}", old["name"])


def import_from_pool(run: Run) -> None:
    """Check that the password of the pool is given."""
    old = run.result("import_from")
    if not run.get("url_password"):
        text = f"Give the password of {old['user']} on {old['host']} as url_password, such as with -e @secret.yml."
        run.refuse("not_given", f"{text} Nothing was changed.", field="url_password")


def import_again(run: Run) -> None:
    """Check that the old machine has not run since an earlier import copied its disks."""
    old, vm = run.result("import_from"), run.text("vm")
    if run.result("import_machine")["running"] and not all(
        one["changed"] for one in run.result("import_checked")["disks"]
    ):
        run.refuse(
            "outdated_disks",
            f"{old['name']} runs on {old['host']}, but {vm} has disks from an earlier import, which lack what it has "
            f"written since; remove {vm} with its disks, or choose another name. Nothing was changed.",
            vm,
            "vm",
        )
