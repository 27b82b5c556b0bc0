"""The commands without a manager: their version, their man page, and what they make of typed values."""

from __future__ import annotations

import re
import sys
import tomllib
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import cairn_backup
from cairn import cli
from cairn.cli.manual import page
from cairn.cli.settings import read
from cairn.errors import Refused
from cairn.server import __main__ as server

ROOT = Path(__file__).parents[4]


@pytest.mark.parametrize(("name", "command"), [("cairn", cli), ("cairn-manager", server)])
def test_version(name: str, command: Any, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> None:
    version = yaml.safe_load((ROOT / "galaxy.yml").read_text())["version"]
    assert tomllib.loads((ROOT / "manager/pyproject.toml").read_text())["project"]["version"] == version
    monkeypatch.setattr(sys, "argv", [name, "--version"])
    with pytest.raises(SystemExit) as end:
        command.main()
    assert (end.value.code, capsys.readouterr().out) == (0, f"{name} {version}\n")


def test_the_server_says_what_to_install(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delitem(sys.modules, "cairn.server.app")
    monkeypatch.setitem(sys.modules, "fastapi", None)
    monkeypatch.setattr(sys, "argv", ["cairn-manager"])
    with pytest.raises(SystemExit, match=r"module fastapi; .* pip install './manager\[server\]'"):
        server.main()


def test_the_man_page_is_that_of_the_command() -> None:
    assert ".SS \\&cairn vm edit [VM]... SETTING=VALUE..." in page()
    assert (ROOT / "manager/cairn.1").read_text() == f"{page()}\n", "run python -m cairn.cli.manual > manager/cairn.1"


def test_the_man_page_of_the_nodes_has_each_command() -> None:
    manual, commands = (ROOT / "roles/backup/files/cairn-backup.8").read_text(), cairn_backup.COMMANDS
    assert "night" in commands
    assert sorted(re.findall(r"^\.TP\n\.BI? (\w+)", manual, re.MULTILINE)) == sorted(commands)


def test_values_are_taken_as_typed() -> None:
    typed = ["a=[{vlan: 0100, mac: 52:54:00:12:34:56}]", "b=2024-13-01", "c=4", "d=", "e=.nan", "f=0.5"]
    nics = [{"vlan": "0100", "mac": "52:54:00:12:34:56"}]
    assert read(typed) == {"a": nics, "b": "2024-13-01", "c": 4, "d": None, "e": ".nan", "f": 0.5}


@pytest.mark.parametrize("typed", ["a=#1", "a=!!binary /w==", "a=&x [*x]", "a=" + "[" * 5000])
def test_values_that_are_refused(typed: str) -> None:
    with pytest.raises(Refused, match=r"^a\b"):
        read([typed])
