"""A node for the tests, whose pools are directories. That called `vms` fetches its volumes later, as Ceph does."""

from __future__ import annotations

import json
import subprocess
import sys
from dataclasses import replace
from pathlib import Path
from urllib.request import ProxyHandler, Request, build_opener

from ansible_collections.cairn.hci.plugins.module_utils.image.qcow2 import CLUSTER, Chunks, Qcow2
from ansible_collections.cairn.hci.plugins.module_utils.pools.directory.pool import DirectoryPool
from ansible_collections.cairn.hci.plugins.module_utils.pools.filling import Filled
from ansible_collections.cairn.hci.plugins.module_utils.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.transfer import arrival, vsphere


def fetch(url, at, length):
    """Return a part of a qcow2 file."""
    with build_opener(ProxyHandler({})).open(
        Request(url, headers={"Range": f"bytes={at}-{at + length - 1}"})
    ) as answer:
        return answer.read()


class Filling:
    def __init__(self, pool):
        self.pool = pool

    def address(self):
        return "127.0.0.1"

    def begin(self, name, url, notes):
        self.pool.create(name, int.from_bytes(fetch(url, 24, 8), "big"))
        with self.pool.open(name) as volume:
            for key, text in {"url": url, **notes}.items():
                volume.set_note(key, text)

    def describe(self, name):
        if name not in self.pool.volumes():
            return None
        with self.pool.open(name, read_only=True) as volume:
            return Filled(volume.size(), volume.notes(), volume.note("url") or "")

    def percent(self, _name):
        return 0

    def finish(self, name):
        with self.pool.open(name) as volume:
            size, url = volume.size(), volume.note("url")
            begin = Qcow2(Chunks(size, CLUSTER, []), bytes).data_at
            try:
                for at in range(0, size, CLUSTER):
                    volume.write(at, fetch(url, begin + at, min(CLUSTER, size - at)))
            except OSError as error:
                raise ResourceError(f"{url} failed.") from error
            volume.flush()
            volume.remove_note("url")

    def free_zeros(self, _name):
        """They may stay."""

    def abandon(self, name):
        self.pool.remove(name)


class Node(dict):
    """It is its own Storage, with the pools by name, and its own systemd."""

    def __init__(self, folder, monkeypatch, *, instant=True):
        for name in ("vms", "near"):
            (folder / name).mkdir(exist_ok=True)
            self[name] = DirectoryPool(name, {"kind": "directory", "folder": str(folder / name)})
        self["vms"].can = replace(self["vms"].can, instant_restore=instant)
        self.folder, self.units = folder, {}
        monkeypatch.setattr(DirectoryPool, "filling", property(Filling))
        monkeypatch.setattr(vsphere, "Storage", lambda _params: self)
        monkeypatch.setattr(vsphere, "LOCKS", folder)
        monkeypatch.setattr(arrival, "FOLDER", folder / "import")
        monkeypatch.setattr(arrival, "UNITS", folder)
        monkeypatch.setattr(arrival, "run", lambda *_words: "")
        monkeypatch.setattr(arrival, "start_unit", self.start)
        monkeypatch.setattr(arrival, "stop_unit", self.stop)
        monkeypatch.setattr(arrival, "unit_state", lambda name: {"running": name in self.units})

    def __enter__(self):
        return self

    def __exit__(self, *_error):
        """Nothing is connected."""

    def start(self, unit):
        _python, *words = (self.folder / unit).read_text().partition("ExecStart=")[2].splitlines()[0].split()
        self.units[unit] = subprocess.Popen([sys.executable, *words])

    def stop(self, *units):
        for process in filter(None, (self.units.pop(unit, None) for unit in units)):
            process.kill()
            process.wait()

    def can(self, pool):
        return self[pool].can

    def exists(self, path):
        return Path(path).name in self[Path(path).parent.name].volumes()

    def volume(self, path):
        return self[Path(path).parent.name].open(Path(path).name)

    def content(self, path):
        with self.volume(path) as volume:
            return volume.read(0, volume.size())

    def files(self):
        """Return the names of the VMs that still have a server, after checking that only root reads its files."""
        folders = sorted((self.folder / "import").glob("*"))
        assert all(not one.stat().st_mode & 0o077 and json.loads((one / "login.json").read_text()) for one in folders)
        return [one.name for one in folders]
