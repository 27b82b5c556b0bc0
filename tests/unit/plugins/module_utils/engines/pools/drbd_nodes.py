"""Three nodes with a mirrored pool. All of our code is real; LVM and DRBD are small models, and the store is in memory.

A resync takes no time unless there is a `rate`, and both copies are one file.
histories/ has the model that can lose data.
"""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Collection
from contextlib import nullcontext
from dataclasses import dataclass, field
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.command import CommandFailed
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.drbd import (
    copy,
    disks,
    drbd,
    handler,
    node,
    table,
)
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.drbd import pool as pools
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.local import thin
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.lvm import group, names
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.pool import Status
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.interface import Outdated, StoreSilent

POOL, ROOM = "twice", 200 << 20
PEERS = {"node1": "192.0.2.1", "node2": "192.0.2.2", "node3": "192.0.2.3"}
SETTINGS = {POOL: {"kind": "mirrored", "peers": PEERS}}


class Table:
    """The store. `meanwhile` happens before the next write."""

    def __init__(self) -> None:
        self.records: dict[str, str] = {}
        self.meanwhile: list[Callable[[], object]] = []
        self.number = 0

    def entries(self, _table: str) -> dict[str, str]:
        return dict(self.records)

    def get(self, _table: str, keys: Collection[str]) -> dict[str, str]:
        return {key: self.records[key] for key in keys if key in self.records}

    def revision(self, _table: str) -> int:
        return self.number

    def put(self, _table: str, records: dict[str, str], remove: Collection[str] = (), *, if_revision: int) -> None:
        if self.meanwhile:
            self.meanwhile.pop()()
        if if_revision != self.number:
            raise Outdated("Outdated.")
        self.records = {key: text for key, text in (self.records | records).items() if key not in remove}
        self.number += 1


@dataclass
class Device:
    """A device of DRBD on one node."""

    primary: bool = False
    disk: str = "Diskless"
    data: str = ""
    link: drbd.Link | None = None
    frozen: bool = False
    paused: bool = False
    buffers: int = 2048
    lacking: int | None = None  # KiB, during a resync


@dataclass
class Machine:
    """A node. `written` has the logical volumes of the copies that are not blank."""

    service: node.Node
    up: bool = True
    sector: int = 512
    devices: dict[int, Device] = field(default_factory=dict)
    logicals: dict[str, int] = field(default_factory=dict)
    written: set[str] = field(default_factory=set)
    commands: list[str] = field(default_factory=list)


class Nodes:
    """Code runs on the node that `on` has chosen. While it waits, the services of all nodes that are up work."""

    def __init__(self, folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.folder, self.patch, self.name, self.now = folder, monkeypatch.setattr, "node1", 0.0
        self.store: Table | None = Table()
        self.cut: set[str] = set()
        # The KiB that a resync copies in a second.
        self.rate: float | None = None
        clock = SimpleNamespace(monotonic=lambda: self.now, time=time.time, sleep=self.work)
        self.patch(os, "uname", lambda: SimpleNamespace(nodename=self.name))
        self.patch(table, "open_store", self.open_store)
        self.patch(node, "time", clock)
        self.patch(pools, "time", clock)
        self.patch(pools, "wait", self.wait)
        self.patch(names, "device_of", lambda pool, name: str(folder / f"{self.name}-{pool}" / name))
        self.patch(drbd, "DEVICES", str(folder / "drbd"))
        self.patch(drbd, "_proc", self.proc)
        self.patch(drbd, "run", self.drbd)
        self.patch(drbd, "size", lambda number: drbd.device(number).stat().st_size)
        self.patch(group.Group, "run", lambda _group, *words: self.lvm(*words))
        self.patch(group.Group, "logicals", lambda _group: self.logicals())
        self.patch(group.Group, "activate", lambda _group, name: Path(name))
        self.patch(thin, "room", lambda _group, _pool: Status(ROOM, ROOM))
        self.patch(disks.Disks, "sector", lambda _disks: self.here.sector)
        self.patch(thin, "extents", lambda _group, _name, size: [(0, size)])
        self.machines = {}
        for name in PEERS:
            self.on(name)
            self.machines[name] = Machine(node.Node())
        self.on("node1")

    def on(self, name: str) -> pools.MirroredPool:
        """Go to a node, and return its pool."""
        self.name, run = name, self.folder / name
        for module, setting in ((group, "LOCKS"), (copy, "RUN"), (disks, "LABELS"), (handler, "SPLIT")):
            self.patch(module, setting, run / setting)
        return pools.MirroredPool(POOL, SETTINGS[POOL])

    @property
    def here(self) -> Machine:
        return self.machines[self.name]

    def open_store(self) -> Any:
        if self.store is None:
            raise StoreSilent("No majority.")
        return nullcontext(self.store)

    def work(self, seconds: float = 1) -> None:
        """Let some time pass, and each service run a round."""
        self.now, before = self.now + seconds, self.name
        for one in (one for machine in self.machines.values() for one in machine.devices.values()):
            if one.lacking and not one.paused:
                one.lacking = max(0, one.lacking - int(seconds * (self.rate or 0)))
        try:
            for name in (name for name, machine in self.machines.items() if machine.up):
                self.on(name)
                self.here.service.round(SETTINGS)
        finally:
            self.on(before)

    def settle(self, seconds: float = 60) -> None:
        for _round in range(6):
            self.work(seconds / 6)

    def wait(self, condition: Callable[[], bool], seconds: float) -> bool:
        for _round in range(10):
            if condition():
                return True
            self.work(seconds / 10)
        return False

    def power_off(self, name: str) -> None:
        self.machines[name].up = False
        self.machines[name].devices.clear()

    def boot(self, name: str) -> None:
        self.on(name)
        self.here.up, self.here.service = True, node.Node()

    # -- LVM

    def logicals(self) -> dict[str, group.Logical]:
        return {name: group.Logical(name, size) for name, size in self.here.logicals.items()}

    def lvm(self, tool: str, *words: str) -> None:
        self.here.commands.append(tool)
        if tool == "lvcreate":
            self.here.logicals[words[1]] = int(words[3].removesuffix("b"))
        elif tool == "lvextend":
            self.here.logicals[words[2].partition("/")[2]] = int(words[1].removesuffix("b"))
        else:
            for name in (path.partition("/")[2] for path in words):
                assert all(one.data != name or one.disk == "Diskless" for one in self.here.devices.values())
                del self.here.logicals[name]
                self.here.written.discard(name)

    # -- DRBD

    def peer(self, number: int) -> tuple[Machine, Device] | None:
        """Return the other end of a device's connection."""
        link = self.here.devices[number].link
        for name, machine in self.machines.items():
            other = machine.devices.get(number)
            if link and other and other.link and (other.link.own, other.link.peer) == (link.peer, link.own):
                return None if self.cut & {name, self.name} else (machine, other)
        return None

    def proc(self) -> str:
        lines = []
        for number, own in self.here.devices.items():
            peer, roles = self.peer(number), ("Secondary", "Primary")
            ends = [(self.here, own), *([peer] if peer else [])]
            if peer and any(one.disk in ("UpToDate", "Consistent") for _machine, one in ends):
                for machine, one in (end for end in ends if end[1].disk not in ("Diskless", "Failed")):
                    if self.rate is not None and one.disk == "Inconsistent" and one.lacking is None:
                        one.lacking = machine.logicals[one.data] >> 10
                    if not one.lacking:
                        one.disk, one.frozen, one.lacking = "UpToDate", False, None
                        machine.written.add(one.data)
            state = self.connection(own, peer[1]) if peer else "WFConnection" if own.link else "StandAlone"
            role, disk = (roles[peer[1].primary], peer[1].disk) if peer else ("Unknown", "DUnknown")
            flags = f"{'s' if own.frozen else 'r'}--{'u' if own.paused else '-'}--"
            lines.append(f"{number}: cs:{state} ro:{roles[own.primary]}/{role} ds:{own.disk}/{disk} C {flags}")
            lines.append(f"    ns:0 nr:0 oos:{own.lacking or (peer[1].lacking if peer else 0) or 0}")
            own.disk = "Diskless" if own.disk == "Failed" else own.disk
        return "\n".join(lines)

    @staticmethod
    def connection(own: Device, peer: Device) -> str:
        if not (own.lacking or peer.lacking):
            return "Connected"
        end = "Target" if own.lacking else "Source"
        return f"PausedSync{end[0]}" if own.paused or peer.paused else f"Sync{end}"

    def show(self) -> str:
        text = ""
        for number, link in ((number, one.link) for number, one in self.here.devices.items() if one.link):
            ends = {"this": link.own, "remote": link.peer}
            hosts = "".join(f" _{host}_host {{ address {end.replace(':', ' ', 1)}; }}" for host, end in ends.items())
            both = " allow-two-primaries yes;" if link.two_primaries else ""
            text += f"resource cairn-{number} {{ max-buffers \t{self.here.devices[number].buffers};{both}{hosts}\n}}\n"
        return text

    def drbd(self, tool: str, *words: str, seconds: float = 0) -> str:
        if words[0] == "show" and words[1] != "all" and int(words[1][-5:]) not in self.here.devices:
            raise CommandFailed(words, "Unknown resource")
        if tool != drbd.SETUP or words[0] in ("show", "get-gi", "new-resource"):
            return {"show": self.show(), "get-gi": "1:0"}.get(words[0], "")
        self.here.commands.append(words[0])
        number = int(words[1][-5:])
        if words[0] == "down":
            if self.here.devices.pop(number, Device()).primary:
                raise AssertionError("A primary was taken down.")
        else:
            own = self.here.devices.setdefault(number, Device())
            self.setup(words[0], number, own, words[2:])
        return ""

    def setup(self, verb: str, number: int, own: Device, words: tuple[str, ...]) -> None:
        peer = self.peer(number)
        for word in (word for word in words if word.startswith("--max-buffers=")):
            own.buffers = int(word.partition("=")[2])
        if verb == "attach":
            own.data, own.disk = words[0], "Consistent" if words[0] in self.here.written else "Inconsistent"
        elif verb == "detach":
            own.disk = "Failed"
        elif verb in ("connect", "disconnect"):
            own.link = drbd.Link(*words[:2]) if verb == "connect" else None
        elif verb.endswith("-sync"):
            assert own.paused == (verb == "resume-sync"), "DRBD refuses what changes nothing."
            own.paused = not own.paused
        elif verb == "net-options":
            for one in (own, *([peer[1]] if peer else [])) if "primaries" in words[-1] else ():
                assert one.link
                one.link = drbd.Link(one.link.own, one.link.peer, words[-1].endswith("yes"))
        elif verb in ("new-current-uuid", "resize"):
            assert peer
            own.disk = "UpToDate"
            with drbd.device(number).open("wb" if verb == "new-current-uuid" else "ab") as file:
                file.truncate(min(self.here.logicals[own.data], peer[0].logicals[own.data]))
        else:
            self.change_role(verb, own, peer[1] if peer else None)

    @staticmethod
    def change_role(verb: str, own: Device, peer: Device | None) -> None:
        if verb == "primary":
            if peer and peer.primary and not (own.link and own.link.two_primaries):
                raise CommandFailed((verb,), "Multiple primaries not allowed by config")
            own.primary, own.disk = True, "UpToDate"
        elif verb == "secondary":
            if own.frozen:
                raise CommandFailed((verb,), "Device is held open by someone")
            own.primary = False
        elif verb == "resume-io":
            assert own.disk == "Diskless", "DRBD would begin a new generation of the data."
            own.frozen = False
