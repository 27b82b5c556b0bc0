"""Writes `manager_users`, or another list of the manager. Other entries keep their templates and encrypted values."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import yaml

from cairn.errors import Refused
from cairn.models import Edit
from cairn.server.inventory.declared import Declared
from cairn.server.inventory.files.edits import Editor
from cairn.server.inventory.files.steps import Step, patch

Entries = list[dict[str, Any]]


def written(
    declared: Declared, old: Entries, new: Entries, variable: str = "manager_users", also: Sequence[Edit] = ()
) -> dict[str, str | None]:
    """Return the new texts of the files. `old` is what the list means now; one entry differs in `new`."""
    editor, managers = Editor(declared), declared.groups.get("manager")
    if not managers:
        raise Refused(f"The inventory has no group manager, whose variable {variable} is.")
    place, line = declared.layout.settings(managers[0], declared.manager_groups).get(variable, (None, 0))
    if not old:
        place = place or editor.home("manager")
        steps = [Step("put", (*place.path, variable), new, block=True)]
    elif place and (document := declared.layout.document(place.file)):
        key, node = document.pair((*place.path, variable)) or (None, None)
        # Any other form would have to be rewritten, which would turn encrypted values into plain text.
        if not (
            isinstance(node, yaml.SequenceNode)
            and not document.is_alias(key, node)
            and [type(one) for one in node.value] == [yaml.MappingNode] * len(old)
        ):
            raise Refused(f"{place.file}, line {line}: {variable} is not written out as a list; change it there.")
        steps = list(patch(document, (*place.path, variable), old, new))
    else:
        raise Refused(f"{variable} is set in an encrypted or generated part of the inventory; change it there.")
    editor.change(place, variable, "manager", steps)
    return editor.apply(also)
