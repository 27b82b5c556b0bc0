"""When site.yml installs a system, and when it doesn't."""

from __future__ import annotations

from .conftest import Play

STEP = "playbooks/steps/installer.yml"
HOSTS = {"nodes": {"hosts": {"node1": None, "node2": None}, "vars": {"installer_disks": ["/dev/sda"]}}}
IN_MEMORY = {"changed": True, "installations": [{"runs_from": "memory"}]}


def test_nodes_without_installer_disks_are_not_asked(play: Play) -> None:
    done = play(STEP, {"nodes": {"hosts": {"node1": None}}}, {})
    assert (done.status, done.calls) == (0, [])


def test_installed_nodes_are_asked_once(play: Play) -> None:
    done = play(
        STEP, HOSTS, {"systems": {key: {"installations": [{"runs_from": "disk"}]} for key in ("node1", "node2")}}
    )
    assert (done.status, [call[-1] for call in done.calls]) == (0, ["check", "check"])


def test_no_disk_is_written_if_one_node_is_refused(play: Play) -> None:
    done = play(STEP, HOSTS, {"systems": {"node1": IN_MEMORY, "node2": {"failed": True, "msg": "It holds data."}}})
    assert done.status != 0
    assert [call[-1] for call in done.calls] == ["check", "check"]
