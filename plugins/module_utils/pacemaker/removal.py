# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The note for removing VMs from the cluster: Pacemaker stops and forgets each, and then its definition goes.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from ansible_collections.cairn.hci.plugins.module_utils.libvirt import registry
from ansible_collections.cairn.hci.plugins.module_utils.operations import work
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker import cli
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker.cib import resource_id
from ansible_collections.cairn.hci.plugins.module_utils.store.interface import Store


def note_of(vm: str) -> work.Note:
    """Return the note."""
    return work.Note(vm, work.Job.REMOVE, work.Hold.OPERATIONS)


def settle(store: Store, note: work.Note) -> None:
    """Finish the removal of a VM that Pacemaker has forgotten. Any other is whole, and may be off."""
    resources = cli.configuration().iterfind("configuration/resources/primitive")
    if resource_id(note.vm) not in {one.get("id") for one in resources}:
        registry.write_definitions(store, {}, [note.vm])
