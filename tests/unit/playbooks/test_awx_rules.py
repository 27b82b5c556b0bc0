"""AWX's rules for the playbooks, inventories and surveys of a project, as of AWX 24.6.1."""

from __future__ import annotations

import json
import os
import re
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.unit.programs import ROOT, ansible

from .conftest import PLAYBOOKS
from .test_awx import TEMPLATES

# AWX doesn't parse a playbook, so a flow mapping doesn't count. Before 21.2, ansible.builtin.import_playbook didn't.
PLAY = re.compile(r"^[ -]*(hosts|import_playbook):", re.MULTILINE)
SKIPPED_FOLDERS = {"roles", "tasks", "group_vars", "host_vars"}
DEFAULT_TYPES = {"text": str, "password": str, "multiplechoice": str, "integer": int}
# AWX sets variables with these prefixes itself, and a survey's answer would override Ansible's own.
RESERVED = ("awx_", "tower_", "ansible_")
INVENTORIES = sorted(str(path.relative_to(ROOT)) for path in ROOT.glob("inventories/*/hosts*"))
QUESTIONS = [(verb, one) for verb, template in TEMPLATES.items() for one in template["survey"].get("spec", [])]
TASKS = yaml.safe_load((ROOT / "playbooks/awx.yml").read_text(encoding="utf-8"))[-1]["tasks"]


def is_searched(name: str) -> bool:
    return not any(folder in SKIPPED_FOLDERS or folder.startswith(".") for folder in Path(name).parent.parts)


def is_playbook(name: str) -> bool:
    """AWX refuses a job template for any other file: "Playbook not found for project"."""
    return is_searched(name) and name.endswith((".yml", ".yaml")) and bool(PLAY.search((ROOT / name).read_text()))


def is_inventory(name: str) -> bool:
    named = Path(name).name in ("hosts", "inventory") or name.endswith(".ini")
    return is_searched(name) and (named or os.access(ROOT / name, os.X_OK))


def options(module: str) -> dict[str, Any]:
    (found,) = (task[f"awx.awx.{module}"] for task in TASKS if f"awx.awx.{module}" in task)
    return dict(found)


def test_awx_lists_every_playbook() -> None:
    names = {template["playbook"] for template in TEMPLATES.values()} | {f"playbooks/{name}" for name in PLAYBOOKS}
    assert sorted(name for name in names if not is_playbook(name)) == []


def test_the_list_of_playbooks_is_renewed_before_the_templates_are_created() -> None:
    """AWX judges a template by the files of the project's last update, which may be of an older release."""
    assert options("project").get("update_project") is True
    assert options("project").get("wait", True) is True


@pytest.mark.parametrize("name", INVENTORIES)
def test_awx_lists_an_inventory_and_not_as_a_playbook(name: str) -> None:
    assert is_inventory(name)
    assert not is_playbook(name)


@pytest.mark.slow
def test_awx_can_import_the_example() -> None:
    """It runs this command without a vault password or extra variables, and stores the JSON."""
    environment = options("inventory_source")["source_vars"]
    done = ansible("inventory", "--list", "--export", "-i", "inventories/example/hosts", **environment)
    assert done.returncode == 0, done.stderr
    found = json.loads(done.stdout)
    assert len(found["nodes"]["hosts"]) >= 3
    assert "network_storage" in found["nodes"]["vars"]


def test_awx_accepts_every_template() -> None:
    for verb, template in TEMPLATES.items():
        assert len(template["name"]) <= 512, verb
        if survey := template["survey"]:
            assert {key: type(value) for key, value in survey.items()} == {
                "name": str,
                "description": str,
                "spec": list,
            }
            variables = [one["variable"] for one in survey["spec"]]
            assert len(variables) == len(set(variables)) > 0, verb


def test_awx_accepts_every_question() -> None:
    types = {"variable": str, "question_name": str, "type": str, "required": bool, "min": int, "max": int}
    for verb, one in QUESTIONS:
        assert {key: type(one[key]) for key in types} == types, (verb, one)
        assert one["type"] in DEFAULT_TYPES, (verb, one)
        assert not one["variable"].startswith(RESERVED), (verb, one)
        assert bool(one["choices"]) == (one["type"] == "multiplechoice"), (verb, one)
        assert all(isinstance(choice, str) for choice in one["choices"]), (verb, one)


def test_every_default_is_a_valid_answer() -> None:
    """AWX refuses a default of the wrong type, and leaves one that is out of range out of the job without a word."""
    for verb, one in QUESTIONS:
        if (default := one["default"]) != "":
            assert type(default) is DEFAULT_TYPES[one["type"]], (verb, one)
            assert one["min"] <= (default if one["type"] == "integer" else len(default)) <= one["max"], (verb, one)
            assert default in (one["choices"] or [default]), (verb, one)


def test_the_schedule_and_the_workflow_need_no_answers() -> None:
    unanswered = {verb for verb, one in QUESTIONS if one["required"] and one["default"] == ""}
    assert unanswered.isdisjoint({"verify", "site"})
