"""Each verb of the catalogue runs on a lab, and most of them in `make test-wide`."""

from __future__ import annotations

import ast
import re
from pathlib import Path

import pytest
import yaml

ROOT = Path(__file__).resolve().parents[2]
VERBS = yaml.safe_load((ROOT / "playbooks/vars/verbs.yml").read_text())["verbs"]
# The functions of tests that run a playbook. `refuse` is none: a verb that only refuses has proved nothing.
RUNNERS = {"play", "succeed"}


def name_of(playbook: str, over: bool) -> str:
    """Tell the two verbs of vm/restore.yml apart."""
    return f"{playbook} over" if over and playbook == "vm/restore" else playbook


def wanted(verb: dict) -> str:
    over = any(question["name"] == "over" for question in verb.get("questions", ()))
    return name_of(verb["playbook"].removesuffix(".yml"), over)


def played(source: str) -> set[str]:
    """Return the playbooks that a file's calls run."""
    found = set()
    for call in ast.walk(ast.parse(source)):
        if isinstance(call, ast.Call) and ast.unparse(call.func).rpartition(".")[2] in RUNNERS:
            texts = [one.value for one in call.args if isinstance(one, ast.Constant) and isinstance(one.value, str)]
            found |= {name_of(text, "over=" in ast.unparse(call)) for text in texts[:1]}
    return found


def played_in(folder: str) -> set[str]:
    """Return the playbooks that the tests of a folder run."""
    return set().union(*(played(path.read_text()) for path in (ROOT / folder).rglob("*.py")))


@pytest.mark.parametrize(
    ("source", "found"),
    [
        ('play("drain", node="a")', {"drain"}),
        ('succeed(inventory, "vm/restore", "-e", f"over={vm}")', {"vm/restore over"}),
        ('site.refuse("no", "destroy"); print("wake")  # play("report")', set()),
    ],
)
def test_only_a_run_counts(source, found):
    assert played(source) == found


def test_every_verb_has_a_lab_test():
    found = played_in("tests/lab")
    assert [verb["name"] for verb in VERBS if wanted(verb) not in found] == []


def test_the_wide_suite_runs_25_verbs():
    found = played_in("tests/lab/wide") | played_in("tests/lab/evening")
    found |= played((ROOT / "tests/lab/harness/selftest.py").read_text())
    evening = (ROOT / "docs/handbook/first-evening.md").read_text()
    commands = re.findall(r"^    ansible-playbook playbooks/(\S+)\.yml(.*)", evening, re.MULTILINE)
    found |= {name_of(playbook, "over=" in words) for playbook, words in commands}
    assert len([verb for verb in VERBS if wanted(verb) in found]) >= 25
