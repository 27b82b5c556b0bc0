# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Watch for the faults that neither Ceph nor Corosync ends: a frozen OSD, a hanging disk, a link that half works.

links.py probes the links and daemons.py the daemons. partition.py decides, steering.py acts, and causes.py says why.
Nothing here is needed for safety: it only turns a partial fault into a whole one, which Ceph and Pacemaker handle.
It is also the first to miss a node that has lost its power; see unpowered.py.
"""

from __future__ import annotations

import contextlib
import json
import os
import socket
import threading
import time
import traceback
from collections import deque
from collections.abc import Callable, Collection, Iterator
from pathlib import Path
from typing import Any

from ...base.basics import FENCE, execute
from . import membership, osds, ruleset, steering
from .causes import Cause, Causes, network_causes
from .daemons import Daemon
from .links import ROUNDS, Links
from .partition import LARGE, MANAGEMENT, STORAGE, Report, Verdict, decide
from .processes import guests
from .unpowered import Unpowered

SETTINGS = Path("/usr/local/lib/cairn/lookout.json")
KEYRING = Path(f"/etc/ceph/ceph.{FENCE}.keyring")
MONITOR_PORT = 3300
# The next three are multiplied by ha_storage_timeout. The seconds of a round, which is up to four times as long in a
# large cluster. The seconds without progress after which a daemon is in doubt, and after which it counts as dead.
ROUND, DOUBT, DEAD = 0.25, 2.0, 4.0
# How often in a row the reports must lead to a verdict, because those of a change don't arrive at once.
STEADY = 3
# The rounds after which a node that is aside installs its rules again, in case somebody has changed them.
RENEW = 8


def every(seconds: float, function: Callable[[], object]) -> None:
    """Call a function again and again in a thread, also if the monitors don't answer it."""

    def repeat() -> None:
        while True:
            with contextlib.suppress(OSError):
                function()
            time.sleep(seconds)

    threading.Thread(target=repeat, daemon=True).start()


def interface(address: str) -> str:
    """The name of the interface with an address."""
    shown = execute("ip", "-json", "address", "show", "to", address, capture_output=True).stdout
    return next((str(link["ifname"]) for link in json.loads(shown) if "ifname" in link), address)


def networks(node: dict[str, Any]) -> dict[str, str]:
    """A node's address in each network. If both networks are one, it only has the storage network."""
    return {STORAGE: node["osds"][0]} | ({MANAGEMENT: node["address"]} if node["address"] != node["osds"][0] else {})


class Own:
    """The daemons of this node and of its storage VM."""

    def __init__(self, name: str, node: dict[str, Any], patience: float, clock: Callable[[], float]) -> None:
        """Watch none yet."""
        self._name, self._node, self._patience, self._clock = name, node, patience, clock
        # By the OSD's ID; the monitor has None.
        self.daemons: dict[int | None, Daemon] = {}
        self.dead: dict[int, Cause] = {}

    def _stalled(self, daemon: Daemon, seconds: float) -> bool:
        return max(daemon.silent(), daemon.stuck) >= seconds * self._patience

    def works(self, osd: int | None) -> bool:
        """Whether there is such a daemon, and no doubt about it."""
        daemon = self.daemons.get(osd)
        return daemon is not None and daemon.runs and not self._stalled(daemon, DOUBT)

    def look(self, osdmap: osds.Map) -> None:
        """Watch the daemons of the map, and find the dead OSDs. One that was down anyway may just be starting."""
        own = {osd["osd"]: osd for osd in osds.at(osdmap, self._node["osds"])}
        wanted: dict[int | None, tuple[str, int]] = {ident: osds.endpoint(osd) for ident, osd in own.items()}
        wanted |= {None: (self._node["osds"][0], MONITOR_PORT)} if self._node["monitor"] else {}
        for ident, daemon in list(self.daemons.items()):
            if wanted.get(ident) != daemon.address:
                self.daemons.pop(ident).ended.set()
        for ident in wanted.keys() - self.daemons.keys():
            self.daemons[ident] = Daemon(wanted[ident], ident, self._clock)
            self.daemons[ident].watch()
        self.dead = {
            ident: self.dead.get(ident) or self._cause(self.daemons[ident])
            for ident, osd in own.items()
            if self._stalled(self.daemons[ident], DEAD) and (osd["up"] or ident in self.dead)
        }

    def _cause(self, daemon: Daemon) -> Cause:
        name, osd = self._name, f"osd.{daemon.osd}"
        remedy = f"If it happens again, replace the disk with playbooks/replace_disk.yml -e osd={daemon.osd}."
        if daemon.stuck > daemon.silent():
            text = f"The disk {', '.join(daemon.disks)} of {osd} on {name} hangs; see 'journalctl -k' there. {remedy}"
            return Cause("disk", name, text)
        disks = f", and check its disk {', '.join(daemon.all_disks)}" if daemon.all_disks else ""
        text = f"{osd} on {name} is frozen; see 'journalctl -u ceph-osd@{daemon.osd}' there{disks}."
        return Cause("frozen", name, text)

    def causes(self) -> Iterator[Cause]:
        """What is wrong with them."""
        yield from self.dead.values()
        if None in self.daemons and self._stalled(self.daemons[None], DEAD):
            text = f"The monitor on {self._name} is frozen; see 'journalctl -u ceph-mon@{self._name}' there."
            yield Cause("frozen", self._name, text)


class Lookout:
    """The state that the threads share."""

    def __init__(self, name: str, settings: dict[str, Any], links: Links) -> None:
        """Begin aside if this node was, so that it disturbs nobody after a reboot."""
        self.name, self.nodes, self.links = name, settings["nodes"], links
        self.period = ROUND * settings["patience"] * min(max(len(self.nodes) / 8, 1), 4)
        self.own = Own(name, self.nodes[name], settings["patience"], lambda: links.round * self.period)
        self.memory, self.causes = steering.Memory(), Causes()
        self.storage = steering.Storage(self.memory)
        self.interfaces = {network: interface(address) for network, address in links.own.items()}
        self.unpowered = Unpowered(name, self.nodes)
        self.guests = 0
        self.reports: dict[str, Report] = {}
        aside, outside = (frozenset([name] if self.memory.values.get(key) else []) for key in ("aside", "outside"))
        self.verdict = Verdict(aside=aside, outside=outside)
        self._judged: set[tuple[str, float]] = set()
        self._found: set[Cause] = set()
        self._seen: deque[tuple[Verdict, set[Cause]]] = deque(maxlen=STEADY)
        self._rules: str | None = None
        # Whether a firewall has removed them, or has brought back a saved copy.
        self._disturbed = False
        # The nodes to which Ceph's connections have stalled.
        self._stalled: set[str] = set()
        self._off: set[str] = set()
        links.worked |= set(map(tuple, self.memory.values.get("worked", ())))

    def addresses(self, names: Collection[str]) -> list[str]:
        """The addresses of some nodes and their storage VMs."""
        return [address for name in sorted(names) for address in self.nodes[name]["osds"]]

    def report(self, mtu: int) -> Report:
        """What this node knows."""
        missing, worked, osdmap = self.links.missing(), self.links.worked, self.storage.map
        return Report(
            name=self.name,
            time=time.time(),
            interfaces=self.interfaces,
            mtu=mtu,
            missing=missing,
            never={probe: [one for one in peers if (probe, one) not in worked] for probe, peers in missing.items()},
            alone=self.links.alone(),
            lossy=self.links.lossy(),
            guests=self.guests,
            osds=sum(osd is not None for osd in self.own.daemons),
            monitor=self.own.works(None),
            sound=all(self.own.works(osd) for osd in self.own.daemons if osd is not None),
            member=self.nodes[self.name]["member"],
            dropped=self.nodes[self.name]["member"] and not membership.load().quorate,
            needed=osds.needed(osdmap),
            detour=bool(osdmap["osds"]) and osds.allows_detour(osdmap, [one["osds"][0] for one in self.nodes.values()]),
            aside=bool(self._rules),
            off=sorted(self.unpowered.off),
        )

    def look(self) -> None:
        """One round. Raise OSError if this node no longer has the addresses of its settings."""
        self.links.receive()
        self.unpowered.notice(self.links.silent())
        self.own.look(self.storage.map)
        report = self.report(self.links.mtu())
        self.links.send(report)
        self.reports = self.links.reports() | {self.name: report}
        self.judge()
        self.filter_packets()
        self.reconnect()
        self.causes.keep({*self._found, *self.own.causes()})

    def judge(self) -> None:
        """Take what several reports of each node agree on. One that was held up must not count again and again."""
        times = {(name, report.time) for name, report in self.reports.items()}
        # After a start, it takes a while until a probe counts as missing.
        if times & self._judged or self.links.round <= ROUNDS[LARGE]:
            return
        verdict = decide(self.reports, sum(node["monitor"] for node in self.nodes.values()))
        self._judged = times
        self._seen.append((verdict, set(network_causes(self.reports, self.verdict))))
        if len(self._seen) == STEADY:
            self.verdict = verdict if all(one == verdict for one, _causes in self._seen) else self.verdict
            self._found = set.intersection(*(causes for _verdict, causes in self._seen))

    def filter_packets(self) -> None:
        """Step aside or back."""
        rules = ""
        if self.name in self.verdict.aside:
            others = self.addresses(self.links.peers)
            outside, narrow = self.name in self.verdict.outside, self.name in self.verdict.narrow
            rules = steering.aside_rules(self.addresses([self.name]), others, corosync=outside, narrow=narrow)
        if rules != self._rules or self._disturbed or (rules and not self.links.round % RENEW):
            self._disturbed = False
            if steering.filter_packets(rules):
                self._rules = rules

    def check_rules(self) -> None:
        """Have the next round install the rules if the kernel has others."""
        if not ruleset.in_effect("cairn_lookout", self._rules or ""):
            self._disturbed = True

    def reconnect(self) -> None:
        """Reset the connections with the nodes that this one reaches again, after a detour or after one was aside.

        Also those with a node that is off, because clients would wait seconds for its monitor.
        """
        off = {name for report in self.reports.values() for name in report.off}.intersection(self.links.silent())
        involved = self.verdict.aside | self.verdict.detour
        cut = set(self.links.peers) if self.name in self.verdict.aside else set(self.verdict.aside)
        cut |= self.verdict.detour - {self.name} if self.name in involved else set()
        if reset := (self._stalled - cut) | (off - self._off):
            steering.reconnect(self.addresses(reset))
        self._stalled, self._off = cut, off

    def remember(self) -> None:
        """Save what a later process needs. Not in the rounds, because the system disk may be slow."""
        worked = sorted(map(list, self.links.worked.copy()))
        self.memory.keep(
            aside=self.name in self.verdict.aside, outside=self.name in self.verdict.outside, worked=worked
        )

    def gone(self) -> list[str]:
        """The addresses of the nodes that say they have stepped aside. Any other would come back again and again."""
        reports = self.reports
        return self.addresses([name for name in self.verdict.aside if name in reports and reports[name].aside])

    def steer_monitor(self) -> None:
        """Give the monitors a quorum that lasts."""
        lost = [] if self.name in self.verdict.aside else self.gone()
        steering.steer_monitor(self.memory, lost, abstains=self.verdict.abstains == self.name)

    def steer_osds(self) -> None:
        """Mark down the OSDs of nodes that are aside and this node's dead ones, and make or end a detour."""
        storage, verdict, here = self.storage, self.verdict, self.addresses([self.name])
        if self.name in verdict.aside:
            return
        away = self.gone()
        storage.mark_down([osd["osd"] for osd in osds.at(storage.map, away)], away)
        # If OSDs of several nodes stall, the cause is a common one, and each would take the others for the last copies.
        if all(report.sound for name, report in self.reports.items() if name != self.name):
            storage.mark_down(list(self.own.dead), here)
        storage.refresh()
        if self.name in verdict.detour:
            storage.avoid_as_primaries(here)
        else:
            storage.restore_primaries()

    def count_guests(self) -> None:
        """Count what this node has to lose."""
        self.guests = len(guests())


def crash(failure: threading.ExceptHookArgs) -> None:
    """End the process if a thread fails, so that systemd starts it again."""
    traceback.print_exception(failure.exc_value)
    os._exit(1)


def main() -> None:
    """Run until this node loses one of its addresses. systemd tries again, and the role ha brings the new one."""
    threading.excepthook = crash
    name, settings = socket.gethostname(), json.loads(SETTINGS.read_bytes())
    addresses = {peer: networks(node) for peer, node in settings["nodes"].items()}
    try:
        lookout = Lookout(name, settings, Links(name, addresses, KEYRING.read_bytes()))
        for function in (lookout.steer_osds, lookout.steer_monitor, lookout.remember):
            every(ROUND, function)
        every(10, lookout.count_guests)
        every(10, lambda: ruleset.watch("cairn_lookout", lookout.check_rules))
        while True:
            lookout.look()
            time.sleep(lookout.period)
    except OSError as error:
        raise SystemExit(f"The links at {' and '.join(addresses[name].values())} can't be watched: {error}") from error
