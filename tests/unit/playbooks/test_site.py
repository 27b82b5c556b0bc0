"""site.yml is the table of contents of the collection."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest
import yaml
from ansible_collections.cairn.hci.plugins.plugin_utils.work.parts import parts_of

from .conftest import WAITING, Play

PLAYBOOKS = Path(__file__).resolve().parents[3] / "playbooks"
SITE = PLAYBOOKS / "site.yml"
PARTS = parts_of(yaml.safe_load(SITE.read_text()))


def test_site_is_short_and_has_nothing_but_groups_and_roles() -> None:
    assert len(SITE.read_text().splitlines()) <= 32
    keys = {key for play in yaml.safe_load(SITE.read_text()) for key in play}
    assert keys.isdisjoint({"tasks", "pre_tasks", "post_tasks", "handlers"})


def test_site_runs_every_role_but_the_self_test() -> None:
    preflight = PLAYBOOKS.parent / "roles/preflight/tasks/main.yml"  # It runs the role cairn.
    text = "".join(path.read_text() for path in (SITE, preflight, *PLAYBOOKS.glob("steps/*.yml")))
    roles = sorted(path.parent.name for path in PLAYBOOKS.parent.glob("roles/*/tasks"))
    parts = {part.name for part in PARTS}
    assert [role for role in roles if f"cairn.hci.{role}" not in text and role not in parts] == ["selftest"]


def test_no_folder_hides_a_playbook() -> None:
    """`ansible-playbook cairn.hci.site` would try to read a folder `site` instead of `site.yml`."""
    assert [path.name for path in PLAYBOOKS.iterdir() if path.is_dir() and path.with_suffix(".yml").exists()] == []


def test_the_tag_vm_gives_a_new_vm_its_backups_its_mirror_and_its_name() -> None:
    """The manager applies changes of VMs with this tag."""
    assert {part.name for part in PARTS if "vm" in part.tags} >= {"backup", "mirror", "vm", "dns"}


@pytest.mark.parametrize("step", ["consent", "work", "role", "adoption", "verify"])
def test_the_run_ends_with_a_node_that_becomes_unreachable(step: str) -> None:
    """With any_errors_fatal alone, Ansible would go on with the storage VMs, the manager, or the other nodes."""
    plays = yaml.safe_load((PLAYBOOKS / f"steps/{step}.yml").read_text())
    assert [one["name"] for one in plays if one.get("max_fail_percentage") != 0 and one.get("serial") != 1] == []


def test_only_roles_with_work_and_the_right_tag_run(play: Play) -> None:
    world = {"valid": True, "work": ["ceph/pools", "libvirt"]}
    plan = {"pools": [], "external": None}
    given = {"cairn_plan": {"ceph": plan, "speaker": "a", "disks_absent": [], "adoption": {"nodes": [], "disks": {}}}}
    done = play(
        "playbooks/site.yml",
        {"nodes": {"hosts": {"a": None, "b": None}}},
        world,
        "-t",
        "ceph,vm",
        "-e",
        json.dumps(given),
    )
    assert done.status == 0, done.text
    assert [call[:2] for call in done.calls if call[0] != "node_info"][-3:] == [
        ["work_info", "a"],
        ["work_info", "b"],
        ["ceph_pool", "a"],
    ]


def test_only_started_vms_are_waited_for(play: Play) -> None:
    """The others cost neither a process nor a line in the recap."""
    started = {"changed": True, "power": "running"}
    placed = [started | {"name": "new"}, started | {"name": "old", "changed": False}, {"name": "gone", "changed": True}]
    pinned = [started | {"name": "pinned"}]
    nodes = {"a": {"_vm_cluster": {"objects": {"vm": placed}}}, "b": {"_vm_domains": {"objects": {"domain": pinned}}}}
    vms = {"hosts": dict.fromkeys(("new", "old", "gone", "pinned")), "vars": {"vm_wait": 600}}
    done = play(WAITING, {"nodes": {"hosts": nodes}, "vms": vms}, {})
    assert re.findall(r"^(\w+) +: ok=(\d)", done.text, re.MULTILINE) == [("new", "1"), ("pinned", "1")], done.text


def test_libvirt_can_start_at_any_moment_of_the_first_run() -> None:
    """Once it is configured for TLS, it exits without its certificates."""
    text = (PLAYBOOKS.parent / "roles/libvirt/tasks/main.yml").read_text()
    assert text.index("import_tasks: certificates.yml") < text.index("name: Configure libvirt")
