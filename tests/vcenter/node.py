"""A node for the tests. Its pool `vms` fetches volumes later, as Ceph does, and `near` is a directory."""

from __future__ import annotations

import json
import subprocess
import sys
from contextlib import nullcontext
from pathlib import Path
from urllib.request import ProxyHandler, Request, build_opener

from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.image.qcow2 import CLUSTER, Chunks, Qcow2
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.capabilities import CAPABILITIES, CEPH
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.directory.pool import DirectoryPool
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.filling import Filled
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.pool import Pool, Status
from ansible_collections.cairn.hci.plugins.module_utils.verbs.imports import arrival, vsphere


def fetch(url, at, length):
    """Return a part of a qcow2 file."""
    with build_opener(ProxyHandler({})).open(
        Request(url, headers={"Range": f"bytes={at}-{at + length - 1}"})
    ) as answer:
        return answer.read()


class Volume:
    def __init__(self, size, notes):
        self.data, self.texts = bytes(size), notes

    def size(self):
        return len(self.data)

    def read(self, at, length):
        return self.data[at : at + length]

    def remove_note(self, key):
        del self.texts[key]


class Filling(dict):
    """A pool in memory, with its volumes by name."""

    name, can, refuse_overfill = "vms", CAPABILITIES[CEPH], Pool.refuse_overfill
    filling = property(lambda self: self)

    def status(self):
        return Status(1 << 40, 1 << 40)

    def volumes(self):
        return {name: name for name in self}

    def open(self, name):
        return nullcontext(self[name])

    def notes(self, name, _identity, prefix):
        return {key: text for key, text in self[name].texts.items() if key.startswith(prefix)}

    def create(self, name, size):
        self[name] = Volume(size, {})

    def address(self):
        return "127.0.0.1"

    def begin(self, name, url, notes):
        assert name not in self
        self[name] = Volume(int.from_bytes(fetch(url, 24, 8), "big"), {"url": url, **notes})

    def describe(self, name):
        return Filled(self[name].size(), self[name].texts, self[name].texts.get("url", "")) if name in self else None

    def percent(self, _name):
        return 0

    def finish(self, name):
        size, url = self[name].size(), self[name].texts["url"]
        begin = Qcow2(Chunks(size, CLUSTER, []), bytes).data_at
        try:
            self[name].data = b"".join(fetch(url, begin + at, CLUSTER) for at in range(0, size, CLUSTER))[:size]
        except OSError as error:
            raise ResourceError(f"{url} failed.") from error
        self[name].remove_note("url")

    def free_zeros(self, _name):
        """They may stay."""

    def abandon(self, name):
        del self[name]


class Node(dict):
    """It is its own Storage, with the pools by name, and its own systemd."""

    def __init__(self, folder, monkeypatch, *, instant=True):
        for name in ("vms", "near"):
            (folder / name).mkdir(exist_ok=True)
            self[name] = DirectoryPool(name, {"kind": "directory", "folder": str(folder / name)})
        if instant:
            self["vms"] = Filling()
        self.folder, self.units = folder, {}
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
