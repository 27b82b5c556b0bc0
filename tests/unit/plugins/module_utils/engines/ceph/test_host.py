"""Removing a server from the maps of a cluster: what goes, and what is refused."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph.host import CephHost
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph.mon import check_quorum

from .monitors import Monitors, run

GONE = {"name": "node4", "state": "absent"}
NAMES = ("node1", "node2", "node3", "node4")


class Cluster(Monitors):
    """Four servers with a monitor and an OSD each."""

    def __init__(self) -> None:
        super().__init__()
        self.monitors, self.quorum, self.keys = list(NAMES), list(NAMES), [f"mgr.{name}" for name in NAMES]
        self.osds = {name: [number] for number, name in enumerate(NAMES)}
        self.flags = {"node4": ["noout"]}

    def quorum_status(self, _command: dict[str, Any]) -> Any:
        return {"quorum_names": self.quorum, "monmap": {"mons": [{"name": name} for name in self.monitors]}}

    def auth_export(self, _command: dict[str, Any]) -> Any:
        return [{"entity": name} for name in self.keys]

    def osd_dump(self, _command: dict[str, Any]) -> Any:
        return {"crush_node_flags": self.flags}

    def osd_tree(self, _command: dict[str, Any]) -> Any:
        hosts = [{"type": "host", "name": name, "children": osds} for name, osds in self.osds.items()]
        return {"nodes": [{"type": "root", "name": "default", "children": [-2]}, *hosts]}

    def mon_remove(self, command: dict[str, Any]) -> None:
        self.monitors.remove(command["name"])

    def auth_del(self, command: dict[str, Any]) -> None:
        self.keys.remove(command["entity"])

    def mgr_fail(self, _command: dict[str, Any]) -> None:
        """Another manager takes over."""

    def osd_unset_group(self, command: dict[str, Any]) -> None:
        for name in command["who"]:
            del self.flags[name]

    def osd_crush_rm(self, command: dict[str, Any]) -> None:
        del self.osds[command["name"]]


def test_a_server_is_predicted_removed_and_then_gone() -> None:
    cluster = Cluster()
    cluster.osds["node4"] = []
    assert run(CephHost, cluster, GONE, check=True)["changed"]
    assert cluster.monitors == list(NAMES)
    assert run(CephHost, cluster, GONE)["changed"]
    assert not run(CephHost, cluster, GONE)["changed"]
    assert "node4" not in str([cluster.monitors, cluster.keys, cluster.flags, cluster.osds])


def test_an_interrupted_removal_is_finished() -> None:
    cluster = Cluster()
    cluster.monitors, cluster.osds, cluster.flags = ["node1", "node2", "node3"], {}, {}
    assert run(CephHost, cluster, GONE)["changed"]
    assert "mon remove" not in cluster.sent
    assert "mgr.node4" not in cluster.keys


def test_a_server_with_osds_stays() -> None:
    with pytest.raises(ResourceError, match=r"node4 still has osd\.3; remove them first"):
        run(CephHost, Cluster(), GONE)


LEAVING = [
    pytest.param({"node4"}, 4, NAMES, None, id="all run"),
    pytest.param({"node3"}, 3, ("node2", "node3"), "node3 can't be removed while node1 is down", id="one is down"),
    pytest.param({"node1"}, 3, ("node2", "node3"), None, id="the one that is down"),
    pytest.param({"node1"}, 1, ("node1",), "is the last monitor", id="the last"),
    pytest.param({"node4"}, 3, ("node1",), None, id="no monitor"),
]


@pytest.mark.parametrize(("leaving", "count", "quorum", "message"), LEAVING)
def test_whether_the_other_monitors_have_a_quorum(
    leaving: set[str], count: int, quorum: tuple[str, ...], message: str | None
) -> None:
    if message is None:
        check_quorum(leaving, NAMES[:count], quorum)
    else:
        with pytest.raises(ResourceError, match=message):
            check_quorum(leaving, NAMES[:count], quorum)
