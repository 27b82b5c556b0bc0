"""What the callback brief shows of a run."""

from __future__ import annotations

import json
import re
from collections.abc import Callable
from pathlib import Path

PLAYS = [
    {
        "name": "Something to do",
        "hosts": "localhost",
        "gather_facts": False,
        "tasks": [
            {"name": "Unchanged", "ansible.builtin.set_fact": {"x": 1}},
            {"name": "Skipped", "ansible.builtin.debug": {"msg": "never"}, "when": False},
            {"name": "A message", "ansible.builtin.debug": {"msg": "for people"}},
            {"name": "Changed", "ansible.builtin.debug": {"msg": "done"}, "changed_when": "{{ change }}"},
            {"name": "The state", "ansible.builtin.set_stats": {"data": {"cairn_cluster": "all is well"}}},
        ],
    },
    {"name": "Nothing to do", "hosts": "nobody", "gather_facts": False, "tasks": [{"ansible.builtin.ping": {}}]},
]


def test_what_changes_is_shown_with_the_state_at_the_end(run_plays: Callable[..., str]) -> None:
    output = run_plays(PLAYS, "-e", "change=true")
    assert "TASK [Changed]" in output
    assert "for people" in output
    assert "all is well" in output.partition("PLAY RECAP")[2]
    for hidden in ("Unchanged", "Skipped", "Nothing to do"):
        assert hidden not in output


def test_an_unchanged_run_says_little(run_plays: Callable[..., str]) -> None:
    output = run_plays(PLAYS, "-e", "change=false")
    assert "TASK" not in output
    assert "all is well" not in output
    assert "Finished in " in output


def test_every_task_is_shown_when_asked_for(run_plays: Callable[..., str]) -> None:
    output = run_plays(PLAYS, "-e", "change=false", "-v")
    assert all(f"TASK [{name}]" in output for name in ("Unchanged", "Skipped", "A message", "Changed"))


def test_a_warning_is_shown_even_if_nothing_changes(run_plays: Callable[..., str], tmp_path: Path) -> None:
    (tmp_path / "library").mkdir()
    answer = json.dumps({"changed": False, "warnings": ["the disk is old"]})
    (tmp_path / "library/disk.sh").write_text(f"#!/bin/sh\n# WANT_JSON\necho '{answer}'\n")
    output = run_plays([{"hosts": "localhost", "gather_facts": False, "tasks": [{"disk": {}}]}])
    assert "the disk is old" in " ".join(output.split())


def test_a_failed_wait_does_not_list_all_vms(run_plays: Callable[..., str], tmp_path: Path) -> None:
    (tmp_path / "library").mkdir()
    answer = json.dumps({"failed": True, "msg": "web1 stays", "settled": {"vms": {"web2": "node1"}}})
    (tmp_path / "library/wait.sh").write_text(f"#!/bin/sh\n# WANT_JSON\necho '{answer}'\n")
    output = run_plays([{"hosts": "localhost", "gather_facts": False, "tasks": [{"wait": {}, "ignore_errors": True}]}])
    assert ("web1 stays" in output, "web2" in output) == (True, False)


def test_a_host_that_may_be_away_is_not_an_alarm(run_plays: Callable[..., str]) -> None:
    away = {"name": "away", "ansible_connection": "ssh", "ansible_host": "127.0.0.1", "ansible_port": 1}
    plays = [
        {"hosts": "localhost", "gather_facts": False, "tasks": [{"ansible.builtin.add_host": away}]},
        {"hosts": "away", "gather_facts": False, "ignore_unreachable": True, "tasks": [{"ansible.builtin.ping": {}}]},
    ]
    assert "UNREACHABLE" not in run_plays(plays)
    assert "UNREACHABLE" in run_plays(plays, "-v")


def test_waiting_is_not_a_failure(run_plays: Callable[..., str], tmp_path: Path) -> None:
    late = f"test -e {tmp_path}/up || ! touch {tmp_path}/up"
    task = {"name": "Wait for it", "ansible.builtin.shell": late, "retries": 3, "delay": 0}
    plays = [{"hosts": "localhost", "gather_facts": False, "tasks": [task]}]
    output = run_plays(plays)
    (tmp_path / "up").unlink()
    # Ansible's own output has the same number, which is one less in 2.22 than in 2.19.
    (left,) = re.findall(r"RETRYING: .* (\(\d retries left\))", run_plays(plays, "-v"))
    assert f"not yet: [localhost] Wait for it {left}" in output
    assert "FAILED" not in output
