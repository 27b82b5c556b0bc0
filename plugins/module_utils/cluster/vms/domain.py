# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The domains of one libvirt daemon, as a resource.

Private to the collection.
"""

from __future__ import annotations

from contextlib import suppress
from functools import cached_property
from pathlib import Path
from threading import Thread
from typing import Any
from xml.etree import ElementTree as ET

from ...base.resource import Change, Object, ResourceError, given, warn
from ...engines.libvirt.connection import LibvirtResource, explained, unless_gone
from ...engines.libvirt.from_xml import live_facts, parse, to_dict, waiting
from ...engines.libvirt.options import Capabilities, Normaliser, new_uuid
from ...engines.libvirt.plan import plan
from ...engines.libvirt.running import Domain
from ...engines.libvirt.secret import guests_key
from ...engines.libvirt.spec import SHUTDOWN_TIMEOUT
from ...engines.libvirt.to_xml import domain_xml, edit
from ...engines.pools.names import FOLDERS
from ...engines.pools.storage import capabilities
from ..operations.claiming import PartOfVms

# What grows by itself when a domain outgrows it.
CEILINGS = ("vcpus_max", "memory_max", "address_bits")
SIZES_SECONDS = 20


def has_virtualization(arch: str, cpuinfo: str) -> bool:
    """Whether the CPU supports KVM; /dev/kvm alone proves nothing (it exists in containers and on nested hosts)."""
    return not arch.startswith(("x86", "i686")) or any(flag in cpuinfo.split() for flag in ("vmx", "svm"))


def capabilities_of(capabilities: str, version: int, domain_type: str, cpuinfo: str) -> Capabilities:
    """Parse the daemon's capabilities. Raise ResourceError if it can't run the domain type."""
    root = ET.fromstring(capabilities)
    native = root.findtext("host/cpu/arch", "")
    arches = [
        arch for guest in root.findall("guest") if guest.findtext("os_type") == "hvm" for arch in guest.findall("arch")
    ]
    if not arches:
        raise ResourceError("libvirt finds no emulator on this node; install qemu-system-x86.")
    arch = next((arch for arch in arches if arch.get("name") == native), arches[0])
    types = [kind.get("type", "") for kind in arch.findall("domain")]
    if domain_type == "auto":
        fast = "kvm" in types and has_virtualization(native, cpuinfo)
        domain_type = "kvm" if fast else "qemu" if "qemu" in types else types[0]
    elif domain_type not in types:
        raise ResourceError(f"domain_type {domain_type}: this node can only run {', '.join(types)}.")
    names = {machine.text or "" for machine in arch.iter("machine")}
    names |= {machine.get("canonical", "") for machine in arch.iter("machine")}
    return Capabilities(domain_type, arch.get("name", ""), frozenset(names - {""}), version)


class Domains(PartOfVms, LibvirtResource):
    """Domains, read with one listing and one XML each; running ones with a second XML."""

    plural = "domains"
    needs_store = False

    def __init__(self, params: Object) -> None:
        """Keep the options."""
        super().__init__(params)
        self.live: dict[str, Object] = {}
        self.configured: dict[str, str] = {}
        self.planned: dict[str, Object] = {}
        self.uuids: set[str] = set()

    @cached_property
    def host(self) -> Capabilities | None:
        """This node's capabilities, read only once and only if a domain needs them."""
        if self.connection is None:
            return None
        with explained("capabilities"):
            capabilities, version = self.connection.getCapabilities(), self.connection.getLibVersion()
        cpuinfo = Path("/proc/cpuinfo").read_text(encoding="utf-8")
        return capabilities_of(capabilities, version, self.params.get("domain_type", "auto"), cpuinfo)

    @cached_property
    def key_in_ceph(self) -> Object:
        """How new RBD disks are opened if the task doesn't say."""
        if self.connection is None or self.params.get("ceph_secret_uuid"):
            return {}
        return guests_key(self.connection, self.params.get("ceph_user", "libvirt"))

    def vm_of(self, item: Object) -> str | None:
        """Each domain is a VM."""
        return str(item["name"])

    # -- reading

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the domains. The live state of active ones is kept for the plan."""
        lib = self.libvirt
        with explained("list of domains"):
            names = None if wanted is None else {item["name"] for item in wanted}
            domains = {domain.name(): domain for domain in self.connection.listAllDomains()}
            self.uuids = {domain.UUIDString() for domain in domains.values()}
            states = self.states()
            autostart = self.names(lib.VIR_CONNECT_LIST_DOMAINS_AUTOSTART)
        found = {}
        for name in domains if names is None else names & domains.keys():
            text = self.fetch(domains[name], active=name in states)
            if text is not None:
                power = {"power": states.get(name, "stopped"), "autostart": name in autostart}
                found[name] = self.entry(*text) | power
        self.add_sizes(self.connection, [domains[name] for name in found if name in self.live], wanted or [])
        return found

    def names(self, flag: int) -> set[str]:
        """The names of the domains that a flag selects."""
        return {domain.name() for domain in self.connection.listAllDomains(flag)}

    def states(self) -> dict[str, str]:
        """The power state of active domains; two listings cover nearly all of them."""
        lib = self.libvirt
        found = dict.fromkeys(self.names(lib.VIR_CONNECT_LIST_DOMAINS_RUNNING), "running")
        found |= dict.fromkeys(self.names(lib.VIR_CONNECT_LIST_DOMAINS_PAUSED), "paused")
        for domain in self.connection.listAllDomains(lib.VIR_CONNECT_LIST_DOMAINS_OTHER):
            with unless_gone():
                if domain.isActive():
                    rare = {lib.VIR_DOMAIN_CRASHED: "crashed", lib.VIR_DOMAIN_PMSUSPENDED: "suspended"}
                    found[domain.name()] = rare.get(domain.state()[0], "running")
        return found

    def fetch(self, domain: Any, *, active: bool) -> tuple[str, str | None] | None:
        """A domain's XML and, if active, its live XML; None if the domain has disappeared since the listing."""
        lib = self.libvirt
        try:
            return domain.XMLDesc(lib.VIR_DOMAIN_XML_INACTIVE), domain.XMLDesc() if active else None
        except lib.libvirtError as error:
            if error.get_error_code() == lib.VIR_ERR_NO_DOMAIN:
                return None
            raise ResourceError(f"domain {domain.name()}: {error.get_error_message()}") from error

    def entry(self, text: str, running: str | None) -> Object:
        """Describe one domain."""
        entry = to_dict(parse(text))
        self.configured[entry["name"]] = text
        self.live.pop(entry["name"], None)
        if running is not None:
            root = ET.fromstring(running)
            live = to_dict(root)
            self.live[entry["name"]] = live | {"facts": live_facts(root)}
            if fields := waiting(entry, live):
                entry |= {"restart_required": True, "restart_fields": fields}
        texts = {"inactive": text, "live": running or text}
        kind = self.params.get("xml")
        return entry | ({"xml": texts[kind]} if kind in texts else {})

    def add_sizes(self, connection: Any, running: list[Any], wanted: list[Object]) -> None:
        """Add the disk sizes that QEMU knows to running domains whose options set a size."""
        lib = self.libvirt
        sized = {item["name"] for item in wanted if any(disk.get("size") for disk in item.get("disks") or [])}
        asked = [domain for domain in running if domain.name() in sized]
        answers: list[tuple[Any, Object]] = []

        def ask(domains: list[Any]) -> None:
            with suppress(lib.libvirtError):
                answers.extend(connection.domainListGetStats(domains, lib.VIR_DOMAIN_STATS_BLOCK) if domains else ())

        def has_files(domain: Any) -> bool:
            return any(disk.get("place", "").startswith(FOLDERS) for disk in self.live[domain.name()]["disks"])

        ask([domain for domain in asked if not has_files(domain)])
        # For a file, QEMU asks its share. If that is silent, the rest is left to a later run, and the thread hanging.
        for domain in filter(has_files, asked):
            thread = Thread(target=ask, args=([domain],), daemon=True)
            thread.start()
            thread.join(SIZES_SECONDS)
            if thread.is_alive():
                warn(f"{domain.name()}: its pool does not answer, so disks in files are not grown in this run.")
                break
        for domain, stats in answers:
            sizes = {
                stats[f"block.{n}.name"]: stats.get(f"block.{n}.capacity") for n in range(stats.get("block.count", 0))
            }
            for disk in self.live[domain.name()]["disks"]:
                disk["size"] = sizes.get(disk["target"])

    # -- planning

    @cached_property
    def capabilities(self) -> Object:
        """What the pools outside Ceph can do."""
        return capabilities()

    def normalise(self, wanted: Object, current: Object | None) -> Object:
        """Convert the options to the form of `from_xml.to_dict`."""
        if wanted["state"] == "absent":
            return wanted
        vlan = any(nic.get("vlan") or nic.get("vlans") for nic in wanted.get("nics") or [])
        machine = wanted.get("machine") and current is not None and wanted["machine"] != current["machine"]
        kind = current is not None and self.params.get("domain_type") not in {None, "auto", current["domain_type"]}
        host = self.host if current is None or vlan or machine or kind else None
        if current is None and not wanted.get("uuid"):
            wanted = wanted | {"uuid": new_uuid(wanted["name"], self.uuids)}
        return Normaliser(
            wanted, current, host, self.params | {"pools": self.capabilities, "key": self.key_in_ceph}
        ).options()

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """See `libvirt.plan`. Editing a copy of the XML raises an error for changes that the domain doesn't support."""
        name = wanted["name"]
        live = self.live.get(name)
        changes = plan(current, live, wanted)
        if wanted["state"] == "absent" or not self.configures(changes):
            return changes
        if current is None:
            if self.host is not None:
                self.planned[name] = to_dict(domain_xml(wanted, self.host))
            return changes
        root = ET.fromstring(self.configured[name])
        edit(root, wanted)
        self.planned[name] = after = to_dict(root)
        ceilings = {field: after[field] for field in CEILINGS if after[field] != current[field]}
        return plan(current, live, wanted | ceilings)

    def predict(self, current: Object | None, wanted: Object, changes: list[Change]) -> Object | None:
        """Predict the domain for check mode."""
        if any(change.action == "remove" for change in changes):
            return None
        now = current or {"power": "stopped", "autostart": False}
        planned = self.planned.get(wanted["name"], given(**wanted) if current is None else {})
        return now | planned | {c.field: c.after for c in changes if c.field in {"power", "autostart"}}

    # -- acting

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """Ask all guests that must stop to shut down before waiting for each."""
        for _current, wanted, changes in work:
            if wanted["name"] in self.live and any(change.action in {"stop", "remove"} for change in changes):
                with explained(f"domain {wanted['name']}: shutdown"), unless_gone():
                    self.guest(wanted["name"]).ask_to_stop()
        super().apply_all(work)

    def guest(self, name: str) -> Domain:
        """The domain."""
        return Domain(self.connection.lookupByName(name))

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Configuration first, then the running domain, then its power."""
        name = wanted["name"]
        with explained(f"domain {name}"):
            if any(change.action == "remove" for change in changes):
                self.remove(wanted)
                return
            if current is None:
                self.define(domain_xml(wanted, self.host_or_fail()))
            elif self.configures(changes):
                self.update(self.guest(name), wanted)
            guest = self.guest(name)
            restart = any(change.action == "restart" for change in changes)
            if current is not None and name in self.live and not restart and wanted.get("power") != "stopped":
                guest.change(changes, self.live[name])
            if restart:
                self.stop(guest, wanted)
                guest.start(paused=wanted.get("power", current and current["power"]) == "paused")
            self.settle(guest, wanted, changes)

    @staticmethod
    def configures(changes: list[Change]) -> bool:
        """Whether the configuration changes, not just power, autostart or the size of a disk."""
        return any(
            change.field not in {"power", "autostart", "restart"} and change.action != "grow" for change in changes
        )

    def host_or_fail(self) -> Capabilities:
        """This node's capabilities. Raise ResourceError without a connection."""
        if self.host is None:
            raise ResourceError("There is no connection to libvirt.")
        return self.host

    def define(self, root: ET.Element) -> None:
        """Write a configuration."""
        self.connection.defineXML(ET.tostring(root, "unicode"))

    def update(self, guest: Domain, wanted: Object) -> None:
        """Edit the configuration, including its secrets (a VNC password), which would be lost otherwise."""
        lib = self.libvirt
        text = guest.domain.XMLDesc(lib.VIR_DOMAIN_XML_INACTIVE | lib.VIR_DOMAIN_XML_SECURE)
        root = ET.fromstring(text)
        before = ET.tostring(root)
        edit(root, wanted)
        if ET.tostring(root) != before:
            self.define(root)

    def settle(self, guest: Domain, wanted: Object, changes: list[Change]) -> None:
        """Set autostart and power."""
        for change in changes:
            if change.field == "autostart":
                guest.domain.setAutostart(int(change.after))
            if change.field == "power" and change.after == "stopped":
                self.stop(guest, wanted)
            elif change.field == "power":
                guest.start(paused=change.after == "paused")

    def stop(self, guest: Domain, wanted: Object) -> None:
        """Shut the guest down cleanly."""
        timeout = wanted.get("shutdown_timeout")
        guest.stop(SHUTDOWN_TIMEOUT if timeout is None else timeout, force=bool(wanted.get("force_after")))

    def remove(self, wanted: Object) -> None:
        """Shut the domain down, then remove its configuration; a transient domain disappears with its shutdown."""
        with unless_gone():
            guest = self.guest(wanted["name"])
            persistent = guest.domain.isPersistent()
            self.stop(guest, wanted)
            if persistent:
                guest.undefine()
