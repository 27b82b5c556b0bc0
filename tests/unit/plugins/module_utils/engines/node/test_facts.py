"""Facts from the output of ip and lsblk, and from the files of dpkg and apt."""

from __future__ import annotations

import json
import os
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.disk import lsblk
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt import report as libvirt_report
from ansible_collections.cairn.hci.plugins.module_utils.engines.node import managed
from ansible_collections.cairn.hci.plugins.module_utils.engines.node import network as node_network
from ansible_collections.cairn.hci.plugins.module_utils.engines.node import sources as node_sources
from ansible_collections.cairn.hci.plugins.module_utils.engines.node import system as node_system

from ...files import write

LINKS: list[dict[str, Any]] = [
    {
        "ifname": "eno1",
        "link_type": "ether",
        "address": "52:54:00:00:00:01",
        "mtu": 1500,
        "max_mtu": 9216,
        "flags": ["UP", "LOWER_UP"],
        "master": "lan",
        "addr_info": [
            {"local": "192.0.2.11", "prefixlen": 24, "scope": "global"},
            {"local": "fe80::1", "prefixlen": 64, "scope": "link"},
        ],
    },
    {
        "ifname": "lan",
        "link_type": "ether",
        "mtu": 1500,
        "flags": ["UP"],
        "linkinfo": {"info_kind": "bridge", "info_data": {"vlan_filtering": 1, "vlan_protocol": "802.1Q"}},
    },
    {"ifname": "lo", "link_type": "loopback", "mtu": 65536, "flags": []},
]


def test_links() -> None:
    routes = json.dumps(
        [{"dst": "default", "gateway": "192.0.2.1", "dev": "lan"}, {"type": "blackhole", "dst": "10.0.0.0/8"}]
    )
    found = node_network.parse(json.dumps(LINKS), routes, "")
    assert [link["name"] for link in found["interfaces"]] == ["eno1", "lan"]
    assert found["interfaces"][0]["addresses"] == ["192.0.2.11/24"]
    assert (found["bridges"], found["vlan_filtering"]) == (["lan"], True)
    assert found["interfaces"][1]["vlan_aware"]
    assert found["routes"] == [{"to": "default", "via": "192.0.2.1", "interface": "lan", "metric": 0}]


def test_a_kernel_without_vlan_filtering_shows_no_protocol() -> None:
    bridge = {**LINKS[1], "linkinfo": {"info_kind": "bridge", "info_data": {"vlan_filtering": 0}}}
    assert node_network.bridges_filter_vlans([bridge]) is False
    assert node_network.bridges_filter_vlans([LINKS[0]]) is None


def test_disks() -> None:
    part = {"name": "sda1", "path": "/dev/sda1", "type": "part", "mountpoints": ["/", None]}
    disk = {
        "name": "sda",
        "path": "/dev/sda",
        "type": "disk",
        "size": 10,
        "rota": True,
        "ro": False,
        "children": [part],
    }
    hidden = disk | {"name": "sdb", "path": "/dev/sdb"}
    text = json.dumps({"blockdevices": [disk, hidden]})
    (found,) = lsblk.parse(text, {"/dev/sda": ["/dev/disk/by-id/x"]}, {"/dev/sda", "/dev/sda1"})
    assert (found["type"], found["links"]) == ("hdd", ["/dev/disk/by-id/x"])
    assert (found["partitions"], found["mounts"]) == (["/dev/sda1"], ["/"])


@pytest.mark.parametrize(
    ("flags", "device", "kind"), [("fpu vmx", True, "kvm"), ("fpu svm", False, "qemu"), ("fpu", True, "qemu")]
)
def test_how_guests_run(tmp_path: Path, flags: str, device: bool, kind: str) -> None:
    write(tmp_path / "proc/cpuinfo", f"flags : {flags}\n")
    if device:
        write(tmp_path / "dev/kvm")
    assert node_system.processor(tmp_path)["domain_type"] == kind


def test_installed_packages(tmp_path: Path) -> None:
    write(
        tmp_path / "var/lib/dpkg/status",
        "Package: chrony\nStatus: install ok installed\nVersion: 1\n\n"
        "Package: gone\nStatus: deinstall ok config-files\n\n"
        "Package: held\nStatus: hold ok installed\n",
    )
    assert node_system.installed_packages(tmp_path) == {"chrony", "held"}


@pytest.mark.parametrize(
    ("status", "journal", "expected"),
    [
        ("install ok installed", [], False),
        ("install ok installed", ["tmp.i"], False),
        ("install ok installed", ["0003"], True),
        ("install ok half-configured", [], True),
        ("install reinstreq half-installed", [], True),
        ("deinstall ok config-files", [], False),
    ],
)
def test_an_interrupted_installation(tmp_path: Path, status: str, journal: list[str], expected: bool) -> None:
    (tmp_path / "var/lib/dpkg/updates").mkdir(parents=True)
    (tmp_path / "var/lib/dpkg/status").write_text(f"Package: chrony\nStatus: {status}\nVersion: 1\n\n")
    for name in journal:
        (tmp_path / "var/lib/dpkg/updates" / name).touch()
    assert node_system.packages_interrupted(tmp_path) is expected


def test_a_bare_system_has_no_facts_and_no_error(tmp_path: Path) -> None:
    found = node_system.system(tmp_path)
    assert (found["distribution"], found["container"]) == ("unknown", False)
    assert node_system.memory(tmp_path) == 0
    assert node_system.name_servers(tmp_path) == []
    assert node_system.kernel_filters_vlans(tmp_path) is None


def test_the_kernel_s_configuration(tmp_path: Path) -> None:
    config = tmp_path / f"boot/config-{os.uname().release}"
    write(config, "#\nCONFIG_BRIDGE_VLAN_FILTERING=y\n")
    assert node_system.kernel_filters_vlans(tmp_path) is True
    write(config, "#\n# CONFIG_BRIDGE_VLAN_FILTERING is not set\n")
    assert node_system.kernel_filters_vlans(tmp_path) is False


def test_an_unreachable_url() -> None:
    assert node_sources.unreachable_urls(["http://127.0.0.1:9/image"]) == {
        "http://127.0.0.1:9/image": "[Errno 111] Connection refused"
    }


def test_domains_are_found_where_libvirt_does_not_answer(tmp_path: Path) -> None:
    text = "<domain><name>web1</name><uuid>u</uuid><memory unit='KiB'>1024</memory><vcpu current='1'>4</vcpu></domain>"
    write(tmp_path / "etc/libvirt/qemu/web1.xml", text)
    write(tmp_path / "etc/libvirt/qemu/broken.xml", "<domain>")
    write(tmp_path / "run/libvirt/qemu/web1.xml")
    # Domains managed by Pacemaker aren't defined on any node.
    nic = "<devices><interface type='bridge'><source bridge='br-int'/></interface></devices></domain>"
    text = text.replace("web1", "web2").replace("</domain>", nic)
    write(tmp_path / "run/libvirt/qemu/web2.xml", f"<domstatus>{text}</domstatus>")
    web1 = {"name": "web1", "uuid": "u", "memory": 1024**2, "vcpus": 4, "active": True, "isolated": False, "macs": []}
    web1 |= {"bridges": [], "volumes": [], "pci_devices": [], "hardware": 1, "depends_on_qemu": False}
    web2 = web1 | {"name": "web2", "isolated": True, "bridges": ["br-int"], "transient": True}
    assert libvirt_report.domains_in_files(tmp_path) == [web1 | {"transient": False}, web2]


def test_the_module_runs_here(run_module: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(node_sources, "unreachable", list)
    node = run_module("node_info", packages=["no-such-package"])["node"]
    assert node["missing_packages"] == ["no-such-package"]
    assert node["cpus"] > 0
    assert node["images"] is None


def test_databases_that_have_left_their_cluster(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Their server refuses to start, so the node doesn't have the databases any more."""
    file = tmp_path / "ovnsb_db.db"
    monkeypatch.setattr(managed, "OVN_DATABASE", file)
    found = []
    for text in (None, '{"term":3}\n', '{"comment":"this server left the cluster","note":"left"}\n'):
        if text:
            file.write_text(f"OVSDB CLUSTER 11 a3\n{text}")
        found.append([managed.leavings()[name] for name in ("ovn_databases", "ovn_left")])
    assert found == [[False, False], [True, False], [False, True]]
