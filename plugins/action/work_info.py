# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the roles that have work on a host."""

from __future__ import annotations

from collections.abc import Sequence
from importlib import import_module

from ansible.utils.display import Display

from ..module_utils.base.resource import Object
from ..plugin_utils.actions.library import LibraryAction
from ..plugin_utils.actions.patience import NoAnswer, patience
from ..plugin_utils.internals.inventory import remember_hosts
from ..plugin_utils.runs import library
from ..plugin_utils.work.parts import Part, parts_of, with_work
from ..plugin_utils.work.rehearsal import ROOT, Rehearsal

# After this time, all roles run: they repair what hangs.
SECONDS = 60
# Ansible loads this file before it forks. Each host's process would compile all filters again at its first one.
FILTERS = [
    import_module(f"ansible_collections.cairn.hci.plugins.filter.{path.stem}")
    for path in ROOT.glob("plugins/filter/*.py")
]


class ActionModule(LibraryAction):
    """Return the parts of site.yml that must run."""

    _supports_async = False
    # `parts` are roles or their task files. `speaker` is the result of the node that goes first. With `unsure`, all
    # parts have work. The result has the cluster's keys, so the task needs no_log.
    _VALID_ARGS = frozenset(("parts", "speaker", "unsure"))

    def perform(self, task_vars: Object) -> Object:
        """Rehearse the parts that this run would run."""
        site = self._loader.load_from_file(str(ROOT / "playbooks/site.yml"), unsafe=True, trusted_as_template=True)
        every = [Part(name) for name in self._task.args.get("parts") or []] or parts_of(site)
        tags = task_vars["ansible_run_tags"], task_vars["ansible_skip_tags"]
        parts = [part for part in every if part.is_selected(*tags)]
        before = self._task.args.get("speaker") or {}
        remember_hosts(task_vars["hostvars"])
        templar = self._templar.copy_with_new_env()
        rehearsal = Rehearsal(self._loader, templar, task_vars, self.ask, dict(before.get("shared", {})))
        idle = [] if self._task.args.get("unsure") else self.idle(parts, rehearsal, before.get("work", []))
        for part, reason in rehearsal.reasons.items():
            Display().v(f"{task_vars['inventory_hostname']}: {part} has work: {reason}")
        work = [part.name for part in every if part.name not in idle]
        return {"changed": False, "work": work, "shared": rehearsal.shared}

    def idle(self, parts: Sequence[Part], rehearsal: Rehearsal, known: Sequence[str]) -> list[str]:
        """Return the parts that have no work."""
        try:
            with patience(SECONDS):
                work = with_work(parts, lambda part: rehearsal.has_work(part.name, part.when), known)
                rehearsal.finish()
        except NoAnswer:
            return []
        work = with_work(parts, lambda part: part.name in rehearsal.reasons, work)
        return [part.name for part in parts if part.name not in work]

    def ask(self, calls: Sequence[library.Call]) -> list[Object]:
        """Return the results that the host's library gives."""
        return self.run_calls(calls) if self.reaches_library() else []
