"""The files of the role ha: daemons restart when a file that they only read at startup has changed."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
import yaml

from tests.unit.programs import run_playbook
from tests.unit.roles.common import evaluate

ROLE = Path(__file__).parents[3] / "roles/ha"


def test_the_guard_starts_again_with_a_new_key() -> None:
    """With the old, invalid key, it would mistake the restart of a monitor for the loss of the storage."""
    lists = yaml.safe_load((ROLE / "vars/main.yml").read_text())
    files = [
        file for name in ("ha_files", "ha_ceph_files", "ha_guard_files", "ha_guard_key_files") for file in lists[name]
    ]
    (keyring,) = [file for file in files if file["path"].endswith(".keyring")]
    assert keyring in lists["ha_guard_key_files"]
    assert keyring["unit"] == "cairn-guard.service"


@pytest.mark.parametrize(
    ("running", "hosts", "kept"),
    [(True, "node1,node2", False), (True, "node1", True), (False, "node1", False)],
    ids=["all nodes", "a member with --limit", "a new node with --limit"],
)
def test_a_member_gets_no_other_key_than_the_rest(tmp_path: Path, running: bool, hosts: str, kept: bool) -> None:
    """Otherwise the next reload would cut it off, and the others would fence it."""
    facts = {"ha": {"running": running, "remote": False}}
    play = {
        "hosts": hosts,
        "gather_facts": False,
        "vars": {"cairn_node": facts},
        "vars_files": [str(ROLE / "vars/main.yml")],
        "tasks": [{"ansible.builtin.debug": {"msg": "kept: {{ ha_kept_keys | length > 0 }}"}}],
    }
    told = run_playbook(tmp_path, {"nodes": {"hosts": {"node1": None, "node2": None}}}, [play]).stdout
    assert f"kept: {kept}" in told
    assert f"kept: {not kept}" not in told


def test_the_slice_protects_as_much_memory_as_its_units_ask_for() -> None:
    """No unit gets more than its slice has."""
    files = yaml.safe_load((ROLE / "vars/main.yml").read_text())["ha_files"]
    (whole,) = [file["content"] for file in files if "/system.slice.d/" in file["path"]]
    units = "".join(path.read_text() for path in ROLE.glob("*/*.service*"))
    assert f"MemoryMin={sum(map(int, re.findall(r'MemoryMin=([0-9]+)M', units)))}M" in whole


def test_the_configuration_of_nut(tmp_path: Path) -> None:
    usb = {"name": "ups", "own": True, "address": "ups@localhost", "user": None, "driver": "usbhid-ups", "port": "auto"}
    upses = [usb | {"delays": {"offdelay": 120, "ondelay": 180}}]
    upses.append(usb | {"own": False, "address": "nas@192.0.2.9", "user": "me", "delays": {}})
    variables = {
        "cairn_plan": {"ha": {"ups": {"node1": upses}}, "storage_cidr": "10.10.0.0/24", "ceph": {}},
        "ha_ups": [
            {"options": {"offdelay": 60, "pollonly": True}},
            {"name": "nas", "server": "192.0.2.9", "user": "me", "password": 'a"b\\c'},
        ],
        "ha_ups_seconds": 300,
        "cairn_external": False,
        "_ha_key": {"ceph_keys": [{"secret": "key"}]},
    }
    files = evaluate(tmp_path, "ha", "ha_ups_files", variables, "node1")
    texts = {Path(file["path"]).name: file.get("content") or file["secret"] for file in files}
    monitor, drivers = texts["upsmon.conf"], texts["ups.conf"]
    assert 'MONITOR ups@localhost 1 "cairn" "' in monitor
    assert 'MONITOR nas@192.0.2.9 1 "me" "a\\"b\\\\c" secondary\n' in monitor
    assert '/power.py --seconds 300 --ups ups@localhost --ups nas@192.0.2.9"\n' in monitor
    assert drivers.count("[ups]") == 1
    assert '    override.battery.runtime.low = 300\n    offdelay = "60"\n    ondelay = "180"\n    pollonly\n' in drivers
    assert texts["nut.conf"].splitlines()[-1] == "MODE=netserver"
