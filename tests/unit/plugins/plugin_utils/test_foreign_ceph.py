"""From the files on three nodes, whose daemons are stopped, to the decision whether their Ceph is ours."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph.report import report

from .conftest import World, write_files

FSID = "6f1c1a52-9d0e-4b7a-8c55-0a1b2c3d4e5f"
CONF = "etc/ceph/ceph.conf"
PLAIN = f"[global]\nfsid = {FSID}\nmon host = 10.10.0.11 10.10.0.12 10.10.0.13\n"
STORE = {"var/lib/ceph/mon/ceph-NODE/store.db/CURRENT": ""}
MARK = {"etc/tmpfiles.d/cairn-ceph.conf": ""}
HOSTS = {"etc/hosts": "# BEGIN cairn.hci\n10.10.0.11 node1\n# END cairn.hci\n"}
WRITTEN = {CONF: f"# Written by cairn.hci. All else is in the cluster: see 'ceph config dump'.\n{PLAIN}"}
OURS = STORE | MARK | HOSTS | WRITTEN
ROOK = {"var/lib/rook/mon-a/data/store.db/CURRENT": ""}


def install(world: World, root: Path, *nodes: dict[str, str]) -> None:
    for name, files in zip(world.groups["nodes"], nodes, strict=True):
        write_files(root / name, {path.replace("NODE", name): text for path, text in files.items()})
        world.facts[name]["ceph"] = report(root / name)


@pytest.mark.parametrize(
    ("files", "words"),
    [
        pytest.param(STORE | {CONF: f"# managed by Ansible\n{PLAIN}"}, f"the Ceph cluster {FSID}", id="ceph-ansible"),
        pytest.param(STORE, "a monitor of a Ceph cluster", id="without ceph.conf"),
        pytest.param(STORE | MARK | {CONF: PLAIN}, FSID, id="by hand, after destroy.yml"),
        pytest.param(STORE | HOSTS | {CONF: PLAIN}, FSID, id="by hand, after the role base"),
        pytest.param({f"var/lib/ceph/{FSID}/mon.NODE/unit.run": ""}, "cephadm (/var/lib/ceph/", id="cephadm"),
        pytest.param({"etc/pve/ceph.conf": PLAIN}, "Proxmox VE", id="Proxmox"),
        pytest.param(ROOK | MARK, "Rook (/var/lib/rook/mon-a)", id="Rook"),
        pytest.param({"var/lib/ceph/mon/east-NODE/store.db/CURRENT": ""}, "another cluster name", id="named"),
        pytest.param(STORE | {"etc/systemd/system/ceph-mon@.service": "podman run"}, "containers", id="containers"),
        pytest.param({CONF: "[global]\nmon_host = 192.0.2.9\n"}, "the monitors 192.0.2.9", id="a client"),
    ],
)
def test_another_ceph_is_refused(world: World, tmp_path: Path, files: dict[str, str], words: str) -> None:
    install(world, tmp_path, files, files, {})
    said = "\n".join(world.errors())
    assert words in said
    assert "doesn't take over a Ceph that it didn't create" in said
    assert "node3" not in said


def test_a_running_one_is_refused_for_the_same_reason(world: World, tmp_path: Path) -> None:
    install(world, tmp_path, *[STORE | {CONF: PLAIN}] * 3)
    for facts in world.facts.values():
        facts["ceph"] |= {"mon_running": True, "mon_names": [*world.facts], "mon_quorum": [*world.facts]}
    (said,) = world.errors()
    assert "run playbooks/adopt.yml" in said


def test_proxmox_while_its_cluster_service_is_stopped(world: World, tmp_path: Path) -> None:
    (tmp_path / "node2/etc/ceph").mkdir(parents=True)
    (tmp_path / "node2" / CONF).symlink_to("../pve/ceph.conf")
    install(world, tmp_path, {}, {}, {})
    assert world.errors()[0].startswith("node2: it has files of a Ceph with Proxmox VE")


def test_a_server_of_another_ceph_does_not_join_ours(world: World, tmp_path: Path) -> None:
    install(world, tmp_path, OURS, OURS, STORE)
    assert world.errors()[0].startswith("node3: it has a monitor of a Ceph cluster")


@pytest.mark.parametrize(
    "nodes",
    [
        pytest.param([OURS] * 3, id="as written"),
        pytest.param([WRITTEN, {}, {}], id="interrupted after the first file"),
        pytest.param([{}, OURS, OURS], id="reinstalled"),
        pytest.param([OURS | {CONF: PLAIN}] * 3, id="every ceph.conf replaced"),
        pytest.param([STORE | {CONF: PLAIN}, OURS, OURS], id="one node without any mark"),
        pytest.param([STORE | MARK, STORE | MARK | HOSTS, OURS], id="ceph.conf deleted"),
        pytest.param([OURS | ROOK] * 3, id="leftovers beside our cluster"),
    ],
)
def test_our_own_is_kept(world: World, tmp_path: Path, nodes: list[dict[str, str]]) -> None:
    install(world, tmp_path, *nodes)
    assert world.plan()["fsid"] == FSID


def test_without_any_ceph_conf_the_osds_know_the_cluster(world: World, tmp_path: Path) -> None:
    install(world, tmp_path, *[STORE | MARK | HOSTS] * 3)
    assert "restore that file on one node" in world.errors()[0]
    world.facts["node1"]["ceph"]["osds"] = [{"ceph_fsid": FSID, "id": 0, "device": "/dev/sdb"}]
    assert world.plan()["fsid"] == FSID
