"""Replaces two modules while the playbooks are tested: node_info, and vsphere_import, which gets a Node."""

from __future__ import annotations

import json
import os
from pathlib import Path

import pytest
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.plugins.action import ActionBase
from ansible_collections.cairn.hci.plugins.module_utils.base.calls import act
from ansible_collections.cairn.hci.plugins.module_utils.programs.steps.vsphere_import import OPTIONS
from ansible_collections.cairn.hci.plugins.module_utils.verbs.imports.vsphere import arrive

from tests.vcenter.node import Node


class ActionModule(ActionBase):
    TRANSFERS_FILES = False

    def run(self, tmp=None, task_vars=None):
        result, world = super().run(tmp, task_vars), Path(os.environ["CAIRN_WORLD"])
        if self._task.action.endswith("node_info"):
            facts = json.loads((world.parent / "facts").read_text())[task_vars["inventory_hostname"]]
            return result | {"node": facts, "ansible_facts": {"cairn_node": facts}}
        checked = ArgumentSpecValidator(OPTIONS).validate(json.loads(json.dumps(self._task.args)))
        assert not checked.error_messages
        with pytest.MonkeyPatch.context() as patch:
            Node(world.parent, patch, instant=False)
            return result | act(arrive, checked.validated_parameters, self._task.check_mode, None)
