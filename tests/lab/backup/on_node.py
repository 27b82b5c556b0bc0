"""Runs on a node: `python3 - VERB ARGUMENT...` changes disks and settings for test_backup.py."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from importlib import import_module
from pathlib import Path
from typing import Any

CODE = "/usr/local/lib/cairn/library/current"
RECORDS = "ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.records"
STORE = "ansible_collections.cairn.hci.plugins.module_utils.engines.store.ceph"
SETTINGS = Path("/etc/cairn/backup.json")
MIB = 1 << 20
# Put before the real binding, it makes the second chunk of every disk unreadable for the backup service alone.
BROKEN = Path("/run/cairn-broken/rbd.py")
DROP_IN = Path("/run/systemd/system/cairn-backup.service.d/broken.conf")
BINDING = f"""
import sys
sys.path.remove({str(BROKEN.parent)!r})
del sys.modules["rbd"]
import rbd
# For the processes that this one starts.
sys.path.insert(0, {str(BROKEN.parent)!r})
class Image(rbd.Image):
    def read(self, offset, length, *flags):
        if offset == 4 << 20:
            raise rbd.Error("injected")
        return super().read(offset, length, *flags)
rbd.Image = Image
"""
# The nodes share the machine's clock, so only the backup service gets another one. restic ignores libfaketime.
AHEAD = (
    "LD_PRELOAD=/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1 FAKETIME=+3d FAKETIME_DONT_FAKE_MONOTONIC=1"
    " NO_FAKE_STAT=1"
)
RESTIC = Path("/usr/local/bin/restic")
DATED = """#!/bin/sh
[ "$1" != backup ] || set -- "$@" --time "$(date '+%F %T')"
exec /usr/bin/restic "$@"
"""


def write(ioctx: Any, image: str, first: str, count: str) -> None:
    """Write random data, from one MiB of a disk on."""
    with import_module("rbd").Image(ioctx, image) as disk:
        for number in range(int(first), int(first) + int(count)):
            disk.write(os.urandom(MIB), number * MIB)


def discard(ioctx: Any, image: str, first: str, count: str) -> None:
    """Discard a part of a disk."""
    with import_module("rbd").Image(ioctx, image) as disk:
        disk.discard(int(first) * MIB, int(count) * MIB)


def request(ioctx: Any, name: str) -> None:
    """Ask for a backup now."""
    sys.path.insert(0, CODE)
    import_module(RECORDS).request_backups(import_module(STORE).CephStore(ioctx), [name])


def choose(_ioctx: Any, *names: str) -> None:
    """Change the settings, so that exactly these VMs are backed up until site.yml runs again."""
    # It would make backups that a test doesn't count on, also on a node without the injected fault.
    subprocess.run(["systemctl", "stop", "cairn-backup.timer"], check=True)
    vms = {name: {"backup": "daily", "keep": {"daily": 7}, "inventory": {}} for name in names}
    SETTINGS.write_text(json.dumps(json.loads(SETTINGS.read_text()) | {"vms": vms}))


def inject(wanted: str, program: Path, code: str, environment: str) -> None:
    """Give the backup service a program and variables, or take them away."""
    for file, text in ((program, code), (DROP_IN, f"[Service]\nEnvironment={environment}\n")):
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        file.chmod(0o755)
        if wanted == "no":
            file.unlink()
    subprocess.run(["systemctl", "daemon-reload"], check=True)


def fail_reads(_ioctx: Any, wanted: str) -> None:
    """Make a chunk unreadable, or readable again."""
    inject(wanted, BROKEN, BINDING, f"PYTHONPATH={BROKEN.parent}")


def run_ahead(_ioctx: Any, wanted: str) -> None:
    """Let the clock of backups be three days ahead, or correct it."""
    inject(wanted, RESTIC, DATED, AHEAD)


if __name__ == "__main__":
    with import_module("rados").Rados(conffile="/etc/ceph/ceph.conf") as cluster, cluster.open_ioctx("vms") as pool:
        globals()[sys.argv[1]](pool, *sys.argv[2:])
