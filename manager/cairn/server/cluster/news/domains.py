"""VMs as a node's libvirt describes them."""

from __future__ import annotations

import time
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from functools import lru_cache
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.base.units import parse_size
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt import from_xml
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.power import ON_REQUEST

from cairn.models import Disk, Nic, Vm, VmState
from cairn.server.cluster.news.rates import Rates

STATES = {1: VmState.RUNNING, 2: VmState.RUNNING, 3: VmState.PAUSED, 4: VmState.STOPPING, 5: VmState.STOPPED}
STATES |= {6: VmState.FAILED, 7: VmState.PAUSED}
PAUSED, STOPPED = 3, 5
# Reasons of a pause: the guest arrives from another node, or its disk fails.
ARRIVES, DISK_FAILS = 2, 5
STARTS = 11
# No snapshot or migration that goes well pauses a guest for so long.
LONG_PAUSE_SECONDS = 15
# Options of a domain that aren't called vm_ and their name in the inventory.
VARIABLES = {"cloud_init": "vm_user_data", "domain_type": "libvirt_domain_type"}


@dataclass(frozen=True, eq=False)
class Definition:
    """What a domain consists of."""

    options: Mapping[str, Any]  # as the module `domain` names them
    memory: int
    vcpus: int
    taps: Mapping[str, str]  # MAC address -> interface of the node
    paused_on_request: bool = False
    heard: float = field(default_factory=time.monotonic)

    @classmethod
    def parse(cls, text: str) -> Definition:
        """Read a domain's XML."""
        root = from_xml.parse(text)
        options = from_xml.to_dict(root)
        targets = ((item["mac"], nic.find("target")) for item, nic in from_xml.nics_of(root))
        taps = {mac: target.get("dev", "") for mac, target in targets if target is not None}
        return cls(options, parse_size(options["memory"]), options["vcpus"], taps, ON_REQUEST in text)


@lru_cache(maxsize=4096)
def waits(live: Definition, stored: Definition) -> tuple[str, ...]:
    """Return the variables in which a running domain and its next start differ."""
    fields = (one.partition(".")[0] for one in from_xml.waiting(dict(stored.options), dict(live.options)))
    return tuple(sorted({VARIABLES.get(one, f"vm_{one}") for one in fields}))


@dataclass(frozen=True)
class Domain:
    """A domain on a node."""

    vm: Vm
    active: bool
    arrives: bool = False  # it is the incoming half of a migration
    disk_fails: bool = False
    definition: Definition | None = None
    stored: Definition | None = None  # only if the node itself keeps it
    stands_still: bool = False  # its QEMU doesn't answer
    stays_paused: bool = False  # for long, and not on request

    def without_load(self, state: VmState) -> Domain:
        """Return the domain without its figures, and in another state if it was on."""
        disks = [one.model_copy(update={"read": None, "written": None}) for one in self.vm.disks]
        nics = [one.model_copy(update={"received": None, "sent": None}) for one in self.vm.nics]
        unknown = {"cpu": None, "memory_used": None, "disks": disks, "nics": nics, "state": state}
        return replace(self, vm=self.vm.model_copy(update=unknown)) if self.active else self


@dataclass
class Domains:
    """All domains of a node."""

    node: str
    rates: Rates = field(default_factory=Rates)
    definitions: dict[str, tuple[Definition | None, Definition | None]] = field(default_factory=dict)
    paused_at: dict[str, float] = field(default_factory=dict)

    def learn(self, texts: Mapping[str, Mapping[str, str | None]]) -> None:
        """Take new definitions: that of the running domain, and the one that the node keeps."""
        for name, text in texts.items():
            live, stored = (Definition.parse(one) if one else None for one in (text["live"], text["stored"]))
            self.definitions = {**self.definitions, name: (live, stored)}

    def read(self, at: float, found: Mapping[str, Mapping[str, Any]]) -> dict[str, Domain]:
        """Return the domains from their figures."""
        gone = self.definitions.keys() - found.keys()
        self.definitions = {name: one for name, one in self.definitions.items() if name not in gone}
        self.rates.forget(gone)
        paused = (name for name, one in found.items() if one.get("state.state") == PAUSED)
        self.paused_at = {name: self.paused_at.get(name, at) for name in paused}
        domains = {name: self.domain(at, name, figures) for name, figures in found.items()}
        return {name: one.without_load(VmState.UNKNOWN) if one.stands_still else one for name, one in domains.items()}

    def domain(self, at: float, name: str, figures: Mapping[str, Any]) -> Domain:
        """Return one domain."""
        live, stored = self.definitions.get(name, (None, None))
        known, number, reason = live or stored, figures.get("state.state", 0), figures.get("state.reason", 0)
        active = number not in (0, STOPPED)
        cpu = (
            self.rates.rate(f"{name}/cpu", at, figures["cpu.time"] / 1e9) if active and "cpu.time" in figures else None
        )
        vcpus = known.vcpus if known else 0
        vm = Vm(
            name=name,
            state=STATES.get(number, VmState.UNKNOWN),
            node=self.node,
            vcpus=vcpus,
            memory=figures.get("balloon.current", 0) * 1024 or (known.memory if known else 0),
            cpu=None if cpu is None else min(cpu / max(vcpus, 1), 1.0),
            memory_used=memory_used(figures) if active else None,
            since=datetime.fromtimestamp(figures["since"], UTC) if "since" in figures else None,
            disks=self.disks(at, name, known, figures),
            nics=self.nics(at, name, known, figures),
            waits=list(waits(live, stored)) if live and stored else [],
        )
        is_meant = reason == STARTS or bool(live and live.paused_on_request)
        return Domain(
            vm,
            active,
            arrives=(number, reason) == (PAUSED, ARRIVES),
            disk_fails=(number, reason) == (PAUSED, DISK_FAILS),
            definition=live,
            stored=stored,
            stands_still=figures.get("stands_still", False),
            stays_paused=at - self.paused_at.get(name, at) >= LONG_PAUSE_SECONDS and not is_meant,
        )

    def disks(self, at: float, name: str, known: Definition | None, figures: Mapping[str, Any]) -> list[Disk]:
        """Return the disks that the definition has, with their figures."""
        counted = devices(figures, "block")
        found = []
        for disk in known.options["disks"] if known else ():
            counters = counted.get(disk["target"], {})
            read, written = (
                self.rates.rate(f"{name}/{disk['target']}.{way}", at, counters[way]) if way in counters else None
                for way in ("rd.bytes", "wr.bytes")
            )
            size, pool = counters.get("capacity", 0), disk.get("pool", "")
            found.append(Disk(name=disk["name"], size=size, pool=pool, read=read, written=written))
        return found

    def nics(self, at: float, name: str, known: Definition | None, figures: Mapping[str, Any]) -> list[Nic]:
        """Return the interfaces that the definition has, with their figures."""
        counted = devices(figures, "net")
        found = []
        for nic in known.options["nics"] if known else ():
            counters = counted.get(known.taps.get(nic["mac"], ""), {}) if known else {}
            received, sent = (
                self.rates.rate(f"{name}/{nic['mac']}.{way}", at, counters[way]) if way in counters else None
                for way in ("rx.bytes", "tx.bytes")
            )
            found.append(Nic(network=from_xml.network_of(nic), mac=nic["mac"], received=received, sent=sent))
        return found


def memory_used(figures: Mapping[str, Any]) -> int | None:
    """Return what the guest itself says, without its caches."""
    if "balloon.available" not in figures or "balloon.usable" not in figures:
        return None
    return int(figures["balloon.available"] - figures["balloon.usable"]) * 1024


def devices(figures: Mapping[str, Any], kind: str) -> dict[str, dict[str, int]]:
    """Return the counters of disks or interfaces by name: block.0.rd.bytes is that of the one in block.0.name."""
    places: dict[str, dict[str, Any]] = {}
    for key, value in figures.items():
        if key.startswith(f"{kind}."):
            _kind, number, what = key.split(".", 2)
            places.setdefault(number, {})[what] = value
    return {counters.pop("name"): counters for counters in places.values() if "name" in counters}
