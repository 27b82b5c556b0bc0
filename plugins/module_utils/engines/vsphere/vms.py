# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The VMs of a vCenter or an ESXi host: choose some, describe them, and shut them down.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from fnmatch import fnmatchcase
from urllib.parse import unquote

from ...base.command import wait
from ...base.resource import Object, ResourceError
from .api import Vsphere, id_of, kind_of
from .machine import DETAILS, HOST, POWER, TREE, OldVm, Tree, place_of, starts_with_host
from .tags import with_tags

LOOK_SECONDS = 1


def choose(tree: Tree, patterns: Sequence[str], folder: str) -> list[str]:
    """Return the IDs of the VMs in a folder or below it that match. One that matches a pattern with ! is left out."""
    names = {key: unquote(one["name"]) for key, one in tree.items() if kind_of(one["self"]) == "VirtualMachine"}
    if folder := folder.strip("/"):
        places = {key: place_of(key, tree)[1] for key in names}
        names = {key: name for key, name in names.items() if f"{places[key]}/".startswith(f"{folder}/")}
        if not names:
            known = ", ".join(sorted(set(places.values()))[:20])
            raise ResourceError(f"folder: there is no VM in {folder!r}; the folders with VMs are {known or 'none'}.")

    def matching(pattern: str) -> set[str]:
        """A name may have characters that mean something in a pattern."""
        same = {key for key, name in names.items() if pattern in (name, key)}
        return same or {key for key, name in names.items() if fnmatchcase(name.lower(), pattern.lower())}

    found = {pattern: matching(pattern.removeprefix("!")) for pattern in patterns}
    if unknown := [repr(pattern) for pattern, keys in found.items() if not keys]:
        where = f" in {folder}" if folder else ""
        raise ResourceError(f"machines: no VM{where} matches {', '.join(unknown)}; without machines, they are listed.")
    wanted = [keys for pattern, keys in found.items() if not pattern.startswith("!")] or [set(names)]
    unwanted = [keys for pattern, keys in found.items() if pattern.startswith("!")]
    return sorted(set[str]().union(*wanted).difference(*unwanted), key=lambda key: (names[key], key))


class OldVms:
    """The VMs of a server, in a session."""

    def __init__(self, server: Vsphere) -> None:
        """Read the names of everything."""
        self.server, self.tree = server, server.everything(TREE)
        self.vms: dict[str, OldVm] = {}

    def describe(self, identities: Collection[str]) -> dict[str, Object]:
        """Return the machines of those VMs that exist, by ID."""
        known = [key for key in identities if key in self.tree]
        vms = self.server.properties((self.tree[key]["self"] for key in known), {"VirtualMachine": DETAILS})
        hosts = self.server.properties((vm.get("runtime.host") for vm in vms.values()), {"HostSystem": HOST})
        for key in filter(vms.get, known):
            self.vms[key] = OldVm(vms[key], self.tree, hosts.get(id_of(vms[key].get("runtime.host")), {}))
        return {key: vm.machine(self.server.addresses) for key, vm in self.vms.items()}

    def shut_down(self, identities: Collection[str], seconds: int) -> dict[str, str]:
        """Shut described VMs down together, never by force. Return the problem of each one that isn't off then."""
        problems, waiting, kept_off = {}, {}, set()
        for key in identities:
            old = self.vms[key]
            try:
                # The new VM has its addresses.
                if starts_with_host(key, old.host):
                    self.server.keep_off(old.vm["self"], old.host["configManager.autoStartManager"])
                    kept_off.add(key)
                if old.vm[POWER] != "poweredOff":
                    self.server.shut_down(old.vm["self"])
                    waiting[key] = old.vm["self"]
            except ResourceError as error:
                problems[key] = str(error)
        late = f"It did not shut down within {seconds} s, but may still do so; when it is off, run this again."
        silence: list[str] = []

        def are_off() -> bool:
            try:
                states = self.server.properties(waiting.values(), {"VirtualMachine": (POWER,)})
            except ResourceError as error:
                silence[:] = [f"It was asked to shut down, and then: {error}"]
                return False
            silence.clear()
            for key in [key for key, state in states.items() if state.get(POWER) == "poweredOff"]:
                del waiting[key]
            return not waiting

        wait(are_off, seconds, pause=LOOK_SECONDS)
        problems |= dict.fromkeys(waiting, silence[0] if silence else late)
        return {key: text + " It no longer starts with its host." * (key in kept_off) for key, text in problems.items()}


def look_up(params: Object) -> list[Object]:
    """The module vsphere_info."""
    with Vsphere(params["vsphere"]).session() as server:
        old = OldVms(server)
        return with_tags(server, list(old.describe(choose(old.tree, params["machines"], params["folder"])).values()))
