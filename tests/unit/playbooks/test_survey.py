"""AWX passes "" for survey questions without an answer."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator

import pytest
import yaml
from ansible.plugins.filter.core import regex_escape, ternary, to_bool
from ansible_collections.cairn.hci.plugins.filter.named import comma_separated, named
from jinja2 import Environment

from tests.unit.programs import ROOT

PLAYBOOKS = ROOT / "playbooks"
VERBS = yaml.safe_load((PLAYBOOKS / "vars/verbs.yml").read_text(encoding="utf-8"))["verbs"]
OPTIONAL = {one["name"] for verb in VERBS for one in verb.get("questions", []) if not one.get("required")}
FILES = [*PLAYBOOKS.rglob("*.yml"), *ROOT.glob("roles/preflight/tasks/*.yml")]
JINJA = Environment(autoescape=True)
JINJA.filters |= {
    "bool": to_bool,
    "ternary": ternary,
    "regex_escape": regex_escape,
    "expanduser": os.path.expanduser,
    "realpath": os.path.realpath,
    "cairn.hci.comma_separated": comma_separated,
    "cairn.hci.named": named,
}


def uses() -> Iterator[tuple[str, str, str]]:
    """Each expression that begins with an optional variable and its default."""
    names = "|".join(sorted(OPTIONAL))
    for file in FILES:
        for found in re.finditer(rf"(?<![\w.'])({names})( \| [\w.]+(\([^()]*\))?)+", file.read_text(encoding="utf-8")):
            yield str(file.relative_to(ROOT)), found[1], found[0]


USES = sorted(set(uses()))


def test_every_optional_question_has_a_default_in_its_playbook() -> None:
    texts = "".join(file.read_text(encoding="utf-8") for file in FILES)
    checks = "".join(file.read_text(encoding="utf-8") for file in ROOT.glob("plugins/plugin_utils/verbs/*.py"))
    decided = OPTIONAL.intersection(re.findall(r'(?:run\.(?:flag|text|get|names)\(|_mapping\(run, )"(\w+)"', checks))
    # These have the default of their role. A survey always answers a question with two choices.
    switches = {one["name"] for verb in VERBS for one in verb.get("questions", []) if one.get("type") == "bool"}
    decided |= switches.intersection(re.findall(r"'cairn.hci.checked', '(\w+)'", texts))
    assert {name for _file, name, _expression in USES} | decided == OPTIONAL


@pytest.mark.parametrize(("file", "name", "expression"), USES)
def test_no_answer_means_the_default(file: str, name: str, expression: str) -> None:
    """Otherwise a run would not take the lock, or not wait for the guests of a node that is about to be rebooted."""
    compute = JINJA.compile_expression(expression, undefined_to_none=False)
    assert compute(**{name: ""}) == compute(), file


@pytest.mark.parametrize(("file", "name", "expression"), [use for use in USES if "| int(" in use[2]])
def test_an_invalid_time_means_the_default(file: str, name: str, expression: str) -> None:
    compute = JINJA.compile_expression(expression)
    assert compute(**{name: "1h"}) == compute(), file


@pytest.mark.parametrize(("file", "name", "expression"), [use for use in USES if use[2].endswith("| bool")])
def test_no_means_no(file: str, name: str, expression: str) -> None:
    """The console passes a real false, which `default(true, true)` would replace."""
    assert JINJA.compile_expression(expression)(**{name: False}) is False, file


def test_no_variable_is_a_switch_in_one_playbook_and_a_value_in_another() -> None:
    questions = [one for verb in VERBS for one in verb.get("questions", [])]
    switches = {one["name"] for one in questions if one.get("type") == "bool"}
    assert not switches & {one["name"] for one in questions if one.get("type") != "bool"}
