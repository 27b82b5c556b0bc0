"""The page "Coming from Proxmox or VMware" only names commands, options and variables that exist."""

from __future__ import annotations

import re
import shlex
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
import typer
from cairn.cli import build
from cairn.server.manager import Manager

from .test_handbook import HANDBOOK

TEXT = (HANDBOOK.parent / "coming-from.md").read_text(encoding="utf-8")


def test_its_commands_and_variables_exist(manager: Manager, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("cairn.cli.connect", lambda: SimpleNamespace(verbs=manager.catalogue.verbs))
    monkeypatch.chdir(tmp_path)
    (tmp_path / "vms.yml").touch()
    top, lines = typer.main.get_command(build(["run"])), re.findall(r"`cairn ([^`]+)`", TEXT)
    assert len(lines) > 40
    for line in lines:
        command: Any = top
        words = shlex.split(line)
        while hasattr(command, "commands"):
            command = command.commands[words.pop(0)]
        command.make_context(line, words).close()
    assert set(re.findall(r"\bvm_\w+", TEXT)) <= manager.inventory.declared().specs.keys()
