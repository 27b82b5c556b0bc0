"""Modules that run from the library of a node. Here, this machine is the node."""

from __future__ import annotations

import datetime
import shutil
import subprocess
import sys

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import calls as on_node_calls
from ansible_collections.cairn.hci.plugins.module_utils.base import library as on_node
from ansible_collections.cairn.hci.plugins.plugin_utils.runs import library, programs

CODE = on_node.FOLDER


@pytest.fixture
def installed(tmp_path, monkeypatch):
    monkeypatch.setattr(on_node, "VERSIONS", tmp_path / "library")
    folder = on_node.VERSIONS / on_node.digest() / on_node.INSIDE / "base"
    folder.mkdir(parents=True)
    for name in ("basics", "calls", "command", "config_file", "problem", "resource"):
        shutil.copy(CODE / f"base/{name}.py", folder)
    return folder


def run(*calls):
    done = subprocess.run(library.command(), shell=True, input=library.request(calls), capture_output=True, check=False)
    return done.returncode, library.results(calls, done.stdout.decode())


def file(path, check_mode=False, **options):
    owners = {"owner": path.parent.owner(), "group": path.parent.group()} if path.parent.exists() else {}
    return library.call("config_file", {"path": str(path)} | owners | options, check_mode=check_mode)


def test_calls_predict_and_act_in_their_order(installed, tmp_path):
    calls = [file(tmp_path / "a", check, content="text") for check in (True, False, False)]
    status, results = run(*calls)
    assert (status, [result["changed"] for result in results]) == (0, [True, True, False])
    assert (tmp_path / "a").read_text() == "text"


def test_nothing_follows_a_failure(installed, tmp_path):
    _status, results = run(file(tmp_path / "a"), file(tmp_path / "b", content="text"))
    assert [result["failed"] for result in results] == [True]
    assert not (tmp_path / "b").exists()


def test_a_secret_is_masked_as_ansible_would(installed, tmp_path):
    _status, results = run(file(tmp_path / "hunter2", secret="hunter2"))
    assert results[0]["files"][0]["path"] == f"{tmp_path}/********"
    assert "hunter2" not in str([result["files"] for result in results])


def test_a_node_prints_no_secret(installed, tmp_path):
    """-vvv shows its output as it is."""
    given = library.request([file(tmp_path / "hunter2", secret="hunter2")])
    output = subprocess.run(library.command(), shell=True, input=given, capture_output=True, check=True).stdout
    assert b'"path": "%s/********"' % bytes(tmp_path) in output


def test_what_a_resource_hides_does_not_leave_the_node(monkeypatch):
    result = {"msg": "a key!", "keys": ({"a key"},), "warnings": ["a key?"], "hidden": ["a key", "key"]}
    monkeypatch.setattr(on_node_calls, "named", lambda _name: lambda *_arguments: result)
    call = dict.fromkeys(("work", "target", "params", "check_mode", "detail")) | {"secrets": []}
    expected = {"msg": "********!", "keys": [["VALUE_SPECIFIED_IN_NO_LOG_PARAMETER"]], "warnings": ["********?"]}
    assert on_node_calls.prepare([call])[0]() == expected


def test_a_node_gives_no_orders_to_ansible(tmp_path):
    output = '{"changed": true, "add_host": {}, "_ansible_notify": [], "ansible_facts": {}}'
    assert library.results([file(tmp_path / "a")], output) == [{"changed": True}]


def test_a_node_without_the_library_takes_all_input():
    """Otherwise, Ansible calls it unreachable."""
    with subprocess.Popen(library.command(), shell=True, stdin=subprocess.PIPE) as process:
        process.stdin.write(b" " * 2**20)
    assert process.returncode == library.MISSING


@pytest.mark.parametrize("damage", ["gone", "calls.py", "config_file.py"])
def test_a_missing_or_damaged_library_does_nothing(installed, tmp_path, damage):
    if damage == "gone":
        shutil.rmtree(on_node.VERSIONS)
    else:
        (installed / damage).write_text("def (")
    assert run(file(tmp_path / "a", content="text")) == (library.MISSING, [])


@pytest.mark.parametrize(
    ("module", "arguments"),
    [
        ("config_file", {"path": "/a", "colour": "red"}),
        ("config_file", {}),
        ("config_file", {"path": "~/a", "content": ""}),
        ("config_file", {"files": [{"path": "$HOME/a", "content": ""}]}),
        ("ceph_purge", {"fsid": "f"}),
        ("cloud_init_seed", {"name": "a", "user_data": {"expiredate": datetime.date(2030, 1, 1)}}),
    ],
)
def test_ansible_keeps_what_only_it_can_do_or_explain(module, arguments):
    assert library.call(module, arguments, check_mode=False) is None


def test_the_code_of_each_entry_is_in_the_library_and_needs_no_ansible():
    names = [path.stem for path in CODE.parent.glob("modules/*.py") if "\nENTRY = " in path.read_text()]
    names += library.STEPS - library.ALWAYS_SENT
    assert {"vm", "vm_steps"} <= set(names)
    targets = {library.entry_of(name).target.__module__ for name in names}
    assert [target for target in targets if ".module_utils." not in target] == []
    targets.add(f"{programs.PACKAGE}.engines.image.download")
    program = f"import sys; sys.modules['ansible'] = None; import {', '.join(targets)}"
    subprocess.run([sys.executable, "-c", program], cwd=CODE.parents[4], check=True)
