"""Internal steps, run by Ansible on a host without the library."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.plugin_utils.runs import library, programs
from ansible_collections.cairn.hci.plugins.plugin_utils.vm import steps

SECRET = "the-token-of-this-run"


def test_steps_are_checked_masked_and_named(run_plays, tmp_path):
    probe = {"benchmark_probe": {"addresses": {}, "token": "{{ lookup('file', 'token') }}"}}
    wrong = {"benchmark_probe": probe["benchmark_probe"] | {"addresses": "{{ omit }}"}}
    tasks = [
        {"cairn.hci.step": probe, "check_mode": True, "register": "predicted", "loop": [1, 2]},
        {"cairn.hci.step": wrong, "ignore_errors": True, "register": "refused"},
        {"cairn.hci.step": {"selftest_probe": {"step": "no"}}, "async": 60, "poll": 1, "ignore_errors": True},
        {"cairn.hci.ceph_key_info": {"colour": "red"}, "ignore_errors": True},
        {"ansible.builtin.assert": {"that": ["refused is failed", "predicted.results[1].step == 'benchmark_probe'"]}},
    ]
    (tmp_path / "token").write_text(SECRET)
    play = {"hosts": "all", "gather_facts": False, "vars": {"ansible_async_dir": str(tmp_path)}, "tasks": tasks}
    said = " ".join(run_plays([play], "-vvv").split())
    assert "missing required arguments: addresses" in said
    assert "value of step must be one of" in said
    assert "Unsupported parameters for (cairn.hci.ceph_key_info)" in said
    assert SECRET not in said


@pytest.mark.parametrize(
    "given", [{}, {"vm": {}}, {"../calls": {}}, {"storage_info": {}, "wait": 1}, {"vm_send": json.dumps(SECRET)}]
)
def test_a_task_has_one_step_with_its_options(given):
    with pytest.raises(ResourceError, match="give it one step") as refusal:
        library.called("cairn.hci.step", given)
    assert SECRET not in str(refusal.value)


def test_a_step_needs_no_options():
    assert library.called("cairn.hci.step", {"storage_info": None}) == ("storage_info", {})


def test_only_steps_are_always_sent():
    assert library.ALWAYS_SENT < library.STEPS


def test_vm_steps_brings_the_code_of_all_its_calls():
    source = Path(steps.__file__).read_text()
    names = set(re.findall(r'(?:yield |\[\()"(\w+)", ', source))
    assert {"node_image", "vm", "vm_record"} <= names
    files = {name: library.entry_of(name).target.__module__.partition("module_utils.")[2] for name in names}
    packed = programs.needed("programs.steps.vm_steps")
    assert [name for name, file in files.items() if f"{file.replace('.', '/')}.py" not in packed] == []
