"""What administrators leave behind in Pacemaker is reported, with a command that undoes it. All with the real tools."""

from __future__ import annotations

import re
import subprocess

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.pacemaker import ha_problems
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import cli
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.capacity import Capacity
from ansible_collections.cairn.hci.plugins.module_utils.cluster.state import pacemaker
from ansible_collections.cairn.hci.plugins.plugin_utils.reports.status import status

from .conftest import Build, Show
from .simulator import Cluster


@pytest.fixture
def cluster(build: Build, show: Show) -> Cluster:
    made = build({"web1": {}})
    made.place({"web1": "node1"})
    made.then()
    show(made)
    return made


def enter(command: str) -> None:
    subprocess.run(command.split(), check=True, capture_output=True)


@pytest.mark.parametrize(
    ("command", "words", "fails"),
    [
        ("crm_attribute -n maintenance-mode -v true", "Pacemaker is in maintenance mode", True),
        ("crm_attribute -N node2 -n maintenance -v on", "node2 is in maintenance mode", True),
        ("crm_resource -r vm-web1 --move -N node2", "web1: it was moved or banned by hand", False),
        ("crm_resource -r vm-web1 --ban -N node2", "web1: it was moved or banned by hand", False),
    ],
)
def test_it_is_reported_with_its_remedy(cluster: Cluster, command: str, words: str, fails: bool) -> None:
    before = status({}, None, {}, pacemaker.state())
    enter(command)
    found = pacemaker.state() | {"stale_locks": []}
    [sentence] = set(status({}, None, {}, found)) - set(before)
    assert sentence.startswith(words)
    assert [one.text for one in ha_problems(cluster.plan["ha"], found, {})] == ([sentence] if fails else [])
    enter(re.findall("'(crm_.*?)'", sentence)[0])
    assert status({}, None, {}, pacemaker.state()) == before


@pytest.mark.usefixtures("cluster")
def test_a_ban_is_why_a_vm_cannot_move() -> None:
    enter("crm_resource -r vm-web1 --ban -N node2")
    assert "crm_resource -r vm-web1 --clear" in Capacity(cli.query()).why_not("web1", ["node2"])
