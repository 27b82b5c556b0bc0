"""What playbooks/awx.yml creates in AWX, and what it refuses."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import yaml
from ansible_collections.cairn.hci.plugins.filter.job_templates import job_templates

from tests.unit.programs import LOCAL, ROOT, ansible, run_playbook

VERBS = yaml.safe_load((ROOT / "playbooks/vars/verbs.yml").read_text(encoding="utf-8"))["verbs"]
TEMPLATES = job_templates(VERBS, "mine")


def questions(verb: str) -> dict[str, dict[str, Any]]:
    return {one["variable"]: one for one in TEMPLATES[verb]["survey"]["spec"]}


def test_every_verb_is_a_template_of_its_playbook() -> None:
    assert len({template["name"] for template in TEMPLATES.values()}) == len(VERBS)
    assert all((ROOT / template["playbook"]).is_file() for template in TEMPLATES.values())
    # The schedule and the workflow run these.
    assert {"verify", "site"} <= TEMPLATES.keys()


def test_a_survey_asks_what_the_playbook_needs() -> None:
    asked = questions("drain")
    assert (asked["node"]["type"], asked["node"]["required"], asked["node"]["min"]) == ("text", True, 1)
    assert asked["leave_vms"]["choices"] == ["true", "false"]
    assert asked["leave_vms"]["default"] == "false"
    assert asked["drain_timeout"]["default"] == 3600
    assert questions("power")["power"]["choices"][:5] == ["running", "stopped", "paused", "restarted", "from_cd"]


def test_a_verb_without_questions_has_no_survey() -> None:
    assert TEMPLATES["status"]["survey"] == {}


def test_backup_and_manager_get_the_hosts_file_of_the_project(tmp_path: Path) -> None:
    """Whatever its name is. A job that can't find it fails."""
    (tmp_path / "project").mkdir()
    (tmp_path / "project/mine.yml").write_text("nodes: {hosts: {node1: }}\n")
    check = yaml.safe_load((ROOT / "roles/backup/tasks/repository.yml").read_text())[0]
    packed = [f"{role}_inventory.files | list == ['mine.yml']" for role in ("backup", "manager")]
    job = {"awx_job_id": 1, "inventory_dir": f"{tmp_path}/project"}
    play = {"hosts": "node1", "gather_facts": False}
    play |= {"vars_files": [f"{ROOT}/roles/{role}/vars/main.yml" for role in ("backup", "manager")]}
    source = {"awx_inventory_source": f"{tmp_path}/project/mine.yml"}
    plays = [
        play | {"vars": job | source, "tasks": [check, {"ansible.builtin.assert": {"that": packed}}]},
        play | {"vars": job, "tasks": [check]},
    ]
    done = run_playbook(tmp_path, {"nodes": {"hosts": {"node1": LOCAL}}}, plays, fails=True)
    assert "has no file hosts, so the cluster's backup would lack the inventory" in " ".join(done.stdout.split())


def test_an_inventory_that_awx_can_not_read_is_refused(tmp_path: Path) -> None:
    """AWX has no vault password when it reads the inventory."""
    (tmp_path / "hosts").write_text("nodes: {hosts: {node1: {ansible_host: 127.0.0.1, ansible_port: 1}}}\n")
    (tmp_path / "secrets.yml").write_text("$ANSIBLE_VAULT;1.1;AES256\n")  # Only jobs look it up.
    (tmp_path / "group_vars").mkdir()
    (tmp_path / "group_vars/other.yml").write_text("$ANSIBLE_VAULT;1.1;AES256\n")
    options = ("-i", tmp_path / "hosts", "-e", "{awx_project: x, awx_image: x, awx_credentials: {}}")
    done = ansible("playbook", "playbooks/awx.yml", *options, CONTROLLER_HOST="http://127.0.0.1:1")
    assert "group_vars/other.yml is encrypted as a whole" in " ".join(done.stdout.split())
    assert "secrets.yml" not in done.stdout
    assert done.returncode != 0
