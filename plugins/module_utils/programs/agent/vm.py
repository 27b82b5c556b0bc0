# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts, stops and mends one guest. This is the part of the service that talks to libvirt and the storage."""

from __future__ import annotations

import importlib
import json
import math
import os
import re
import signal
import sys
import threading
import time
from collections.abc import Callable
from contextlib import closing
from functools import cache, partial
from pathlib import Path
from typing import Any, TypeVar
from xml.etree import ElementTree

from ...base.basics import libvirt, pacemaker_status, running_domain, say, settings
from ...engines import etcd
from . import ceph_disks, processes

# Seconds that the store has to answer.
STORE_SECONDS = 20
# Seconds between checks, and until a guest is asked again to shut down.
LOOK, ASK_AGAIN = 0.1, 15.0
PATIENCE = 5.0
# The seconds of a stop's timeout that the releases 1.x kept for cutting the power.
FORMER_RESERVE = 105.0
FORMER_TIMEOUT = "OCF_RESKEY_CRM_meta_timeout"
# Seconds in which a killed process ends, unless it waits for a disk.
KILLED_SECONDS = 30.0
# The modules' code, which is only imported where it is needed.
PACKAGE = "ansible_collections.cairn.hci.plugins.module_utils"
# Only in a cluster with a second one, and in one with isolated networks.
MIRROR, OVN = Path("/etc/cairn/mirror.json"), Path("/etc/default/ovn-nbctl")
# In the metadata of the copy on the target of a migration, until that is the guest (engines/libvirt/arrival.py).
ARRIVING = "urn:cairn:migration"
# The store's table of moves between clusters, and the stages in which one is over (cluster/operations/custody.py).
RELOCATIONS, SETTLED = "cairn.relocations", ("kept", "arrived")
# How QEMU refuses to resume a guest after an error of KVM, or of a PCI device (qmp_cont).
NEEDS_RESET = "Resetting the Virtual Machine is required"
# What comes before the reason in a line of QEMU: the time, the program, and the option that it was reading.
BEFORE_REASON = re.compile(r"^.*?\b(?:qemu-system-\w+|kvm): (?:-(?P<option>[\w-]+) (?:\{.*?\}|\S+): )?")


# That of the VMs' records (cluster/operations/records.py).
RECORDS = "cairn.records"
# In the metadata of a guest whose disk is being switched (engines/libvirt/arrival.py).
SWITCHING = "urn:cairn:switching"
# In that of a guest that somebody wants paused (engines/libvirt/power.py).
ON_REQUEST = "urn:cairn:paused"
T = TypeVar("T")


class Failure(Exception):
    """Why an operation failed."""


def connect(until: float) -> libvirt.virConnect:
    """Connect to the local libvirt, which may be restarting."""
    while True:
        try:
            return libvirt.open("qemu:///system")
        except libvirt.libvirtError as error:
            if time.monotonic() > until:
                raise Failure(f"libvirt does not answer: {error}") from error
            time.sleep(LOOK)


def library(name: str) -> Any:
    """Import a part of the modules' code."""
    return importlib.import_module(f"{PACKAGE}.{name}")


def is_copy(domain: libvirt.virDomain) -> bool:
    """Whether a paused domain belongs to a migration, which alone may resume it."""
    return bool(domain.state()[1] == libvirt.VIR_DOMAIN_PAUSED_MIGRATION or ARRIVING in domain.XMLDesc())


def guest(connection: libvirt.virConnect, name: str) -> libvirt.virDomain | None:
    """Find a running guest. A mere copy is ended: a VM only starts when its source is gone."""
    domain = running_domain(connection, name)
    if domain is None or domain.state()[0] != libvirt.VIR_DOMAIN_PAUSED or not is_copy(domain):
        return domain
    domain.destroy()
    return None


# -- start


def records_in_etcd(home: str, table: str, keys: tuple[str, ...]) -> dict[str, str]:
    """Return the records that exist among `keys`."""
    prefix = etcd.table_key(home, table, etcd.RECORDS)
    with closing(etcd.Client(STORE_SECONDS)) as client:
        return etcd.texts(client.read(*(etcd.get(prefix + key) for key in keys)), prefix)


def definition(records: Callable[[str, str, tuple[str, ...]], dict[str, str]], name: str) -> tuple[str, str]:
    """Get the XML of a VM from the registry, and that of the CPU that VMs get here if it is not the node's own."""
    place, cpu = settings(), f"cpu/{os.uname().nodename}"
    found = records(place["pool"], place["registry"], (name, cpu))
    if name not in found:
        raise Failure(f"the registry has no VM {name}; run site.yml")
    return found[name], found.get(cpu, "")


def with_cpu(xml: str, cpu: str) -> str:
    """Give a guest a CPU that all nodes have, so that it can move to an older one. A CPU that somebody chose stays."""
    root = ElementTree.fromstring(xml)
    own = root.find("cpu")
    mode = None if own is None else own.get("mode")
    if own is None or not cpu or (mode != "host-model" and (mode, root.get("type")) != ("maximum", "qemu")):
        return xml
    chosen = {one.get("name") for one in own.iterfind("feature")}
    kept = [one for one in own if one.tag not in ("model", "vendor")]
    own[:] = [*kept, *(one for one in ElementTree.fromstring(cpu) if one.get("name") not in chosen)]
    own.attrib.clear()
    own.attrib.update(mode="custom", match="exact")
    return ElementTree.tostring(root, "unicode")


def within(seconds: float, call: Callable[[], T]) -> T | None:
    """Call libvirt with a timeout, in case it hangs. Return None if the call fails or takes longer."""
    answers: list[T] = []

    def attempt() -> None:
        try:
            answers.append(call())
        except libvirt.libvirtError as error:
            say(f"libvirt: {error}", problem=True)

    thread = threading.Thread(target=attempt, daemon=True)
    thread.start()
    thread.join(seconds)
    return answers[0] if answers else None


def peers() -> dict[str, str]:
    """The names of the other nodes that are online, by their address on the storage network."""
    members = {node.get("name") for node in pacemaker_status().iterfind("nodes/node[@online='true']")}
    own = os.uname().nodename
    return {node["storage"]: name for name, node in settings()["nodes"].items() if name in members and name != own}


def runs_at(node: str, name: str) -> bool | None:
    """Whether a VM runs on another node. None if that node does not answer within PATIENCE."""

    def ask() -> bool:
        with libvirt.open(f"qemu+tls://{node}/system") as connection:
            return guest(connection, name) is not None

    return within(PATIENCE, ask)


def take_disks(ceph: Any, name: str, images: list[tuple[str, str]]) -> None:
    """Take the disks from those who still have them. Raise Failure if the VM is known to run elsewhere."""
    online, runs = cache(peers), cache(runs_at)

    def is_doubtful(address: str) -> bool:
        node = online().get(address)
        if node and runs(node, name):
            raise Failure(f"{name} runs on {node}, so it is not started here")
        return bool(node and runs(node, name) is None)

    ceph_disks.take_images(ceph, images, is_doubtful)


def check_second_cluster(name: str) -> None:
    """Raise Failure if the second cluster runs a VM, or may do so."""
    if MIRROR.exists() and (reason := library("verbs.second_cluster.guard").refuse_start(name)):
        raise Failure(reason)


def check_custody(records: Callable[[str, str, tuple[str, ...]], dict[str, str]], name: str) -> None:
    """Raise Failure if a VM that moves between clusters is not this one's. If it still is, its move ends."""
    found = records(settings()["pool"], RELOCATIONS, (f"in/{name}", f"out/{name}"))
    if any(json.loads(text)["stage"] not in SETTLED for text in found.values()):
        try:
            with library("engines.store.opener").open_store(STORE_SECONDS) as store:
                reason = library("cluster.operations.custody").refuse_start(store, name)
        except library("base.resource").ResourceError as error:
            reason = str(error)
        if reason:
            raise Failure(reason)


def check_work(records: Callable[[str, str, tuple[str, ...]], dict[str, str]], name: str) -> str:
    """Raise Failure if work on a VM has left its disks half changed. Return a definition that work has replaced."""
    if "work" not in json.loads(records(settings()["pool"], RECORDS, (name,)).get(name, "{}")):
        return ""
    try:
        with library("engines.store.opener").open_store(STORE_SECONDS) as store:
            return str(library("cluster.operations.work").count_start(store, name))
    except library("base.resource").ResourceError as error:
        raise Failure(str(error)) from error


def permitted(records: Callable[[str, str, tuple[str, ...]], dict[str, str]], name: str) -> tuple[str, str]:
    """Return the same as `definition` for a VM that may start here. Work writes the registry before it ends."""
    check_custody(records, name)
    newer = check_work(records, name)
    xml, cpu = definition(records, name)
    return newer or xml, cpu


def resumed(connection: libvirt.virConnect, name: str) -> bool:
    """Start a guest from the memory of the snapshot that it was just rolled back to, if there is any."""
    try:
        return bool(library("cluster.volumes.resuming").resume(connection, name))
    except library("base.resource").ResourceError as error:
        raise Failure(str(error)) from error


def create(connection: libvirt.virConnect, name: str, xml: str, cpu: str) -> None:
    """Have libvirt start a guest."""
    if any(place in xml for place in processes.PLACES):
        if reason := library("programs.agent.volumes").refusal(name, xml):
            raise Failure(reason)
        xml = library("engines.libvirt.arrival").fitted(xml)
    common = with_cpu(xml, cpu)
    try:
        if not resumed(connection, name):
            connection.createXML(common)
    except libvirt.libvirtError:
        if common == xml:
            raise
        # A guest that can't move to all nodes is better than none.
        connection.createXML(xml)


def start(name: str, until: float, latest: float = math.inf) -> None:
    """Start the guest from the registry. libvirt may be restarting until a time.

    After the `latest` time, the start counts as failed, and another node may have the VM.
    """
    check_second_cluster(name)
    if etcd.in_use():
        xml, cpu = permitted(records_in_etcd, name)
    else:
        with ceph_disks.client(STORE_SECONDS) as ceph:
            xml, cpu = permitted(partial(ceph_disks.records, ceph), name)
            take_disks(ceph, name, ceph_disks.written_images(xml))
    with closing(connect(until)) as connection:
        if guest(connection, name) is None:
            if time.monotonic() > latest:
                raise Failure("its start has timed out")
            create(connection, name, xml, cpu)
    # What is left of a migration whose node was lost would keep the guest from its networks here.
    if OVN.exists():
        ports = library("verbs.migrate.ports")
        ports.share_ports(ports.ports_of(xml))


# -- stop


def lives(pid: int) -> bool:
    """Whether a process exists and isn't a zombie."""
    try:
        return Path(f"/proc/{pid}/stat").read_text(encoding="utf-8").rpartition(")")[2].split()[0] != "Z"
    except OSError:
        return False


def try_with(name: str, action: Callable[[libvirt.virDomain], object]) -> None:
    """Do something to a guest, if it runs and libvirt answers within PATIENCE. Otherwise, that is no failure."""

    def attempt() -> None:
        with libvirt.open("qemu:///system") as connection:
            if (domain := running_domain(connection, name)) is not None:
                action(domain)

    within(PATIENCE, attempt)


def wake(domain: libvirt.virDomain) -> None:
    """Wake a guest that has gone to sleep. libvirt would neither migrate it nor ask it to shut down."""
    if domain.state()[0] == libvirt.VIR_DOMAIN_PMSUSPENDED:
        domain.pMWakeup()


def ask_to_stop(name: str) -> None:
    """Ask the guest to shut down, and resume or wake it for that. The caller repeats this."""

    def ask(domain: libvirt.virDomain) -> None:
        if domain.jobInfo()[0] != libvirt.VIR_DOMAIN_JOB_NONE:
            # Or it would go on running on the target of its migration.
            domain.abortJob()
        if domain.state()[0] == libvirt.VIR_DOMAIN_PAUSED and not is_copy(domain):
            if SWITCHING in domain.XMLDesc():
                # What it wrote while it shuts down would go to a disk that its definition doesn't have.
                domain.destroy()
                return
            domain.resume()
        wake(domain)
        domain.shutdown()

    try_with(name, ask)


def cut_power(name: str, pid: int) -> None:
    """End the guest's process through libvirt, or with a signal if that takes too long."""
    try_with(name, lambda domain: domain.destroy())
    if lives(pid):
        os.kill(pid, signal.SIGKILL)


def end(name: str, pid: int) -> None:
    """End a process without a usable guest, such as the target of an incomplete migration.

    One that waits for a silent pool can't end, and must not keep this node from shutting down. A killed
    guest runs no more, and until its process is gone, the pool gives its volumes to nobody else.
    """
    until = math.inf
    if processes.has_volumes(processes.content(processes.PROC / f"{pid}/cmdline")):
        until = time.monotonic() + KILLED_SECONDS
    while lives(pid):
        cut_power(name, pid)
        if time.monotonic() > until:
            say(f"{name} was killed, but its process still waits for a pool.", problem=True)
            break
        time.sleep(LOOK)


def stop(name: str, pid: int, until: float) -> None:
    """Shut the guest down. When the time is up, cut its power."""
    again = 0.0
    while lives(pid):
        if time.monotonic() > until:
            end(name, pid)
            return
        if time.monotonic() > again:
            ask_to_stop(name)
            again = time.monotonic() + ASK_AGAIN
        time.sleep(LOOK)


# -- migration and errors


def admit(domain: libvirt.virDomain) -> None:
    """Start the copy of a guest that its source has given up, but could not start here itself."""
    arrival = library("engines.libvirt.arrival")
    arrival.admit(domain, running=arrival.should_run(domain))


def unmark(domain: libvirt.virDomain) -> None:
    """Remove the mark from a copy that has become the guest. At its next pause, it would be ended as a mere copy."""
    library("engines.libvirt.arrival").admit(domain, running=False)


def why_cut_off(name: str, pid: int) -> str:
    """Return why a guest's process will never reach one of its disks again; empty if it may."""
    if not etcd.in_use() and ceph_disks.cut_off(name):
        return "Ceph has blocklisted it"
    if processes.POOLS.exists() and (pool := library("programs.agent.volumes").cutting_off(pid)):
        return f"the server of the pool {pool} has dropped its locks"
    return ""


def resume(name: str, pid: int) -> str:
    """Resume a guest that an I/O error has paused. If only a restart helps, end it, and return why."""
    if reason := why_cut_off(name, pid):
        end(name, pid)
        return f"{reason}, so only a restart gives it its disks back"

    def go_on(domain: libvirt.virDomain) -> None:
        if domain.state() == [libvirt.VIR_DOMAIN_PAUSED, libvirt.VIR_DOMAIN_PAUSED_IOERROR] and not is_held(domain):
            domain.resume()

    try_with(name, go_on)
    return ""


def is_held(domain: libvirt.virDomain) -> bool:
    """Whether a person, a migration or a disk move wants a guest paused. It may have been paused already."""
    return is_copy(domain) or any(mark in domain.XMLDesc() for mark in (SWITCHING, ON_REQUEST))


def revive(name: str, pid: int) -> str:
    """Resume a guest that QEMU has paused without saying why. If only a restart helps, end it, and return why."""
    refusals: list[str] = []

    def go_on(domain: libvirt.virDomain) -> None:
        if domain.state() == [libvirt.VIR_DOMAIN_PAUSED, libvirt.VIR_DOMAIN_PAUSED_UNKNOWN] and not is_held(domain):
            try:
                domain.resume()
            except libvirt.libvirtError as error:
                refusals.append(str(error))
                raise

    try_with(name, go_on)
    if not any(NEEDS_RESET in refusal for refusal in refusals):
        return ""
    end(name, pid)
    return f"QEMU stopped it with an internal error; see /var/log/libvirt/qemu/{name}.log"


def exit_reason(error: str) -> str:
    """Return the part of an error that says why, as one line."""
    lines = [line for line in error.splitlines() if BEFORE_REASON.match(line) and ": warning: " not in line]
    if not lines:
        return " ".join(error.split())
    return BEFORE_REASON.sub(lambda found: f"QEMU's {found['option']}: " if found["option"] else "QEMU: ", lines[-1])


def main() -> int:
    """Serve the resource agent of a release 1.x, from the installation of this library until the changeover."""
    action, name, *pid = sys.argv[1:]
    seconds = int(os.environ.get(FORMER_TIMEOUT, "120000")) / 1000
    actions: dict[str, Callable[[], str | None]] = {
        "start": lambda: start(name, time.monotonic() + seconds / 2),
        "stop": lambda: stop(name, int(*pid), time.monotonic() + max(seconds - FORMER_RESERVE, 0)),
        "end": lambda: end(name, int(*pid)),
        "resume": lambda: resume(name, int(*pid)),
        "revive": lambda: revive(name, int(*pid)),
        **{key: partial(try_with, name, one) for key, one in (("wake", wake), ("unmark", unmark), ("arrived", admit))},
    }
    libvirt.registerErrorHandler(lambda _context, _error: None, None)
    try:
        why = actions[action]()
    except (Failure, libvirt.libvirtError, OSError) as error:
        why = "" if action == "resume" else exit_reason(str(error))
    if why:
        say(f"ocf-exit-reason:{why}", problem=True)
    return int(bool(why))
