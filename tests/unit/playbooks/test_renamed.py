"""Old names in playbooks and roles."""

from __future__ import annotations

from pathlib import Path

import pytest

from .conftest import Play
from .test_campaign import campaign

HOSTS = {"nodes": {"hosts": {"node1": None}}}


@pytest.mark.parametrize(
    ("given", "left"),
    [("leave_vms=", False), ("leave_vms=true", True), ("leave_domains=true", True), ('{"leave_vms": false}', False)],
)
def test_a_playbook_takes_either_name(play: Play, tmp_path: Path, given: str, left: bool) -> None:
    done = play(campaign(tmp_path), HOSTS, {}, "-e", given)
    assert [call[2]["leave_domains"] for call in done.calls if "leave_domains" in call[2]] == [left]
    assert ("leave_domains is now called leave_vms" in done.text) == ("leave_domains" in given)


def test_names_that_disagree_change_nothing(play: Play, tmp_path: Path) -> None:
    done = play(campaign(tmp_path), HOSTS, {}, "-e", "leave_domains=true leave_vms=false")
    assert done.status != 0
    assert "leave_vms and its old name leave_domains have different values" in " ".join(done.text.split())
    assert "cluster_node" not in [call[0] for call in done.calls]


@pytest.mark.parametrize("name", ["network_groups", "network_security_groups", "something_else"])
def test_a_role_takes_either_name(play: Play, name: str) -> None:
    hosts = {"nodes": {"hosts": {"node1": {name: "{{ mine }}", "mine": {"web": {"allow": []}}, "ha_enabled": False}}}}
    done = play("playbooks/steps/preflight.yml", hosts, {})
    assert ("nftables" in done.calls[0][2]["packages"]) == name.startswith("network_")
