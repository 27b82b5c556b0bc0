"""preflight_all_roles turns the search for work off, on the nodes and on the manager."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.cairn.hci.plugins.plugin_utils.work.parts import parts_of

from tests.unit.programs import LOCAL, ROOT, run_playbook

from .conftest import Play

PLAN = {"speaker": "a", "nodes": {}, "adoption": {"nodes": [], "disks": {}}}
FACTS = {"cairn_node": {"images": [], "release": "trixie", "distribution_name": "Debian 13"}}
GIVEN = json.dumps({"cairn_plan": PLAN, "ansible_facts": FACTS, "preflight_digest_key": "key", **FACTS})


@pytest.mark.parametrize("step", ["work", "manager"])
@pytest.mark.parametrize(
    ("options", "variables", "wanted"),
    [
        ((), {}, False),
        (("-e", "preflight_all_roles=true"), {}, True),
        (("-e", "preflight_all_roles=false"), {"preflight_all_roles": True}, False),
        ((), {"preflight_all_roles": True}, True),
    ],
)
def test_the_switch_reaches_the_search(
    play: Play, step: str, options: tuple[str, ...], variables: dict[str, Any], wanted: bool
) -> None:
    """The manager's run ends after the search, at a module that the fake lacks."""
    hosts = {"nodes": {"hosts": {"a": None}, "vars": variables}, "manager": {"hosts": {"console": None}}}
    done = play(f"playbooks/steps/{step}.yml", hosts, {}, "--check", "-e", GIVEN, *options)
    assert [call[2]["unsure"] for call in done.calls if call[0] == "work_info"] == [wanted], done.text


def test_every_role_has_work_without_a_search(tmp_path: Path) -> None:
    """With the real work_info, which says at -v what its search has found."""
    hosts = {"nodes": {"hosts": {"a": None, "b": None}, "vars": LOCAL}}
    write = {"ansible.builtin.copy": {"content": "{{ _site_work | to_json }}", "dest": str(tmp_path / "work")}}
    plays = [
        {"import_playbook": str(ROOT / "playbooks/steps/work.yml")},
        {"hosts": "b", "gather_facts": False, "tasks": [write]},
    ]
    done = run_playbook(tmp_path, hosts, plays, "-v", "-e", GIVEN, "-e", "preflight_all_roles=true")
    parts = parts_of(yaml.safe_load((ROOT / "playbooks/site.yml").read_text()))
    assert sorted(json.loads((tmp_path / "work").read_text())) == sorted(part.name for part in parts)
    assert "has work" not in done.stdout
