"""Which roles have work."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
import yaml
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar
from ansible_collections.cairn.hci.plugins.module_utils.engines.node.managed import digest
from ansible_collections.cairn.hci.plugins.plugin_utils.work import rehearsal
from ansible_collections.cairn.hci.plugins.plugin_utils.work.parts import Part, parts_of, with_work

ROOT = Path(__file__).resolve().parents[4]
SITE = parts_of(yaml.safe_load((ROOT / "playbooks/site.yml").read_text()))
NAMES = [part.name for part in SITE]
FILE = {"digest": digest("key", "right"), "mode": "0644", "owner": "root", "group": "root", "changed_at": 1}
NODE = {"files": {"/etc/cairn/a": FILE}, "services": {}, "missing_packages": []}
COMMAND = {"ansible.builtin.command": "true"}
KEY = {"cairn.hci.ceph_key": {"name": "client.a"}}
FOR_ALL = KEY | {"run_once": True, "delegate_to": "{{ speaker }}", "register": "key"}


def file(content="right", path="/etc/cairn/a"):
    return {"cairn.hci.config_file": {"path": path, "content": content}}


class Host:
    """A node whose library answers every call with `answer`."""

    def __init__(self, name="a", answer=None, shared=None, **variables):
        self.requests, self.answer = [], {"changed": False, "secret": "right"} if answer is None else answer
        facts = {"ansible_facts": {"cairn_node": NODE}, "preflight_digest_key": "key", "speaker": "a"}
        known = facts | {"inventory_hostname": name, "ansible_play_hosts": ["a", "b"]} | variables
        loader = DataLoader()
        self.rehearsal = rehearsal.Rehearsal(loader, Templar(loader), known, self.ask, dict(shared or {}))

    def ask(self, calls):
        self.requests.append(calls)
        return [dict(self.answer) for _call in calls] if self.answer else []

    def has_work(self):
        self.rehearsal.has_work("one")
        self.rehearsal.finish()
        return "one" in self.rehearsal.reasons


@pytest.fixture
def role(tmp_path, monkeypatch):
    monkeypatch.setattr(rehearsal, "ROOT", tmp_path)

    def write(*tasks, **files):
        files = {"one/tasks/main.yml": list(tasks), "one/tasks/bad.yml": [COMMAND | {"register": "r"}]} | files
        for name, content in files.items():
            (tmp_path / "roles" / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / "roles" / name).write_text(content if isinstance(content, str) else json.dumps(content))

    return write


IDLE = {
    "a file that is right": [file()],
    "a skipped command": [COMMAND | {"when": ["true", "false"]}],
    "a skipped block": [{"block": [COMMAND | {"register": "r"}], "when": "false"}, COMMAND | {"when": "r is changed"}],
    "a skipped import": [
        {"ansible.builtin.import_tasks": "bad.yml", "when": "false"},
        COMMAND | {"when": "r is changed"},
    ],
    "a skipped include": [{"ansible.builtin.include_tasks": "bad.yml", "when": "false"}],
    "a result": [file() | {"register": "r"}, COMMAND | {"when": "r is changed"}],
    "a skipped loop without a list": [COMMAND | {"loop": "{{ nothing }}", "when": "false"}],
    "a loop": [file("{{ word }}") | {"loop": ["right"], "loop_control": {"loop_var": "word"}}],
    "variables of a task": [file("{{ word }}") | {"vars": {"word": "right"}}],
    "the end of the role": [{"ansible.builtin.meta": "end_role"}, COMMAND],
    "an assertion that holds": [{"ansible.builtin.assert": {"that": "true"}}],
    "a step": [{"cairn.hci.step": {"etcd_authority": {"fsid": "{{ 'f' }}"}}, "register": "r"}, file("{{ r.secret }}")],
    "an answer of the library": [FOR_ALL, file("{{ key.secret }}")],
}
BUSY = {
    "a command": [COMMAND],
    "a message": [{"ansible.builtin.debug": {"msg": "Reboot."}}],
    "an import": [{"ansible.builtin.import_tasks": "bad.yml"}],
    "an include": [{"ansible.builtin.include_tasks": "{{ 'bad' }}.yml"}],
    "another role": [{"ansible.builtin.include_role": {"name": "cairn.hci.one", "tasks_from": "bad"}}],
    "one turn of a loop": [COMMAND | {"loop": [1, 2], "when": "item == 2"}],
    "a loop without a list": [file() | {"loop": "{{ nothing }}"}],
    "an unknown keyword": [file() | {"until": "false"}],
    "a block with more": [{"block": [file()], "always": [COMMAND]}],
    "an undefined variable": [file("{{ nothing }}")],
    "a wrong argument": [{"cairn.hci.ceph_key": {"colour": "red"}}],
    "a module that only Ansible runs": [{"cairn.hci.ceph_flag": {"name": "noout"}}],
    "a step that only Ansible runs": [{"cairn.hci.step": {"ceph_purge": {"fsid": "f"}}}],
    "an unknown step": [{"cairn.hci.step": {"nothing": {}}}],
    "a task for another host": [KEY | {"delegate_to": "b"}],
    "an assertion that fails": [{"ansible.builtin.assert": {"that": ["true", "false"]}}],
    "a result that the task calls a change": [file() | {"register": "r", "changed_when": "r is not changed"}],
}


@pytest.mark.parametrize("case", [*IDLE, *BUSY])
def test_only_a_role_that_surely_does_nothing_has_no_work(role, case):
    role(*(IDLE | BUSY)[case])
    assert Host().has_work() == (case in BUSY)


@pytest.mark.parametrize("answer", [{"changed": True}, {"failed": True}, {"warnings": ["Look."]}, {}])
@pytest.mark.parametrize("task", [KEY, FOR_ALL, file("wrong"), file(path="/not/reported")])
def test_the_library_decides_what_the_report_does_not_show(role, task, answer):
    role(task)
    host = Host(answer=answer)
    assert host.has_work()
    assert [call.check_mode for calls in host.requests for call in calls] == [True]


def test_an_error_with_the_call_of_one_role_does_not_hide_the_work_of_another(role):
    role(KEY, **{"two/tasks/main.yml": [FOR_ALL]})
    found = Host().rehearsal
    found.ask = lambda _calls: 1 / 0
    assert [found.has_work("one"), found.has_work("two")] == [False, True]
    assert found.reasons.keys() == {"one", "two"}


def test_calls_go_together_until_one_is_needed(role):
    role(KEY, KEY, FOR_ALL, file(), KEY)
    host = Host()
    assert not host.has_work()
    assert [len(calls) for calls in host.requests] == [3, 1]


@pytest.mark.parametrize(("secret", "work"), [("right", False), ("new", True), (None, True)])
def test_another_node_takes_the_results_of_the_speaker(role, secret, work):
    role(FOR_ALL, file("{{ key.secret }}"))
    speaker = Host(answer={"secret": secret} if secret else {})
    speaker.has_work()
    assert Host("b", answer={}, shared=speaker.rehearsal.shared).has_work() == work


@pytest.mark.parametrize(("given", "work"), [({}, False), ({"default": "other"}, True), ({"own": "other"}, True)])
def test_variables_have_the_precedence_of_ansible(role, given, work):
    """-e would override the role's own variable, and the inventory would not: only Ansible knows where it is from."""
    files = {"one/vars/main.yml": {"own": "{{ default }}"}, "cairn/defaults/main.yml": {"default": "right"}}
    role(file("{{ lookup('template', 'a.j2') }}"), **files, **{"one/templates/a.j2": "{{ own }}"})
    assert Host(answer={}, **given).has_work() == work


def test_a_cluster_without_other_pools_has_no_work_for_them():
    host = Host(cairn_plan={"ceph": {"exists": True}, "nodes": {"a": {"pools": {}}}})
    assert not host.rehearsal.has_work("pools")


def test_a_reason_quotes_no_error(role):
    role(file("{{ 'hunter2' | from_json }}") | {"name": "Write"})
    host = Host()
    assert host.has_work()
    assert host.rehearsal.reasons["one"].startswith("Write (")
    assert "hunter2" not in host.rehearsal.reasons["one"]


@pytest.mark.parametrize(
    ("busy", "run"),
    [
        ((), []),
        (("base",), NAMES[NAMES.index("base") :]),
        (("ha",), NAMES[NAMES.index("ha") :]),
        (("backup", "monitoring"), ["backup", "monitoring"]),
        (("vm",), ["vm", "dns"]),
    ],
)
def test_work_brings_along_the_parts_that_it_may_disturb(busy, run):
    asked = []
    assert with_work(SITE, lambda part: asked.append(part.name) or part.name in busy) == run
    assert set(asked) & set(run) == set(busy)


@pytest.mark.parametrize(
    ("only", "skipped", "selected"),
    [(["all"], [], True), (["vm"], [], True), (["tagged"], [], True), (["ceph"], [], False), (["all"], ["vm"], False)],
)
def test_tags_select_parts(only, skipped, selected):
    assert Part("dns", frozenset({"dns", "vm"})).is_selected(only, skipped) == selected
