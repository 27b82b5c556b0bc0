# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep a running VM's disks still for a moment, and let it go on whatever happens.

Three things let it go on: this process; a systemd unit on this node, which outlives the process; and, should this node
die, the timer on the VM's node, which finds the note left in the domain (:func:`release_forgotten`).

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import os
import time
import uuid
from contextlib import suppress
from typing import Any
from xml.etree import ElementTree as ET

from ansible_collections.cairn.hci.plugins.module_utils.command import ANY, excerpt, run, wait
from ansible_collections.cairn.hci.plugins.module_utils.libvirt.connection import binding, explained
from ansible_collections.cairn.hci.plugins.module_utils.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.snapshot.find import FoundVm, VmFinder

# Seconds for a guest to write its caches to disk, for its disks to stand still in all, and to let it go on.
FREEZE, LIMIT, RELEASE = 30, 60, 10
# Our note in a domain, with the time and the command that lets it go on.
NAMESPACE, PREFIX = "https://cairn.hci/still", "still"
AGENT = "devices/channel/target[@name='org.qemu.guest_agent.0']"
THAW, RESUME = "domfsthaw", "resume"
# $1: seconds, $2: the process to watch, $3: the command, $4: the VM; then the nodes that may run it.
GUARD = """
timeout "$1" tail --pid="$2" -f /dev/null
verb=$3 name=$4; shift 4
while :; do
    for uri; do virsh --quiet --connect "$uri" "$verb" "$name" && exit; done
    sleep 1
done
"""


def agent_missing(domain: Any) -> str:
    """Return why the guest agent can't be asked; empty if it can."""
    target = ET.fromstring(domain.XMLDesc()).find(AGENT)
    if target is None:
        return "the VM has no channel for the guest agent; see vm_guest_agent"
    return "" if target.get("state") == "connected" else "no guest agent runs in it; install qemu-guest-agent there"


class NotStill(ResourceError):
    """A VM with several disks may have gone on too early."""


class Stillness:
    """Freezes the guest's file systems, or pauses a VM with several disks if its agent can't. A context manager.

    Afterwards, `clean` says whether the file systems were frozen until the end, or the VM was off. If not, the disks
    are as after a power cut, and `why` says why. Several disks that would be of different moments raise ResourceError.
    If that only shows at the end, it is NotStill; used once more, the same object pauses the VM instead of freezing it.
    """

    def __init__(self, finder: VmFinder, vm: FoundVm) -> None:
        """Nothing happens yet."""
        self.finder = finder
        self.vm = vm
        self.libvirt = binding()
        self.clean = vm.node is None
        self.why = ""
        self._command = self._unit = ""
        # Whether the guest may still be frozen, because its agent has not confirmed a thaw.
        self._unthawed = False

    def __enter__(self) -> Stillness:
        """Freeze or pause."""
        if self.vm.node is None:
            return self
        if self.vm.domain is None:
            self.why = self.finder.silent.get(self.vm.node, f"libvirt on {self.vm.node} does not answer")
            if len(self.vm.images) > 1:
                raise self._unpaused(self.why)
            return self
        with explained(f"domain {self.vm.name}"):
            running = self.vm.domain.state()[0] == self.libvirt.VIR_DOMAIN_RUNNING
            self.why = self.why or agent_missing(self.vm.domain) or ("" if running else "the VM is paused")
            if not self.why:
                self._freeze()
            if not self.clean and len(self.vm.images) > 1:
                self._pause()
        return self

    def __exit__(self, error: object, *_details: object) -> None:
        """Let the VM go on."""
        if self._command and not self._release() and len(self.vm.images) > 1 and not error:
            raise NotStill(
                f"{self.vm.name} may have gone on during its snapshot, so its disks would be of different moments; "
                f"try again. ({self.why})"
            )

    def _freeze(self) -> None:
        """Ask the guest agent, with a time limit; libvirt's default is to wait for ever."""
        domain = self.vm.domain
        self._guard(THAW)
        try:
            domain.agentSetResponseTimeout(FREEZE)
            self.clean = domain.fsFreeze() > 0
            self.why = "" if self.clean else "the guest agent found no file system to freeze"
        except self.libvirt.libvirtError as error:
            self.why = f"the guest agent failed: {excerpt(error.get_error_message())}"
        if not self.clean:
            # It may still freeze them later.
            why = self.why
            self._release()
            self.why = why

    def _pause(self) -> None:
        """Pause the VM, so that no disk is newer than another."""
        if self.vm.node is None:
            return  # It has been switched off since it was found.
        if self.vm.domain is None:
            raise self._unpaused(self.why)
        if self.vm.domain.state()[0] != self.libvirt.VIR_DOMAIN_RUNNING:
            return
        self._guard(RESUME)
        try:
            self.vm.domain.suspend()
        except self.libvirt.libvirtError as error:
            self._release()
            raise self._unpaused(str(error)) from error

    def _unpaused(self, why: str) -> ResourceError:
        """Return the exception for a VM with several disks that goes on writing."""
        return ResourceError(
            f"{self.vm.name} can't be paused, which a consistent snapshot of several disks needs; check libvirt on "
            f"{self.vm.node}, and try again. ({why})"
        )

    def _guard(self, command: str) -> None:
        """Start the unit that lets the VM go on if this process dies or hangs, and leave the note in the domain."""
        nodes = sorted(self.finder.nodes, key=lambda node: node != self.vm.node)
        uris = [self.finder.address(node) for node in nodes]
        words = ("sh", "-c", GUARD, "sh", str(LIMIT), str(os.getpid()), command, self.vm.name, *uris)
        # The unit of an earlier snapshot may still be asking an agent that hangs.
        self._unit = f"cairn-{command}-{self.vm.name}-{uuid.uuid4().hex[:8]}"
        unit = (f"--unit={self._unit}", f"--description=Let {self.vm.name} go on after its snapshot")
        run("systemd-run", "--quiet", "--collect", *unit, "-p", "RuntimeMaxSec=900", *words)
        self._command = command
        write_note(self.vm.domain, command)

    def _release(self) -> bool:
        """Let the VM go on; if that fails, the unit keeps trying. Return False if it may have gone on before."""
        command, self._command = self._command, ""
        failure, held = "", True

        def done() -> bool:
            nonlocal failure, held
            if failure:
                # It may have moved, or may be off.
                self.vm = self.finder.get(self.vm.name)
            if self.vm.domain is None:
                return self.vm.node is None
            try:
                held = let_go(self.vm.domain, command)
            except self.libvirt.libvirtError as error:
                failure = excerpt(error) or "no reason given"
                return False
            if self._unthawed:
                write_note(self.vm.domain, THAW)
            return True

        if not wait(done, RELEASE):
            self._unthawed |= command == THAW
            who = "the guest agent" if command == THAW else "libvirt"
            self.clean, self.why = False, f"{who} does not answer any more, and is asked again: {failure}"
            return command == RESUME
        run("systemctl", "stop", self._unit, expected=ANY)
        if not held:
            # Windows ends a freeze after 10 s, and its agent then reports an error.
            early = "its file systems were thawed too early" if command == THAW else "it was resumed too early"
            self.clean, self.why = False, f"{early}: {failure}" if failure else early
        return held


def write_note(domain: Any, command: str) -> None:
    """Leave a note in a running domain; without a command, remove it."""
    libvirt = binding()
    text = f"<since command='{command}' at='{time.time():.0f}'/>" if command else None
    with suppress(libvirt.libvirtError):
        live = libvirt.VIR_DOMAIN_AFFECT_LIVE
        domain.setMetadata(libvirt.VIR_DOMAIN_METADATA_ELEMENT, text, PREFIX, NAMESPACE, live)


def let_go(domain: Any, command: str) -> bool:
    """Thaw or resume a domain; return whether it was still frozen or paused."""
    libvirt = binding()
    if command == THAW:
        # Without a limit, one agent that hangs would hold up the snapshots of all VMs.
        domain.agentSetResponseTimeout(FREEZE)
        held = bool(domain.fsThaw())
        domain.agentSetResponseTimeout(libvirt.VIR_DOMAIN_AGENT_RESPONSE_TIMEOUT_BLOCK)
    elif held := domain.state()[0] == libvirt.VIR_DOMAIN_PAUSED:
        domain.resume()
    write_note(domain, "")
    return held


def release_forgotten(connection: Any) -> list[str]:
    """Let the domains of this node go on that a node which has died since kept still; return their names."""
    libvirt, found = binding(), []
    for domain in connection.listAllDomains(libvirt.VIR_CONNECT_LIST_DOMAINS_ACTIVE):
        # Most have no note.
        with suppress(libvirt.libvirtError):
            text = domain.metadata(libvirt.VIR_DOMAIN_METADATA_ELEMENT, NAMESPACE, libvirt.VIR_DOMAIN_AFFECT_LIVE)
            since = ET.fromstring(text)
            if abs(time.time() - float(since.get("at", "0"))) > LIMIT:
                let_go(domain, since.get("command", ""))
                found.append(domain.name())
    return found
