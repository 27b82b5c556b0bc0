"""Replaces preflight and rbd_import while vm/import.yml is tested. Like fake_module.py, it records every call."""

from __future__ import annotations

import json
import os
from pathlib import Path

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.plugins.action import ActionBase
from ansible_collections.cairn.hci.plugins.module_utils.programs.steps.rbd_import import OPTIONS


class ActionModule(ActionBase):
    TRANSFERS_FILES = False

    def run(self, tmp=None, task_vars=None):
        result = super().run(tmp, task_vars)
        name, options = self._task.action.rpartition(".")[2], json.loads(json.dumps(self._task.args))
        if name == "preflight":
            vm = task_vars["hostvars"][task_vars["vm"]]
            options = json.loads(json.dumps({key: vm[key] for key in vm if key.startswith("vm_")}))
            disks = [{"name": f"{task_vars['vm']}.disk{n}", "pool": "vms"} for n in range(len(vm["vm_disks"]))]
            result["cairn_plan"] = {
                "disks_absent": [],
                "disks": disks,
                "vm_pool": "vms",
                "new_pairs": [],
                "identities": [],
            }
        for disk in options.get("disks", []):
            assert not ArgumentSpecValidator(OPTIONS).validate(disk).error_messages
            files = [] if self._task.check_mode or "host" in disk else disk.get("pieces", [disk])
            assert all(Path(one["path"]).exists() for one in files)
        result["disks"] = [{"changed": not task_vars.get("copied_before")} for _disk in options.get("disks", [])]
        file = Path(os.environ["CAIRN_WORLD"])
        state = json.loads(file.read_text())
        state["calls"].append([name, "check" if self._task.check_mode else "", options])
        file.write_text(json.dumps(state))
        return result
