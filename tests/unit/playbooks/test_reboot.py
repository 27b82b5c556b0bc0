"""The last check before a node reboots."""

from __future__ import annotations

import pytest
import yaml

from tests.unit.programs import ROOT

from .conftest import Play


@pytest.mark.slow
@pytest.mark.parametrize(("options", "refused"), [((), True), (("-e", "leave_vms=true"), False), (("--check",), False)])
def test_a_node_that_has_got_a_vm_is_not_rebooted(play: Play, options: tuple[str, ...], refused: bool) -> None:
    # Only the first task: the next one would reboot this machine.
    check = yaml.safe_load((ROOT / "playbooks/rolling/reboot.yml").read_text())[0]
    assert "ansible.builtin.reboot" not in str(check)
    world = {"own": [{"name": "web1", "active": True, "transient": False}]}
    plays = [{"hosts": "nodes", "gather_facts": False, "tasks": [check]}]
    done = play(plays, {"nodes": {"hosts": {"node1": None}}}, world, *options)
    assert (done.status != 0, "node1 was not rebooted, because web1" in done.words) == (refused, refused), done.text
