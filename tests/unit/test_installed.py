"""The collection as people install it: from its artifact, in a folder without our ansible.cfg."""

from __future__ import annotations

import configparser
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.plugin_utils.common.playbook_names import qualified
from ansible_collections.cairn.hci.plugins.plugin_utils.runs.ansible_settings import SETTINGS
from packaging.requirements import Requirement

ROOT = Path(__file__).resolve().parents[2]
REFUSED = """
- hosts: localhost
  gather_facts: false
  tasks:
    - ansible.builtin.debug: {msg: [Then run playbooks/vm/power.yml.]}
    - ansible.builtin.fail: {msg: "No quorum; see playbooks/status.yml.\\nRun site.yml again."}
"""


@pytest.fixture(scope="module")
def collections(tmp_path_factory):
    folder = tmp_path_factory.mktemp("installed")
    galaxy = (sys.executable, "-m", "ansible", "galaxy", "collection")
    subprocess.run((*galaxy, "build", "--output-path", folder), cwd=ROOT, check=True, stdin=subprocess.DEVNULL)
    (artifact,) = folder.glob("*.tar.gz")
    subprocess.run((*galaxy, "install", "--force", "-p", folder, artifact), cwd=folder, check=True)
    return folder


@pytest.fixture
def play(collections, tmp_path):
    def run(*words):
        environment = {name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")}
        environment |= {"ANSIBLE_COLLECTIONS_PATH": str(collections), "HOME": str(tmp_path)}
        line = (sys.executable, "-m", "ansible", "playbook", *words)
        pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        return subprocess.run(line, cwd=tmp_path, env=environment, text=True, check=False, **pipes).stdout

    return run


def test_the_artifact_has_the_requirements(collections):
    assert (collections / "ansible_collections/cairn/hci/requirements.txt").is_file()


def test_messages_name_playbooks_as_the_user_calls_them(play, tmp_path):
    (tmp_path / "mine.yml").write_text(REFUSED)
    (tmp_path / "ansible.cfg").write_text("[defaults]\nstdout_callback = cairn.hci.brief\n")
    output = play("mine.yml")
    assert "Then run cairn.hci.vm.power." in output
    assert re.search(r"No quorum; see cairn\.hci\.status\.\n +Run cairn\.hci\.site again\.", output)
    assert "playbooks/" not in output


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("see playbooks/status.yml.", "see cairn.hci.status."),
        (
            "run site.yml, then playbooks/vm/promote.yml -e vms=a",
            "run cairn.hci.site, then cairn.hci.vm.promote -e vms=a",
        ),
        ("(vm/import.yml)", "(cairn.hci.vm.import)"),
        *((own, own) for own in ("/srv/site.yml", "mine/site.yml", "hosts.yml", "my-site.yml", "site.yml.bak")),
        *((own, own) for own in ("-e @site.yml", "/opt/cairn/playbooks/site.yml", "playbooks/nothing.yml")),
    ],
)
def test_only_our_playbooks_are_renamed(text, expected):
    assert qualified(text) == expected


def test_a_clone_has_the_settings_that_an_installed_collection_asks_for():
    own = configparser.ConfigParser()
    own.read(ROOT / "ansible.cfg")
    assert [one.key for one in SETTINGS if own.get(one.section, one.key, fallback=None) != one.value] == []


@pytest.mark.parametrize(("python", "core"), [("3.11", "2.19"), ("3.12", "2.21"), ("3.13", "2.22"), ("3.15", "2.22")])
def test_each_python_gets_its_newest_ansible(python, core):
    lines = [line for line in (ROOT / "requirements.txt").read_text().splitlines() if line.startswith("ansible-core")]
    (chosen,) = (one for one in map(Requirement, lines) if one.marker.evaluate({"python_version": python}))
    assert str(chosen.specifier).startswith(f"=={core}.")


def test_the_first_run_names_the_missing_settings_until_they_are_there(play, tmp_path):
    (tmp_path / "hosts").write_text("nodes:\n")
    (tmp_path / "ansible.cfg").write_text("[defaults]\nforks = 3\n")
    asked = re.search(r"(?s)add them to \S+/ansible\.cfg:\n\n(.*?\n)\n", play("-i", "hosts", "cairn.hci.status"))[1]
    assert [one.key for one in SETTINGS if f"{one.key} = {one.value}" not in asked] == ["forks"]
    (tmp_path / "ansible.cfg").write_text(asked.replace("[defaults]", "[defaults]\nforks = 3"))
    output = play("-i", "hosts", "cairn.hci.status")
    assert "no host in the group nodes" in output
    assert "add them to" not in output


def test_a_half_read_inventory_is_refused_without_any_setting(play, tmp_path):
    (tmp_path / "hosts").write_text("nodes:\n  hosts:\n    node1:\nvms:\n  hosts:\n    web1: ansible_host=192.0.2.1\n")
    output = play("-i", "hosts", "cairn.hci.site")
    assert re.search(r"hosts\W+line 6.*Nothing was changed", output)
    assert "Check the inventory and the nodes" not in output
