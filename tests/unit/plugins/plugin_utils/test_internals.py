"""Each private interface of Ansible is used in one package, and its loss has a fallback or a clear error."""

from __future__ import annotations

import ast
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible import constants
from ansible.inventory import manager
from ansible.inventory.manager import InventoryManager
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.callback.default import CallbackModule
from ansible.plugins.connection.ssh import Connection
from ansible.plugins.inventory.ini import InventoryModule as IniPlugin
from ansible.plugins.inventory.yaml import InventoryModule as YamlPlugin
from ansible.utils.display import Display
from ansible.vars.hostvars import HostVars
from ansible.vars.manager import VariableManager
from ansible_collections.cairn.hci.plugins.plugin_utils.common.specs import schema
from ansible_collections.cairn.hci.plugins.plugin_utils.internals import inventory, places, tasks
from ansible_collections.cairn.hci.plugins.plugin_utils.internals.access import InterfaceGone, optional
from ansible_collections.cairn.hci.plugins.plugin_utils.internals.quick_hostvars import quick
from ansible_collections.cairn.hci.plugins.plugin_utils.read.inventory_sources import unread, why_unread
from ansible_collections.cairn.hci.plugins.plugin_utils.read.literals import Literals
from ansible_collections.cairn.hci.plugins.plugin_utils.support.variables import Variables

ROOT = Path(__file__).resolve().parents[4]
# Those of Python itself.
PUBLIC = {"_exit", "_replace", "_asdict", "_fields"}


@pytest.fixture
def hostvars(tmp_path: Path) -> Any:
    (tmp_path / "hosts").write_text("vms:\n  hosts:\n    web1: {vm_vcpus: 010}\n")
    loader = DataLoader()
    found = InventoryManager(loader, sources=[str(tmp_path)])
    return HostVars(found, VariableManager(loader, found), loader)


def is_private(node: ast.AST) -> bool:
    """Whether it imports a private module of Ansible, or uses a private attribute of another object."""
    if isinstance(node, ast.ImportFrom):
        return (node.module or "").startswith("ansible.") and "._" in str(node.module)
    if isinstance(node, ast.Call) and ast.unparse(node.func) in ("getattr", "hasattr"):
        return ast.unparse(node.args[1]).startswith("'_") and not ast.unparse(node.args[1]).startswith("'__")
    if not isinstance(node, ast.Attribute) or node.attr[0] != "_" or node.attr.startswith("__"):
        return False
    return node.attr not in PUBLIC and ast.unparse(node.value) not in ("self", "super()")


def test_no_other_code_uses_a_private_interface() -> None:
    files = [path for path in ROOT.glob("plugins/**/*.py") if not {"internals", "module_utils"} & set(path.parts)]
    files += [path for path in ROOT.glob("manager/cairn/server/**/*.py") if "from ansible." in path.read_text()]
    found = [
        f"{path.relative_to(ROOT)}: {ast.unparse(node)}"
        for path in files
        if path.parent.name != "modules"
        for node in ast.walk(ast.parse(path.read_text()))
        if is_private(node)
    ]
    assert found == []


def test_this_ansible_needs_no_fallback(hostvars: Any, tmp_path: Path) -> None:
    written = inventory.as_written(hostvars["web1"])
    checked = ArgumentSpecValidator({"key": {"no_log": True}}).validate({"key": "secret"})
    assert places.place_of(written["vm_vcpus"]) == (str(tmp_path / "hosts"), 3, 22)
    assert quick(hostvars) is not hostvars
    assert inventory.extra_variables(hostvars) is not None
    assert (tasks.has_remarks(checked), tasks.secrets_of(checked)) == (False, {"secret"})
    assert hasattr(Connection, "_is_tty_requested")
    assert hasattr(CallbackModule, "_handle_warnings_and_exception")


def test_a_module_that_has_moved_is_no_error() -> None:
    assert optional("ansible._internal._moved", "Origin") is None
    assert optional(places.MODULE, "Moved") is None


def test_without_places_the_check_of_numbers_warns(hostvars: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    said: list[str] = []
    monkeypatch.setattr(places, "ORIGIN", None)
    monkeypatch.setattr(Display(), "warning", said.append)
    value = inventory.as_written(hostvars["web1"])["vm_vcpus"]
    assert list(Literals(DataLoader()).check("vm_vcpus", "vm_vcpus", {"type": "int"}, value)) == []
    assert "has no ansible._internal._datatag._tags.Origin, which cairn.hci needs to find numbers" in said[0]


def test_without_places_no_report_can_leak_a_vault(hostvars: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(places, "ORIGIN", None)
    with pytest.raises(InterfaceGone, match="keep the contents of encrypted files out of the report"):
        Variables(hostvars, schema(DataLoader()))


@pytest.mark.parametrize(
    ("name", "text", "gone"),
    [
        ("hosts.yml", "vms: {hosts: 1}", (YamlPlugin, "_parse_group")),
        ("hosts.ini", "[vms:wrong]", (IniPlugin, "_parse")),
    ],
)
def test_without_a_parser_a_broken_file_is_still_named(
    name: str, text: str, gone: tuple[type, str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / name).write_text(text)
    assert f"{name}, line 1: " in why_unread(str(tmp_path / name), DataLoader()).text
    monkeypatch.delattr(*gone)
    assert f"{name}: Ansible can't parse this inventory (see its" in why_unread(str(tmp_path / name), DataLoader()).text


@pytest.mark.parametrize(
    "gone",
    ["HostVars._inventory", "InventoryManager._sources", "InventoryData.processed_sources", "manager.IGNORED"],
)
def test_no_run_starts_if_the_inventory_may_be_half_read(
    gone: str, hostvars: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    owners = {type(one).__name__: one for one in (hostvars, hostvars._inventory, hostvars._inventory._inventory)}
    owner, name = gone.split(".")
    monkeypatch.delattr(owners.get(owner, manager), name)
    with pytest.raises(InterfaceGone, match=f"{gone}, which cairn.hci needs to check that it has read the whole"):
        unread(inventory.manager_of(hostvars))


def test_without_its_internals_ansible_merges_the_variables(hostvars: Any) -> None:
    del hostvars._variable_manager._vars_cache
    assert not quick(hostvars)._usual
    del hostvars._variable_manager
    assert quick(hostvars) is hostvars
    assert inventory.extra_variables(hostvars) is None


def test_an_unknown_task_takes_the_safe_way(monkeypatch: pytest.MonkeyPatch) -> None:
    unknown = SimpleNamespace()
    assert tasks.has_remarks(unknown)
    assert tasks.may_have_terminal(unknown)
    assert tasks.remote_folder(unknown) is None
    tasks.show_warnings(unknown, None)
    with pytest.raises(InterfaceGone, match="keep secrets out of messages"):
        tasks.secrets_of(unknown)
    monkeypatch.delattr(constants, "DEFAULT_LOCAL_TMP")
    with pytest.raises(InterfaceGone, match="keep the files of two runs apart"):
        tasks.use_local_folder("folder")
