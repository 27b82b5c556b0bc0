# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Start, stop, pause and resume a domain.

Private to the collection.
"""

from __future__ import annotations

import time
from contextlib import suppress
from typing import Any
from xml.etree import ElementTree as ET

from ...base.command import LOOK, wait
from ...base.resource import ResourceError
from .arrival import is_arriving, is_switching, resume_guest
from .connection import binding
from .elements import child
from .from_xml import CDROM_ALIAS, source_of
from .pull import ask_qemu
from .release import RESUME, read_note, write_note

# Seconds between two shutdown requests, because a booting guest misses the first.
ASK_AGAIN = 15.0
FIRMWARE_SECONDS = 120
# In the metadata of a guest that somebody wants paused. Any other pause that lasts is a problem.
ON_REQUEST = "urn:cairn:paused"


class Guest:
    """A domain's power."""

    def __init__(self, domain: Any) -> None:
        """Wrap libvirt's domain."""
        self.libvirt = binding()
        self.domain = domain
        self.name: str = domain.name()

    def state(self) -> int:
        """The domain's state, as libvirt's constant."""
        return int(self.domain.state()[0])

    def active(self) -> bool:
        """Whether the domain is running; a transient one disappears when it stops."""
        try:
            return bool(self.domain.isActive())
        except self.libvirt.libvirtError as error:
            if error.get_error_code() != self.libvirt.VIR_ERR_NO_DOMAIN:
                raise
            return False

    def power(self) -> str:
        """Return whether the domain is running, paused or stopped."""
        if not self.active():
            return "stopped"
        return "paused" if self.state() == self.libvirt.VIR_DOMAIN_PAUSED else "running"

    def is_kept_still(self) -> bool:
        """Whether it is only paused for a snapshot."""
        return self.power() == "paused" and RESUME in read_note(self.domain)

    def hold(self, *, paused: bool) -> None:
        """Pause or resume the domain, but never start it. An interrupted snapshot then has no say any more."""
        power = self.power()
        if power == "stopped":
            return
        if power == "paused" and not paused:
            resume_guest(self.domain)
        write_note(self.domain, RESUME, None)
        self.note_request(paused=paused)
        if power == "running" and paused:
            self.domain.suspend()

    def note_request(self, *, paused: bool) -> None:
        """Note whether somebody wants the guest paused. libvirt refuses that during a migration."""
        lib, text = self.libvirt, "<asked/>" if paused else None
        with suppress(lib.libvirtError):
            self.domain.setMetadata(
                lib.VIR_DOMAIN_METADATA_ELEMENT, text, "pause", ON_REQUEST, lib.VIR_DOMAIN_AFFECT_LIVE
            )

    def start(self, *, paused: bool = False) -> None:
        """Start, resume or wake the domain."""
        state = self.state()
        if state == self.libvirt.VIR_DOMAIN_CRASHED and self.domain.isActive():
            self.domain.destroy()
        if not self.domain.isActive():
            self.domain.createWithFlags(self.libvirt.VIR_DOMAIN_START_PAUSED if paused else 0)
        elif paused:
            self.domain.suspend()
        elif state == self.libvirt.VIR_DOMAIN_PMSUSPENDED:
            self.domain.pMWakeup()
        elif state == self.libvirt.VIR_DOMAIN_PAUSED:
            resume_guest(self.domain)
            self.note_request(paused=False)

    def cut_power(self) -> None:
        """End the guest at once, if it still runs."""
        try:
            self.domain.destroy()
        except self.libvirt.libvirtError:
            if self.active():
                raise

    def reset(self) -> None:
        """Reset the guest, if it runs."""
        if self.active():
            self.domain.reset()

    def reset_to_cd(self) -> None:
        """Reset the guest, so that it boots from its first CD drive, this time only.

        The firmware gets the boot order at each reset. The definition stays as it is.
        """
        drive = ET.fromstring(self.domain.XMLDesc()).find(f"devices/disk/alias[@name='{CDROM_ALIAS}0']/..")
        if drive is None or not source_of(drive):
            raise ResourceError(f"{self.name} has no CD, so it starts from its disk; set vm_cdroms, and run site.yml.")
        place = {"path": f"/machine/peripheral/{CDROM_ALIAS}0", "property": "bootindex"}
        usual = ask_qemu(self.domain, "qom-get", place)
        # libvirt counts from 1.
        ask_qemu(self.domain, "qom-set", place | {"value": 0})
        try:
            self.domain.reset()
            # The BIOS resets the machine once more.
            target = child(drive, "target").get("dev")
            reads = self.domain.blockStats(target)[0]
            wait(
                lambda: self.domain.blockStats(target)[0] > reads, FIRMWARE_SECONDS, f"{self.name} did not read its CD"
            )
        finally:
            ask_qemu(self.domain, "qom-set", place | {"value": usual})

    def ask_to_stop(self) -> None:
        """Ask the guest to shut down; a paused one is resumed first."""
        try:
            state = self.state()
            if state == self.libvirt.VIR_DOMAIN_CRASHED or is_switching(self.domain):
                self.domain.destroy()
                return
            if is_arriving(self.domain):
                return
            if state in {self.libvirt.VIR_DOMAIN_PAUSED, self.libvirt.VIR_DOMAIN_PMSUSPENDED}:
                self.start()
            self.domain.shutdown()
        except self.libvirt.libvirtError:
            if self.active():
                raise

    def stop(self, timeout: float, *, force: bool) -> None:
        """Shut the guest down and wait until it is off. After `timeout` s, raise ResourceError, or `force` it off."""
        start = asked = time.monotonic()
        if self.active():
            self.ask_to_stop()
        while self.active():
            now = time.monotonic()
            if now - start >= timeout:
                if not force:
                    raise ResourceError(
                        f"domain {self.name}: the guest did not shut down within {timeout:g} s; check its console, "
                        "or give it more time (vm_shutdown_timeout, or the module's shutdown_timeout)."
                    )
                self.cut_power()
                return
            if now - asked >= ASK_AGAIN:
                self.ask_to_stop()
                asked = now
            time.sleep(LOOK)
