"""The step guest_rules, with real files. systemd and the kernel are simulated."""

from __future__ import annotations

import getpass
import grp
import os
from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import config_file
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import NotInstalled, ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.network import guest_rules, protection
from ansible_collections.cairn.hci.plugins.module_utils.engines.network.guest_rules import BEGIN, END, with_names

RESTART = ("systemctl", "restart", protection.UNIT)
LOCAL = "127.0.0.1 localhost\n"


@pytest.fixture
def node(tmp_path, monkeypatch):
    """`table` is what the kernel has. A restart of the unit loads the file, unless the node is `broken`."""
    own, rules = SimpleNamespace(commands=[], table="", broken=False), protection.RULES["protection"]

    def run(*command):
        own.commands.append(command)
        if command == RESTART and rules.file.exists() and not own.broken:
            own.table = rules.file.read_text()
            rules.record.write_text(rules.digest(own.table))
        elif command[0] == "nft":
            own.table = ""

    def establish(check=False, **options):
        own.commands.clear()
        given = {"rules": None, "interfaces": None, "routes": {}, "addresses": None} | options
        return guest_rules.establish(given, check)["changed"]

    def states(*names):
        return {name: {"running": True, "since": 0} for name in names}

    (tmp_path / protection.UNIT).touch()
    (tmp_path / "hosts").write_text(LOCAL)
    for name in ("FILES", "RECORDS"):
        monkeypatch.setattr(protection, name, tmp_path)
    monkeypatch.setattr(protection, "_table", lambda *_names: own.table)
    monkeypatch.setattr(config_file, "unit_states", states)
    owner = {"owner": getpass.getuser(), "group": grp.getgrgid(os.getgid()).gr_name, "mode": None}
    replaced = {"run": run, "unit_states": states, "UNITS": tmp_path, "HOSTS": tmp_path / "hosts", "FILE": owner}
    for name, value in replaced.items():
        monkeypatch.setattr(guest_rules, name, value)
    own.establish = establish
    return own


def test_rules_are_predicted_loaded_left_alone_and_removed(node, tmp_path):
    wanted = {"rules": "one", "interfaces": "[]"}
    assert (node.establish(check=True, **wanted), node.commands, list(tmp_path.glob("protection*"))) == (True, [], [])
    assert (node.establish(**wanted), node.table) == (True, "one")
    assert (node.establish(**wanted), node.commands) == (False, [])
    assert (node.establish(), node.table, node.commands[0]) == (True, "", RESTART)
    assert (node.establish(), node.commands, list(tmp_path.glob("protection.*"))) == (False, [], [])


def test_a_second_attempt_loads_what_the_first_has_only_written(node):
    node.establish(rules="one", interfaces="[]")
    node.broken = True
    with pytest.raises(ResourceError, match="are not loaded"):
        node.establish(rules="two", interfaces="[]")
    node.broken = False
    assert (node.establish(rules="two", interfaces="[]"), node.table) == (True, "two")


def test_a_node_without_the_unit_needs_the_roles(node, tmp_path):
    (tmp_path / protection.UNIT).unlink()
    with pytest.raises(NotInstalled):
        node.establish(rules="one", interfaces="[]")


def test_routes_and_names(node, tmp_path):
    wanted = {"routes": {str(tmp_path / "lan.d/ovn.conf"): "[Route]\n"}, "addresses": {"web1": ["10.1.0.2"]}}
    assert (node.establish(check=True, **wanted), (tmp_path / "hosts").read_text()) == (True, LOCAL)
    assert (node.establish(**wanted), node.commands) == (True, [("systemctl", "reload", guest_rules.NETWORKD)])
    assert (tmp_path / "hosts").read_text() == f"{LOCAL}{BEGIN}10.1.0.2 web1\n{END}"
    assert (node.establish(**wanted), node.commands) == (False, [])


@pytest.mark.parametrize(
    ("before", "addresses", "after"),
    [
        ("a", {"B": ["::2"], "a": ["1.1.1.1", "::1"]}, f"a\n{BEGIN}1.1.1.1 a\n::1 a\n::2 B\n{END}"),
        (f"a\n{BEGIN}::1 old\n{END}z\n", {"new": ["::2"]}, f"a\n{BEGIN}::2 new\n{END}z\n"),
        (f"a\n{BEGIN}::1 old\n{END}z\n", {}, "a\nz\n"),
        ("a", {}, "a"),
    ],
)
def test_the_block_in_the_hosts_file(before, addresses, after):
    assert with_names(before, addresses) == after
