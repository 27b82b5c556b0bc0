"""The runner of the tests on a lab: what it selects, skips and restores. A file of commands stands in for the lab."""

from __future__ import annotations

import json
import os
import subprocess
import sys

import pytest

from tests.lab.harness import ROOT

CONFTEST = """
from tests.lab.conftest import *
from tests.lab.harness.labs import Lab

taken = set()
def note(word):
    print(word, file=open("log", "a"))
Lab.__call__ = lambda lab, verb, *words: note(verb)
Lab.environment = {}
Lab.inventory = __import__("pathlib").Path("log")
Lab.copy_inventory = lambda lab: None
Lab.save_journals = lambda lab, folder: note("journals")
Lab.create = lambda lab: note("create")
Lab.restore = lambda lab: note("restore")
Lab.snapshot = lambda lab: (taken.add(lab), note("snapshot"))
Lab.has_snapshot = lambda lab: lab in taken

@pytest.fixture
def converge():
    return lambda lab: note("converge")

@pytest.fixture(autouse=True)
def ran(request, lab):
    note(request.node.name.removeprefix("test_"))
"""
APART = """
import pytest
pytestmark = pytest.mark.lab("one")
@pytest.mark.number(7)
def test_a(record_property): record_property("failover", "4 s")
def test_b(): assert False
@pytest.mark.parametrize("fault", ["cut"])
def test_c(fault): pass
"""
STORY = """
import pytest
pytestmark = [pytest.mark.lab("one"), pytest.mark.story]
def test_x(): pass
def test_y(): assert False
def test_z(): pass
"""


def run(folder, *words):
    for name, text in {"conftest": CONFTEST, "test_apart": APART, "test_story": STORY}.items():
        (folder / f"{name}.py").write_text(text)
    (folder / "log").touch()
    environment = {"PYTHONPATH": str(ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "CAIRN_FIGURES": "figures"}
    command = [sys.executable, "-m", "pytest", "-p", "pytest_timeout", *words]
    done = subprocess.run(command, cwd=folder, env=os.environ | environment, capture_output=True, check=False)
    return done.returncode, " ".join((folder / "log").read_text().split())


@pytest.mark.parametrize(
    ("words", "status", "log"),
    [
        ((), 1, "down create converge snapshot a b journals restore c[cut] restore x y journals"),
        (("--only=7 cut",), 0, "down create converge snapshot a c[cut] down"),
        (("--only=y",), 1, "down create converge x y journals"),
        (("--only=a x", "--as-is"), 0, "a x"),
        (("--only=a nothing",), pytest.ExitCode.USAGE_ERROR, ""),
    ],
)
def test_each_file_and_each_test_after_a_failure_starts_from_the_snapshot(tmp_path, words, status, log):
    assert run(tmp_path, *words) == (status, log)


def test_properties_become_figures(tmp_path):
    run(tmp_path, "--only=a")
    figure = json.loads((tmp_path / "figures").read_text())
    assert (figure["metric"], figure["value"]) == ("failover", "4 s")
