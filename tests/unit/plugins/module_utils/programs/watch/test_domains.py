"""What a node tells the manager about its VMs, on libvirt's test driver."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

pytest.importorskip("libvirt")

COLLECTIONS = Path(__file__).resolve().parents[6] / "collections"
# A process of its own, because neither a watcher nor libvirt's event loop ever ends.
PROGRAM = """
import threading, libvirt
from ansible_collections.cairn.hci.plugins.module_utils.programs.watch.domains import domains
from ansible_collections.cairn.hci.plugins.module_utils.programs.watch.watcher import Watcher

connect, reports = libvirt.open, threading.Semaphore(0)
libvirt.open = lambda _uri: connect("test:///default")
libvirt.virConnect.setKeepAlive = lambda *_other: None  # The test driver has no daemon.

class Counted(Watcher):
    every = 3600

    def say(self, **news):
        super().say(**news)
        reports.release()

Counted().start(domains)
reports.acquire()
connect("test:///default").lookupByName("test").suspend()
reports.acquire()
"""


def test_a_vm_is_reported_at_once_when_something_happens_to_it():
    environment = os.environ | {"PYTHONPATH": str(COLLECTIONS)}
    done = subprocess.run([sys.executable, "-c", PROGRAM], env=environment, capture_output=True, timeout=60, check=True)
    states = [json.loads(line)["domains"]["test"]["state.state"] for line in done.stdout.splitlines()]
    assert states[:2] == [1, 3]  # running, paused
    assert done.stderr == b""
