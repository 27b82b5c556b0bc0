"""The command cairn with the libraries that pip installs today, and with Debian's, against the simulated manager."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests.unit.manager import conftest as manager
from tests.unit.manager.api import conftest as api
from tests.unit.manager.api.test_cli import use_console
from tests.unit.programs import ROOT

server, reader = api.server, manager.reader
LIBRARIES = {"newest": ["--upgrade"], "debian": ["--constraints", Path(__file__).with_name("debian.txt")]}


@pytest.fixture(scope="module", params=LIBRARIES)
def programs(request, tmp_path_factory):
    """Install the command in a new environment, and return the folder of its programs."""
    folder, uv = tmp_path_factory.mktemp(request.param), [sys.executable, "-m", "uv", "--quiet"]
    subprocess.run([*uv, "venv", "--python", sys.executable, folder], check=True)
    options = ["--python", folder / "bin/python", "--compile-bytecode", *LIBRARIES[request.param]]
    subprocess.run([*uv, "pip", "install", *options, "--editable", ROOT / "manager"], check=True)
    return folder / "bin"


@pytest.fixture
def cairn(programs, server):
    """Return a function that runs the command, and returns its exit code, output and messages."""

    def run(line, typed="", **more):
        environment = os.environ | server.environment | more
        command = [programs / "cairn", *line.split()]
        done = subprocess.run(command, env=environment, input=typed, capture_output=True, text=True, check=False)
        return done.returncode, done.stdout, done.stderr

    return run


def test_all_commands_and_options_are_those_of_the_man_page(programs):
    page = subprocess.check_output([programs / "python", "-m", "cairn.cli.manual"], text=True)
    assert page == (ROOT / "manager/cairn.1").read_text()


def test_the_options_of_a_verb(cairn):
    code, output, said = cairn("run rollback --help")
    assert code == 0, said
    assert {"--vm", "--snapshot", "--check", "--yes", "--no-wait", "--json"} <= set(re.findall(r"--[\w-]+", output))
    code, output, said = cairn("run snapshot --vms web1 --check --yes --no-wait --json")
    assert code == 0, said
    assert json.loads(output)["check"]


def test_a_table(cairn):
    code, output, said = cairn("vm list --state running --sort -memory")
    assert (code, output.split()[:3], said) == (0, ["VM", "State", "Node"], "")


@pytest.mark.parametrize(
    ("line", "typed", "code", "message"),
    [
        ("vm show", "", 2, "Missing argument"),
        ("vm show web9", "", 3, "There is no VM web9."),
        ("vm edit web1 vm_vcpus=7", "n\n", 3, "Nothing was changed."),
        ("run rollback --vm web1 --snapshot monday", "", 3, "Nothing was changed."),
    ],
)
def test_exit_codes(cairn, line, typed, code, message):
    found, _output, said = cairn(line, typed)
    assert (found, message in said) == (code, True), said


def test_the_shell_completes_names(cairn):
    output = cairn("", _CAIRN_COMPLETE="complete_bash", COMP_WORDS="cairn vm show we", COMP_CWORD="3")[1]
    assert output.split() == ["web1", "web2"]


def test_a_console(programs, server):
    use_console(programs / "cairn", server)
