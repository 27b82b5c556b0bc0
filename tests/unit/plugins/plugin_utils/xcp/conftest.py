"""The stand-in of a pool on loopback, and a laptop that reaches nothing else."""

from __future__ import annotations

import shutil

import pytest
from ansible import constants
from ansible_collections.cairn.hci.plugins.plugin_utils.xcp import client

from tests.xcp import dom0
from tests.xcp.stand_in import Pool

ADDRESSES = ["127.0.0.11", "127.0.0.12", "127.0.0.13"]
# ssh-keygen would find the known hosts by /etc/passwd.
KEYGEN = f'#!/bin/sh\n[ "$1" = -R ] || exec {shutil.which("ssh-keygen")} "$@"\n'


@pytest.fixture
def pool(tmp_path, monkeypatch):
    """Three hosts. A VM lets in who has a key, once it has started."""
    programs = dom0.install_ssh(tmp_path / "pool", '{ test -s "$home/keys"; exit; }')
    dom0.write_program(programs / "ssh-keygen", KEYGEN)
    monkeypatch.setenv("PATH", str(programs), prepend=":")
    (tmp_path / "home").mkdir()
    for name, value in {"HOME": tmp_path / "home", "XDG_CONFIG_HOME": "", "SSH_AUTH_SOCK": ""}.items():
        monkeypatch.setenv(name, str(value))
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(tmp_path / "scratch"))
    monkeypatch.setattr(client, "POLL_SECONDS", 0.001)
    found = Pool(tmp_path / "pool", ADDRESSES)
    yield found
    found.close()
    assert found.violations == []
