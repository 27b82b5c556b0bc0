"""The inventory that new users copy, and those of our releases."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import pytest
import yaml

from ...last_release import RELEASES, git

ROOT = Path(__file__).resolve().parents[4]
EXAMPLE = "inventories/example/hosts"


@pytest.fixture(params=[None, *RELEASES], ids=lambda release: str(release or "today"))
def example(world: Any, request: pytest.FixtureRequest) -> Any:
    """The example on three bare nodes, with an existing image."""
    text = git("show", f"{request.param.commit}:{EXAMPLE}") if request.param else (ROOT / EXAMPLE).read_text()
    return declare(world, yaml.safe_load(text))


def declare(world: Any, tree: Any) -> Any:
    found = {name: world.vms[name] for name in ("vm_images", "vm_ssh_keys")}
    world.groups = {group: list(tree[group]["hosts"]) for group in ("nodes", "vms")}
    world.hosts = tree["nodes"]["hosts"] | tree["vms"]["hosts"]
    world.nodes, world.vms = tree["nodes"]["vars"], tree["vms"]["vars"] | found
    return world


def test_the_example_is_a_cluster_as_it_is(example: Any) -> None:
    assert [node["storage_ip"] for node in example.plan()["nodes"].values()] == ["10.10.0.1", "10.10.0.2", "10.10.0.3"]


def test_the_example_needs_no_bmc(example: Any) -> None:
    for name in example.groups["nodes"]:
        del example.hosts[name]["ha_bmc"]
    assert example.plan()["ha"]["levels"]["node1"] == [["fence-storage"]]


def test_the_lab_accepts_the_edits_of_the_first_evening(world: Any) -> None:
    files = ("inventories/lab/hosts", "docs/handbook/first-evening.md")
    hosts, page = ((ROOT / file).read_text().replace("10.77.0.", "192.0.2.") for file in files)
    tree = yaml.safe_load(hosts)
    for group, part, lines in re.findall(r"^    (nodes|vms):\n +(hosts|vars):\n((?: .+\n)+)", page, re.MULTILINE):
        tree[group][part] |= yaml.safe_load(lines)
    world.add_node("node4")
    sentences, plan = declare(world, tree).judge()
    assert sentences == []
    assert "node4" in plan["nodes"]
    assert "web3" in plan["backup"]["vms"]
