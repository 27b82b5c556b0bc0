"""Old names in the inventory."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import pytest
from ansible.utils.display import Display
from ansible_collections.cairn.hci.plugins.plugin_utils.common.renamed import RENAMED
from ansible_collections.cairn.hci.plugins.plugin_utils.reports.guest_networks import guest_networks

ROOT = Path(__file__).resolve().parents[4]
VALUES = {"ha_domain": "east", "ha_token": 3000, "network_groups": {"web": {"allow": ["tcp/80"]}}}


@pytest.mark.parametrize("old", VALUES)
def test_an_old_name_gives_the_same_plan_and_a_warning(world: Any, monkeypatch: pytest.MonkeyPatch, old: str) -> None:
    warnings: list[str] = []
    monkeypatch.setattr(Display(), "warning", warnings.append)
    monkeypatch.setattr("uuid.uuid4", lambda: "6f0f6c3e-0000-4000-8000-000000000000")
    world.available()
    without = world.judge()
    world.nodes[RENAMED[old]] = VALUES[old]
    expected = world.judge()
    assert expected[0] == warnings == []
    world.nodes[old] = world.nodes.pop(RENAMED[old])
    assert world.judge() == expected != without
    assert set(warnings) == {f"{old} is now called {RENAMED[old]}; rename it."}


@pytest.mark.parametrize("own", [["dmz", "lan"], "dmz", 3, {"dmz": ["web1"]}, {"dmz": {"vlan": 7}}])
def test_a_variable_of_the_user_is_not_taken_for_security_groups(world: Any, own: Any) -> None:
    world.nodes["network_groups"] = own
    assert world.plan()["unused_groups"] == []
    assert guest_networks({"network_groups": own}, {}, None)["groups"] == []
    world.nodes["network_security_groups"] = VALUES["network_groups"]
    assert world.judge()[0] == []


def test_both_names_must_agree(world: Any) -> None:
    world.nodes |= {"ha_token": "3000", "ha_token_ms": 3000}
    assert world.judge()[0] == []
    world.nodes["ha_token"] = 5000
    sentence = "ha_token_ms and its old name ha_token have different values; use only ha_token_ms."
    assert world.errors() == [f"node1, node2, node3: {sentence}"]


def test_a_typo_of_an_old_name_leads_to_the_new_one(world: Any) -> None:
    world.hosts["node1"]["ha_domian"] = "east"
    assert "did you mean ha_failure_domain?" in world.judge()[0][0]


def test_the_status_shows_security_groups_under_their_old_name() -> None:
    assert guest_networks(VALUES, {}, None)["groups"] == [{"name": "web", "allows": ["tcp/80"]}]


def test_no_template_reads_only_one_of_the_names() -> None:
    """It must use the plan, or the lookup cairn.hci.checked, which knows both."""
    direct = re.compile(rf"\b({'|'.join([*RENAMED, *RENAMED.values()])})\b")
    templates = re.compile(r"\{[{%].*?[%}]\}|(?:when|that): [^\n]*", re.DOTALL)
    files = [path for kind in ("playbooks/**/*.yml", "roles/**/*.yml", "roles/**/*.j2") for path in ROOT.glob(kind)]
    assert [path for path in files if direct.search(" ".join(templates.findall(path.read_text())))] == []


def test_the_glossary_lists_the_old_names() -> None:
    table = (ROOT / "docs/handbook/glossary.md").read_text().partition("## Old names")[2]
    assert dict(re.findall(r"\| `(\w+)` \| `(\w+)` \|", table)) == RENAMED
