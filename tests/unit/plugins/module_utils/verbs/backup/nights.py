"""Nights of backups with the real restic and a repository in a folder. A VM's disk is a folder of chunks."""

from __future__ import annotations

import base64
import hashlib
import json
import os
import shutil
import subprocess
import sys
from contextlib import nullcontext
from dataclasses import asdict
from datetime import UTC, datetime
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import identities
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.ceph.changes import CephChanges
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.ceph import CephConnection, CephStore
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import cairn_backup
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup import (
    forget,
    job,
    leftovers,
    night,
    records,
    restic,
    save,
    settings,
)
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.find import FoundVm
from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from cryptography.hazmat.primitives.poly1305 import Poly1305

from ...engines.pools.fake import Pools
from .pool import Pool, finder_of

ROOT = Path(__file__).resolve().parents[6]
CHUNKS = 3
# Stands in for the view of a VM's disks; its arguments are the folder and the time.
VIEW = """
import json, os, sys
task = json.load(sys.stdin)
os.chdir(sys.argv[1])
for name, text in task["files"].items():
    with open(name, "w") as file:
        file.write(text)
os.execvp("restic", ["restic", *task["restic"], "--time", sys.argv[2]])
"""


def cheap_key(repository: Path, master: bytes, password: str) -> None:
    """Replace the repository's key, because restic takes half a second to open one of its own."""
    salt, nonce = os.urandom(64), os.urandom(16)
    key = hashlib.scrypt(password.encode(), salt=salt, n=2, r=1, p=1)
    secret = Cipher(algorithms.AES(key[:32]), modes.CTR(nonce)).encryptor().update(master)
    pad = Cipher(algorithms.AES(key[32:48]), modes.CTR(nonce)).encryptor().update(bytes(16))
    data = nonce + secret + Poly1305.generate_tag(key[48:] + pad, secret)
    parts = {"salt": base64.b64encode(salt).decode(), "data": base64.b64encode(data).decode()}
    text = json.dumps({"kdf": "scrypt", "N": 2, "r": 1, "p": 1, **parts}).encode()
    next((repository / "keys").iterdir()).unlink()
    (repository / "keys" / hashlib.sha256(text).hexdigest()).write_bytes(text)


def new_repository(place: Path) -> Path:
    """Create a repository with the password `secret`."""
    command, environment = ["restic", "--no-cache", "-r", str(place)], os.environ | {"RESTIC_PASSWORD": "secret"}
    subprocess.run([*command, "init"], env=environment, check=True, capture_output=True)
    master = subprocess.run([*command, "cat", "masterkey"], env=environment, check=True, capture_output=True)
    cheap_key(place, master.stdout, "secret")
    return place


class Site:
    """A node with the VM web1. `snapshots` are its RBD snapshots."""

    def __init__(self, folder: Path, empty: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.folder, self.patch = folder, monkeypatch.setattr
        self.repository = Path(shutil.copytree(empty, folder / "repository"))
        self.pools = Pools(vms={})
        self.ioctx = self.pools["vms"] = Pool()
        self.now = datetime.now(UTC)
        # Further settings, VMs that aren't plain, and the arguments of each run of restic.
        self.more: dict[str, Any] = {}
        self.found: dict[str, FoundVm] = {}
        self.runs: list[tuple[str, ...]] = []
        self.snapshots: list[dict[str, Any]] = []
        self.cluster = self.pools.cluster = SimpleNamespace(fsid=lambda: "own", ioctx=lambda _pool: self.ioctx)
        self.store, self.connection = CephStore(self.ioctx), CephConnection(self.pools.cluster)
        self.disk = folder / "view/disk0"
        self.disk.mkdir(parents=True)
        for chunk in range(CHUNKS):
            self.write(chunk)
        monkeypatch.chdir(folder)
        self.replace_cluster()
        # restic sleeps 200 ms for each lock.
        command, reading = restic.Restic.command, {"snapshots", "dump", "list", "restore", "stats"}

        def noted(own: restic.Restic, *words: str) -> list[str]:
            self.runs.append(words)
            return command(own, *words) + ["--no-lock"] * (words[0] in reading)

        self.patch(restic.Restic, "command", noted)
        self.declare(backup="daily", keep={"daily": 2})

    def replace_cluster(self) -> None:
        self.patch(restic, "CACHE", str(self.folder / "cache"))
        self.patch(settings, "FILE", self.folder / "backup.json")
        self.patch(records, "current_time", lambda: self.now)
        self.patch(night, "is_admin", lambda: False)
        self.patch(forget, "connection", lambda _options: nullcontext(self.connection))
        whole = {"size": CHUNKS, "full": True, "chunks": [(0, CHUNKS, 1)]}
        self.patch(CephChanges, "changed_chunks", lambda _self, disk, *_rest: disk | whole)
        self.patch(job, "take", self.take)
        for module in (job, leftovers):
            self.patch(module, "list_snapshots", lambda _pools, vms: {"web1": self.snapshots} if "web1" in vms else {})
            self.patch(module, "remove_snapshots", self.remove)

    def take(self, _finder: Any, vm: FoundVm, _name: str, *, kind: str, by: str) -> dict[str, Any]:
        record = {"vm": vm.name, "kind": kind, "by": by, "disks": vm.images, "id": 1, "clean": True, "why": ""}
        self.snapshots.append(record | {"name": f"backup-{self.now:%Y%m%dT%H%M%S}", "at": self.now.isoformat()})
        return self.snapshots[-1]

    def remove(self, _pools: Any, _vm: str, names: list[str]) -> None:
        self.snapshots = [one for one in self.snapshots if one["name"] not in names]

    def declare(self, **web1: Any) -> None:
        """Write the settings; without any for web1, it is removed."""
        self.configure(vms={"web1": web1} if web1 else {})
        if not web1:
            self.found.pop("web1", None)
            identities.renew(self.store, {"web1": {}})

    def configure(self, **changed: Any) -> None:
        self.more |= changed
        usual = settings.Settings("vms", [], str(self.repository), "secret", {}, False, "22:00-06:00", 0, {})
        settings.FILE.write_text(json.dumps(asdict(usual) | {"rate": "0"} | self.more))
        self.settings = settings.read_settings()
        self.restic = restic.Restic(self.settings)

    def write(self, chunk: int) -> None:
        (self.disk / f"{chunk:02x}").write_bytes(os.urandom(50_000))

    def content(self) -> list[bytes]:
        return [file.read_bytes() for file in sorted(self.disk.iterdir())]

    def run(self, day: int, hour: int = 22, *, request: bool = False) -> int:
        """Run the service at a local time in March, and return its exit status."""
        self.now = datetime(2026, 3, day, hour, 5).astimezone()
        self.patch(save, "VIEW", (sys.executable, "-c", VIEW, str(self.disk.parent), f"{self.now:%F %T}"))
        if request:
            records.request_backups(self.store, ["web1"])
        vms = {name: FoundVm(name, "<domain/>", (f"vms/{name}.disk0",)) for name in self.settings.vms}
        vms |= self.found
        finder = finder_of(self.pools, own="node1", get=vms.get, names=vms.keys)
        finder.find = lambda names: {name: vms[name] for name in names}
        self.runs.clear()
        return night.Night(settings.read_settings(), finder).run()

    def command(self, *words: str) -> Any:
        """Run cairn-backup, and return its exit status or its message."""
        self.patch(sys, "argv", ["cairn-backup", *words])
        return cairn_backup.main()

    def record(self, name: str = records.REPOSITORY) -> dict[str, Any]:
        return records.read_backups(self.store)[name]

    def times(self, name: str = "web1") -> list[str]:
        """Return day and hour of each backup."""
        return [point["at"][8:13] for point in self.restic.points(name)]

    def restored(self) -> list[list[bytes] | None]:
        """Return the disk in each backup; None if it can't be read."""
        found: list[list[bytes] | None] = []
        for point in self.restic.points("web1"):
            target = self.folder / "restored"
            shutil.rmtree(target, ignore_errors=True)
            try:
                self.restic.run("restore", "--no-cache", point["id"], "--target", str(target))
                found.append([file.read_bytes() for file in sorted(target.glob("disk0/*"))] or None)
            except restic.RepositoryFault:
                found.append(None)
        return found

    def packs(self) -> set[Path]:
        return set(self.repository.glob("data/*/*"))
