# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The part of the resource agent ocf:cairn:vm that talks to libvirt and Ceph.

It returns OCF exit codes. Pacemaker shows its standard error as the exit reason.
"""

from __future__ import annotations

import argparse
import importlib
import json
import os
import shlex
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, TypeVar
from xml.etree import ElementTree

import libvirt
import rados
import rbd

SUCCESS, FAILURE, NOT_RUNNING = 0, 1, 7
SETTINGS = Path("/usr/local/lib/cairn/ha.json")
# In an external Ceph cluster, the clients have other names.
EXTERNAL = Path("/etc/ceph/ceph.external.json")
CLIENT = json.loads(EXTERNAL.read_bytes())["guests"] if EXTERNAL.exists() else "client.libvirt"
# Pacemaker's timeout for the operation, in milliseconds.
TIMEOUT = "OCF_RESKEY_CRM_meta_timeout"
LIMITS = dict.fromkeys(("client_mount_timeout", "rados_mon_op_timeout", "rados_osd_op_timeout"), "20")
# Seconds between checks, until a guest is asked again to shut down, and reserved at the end of an operation's timeout.
LOOK, ASK_AGAIN, RESERVE = 0.1, 15.0, 15.0
# The reserve of a stop. A node that fails to stop a guest is fenced, and one that stops many guests is slow.
STOP_RESERVE = 105.0
PATIENCE = 5.0
# Only in a cluster with a second one: its settings, and the code that knows which of the two a VM belongs to.
MIRROR, CODE = Path("/etc/cairn/mirror.json"), "/usr/local/lib/cairn/python"
GUARD = "ansible_collections.cairn.hci.plugins.module_utils.mirror.guard"
# Only in a cluster with isolated networks: the environment in which ovn-nbctl reaches OVN's databases.
OVN = Path("/etc/default/ovn-nbctl")
# Milliseconds.
LONG_PAUSE = 10_000


T = TypeVar("T")


class Failure(Exception):
    """Why an operation failed."""


def settings() -> dict[str, Any]:
    """Read the settings that the role ha has written: the pool and object of the registry, and the nodes' addresses."""
    found: dict[str, Any] = json.loads(SETTINGS.read_text(encoding="utf-8"))
    return found


def deadline(reserve: float = RESERVE) -> float:
    """When this operation must be finished, by the monotonic clock."""
    timeout = int(os.environ.get(TIMEOUT, "120000")) / 1000
    return time.monotonic() + (timeout - reserve if timeout > reserve else timeout / 2)


def connect(until: float) -> libvirt.virConnect:
    """Connect to the local libvirt, which may be restarting."""
    while True:
        try:
            return libvirt.open("qemu:///system")
        except libvirt.libvirtError as error:
            if time.monotonic() > until:
                raise Failure(f"libvirt does not answer: {error}") from error
            time.sleep(LOOK)


def lookup(connection: libvirt.virConnect, name: str) -> libvirt.virDomain | None:
    """Find a running domain by name."""
    try:
        domain = connection.lookupByName(name)
        return domain if domain.isActive() else None
    except libvirt.libvirtError as error:
        if error.get_error_code() == libvirt.VIR_ERR_NO_DOMAIN:
            return None
        raise


# -- start


@contextmanager
def cluster() -> Iterator[rados.Rados]:
    """Connect to Ceph as the guests' client."""
    with rados.Rados(name=CLIENT, conffile="/etc/ceph/ceph.conf", conf=LIMITS) as connection:
        yield connection


def definition(ceph: rados.Rados, name: str) -> tuple[str, str]:
    """Get the XML of a VM from the registry, and that of the CPU that VMs get here if it is not the node's own."""
    place, cpu = settings(), f"cpu/{os.uname().nodename}"
    with ceph.open_ioctx(place["pool"]) as ioctx, rados.ReadOpCtx() as operation:
        values, _status = ioctx.get_omap_vals_by_keys(operation, (name, cpu))
        try:
            ioctx.operate_read_op(operation, place["registry"])
            found = dict(values)
        except rados.ObjectNotFound:
            found = {}
    if name not in found:
        raise Failure(f"the registry has no VM {name}; run site.yml")
    return found[name].decode(), found.get(cpu, b"").decode()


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


def disks(xml: str) -> list[tuple[str, str]]:
    """Pool and name of the RBD images that a domain writes to: disks, and the variables of its firmware."""
    root, found = ElementTree.fromstring(xml), []
    for disk in (*root.iterfind("devices/disk[@type='network']"), *root.iterfind("os/nvram[@type='network']")):
        source = disk.find("source")
        if source is not None and source.get("protocol") == "rbd" and disk.find("readonly") is None:
            pool, _slash, image = source.get("name", "").partition("/")
            found.append((pool, image))
    return found


def shown() -> ElementTree.Element:
    """The cluster state from Pacemaker; empty if it does not answer."""
    command = ("crm_mon", "--one-shot", "--output-as=xml")
    try:
        text = subprocess.run(command, capture_output=True, check=False, text=True, timeout=10).stdout
        return ElementTree.fromstring(text)
    except (OSError, subprocess.SubprocessError, ElementTree.ParseError):
        return ElementTree.Element("none")


def within(seconds: float, call: Callable[[], T]) -> T | None:
    """Call libvirt with a timeout, in case it hangs. Return None if the call fails or takes longer."""
    answers: list[T] = []

    def attempt() -> None:
        try:
            answers.append(call())
        except libvirt.libvirtError as error:
            print(f"libvirt: {error}", file=sys.stderr)

    thread = threading.Thread(target=attempt, daemon=True)
    thread.start()
    thread.join(seconds)
    return answers[0] if answers else None


def peers() -> dict[str, str]:
    """The names of the other nodes that are online, by their address on the storage network."""
    members = {node.get("name") for node in shown().iterfind("nodes/node[@online='true']")}
    own = os.uname().nodename
    return {node["storage"]: name for name, node in settings()["nodes"].items() if name in members and name != own}


def runs_at(node: str, name: str) -> bool:
    """Whether a VM runs on another node. False if that node does not answer within PATIENCE."""

    def ask() -> bool:
        with libvirt.open(f"qemu+tls://{node}/system") as connection:
            return lookup(connection, name) is not None

    return bool(within(PATIENCE, ask))


def take_disks(ceph: rados.Rados, name: str, images: list[tuple[str, str]]) -> None:
    """Break the exclusive locks that a dead process or fenced node still holds on the disks.

    librbd itself would wait up to 30 s for the watch of a dead client to expire. Breaking a lock blocklists its owner,
    so a guest that survives unnoticed can't write any more. Raise Failure if the VM is known to run elsewhere.
    """
    for pool, image in images:
        with ceph.open_ioctx(pool) as ioctx, rbd.Image(ioctx, image) as opened:
            for owner in list(opened.lock_get_owners()):
                node = peers().get(owner["owner"].rpartition(":")[0].strip("[]"))
                if node and runs_at(node, name):
                    raise Failure(f"{name} runs on {node}, so it is not started here")
                opened.lock_break(owner["mode"], owner["owner"])


def check_second_cluster(name: str) -> None:
    """Raise Failure if the second cluster runs a VM, or may do so."""
    if MIRROR.exists():
        sys.path.insert(0, CODE)
        if reason := importlib.import_module(GUARD).refuse_start(name):
            raise Failure(reason)


def ports(xml: str) -> list[str]:
    """The ports of a domain's interfaces in isolated networks."""
    found = ElementTree.fromstring(xml).iterfind("devices/interface/virtualport[@type='openvswitch']/parameters")
    return [one.get("interfaceid", "") for one in found]


def share_ports(xml: str, *nodes: str) -> None:
    """Prepare the ports of a domain for its migration from one node to another. Without nodes, end that.

    Otherwise, both nodes claim the ports in turn during the whole migration. Now the target gets the packets when the
    guest runs there, which QEMU announces. A guest without its network is still better than none, so errors are only
    logged.
    """
    names = ports(xml)
    if not names or not OVN.exists():
        return
    environment = dict(word.split("=", 1) for word in shlex.split(OVN.read_text(encoding="utf-8"), comments=True))
    verb, options = "remove", ["options", "requested-chassis", "activation-strategy"]
    if nodes:
        verb = "set"
        options = [f'options:requested-chassis="{",".join(nodes)}"', "options:activation-strategy=rarp"]
    # Any member of the databases will do, also while they elect a leader.
    command = ["ovn-nbctl", "--no-leader-only", f"--timeout={PATIENCE:g}", *(["--wait=sb"] if nodes else [])]
    for name in names:
        command += ["--", "--if-exists", verb, "Logical_Switch_Port", name, *options]
    until = time.monotonic() + 3 * PATIENCE
    try:
        while subprocess.run(command, env=os.environ | environment, check=False).returncode:
            if time.monotonic() > until:
                return
            time.sleep(LOOK)
    except OSError as error:
        print(f"ovn-nbctl: {error}", file=sys.stderr)


def start(name: str) -> int:
    """Start the guest from the registry."""
    until = deadline()
    check_second_cluster(name)
    with cluster() as ceph:
        xml, cpu = definition(ceph, name)
        take_disks(ceph, name, disks(xml))
    connection = connect(until)
    domain = lookup(connection, name)
    # What is left of a migration whose other node was lost.
    if domain is not None and domain.state() == [libvirt.VIR_DOMAIN_PAUSED, libvirt.VIR_DOMAIN_PAUSED_MIGRATION]:
        domain.destroy()
        domain = None
    if domain is None:
        common = with_cpu(xml, cpu)
        try:
            connection.createXML(common)
        except libvirt.libvirtError:
            if common == xml:
                raise
            # A guest that can't move to all nodes is better than none.
            connection.createXML(xml)
    # What is left of a migration whose node was lost would keep the guest from its networks here.
    share_ports(xml)
    return SUCCESS


# -- stop


def lives(pid: int) -> bool:
    """Whether a process exists and isn't a zombie."""
    try:
        return Path(f"/proc/{pid}/stat").read_text(encoding="utf-8").rpartition(")")[2].split()[0] != "Z"
    except OSError:
        return False


def ask_to_stop(name: str) -> None:
    """Ask the guest to shut down, and resume it for that if it is paused. The caller repeats this."""

    def ask() -> None:
        with libvirt.open("qemu:///system") as connection:
            domain = lookup(connection, name)
            if domain is not None and domain.state()[0] == libvirt.VIR_DOMAIN_PAUSED:
                domain.resume()
            if domain is not None:
                domain.shutdown()

    within(PATIENCE, ask)


def cut_power(name: str, pid: int) -> None:
    """End the guest's process through libvirt, or with a signal if that takes too long."""

    def cut() -> None:
        with libvirt.open("qemu:///system") as connection:
            domain = lookup(connection, name)
            if domain is not None:
                domain.destroy()

    within(PATIENCE, cut)
    if lives(pid):
        os.kill(pid, signal.SIGKILL)


def end(name: str, pid: int) -> int:
    """End a process without a usable guest, such as the target of an incomplete migration."""
    while lives(pid):
        cut_power(name, pid)
        time.sleep(LOOK)
    return SUCCESS


def stop(name: str, pid: int, until: float | None = None) -> int:
    """Shut the guest down. When the time is up, cut its power."""
    until = deadline(STOP_RESERVE) if until is None else until
    again = 0.0
    while lives(pid):
        if time.monotonic() > until:
            return end(name, pid)
        if time.monotonic() > again:
            ask_to_stop(name)
            again = time.monotonic() + ASK_AGAIN
        time.sleep(LOOK)
    return SUCCESS


# -- migration and errors


def send(domain: Any, latest: float, *how: object) -> None:
    """Migrate, and try once more before `latest`, because Pacemaker answers a failure by restarting the guest."""
    try:
        domain.migrateToURI3(*how)
    except libvirt.libvirtError:
        # libvirt leaves the guest paused if it can't tell whether the other node has started it.
        if time.monotonic() > latest or domain.state()[0] != libvirt.VIR_DOMAIN_RUNNING:
            raise
        domain.migrateToURI3(*how)


def migrate(name: str, target: str) -> int:
    """Move the running guest to another node, encrypted, from node to node.

    A guest that writes faster than the network can copy is slowed down (auto-converge). After half of the time, it may
    also pause for LONG_PAUSE. When the time is up, the migration is aborted; otherwise, Pacemaker would believe that
    the guest had stayed, while it moves on. No post-copy: it would lose the guest if either node fails.
    """
    until = deadline()
    domain = lookup(connect(until), name)
    if domain is None:
        return NOT_RUNNING
    flags = libvirt.VIR_MIGRATE_LIVE | libvirt.VIR_MIGRATE_PEER2PEER | libvirt.VIR_MIGRATE_TLS
    flags |= libvirt.VIR_MIGRATE_AUTO_CONVERGE
    if domain.isPersistent():
        flags |= libvirt.VIR_MIGRATE_UNDEFINE_SOURCE
    address = settings()["nodes"][target]["migration"]
    left = until - time.monotonic()
    timers = [
        threading.Timer(left / 2, domain.migrateSetMaxDowntime, (LONG_PAUSE,)),
        threading.Timer(left, domain.abortJob),
    ]
    for timer in timers:
        timer.daemon = True
        timer.start()
    parameters = {libvirt.VIR_MIGRATE_PARAM_URI: f"tcp://{address}"}
    xml = domain.XMLDesc()
    share_ports(xml, os.uname().nodename, target)
    try:
        send(domain, until - left / 2, f"qemu+tls://{target}/system", parameters, flags)
    finally:
        share_ports(xml)
    for timer in timers:
        timer.cancel()
    return SUCCESS


def arrived(name: str) -> int:
    """Whether the guest runs here after its migration."""
    domain = lookup(connect(deadline()), name)
    if domain is None:
        return NOT_RUNNING
    return SUCCESS


def resume(name: str) -> int:
    """Resume a guest that an I/O error has paused. While the storage is away, each monitor tries this again."""

    def go_on() -> None:
        with libvirt.open("qemu:///system") as connection:
            domain = lookup(connection, name)
            if domain is not None and domain.state() == [libvirt.VIR_DOMAIN_PAUSED, libvirt.VIR_DOMAIN_PAUSED_IOERROR]:
                domain.resume()

    within(PATIENCE, go_on)
    return SUCCESS


def main() -> int:
    """Entry point."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("action", choices=("start", "stop", "end", "migrate", "arrived", "resume"))
    parser.add_argument("name")
    parser.add_argument("argument", nargs="?", default="", help="stop, end: the guest's PID; migrate: the target node")
    options = parser.parse_args()
    try:
        if options.action in ("stop", "end"):
            return {"stop": stop, "end": end}[options.action](options.name, int(options.argument))
        if options.action == "migrate":
            return migrate(options.name, options.argument)
        return {"start": start, "arrived": arrived, "resume": resume}[options.action](options.name)
    except (Failure, libvirt.libvirtError, rados.Error, rbd.Error, OSError) as error:
        print(f"ocf-exit-reason:{error}", file=sys.stderr)
        return SUCCESS if options.action == "resume" else FAILURE


if __name__ == "__main__":
    libvirt.registerErrorHandler(lambda _context, _error: None, None)
    sys.exit(main())
