"""Groups are created, joined and left by edits, in all kinds of inventories."""

from __future__ import annotations

import pytest
from cairn.models import Edit

from ..conftest import HOSTS, OPS1

# Only its group makes app1 a VM, and that has all its settings.
NESTED = f"""{HOSTS}  children:
    small:
      vars: {{vm_vcpus: 3}}
      hosts:
        app1:
          ansible_host: 192.0.2.103
          vm_user: "{{{{ inventory_hostname }}}}-admin"
          vm_notes: !unsafe |
            two {{{{ lines
            of text
          vm_disks:
            - size: 30GiB
    outer:
      children:
        inner:
          hosts:
            db1:
    gone: {{vars: {{vm_state: absent}}}}
"""
INI = {
    "hosts": "[nodes]\nnode1\nnode2\nnode3\n[vms]\nweb1\n[small]\napp1 vm_vcpus=3\n[vms:children]\nsmall\n",
    "group_vars/vms.yml": "vm_disks: [{size: 1GiB}]\n",
}


def group(name, **how):
    return Edit(host=name, whole_group=True, **how)


def commit(inventory, *edits):
    draft = inventory.draft(edits)
    assert draft.problems == []
    inventory.advance(inventory.write(draft, "", OPS1), draft.before.commit, "test", OPS1)
    return draft


@pytest.mark.parametrize("files", [{"hosts": HOSTS}, INI], ids=["yaml", "ini"])
def test_the_life_of_a_group_changes_no_vm(bring, files):
    inventory = bring(files)
    vms = inventory.declared().vms
    made = commit(inventory, group("web", new=True), group("empty", new=True), Edit(host="web1", join=["web"]))
    assert made.title == "web, empty: new group; web1: joins web"
    assert (made.after.groups["web"], made.after.groups["empty"], made.after.vms) == (["web1"], [], vms)
    moved = commit(inventory, Edit(host="web1", join=["empty"], leave=["web"])).after
    assert (moved.labels("web1")["groups"], moved.vms) == (["empty"], vms)
    edits = Edit(host="web1", leave=["empty"]), group("empty", remove=True), group("web", remove=True)
    after = commit(inventory, *edits).after
    assert (after.groups.keys() & {"web", "empty"}, after.vms) == (set(), vms)


def test_a_vm_that_leaves_keeps_its_own_settings_as_they_are_written(bring):
    left = commit(bring({"hosts": NESTED}), Edit(host="app1", leave=["small"]))
    assert left.after.vms["app1"] == left.before.vms["app1"] | {"vm_vcpus": 1}
    assert "{{ inventory_hostname }}-admin" in left.files["hosts"]


def test_in_ini_its_line_moves(bring):
    left = commit(bring(INI), Edit(host="app1", leave=["small"]))
    assert (left.after.vms, left.after.groups["small"]) == (left.before.vms, [])


def test_what_is_refused(bring):
    inventory = bring({"hosts": NESTED})
    for edit, words in (
        (Edit(host="web1", join=["smal"]), "did you mean small"),
        (Edit(host="web1", join=["nodes"]), "belongs to the cluster"),
        (Edit(host="web1", leave=["vms"]), "belongs to the cluster"),
        (Edit(host="node1", join=["small"]), "no VM node1"),
        (Edit(host="web1", join=["small"], leave=["small"]), "both join and leave"),
        (Edit(host="db1", leave=["outer"]), "through a range or another group"),
        (Edit(host="web1", join=["gone"]), "only created or removed by its name"),
        *((group(name, new=True), "already") for name in ("small", "web1", "manager", "storage_vms")),
        *((group(name, new=True), "not a name") for name in ("a b", "{{ a }}", "1st", "a\n")),
        (group("small", remove=True), "still has VMs"),
        (group("gone", remove=True), "has settings"),
    ):
        assert words in " ".join(one.text for one in inventory.preview([edit])[1]), edit
