"""Replaces the action step while a playbook is tested. A step or module goes to its fake, if it has one."""

from __future__ import annotations

from ansible.plugins.loader import action_loader
from ansible_collections.cairn.hci.plugins.plugin_utils.actions.library import LibraryAction
from ansible_collections.cairn.hci.plugins.plugin_utils.runs import library


class ActionModule(LibraryAction):
    def perform(self, task_vars):
        name, options = library.called(self._task.action, self._task.args)
        if not action_loader.has_plugin(f"cairn.hci.{name}"):
            return self.run_module(name, options, task_vars)
        task = self._task.copy()
        task.action, task.args = f"cairn.hci.{name}", options
        others = (self._connection, self._play_context, self._loader, self._templar, self._shared_loader_obj)
        fake = action_loader.get(task.action, task, *others)
        return fake.run(task_vars=task_vars)
