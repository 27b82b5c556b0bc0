"""The inventory in git: what it declares, and edits of it."""

from __future__ import annotations

import pytest
from cairn.models import Edit
from cairn.server.inventory import Inventory
from cairn.server.inventory.revert import opposite

from .conftest import Bring


def test_declared(inventory: Inventory) -> None:
    declared = inventory.declared()
    assert declared.findings == []
    assert declared.vms["web1"]["vm_memory"] == "2GiB"
    assert declared.vms["db1"]["vm_memory"] == "4GiB"
    assert declared.vms["web1"]["vm_power"] == "running"
    assert declared.nodes["node1"]["ha_bmc"]["password"] == "secret"
    assert declared.networks["lan"]["nodes"] == ["node1", "node2", "node3"]
    assert list(declared.images) == ["debian-13"]


def test_preview(inventory: Inventory) -> None:
    diff, problems = inventory.preview([Edit(host="web1", settings={"vm_memory": "4GiB"})])
    assert problems == []
    assert "+    web1: {ansible_host: 192.0.2.101, vm_disks: [{size: 20GiB}], vm_memory: 4GiB}" in diff
    assert "hunter2" not in diff


def test_comments_have_secrets_too(bring: Bring) -> None:
    text = (
        "vms:\n  hosts:\n    # web0: {password: hunter2}\n    web1: {vm_vcpus: 2} # token=hunter2\n    web2: # small\n"
    )
    diff, _other = bring({"hosts": text}).preview([Edit(host="web1", settings={"vm_memory": "4GiB"})])
    assert "# web0: {password: secret" in diff
    assert "# small" in diff
    assert "hunter2" not in diff


def test_problems_at_their_fields(inventory: Inventory) -> None:
    settings = {"ansible_host": "192.0.2.102", "vm_memory": "much", "vm_vcpus": 2}
    _other, problems = inventory.preview([Edit(host="web1", settings=settings)])
    assert [(problem.about, problem.field) for problem in problems] == [("web1", "vm_memory"), ("web1", "ansible_host")]
    assert problems[1].text == "web1 and db1 have the same address 192.0.2.102; change one of them."


def test_settings(inventory: Inventory) -> None:
    settings = {setting.name: setting for setting in inventory.declared().settings("db1")}
    memory, image, power = (settings[name] for name in ("vm_memory", "vm_image", "vm_power"))
    assert (memory.file, memory.line, memory.group) == ("hosts", 12, "")
    assert (image.file, image.line, image.group) == ("hosts", 17, "vms")
    assert (power.value, power.default, power.editable) == ("running", True, True)
    password = inventory.declared().settings("node1")
    assert "hunter2" not in str(password)


OLD_NAMES = "nodes:\n  hosts:\n    node1: {ha_domain: east}\n  vars:\n    ha_token: 3000\n"


def test_old_names_are_shown_as_new_ones(bring: Bring) -> None:
    declared = bring({"hosts": OLD_NAMES}).declared()
    found = {one.name: (one.value, one.line, one.editable) for one in declared.settings("node1") if not one.default}
    assert found == {"ha_failure_domain": ("east", 3, True), "ha_token_ms": (3000, 5, True)}
    assert declared.variables("nodes") == {"ha_token_ms": 3000}
    (back,) = opposite([Edit(host="node1", settings={"ha_failure_domain": "west"})], declared)
    assert back.settings == {"ha_failure_domain": "east"}


@pytest.mark.parametrize(
    ("edit", "line"),
    [
        (Edit(host="node1", settings={"ha_failure_domain": "west"}), "+    node1: {ha_domain: west}"),
        (Edit(host="node1", settings={"ha_domain": "west"}), "+    node1: {ha_domain: west}"),
        (Edit(host="node1", settings={"ha_failure_domain": None}), "-    node1: {ha_domain: east}"),
        (Edit(host="nodes", whole_group=True, settings={"ha_token_ms": 5000}), "+    ha_token: 5000"),
    ],
)
def test_old_names_are_edited_in_place(bring: Bring, edit: Edit, line: str) -> None:
    diff, problems = bring({"hosts": OLD_NAMES}).preview([edit])
    assert problems == []
    assert line in diff.splitlines()


def test_a_wrong_syslog_server_is_refused(inventory):
    def problems(server):
        edit = Edit(host="node1", group="nodes", settings={"base_syslog": {"server": server}})
        return [one.field for one in inventory.draft([edit], inventory.head()).problems]

    assert (problems("logs.example.com"), problems("logs:514")) == ([], ["base_syslog"])
