"""With only a token, and outside the checkout, a playbook creates five VMs of a template, and removes them by tag."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import time
from pathlib import Path

import pytest
from cairn.models import Wanted, WantedVm

from tests.lab.day import conftest as fixtures
from tests.lab.day.day import SMALL

pytestmark = pytest.mark.lab("default")
day = fixtures.day

ROOT = Path(__file__).resolve().parents[3]
PROGRAMS = Path(sys.executable).parent
PLAY_SECONDS = 200
KEPT, RUNNING, *OTHERS = VMS = [f"build{number}" for number in range(1, 6)]
SETTINGS = SMALL | {"vm_image": "template", "vm_tags": ["build"], "vm_power": "stopped"}
SETTINGS |= {"vm_wait": 0, "vm_shutdown_timeout": 5}
CREATE = {
    "settings": SETTINGS,
    "vms": [
        {"name": KEPT, "settings": {"vm_protected": True}},
        {"name": RUNNING, "settings": {"vm_power": "running"}},
        *({"name": name} for name in OTHERS),
    ],
}


def timed(command, folder, environment):
    """Return the output of a command that must succeed, and its seconds."""
    start = time.monotonic()
    pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    done = subprocess.run(command, cwd=folder, env=environment, text=True, timeout=PLAY_SECONDS, check=False, **pipes)
    assert done.returncode == 0, done.stdout
    return done.stdout, time.monotonic() - start


@pytest.fixture
def play(lab, day, tmp_path):
    """Return a function that runs one task of the module. Afterwards, the day can remove all VMs."""
    day.settle()
    (tmp_path / "ca.pem").write_text(day.cairn.http.get("login/authority").raise_for_status().text)
    environment = {
        "ANSIBLE_COLLECTIONS_PATH": str(ROOT / "collections"),
        "CAIRN_CA": str(tmp_path / "ca.pem"),
        "CAIRN_TOKEN": day.cairn.http.headers["Authorization"].removeprefix("Bearer "),
        "CAIRN_URL": day.manager.url,
        "HOME": str(tmp_path),
        "LANG": "C.UTF-8",
        "PATH": f"{PROGRAMS}:{os.defpath}",
    }

    def run(task):
        plays = [{"hosts": "localhost", "gather_facts": False, "tasks": [{"cairn.hci.wanted": task}]}]
        (tmp_path / "play.yml").write_text(json.dumps(plays))
        return timed([PROGRAMS / "ansible-playbook", "play.yml"], tmp_path, environment)

    yield run
    day.settle()
    if any(vm.name == KEPT and vm.declared for vm in day.cairn.vms()):
        for change in day.cairn.establish(Wanted(vms=[WantedVm(name=KEPT, settings={"vm_protected": False})])).changes:
            day.finish(day.cairn.run(change.run))


def with_disks(day):
    return {image.partition(".")[0] for image in day.rbd("ls vms").split()} & set(VMS)


def test_five_vms_are_created_once_and_removed_by_their_tag(day, play, record_property):
    _output, ping = timed([PROGRAMS / "ansible", "nodes", "-i", day.inventory, "-m", "ping"], ROOT, os.environ)
    day.do("make_image", vm="web1", image="template")
    output, creation = play(CREATE)
    assert "changed=1" in output
    assert "base.template." in day.rbd(f"info vms/{KEPT}.disk0")
    assert with_disks(day) == set(VMS)
    assert day.home(RUNNING)

    day.settle()
    commit = day.git("rev-parse main")
    output, repetition = play(CREATE)
    assert "changed=0" in output
    answer = day.cairn.http.put(f"vms/{KEPT}", json={"settings": SETTINGS})
    assert (answer.status_code, answer.json()["changed"], day.git("rev-parse main")) == (200, False, commit)
    for name, seconds in (("five VMs", creation), ("no change", repetition), ("PUT", answer.elapsed.total_seconds())):
        record_property(f"{name}, in pings", round(seconds / ping, 2))

    output, _seconds = play({"tags": ["build"], "state": "absent", "delete_disks": True})
    assert f"{KEPT} stays, because it has vm_protected." in output
    assert with_disks(day) == {KEPT}
    assert not day.home(RUNNING)
