"""What the role pools gives to the tasks of each kind."""

from __future__ import annotations

import json
from pathlib import Path

from tests.unit.programs import LOCAL, ROOT, run_playbook

NAS = {"kind": "nfs", "server": "nas", "path": "/srv/vms"}
SAN = {"kind": "san", "wwids": ["36001"], "iscsi": {"portals": ["san"], "target": "iqn.a"}}
LOGIN = {"user": "cairn", "password": "Chap-secret"}
ELSEWHERE = {"kind": "local", "elsewhere": True}


def test_each_kind_gets_its_own_pools_and_one_server_creates_them(tmp_path: Path) -> None:
    pools = {"nas": NAS, "san": SAN, "fast": ELSEWHERE}
    nodes = {"witness": {"witness": True, "pools": {"fast": ELSEWHERE}}}
    nodes |= {name: {"witness": False, "pools": pools} for name in ("node1", "node2")}
    written = {"nas": NAS, "san": SAN | {"iscsi": SAN["iscsi"] | LOGIN}}
    hosts = {name: LOCAL | {"storage_pools": written, "cairn_node": {"pools": None}} for name in nodes}
    hosts["node2"]["cairn_node"] = {"pools": {"gone": {"kind": "local"}}}
    shown = "{{ [_pools_kinds | sort, pools_creator, pools_wanted] | to_json }}"
    task = {"ansible.builtin.copy": {"content": shown, "dest": f"{tmp_path}/{{{{ inventory_hostname }}}}"}}
    play = {"hosts": "all", "gather_facts": False, "vars_files": [str(ROOT / "roles/pools/vars/main.yml")]}
    play |= {"vars": {"cairn_plan": {"nodes": nodes}, "_pools_kind": "san"}, "tasks": [task]}
    run_playbook(tmp_path, {"all": {"hosts": hosts}}, [play])
    assert {name: json.loads((tmp_path / name).read_text()) for name in nodes} == {
        "witness": [[], False, {}],
        "node1": [["nfs", "san"], True, {"san": written["san"]}],
        "node2": [["local", "nfs", "san"], False, {"san": written["san"]}],
    }


def test_the_hardware_of_a_restored_vm_comes_from_the_node_that_has_restored_it(tmp_path: Path) -> None:
    def restored(vm: str) -> dict[str, object]:
        return {"objects": {"restored_vm": [{"name": vm}]}}

    hosts = {"node1": LOCAL | {"_vm_disks": restored("a")}, "node2": {"_vm_local_disks": restored("b")}, "node3": {}}
    task = {"ansible.builtin.assert": {"that": "_vm_restored | map(attribute='name') == ['a', 'b']"}}
    play = {"hosts": "node1", "gather_facts": False, "vars_files": [str(ROOT / "roles/vm/vars/main.yml")]}
    play |= {"vars": {"cairn_plan": {"holders": {"b": "node2", "c": "node3"}}}, "tasks": [task]}
    run_playbook(tmp_path, {"all": {"hosts": hosts}}, [play])
