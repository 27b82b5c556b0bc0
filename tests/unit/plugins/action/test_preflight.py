"""The action plugin as Ansible runs it: templated variables, a single failure for all hosts, no changes."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from tests.unit.programs import run_playbook

INVENTORY: dict[str, Any] = {
    "nodes": {"hosts": {f"node{n}": {"ansible_host": f"192.0.2.1{n}"} for n in (1, 2, 3)}},
    "vms": {
        "hosts": {"web1": {"flavour": "large"}, "web2": {"flavour": "small"}},
        "vars": {"vm_memory": "{{ {'large': '2GiB', 'small': '512'}[flavour] }}", "vm_node": "{{ nobody }}"},
    },
}
PLAYBOOK = [
    {
        "hosts": "nodes",
        "gather_facts": False,
        "tasks": [{"cairn.hci.preflight": {}}, {"ansible.builtin.debug": {"msg": "never"}}],
    }
]


def test_a_bad_inventory_ends_the_play(tmp_path: Path) -> None:
    done = run_playbook(tmp_path, INVENTORY, PLAYBOOK, fails=True)
    lines = [line.strip() for line in done.stdout.splitlines()]
    size = "web2: vm_memory: '512' is not a size; write a positive number with a unit, such as 20GiB or 512MiB."
    assert size in lines
    assert "web1, web2: vm_node can't be templated: 'nobody' is undefined." in lines
    assert "Nothing was changed." in lines
    assert "never" not in done.stdout
    assert "Traceback" not in done.stdout + done.stderr


def test_a_status_without_any_answer_is_an_error(tmp_path: Path) -> None:
    address = {"ansible_host": "127.0.0.1", "ansible_port": 9}
    silent = {"nodes": {"hosts": {"node1": None, "node2": None}, "vars": address}}
    done = run_playbook(tmp_path, silent, [{"import_playbook": "cairn.hci.status"}], fails=True)
    assert "does not answer over SSH" in " ".join(done.stdout.split())
    assert "None of node1, node2 answers" in done.stdout


def test_another_run_is_the_only_problem_to_report(tmp_path: Path) -> None:
    """What is wrong with the nodes may be the work of that run."""
    answer = {"_preflight_node": {"holder": {"user": "alice"}, "msg": "Alice is changing this cluster."}}
    done = run_playbook(tmp_path, INVENTORY | {"nodes": INVENTORY["nodes"] | {"vars": answer}}, PLAYBOOK, fails=True)
    assert "Alice is changing this cluster." in done.stdout
    assert "vm_memory" not in done.stdout
