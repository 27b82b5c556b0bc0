"""What is shown while VMs move, and which VMs are missing at the end."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import underway
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.progress import Watch, moved_lines, places

BEFORE = {"web1": "node1", "web2": "node2", "db1": "stopped"}


def resource(node: str | None, **changes: Any) -> dict[str, Any]:
    """A VM as ha_info lists it."""
    return {"role": "Started" if node else "Stopped", "nodes": [node] if node else [], "pending": None, **changes}


@pytest.mark.parametrize(
    ("vms", "shown"),
    [
        ({"web1": resource("node1")}, []),
        ({"web1": resource("node2")}, ["web1: node1 -> node2 (after 4 s)"]),
        ({"web1": resource("node2", pending="Migrating")}, []),
        ({"web1": resource("node1", nodes=["node1", "node2"])}, []),
        ({"web1": resource("node2", role="Starting")}, []),
        ({"web1": resource(None)}, ["web1: node1 -> stopped (after 4 s)"]),
        ({"web1": resource(None, pending="Starting")}, []),
        ({"db1": resource("node3")}, ["db1: stopped -> node3 (after 4 s)"]),
        ({"new": resource("node3")}, ["new: stopped -> node3 (after 4 s)"]),
    ],
)
def test_a_line_for_each_vm_that_has_come_to_another_place(vms: dict[str, Any], shown: list[str]) -> None:
    assert moved_lines(BEFORE, places(vms, BEFORE), 4.2) == dict(zip(shown, vms, strict=False))


def test_a_failed_migration_is_told_from_a_crash_and_from_earlier_failures(three: Any) -> None:
    since, three.immovable = three.now(), {"web1"}
    three.ask(web1="node3")
    three.nodes["node2"].remove("db1", "crashes")
    three.run()
    watch = Watch(0)
    watch.see(underway.look(since), 0)
    stays = "web1 did not migrate to node3: the copy has failed. It stays on node1."
    assert watch.problems() == [stays]
    assert watch.problems(live=True) == [stays, "db1 has failed on node2: its process has ended."]
    assert underway.look(three.now())["failures"] == {}


def test_who_is_missed_at_the_end(three: Any) -> None:
    three.broken = {"new"}
    three.add("new", nodes=("node3",))
    three.add("off", wanted=False)
    three.run()
    assert underway.look(0)["missing"] == {"new": "new is not running: it has failed on node3: QEMU: it cannot start."}
