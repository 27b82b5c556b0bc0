"""Rules for all modules, roles and plugins of the collection."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from functools import cache
from importlib import import_module
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.cairn.hci.plugins.plugin_utils.actions import reported
from ansible_collections.cairn.hci.plugins.plugin_utils.actions.library import LibraryAction
from ansible_collections.cairn.hci.plugins.plugin_utils.runs import library

ROOT = Path(__file__).resolve().parents[2]
MODULES = sorted(path for path in (ROOT / "plugins/modules").glob("*.py") if path.name != "__init__.py")
# The role cairn is only a dependency of the others.
ROLES = sorted(path for path in (ROOT / "roles").iterdir() if path.name != "cairn")
PLUGINS = sorted((ROOT / "plugins").rglob("*.py"))
ACTIONS = "ansible_collections.cairn.hci.plugins.action"
MAX_FUNCTION_LINES = 40
MAX_MODULE_LINES = 150


def load(path: Path) -> Any:
    """Return the parsed YAML of a file, or None if it does not exist."""
    return yaml.safe_load(path.read_text()) if path.exists() else None


def code_lines(source: str) -> int:
    """Count the lines of code, without documentation, docstrings, comments and blank lines."""
    skipped: set[int] = set()
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Expr | ast.Assign) and isinstance(node.value, ast.Constant):
            skipped |= set(range(node.lineno, (node.end_lineno or node.lineno) + 1))
    lines = enumerate(source.splitlines(), 1)
    return sum(
        1 for number, line in lines if number not in skipped and line.strip() and not line.strip().startswith("#")
    )


def functions(path: Path) -> Iterator[tuple[str, int]]:
    """Return name and length of each function in a file."""
    for node in ast.walk(ast.parse(path.read_text())):
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
            yield node.name, (node.end_lineno or node.lineno) - node.lineno + 1


def test_the_action_group_has_every_module() -> None:
    groups = load(ROOT / "meta/runtime.yml")["action_groups"]
    assert groups == {"all": [path.stem for path in MODULES]}, "run `make docs`"


def test_a_module_without_an_action_of_its_own_is_routed_to_the_library() -> None:
    routes = load(ROOT / "meta/runtime.yml")["plugin_routing"]["modules"]
    plain = [path.stem for path in MODULES if not (ROOT / "plugins/action" / path.name).exists()]
    assert list(routes) == [name for name in plain if library.entry_of(name)], "run `make docs`"
    for name, route in routes.items():
        action = import_module(route["action_plugin"].replace("cairn.hci", ACTIONS)).ActionModule
        assert issubclass(action, LibraryAction), name
        assert issubclass(action, reported.ReportedAction) == (name in reported.KINDS), name


@pytest.mark.parametrize("path", MODULES, ids=lambda path: path.stem)
def test_a_module_is_small(path: Path) -> None:
    assert code_lines(path.read_text()) <= MAX_MODULE_LINES


@pytest.mark.parametrize("path", PLUGINS, ids=lambda path: str(path.relative_to(ROOT / "plugins")))
def test_no_function_is_long(path: Path) -> None:
    assert [(name, lines) for name, lines in functions(path) if lines > MAX_FUNCTION_LINES] == []


@pytest.mark.parametrize("role", ROLES, ids=lambda role: role.name)
def test_a_role_documents_exactly_its_defaults(role: Path) -> None:
    spec = load(role / "meta/argument_specs.yml")
    assert spec, "write meta/argument_specs.yml"
    options = spec["argument_specs"]["main"].get("options") or {}
    documented = {name: option["default"] for name, option in options.items() if "default" in option}
    assert documented == (load(role / "defaults/main.yml") or {})


@pytest.mark.parametrize("role", ROLES, ids=lambda role: role.name)
def test_a_role_describes_every_variable(role: Path) -> None:
    options = load(role / "meta/argument_specs.yml")["argument_specs"]["main"].get("options") or {}
    assert [name for name, option in options.items() if not option.get("description") or not option.get("type")] == []


def test_no_other_collection_is_needed() -> None:
    """Except for setting up AWX, which has modules of its own."""
    files = [path for folder in ("roles", "playbooks") for path in (ROOT / folder).rglob("*.yml")]
    tasks = "\n".join(path.read_text() for path in files if path.name != "awx.yml")
    used = set(re.findall(r"^[ -]+(\w+\.\w+)\.\w+:", tasks, re.MULTILINE))
    assert used <= {"ansible.builtin", "cairn.hci"}


@pytest.mark.parametrize("name", ["galaxy.yml", "meta", "playbooks", "plugins", "roles"])
def test_a_clone_runs_through_its_links(name: str) -> None:
    link = ROOT / "collections/ansible_collections/cairn/hci" / name
    assert link.is_symlink()
    assert link.resolve() == ROOT / name


def tasks(found: Any) -> Iterator[dict[str, Any]]:
    """Return all tasks of a playbook or task file, including those in blocks."""
    for entry in found or []:
        yield entry
        for section in ("tasks", "pre_tasks", "post_tasks", "handlers", "block", "rescue", "always"):
            yield from tasks(entry.get(section))


@cache
def all_tasks() -> list[dict[str, Any]]:
    """Return the tasks of all roles and playbooks."""
    files = [
        path for place in ("roles/*/tasks", "roles/*/handlers", "playbooks") for path in ROOT.glob(f"{place}/**/*.yml")
    ]
    return [task for found in map(load, files) if isinstance(found, list) for task in tasks(found)]


def test_each_task_calls_a_module_or_step_that_exists() -> None:
    """Ansible's syntax check neither looks into a step's task nor follows includes."""
    calls = [(key, task[key]) for task in all_tasks() for key in task if key.startswith("cairn.hci.")]
    assert {key.removeprefix("cairn.hci.") for key, _given in calls} <= {path.stem for path in MODULES}
    steps = [library.called(key, given) for key, given in calls if key == "cairn.hci.step"]
    assert len(steps) > 50
    for name, given in steps:
        assert not (ROOT / f"plugins/action/{name}.py").exists(), f"call cairn.hci.{name}, which has an action"
        options = import_module(f"{library.steps.__name__}.{name}").ENTRY.options
        assert {key for key in options if options[key].get("required")} <= given.keys() <= options.keys(), name


def test_a_task_that_fetches_a_secret_hides_it() -> None:
    """`-vvv` prints the result of a module, unless its task has no_log."""
    fetching = [
        task
        for task in all_tasks()
        for options in (*task.values(), *task.get("cairn.hci.step", {}).values())
        if isinstance(options, dict) and (options.get("with_secret") or options.get("with_key"))
    ]
    assert len(fetching) > 4
    assert [task["name"] for task in fetching if task.get("no_log") is not True] == []
