"""People clone the inventory and push to it, with git itself and the real hook."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest
from cairn.models import AuditSearch
from cairn.server.audit import AuditLog, ssh
from cairn.server.inventory import Inventory
from jinja2 import Template

from .conftest import HOSTS

GATE = Path(__file__).parents[3] / "roles/manager/templates/git.sh.j2"
MANAGER = Path(__file__).parents[3] / "manager"


class Clone:
    """A clone on somebody's laptop."""

    def __init__(self, inventory: Inventory, path: Path) -> None:
        self.path = path
        self.environment = os.environ | {
            "GIT_CONFIG_GLOBAL": "/dev/null",
            "SSH_CONNECTION": "192.0.2.5 50000 192.0.2.10 22",
            **{f"GIT_{who}_{what}": "ops2" for who in ("AUTHOR", "COMMITTER") for what in ("NAME", "EMAIL")},
        }
        self.git("clone", "--quiet", str(inventory.git.path), ".")

    def git(self, *arguments: str) -> str:
        """Run git, and return what it says."""
        self.path.mkdir(exist_ok=True)
        done = subprocess.run(
            ["git", *arguments], cwd=self.path, env=self.environment, capture_output=True, text=True, check=False
        )
        return done.stdout + done.stderr

    def write(self, old: str, new: str, title: str) -> None:
        """Commit a change of the inventory."""
        file = self.path / "hosts"
        file.write_text(file.read_text().replace(old, new))
        self.git("commit", "--quiet", "--all", "--message", title)


@pytest.fixture
def clone(inventory: Inventory, tmp_path: Path) -> Clone:
    """A clone of a repository that has the hook."""
    settings = tmp_path / "manager.json"
    settings.write_text(inventory.settings.model_dump_json())
    for name, module in (("pre-receive", "receive"), ("post-receive", "received")):
        hook = inventory.git.path / "hooks" / name
        command = f"{sys.executable} -m cairn.server.inventory.{module} {settings}"
        hook.write_text(f"#!/bin/sh\nPYTHONPATH={MANAGER}:{MANAGER.parent}/collections exec {command}\n")
        hook.chmod(0o755)
    return Clone(inventory, tmp_path / "clone")


def test_push(inventory: Inventory, clone: Clone) -> None:
    clone.write("vm_memory: 4GiB", "vm_memory: 8GB8", "db1: more memory")
    assert "db1: vm_memory: '8GB8' is not a size" in clone.git("push")
    assert inventory.declared().vms["db1"]["vm_memory"] == "4GiB"
    clone.write("vm_memory: 8GB8", "vm_memory: 8GiB", "db1: 8 GiB")
    assert "main -> main" in clone.git("push")
    assert inventory.declared().vms["db1"]["vm_memory"] == "8GiB"
    pushed = inventory.log("db1")[0]
    assert (pushed.title, pushed.author) == ("2 changes pushed with git: db1", "ops2")
    assert pushed.edits[0].settings == {"vm_memory": "8GiB"}
    assert "+    db1: {ansible_host: 192.0.2.102, vm_memory: 8GiB}" in pushed.diff
    entries = AuditLog(inventory.settings).search(AuditSearch(who="ops2", kind="change", text="192.0.2.5"))
    assert [(one.result, one.id) for one in entries] == [("done", inventory.head()[:12]), ("refused", "")]


def test_a_push_does_not_doubt_the_manager(bring):
    found = bring({"hosts": HOSTS + "manager:\n  hosts:\n    console: {ansible_host: 192.0.2.10}\n"})
    assert [one for one in found.doubts(found.head()) if "manager" in one] == []


def test_history_stays(clone: Clone) -> None:
    clone.write("vm_memory: 4GiB", "vm_memory: 8GiB", "db1: 8 GiB")
    clone.git("push")
    clone.git("reset", "--quiet", "--hard", "HEAD^")
    clone.write("vm_memory: 4GiB", "vm_memory: 6GiB", "db1: 6 GiB")
    assert "undo changes of others" in clone.git("push", "--force")
    assert "can't be deleted" in clone.git("push", "origin", ":main")


def test_keys_stay_out(clone: Clone) -> None:
    (clone.path / "id_rsa").write_text("-----BEGIN OPENSSH PRIVATE KEY-----\n")
    clone.git("add", "id_rsa")
    clone.git("commit", "--quiet", "--message", "A key")
    clone.git("rm", "--quiet", "id_rsa")
    clone.git("commit", "--quiet", "--message", "No key")
    assert "id_rsa is a private key, which doesn't belong in git" in clone.git("push")


@pytest.mark.parametrize(
    ("role", "command", "may"),
    [
        ("look", "git-upload-pack 'inventory.git'", True),
        ("change", "git-receive-pack 'inventory.git'", True),
        ("look", "git-receive-pack 'inventory.git'", False),
        ("operate", "git receive-pack 'inventory.git'", False),
        ("look", "git\treceive-pack 'inventory.git'", False),
        ("change", "sh", False),
        ("change", "", False),
    ],
)
def test_ssh_opens_only_the_inventory(inventory: Inventory, tmp_path: Path, role: str, command: str, may: bool) -> None:
    gate = tmp_path / "git.sh"
    (tmp_path / "note").write_text(f'echo "$@" >>{tmp_path}/calls')
    script = Template(GATE.read_text()).render(manager_collection="", manager_collections="")
    gate.write_text(script.replace("/usr/bin/python3 -P -m cairn.server.", f"sh {tmp_path}/note "))
    environment = {"PATH": os.environ["PATH"], "SSH_ORIGINAL_COMMAND": command}
    said = subprocess.run(
        ["sh", gate, "ops2", role],
        cwd=inventory.git.path.parent,
        env=environment,
        input="0000",
        capture_output=True,
        text=True,
        check=False,
    )
    assert (inventory.head() in said.stdout) == may, said
    assert (tmp_path / "calls").read_text().splitlines()[-1] == f"audit.ssh {'' if may else said.stderr}".strip()


@pytest.mark.parametrize(("refusal", "result"), [([], "done"), (["Not you."], "refused")])
def test_a_login_by_ssh_is_recorded(inventory, monkeypatch, refusal, result):
    monkeypatch.setattr(ssh, "load", lambda: inventory.settings)
    monkeypatch.setattr(sys, "argv", ["ssh", *refusal])
    monkeypatch.setenv("GIT_COMMITTER_NAME", "ops2")
    monkeypatch.setenv("SSH_ORIGINAL_COMMAND", "mysql -pSesame")
    ssh.main()
    (entry,) = AuditLog(inventory.settings).search(AuditSearch(kind="login"))
    assert (entry.who, entry.what, entry.result) == ("ops2", "SSH: another command", result)
