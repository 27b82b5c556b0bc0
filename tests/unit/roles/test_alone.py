"""A role that runs without preflight fails with a helpful message."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.unit.programs import ansible

ROOT = Path(__file__).resolve().parents[3]
WITHOUT_PLAN = ("cairn", "installer", "preflight", "selftest")
ROLES = sorted(path.name for path in (ROOT / "roles").iterdir() if path.name not in WITHOUT_PLAN)


@pytest.fixture(scope="module")
def output(tmp_path_factory: pytest.TempPathFactory) -> str:
    """Run each role alone, on this machine in check mode, and return Ansible's output."""
    tasks = [
        {
            "block": [{"ansible.builtin.include_role": {"name": f"cairn.hci.{role}"}}],
            "rescue": [{"ansible.builtin.debug": {"msg": f"{role}: {{{{ ansible_failed_result.msg }}}}"}}],
        }
        for role in ROLES
    ]
    path = tmp_path_factory.mktemp("alone") / "play.yml"
    path.write_text(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": tasks}]))
    done = ansible("playbook", "--check", "-i", "localhost,", "-c", "local", path, ANSIBLE_STDOUT_CALLBACK="default")
    return " ".join(done.stdout.split())


@pytest.mark.parametrize("role", ROLES)
def test_a_role_alone_asks_for_preflight(output: str, role: str) -> None:
    said = output.partition(f"msg: '{role}: ")[2].partition(" TASK ")[0]
    assert "There is no plan yet: run the role cairn.hci.preflight first" in said
