# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Proves that backups can be restored: boots them in a VM without a network until the guest answers.

`cairn-backup proof` does what is due, one VM at a time in the whole cluster. `cairn-backup proof VM` does it now.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import time
import traceback
from contextlib import closing, suppress
from datetime import datetime, timedelta
from functools import partial
from pathlib import Path
from typing import Any
from xml.etree import ElementTree as ET

from ...base.command import say
from ...base.hours import is_open
from ...base.resource import ResourceError
from ...engines.libvirt.connection import binding, connect
from ...engines.libvirt.secret import guests_key
from ...engines.pools.names import PROOF, split
from ...engines.pools.places import needed
from ...engines.pools.storage import Storage
from ...engines.pools.stored.copies import WRITTEN
from ...engines.pools.stored.pool import LARGEST_VOLUME
from ...engines.store.interface import Taken
from ..backup import records
from ..backup.restic import RepositoryFault, Restic
from ..backup.schedule import TESTS, proof_due
from ..backup.settings import Settings, read_settings
from ..snapshot.find import FoundVm, VmFinder, disk_of
from . import fetch, overlays
from .address import CONNECTION, secret_word, source
from .copied import ServedDisk
from .isolated import isolated_domain, with_key
from .points import find
from .vms import chunks_of

# Seconds that a guest may take to boot. An emulated one takes minutes.
PATIENCE = 1800
AGENT_SECONDS = 10
# Seconds to wait for a backup that is just writing the same record.
BUSY = 600
KIB = 1024


def guest_answers(domain: Any, console: Path) -> bool:
    """Whether the guest agent answers, or somebody could log in on the serial console."""
    with suppress(binding().libvirtError):
        return bool(domain.getTime())
    return console.exists() and b"login:" in console.read_bytes()


def free_memory() -> int:
    """Return the memory of this node that nobody uses, in bytes."""
    lines = Path("/proc/meminfo").read_text(encoding="ascii").splitlines()
    return next(int(line.split()[1]) * KIB for line in lines if line.startswith("MemAvailable:"))


def small_disk(disk: ServedDisk, name: str) -> bytes:
    """Return all of a volume that is no disk. A forged backup may call anything so."""
    if disk.size > LARGEST_VOLUME:
        raise ResourceError(f"{name} is too large in the backup")
    try:
        return disk.read(0, disk.size)
    except OSError as error:
        raise ResourceError(f"{name} can't be read from the backup ({error.strerror or error})") from error


class NotNow(ResourceError):
    """A test that this node can't do now."""


class Proof:
    """The tests of this node."""

    def __init__(self, settings: Settings, finder: VmFinder) -> None:
        """Use a connected finder of VMs."""
        self.settings, self.finder, self.storage = settings, finder, finder.storage
        self.restic = Restic(settings, reader=True)
        self.store = finder.store

    def due(self) -> list[str]:
        """Return the VMs whose test is due, first those that were never tested."""
        now, there = records.current_time(), records.read_backups(self.store)
        found = []
        for name, vm in self.settings.vms.items():
            period, record = TESTS.get(vm.get("test", "")), there.get(name, {})
            last = record.get("tested")
            if (
                period
                and record.get("points")
                and (not last or not timedelta() <= now - datetime.fromisoformat(last) <= period)
            ):
                found.append((last or "", name))
        return [name for _last, name in sorted(found)]

    def test(self, name: str) -> str:
        """Test the newest backup of a VM, and write down the result; return the problem, or nothing."""
        started = records.current_time()
        try:
            problem = self.boot(name, find(self.restic, self.store, name, None)["id"])
        except (NotNow, RepositoryFault) as error:
            # That says nothing about the backup.
            say(f"{name}: not tested. {error}")
            return str(error)
        except ResourceError as error:
            problem = str(error)
        except Exception as error:
            # The other VMs must not miss their tests because of it.
            traceback.print_exc()
            problem = f"unexpected error: {error!r}; 'journalctl -u cairn-restore-proof' on the node has more"
        result = {
            "tested": records.iso_time(started),
            "test_problem": problem,
            "test_due": proof_due(self.settings.vms.get(name, {}).get("test", ""), started),
        }
        with suppress(Taken), self.store.lock(f"backup/{name}", BUSY):
            records.write_backup(self.store, name, records.read_backups(self.store).get(name, {}) | result)
        say(f"{name}: {problem or 'boots'}")
        return problem

    def boot(self, name: str, backup: str) -> str:
        """Boot a backup; return why it doesn't, or nothing. Nothing remains of it.

        Only the disks come from the backup, which may be forged: whoever writes a definition is root on the node.
        """
        vm = self.finder.find([name]).get(name)
        if vm is None:
            raise NotNow("No node that answers has this VM; to test a removed one, restore it with -e connected=false.")
        need = int(ET.fromstring(vm.text).findtext("currentMemory") or 0) * KIB
        if need > free_memory():
            raise NotNow("This node has too little free memory; another one will try.")
        console = Path(f"/var/log/libvirt/qemu/{PROOF}{name}-console.log")
        try:
            is_instant = self.storage.can(self.settings.pool).instant_restore
            return (self.boot_from_pool if is_instant else self.boot_from_files)(vm, backup, console)
        finally:
            console.unlink(missing_ok=True)
            self.tidy()

    def boot_from_files(self, vm: FoundVm, backup: str, console: Path) -> str:
        """Boot from overlays. Seed and variables are copies, too: the VM itself may have its own on this node."""
        manifest, word, copies = self.restic.manifest(backup), secret_word(self.store), {}
        saved = {disk["name"]: disk for disk in manifest["disks"]}
        with overlays.overlays() as files:
            for path in dict.fromkeys((*needed(vm.text), *vm.images)):
                pool, name = split(path)
                if entry := saved.get(disk_of(vm.name, path)):
                    disk = ServedDisk(source(word, backup, entry["folder"]), chunks_of(manifest, entry))
                    if pool != self.settings.pool:
                        copies[path] = files.overlay(name, disk)
                    elif name.endswith(WRITTEN):
                        copies[path] = files.copy(name, small_disk(disk, name))
                elif pool == self.settings.pool:
                    with self.storage.volume(path, read_only=True) as volume:
                        copies[path] = files.copy(name, volume.read(0, volume.size()))
            return self.watch(isolated_domain(vm.text, PROOF + vm.name, copies, (), str(console)), console)

    def boot_from_pool(self, vm: FoundVm, backup: str, console: Path) -> str:
        """Boot from volumes that fetch what the guest reads."""
        name, folders = vm.name, {disk["name"]: disk["folder"] for disk in self.restic.manifest(backup)["disks"]}
        copies = {path: self.copy_of(path) for path in vm.images if disk_of(name, path) in folders}
        pools = {split(self.copy_of(path))[0] for path in vm.images}
        there = {f"{pool}/{image}" for pool in pools for image in self.storage[pool].volumes()}
        for path, copy in copies.items():
            fetch.prepare_image(self.storage, None, copy, {"backup": backup, "folder": folders[disk_of(name, path)]})
        return self.watch(isolated_domain(vm.text, PROOF + name, copies, there, str(console)), console)

    def copy_of(self, path: str) -> str:
        """Return the volume for the test of another one. It must be usable at once, or the test would take hours."""
        pool, name = split(path)
        return f"{pool if self.storage.can(pool).instant_restore else self.settings.pool}/{PROOF}{name}"

    def watch(self, text: str, console: Path) -> str:
        """Run a domain until its guest answers. It ends with this connection."""
        libvirt = binding()
        with closing(connect("qemu:///system")) as connection:
            try:
                if self.storage.capabilities:
                    text = with_key(text, partial(guests_key, connection))
                domain = connection.createXML(text, libvirt.VIR_DOMAIN_START_AUTODESTROY)
                # libvirt would wait for ever, and no other backup would be tested.
                domain.agentSetResponseTimeout(AGENT_SECONDS)
                deadline = time.monotonic() + PATIENCE
                while time.monotonic() < deadline:
                    if guest_answers(domain, console):
                        return ""
                    if not domain.isActive():
                        return "it switched itself off instead of booting"
                    if not overlays.has_room():
                        raise NotNow(f"The file system of {overlays.FOLDER} is nearly full; another node will try.")
                    time.sleep(2)
                return f"neither its guest agent nor a login on its console appeared within {PATIENCE // 60} minutes"
            except libvirt.libvirtError as error:
                return f"libvirt refuses it: {error.get_error_message()}"
            finally:
                with suppress(libvirt.libvirtError, UnboundLocalError):
                    domain.destroy()

    def tidy(self) -> None:
        """Remove the disks of tests, also of those that were interrupted."""
        overlays.tidy()
        for pool, images in self.storage.homes():
            for image in images:
                if image.startswith(PROOF):
                    with suppress(ResourceError):
                        fetch.abandon(self.storage, f"{pool}/{image}")


def main(arguments: list[str]) -> int:
    """Test what is due during the hours of the backups, or the VMs that are named. Return 1 if one does not boot."""
    settings = read_settings()
    if not arguments and not is_open(settings.window, records.current_time().astimezone()):
        return 0
    with Storage(CONNECTION) as storage, VmFinder(storage, settings.pool, settings.nodes) as finder:
        proof = Proof(settings, finder)
        try:
            with proof.store.lock("proof"):
                proof.tidy()
                problems = [proof.test(name) for name in arguments or proof.due()]
        except Taken:
            say("Another node is testing backups.", problem=True)
            return int(bool(arguments))
    return int(any(problems))
