"""What a manager must not do to its cluster."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest
import yaml
from ansible_collections.cairn.hci.plugins.plugin_utils.common.archive import git_hash

from tests.unit.programs import LOCAL, ROOT, ansible

from .conftest import AWAY, PLAYBOOKS, Play
from .test_lock import first_steps

pytestmark = pytest.mark.slow

HOSTS = {
    "nodes": {"hosts": {"node1": None, "node2": None}},
    "vms": {"hosts": {"console": None}},
    "manager": {"hosts": {"console": None}},
}
BEFORE_THE_MANAGER = {"nodes": {"hosts": {"node1": None}}, "vms": HOSTS["vms"]}
PLANNED = json.dumps({"cairn_plan": {"nodes": {}}, "preflight_digest_key": "key"})
MANAGER_KEY, OTHER_KEY = "ssh-ed25519 AAAA cairn-manager@console\n", "ssh-ed25519 BBBB alice@laptop\n"
# The roles vm and ha apply the settings of all VMs and nodes, whichever one the playbook is about.
APPLIES = re.compile(r"cairn\.hci\.(vm|ha)[,\n]|_site_part: vm")
APPLYING = [name for name in PLAYBOOKS if APPLIES.search(first_steps(ROOT / "playbooks" / name))]


@pytest.fixture
def keys(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The authorized keys of a node in a cluster that has a manager."""
    path = tmp_path / "root/.ssh/authorized_keys"
    path.parent.mkdir(parents=True)
    path.write_text(MANAGER_KEY + OTHER_KEY)
    monkeypatch.setenv("HOME", str(tmp_path / "root"))
    return path


@pytest.mark.parametrize("here", [False, True])
def test_a_run_on_the_manager_keeps_the_collection_that_it_runs_from(play: Play, tmp_path: Path, here: bool) -> None:
    """Even if somebody has edited it. The run ends at the first task that needs a plan."""
    known = {"manager_collections": str(tmp_path), "cairn_node": {"files": {}}}
    options = ("--check", "-e", json.dumps(known | ({"_manager_is_here": True} if here else {})))
    role = {"ansible.builtin.import_role": {"name": "cairn.hci.manager", "tasks_from": "setup"}}
    plays = [{"hosts": "manager", "gather_facts": False, "tasks": [role]}]
    done = play(plays, HOSTS, {}, *options, "--start-at-task", "Install the collection")
    assert "Configure who may use the manager" in done.text
    assert ("Remove the old collection" in done.text) != here


@pytest.mark.parametrize("group", ["manager", "nodes"])
def test_a_host_that_does_not_answer_does_not_end_the_run_here(play: Play, group: str) -> None:
    """The manager may be a VM that this run creates, and preflight has a sentence for a node."""
    hosts = {"nodes": {"hosts": {"node1": None}}}
    assert play("playbooks/steps/inventory.yml", hosts | {group: {"hosts": {"away": AWAY}}}, {}).status == 0


@pytest.mark.parametrize("lenient", [(), ("--check",), ("-e", "_site_is_a_step=true")])
def test_a_manager_that_can_not_be_set_up_fails_the_run(play: Play, lenient: tuple[str, ...]) -> None:
    """Otherwise, a user could keep the access that a successful run seems to have taken away."""
    old = json.dumps({"cairn_node": {"release": "bookworm", "distribution_name": "Debian 12"}})
    done = play("playbooks/steps/manager.yml", HOSTS, {}, "-e", PLANNED, "-e", old, *lenient)
    assert bool(done.status) != bool(lenient)
    assert "The cluster is ready, but its manager console is not." in done.words


@pytest.mark.parametrize("power", ["running", "stopped"])
@pytest.mark.parametrize("renewing", [False, True])
def test_only_the_renewal_of_its_key_needs_the_manager(tmp_path: Path, power: str, renewing: bool) -> None:
    (tmp_path / "hosts").write_text(json.dumps(HOSTS | {"manager": {"hosts": {"console": AWAY | {"vm_power": power}}}}))
    options = ["-e", PLANNED] + ["-e", "manager_renew_age=0"] * renewing
    done = ansible("playbook", "-i", tmp_path / "hosts", ROOT / "playbooks/steps/manager.yml", *options)
    assert bool(done.returncode) == renewing
    assert ("its manager console is not" in " ".join(done.stdout.split())) == (renewing or power == "running")


def test_two_managers_are_refused(play: Play) -> None:
    """Each has an inventory of its own, and would undo what people change on the other."""
    two = HOSTS | {"manager": {"hosts": {"console": None, "other": None}}}
    done = play("playbooks/steps/inventory.yml", two, {})
    assert done.status != 0
    assert "console and other are managers" in done.words


@pytest.mark.parametrize("name", APPLYING)
def test_an_inventory_from_before_the_manager_undoes_nothing(play: Play, keys: Path, name: str) -> None:
    """It lacks the group `manager`, but the nodes still have that manager's key."""
    done = play(f"playbooks/{name}", BEFORE_THE_MANAGER, {})
    assert done.status != 0
    assert "This cluster has the manager console, which isn't in this inventory" in done.words
    assert done.calls == []
    assert keys.read_text() == MANAGER_KEY + OTHER_KEY


@pytest.mark.parametrize("limit", [(), ("--limit", "node2"), ("--limit", "node2,console")])
def test_an_outdated_inventory_undoes_nothing(
    play: Play, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, limit: tuple[str, ...]
) -> None:
    """The manager's git reports a push, and another content of the inventory."""
    (tmp_path / "runuser").write_text('#!/bin/sh\ncase "$*" in *ls-tree*) printf "hosts\\t1";; *) echo 1 push;; esac\n')
    (tmp_path / "runuser").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    done = play("playbooks/site.yml", HOSTS, {}, *limit)
    assert "git clone cairn@console:inventory.git" in done.words
    assert done.calls == []


@pytest.mark.parametrize(
    ("job", "said"),
    [
        ({}, "hosts.yml differ. Launch the job again."),
        ({}, ""),
        ({"inventory_dir": "{{ ansible_inventory_sources[0] | dirname }}"}, "can't find the files of its"),
        ({"_awx_job": {"commit": "1", "unshared": ["host_vars/a"]}}, "changes to host_vars/a have no effect"),
    ],
    ids=["outdated", "current", "without-files", "changed-in-the-project"],
)
def test_a_job_of_awx_undoes_nothing(
    play: Play, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, job: dict[str, str], said: str
) -> None:
    """Its inventory is called hosts, but the files that count are in its project. Somebody has pushed a README."""
    hosts = HOSTS | {"all": {"vars": LOCAL | {"ansible_become": False}}}
    project, files = tmp_path / "project", {"hosts.yml": json.dumps(hosts), "README": "Ours"}
    project.mkdir()
    for name, text in files.items():
        (project / name).write_text(f"{text}\n" if name in said else text)
    listed = "".join(f"{name}\t{git_hash(text.encode())}\n" for name, text in files.items())
    answers = f'*ls-tree*) printf "{listed}";; *reflogs*) echo 1 push;;'
    (tmp_path / "runuser").write_text(f'#!/bin/sh\ncase "$*" in {answers} esac\n')
    (tmp_path / "runuser").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    given = {"awx_job_id": 1, "inventory_dir": str(project), "awx_inventory_source": f"{project}/hosts.yml"} | job
    done = play("playbooks/steps/inventory.yml", HOSTS, {}, "-e", json.dumps(given))
    assert bool(done.status) == bool(said), done.text
    assert said in done.words


def test_a_manager_that_is_gone_is_locked_out(play: Play, keys: Path) -> None:
    assert play("playbooks/steps/inventory.yml", BEFORE_THE_MANAGER, {}, "-e", "manager_ignored=true").status == 0
    assert keys.read_text() == OTHER_KEY
    assert play("playbooks/steps/inventory.yml", BEFORE_THE_MANAGER, {}).status == 0


def test_storage_vms_lock_it_out_too(play: Play, keys: Path) -> None:
    hosts = {"nodes": {"hosts": {"away": AWAY}}, "storage_vms": {"hosts": {"store1": None}}}
    assert play("playbooks/steps/inventory.yml", hosts, {}, "-e", "manager_ignored=true").status == 0
    assert keys.read_text() == OTHER_KEY


def test_a_new_manager_locks_the_old_one_out(play: Play, keys: Path) -> None:
    tasks = yaml.safe_load((ROOT / "roles/manager/tasks/keys.yml").read_text().replace("/root/", "~/"))
    new = "ssh-ed25519 CCCC cairn-manager@other"
    known = {"manager_key_line": new, "manager_closed": ["node1"]}
    tasks = [task for task in tasks if "ansible.builtin.lineinfile" in task]
    assert play([{"hosts": "manager", "gather_facts": False, "vars": known, "tasks": tasks}], HOSTS, {}).status == 0
    assert keys.read_text() == f"{new}\n{OTHER_KEY}"


def test_a_removed_node_locks_the_manager_out_at_the_end() -> None:
    """Not earlier: if the manager runs this, it must be able to run it again."""
    last = yaml.safe_load((ROOT / "playbooks/remove_node.yml").read_text())[-1]
    assert "_removal.departing" in last["hosts"]
    assert [task["ansible.builtin.import_tasks"] for task in last["tasks"]] == ["node/lock_out.yml"]
