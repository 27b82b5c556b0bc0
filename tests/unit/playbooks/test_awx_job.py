"""A job of AWX has the same inventory as the console and ansible-playbook, and only talks to servers that it knows."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

import pytest
from ansible import context
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.plugin_utils.bootstrap import awx_job
from ansible_collections.cairn.hci.plugins.plugin_utils.read.way import login

from tests.awx import SETTINGS, set_up
from tests.unit.programs import ROOT, ansible

HOSTS = """
nodes:
  hosts: {node1: , node2: , dead: }
  vars: {network_bridges: {lan: {pool: 192.0.2.100-192.0.2.110}}, ansible_ssh_common_args: -o StrictHostKeyChecking=no}
manager: {hosts: {console: }}
vms:
  hosts: {web1: {vm_image: debian, vm_nics: [{network: lan}]}}
  vars: {vm_vcpus: 4}
"""
# Each host is a folder with its `key` and its files. The real ssh says what the options come to.
SSH = f"""#!{sys.executable} -IS
import os, subprocess, sys
root = os.path.dirname(sys.argv[0])
shown = subprocess.check_output(["/usr/bin/ssh", "-qG", "-F/dev/null", *sys.argv[1:]], text=True)
own = dict(line.split(" ", 1) for line in shown.splitlines())
home, file, checking = f"{{root}}/{{own['hostname']}}", own["userknownhostsfile"], own["stricthostkeychecking"]
def fail(text):
    print(text, file=sys.stderr)
    sys.exit(255)
if not os.path.isdir(home):
    fail("Connection refused")
lines = open(file).read().splitlines() if os.path.exists(file) else []
known = [line.split(" ", 1)[1] for line in lines if own.get("hostkeyalias") in line.split(" ")[0].split(",")]
if checking != "false" and open(f"{{home}}/key").read() not in known and (known or checking != "accept-new"):
    fail("Host key verification failed.")
command = sys.argv[-1].replace("/etc/ssh/ssh_host_*_key.pub", home + "/key").replace("runuser -u cairn -- ", "")
command = command.replace("/etc/cairn/", home + "/").replace("/var/lib/", home + "/")
os.execvpe("sh", ["sh", "-c", command], os.environ | {{"LOGIN": own["user"]}})
"""
PLAYS = """
- import_playbook: {root}/playbooks/steps/read.yml
- hosts: nodes,manager
  gather_facts: false
  ignore_unreachable: true
  tasks:
    - {{raw: "true", register: said}}
- hosts: node1
  gather_facts: false
  tasks:
    - debug:
        msg: >-
          reached {{{{ groups['all'] | map('extract', hostvars) | selectattr('said.rc', 'defined')
          | map(attribute='inventory_hostname') | sort | join(',') }}}} of {{{{ groups['nodes'] | join(',') }}}};
          vcpus {{{{ hostvars.web1.vm_vcpus }}}}; {{{{ hostvars.web1.cairn_pool.logins[0] | join(' ') }}}}
"""


def git(folder: Path, *words: str | Path) -> None:
    subprocess.run(["git", "-C", folder, "-c", "user.name=a", "-c", "user.email=a@b", *words], check=True)


def write(folder: Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


def history(folder: Path, *commits: tuple[str, dict[str, str]]) -> Path:
    """Make a repository in which each commit has exactly its files, and return a bundle of it."""
    folder.mkdir(parents=True)
    git(folder, "init", "-q", "--initial-branch=main")
    for title, files in commits:
        git(folder, "rm", "-rq", "--ignore-unmatch", ".")
        write(folder, files)
        git(folder, "add", ".")
        git(folder, "commit", "-qm", title)
    git(folder, "bundle", "create", "-q", ".git/bundle", "main")
    return folder / ".git/bundle"


FILES = {"hosts": HOSTS, "group_vars/all.yml": "vm_vcpus: 1\n"}
FIRST = ("The inventory, as it was before the manager", FILES)
# In the console, somebody has added two nodes, and given the VMs another size.
LATER = ("Add nodes", {"hosts": HOSTS.replace("dead: ", "dead: , node3: , node4: "), "host_vars/web1": "vm_vcpus: 2\n"})


@pytest.fixture
def job(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    """`job(**extra_vars)` runs as AWX would after an import that has left out the disabled host `dead`."""
    names = ("node1", "node2", "node3", "node4", "console")
    write(tmp_path, {f"{name}/key": f"ssh-ed25519 {name}" for name in names} | {"ssh": SSH})
    write(tmp_path / "project", FILES)
    groups = {"nodes": {"hosts": ["node1", "node2"]}, "manager": {"hosts": ["console"]}}
    groups["vms"] = {"hosts": ["web1"], "vars": {"vm_vcpus": 4}}
    imported = json.dumps(groups | {"_meta": {"hostvars": {}}})
    write(tmp_path, {"inventory/hosts": f"#!/bin/sh\necho '{imported}'", "play.yml": PLAYS.format(root=ROOT)})
    for name in ("ssh", "inventory/hosts"):
        (tmp_path / name).chmod(0o700)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    own = {"awx_job_id": 1, "awx_inventory_source": f"{tmp_path}/project/hosts", "ansible_become": False}
    own["awx_host_keys"] = "".join(f"{name} ssh-ed25519 {name}\n" for name in ("node1", "node2", "console"))

    def run(**given):
        words = ("-i", tmp_path / "inventory", tmp_path / "play.yml", "-u", "admin", "-e", json.dumps(own | given))
        done = ansible("playbook", *words, **SETTINGS)
        print(done.stdout, done.stderr)
        return " ".join((done.stdout + done.stderr).replace("''", "'").split())

    return run


def test_a_job_has_the_values_of_the_files_and_refuses_another_host_key(job, tmp_path):
    """AWX's import lets `vars:` outrank group_vars/all.yml. Our own ssh commands check the key, too, and name -u."""
    write(tmp_path, {"node2/key": "ssh-ed25519 stranger"})
    said = job()
    assert "reached console,node1 of node1,node2; vcpus 1; ssh -o StrictHostKeyChecking=yes -o UserKnownHosts" in said
    assert "admin@node1" in said


def test_a_job_takes_the_inventory_and_the_host_keys_of_the_manager(job, tmp_path):
    """node2 was replaced and node3 added in the console. Nobody has compared the key of node4."""
    bundle = history(tmp_path / "work", FIRST, LATER)
    git(tmp_path, "clone", "-q", "--bare", bundle, "console/cairn/inventory.git")
    known = "node2,192.0.2.12 ssh-ed25519 new\nnode3,192.0.2.13 ssh-ed25519 node3\n"
    write(tmp_path, {"node2/key": "ssh-ed25519 new", "console/known_hosts": known})
    said = job()
    assert "This job uses the manager's inventory" in said
    assert "reached console,node1,node2,node3 of node1,node2,node3,node4; vcpus 2;" in said


@pytest.mark.slow
def test_a_node_s_copy_counts_while_a_stranger_has_the_manager_s_address(job, tmp_path):
    for node, name, commits in (("node1", "1-1-a", [FIRST]), ("node2", "2-2-b", [FIRST, LATER])):
        (tmp_path / node / "cairn-inventory").mkdir()
        history(tmp_path / name, *commits).rename(tmp_path / node / f"cairn-inventory/{name}.bundle")
    write(tmp_path, {"console/known_hosts": "node3 ssh-ed25519 node3\n"})
    said = job(awx_host_keys="node1 ssh-ed25519 node1\nnode2 ssh-ed25519 node2\n")
    assert "reached node1,node2 of node1,node2,node3,node4; vcpus 2;" in said
    assert "The manager's inventory has changed since the check" in job(checked_inventory="a" * 40)


@pytest.mark.slow
def test_a_job_without_pinned_keys_is_refused(job):
    said = job(awx_host_keys="")
    assert "This job would accept any host key of node1; run" in said
    assert "reached" not in said


@pytest.mark.slow
def test_awx_yml_pins_the_keys_of_the_servers_that_answer(job, tmp_path):
    (tmp_path / "project/hosts").write_text(HOSTS + "all: {vars: {ansible_host_key_checking: false}}\n")
    made = set_up(tmp_path, tmp_path / "project/hosts")
    pinned = made["credential", "mine: Host keys"]["inputs"]["known_hosts"].splitlines()
    assert sorted(pinned) == [f"{name} ssh-ed25519 {name}" for name in ("console", "node1", "node2")]
    assert made["credential_type", "Host keys"]["injectors"] == {"extra_vars": {"awx_host_keys": "{{ known_hosts }}"}}
    assert made["job_template", "mine: Show the cluster"]["credentials"] == ["mine: Host keys"]


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr(awx_job, "ANSWERS", tmp_path / "answers")
    (tmp_path / "answers").mkdir()
    write(tmp_path / "project", FILES | {"debian.qcow2": "QFI\0"})
    return tmp_path / "project"


@pytest.mark.parametrize("source", ["hosts", "."])
def test_the_manager_s_files_replace_the_project_s_whose_own_changes_are_named(project, tmp_path, source):
    history(tmp_path / "work", FIRST, LATER).rename(awx_job.ANSWERS / awx_job.MANAGER_BUNDLE)
    write(project, {"host_vars/node1": "ha_witness: true\n"})
    assert awx_job.take_from_manager(project / source)["unshared"] == ["host_vars/node1"]
    found = {str(path.relative_to(project)): path.read_text() for path in project.rglob("*") if path.is_file()}
    assert found == LATER[1] | {"debian.qcow2": "QFI\0"}
    with pytest.raises(ResourceError, match=r"has no file other\.yml"):
        awx_job.take_from_manager(project / "other.yml")


def test_the_project_leads_until_people_change_the_manager_s_inventory(project, tmp_path):
    undone = ("The inventory with which alice ran site.yml", {"hosts": "old"})
    history(tmp_path / "work", FIRST, LATER, undone).rename(awx_job.ANSWERS / awx_job.MANAGER_BUNDLE)
    assert (awx_job.take_from_manager(project / "hosts"), (project / "hosts").read_text()) == ({}, HOSTS)


@pytest.mark.parametrize(
    ("variables", "words"),
    [
        ({}, "-4 -o ConnectTimeout=5 -o StrictHostKeyChecking=no -i given admin@node1"),
        ({"ansible_host_key_checking": True, "ansible_user": "root"}, "-4 -o ConnectTimeout=5 -i given root@node1"),
        (
            {"ansible_ssh_host_key_checking": "yes", "ansible_ssh_user": "u", "ansible_ssh_port": 22}
            | {"ansible_ssh_host": "h", "ansible_private_key_file": "own", "ansible_ssh_common_args": "-6"},
            "-6 -o ConnectTimeout=5 -i own -p 22 u@h",
        ),
    ],
)
def test_our_own_ssh_commands_log_in_as_ansible_does(monkeypatch, variables, words):
    monkeypatch.setattr("ansible.constants.HOST_KEY_CHECKING", False)
    given = {"remote_user": "admin", "private_key_file": "given", "ssh_common_args": "-4"}
    monkeypatch.setattr(context, "CLIARGS", given)
    assert " ".join(login("node1", variables)) == f"ssh {words}"
