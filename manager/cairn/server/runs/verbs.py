"""The verbs that are calls: the functions of module_utils/verbs, and backups."""

from __future__ import annotations

import time
from contextlib import suppress

from ansible_collections.cairn.hci.plugins.module_utils.base.resource import Object
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backups import WAIT_SECONDS, Following
from ansible_collections.cairn.hci.plugins.module_utils.verbs.table import VERBS
from ansible_collections.cairn.hci.plugins.plugin_utils.runs.library import step

from cairn.server.runs.shortcut import Shortcut
from cairn.server.runs.task import UNABLE, Task, Uncertain

MODULES = ("run_verb", "vm_backup")
BACKUP_LOOK_SECONDS = 1.0


def call_of(order: Shortcut) -> tuple[str, Object]:
    """Return the title of a verb's step, and its call."""
    verb, given = VERBS[order.verb], order.answers | {"shutdown_timeout": order.shutdown_timeout}
    answers = {one.name: given.get(one.name) for one in verb.parameters()}
    cluster = {"nodes": order.nodes, "storage_vms": order.storage_vms}
    return verb.step, step("run_verb", {"verb": verb.path, "answers": answers, **cluster})


def back_up(task: Task) -> None:
    """Ask for backups, and follow them. Each node that is asked about them joins in."""
    order, nodes = task.order, list(task.order.logins)
    result = task.perform("Back up the VMs", nodes, [step("vm_backup", {"name": order.answers["vms"]})])
    if order.check:
        return
    following = Following(result["objects"]["vm_backup"], order.answers.get("backup_timeout", WAIT_SECONDS))
    while names := following.to_ask():
        task.says("; ".join(following.lines()))
        time.sleep(BACKUP_LOOK_SECONDS)
        nodes.append(nodes.pop(0))
        node, result = task.call(nodes, [step("vm_backup", {"name": names, "requested": True})])
        if result.get("failed"):
            task.record(node, result)
        following.backups |= result["objects"]["vm_backup"]
    task.record(nodes[0], following.failure() or {"said": following.lines()})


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


def empty_everywhere(task: Task) -> None:
    """Empty the trash of the shared pools, and then that of each node that has pools of its own."""
    order, (title, call) = task.order, call_of(task.order)
    task.begin(title)
    first, result = task.call(order.logins, [call])
    task.record(first, result)
    for node in (node for node in order.with_own_pools if node != first):
        result = {"warnings": [f"{node} does not answer, so the trash of its own pools stays."]}
        with suppress(Uncertain):
            result = task.call({node} & order.logins.keys(), [call])[1]
        task.record(node, result)


def perform(task: Task) -> None:
    """Do a verb."""
    if task.order.verb == "backup":
        back_up(task)
    elif task.order.verb == "delete_from_trash" and task.order.answers.get("pool") in task.order.local_pools:
        delete_local(task)
    elif task.order.verb == "empty_trash":
        empty_everywhere(task)
    else:
        title, call = call_of(task.order)
        task.perform(title, task.order.logins, [call])
