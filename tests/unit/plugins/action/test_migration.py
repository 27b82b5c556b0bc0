"""A playbook without the cluster's lock tells the node when it has ended, so that its migrations are cancelled."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.action import migration
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import ownership
from ansible_collections.cairn.hci.plugins.plugin_utils.runs import run_lock


@pytest.mark.parametrize(("cancel", "check_mode", "processes"), [("yes", False, 1), (True, True, 0), (False, False, 0)])
def test_one_process_says_that_the_run_has_ended(monkeypatch, tmp_path, cancel, check_mode, processes):
    commands = []
    monkeypatch.setattr(run_lock, "RUN", tmp_path)
    monkeypatch.setattr(run_lock, "keep_running", lambda execute, _run, _meanwhile, last: execute(last))
    action = object.__new__(migration.ActionModule)
    action._task = SimpleNamespace(args={"cancel_on_exit": cancel}, check_mode=check_mode, delegate_to=None)
    action.execute_aside = commands.append
    action.run_module = lambda _module, args, _variables: args
    first, second = (action.perform({"inventory_hostname": "node1"}) for _task in range(2))
    assert (first, len(commands)) == (second, processes)
    assert all(one.endswith(ownership.owner_named(first["run"])) for one in commands)
