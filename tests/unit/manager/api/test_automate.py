"""The examples of "Automate it" work in a folder outside the checkout, with only a token. So do their failures."""

from __future__ import annotations

import json
import os
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.manager import Manager as Api
from cairn.models import ChangeState
from cairn.server.inventory.reader import Reader

from ..demo.manager import ROOT, demo_manager
from ..demo.served import Served, join, serve
from . import test_cli
from .conftest import Server
from .test_handbook import HANDBOOK, examples
from .test_wanted import fail_runs

PAGE = "automate.md"
BUILD = [f"build{number}" for number in range(1, 6)]
cairn = test_cli.cairn


@pytest.fixture
def served(tmp_path_factory: pytest.TempPathFactory, reader: Reader) -> Iterator[Served]:
    """A manager whose runs take a moment, so that clients have to wait."""
    with serve(demo_manager(tmp_path_factory.mktemp("manager"), reader, 0.01)) as found:
        yield found


@pytest.fixture
def server(served: Served) -> Server:
    return Server(served.url, served.parts.settings.home / "ca.pem", served.parts.settings.home)


@pytest.fixture
def login(served: Served, server: Server) -> dict[str, str]:
    token = served.parts.users.start(served.parts.users.person("ops1"), "test")
    return {"url": server.url, "token": token, "ca": str(server.authority)}


@pytest.fixture
def shell(login: dict[str, str], server: Server, tmp_path: Path) -> Any:
    """Return a function that runs commands beside the page's files, and returns their output."""
    for name, text in re.findall(r"as `(\S+)`:\n\n```yaml\n(.*?)```", (HANDBOOK / PAGE).read_text(), re.DOTALL):
        (tmp_path / name).write_text(text)
    environment = {f"CAIRN_{name.upper()}": value for name, value in login.items()}
    environment |= {"HOME": str(tmp_path), "PATH": server.environment["PATH"], "CURL_CA_BUNDLE": login["ca"]}
    environment |= {"ANSIBLE_COLLECTIONS_PATH": str(ROOT / "collections"), "LANG": "C.UTF-8"}
    environment |= {name: value for name, value in os.environ.items() if name.startswith("PYTHON")}

    def run(script: str) -> str:
        pipes: Any = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        command = ["bash", "-euo", "pipefail", "-c", script]
        done = subprocess.run(command, cwd=tmp_path, env=environment, text=True, check=False, **pipes)
        assert done.returncode == 0, done.stdout
        return str(done.stdout)

    return run


def live(served: Served, start: str) -> list[str]:
    return sorted(vm.name for vm in served.parts.cluster.state().vms if vm.name.startswith(start))


def applied(served: Served) -> list[str]:
    """Return the titles of the changes that a test has applied, the first one first."""
    return [one.title for one in reversed(served.parts.changes.list(only=lambda one: bool(one.since)))]


@pytest.mark.slow
def test_a_playbook_creates_five_vms_once_and_removes_them_by_tag(served: Served, shell: Any) -> None:
    check, create, again, remove = examples(PAGE, "ansible-playbook").strip().splitlines()
    output = shell(check)
    assert ("changed=1" in output, bool(re.search(r'^\+ +"vm_protected": true', output, re.MULTILINE))) == (True, True)
    assert live(served, "build") == applied(served) == []
    assert "changed=1" in shell(create)
    assert live(served, "build") == BUILD
    assert "changed=0" in shell(again)
    assert len(applied(served)) == 1
    assert "build1 stays, because it has vm_protected." in shell(remove)
    assert live(served, "build") == ["build1"]
    assert len([one for one in served.parts.cluster.stored_images() if one.trashed and one.owner in BUILD]) == 4


@pytest.mark.slow
def test_the_file(served: Served, shell: Any) -> None:
    check, apply = examples(PAGE, "cairn apply").strip().splitlines()
    assert "+    shop1:" in shell(check)
    assert live(served, "shop") == []
    assert re.search(r"security-group +https +created", shell(apply))
    assert (live(served, "shop"), len(applied(served))) == (["shop1"], 1)
    assert json.loads(shell("cairn apply - --json < shop.yml"))["changed"] is False


@pytest.mark.slow
def test_the_requests(served: Served, shell: Any) -> None:
    assert "jump1: memory 1 → 2 GiB" in shell(examples(PAGE, r"api\(\)"))
    assert applied(served) == [
        *("ssh: new security group", "jump1: new VM", "jump1: memory 1 → 2 GiB"),
        *("jump1: removed", "ssh: security group removed"),
    ]


@pytest.mark.slow
def test_etags_pass_through_another_manager(served: Served, tmp_path: Path, reader: Reader) -> None:
    with serve(demo_manager(tmp_path, reader)) as west:
        join(served, "west", west)
        with served.client(cluster="west") as client:
            given = {"headers": {"If-Match": client.http.get("vms/web1").headers["ETag"]}}
            answers = [client.http.put("vms/web1", json={"settings": {"vm_vcpus": cpus}}, **given) for cpus in (3, 4)]
    assert [answer.status_code for answer in answers] == [202, 412]


def test_the_module_needs_one_request_for_a_hundred_vms(
    served: Served, login: dict[str, str], run_module: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    task = {"vms": [{"name": f"many{number}"} for number in range(100)], "settings": {"vm_memory": "256M"}, **login}
    assert run_module("wanted", **task)["changed"]
    assert (len(live(served, "many")), len(applied(served))) == (100, 1)
    asked, ask = [], Api.ask
    monkeypatch.setattr(Api, "ask", lambda *given: asked.append(given[1:3]) or ask(*given))
    assert run_module("wanted", **task)["changed"] is False
    assert asked == [("POST", "wanted")]


def test_the_module_predicts_fails_and_finishes(served: Served, login: dict[str, str], run_module: Any) -> None:
    task = {"name": "web1", "settings": {"vm_memory": "8GiB"}, **login}
    result = run_module("wanted", check_mode=True, **task)
    assert result["diff"] == {"before": {"vm web1": {"vm_memory": "6GiB"}}, "after": {"vm web1": {"vm_memory": "8GiB"}}}
    assert (result["changed"], result["effects"][0]) == (True, "web1: memory 6 → 8 GiB. No restart.")
    assert served.parts.changes.get(result["changes"][0]).state == ChangeState.DISCARDED
    with fail_runs(served.parts):
        result = run_module("wanted", **task)
    assert (result["failed"], "The pool is full." in result["msg"]) == (True, True)
    assert run_module("wanted", check_mode=True, **task)["changed"]
    assert [run_module("wanted", **task)["changed"] for _time in range(2)] == [True, False]
    for wrong, sentence in [
        ({"name": "web1", "settings": {"vm_memroy": "1GiB"}}, "did you mean vm_memory?"),
        ({"tags": ["web"]}, "and state=absent"),
        ({"tags": [], "state": "absent"}, "give at least one"),
        ({"name": "web1", "token": "wrong"}, "refuses the token"),
        ({"name": "web1", "ca": None}, "can't be verified"),
    ]:
        result = run_module("wanted", **(login | wrong))
        assert (result["failed"], sentence in result["msg"]) == (True, True), result


def test_the_command_refuses_fails_and_finishes(served: Served, cairn: test_cli.Run, tmp_path: Path) -> None:
    file = tmp_path / "wanted.yml"
    for content, sentence in [
        (b"", "must have the key vms"),
        (b"vms: [", "this is not YAML"),
        (b"\xff", "UTF-8"),
        (b"vms: [{name: web1, vm_memory: 1GiB}]", "vms.0.vm_memory: Extra inputs"),
        (b"vms: [{state: absent}]", "either a name or tags"),
        (b"vms: [{name: web1, settings: {vm_memory: lots}}]", "'lots' is not a size"),
    ]:
        file.write_bytes(content)
        code, _output, said = cairn("apply", str(file), "--yes")
        assert (code, sentence in said) == (3, True), said
    file.write_text("vms: [{name: web1, settings: {vm_memory: 8GiB}}]")
    with fail_runs(served.parts):
        code, _output, said = cairn("apply", str(file), "--yes")
    assert (code, "The pool is full." in said) == (1, True)
    code, output, _said = cairn("apply", str(file), "--yes", "--json")
    assert (code, [one["state"] for one in json.loads(output)["changes"]]) == (0, ["applied"])
