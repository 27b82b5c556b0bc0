"""The inventory that new users copy, and those of our last release."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.cairn.hci.plugins.plugin_utils.renamed import new_name

from ...last_release import git, last_release

ROOT = Path(__file__).resolve().parents[4]
EXAMPLE = "inventories/example/hosts"


@pytest.fixture(params=["today", "released"])
def example(world: Any, request: pytest.FixtureRequest) -> Any:
    """The example on three bare nodes, with an existing image."""
    text = (ROOT / EXAMPLE).read_text() if request.param == "today" else git("show", f"{last_release()}:{EXAMPLE}")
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


def options(spec: Any, prefix: str) -> Iterator[str]:
    for written, option in (spec.get("options") or {}).items():
        name = new_name(written)
        yield f"{prefix}.{name}"
        yield from (f"{prefix}.{name}={choice}" for choice in option.get("choices", []))
        yield from options(option, f"{prefix}.{name}")


def variables(texts: Iterable[str]) -> set[str]:
    entries = [entry for text in texts for entry in yaml.safe_load(text)["argument_specs"].items()]
    return {one for name, spec in entries for one in options(spec, name)}


def test_every_variable_and_choice_of_the_last_release_is_understood() -> None:
    files = git("grep", "-l", "^argument_specs:", last_release(), "roles").split()
    then = variables(git("show", file) for file in files)
    assert len(then) > 100
    assert then - variables(path.read_text() for path in ROOT.glob("roles/*/meta/argument_specs.yml")) == set()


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
