"""Watches all nodes, and keeps what they say."""

from __future__ import annotations

import asyncio
import logging
import time
from collections.abc import Callable, Mapping
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import TYPE_CHECKING, Any

from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.claims import Entry

from cairn.errors import Refused
from cairn.server.background import keep
from cairn.server.cluster.news.ceph import Ceph
from cairn.server.cluster.news.domains import Definition
from cairn.server.cluster.news.known import OUTDATED, Known
from cairn.server.cluster.news.line import Line, News
from cairn.server.cluster.news.machine import Machine
from cairn.server.cluster.news.pacemaker import understand, with_orders
from cairn.server.cluster.news.saved import owner, read_snapshots
from cairn.server.cluster.news.volumes import joined
from cairn.server.cluster.ssh import Ssh

if TYPE_CHECKING:
    from cairn.server.inventory import Inventory

# Seconds between figures while somebody watches, and while nobody does.
OFTEN, SELDOM = 3, 30
# Seconds between looks at the inventory.
LOOK = 5
# Seconds after which the first picture is complete, even if some node or engine has not been asked yet.
PATIENCE = 12
# The news with the keys of the table of the VMs, and those with the reports of the nodes.
ORDERS = ("ha", "reports")
log = logging.getLogger(__name__)


class Watch:
    """One node also tells about Pacemaker and the store; another one takes over if it no longer can."""

    def __init__(self, ssh: Ssh, inventory: Inventory, changed: Callable[[bool], None]) -> None:
        """`changed` is called with all news; with True if something has happened, not just figures moved."""
        self.ssh, self.inventory, self.changed = ssh, inventory, changed
        self.known = Known()
        self.lines: dict[str, Line] = {}
        self.began: float | None = None  # when the inventory was read for the first time
        self.every = SELDOM
        self.speaker = ""  # for the cluster
        self.heard: set[str] = set()  # engines that have spoken, or should have
        self.cib: str | None = None
        self.new_cib = asyncio.Event()
        self.orders: dict[str, dict[str, str]] = {}  # those that have been heard

    async def run(self) -> None:
        """Watch until the task is canceled."""
        reader = keep(self.read_cibs)
        try:
            while True:
                try:
                    self.expire()
                    await self.look()
                except Exception:
                    log.exception("The nodes or the inventory can't be followed")
                await asyncio.sleep(LOOK)
        finally:
            reader.cancel()
            await asyncio.gather(*(line.close() for line in self.lines.values()))

    @property
    def complete(self) -> bool:
        """Whether all nodes and engines have been asked, or have had enough time."""
        if self.began is None:
            return False
        asked = all(one.answers is not None for one in self.known.machines.values())
        spoken = not self.speaker or {"pacemaker", "store"} <= self.heard
        return (asked and spoken) or time.monotonic() > self.began + PATIENCE

    async def look(self) -> None:
        """Follow the inventory: connect to its nodes, and forget others."""
        try:
            declared = await asyncio.to_thread(self.inventory.declared)
        except Refused as error:
            self.know(refusal=str(error))
            return
        finally:
            self.began = self.began or time.monotonic()
        known = {"nodes": declared.nodes, "vms": declared.vms, "groups": declared.groups}
        if all(getattr(self.known, name) == value for name, value in known.items()):
            self.know(refusal="")
            return
        addresses = {name: str(one.get("ansible_host") or name) for name, one in declared.nodes.items()}
        for name in [name for name, line in self.lines.items() if addresses.get(name) != line.address]:
            await self.lines.pop(name).close()
        machines = {name: self.known.machines.get(name) or Machine(name) for name in addresses}
        self.know(machines=machines, refusal="", **known)
        self.join_volumes()
        for name in addresses.keys() - self.lines.keys():
            self.lines[name] = Line(self.ssh, name, addresses[name], self.hear)
        self.order()

    def know(self, **news: Any) -> None:
        """Replace what is known, at once for everybody who reads it."""
        before, self.known = self.known, replace(self.known, **news)
        self.changed(before != self.known)

    def expire(self) -> None:
        """Notice nodes that are connected, but have not said anything for too long."""
        old = datetime.now(UTC) - timedelta(seconds=3 * SELDOM + 10)
        for name, machine in self.known.machines.items():
            if machine.answers and machine.seen and machine.seen < old:
                self.hear(name, None)

    def order(self, every: int | None = None) -> None:
        """Tell the nodes what to report. They also read their VMs' definitions and list their volumes again."""
        self.every = every or self.every
        for name, line in self.lines.items():
            line.order({"every": self.every, "cluster": name == self.speaker})

    def hear(self, name: str, news: News | None) -> None:
        """Take what a node says; None if its line is dead."""
        machine = self.known.machines.get(name)
        if machine is None:
            return
        if news and "traceback" in news:
            log.error("A reader on %s has failed, and begins again:\n%s", name, news["traceback"])
        listings, happened = machine.listings, machine.hear(news)
        if machine.listings is not listings:
            happened |= self.join_volumes()
        if name == self.speaker and news is not None:
            happened |= self.hear_cluster(news)
        self.choose()
        self.changed(happened)

    def join_volumes(self) -> bool:
        """Take what all nodes have in the pools outside Ceph. Return whether that has changed."""
        known = self.known
        volumes, trash = joined(machine.listings for machine in known.machines.values())
        if (volumes, trash) == (known.saved.volumes, list(known.saved.other_trash)):
            return False
        sizes = {path: (one["size"], one["used"]) for path, one in volumes.items()}
        snapshots = [found for path, one in volumes.items() for found in read_snapshots(path, one["snapshots"])]
        saved = replace(known.saved, volumes=volumes, other_snapshots=snapshots, other_trash=trash)
        self.known = replace(known, saved=saved, images={**known.images, **sizes})
        return True

    def choose(self) -> None:
        """Choose who speaks for the cluster: one with Pacemaker and working readers, if any. Stay if possible."""
        there = [one for one in self.known.machines.values() if one.answers]
        hears = {one.name: OUTDATED.keys().isdisjoint(one.unheard) for one in there}
        best = max(there, key=lambda one: (one.pacemaker, hears[one.name], one.name == self.speaker), default=None)
        if best is None:
            self.speaker = ""
            self.know(pacemaker=None, ceph=None, etcd=None, routers=None, claims=(), interrupted=())
        elif best.name != self.speaker:
            self.speaker = best.name
            self.order()

    def hear_cluster(self, news: News) -> bool:
        """Take what the speaker says about the cluster. Return whether something has happened."""
        self.hear_orders(news)
        if "ceph" in news or "etcd" in news:
            return self.hear_store(news)
        if "fencings" in news:
            self.know(fencings=news["fencings"])
        if "routers" in news:
            self.know(routers=news["routers"])
        if "interrupted" in news:
            self.know(interrupted=news["interrupted"])
        if "claims" in news:
            self.learn_claims([Entry(**one) for one in news["claims"]])
        if "images" in news:
            images = {name: (size, used) for name, (size, used) in news["images"].items()}
            self.known = replace(self.known, images={**self.known.images, **images})
        saved = self.known.saved.learn(news)
        happened = saved is not self.known.saved
        self.known = replace(self.known, saved=saved)
        if "registry" in news:
            self.learn(news["registry"])
        return happened or "registry" in news

    def hear_orders(self, news: News) -> None:
        """Take the CIB, the table of the VMs, or the reports of the nodes."""
        if "cib" in news:
            self.cib = news["cib"]
            self.new_cib.set()
        for kind in news.keys() & ORDERS:
            texts = ({} if news.get("whole") else self.orders.get(kind, {})) | news[kind]
            self.orders[kind] = {key: text for key, text in texts.items() if text is not None}
            # Without a CIB, the reader would conclude that Pacemaker has stopped.
            if self.cib:
                self.new_cib.set()

    def hear_store(self, news: News) -> bool:
        """Take the state of Ceph, or that of etcd. Return whether something has happened."""
        self.heard.add("store")
        before = self.known
        if "etcd" in news:
            self.known = replace(before, etcd=news["etcd"])
            return self.known.etcd != before.etcd
        ceph = (before.ceph or Ceph({})).learn(news["ceph"]) if news["ceph"] else None
        self.known = replace(before, ceph=ceph)
        return (ceph and ceph.events) != (before.ceph and before.ceph.events)

    def learn_claims(self, claims: list[Entry]) -> None:
        """Take what is being done to VMs. Work that has ended may have changed their volumes."""
        lasting = {one.id for one in claims}
        ended = {vm for one in self.known.claims if one.id not in lasting for vm in one.vms}
        self.known = replace(self.known, claims=claims)
        if ended and not ended.isdisjoint(map(owner, self.known.saved.volumes)):
            self.order()

    def list_volumes(self) -> None:
        """Let the nodes list their pools outside Ceph, which don't tell of changes by themselves."""
        if any(machine.pools for machine in self.known.machines.values()):
            self.order()

    def learn(self, texts: Mapping[str, str | None]) -> None:
        """Take new definitions of VMs. The running ones have probably changed, too."""
        registry = {name: one for name, one in self.known.registry.items() if name not in texts}
        registry |= {name: Definition.parse(text) for name, text in texts.items() if text}
        self.known = replace(self.known, registry=registry)
        self.order()

    async def read_cibs(self) -> None:
        """Understand each new CIB and table of the VMs, or the newest ones if there are many."""
        text, read = None, None
        while True:
            await self.new_cib.wait()
            self.new_cib.clear()
            status, orders = None, dict(self.orders)
            if self.cib:
                try:
                    if read is None or text != self.cib:
                        newest = self.cib
                        text, read = newest, await asyncio.to_thread(understand, newest)
                    status = await asyncio.to_thread(with_orders, read, *(orders.get(kind, {}) for kind in ORDERS))
                except Exception:
                    log.exception("Pacemaker's CIB can't be read")
            elif machine := self.known.machines.get(self.speaker):
                # It has just stopped there. Another node may know more.
                machine.pacemaker = False
                self.choose()
                other = self.known.machines.get(self.speaker)
                if other and other.pacemaker:
                    continue
            if status is None or orders.keys() == set(ORDERS):
                self.heard.add("pacemaker")
            self.know(pacemaker=status)
