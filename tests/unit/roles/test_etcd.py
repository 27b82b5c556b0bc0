"""Which node does what in the role etcd, and in which order."""

from __future__ import annotations

import re

import pytest
import yaml

from tests.unit.programs import LOCAL, ROOT, run_playbook

ROLE = ROOT / "roles/etcd"
NODES = "abcd"
ADDRESSES = {name: {"address": f"192.0.2.{n}", "storage_ip": f"10.0.0.{n}"} for n, name in enumerate(NODES, 1)}
# What a task would do, from its options.
STEP = """step={{ 'remove ' ~ given.members | map(attribute='name') | join if 'members' in given
    else given.name ~ ' ' ~ ('founds' if given.found | default(false) else given.state | default('runs'))
    if 'name' in given else 'tell ' ~ (given.content | from_json).members | join }};"""


def shown(file):
    """The role's tasks for the members and the settings, which only say what they would do."""
    for task in yaml.safe_load((ROLE / "tasks" / file).read_text()):
        settings = task.get("cairn.hci.config_file", {}).get("path") == "/etc/cairn/etcd.json"
        if "ansible.builtin.import_tasks" in task:
            yield from shown(task["ansible.builtin.import_tasks"])
        elif given := task["cairn.hci.config_file"] if settings else task.get("cairn.hci.step", {}).get("etcd_member"):
            once = settings or task.get("run_once", False)
            says = {"ansible.builtin.debug": {"msg": STEP}, "vars": {"given": given}}
            yield says | {"when": task.get("when", True), "run_once": once, "throttle": 1}


@pytest.mark.parametrize(
    ("wanted", "having", "listed", "expected"),
    [
        ("bcd", "", "", "b founds, c runs, d runs, tell bcd"),
        ("abc", "bc", "abc", "b runs, c runs, a runs, tell abc"),
        ("abd", "abc", "abc", "a runs, b runs, d runs, tell abd, remove c, c absent"),
        ("abd", "abcd", "abd", "a runs, b runs, d runs, tell abd, c absent"),
    ],
    ids=["new", "the first has lost its data", "another member", "interrupted before the end"],
)
def test_members_leave_only_after_the_others_have_joined(tmp_path, wanted, having, listed, expected):
    """`having` have the data of a member, and `listed` are members according to etcd."""
    plan = {
        "fsid": "f",
        "vm_pool": "vms",
        "speaker": wanted[0],
        "addresses": ADDRESSES,
        "monitor_addresses": [ADDRESSES[name]["storage_ip"] for name in wanted],
        "etcd": {
            "election_ms": 1000,
            "exists": bool(having),
            "seed": "a",
            "old_members": [one for one in having if one not in wanted],
        },
    }
    facts = {name: {"etcd": {"member": name if name in having else None, "members": list(listed)}} for name in NODES}
    hosts = {name: LOCAL | {"facts": own} for name, own in facts.items()}
    play = {
        "hosts": "nodes",
        "gather_facts": False,
        "vars": {"cairn_plan": plan},
        "vars_files": [str(ROLE / "vars/main.yml")],
        "tasks": [{"ansible.builtin.set_fact": {"cairn_node": "{{ facts }}", "cacheable": True}}, *shown("main.yml")],
    }
    told = run_playbook(tmp_path, {"nodes": {"hosts": hosts}}, [play]).stdout
    assert ", ".join(re.findall(r"step=(.*?);", told)) == expected, told
