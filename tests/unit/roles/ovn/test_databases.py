"""The databases of OVN: one cluster, which reinstalled nodes join."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.unit.programs import LOCAL, run_playbook

pytestmark = pytest.mark.slow

ROLE = Path(__file__).parents[4] / "roles/ovn"
NODES = {f"node{number}": {"storage_ip": f"fd00::{number}"} for number in range(1, 5)}
TOOL = '#!/bin/sh\necho "$(basename "$0") $*" >> "$CALLS"\n'
GONE = "case $* in *cluster/kick*) echo 'unknown server' >&2; exit 2; esac\n"


@pytest.mark.parametrize(
    ("having", "calls"),
    [
        (
            [],
            [
                "ovsdb-tool --election-timer=5000 create-cluster /var/lib/ovn/ovnsb_db.db "
                "/usr/share/ovn/ovn-sb.ovsschema ssl:[fd00::1]:6644",
                *(
                    f"ovsdb-tool join-cluster /var/lib/ovn/ovnsb_db.db OVN_Southbound {members}"
                    for members in (
                        "ssl:[fd00::2]:6644 ssl:[fd00::1]:6644 ssl:[fd00::3]:6644",
                        "ssl:[fd00::3]:6644 ssl:[fd00::1]:6644 ssl:[fd00::2]:6644",
                    )
                ),
            ],
        ),
        (
            ["node2", "node3"],
            [
                # Another node may have had them before.
                "ovn-appctl -T 30 -t /run/ovn/ovnsb_db.ctl cluster/kick OVN_Southbound ssl:[fd00::1]:6644",
                "ovn-appctl -T 30 -t /run/ovn/ovnsb_db.ctl cluster/kick OVN_Southbound ssl:[fd00::4]:6644",
                "ovsdb-tool join-cluster /var/lib/ovn/ovnsb_db.db OVN_Southbound "
                "ssl:[fd00::1]:6644 ssl:[fd00::2]:6644 ssl:[fd00::3]:6644",
            ],
        ),
        (["node1", "node2", "node3"], []),
        (
            ["node1", "node2", "node4"],
            [
                "ovn-appctl -T 30 -t /run/ovn/ovnsb_db.ctl cluster/kick OVN_Southbound ssl:[fd00::3]:6644",
                "ovsdb-tool join-cluster /var/lib/ovn/ovnsb_db.db OVN_Southbound "
                "ssl:[fd00::3]:6644 ssl:[fd00::1]:6644 ssl:[fd00::2]:6644 ssl:[fd00::4]:6644",
            ],
        ),
    ],
    ids=["a new cluster", "a reinstalled first node", "nothing to do", "a monitor has moved"],
)
def test_there_is_one_cluster(tmp_path: Path, having: list[str], calls: list[str]) -> None:
    tasks = [{"ansible.builtin.include_tasks": str(ROLE / "tasks/databases.yml"), "when": "ovn_lacking | length > 0"}]
    assert sorted(line for line in run(tmp_path, having, tasks, TOOL) if "sb_db" in line) == sorted(calls)


@pytest.mark.parametrize("answer", ["unknown cluster", "already in progress leaving cluster"])
def test_an_interrupted_departure_is_finished(tmp_path: Path, answer: str) -> None:
    leave, *_others = yaml.safe_load((ROLE / "tasks/leave.yml").read_text())
    assert run(tmp_path, ["node1"], [leave], f"{TOOL}echo '{answer}' >&2; exit 2\n")


@pytest.mark.parametrize("answer", ["echo sent removal request; exit", "echo failed to send >&2; exit 2"])
def test_a_removal_is_repeated_during_an_election(tmp_path: Path, answer: str) -> None:
    _start, kick, _chassis = yaml.safe_load((ROLE / "tasks/forget.yml").read_text())
    tool = f'{TOOL}if [ $(wc -l < "$CALLS") = 2 ]; then {answer}; fi\n'
    calls = run(tmp_path, ["node2"], [kick | {"vars": {"ovn_lost": {"node1": "fd00::1"}}}], tool, "node2")
    assert [call.split()[-2] for call in calls] == ["OVN_Northbound", "OVN_Southbound", "OVN_Southbound"]


def test_members_that_stay_are_started_first(tmp_path: Path) -> None:
    """A run may have been interrupted after it had created the databases."""
    start, *_others = yaml.safe_load((ROLE / "tasks/forget.yml").read_text())
    unit = start.pop("ansible.builtin.systemd_service")["name"]
    start["ansible.builtin.command"] = "ovsdb-tool {{ inventory_hostname }} " + unit
    start["vars"]["ovn_lost"] = {"node1": "fd00::1"}
    (tmp_path / "group_vars").mkdir()
    (tmp_path / "group_vars/all").write_text("stopped: true")
    calls = run(tmp_path, ["node1", "node2"], [start], TOOL)
    assert calls == [f"ovsdb-tool node2 ovn-ovsdb-server-{name}.service" for name in ("nb", "sb")]


def test_others_remove_members_that_do_not_run(tmp_path: Path) -> None:
    """A server that has left doesn't start after a reboot, so nobody can ask it."""
    *tasks, _remove, _stop = yaml.safe_load((ROLE / "tasks/leave.yml").read_text())
    (tmp_path / "forget.yml").symlink_to(ROLE / "tasks/forget.yml")
    tool = f"{TOOL}case $* in *cluster/leave*) echo 'cannot connect to /run/ovn' >&2; exit 1; esac\n"
    calls = run(tmp_path, ["node2", "node3", "node4"], tasks, tool, hosts="node1,node4")
    assert sorted(line.split("_db.ctl ")[1] for line in calls if "leave" not in line) == [
        f"cluster/kick OVN_{name} ssl:[fd00::{node}]:{port}"
        for name, port in (("Northbound", 6643), ("Southbound", 6644))
        for node in (1, 4)
    ]


@pytest.mark.parametrize(("hosts", "leaving"), [("all", ["node4"]), ("node1,node2,node4", [])])
def test_members_leave_after_the_new_ones_have_joined(tmp_path: Path, hosts: str, leaving: list[str]) -> None:
    """None leaves if the new one isn't in the play."""
    tasks = {task["name"]: task for task in yaml.safe_load((ROLE / "tasks/install.yml").read_text())}
    leave = {
        "ansible.builtin.command": "ovn-appctl {{ inventory_hostname }}",
        "when": tasks["Give up the databases"]["when"],
    }
    calls = run(
        tmp_path, ["node1", "node2", "node4"], [tasks["Wait until the new members have joined"], leave], TOOL, hosts
    )
    joined = [
        f"ovsdb-client --timeout=60 wait unix:/run/ovn/ovn{name} connected"
        for name in ("nb_db.sock OVN_Northbound", "sb_db.sock OVN_Southbound")
    ]
    assert calls == [*joined * len(leaving), *(f"ovn-appctl {node}" for node in leaving)]


def test_verify_waits_for_nodes_that_have_the_databases(tmp_path: Path) -> None:
    """Or that the role ovn has just set up, which --limit and --tags can leave out."""
    later = yaml.safe_load((ROLE.parent / "verify/vars/main.yml").read_text())["_verify_later"]
    tasks = [
        {"ansible.builtin.command": "ovsdb-tool", "register": "_ovn_files"},
        {"ansible.builtin.command": f"ovsdb-tool {later}", "run_once": True},
    ]
    assert run(tmp_path, ["node2"], tasks, TOOL, "node1,node4")[-1] == "ovsdb-tool [fd00::3]"


def run(tmp_path: Path, having: list[str], tasks: list[Any], tool: str, hosts: str = "all") -> list[str]:
    """Run tasks of the role on nodes; return the commands."""
    for name in ("ovsdb-tool", "ovsdb-client", "ovn-appctl", "ovn-sbctl"):
        (tmp_path / name).write_text(tool + GONE)
        (tmp_path / name).chmod(0o755)
    log = tmp_path / "calls"
    log.touch()
    services = {f"ovn-ovsdb-server-{name}.service": {"running": "{{ stopped is undefined }}"} for name in ("nb", "sb")}
    node = {"ovn_databases": f"{{{{ inventory_hostname in {having} }}}}", "services": services}
    facts = {"cairn_node": node, "cacheable": True}
    gather = {"hosts": "all", "gather_facts": False, "tasks": [{"ansible.builtin.set_fact": facts}]}
    play = {
        "hosts": hosts,
        "gather_facts": False,
        "vars": {"cairn_plan": {"nodes": NODES, "ovn": {"central": ["node1", "node2", "node3"], "routers": {}}}},
        "vars_files": [str(ROLE / "vars/main.yml")],
        "environment": {"PATH": f"{tmp_path}:{os.environ['PATH']}", "CALLS": str(log)},
        "tasks": tasks,
    }
    run_playbook(tmp_path, {"all": {"hosts": dict.fromkeys(NODES, LOCAL)}}, [gather, play])
    return log.read_text().splitlines()
