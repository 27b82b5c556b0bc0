# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filters for the import of virtual machines from other systems."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from ansible.errors import AnsibleFilterError

from ..module_utils.base.resource import ResourceError
from ..plugin_utils.vm import foreign, foreign_notes


def explaining(function: Callable[..., Any]) -> Callable[..., Any]:
    """Raise a function's ResourceError as Ansible's error for filters."""

    def call(*values: Any, **options: Any) -> Any:
        try:
            return function(*values, **options)
        except ResourceError as error:
            raise AnsibleFilterError(str(error)) from error

    return call


def foreign_machine(text: str, kind: str, answers: Sequence[str] | None = None, host: str = "") -> dict[str, Any]:
    """Return the machine that the tools of libvirt or Proxmox describe, with what its host answered for each disk."""
    machine = foreign.read_settings(text, kind)
    if answers is not None:
        pairs = zip(machine["disks"], answers, strict=True)
        machine["disks"] = [foreign.measured(disk, answer, host) for disk, answer in pairs]
    return machine


class FilterModule:
    """Ansible's entry point."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return the filters by name."""
        functions: dict[str, Callable[..., Any]] = {
            "foreign_machine": foreign_machine,
            "import_cds": foreign.cd_images,
            "import_files": foreign.source_files,
            "import_notes": foreign_notes.differences,
            "import_disks": foreign.import_tasks,
            "import_source": foreign.locate,
            "imported_vm": foreign.host_variables,
        }
        return {name: explaining(function) for name, function in functions.items()}
