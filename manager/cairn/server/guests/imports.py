"""The import of an uploaded machine. The preview asks the same functions as playbooks/vm/import.yml, which does it."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any

from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.base.units import parse_size
from ansible_collections.cairn.hci.plugins.plugin_utils.vm import foreign, foreign_notes

from cairn.errors import Conflict, Refused
from cairn.models import UNDER_WAY, Edit, ImportChoices, ImportPreview, Problem, Run, Upload, User
from cairn.server.inventory.inherited import inherited
from cairn.words import names

if TYPE_CHECKING:
    from cairn.server.manager import Manager

RUNS = 200  # among which the imports of an upload are
# The choice that a mistake in a variable is about. One without a variable is about the name.
FIELDS = {"": "vm", "vm_memory": "memory", "vm_vcpus": "vcpus", "vm_firmware": "firmware", "vm_nics": "network"}


def runs_of(parts: Manager, upload: Upload) -> list[Run]:
    """Return the imports of an upload, the last one first."""
    found = (run for run in parts.runs.list(limit=RUNS) if run.verb == "import" and not run.check)
    return [run for run in found if run.answers.get("source") == upload.path]


def machine_of(parts: Manager, identity: str) -> tuple[Upload, dict[str, Any]]:
    """Return an upload, and the machine in it."""
    upload = parts.uploads.ready(identity)
    if upload.kind == "cd":
        raise Refused(f"{upload.name} is a CD; add it to the images, and install a new VM from it.")
    return upload, parts.uploads.machine(upload)


def old_networks(machine: dict[str, Any]) -> list[str]:
    """Return the networks that a machine was in. A disk alone gets one interface, in a network without a name."""
    return list(dict.fromkeys(nic.get("network") or "" for nic in machine.get("nics", [{}])))


def _mistakes(parts: Manager, upload: Upload, machine: dict[str, Any], choices: ImportChoices) -> list[Problem]:
    """Return what is wrong with the choices, in the words of a form."""
    known = list(parts.inventory.declared().networks)
    found: list[Problem] = []
    # An import that has failed is finished by the next one.
    own = {run.answers.get("vm") for run in runs_of(parts, upload)}
    if not choices.vm:
        found.append(Problem(text="The VM needs a name.", field="vm"))
    elif choices.vm not in own and any(vm.name == choices.vm for vm in parts.cluster.state().vms):
        found.append(Problem(text=f"There is a VM {choices.vm} already; choose another name.", field="vm"))
    olds = old_networks(machine)
    for old in olds:
        usual = old if old in known else known[0] if len(known) == len(olds) == 1 else ""
        if (choices.networks.get(old) or choices.network or usual) not in known:
            text = f"Choose a network for {repr(old) if old else 'its interface'}; there is {names(known) or 'none'}."
            found.append(Problem(text=text, field="network"))
    if choices.vcpus is not None and choices.vcpus < 1:
        found.append(Problem(text="A VM needs at least 1 CPU.", field="vcpus"))
    try:
        parse_size(choices.memory or "1GiB", "Memory")
    except ResourceError as error:
        found.append(Problem(text=str(error), field="memory"))
    return found


def preview(parts: Manager, identity: str, choices: ImportChoices) -> ImportPreview:
    """Return what a machine would become. Raise Refused with all that the manager knows to be wrong."""
    upload, machine = machine_of(parts, identity)
    if problems := _mistakes(parts, upload, machine, choices):
        raise Refused(*problems)
    try:
        settings = foreign.host_variables(machine, list(parts.inventory.declared().networks), choices.model_dump())
        notes = foreign_notes.differences(machine, settings, {})
    except ResourceError as error:
        raise Refused(str(error)) from None
    own = inherited(parts.inventory).own(settings)
    _diff, problems = parts.inventory.preview([Edit(host=choices.vm, new=True, settings=own)])
    if problems:
        raise Refused(*(one.model_copy(update={"field": FIELDS.get(one.field, "")}) for one in problems))
    return ImportPreview(settings=settings, notes=notes)


def start(parts: Manager, identity: str, choices: ImportChoices, user: User) -> Run:
    """Start the import. When it is done, the housekeeper adds the VM to the inventory."""
    upload = parts.uploads.ready(identity)
    preview(parts, identity, choices)
    if any(run.state in UNDER_WAY for run in runs_of(parts, upload)):
        raise Conflict(f"{upload.name} is being imported already; see the history.")
    answers = choices.model_dump(exclude_defaults=True) | {"source": upload.path}
    if choices.networks:
        answers["networks"] = json.dumps(choices.networks)
    return parts.runs.start(
        "import", answers, user, title=f"{choices.vm}: imported from {upload.name}", about=[choices.vm]
    )
