"""Problems of the Pacemaker cluster, and the facts about it."""

from __future__ import annotations

import os
from copy import deepcopy
from pathlib import Path
from typing import Any
from xml.etree.ElementTree import fromstring

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.pacemaker import ha_problems
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.report import corosync, peers, report
from ansible_collections.cairn.hci.plugins.module_utils.engines.node.system import neighbours, watchdogs
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.ceph.lock import stale_locks

from ..conftest import write_files

PLAN = {
    "members": [{"name": "node1"}, {"name": "node2"}],
    "devices": [{"id": "fence-storage", "agent": "fence_cairn_storage"}, {"id": "watchdog", "agent": "fence_watchdog"}],
}
VMS = {
    "web1": {"ha": True, "state": "present", "power": "running", "nodes": ["node1"]},
    "off": {"ha": True, "state": "present", "power": "stopped", "nodes": ["node1"]},
    "pinned": {"ha": False, "state": "present", "power": "running", "nodes": ["node1"]},
}
WELL: dict[str, Any] = {
    "quorum": True,
    "nodes": {name: {"online": True, "unclean": False} for name in ("node1", "node2")},
    "resources": {
        "fence-storage": {"role": "Started", "nodes": ["node1"]},
        "vm-web1": {"role": "Started", "nodes": ["node1"]},
        "vm-off": {"role": "Stopped", "nodes": []},
    },
    "failures": {},
    "stale_locks": [],
}


def problems(**changes: Any) -> list[str]:
    found = deepcopy(WELL)
    for path, value in changes.items():
        place, _dot, key = path.partition("__")
        if key:
            found[place][key.replace("_", "-")] = value
        else:
            found[place] = value
    return [one.text for one in ha_problems(PLAN, found, VMS)]


def test_all_is_well() -> None:
    assert problems() == []


@pytest.mark.parametrize(
    ("changes", "words"),
    [
        ({"quorum": False}, "no quorum"),
        ({"nodes__node2": {"online": False, "unclean": True}}, "node2 is lost and could not be fenced"),
        ({"nodes__node2": {"online": False, "unclean": False}}, "node2 is not in the cluster"),
        ({"resources__fence_storage": {"role": "Stopped", "nodes": []}}, "fence device fence-storage does not work"),
        ({"resources__vm_web1": {"role": "Stopped", "nodes": []}}, "web1 is off, but should run: it was switched"),
        (
            {"resources__vm_web1": {"role": "Stopped", "nodes": []}, "off": {"web1": "the cluster is stopped"}},
            "web1 is off, but should run: the cluster is stopped.",
        ),
        ({"nodes__node2": WELL["nodes"]["node2"] | {"standby": False, "failed": True}}, "node2 neither starts nor"),
        ({"resources__vm_web1": {"role": "Started", "nodes": ["node2"]}}, "web1 is on node2, where it may not run"),
        ({"stale_locks": [{"image": "web1.disk0", "vm": "web1", "owner": "10.0.0.2"}]}, "web1.disk0 is locked by"),
    ],
)
def test_one_sentence_each(changes: dict[str, Any], words: str) -> None:
    (sentence,) = problems(**changes)
    assert words in sentence


@pytest.mark.parametrize(
    ("changes", "failed"),
    [
        ({}, False),
        ({"failed": True}, True),
        ({"role": "Stopped", "nodes": []}, True),
        ({"blocked": True}, True),
        ({"role": "Stopped", "nodes": [], "target_role": "Stopped"}, False),
    ],
    ids=["works again", "fails now", "never came back", "given up", "is meant to be off"],
)
@pytest.mark.parametrize(
    ("name", "words"), [("vm-web1", "web1 has failed"), ("fence-storage", "fence-storage failed:")]
)
def test_only_what_does_not_work_now_has_failed(name: str, words: str, changes: dict[str, Any], failed: bool) -> None:
    resources = deepcopy(WELL["resources"]) | {name: WELL["resources"][name] | changes}
    found = problems(resources=resources, failures={name: "on node1: timed out", "vm-gone": "on node1: 1"})
    assert any(sentence.startswith(f"{words} on node1: timed out;") for sentence in found) is failed
    assert not any("gone" in sentence for sentence in found)


def test_a_node_that_lets_go_of_its_vms_has_not_failed():
    leaving = {"online": True, "unclean": False, "standby": True, "failed": True}
    blocked = {"role": "Started", "nodes": ["node2"], "failed": True, "blocked": True}
    found = problems(nodes__node2=leaving, resources__vms_node2=blocked, failures={"vms-node2": "stop on node2"})
    assert found == problems(nodes__node2=leaving | {"failed": False})


def test_no_vm_is_missed_while_the_store_is_silent():
    resources = {"fence-storage": WELL["resources"]["fence-storage"]}
    assert len(problems(resources=resources)) == 2
    assert problems(resources=resources, vms_known=False) == []


@pytest.mark.parametrize(("node", "counts"), [("node2", True), ("omitted", False)])
def test_the_bmc_of_a_node_that_is_left_out_may_be_lost_with_it(node: str, counts: bool) -> None:
    resources = WELL["resources"] | {f"fence-bmc-{node}": {"role": "Stopped", "nodes": []}}
    nodes = WELL["nodes"] | {"omitted": {"online": False, "unclean": False}}
    assert bool(problems(nodes=nodes, resources=resources, failures={f"fence-bmc-{node}": "start"})) is counts


def test_stale_locks() -> None:
    held = {"web1.disk0": "10.0.0.1", "web2.disk0": "10.0.0.1", "off.disk0": "10.0.0.3"}
    disks = {image: image.partition(".")[0] for image in held}
    found = stale_locks(held, disks, {"web1": "10.0.0.1", "web2": "10.0.0.2", "off": None})
    assert [lock["vm"] for lock in found] == ["off", "web2"]


OURS = """
totem {
    cluster_name: cairn
}
nodelist {
    node {
        name: node1
        nodeid: 1
        ring0_addr: 10.0.0.1
    }
    node {
        name: node7
        nodeid: 4
    }
}
"""


@pytest.mark.parametrize(
    ("text", "nodes"),
    [(OURS, {"node1": 1, "node7": 4}), (OURS.replace("cairn", "debian"), {}), ("", {})],
)
def test_the_ids_of_nodes_in_corosync_conf(text: str, nodes: dict[str, int]) -> None:
    assert corosync(text) == nodes


def test_what_a_node_knows_about_the_others(tmp_path: Path) -> None:
    texts = {
        "etc/corosync/corosync.conf": OURS,
        "etc/hosts": "127.0.0.1 localhost\n# BEGIN cairn.hci\n10.0.0.1 node1\n10.0.0.7 node7\n# END cairn.hci\n",
        "usr/local/lib/cairn/ha.json": '{"nodes": {"node1": {"storage": "10.0.0.1"}}}',
    }
    write_files(tmp_path, texts)
    told = report(tmp_path)
    assert (told["links"], told["settings"]) == (
        {"node1": ["10.0.0.1"], "node7": []},
        {"node1": {"storage": "10.0.0.1"}},
    )
    assert neighbours(tmp_path) == {"node1": "10.0.0.1", "node7": "10.0.0.7"}


@pytest.mark.parametrize("device", ["/dev/watchdog1", "/dev/watchdog"])
def test_the_time_of_a_watchdog_that_is_fed(tmp_path: Path, device: str) -> None:
    fed = "watchdog1" if device == "/dev/watchdog1" else "watchdog0"
    texts = {"etc/default/sbd": "SBD_WATCHDOG_TIMEOUT=5\n", "run/sbd.pid": "        12\n"}
    texts |= {
        f"sys/class/watchdog/{name}/timeout": "7\n" if name == fed else "60\n" for name in ("watchdog0", "watchdog1")
    }
    write_files(tmp_path, texts)
    assert report(tmp_path)["watchdog_timeout"] is None
    # The daemon overwrites its environment with its process title.
    opened = tmp_path / "proc/12/fd"
    opened.mkdir(parents=True)
    (opened / "0").symlink_to("/dev/null")
    assert report(tmp_path)["watchdog_timeout"] is None
    (opened / "3").symlink_to(device)
    assert report(tmp_path)["watchdog_timeout"] == 7
    # A kernel without CONFIG_WATCHDOG_SYSFS. The file counts, unless it has changed since the daemon started.
    (tmp_path / f"sys/class/watchdog/{fed}/timeout").unlink()
    for written, seconds in ((0, 5), (2**31, 300)):
        os.utime(tmp_path / "etc/default/sbd", (written, written))
        assert report(tmp_path)["watchdog_timeout"] == seconds


def test_softdog_is_not_a_watchdog(tmp_path: Path) -> None:
    for name, identity in (("watchdog0", "Software Watchdog"), ("watchdog1", "iTCO_wdt")):
        write_files(tmp_path, {f"dev/{name}": "", f"sys/class/watchdog/{name}/identity": f"{identity}\n"})
    told = report(tmp_path)
    assert (told["softdog"], told["watchdogs"]) == (f"{tmp_path}/dev/watchdog0", [f"{tmp_path}/dev/watchdog1"])
    assert watchdogs(tmp_path) == [{"path": f"{tmp_path}/dev/watchdog1", "identity": "iTCO_wdt"}]


@pytest.mark.parametrize(
    ("constraint", "instead"),
    [
        ('<rsc_location id="mine" rsc="vm-web1" node="node1" score="5"/>', "vm_nodes or vm_prefer"),
        ('<rsc_location id="mine" rsc-pattern="^vm-w" node="node1" score="5"/>', "vm_nodes or vm_prefer"),
        ('<rsc_colocation id="mine" rsc="address" with-rsc="vm-web1" score="5"/>', "vm_apart or vm_together"),
        ('<rsc_order id="mine" first="vm-web1" then="address"/>', "vm_start_after"),
        ('<rsc_location id="mine" rsc="address" node="node1" score="5"/>', ""),
        ('<rsc_location id="cairn-nodes-web1" rsc="vm-web1" node="node1" score="5"/>', ""),
    ],
)
def test_a_constraint_on_a_vm_of_a_release_1_is_named_with_what_replaces_it(tmp_path, constraint, instead):
    resources = '<resources><primitive id="vm-web1" template="cairn-vm"/><primitive id="address"/></resources>'
    cib = f"<cib><configuration>{resources}<constraints>{constraint}</constraints></configuration></cib>"
    write_files(tmp_path, {"var/lib/pacemaker/cib/cib.xml": cib})
    assert [f"say it with {instead}," in one for one in report(tmp_path)["foreign_constraints"]] == [True] * bool(
        instead
    )


def test_whether_the_daemon_of_a_remote_node_runs(tmp_path: Path) -> None:
    assert report(tmp_path)["remote"] is False
    write_files(tmp_path, {"proc/12/comm": "pacemaker-remot\n"})
    assert report(tmp_path)["remote"] is False, "apt has started it, and the node is in no cluster"
    write_files(tmp_path, {"usr/local/lib/cairn/ha.json": '{"pool": "vms"}'})
    assert report(tmp_path)["remote"] is True


@pytest.mark.parametrize(
    "services", [[], ["corosync.service", "pacemaker.service"], ["pacemaker_remote.service"]], ids=str
)
def test_the_services_of_a_kind_of_node(tmp_path: Path, services: list[str]) -> None:
    write_files(tmp_path, {f"usr/lib/systemd/system/{name}": "" for name in (*services, "pacemaker.service.wants")})
    assert report(tmp_path)["services"] == services


def test_a_node_reports_which_others_are_drained():
    nodes = '<node name="a" online="true" standby="true"/><node name="b" online="true" standby="false"/>'
    found = peers(fromstring(f"<pacemaker-result><nodes>{nodes}</nodes></pacemaker-result>"))
    assert [name for name, one in found.items() if one.get("drained")] == ["a"]
