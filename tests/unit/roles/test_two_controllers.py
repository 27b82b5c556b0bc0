"""Two controllers with the same commit put the same files on the servers."""

from __future__ import annotations

import os
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar, trust_as_template
from ansible_collections.cairn.hci.plugins.lookup.archive import LookupModule

from tests.unit.programs import ROOT, ansible

MANAGER = yaml.safe_load((ROOT / "roles/manager/vars/main.yml").read_text())


def packed(folder: Path) -> dict:
    options = {"parts": MANAGER["manager_collection_parts"], "without": MANAGER["manager_collection_others"]}
    lookup = LookupModule()
    lookup.get_option = options.get
    found = lookup.create(folder)
    return {"sha256": found["sha256"], **found["files"]}


def test_the_manager_s_archive_has_no_trace_of_its_controller(tmp_path):
    for name in ("README.md", "docs/limits.md", "manager/cairn/cli.py"):
        (tmp_path / "clone" / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / "clone" / name).write_text(name)
    used = shutil.copytree(tmp_path / "clone", tmp_path / "somewhere/else")
    left = "docs/generate.py docs/limits.md~ manager/cairn.egg-info/PKG-INFO manager/build/lib/cli.py roles/a.yml.orig"
    for name in (*left.split(), "manager/cairn/__pycache__/cli.cpython-313.pyc", "playbooks/site.retry"):
        (used / name).parent.mkdir(parents=True, exist_ok=True)
        (used / name).write_text("left behind")
    os.utime(used / "README.md", (0, 0))
    (used / "README.md").chmod(0o700)
    assert packed(used) == packed(tmp_path / "clone")
    # Every version of Python must arrive at it.
    assert packed(used)["sha256"] == "640b27f79783f4b6b99234054b9c62772dc2f572c1ecea9de6fc5c21b266de2e"


@pytest.mark.slow
def test_a_clone_and_the_artifact_install_the_same_manager(tmp_path):
    done = ansible("galaxy", "collection", "build", "--output-path", tmp_path)
    assert done.returncode == 0, done.stderr
    (tmp_path / "installed").mkdir()
    subprocess.run(["tar", "-xf", next(tmp_path.glob("*.tar.gz")), "-C", tmp_path / "installed"], check=True)
    assert packed(tmp_path / "installed") == packed(ROOT / "collections/ansible_collections/cairn/hci/roles/..")


def test_no_template_tells_who_has_written_it():
    """ansible.cfg can give ansible_managed a path, a user, a host and a time."""
    words = ("ansible_managed", "template_host", "template_path", "template_uid", "template_mtime", "ansible_version")
    assert [str(one) for one in ROOT.glob("roles/**/*.j2") if any(word in one.read_text() for word in words)] == []


@pytest.mark.parametrize(
    ("given", "written"),
    [({}, ["keys"]), ({"awx_job_id": 1}, []), ({"awx_job_id": 1, "manager_has_users": True}, ["keys"])],
)
def test_awx_leaves_the_keys_of_the_first_user(given, written):
    templar = Templar(DataLoader(), {"manager_has_users": False, "manager_git_keys": "keys"} | given)
    assert templar.template(trust_as_template(MANAGER["manager_git_file"])) == written
