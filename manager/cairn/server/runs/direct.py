"""The process of a task that needs no playbook: it calls the modules in the nodes' libraries.

It is a child of the process that reads inventories, which has loaded Ansible already. If it finds that only a playbook
can do the work, it says so, and the server queues that.
"""

from __future__ import annotations

import os
import signal
import sys
import traceback
from collections.abc import Callable

from ansible_collections.cairn.hci.plugins.module_utils.base.resource import Object, ResourceError
from ansible_collections.cairn.hci.plugins.plugin_utils.common.specs import ROLES
from ansible_collections.cairn.hci.plugins.plugin_utils.internals.tasks import use_local_folder
from ansible_collections.cairn.hci.plugins.plugin_utils.runs import library

from cairn.private import write_private
from cairn.server.runs import change, rules, verbs
from cairn.server.runs.folder import Folder
from cairn.server.runs.shortcut import Shortcut
from cairn.server.runs.task import Failed, Later, Task, Uncertain

# All that is slow to load is loaded before a task needs it.
ENTRIES = [library.entry_of(name) for name in (*change.MODULES, *rules.MODULES, *verbs.MODULES)]
UNLABELLED = "No node answers with the manager's release; bring one back or run site.yml, and apply this again."


def note_labels(task: Task) -> None:
    """Write labels to the records of VMs, with one call. A playbook could do no more than that node."""
    if task.order.labels:
        try:
            task.perform("Label the VMs", task.order.logins, [library.step("vm_labels", {"vms": task.order.labels})])
        except Uncertain:
            raise task.refuse(UNLABELLED) from None


def work(task: Task) -> int:
    """Do a task, and return its exit status. Raise Uncertain if it needs a playbook."""
    try:
        if task.order.scope and task.order.scope.only_labels:
            note_labels(task)
        elif task.order.scope:
            change.Change(task, task.order.scope).run()
        else:
            verbs.perform(task)
    except (Failed, KeyboardInterrupt):
        return 1
    except ResourceError as error:
        raise Uncertain("an argument is wrong") from error
    return 0


def main(order: Shortcut) -> None:
    """Do a task, or leave it to its playbook."""
    signal.signal(signal.SIGINT, signal.default_int_handler)
    # Ansible's folder for what the processes of one run share.
    use_local_folder(str(order.folder))
    # As for ansible-playbook, because an inventory may have relative paths.
    os.chdir(ROLES.parent)
    task, status, reason = Task(order), 1, ""
    try:
        status = work(task)
    except Uncertain as error:
        reason = str(error)
        if isinstance(error, Later) and not (order.check or order.alone or task.recorder.changed):
            task.recorder.folder.later.touch()
    except Exception:
        traceback.print_exc()  # Its message may quote a secret, so only the journal gets it.
        reason = "an unexpected error"
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    if reason and not task.recorder.folder.stop.exists():
        if task.recorder.calling:
            task.recorder.folder.touched.touch()
        needs = "to wait for other runs" if task.recorder.folder.later.exists() else "its playbook"
        print(f"Run {order.folder.name} needs {needs}: {reason}.", file=sys.stderr)
        write_private(task.recorder.folder.deferred, reason)
    else:
        task.recorder.progress.direct, task.recorder.progress.waits = True, ""
        task.recorder.close(status)


def start(given: Object) -> Callable[[], None]:
    """Let a run count as alive, and return its work; see `Reader.fork`."""
    order = Shortcut.model_validate(given)
    # The process of the work inherits it.
    Folder(order.folder).hold()
    return lambda: main(order)
