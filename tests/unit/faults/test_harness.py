"""The helpers of the tests on a lab, which must not let a failure pass."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.lab.harness.basics import play

PLAYBOOK = """
- hosts: localhost
  gather_facts: false
  tasks: [{debug: , changed_when: true}, {fail: {msg: "web1: it can't start"}}]
"""


@pytest.mark.parametrize("color", ["false", "true"])
def test_a_run_has_its_status_changes_and_sentences(tmp_path: Path, color: str) -> None:
    (tmp_path / "playbooks").mkdir()
    (tmp_path / "playbooks/one.yml").write_text(PLAYBOOK)
    done = play(Path("localhost,"), "one", clone=tmp_path, ANSIBLE_FORCE_COLOR=color)
    assert (done.status, len(done.changed)) == (2, 1)
    assert "web1: it can't start" in done.text
