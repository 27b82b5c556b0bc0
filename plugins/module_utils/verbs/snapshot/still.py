# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep a running VM's disks still for a moment, and let it go on whatever happens.

Three things let it go on: this process; a systemd unit on this node, which outlives the process; and, should this node
die, cairn-migrate or the timer on the VM's node, which find the note left in the domain.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import inspect
import os
import uuid
from contextlib import suppress
from typing import Any
from xml.etree import ElementTree as ET

from ...base.command import ANY, excerpt, run, wait
from ...base.resource import ResourceError
from ...cluster.operations.claims import Busy
from ...engines.libvirt import release
from ...engines.libvirt.arrival import is_migrating
from ...engines.libvirt.connection import binding, explained
from ...engines.libvirt.release import FREEZE, LIMIT, RESUME, THAW, let_go, read_note, release_overdue, write_note
from .find import FoundVm, VmFinder

# Seconds to let a guest go on.
RELEASE = 10
# For so long after its limit, the unit tries that.
RETRY_SECONDS = 840
AGENT = "devices/channel/target[@name='org.qemu.guest_agent.0']"
# $1: seconds, $2: the process to watch; then the text of a program, and its arguments.
GUARD = 'timeout "$1" tail --pid="$2" -f /dev/null; shift 2; exec /usr/bin/python3 -I -c "$@"'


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

    def __init__(self, finder: VmFinder, vm: FoundVm, saving: int = 0) -> None:
        """Nothing happens yet. With seconds for `saving` its memory, it is always paused, and for so much longer."""
        self.limit, self.has_parts = LIMIT + saving, len(vm.images) > 1 or bool(saving)
        self.finder = finder
        self.vm = vm
        self.libvirt = binding()
        self.clean = vm.node is None
        self.why = "its memory has what was not written yet" if saving else ""
        self._command = self._unit = ""

    def __enter__(self) -> Stillness:
        """Freeze or pause."""
        if self.vm.node is None:
            return self
        if self.vm.domain is None:
            self.why = self.finder.silent.get(self.vm.node, f"libvirt on {self.vm.node} does not answer")
            if self.has_parts:
                raise self._unpaused(self.why)
            return self
        with explained(f"domain {self.vm.name}"):
            if is_migrating(self.vm.domain):
                # libvirt would pause it, but not resume it before the end of the copy.
                reason = f"the migration of {self.vm.name} (on {self.vm.node})"
                raise Busy(f"The snapshot of {self.vm.name} has to wait for {reason}; try again after that.", reason)
            running = self.vm.domain.state()[0] == self.libvirt.VIR_DOMAIN_RUNNING
            self.why = self.why or agent_missing(self.vm.domain) or ("" if running else "the VM is paused")
            if not self.why:
                self._freeze()
            if not self.clean and self.has_parts:
                self._pause()
        return self

    def __exit__(self, error: object, *_details: object) -> None:
        """Let the VM go on."""
        if self._command and not self._release() and self.has_parts and not error:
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
            self._guard_again()
            self.why = "" if self.clean else "the guest agent found no file system to freeze"
        except self.libvirt.libvirtError as error:
            self.clean = False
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
        # The pause of an interrupted snapshot becomes this one's, or it could end at any moment.
        running = self.vm.domain.state()[0] == self.libvirt.VIR_DOMAIN_RUNNING
        if not running and RESUME not in read_note(self.vm.domain):
            return
        self._guard(RESUME)
        try:
            if running:
                self.vm.domain.suspend()
            self._guard_again()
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
        # The unit of an earlier snapshot may still be asking an agent that hangs.
        self._unit = f"cairn-{command}-{self.vm.name}-{uuid.uuid4().hex[:8]}"
        program = (inspect.getsource(release), command, self.vm.name, self._unit, *uris)
        words = ("sh", "-c", GUARD, "sh", str(self.limit), str(os.getpid()), *program)
        unit = (f"--unit={self._unit}", f"--description=Let {self.vm.name} go on after its snapshot")
        run("systemd-run", "--quiet", "--collect", *unit, "-p", f"RuntimeMaxSec={self.limit + RETRY_SECONDS}", *words)
        self._command = command
        try:
            write_note(self.vm.domain, command, self._unit, self.limit)
        except self.libvirt.libvirtError:
            # A migration may just have begun.
            self._release()
            raise

    def _guard_again(self) -> None:
        """Replace a unit that has ended, because this process stood still before the guest did."""
        if self._command not in read_note(self.vm.domain):
            self._guard(self._command)

    def _release(self) -> bool:
        """Let the VM go on; if that fails, the unit keeps trying. Return False if it may have gone on before."""
        command, self._command = self._command, ""
        if not command:
            return False
        failure = ""
        held: bool | None = True

        def done() -> bool:
            nonlocal failure, held
            if failure:
                # It may have moved, or may be off.
                self.vm = self.finder.get(self.vm.name)
            if self.vm.domain is None:
                # Whoever shuts a guest down resumes it first.
                held = False
                return self.vm.node is None
            try:
                held = let_go(self.vm.domain, command, self._unit)
            except self.libvirt.libvirtError as error:
                failure = excerpt(error) or "no reason given"
                return False
            failure = "it is being migrated" if held is None else failure
            return held is not None

        if not wait(done, RELEASE):
            who = "the guest agent" if command == THAW else "libvirt"
            self.clean, self.why = False, f"{who} does not answer any more, and is asked again: {failure}"
            return command == RESUME
        run("systemctl", "stop", self._unit, expected=ANY)
        if not held:
            # Windows ends a freeze after 10 s, and its agent then reports an error.
            early = "its file systems were thawed too early" if command == THAW else "it was resumed too early"
            self.clean, self.why = False, f"{early}: {failure}" if failure else early
        return bool(held)


def release_now(vm: FoundVm) -> None:
    """Let a claimed VM go on that an interrupted snapshot keeps still. If it can't yet, `release_forgotten` will."""
    if vm.domain is not None:
        with suppress(binding().libvirtError):
            for command, unit in read_note(vm.domain).items():
                let_go(vm.domain, command, unit)


def release_forgotten(connection: Any) -> list[str]:
    """Let the domains of this node go on that a node which has died since kept still; return their names."""
    libvirt, found = binding(), []
    for domain in connection.listAllDomains(libvirt.VIR_CONNECT_LIST_DOMAINS_ACTIVE):
        with suppress(libvirt.libvirtError):
            if release_overdue(domain):
                found.append(domain.name())
    return found
