"""Live migrations: what is refused before anything moves, and what is changed."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest

from .conftest import amend

Run = Callable[..., dict[str, Any]]


def test_a_request_lasts_until_it_is_removed(three: Any, run_module: Run) -> None:
    assert run_module("migration", name="web1", to="node3")["changed"]
    assert three.requests == {"web1": "node3"}
    assert not run_module("migration", name="web1", to="node3")["changed"]
    assert run_module("migration", name="web1", state="absent")["changed"]
    three.run()
    assert (three.requests, three.at["web1"]) == ({}, "node1")


def test_vms_of_full_nodes_swap_them_live(build: Any, run_module: Run) -> None:
    cluster = build({"a": {}, "b": {}}, {"a": "node1", "b": "node2"}, room=1)
    assert "it needs" in run_module("migration", name="a", to="node2")["msg"]
    run_module("migration", migrations=[{"name": "a", "to": "node2"}, {"name": "b", "to": "node1"}])
    cluster.run()
    assert (cluster.at, cluster.starts, cluster.pacemaker.patches) == ({"a": "node2", "b": "node1"}, [], 0)


def test_the_cluster_chooses_where_no_node_is_named(three: Any, run_module: Run) -> None:
    result = run_module("migration", migrations=[{"name": "web2"}, {"name": "db1"}])
    assert (
        {one["name"]: one["to"] for one in result["migrations"]} == three.requests == {"db1": "node3", "web2": "node1"}
    )


def test_a_vm_that_is_there_stays(three: Any, run_module: Run) -> None:
    assert not run_module("migration", name="web1", to="node1")["changed"]


def test_an_interrupted_migration_goes_on(three: Any, run_module: Run) -> None:
    run_module("migration", name="web1", to="node3")
    assert not run_module("migration", name="web1")["changed"]


def test_check_mode(three: Any, run_module: Run) -> None:
    result = run_module("migration", name="web1", to="node3", check_mode=True)
    assert (result["changed"], three.requests) == (True, {})


@pytest.mark.parametrize(
    ("name", "to", "sentence"),
    [
        (
            "web9",
            "node1",
            "web9 can't be moved: it is not highly available (unknown VM, or vm_node or vm_ha: false keeps it on "
            "its node).",
        ),
        ("web1", "node9", "web1 can't move to node9: this cluster has only node1, node2, node3."),
        ("web1", "node3", "web1 can't move to node3: that node is offline."),
        ("off1", "node2", "off1 can't be moved: it is not running."),
        (
            "web2",
            "node1",
            "web2 can't move to node1: only node2 may run it (because of vm_nodes, its networks or its pools).",
        ),
        (
            "web2",
            None,
            "web2 can't leave node2: only node2 may run it (because of vm_nodes, its networks or its pools).",
        ),
    ],
)
def test_refused(three: Any, run_module: Run, name: str, to: str | None, sentence: str) -> None:
    three.add("off1", wanted=False)
    amend(three, "web2", nodes=("node2",))
    three.lose("node3")
    assert run_module("migration", name=name, to=to)["msg"] == sentence
    assert three.requests == {}


@pytest.mark.parametrize(("to", "what"), [("node3", "move to node3"), (None, "leave node1")])
def test_a_vm_does_not_move_where_it_would_restart(three: Any, run_module: Run, to: str | None, what: str) -> None:
    three.lose("node2")
    amend(three, "web1", closed=("node3",))
    message = run_module("migration", name="web1", to=to)["msg"]
    assert message.startswith(f"web1 can't {what}: when site.yml last ran, it used CPU features that node3 can't")
    assert three.requests == {}


def test_the_cpu_of_a_vm_that_started_after_site_yml(three: Any, run_module: Run) -> None:
    three.older = {"node3"}
    message = run_module("migration", name="web1", to="node3")["msg"]
    assert (message, three.requests) == ("web1 can't go from node1 to node3.", {})


def test_a_drained_node_takes_none(three: Any, run_module: Run) -> None:
    run_module("cluster_node", name="node2", availability="drained")
    assert run_module("migration", name="web1", to="node2")["msg"] == "web1 can't move to node2: that node is drained."


def test_a_node_whose_libvirt_does_not_answer(three: Any, run_module: Run) -> None:
    three.silent = "libvirt does not answer"
    message = run_module("migration", name="web1", to="node3")["msg"]
    assert (message, three.requests) == ("web1 can't move to node3: libvirt does not answer.", {})
