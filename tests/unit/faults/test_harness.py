"""The helpers of the tests on a lab, which must not let a failure pass."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.lab.harness.basics import expect, main, play, report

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


def test_a_report_has_all_cases_and_fails_if_one_does(capsys: pytest.CaptureFixture[str]) -> None:
    report([("first", [])])
    assert capsys.readouterr().out.endswith("first\n1 cases, 0 failed\n")
    with pytest.raises(SystemExit, match="1"):
        report([("first", ["web1 is off"]), ("second", [])])
    rows = " ".join(capsys.readouterr().out.split())
    assert rows == "FAIL 0 s first ! web1 is off ok 0 s second 2 cases, 1 failed"


def test_a_step_ends_with_its_figure_or_its_failure(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def step(inventory: Path) -> str:
        expect(inventory.name == "good", "web1\nis off")
        return "3 s"

    monkeypatch.setattr("sys.argv", ["test", "good", "step"])
    main(step)
    assert capsys.readouterr().out == "3 s\n"
    monkeypatch.setattr("sys.argv", ["test", "bad", "step"])
    with pytest.raises(SystemExit, match="web1 is off"):
        main(step)
