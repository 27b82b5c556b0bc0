# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The copy of a guest on the target of a migration, which is not the guest until the source has given it up.

It stays paused, and has a mark in its metadata, which the service of its node also knows. So has a guest while it
switches to a disk that has moved.

Private to the collection.
"""

from __future__ import annotations

import html
import re
from typing import Any
from xml.etree import ElementTree as ET

from ...base.resource import ResourceError
from ..pools.places import volume_at
from .connection import binding
from .pull import is_backed_up
from .to_xml import fit_driver

NAMESPACE = "urn:cairn:migration"
# In the mark of a copy from another cluster. It shares no volume with its source, and waits for as long as it takes.
FOREIGN = 'source="another cluster"'
# The mark of a guest whose QEMU may have another disk than its definition. It works without the store, whose silence
# is what keeps a move in that state.
SWITCHING = "urn:cairn:switching"


def marked(xml: str, *, running: bool, disks: str = "", foreign: bool = False) -> str:
    """Return the XML of a guest for its copy, which notes whether the guest is `running`, and its `disks`. Pure."""
    more = f' disks="{html.escape(disks)}"' if disks else ""
    more += f" {FOREIGN}" if foreign else ""
    mark = f'<cairn:arriving xmlns:cairn="{NAMESPACE}" power="{"running" if running else "paused"}"{more}/>'
    # <metadata> may have attributes: libvirt moves the declarations of namespaces there.
    xml = re.sub(r"<cairn:arriving [^>]*/>|<metadata(?: [^>]*)?/>", "", xml)
    if "</metadata>" in xml:
        return re.sub(r"<metadata(?: [^>]*)?>", lambda tag: tag[0] + mark, xml, count=1)
    return xml.replace("</uuid>", f"</uuid><metadata>{mark}</metadata>", 1)


def uncached(xml: str) -> str:
    """Return libvirt's XML of a guest, without the node's cache for volumes that have kept it in a live move. Pure."""

    def direct(found: re.Match[str]) -> str:
        disk = found[0]
        if not any(map(volume_at, re.findall(r"<source (?:file|dev)='([^']*)'", disk))):
            return disk
        # Only the node's side changes. The guest keeps its write cache, or stays without one.
        disk = disk.replace("cache='writethrough'", "cache='directsync'")
        disk = re.sub(r"cache='(writeback|unsafe)'", "cache='none'", disk)
        return disk if " cache='" in disk else disk.replace("<driver ", "<driver cache='none' ", 1)

    return re.sub(r"(?s)<disk .*?</disk>", direct, xml)


def fitted(xml: str) -> str:
    """Return the XML for a new process of a guest, with the drivers' options that an older definition lacks. Pure."""

    def fit(found: re.Match[str]) -> str:
        if not any(map(volume_at, re.findall(r"<source (?:file|dev)=['\"]([^'\"]*)", found[0]))):
            return found[0]
        fit_driver(disk := ET.fromstring(found[0]))
        return ET.tostring(disk, "unicode")

    return re.sub(r"(?s)<disk (?:(?!<disk ).)*?</disk>", fit, xml)


def is_arriving(domain: Any) -> bool:
    """Whether a domain is such a copy, complete or not."""
    libvirt = binding()
    state, reason = domain.state()
    if state != libvirt.VIR_DOMAIN_PAUSED:
        return False
    return reason == libvirt.VIR_DOMAIN_PAUSED_MIGRATION or NAMESPACE in domain.XMLDesc()


def should_run(domain: Any) -> bool:
    """Whether the guest of such a copy was running, and not paused by somebody."""
    return ET.fromstring(domain.XMLDesc()).find(f"metadata/{{{NAMESPACE}}}arriving[@power='running']") is not None


def is_migrating(domain: Any) -> bool:
    """Whether a running domain is the source or the target of a migration."""
    idle = binding().VIR_DOMAIN_JOB_NONE
    return NAMESPACE in domain.XMLDesc() or (domain.jobInfo()[0] != idle and not is_backed_up(domain))


def resume_guest(domain: Any) -> None:
    """Resume a paused domain. Raise ResourceError for a copy, because the guest would then run twice."""
    if is_arriving(domain):
        raise ResourceError(f"{domain.name()} is being migrated, so it is not resumed; try again after that.")
    if is_switching(domain):
        raise ResourceError(f"{domain.name()} is not resumed before its disk has moved; try again in a minute.")
    domain.resume()


def is_switching(domain: Any) -> bool:
    """Whether the move of a disk has paused a guest. What it wrote now would be lost at its next start."""
    return bool(domain.state()[0] == binding().VIR_DOMAIN_PAUSED and SWITCHING in domain.XMLDesc())


def begin_switch(domain: Any) -> None:
    """Mark a guest, and pause it."""
    libvirt = binding()
    kind, live = libvirt.VIR_DOMAIN_METADATA_ELEMENT, libvirt.VIR_DOMAIN_AFFECT_LIVE
    domain.setMetadata(kind, "<switching/>", "move", SWITCHING, live)
    if domain.state()[0] == libvirt.VIR_DOMAIN_RUNNING:
        domain.suspend()


def end_switch(domain: Any, *, resume: bool) -> None:
    """Undo that, if it was done."""
    libvirt = binding()
    if SWITCHING in domain.XMLDesc():
        if resume and domain.state()[0] == libvirt.VIR_DOMAIN_PAUSED:
            domain.resume()
        domain.setMetadata(libvirt.VIR_DOMAIN_METADATA_ELEMENT, None, None, SWITCHING, libvirt.VIR_DOMAIN_AFFECT_LIVE)


def admit(domain: Any, *, running: bool) -> None:
    """Make a complete copy the guest. Only when the source can no longer resume it."""
    libvirt = binding()
    if running and domain.state()[0] == libvirt.VIR_DOMAIN_PAUSED:
        domain.resume()
    domain.setMetadata(libvirt.VIR_DOMAIN_METADATA_ELEMENT, None, None, NAMESPACE, libvirt.VIR_DOMAIN_AFFECT_LIVE)
