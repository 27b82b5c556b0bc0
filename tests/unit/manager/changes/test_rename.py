"""A VM gets another name wherever the inventory has it."""

from __future__ import annotations

import pytest
from cairn.errors import Conflict, Refused
from cairn.models import ChangeState, Edit, RunState
from cairn.server.changes import Changes

from ..conftest import HOSTS, OPS1
from .conftest import done, texts

# NAME is what has to change.
NODES = """\
    network_routers: {main: {uplink: lan, address: 192.0.2.250/24}}
    network_isolated: {inner: {cidr: 10.1.0.0/24, router: main}}
    network_balancers: {shop: {address: 10.1.0.200, port: tcp/80, vms: [NAME]}}
vms:"""
FILES = {
    "hosts": HOSTS.replace("vms:", NODES).replace("    web1:", "    # web1 sells things\n    NAME:")
    + """\
  children:
    shop:
      hosts:
        "NAME":   # the first one
        web10: {vm_from: 'NAME@monday', vm_user_data: {hostname: web1}}
        web11: {vm_from: "backup:web1"}
manager:
  hosts: {console: }
""",
    "host_vars/NAME/size.yml": "vm_vcpus: 3  # web1 is busy\nvm_nics: [{network: inner}]\n",
    "host_vars/db1.json": '{"vm_start_after": ["NAME", "web10"]}\n',
    "group_vars/manager.yml": "manager_users:\n  - name: shop1\n    vms:\n      - NAME\n",
}
INI = "[nodes]\nnode1\n[vms]\nNAME ansible_host=192.0.2.101 # web1\nweb10\n[shop]\n  NAME:2222\n"


def called(files, name):
    return {file.replace("NAME", name): text.replace("NAME", name) for file, text in files.items()}


def files_of(changes):
    layout = changes.inventory.declared().layout
    return {name: layout.read(name) for name in layout.names}


def rename(changes, new="www1", old="web1"):
    return changes.propose([Edit(host=old, new_name=new)], OPS1)


@pytest.mark.parametrize("files", [FILES, {"hosts": INI, "host_vars/NAME.yml": "vm_vcpus: 3\n"}], ids=["YAML", "INI"])
def test_there_and_back(bring, runs, files):
    changes = Changes(bring(called(files, "web1")), runs)
    base, change = changes.inventory.head(), rename(changes)
    assert (change.title, change.problems) == ("web1: renamed to www1", [])
    for run in (runs.get(change.run), changes.apply(change.id, OPS1)):
        assert (run.verb, run.answers, run.about) == ("rename", {"vm": "web1", "new_name": "www1"}, ["web1", "www1"])
        assert runs.edited[run.id].base == base
    assert files_of(changes) == called(files, "www1")
    assert changes.inventory.git.text("rev-parse", "main^") == base
    back = changes.apply(changes.revert(change.id, OPS1).id, OPS1)
    assert back.answers == {"vm": "www1", "new_name": "web1"}
    assert files_of(changes) == called(files, "web1")


def test_the_prediction(bring, runs):
    runs.effects = []
    assert texts(rename(Changes(bring(called(FILES, "web1")), runs))) == [
        "hosts, line 28 mentions web1, and stays as it is.",
        "hosts, line 29 mentions web1, and stays as it is.",
        "web1 is shut down, and starts again as www1. It keeps its disks, snapshots and backups.",
        "It gets a new MAC address in inner; adapt fixed DHCP leases.",
        "vm_start_after of db1 gets the new name.",
        "vm_from of web10 gets the new name.",
        "network_balancers of node1, node2, node3 gets the new name.",
        "manager_users of the user shop1 gets the new name. That ends their logins, with the tokens of these.",
        "No other VM changes.",
    ]


def test_a_name_that_yaml_would_take_for_a_number(changes):
    done(changes, rename(changes, "100"))
    assert list(changes.inventory.declared().vms) == ["100", "db1"]


@pytest.mark.parametrize(
    ("new", "files", "why"),
    [
        ("db1", {}, "has db1 already"),
        ("vms", {}, "has vms already"),
        ("www 1", {}, "is not a name"),
        ("www1", {"host_vars/www1.yml": "vm_vcpus: 9\n"}, "would get its variables"),
        ("www1", {"hosts": HOSTS.replace("web1:", "web[1:2]:")}, "is in a range"),
        ("www1", {"hosts": HOSTS + "shop: {hosts: {'web[1:2]': }}\n"}, "also in a range"),
        ("www1", {"hosts": HOSTS + "manager: {hosts: {web1: }}\n"}, "can't rename itself"),
        ("www1", {"host_vars/db1.yml": "vm_start_after: [\"{{ 'web' ~ 1 }}\"]\n"}, "vm_start_after of db1 names web1"),
    ],
)
def test_what_cannot_be_renamed(bring, runs, new, files, why):
    with pytest.raises(Refused, match=why):
        rename(Changes(bring({"hosts": HOSTS} | files), runs), new)


def test_only_one_vm_and_nothing_else(changes):
    with pytest.raises(Refused, match="no VM"):
        rename(changes, old="node1")
    with pytest.raises(Refused, match="change nothing else"):
        changes.propose([Edit(host="web1", new_name="www1", settings={"vm_vcpus": 2})], OPS1)


def test_a_reference_that_comes_meanwhile_is_renamed_too(changes):
    change = rename(changes)
    done(changes, Edit(host="db1", settings={"vm_start_after": ["web1"]}))
    with pytest.raises(Conflict, match="would do more"):
        done(changes, change)
    assert done(changes, change).state == ChangeState.APPLIED
    assert changes.inventory.declared().vms["db1"]["vm_start_after"] == ["www1"]


def test_a_vm_that_is_half_renamed_gets_no_other_change(changes, runs):
    change = rename(changes)
    runs.end(changes.apply(change.id, OPS1).id, RunState.FAILED, "web1 does not shut down.")
    with pytest.raises(Conflict, match="not finished"):
        done(changes, Edit(host="www1", settings={"vm_vcpus": 2}))
    assert done(changes, changes.revert(change.id, OPS1)).state == ChangeState.APPLIED
