"""What can be told from the report of node_info without running a module."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph.mgr import CAPS
from ansible_collections.cairn.hci.plugins.module_utils.engines.node.managed import digest
from ansible_collections.cairn.hci.plugins.plugin_utils.actions.reported import unchanged

PATH = "/etc/ceph/ceph.conf"
FILE = {"digest": digest("key", "[global]\n"), "mode": "0644", "owner": "root", "group": "root", "changed_at": 100}
LINK = {
    "ifname": "eno1",
    "ifindex": 2,
    "address": "52:54:00:12:34:56",
    "mtu": 1500,
    "addr_info": [{"family": "inet", "local": "10.0.0.1", "prefixlen": 24, "scope": "global"}],
}
NODE: dict[str, Any] = {
    "files": {PATH: FILE},
    "services": {"libvirtd.service": {"since": 200}},
    "missing_packages": [],
    "links": {"host": "node1", "links": {"eno1": LINK}},
    "objects": {
        "ceph_config": {"osd": {"name": "osd", "options": {"osd_memory_target": "4294967296"}}},
        "ceph_mgr": {
            "node1": {
                "name": "node1",
                "caps": CAPS,
                "keyring": "/var/lib/ceph/mgr/ceph-node1/keyring",
                "substitutes": {},
                "modules": ["iostat", "prometheus"],
                "enabled": True,
                "running": True,
                "bcrypt_fails": False,
            }
        },
        "ceph_pool": {
            "vms": {
                "name": "vms",
                "size": 3,
                "min_size": 2,
                "pg_num": 32,
                "pg_autoscale_mode": "on",
                "crush_rule": "replicated_rule",
                "target_size_ratio": 0.0,
                "application": "rbd",
            }
        },
    },
}
WANTED = {"path": PATH, "content": "[global]\n"}


def changed(**objects: Any) -> dict[str, Any]:
    """Return the report with some objects of one module changed: `ceph_mgr={"node1": {"running": False}}`."""
    found = NODE["objects"]
    changes = {
        module: found[module] | {name: found[module][name] | fields for name, fields in those.items()}
        for module, those in objects.items()
    }
    return NODE | {"objects": found | changes}


@pytest.mark.parametrize(
    ("module", "arguments"),
    [
        ("config_file", WANTED),
        ("config_file", {"files": [WANTED]}),
        ("config_file", {"path": PATH, "secret": "[global]\n", "mode": "0644"}),
        ("config_file", WANTED | {"unit": "libvirtd.service"}),
        ("config_file", {"path": "/etc/ceph/ceph.client.x.keyring", "state": "absent"}),
        ("ceph_config", {"sections": [{"name": "osd", "options": {"osd_memory_target": "4GiB", "mon_lease": None}}]}),
        ("ceph_mgr", {"name": "node1", "substitutes": {"bcrypt.py": "..."}, "keyring": "/mon/keyring"}),
        ("ceph_mgr", {"name": "node1", "modules": ["prometheus"]}),
        ("ceph_pool", {"pools": [{"name": "vms", "size": 3, "application": "rbd"}], "timeout": 60}),
        ("bridge", {"bridges": [{"name": "br0", "state": "absent"}]}),
    ],
    ids=[
        "file", "list of files", "secret file", "file read by its unit", "absent file", "options",
        "manager", "manager's modules", "pool", "absent bridge",
    ],
)  # fmt: skip
def test_unchanged_objects_need_no_connection(module: str, arguments: dict[str, Any]) -> None:
    result = unchanged(module, arguments, NODE, "key")
    assert result is not None
    assert not result["changed"]


@pytest.mark.parametrize(
    ("module", "node", "arguments"),
    [
        ("config_file", NODE, WANTED | {"content": "[global]\nfsid = 1\n"}),
        ("config_file", NODE, WANTED | {"mode": "0600"}),
        ("config_file", NODE, WANTED | {"group": "ceph"}),
        ("config_file", NODE, {"path": PATH, "state": "absent"}),
        ("config_file", NODE, {"path": "/etc/ceph/ceph.client.x.keyring", "content": "x"}),
        (
            "config_file",
            NODE | {"services": {"libvirtd.service": {"since": 99}}},
            WANTED | {"unit": "libvirtd.service"},
        ),
        ("config_file", NODE, WANTED | {"unit": "another.service"}),
        ("config_file", NODE, {"path": "/etc/passwd", "state": "absent"}),
        ("config_file", NODE | {"missing_packages": ["ceph-common"]}, WANTED),
        ("config_file", NODE, WANTED | {"colour": "red"}),
        ("config_file", NODE, {"files": "no list"}),
        ("config_file", NODE | {"files": None}, {"path": PATH, "state": "absent"}),
        ("ceph_config", NODE, {"name": "osd", "options": {"osd_memory_target": "5GiB"}}),
        ("ceph_config", NODE, {"name": "mgr", "options": {"mgr/dashboard/key": "secret"}}),
        ("ceph_config", NODE | {"objects": None}, {"name": "osd", "options": {"mon_lease": None}}),
        ("ceph_mgr", changed(ceph_mgr={"node1": {"running": False}}), {"name": "node1"}),
        ("ceph_mgr", NODE, {"name": "node1", "modules": ["dashboard"]}),
        (
            "ceph_mgr",
            changed(ceph_mgr={"node1": {"bcrypt_fails": True}}),
            {"name": "node1", "substitutes": {"bcrypt.py": "..."}},
        ),
        ("ceph_pool", NODE, {"name": "vms", "size": 2}),
        ("ceph_pool", NODE, {"name": "more", "size": 3}),
        ("bridge", NODE, {"bridges": [{"name": "br0", "ports": ["eno1"]}]}),
        ("bridge", NODE | {"links": None}, {"bridges": [{"name": "br0", "state": "absent"}]}),
    ],
    ids=[
        "other text", "other mode", "other group", "must go", "must be there", "not read by its unit yet",
        "unknown unit", "not in the report", "packages to install", "unknown option", "no list", "no report",
        "other value", "secret option", "no cluster", "manager stopped", "new module",
        "manager needs a substitute", "fewer copies", "new pool", "new bridge", "no report of the links",
    ],
)  # fmt: skip
def test_the_module_runs_if_anything_may_differ(module: str, node: dict[str, Any], arguments: dict[str, Any]) -> None:
    assert unchanged(module, arguments, node, "key") is None
