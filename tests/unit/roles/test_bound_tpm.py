"""The TPM of a VM that Pacemaker doesn't manage is in the cluster, and comes back from there."""

from __future__ import annotations

import os
import subprocess
from contextlib import contextmanager
from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import bound_tpm, tpm

from tests.unit.programs import ROOT

from .test_tpm import Image, write

UUID = "11111111-1111-4111-8111-111111111111"
IN_CEPH = "<disk type='network' device='disk'><source protocol='rbd' name='vms/win1.disk0'/><target dev='vda'/></disk>"
IN_POOL = "<disk type='block' device='disk'><source dev='/dev/cairn-fast/win1.disk0'/><target dev='vda'/></disk>"
IN_FILE = "<disk type='file' device='disk'><source file='/srv/win1.img'/><target dev='vda'/></disk>"
CHIP = "<tpm model='tpm-crb'/>"


class Node:
    """A node that has the definition of win1, and the cluster's image of its TPM."""

    def __init__(self, folder, monkeypatch):
        self.folder, self.monkeypatch = folder, monkeypatch
        self.image, self.failure, self.opened = Image(), None, 0
        self.state = folder / UUID
        for module, name in ((bound_tpm, "DEFINITIONS"), (bound_tpm, "PROCESSES"), (tpm, "FOLDERS")):
            monkeypatch.setattr(module, name, folder)
        monkeypatch.setattr(tpm, "image", self.open)
        self.define(IN_CEPH + CHIP)

    @contextmanager
    def open(self, _name, _seconds):
        self.opened += 1
        if self.failure:
            raise self.failure
        yield self.image

    def define(self, devices):
        text = f"<domain><name>win1</name><uuid>{UUID}</uuid><devices>{devices}</devices></domain>"
        (self.folder / "win1.xml").write_text(text)

    def own(self):
        return (self.state / tpm.STATE).read_bytes()

    def saved(self):
        return tpm.unpack(bytes(self.image.content))

    def follow(self, *events):
        """Run the service, with one of these events after each round. Then the VM is removed, which ends it."""
        left, clock = [*events, (self.folder / "win1.xml").unlink], [0]

        def sleep(_seconds):
            clock[0] += bound_tpm.RETRY_SECONDS
            left.pop(0)()

        self.monkeypatch.setattr(bound_tpm, "time", SimpleNamespace(sleep=sleep, monotonic=lambda: clock[0]))
        bound_tpm.follow()


@pytest.fixture
def node(tmp_path, monkeypatch):
    return Node(tmp_path, monkeypatch)


@pytest.mark.parametrize("running", [True, False])
@pytest.mark.parametrize("disk", [IN_CEPH, IN_POOL])
def test_the_tpm_of_an_existing_vm_is_saved_once_it_has_an_image(node, running, disk):
    node.define(disk + CHIP)
    write(node.state, b"keys", 100)
    if running:
        (node.folder / "win1.pid").touch()
    node.failure = tpm.NoImage("none")
    node.follow(lambda: setattr(node, "failure", None))
    assert node.saved() == node.own() == b"keys"


def test_each_change_is_saved_and_nothing_else(node):
    write(node.state, b"keys", 100)
    (node.folder / "win1.pid").touch()
    node.follow(lambda: None, lambda: write(node.state, b"more", 101), lambda: None)
    assert (node.saved(), node.opened) == (b"more", 2)


def test_a_clone_or_a_vm_whose_node_was_lost_gets_the_state(node):
    node.image.write(tpm.pack(b"keys"), 0)
    assert bound_tpm.hook("win1", "prepare") == 0
    assert node.own() == b"keys"


def test_the_last_change_is_saved_when_the_vm_ends(node):
    write(node.state, b"keys", 100)
    bound_tpm.hook("win1", "release")
    write(node.state, b"more", 101)
    bound_tpm.hook("win1", "release")
    assert node.saved() == b"more"


@pytest.mark.parametrize("unsaved", [False, True])
def test_a_rollback_is_not_undone(node, unsaved):
    write(node.state, b"today", 100)
    bound_tpm.hook("win1", "release")
    if unsaved:
        write(node.state, b"tonight", 101)
    node.image.write(tpm.pack(b"monday"), 0)
    node.follow()
    node.define(IN_CEPH + CHIP)
    bound_tpm.hook("win1", "prepare")
    assert node.saved() == node.own() == b"monday"
    assert [file.read_bytes() for file in node.state.glob(tpm.REPLACED)] == [b"tonight"] * unsaved


def test_a_new_vm_does_not_get_the_tpm_of_an_earlier_one_with_its_name(node):
    write(node.state, b"keys", 100)
    bound_tpm.hook("win1", "release")
    node.image = Image()
    bound_tpm.hook("win1", "prepare")
    assert (node.saved(), (node.state / tpm.STATE).exists()) == (None, False)
    assert (node.state / tpm.REPLACED).read_bytes() == b"keys"


@pytest.mark.parametrize(
    ("devices", "failure", "status"),
    [
        pytest.param(IN_CEPH + CHIP, TimeoutError("no answer"), 1, id="it could get another TPM"),
        pytest.param(IN_CEPH + CHIP, tpm.NoImage("none"), 0, id="it has no image"),
        pytest.param(IN_FILE + CHIP, TimeoutError("no answer"), 0, id="a storage VM"),
        pytest.param(IN_CEPH, TimeoutError("no answer"), 0, id="no TPM"),
    ],
)
def test_which_start_is_refused(node, devices, failure, status):
    node.define(devices)
    node.failure = failure
    assert bound_tpm.hook("win1", "prepare") == status
    assert bound_tpm.hook("win1", "release") == bound_tpm.hook("of-pacemaker", "prepare") == 0


@pytest.mark.parametrize(
    ("vm", "operation", "status", "called"),
    [
        ("win1", "prepare", 1, "bound_tpm.py win1 prepare"),
        ("win1", "release", 1, "bound_tpm.py win1 release"),
        ("win1", "started", 0, "start cairn-tpm.service"),
        ("win1", "reconnect", 0, "start cairn-tpm.service"),
        ("win1", "migrate", 0, ""),
        ("of-pacemaker", "prepare", 0, ""),
    ],
)
def test_the_hook_of_libvirt(node, vm, operation, status, called):
    """All programs fail here. That must not cost a running guest its life."""
    for name in ("python3", "systemctl"):
        (node.folder / name).write_text('#!/bin/sh\necho "$@"; exit 1\n')
        (node.folder / name).chmod(0o755)
    script = (ROOT / "roles/libvirt/files/tpm-hook.sh").read_text()
    script = script.replace("/etc/libvirt/qemu", str(node.folder)).replace("/usr/bin/python3", "python3")
    done = subprocess.run(
        ("sh", "-c", script, "hook", vm, operation, "begin", "-"),
        input="<domain/>",
        env={"PATH": f"{node.folder}:{os.environ['PATH']}"},
        capture_output=True,
        text=True,
        check=False,
    )
    assert (done.returncode, bool(done.stdout)) == (status, bool(called))
    assert done.stdout.strip().endswith(called)
