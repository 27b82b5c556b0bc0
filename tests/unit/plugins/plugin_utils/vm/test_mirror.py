"""VMs that are mirrored to a second cluster: where they run, and what is refused."""

from __future__ import annotations

from typing import Any

import pytest

SITES = {"east": ["10.10.0.1", "10.10.0.2"], "west": ["10.20.0.1"]}


def disk(vm: str, site: str, term: int, *, copy: bool = False) -> dict[str, Any]:
    """One disk, as node_info reports it."""
    images = [f"{vm}.disk0"]
    return {"image": images[0], "vm": vm, "copy": copy, "site": site, "term": term, "images": images}


@pytest.fixture
def east(world: Any) -> Any:
    """The cluster east with a mirrored VM, which is new."""
    world.available()
    world.nodes |= {"mirror_sites": SITES, "mirror_secret": "a-long-random-text"}
    world.hosts["web1"]["vm_mirror"] = True
    seen(world, {}, {})
    return world


def seen(world: Any, here: Any, there: Any) -> None:
    """Set what the nodes have seen of both clusters."""
    for name in world.groups["nodes"]:
        world.facts[name]["mirror"] = {"here": here, "there": {"west": there}}


def planned(world: Any) -> tuple[Any, list[str]]:
    """The VM in the plan, and the disks that site.yml creates or changes."""
    plan = world.plan()
    return plan["vms"]["web1"], [one["name"] for one in plan["disks"] if one["name"].startswith("web1")]


def test_a_cluster_recognizes_itself(east: Any) -> None:
    plan = east.plan()
    assert {name: plan["mirror"][name] for name in ("site", "peer", "monitors")} == {
        "site": "east",
        "peer": "west",
        "monitors": ["10.20.0.1"],
    }
    assert plan["mirror"]["vms"]["web1"]["vm_memory"] == "2GiB"
    assert plan["mirror"]["not_mirrored"] == ["db1"]


@pytest.mark.parametrize(
    ("here", "there", "runs"),
    [
        ({}, {}, True),
        # It runs here, and the other cluster has a copy.
        ([disk("web1", "east", 1)], [disk("web1", "east", 1, copy=True)], True),
        # The other cluster has taken it over while this one was lost.
        ([disk("web1", "east", 1)], [disk("web1", "west", 2)], False),
        # This cluster has taken it over, and the other one is back.
        ([disk("web1", "east", 2)], [disk("web1", "west", 1)], True),
        # Given away.
        ([disk("web1", "east", 1, copy=True)], [disk("web1", "east", 1, copy=True)], False),
        # All servers here were replaced after a fire.
        ([], [disk("web1", "west", 2)], False),
        # A takeover that was interrupted.
        ([disk("web1", "west", 1)], [], False),
    ],
)
def test_a_vm_runs_in_one_cluster_only(east: Any, here: Any, there: Any, runs: bool) -> None:
    seen(east, {"web1": here} if here else {}, {"web1": there} if there else {})
    vm, disks = planned(east)
    assert (vm["power"], vm["away"]) == (("running", None) if runs else ("stopped", "west"))
    assert bool(disks) == runs


def test_a_new_vm_needs_an_answer_of_the_other_cluster(east: Any) -> None:
    seen(east, {}, None)
    assert east.judge()[0] == [
        "web1: west does not answer, so this VM may be running there, and can't be created here; try again when it "
        "answers, or set vm_mirror: false until then."
    ]
    seen(east, {"web1": [disk("web1", "east", 1)]}, None)
    assert planned(east)[0]["power"] == "running"


@pytest.mark.parametrize(
    ("changes", "words"),
    [
        ({"mirror_sites": {"east": ["10.10.0.1"]}}, "needs two clusters"),
        ({"mirror_sites": {"north": ["10.30.0.1"], "west": ["10.20.0.1"]}}, "10.10.0.1, 10.10.0.2, 10.10.0.3"),
        ({"mirror_secret": "short"}, "at least 16 characters"),
        ({"mirror_sites": {}}, "web1: vm_mirror needs a second cluster"),
        ({"ha_enabled": False}, "web1: vm_mirror needs a highly available VM"),
    ],
)
def test_what_is_refused(east: Any, changes: Any, words: str) -> None:
    east.nodes |= changes
    assert words in "\n".join(east.judge()[0])


@pytest.mark.parametrize("vm", ["web1", "undeclared"])
def test_a_cluster_keeps_the_name_that_its_disks_know(east: Any, vm: str) -> None:
    """It would take its own VMs for those of another cluster, and cut their power."""
    seen(east, {vm: [disk(vm, "east", 1)]}, {})
    east.nodes["mirror_sites"] = {"berlin": SITES["east"], "west": SITES["west"]}
    assert "belong to east" in "".join(east.judge()[0])
