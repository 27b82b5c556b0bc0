"""site.yml reports each mistake in one sentence, before it changes anything."""

from __future__ import annotations

import json
import os
import re
import subprocess

import pytest
import yaml

from tests.lab.edits.mistakes import BARE, CALLS, CASES
from tests.lab.harness.basics import ROOT, command_line

pytestmark = [pytest.mark.lab("acceptance"), pytest.mark.number(11)]


def name_of(case):
    return re.sub(r"\W+", "_", case.name)


def ansible(*command):
    """Run a command of Ansible, which shows every task, and its errors among them."""
    environment = os.environ | {"ANSIBLE_STDOUT_CALLBACK": "default"}
    pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    done = subprocess.run(command, cwd=ROOT, env=environment, text=True, check=False, **pipes)
    print(done.stdout)
    return done


def site_with(case, lab, folder):
    """Run site.yml with the lab's inventory and a mistake in it."""
    tree = yaml.safe_load(lab.inventory.read_text().replace("{{ inventory_dir }}", str(lab.inventory.parent)))
    tree = {"all": tree.pop("lab"), **tree}
    case.change(tree)
    (folder / "hosts").write_text(yaml.safe_dump(tree, sort_keys=False, width=1000).replace(*case.text))
    (folder / "password").write_text("wrong\n")
    words = [word.replace("PASSWORD", str(folder / "password")) for word in case.arguments]
    return ansible(*command_line(folder / "hosts", "site", *words))


def messages(output):
    """Return the lines of the failed tasks' messages."""
    found = []
    for match in re.finditer(
        r"^(?:fatal: .* => |\S+ \| FAILED! => )\n?((?:[ {].*\n|\}\n|\n(?= ))*)", output, re.MULTILINE
    ):
        found += str(yaml.safe_load(match[1])["msg"]).splitlines()
    return [line for line in found if line != "Nothing was changed."]


def check_refusal(done, sentence, count=1):
    found = messages(done.stdout)
    assert done.returncode
    assert [one for one in found if not re.fullmatch(sentence, one)] == []
    assert len(found) == count
    assert not re.search(r"Traceback|MODULE FAILURE|[Uu]nexpected", done.stdout)
    # The manager's inventory is compared first.
    assert set(re.findall(r"^TASK \[cairn\.hci\.(\w+)", done.stdout, re.MULTILINE)) <= {"manager", "preflight"}
    assert not re.search(r"changed(=[1-9]|: true)", done.stdout)


@pytest.mark.parametrize("case", CASES, ids=name_of)
def test_a_bad_inventory_is_refused(lab, tmp_path, case):
    check_refusal(site_with(case, lab, tmp_path), case.sentence, case.count)


@pytest.mark.parametrize("call", CALLS, ids=name_of)
def test_a_module_refuses_to_lose_data(lab, call):
    words = ("-m", f"cairn.hci.{call.module}", "-a", json.dumps(call.options), "--check")
    check_refusal(ansible("ansible", "node1", "-i", lab.inventory, *words), call.sentence)


@pytest.fixture
def label(lab, monkeypatch):
    """Replace the cluster with stock servers, unless a test has done so, and return the label of one of its OSDs."""
    kept = lab.inventory.with_name("label")
    if not kept.exists():
        text = lab("ssh", "node1", "head -c 4096 /dev/disk/by-id/nvme-LAB_node1_1 | base64 -w0")
        monkeypatch.setenv("LAB_PACKAGES", "")
        lab.create()
        kept.write_text(text)
    return kept.read_text()


@pytest.mark.parametrize("case", BARE, ids=name_of)
def test_an_unfit_server_is_refused(lab, label, tmp_path, case):
    lab("ssh", "node2", case.damage.replace("LABEL", label))
    done = site_with(case, lab, tmp_path)
    lab("ssh", "node2", case.repair)
    check_refusal(done, case.sentence, case.count)
