"""What `vm_protected` refuses, before anything is committed or run. The nodes refuse the same. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import labels

from cairn.errors import Refused
from cairn.models import Edit, Problem
from cairn.server.inventory.declared import Declared

# The verbs that overwrite a VM, each with the question that names it.
OVERWRITING = {"rollback": ("vm", labels.ROLLED_BACK), "restore_over": ("over", labels.REPLACED)}


def _refuse(declared: Declared, vms: Iterable[str], what: str) -> None:
    if found := [vm for vm in vms if declared.vms.get(vm, {}).get("vm_protected")]:
        raise Refused(*(Problem(text=labels.refusal(vm, what), about=vm) for vm in found))


def check_removals(edits: Iterable[Edit], before: Declared, after: Declared) -> None:
    """Raise Refused if edits remove a protected VM, even if they lift its protection, too."""

    def is_present(declared: Declared, vm: str) -> bool:
        return declared.vms.get(vm, {}).get("vm_state") == "present"

    named = dict.fromkeys(edit.host for edit in edits if not edit.new_name)
    _refuse(before, (vm for vm in named if is_present(before, vm) and not is_present(after, vm)), labels.REMOVED)


def check_overwriting(declared: Declared, verb: str, answers: Mapping[str, Any]) -> None:
    """Raise Refused if one of the OVERWRITING verbs is about a protected VM."""
    question, what = OVERWRITING[verb]
    _refuse(declared, [answers[question]], what)
