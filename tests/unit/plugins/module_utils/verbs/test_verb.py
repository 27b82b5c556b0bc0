"""A verb is one function, which all front ends call with the answers to the questions of its entry."""

from __future__ import annotations

import importlib
import re
from types import SimpleNamespace
from typing import Annotated, get_args

import pytest
import verb_playbooks
import yaml
from ansible.errors import AnsibleConnectionFailure
from ansible.plugins.action import ActionBase
from ansible_collections.cairn.hci.plugins.action import vm_backup
from ansible_collections.cairn.hci.plugins.module_utils.base import applying
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import stamps
from ansible_collections.cairn.hci.plugins.module_utils.programs.command_line import grammar, vms
from ansible_collections.cairn.hci.plugins.module_utils.verbs import nodes
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.request import state_of
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backups import Following
from ansible_collections.cairn.hci.plugins.module_utils.verbs.table import VERBS
from ansible_collections.cairn.hci.plugins.module_utils.verbs.verb import REQUIRED, Answer, Context, Parameter, verb
from ansible_collections.cairn.hci.plugins.plugin_utils.runs import library

from tests.unit.programs import ROOT

ENTRIES = {one["name"]: one for one in yaml.safe_load((ROOT / "playbooks/vars/verbs.yml").read_text())["verbs"]}


@pytest.mark.parametrize("own", [*VERBS.values(), nodes.drain, nodes.undrain], ids=lambda own: own.name)
def test_a_function_takes_the_questions_of_its_entry_with_their_defaults(own):
    questions = {one["name"]: one for one in ENTRIES[own.name]["questions"] if one["name"] != "cluster_lock"}
    # The inventory has that one.
    parameters = {one.name: one for one in own.parameters() if one.name != "shutdown_timeout"}
    assert parameters.keys() == questions.keys()
    for name, one in parameters.items():
        if "choices" in questions[name]:
            assert list(get_args(one.kind)) == questions[name]["choices"]
        if one.default is REQUIRED:
            assert questions[name].get("required"), name
        else:
            assert one.default == questions[name].get("default", ""), name


@pytest.fixture
def run(monkeypatch):
    """Do a verb as a node does for a playbook or the manager. `run.asked` has what its resource gets."""

    def converge(thing, items, _check_mode):
        perform.asked = (thing.params, items)
        objects = [one | {"changed": True} for one in items]
        return {"changed": True, "diff": {"before": {}, "after": {}}, thing.plural: objects}

    def perform(name, **answers):
        given = {"verb": VERBS[name].path, "answers": answers, "nodes": ["node1"], "storage_vms": ["store1"]}
        call = library.call("run_verb", given, check_mode=False)
        return call.entry.work(call.entry.target, call.params, False, None)

    monkeypatch.setattr(applying, "converge", converge)
    monkeypatch.setenv(stamps.BY, "alice")
    return perform


def test_snapshots_without_a_name_share_that_of_the_time(run):
    result = run("snapshot", vms="web1, db1,web1", snapshot="", reason="")
    params, items = run.asked
    assert [(one["vm"], one["reason"], one["state"]) for one in items] == [
        (vm, None, "present") for vm in ("web1", "db1")
    ]
    [name] = {one["name"] for one in items}
    assert re.fullmatch(r"manual-\d{4}-\d\d-\d\d-\d{6}", name)
    assert (params["by"], params["storage_vms"], result["diff"]["module"]) == ("alice", ["store1"], "vm_snapshot")


@pytest.mark.parametrize(
    ("name", "answers", "module", "item"),
    [
        ("power", {"vms": ["a"], "power": "reset"}, "vm_power", {"name": "a", "power": "reset"}),
        ("cancel_migration", {"vms": "a"}, "migration", {"name": "a", "state": "absent"}),
        ("remove_snapshot", {"vm": "a", "snapshot": 7}, "vm_snapshot", {"name": "7", "state": "absent"}),
        ("rollback", {"vm": "a", "snapshot": "s"}, "vm_snapshot", {"name": "s", "state": "rolled_back"}),
        ("move_to_trash", {"image": "a.disk1", "pool": ""}, "rbd_trash", {"pool": "vms", "state": "trashed"}),
        ("restore_from_trash", {"image": "a.disk1", "id": None}, "rbd_trash", {"id": "", "state": "restored"}),
        ("delete_from_trash", {"image": "a.disk1", "id": 123}, "rbd_trash", {"id": "123", "state": "absent"}),
    ],
)
def test_a_resource_gets_the_object_that_its_module_would_pass(run, name, answers, module, item):
    assert run(name, **answers)["diff"]["module"] == module
    [given] = run.asked[1]
    options = importlib.import_module(f"{library.MODULES}.{module}").OPTIONS
    assert (given.keys(), given | item) == (options.keys(), given)


@pytest.mark.parametrize(
    ("name", "answers", "said"),
    [
        ("power", {"vms": "a", "power": "off"}, "power is 'off'; choose one of running, stopped,"),
        ("power", {"vms": " , ", "power": "stopped"}, "vms is not given"),
        ("move_to_trash", {"image": ""}, "image is not given"),
        ("migrate", {"vms": "a", "migrate_timeout": "1h"}, "migrate_timeout is '1h'; give a whole number"),
    ],
)
def test_a_wrong_answer_changes_nothing(run, name, answers, said):
    result = run(name, **answers)
    assert (result["failed"], said in result["msg"], hasattr(run, "asked")) == (True, True, False)


@verb("Greet the guests", consent="Greet {vms}?")
def greet(context: Context, vms: list[str], loud: Annotated[bool, "Shout."] = True, times: int = 1) -> Answer:
    """Say hello."""
    return Answer([context.check, vms, loud, times], [])


def test_a_new_verb_is_a_command_of_the_nodes(monkeypatch):
    monkeypatch.setitem(VERBS, "greet", greet)
    monkeypatch.setattr(vms, "context", lambda check: Context("root", [], [], check))
    for words, data in (
        ("-y", [False, ["a", "b"], True, 1]),
        ("--check --no-loud --times 2", [True, ["a", "b"], False, 2]),
    ):
        given = grammar.build().parse_args(f"run greet --vms a,b {words}".split())
        assert given.work(given).data == data


def test_a_new_verb_gets_a_playbook():
    entry = {"playbook": "vm/greet.yml", "play": "Greet VMs", "questions": [{"name": "vms", "required": True}]}
    ask, play = yaml.safe_load(verb_playbooks.playbook(entry, greet))
    assert (ask["ansible.builtin.import_playbook"], play["tasks"][0]["name"]) == ("../steps/ask.yml", greet.step)
    assert list(play["tasks"][0]["cairn.hci.step"]["run_verb"]["answers"]) == ["vms", "loud", "times"]


def test_backups_are_followed_until_each_has_ended_or_the_time_is_up():
    backups = {"a": state_of({"problem": "no room"}, waiting=False), "b": state_of({}, waiting=True)}
    following = Following(backups, 60)
    assert following.to_ask() == ["b"]
    following.begin -= 61
    assert following.to_ask() == []
    assert following.failure()["msg"].startswith("a: no room\nThe backups are not done after 60 s, and continue")
    following.backups |= dict.fromkeys("ab", state_of({}, waiting=False))
    assert (following.failure(), following.lines()) == ({}, ["a: done", "b: done"])


@pytest.mark.parametrize(("problem", "failed"), [("", False), ("no room", True)])
def test_the_task_of_a_backup_outlasts_a_lost_connection(monkeypatch, problem, failed):
    def answer(*_arguments, **_options):
        if isinstance(found := answers.pop(0), Exception):
            raise found
        return {"backups": {"a": found}}

    answers = [state_of({}, waiting=True), AnsibleConnectionFailure(), state_of({"problem": problem}, waiting=False)]
    action = vm_backup.ActionModule.__new__(vm_backup.ActionModule)
    action._task, action._connection = SimpleNamespace(args={}, check_mode=False), SimpleNamespace(reset=lambda: None)
    monkeypatch.setattr(ActionBase, "run", lambda *_arguments: {})
    monkeypatch.setattr(action, "_execute_module", answer)
    monkeypatch.setattr(vm_backup, "LOOK", 0)
    result = action.run()
    assert (result["changed"], "failed" in result, result["backups"]["a"]["problem"]) == (True, failed, problem)


def test_a_mistyped_yes_or_no_is_refused():
    question = Parameter("force", bool, default=False, help="")
    assert [question.convert(one) for one in (True, "Yes", "off", False, "")] == [True, True, False, False, False]
    with pytest.raises(ResourceError, match="force is 'ture'; give true or false"):
        question.convert("ture")
