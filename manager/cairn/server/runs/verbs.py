"""The verbs that are calls: for each, the module that its playbook would run."""

from __future__ import annotations

import time
from contextlib import suppress
from datetime import UTC, datetime

from ansible_collections.cairn.hci.plugins.module_utils.backup.request import line_of, unfinished
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object
from ansible_collections.cairn.hci.plugins.plugin_utils.runs.library import step

from cairn.server.runs.shortcut import TRASH, Shortcut
from cairn.server.runs.task import UNABLE, Task, Uncertain

MODULES = ("migration", "rbd_trash", "vm_backup", "vm_migration", "vm_power", "vm_snapshot")
BACKUP_LOOK_SECONDS = 1.0


def call_of(order: Shortcut) -> tuple[str, Object]:
    """Return the title of a verb's step, and its call."""
    answers, verb = order.answers, order.verb
    if verb in TRASH:
        image = {"name": answers["image"], "pool": answers.get("pool", "vms"), "id": answers.get("id", "")}
        return "Change the trash", step("rbd_trash", image | {"state": TRASH[verb], "nodes": order.nodes})
    vms = answers.get("vms") or [answers["vm"]]
    common = {"nodes": order.nodes, "storage_vms": order.storage_vms, "shutdown_timeout": order.shutdown_timeout}
    if verb == "power":
        wanted = [{"name": vm, "power": answers["power"]} for vm in vms]
        return "Change the power of the VMs", step("vm_power", {"vms": wanted, **common})
    if verb == "migrate":
        wanted, seconds = [{"name": vm, "to": answers.get("to")} for vm in vms], answers.get("migrate_timeout", 3600)
        return "Migrate the VMs", step("vm_migration", {"vms": wanted, "timeout": seconds or 1, "by": order.author})
    if verb == "cancel_migration":
        wanted = [{"name": vm, "state": "absent"} for vm in vms]
        return "Cancel the live migrations", step("migration", {"migrations": wanted})
    title, state = {
        "snapshot": ("Take the snapshots", "present"),
        "remove_snapshot": ("Remove the snapshots", "absent"),
        "rollback": ("Roll all disks back", "rolled_back"),
    }[verb]
    names = (answers.get("snapshot") or f"manual-{datetime.now(UTC):%Y-%m-%d-%H%M%S}").split(",")
    own = {"state": state, "reason": answers.get("reason")}
    wanted = [{"vm": vm, "name": name.strip(), **own} for vm in vms for name in names]
    return title, step("vm_snapshot", {"snapshots": wanted, "by": order.author, **common})


def back_up(task: Task) -> None:
    """Ask for backups, and follow them. Each node that is asked about them joins in."""
    order, nodes = task.order, list(task.order.logins)
    names, deadline = order.answers["vms"], time.monotonic() + order.answers.get("backup_timeout", 86400)
    result = task.perform("Back up the VMs", nodes, [step("vm_backup", {"name": names})])
    backups: Object = {}
    while not order.check:
        backups |= result["objects"]["vm_backup"]
        lines = {name: line_of(name, one) for name, one in backups.items()}
        if failed := [lines[name] for name, one in backups.items() if one["state"] == "failed"]:
            task.record(nodes[0], {"failed": True, "msg": "\n".join(failed)})
        if all(one["state"] == "done" for one in backups.values()):
            task.record(nodes[0], {"said": list(lines.values())})
            return
        if time.monotonic() > deadline:
            task.record(nodes[0], {"failed": True, "msg": "The backups are not done in time, and continue."})
        task.says("; ".join(lines.values()))
        time.sleep(BACKUP_LOOK_SECONDS)
        nodes.append(nodes.pop(0))
        node, result = task.call(nodes, [step("vm_backup", {"name": unfinished(backups), "requested": True})])
        if result.get("failed"):
            task.record(node, result)


def delete_local(task: Task) -> None:
    """Delete a volume on the node that has it. To each of the others, it is gone already."""
    order, (title, call) = task.order, call_of(task.order)
    task.begin(title)
    for node in order.logins:
        with suppress(Uncertain):
            _node, result = task.call([node], [call])
            able = UNABLE.isdisjoint(one["code"] for one in result.get("problems", ()))
            if result.get("changed") or (result.get("failed") and able):
                task.record(node, result)
                return
    image = f"{order.answers['pool']}/{order.answers['image']}"
    task.record(order.nodes[0], {"failed": True, "msg": f"No node that answers has {image} with this ID in its trash."})


def perform(task: Task) -> None:
    """Do a verb."""
    if task.order.verb == "backup":
        back_up(task)
    elif task.order.verb == "delete_from_trash" and task.order.answers.get("pool") in task.order.local_pools:
        delete_local(task)
    else:
        title, call = call_of(task.order)
        task.perform(title, task.order.logins, [call])
