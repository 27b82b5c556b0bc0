"""What can be said about the examples of the modules for users without a lab. `make examples` runs them on one."""

from __future__ import annotations

import subprocess

import pytest
import yaml
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from jinja2 import Environment, nodes

from tests.examples.examples import LACKING, MODULES, PREFIX, REAL, SECRETS, called_by, example_of, module_of, playbook
from tests.unit.programs import ROOT

MAGIC = ("groups", "hostvars", "inventory_hostname")
OF_ROLES = {"cairn.hci.preflight": ("cairn_node", "cairn_plan")}
CONDITIONS = ("when", "failed_when", "changed_when", "until")
SAMPLES = {"list": [], "dict": {}, "int": 1, "bool": True}


class Started(Exception):
    """A module has handed its argument spec to Ansible."""


def validator(name, monkeypatch):
    """Return what checks a module's arguments. One that only has an action plugin has them in its documentation."""
    found = module_of(name)
    if not hasattr(found, "main"):
        return ArgumentSpecValidator(yaml.safe_load(found.DOCUMENTATION)["options"])

    def start(_module, argument_spec, supports_check_mode, **rules):
        assert supports_check_mode
        raise Started(ArgumentSpecValidator(argument_spec, **rules))

    monkeypatch.setattr(AnsibleModule, "__init__", start)
    with pytest.raises(Started) as end:
        found.main()
    return end.value.args[0]


def texts(value):
    if isinstance(value, dict | list):
        for item in value.values() if isinstance(value, dict) else value:
            yield from texts(item)
    elif isinstance(value, str):
        yield value


def check_arguments(task, monkeypatch):
    if name := called_by(task):
        checks = validator(name, monkeypatch)
        given = dict(task[PREFIX + name] or {})
        for option, value in given.items():
            if isinstance(value, str) and value.startswith("{{"):
                given[option] = SAMPLES.get(checks.argument_spec.get(option, {}).get("type"), value)
        assert checks.validate(given).error_messages == [], task


@pytest.mark.parametrize("name", MODULES)
def test_an_example_has_the_options_of_its_modules(name, monkeypatch):
    tasks = example_of(name)
    assert name in map(called_by, tasks)
    for task in (*tasks, *REAL.get(name, ((), []))[1]):
        check_arguments(task, monkeypatch)


@pytest.mark.parametrize("name", MODULES)
def test_an_example_defines_its_variables(name):
    known = dict.fromkeys(MAGIC)  # with what a registered result has
    for task in example_of(name):
        if "register" in task:
            known[task["register"]] = yaml.safe_load(module_of(called_by(task)).RETURN)
        known |= dict.fromkeys(OF_ROLES.get(task.get("ansible.builtin.include_role", {}).get("name"), ()))
        conditions = [f"{{{{ {task[key]} }}}}" for key in CONDITIONS if key in task]
        for tree in map(Environment(autoescape=True).parse, (*texts(task), *conditions)):
            used = {one.name for one in tree.find_all(nodes.Name)}
            assert {one for one in used if not one.startswith(SECRETS)} <= known.keys()
            for one in tree.find_all(nodes.Getattr):
                if isinstance(one.node, nodes.Name) and known.get(one.node.name):
                    assert one.attr in known[one.node.name]


def test_the_tables_only_name_modules_for_users():
    assert REAL.keys() | LACKING.keys() <= set(MODULES)


def test_ansible_accepts_the_plays_for_the_lab(tmp_path):
    plays = [playbook(tasks)[0] for tasks in (*map(example_of, MODULES), *(undo for _vms, undo in REAL.values()))]
    assert any("vault_bmc" in play["vars"] for play in plays)
    (tmp_path / "all.yml").write_text(yaml.safe_dump(plays))
    command = ["ansible-playbook", "--syntax-check", "-i", "inventories/lab/hosts", tmp_path / "all.yml"]
    done = subprocess.run(command, cwd=ROOT, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
