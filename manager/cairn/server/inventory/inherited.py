"""What a VM gets from its groups, without a setting of its own."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from functools import lru_cache
from itertools import count
from typing import TYPE_CHECKING, Any

from ansible_collections.cairn.hci.plugins.plugin_utils.common.renamed import new_name

from cairn.errors import Refused
from cairn.models import Edit
from cairn.server.inventory.declared import Declared, implied
from cairn.server.inventory.origin import copied_interfaces

if TYPE_CHECKING:
    from cairn.server.inventory.inventory import Inventory


@dataclass(frozen=True)
class Inherited:
    """What the groups set for a new VM."""

    declared: Declared
    values: Mapping[str, Any] = field(default_factory=dict)
    groups: Sequence[str] = ()  # that it is in; the last one overrides the others

    def own(self, wanted: Mapping[str, Any]) -> dict[str, Any]:
        """Return the settings that a VM needs in order to have these values. None means whatever it gets."""
        lean, specs = self.declared.lean, self.declared.specs
        given = {name: value for name, value in wanted.items() if value is not None}
        defaults = {name: spec.get("default") for name, spec in specs.items()}
        chosen = {**self.values, **given}

        def differs(name: str) -> bool:
            others = {key: value for key, value in chosen.items() if key != name}
            without = implied(defaults | others, others.keys()) | dict(self.values)
            old, new = lean(name, without.get(name)), lean(name, given[name])
            return bool(old != new) and not (old is None and new == "")

        return {name: lean(name, value) for name, value in given.items() if differs(name)}


def inherited(inventory: Inventory, group: str = "vms") -> Inherited:
    """Return what a new VM of a group gets."""
    return _ask(inventory, inventory.head(), group)


@lru_cache(maxsize=16)
def _ask(inventory: Inventory, commit: str, group: str) -> Inherited:
    """Let Ansible read the inventory with one more VM: only it knows the precedence, and what templates give."""
    before = inventory.declared(commit)
    name = next(name for name in (f"new{number}" for number in count(1)) if name not in {*before.order, *before.groups})
    try:
        after = inventory.draft([Edit(host=name, new=True, group=group)], commit).after
    except Refused:  # So will be the real one, with the reason.
        return Inherited(before)
    given = after.given.get(name, set())
    values = {key: value for key, value in after.vms.get(name, {}).items() if key in given}
    return Inherited(before, values, after.order.get(name, ()))


def like_original(inventory: Inventory, edit: Edit) -> Edit:
    """Return an edit in which a copy that names no interfaces has those of its original, instead of its group's."""
    nics = copied_interfaces(inventory.declared(), edit)
    if nics is None or edit.settings.get("vm_nics") is not None:
        return edit
    return edit.model_copy(update={"settings": edit.settings | inherited(inventory, edit.group).own({"vm_nics": nics})})


def set_by_groups(declared: Declared, host: str) -> dict[str, str]:
    """Return the variables that a host's groups set, even if it overrides them, each with its group."""
    places = declared.layout_of([]).settings("", declared.order.get(host, []))
    return {new_name(name): place.group for name, (place, _line) in places.items()}
