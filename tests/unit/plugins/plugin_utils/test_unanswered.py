"""Why a node doesn't answer, in words that name the remedy. The errors are those of Ansible."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.filter.status import status_table, unanswered

NO_JSON = "Module result deserialization failed: No start of json char found"


@pytest.mark.parametrize(
    ("answer", "sentence"),
    [
        (
            {"msg": NO_JSON, "module_stderr": "/bin/sh: 1: sudo: not found\n"},
            "node1 (192.0.2.11): admin can't become root",
        ),
        (
            {"msg": NO_JSON, "module_stderr": "admin is not in the sudoers file."},
            "allow it, or set ansible_become_method",
        ),
        ({"msg": NO_JSON, "module_stderr": "OSError: [Errno 28] No space left on device"}, "file system is full"),
        (
            {"msg": NO_JSON, "module_stderr": '"/usr/lib/python3.11/tempfile.py" No usable temporary directory found'},
            "file system is full",
        ),
        ({"msg": "Missing sudo password"}, "pass it with -K."),
        ({"msg": "Incorrect su password"}, "pass it with -K."),
        (
            {"msg": "Invalid/incorrect password: Permission denied"},
            "check ansible_user, and the password (-k) or the key.",
        ),
        ({"msg": "ssh: connect to host 192.0.2.11 port 22: No route to host"}, "start it or correct ansible_host"),
    ],
)
def test_the_remedy(answer: dict[str, Any], sentence: str) -> None:
    host = {"ansible_host": "192.0.2.11", "ansible_user": "admin", "ask_node": answer}
    [found] = unanswered({"node1": host}, ["node1"])
    assert sentence in found


def test_each_reason_comes_once() -> None:
    lost: dict[str, Any] = {name: {"ask_node": {"msg": "Missing sudo password"}} for name in ("node1", "node2")}
    there: dict[str, Any] = {
        "node3": {"ask_node": {"node": {}}},
        "node4": {"ask_node": {"holder": {}, "msg": "Another run"}},
        "node5": {},
    }
    assert len(unanswered(lost | there, [*lost, *there])) == 1


@pytest.mark.parametrize("stage", ["awake", "asleep"])
def test_the_status_has_the_reason_unless_the_node_sleeps(stage: str) -> None:
    sleeper = {"stage": stage, "hours": [], "since": 0, "why": ""}
    ha = {"quorum": True, "busy": False, "failures": {}, "resources": {}, "nodes": {}, "sleepers": {"node2": sleeper}}
    hosts: dict[str, Any] = {"node1": {"cairn_ha": {"ha": ha}}, "node2": {"ask_node": {"msg": "No route to host"}}}
    assert ("No route to host" in status_table(hosts, {"nodes": list(hosts)})) == (stage == "awake")
