# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Propose an inventory for new servers, ask for consent, and write it."""

from __future__ import annotations

import os
from functools import partial
from pathlib import Path

from ..module_utils.base.resource import Object, ResourceError
from ..plugin_utils.bootstrap import inventory_folder, laptop, mirrored, overview, proposal
from ..plugin_utils.bootstrap.dialog import UNCHANGED, Dialog, prompt, stop_at, tell
from ..plugin_utils.bootstrap.mirrored import CEPH, MIRRORED
from ..plugin_utils.bootstrap.passthrough import Offer
from ..plugin_utils.bootstrap.wiring import NewServer, bridge_name
from ..plugin_utils.cluster.inventory import attempt
from ..plugin_utils.common import ip
from ..plugin_utils.common.schema import Problems, some
from ..plugin_utils.planning import controller

UNATTENDED = "-e confirm=true"
QUESTION = 'Type "yes" to do this, "edit" to change the inventory first, or another address for the manager.'
IN_VMS = 'Type "vm" to see the plan with storage VMs on {}.'
ON_NODES = 'Type "host" to see the plan without storage VMs.'
OTHER_STORAGE = {
    CEPH: 'Type "ceph" to see the plan with Ceph.',
    MIRRORED: 'Type "mirrored" to see the plan with a mirrored pool instead of Ceph.',
}
OTHERWISE = "Anything else leaves everything as it is:"
# The options that shape a new inventory.
FOR_NEW = ("manager", "disks", "storage", "storage_vms", "storage_addresses")


class ActionModule(Dialog):
    """Return the inventory that people have agreed to."""

    # `servers` has each one's address, name, and results of node_info and server_info. `confirm` spares the question.
    _VALID_ARGS = frozenset(("servers", "inventory", "bmc", "image", "confirm", "passphrase", *FOR_NEW))

    def hold(self, options: Object) -> Object:
        """An inventory that exists is never overwritten: it counts more than what the servers show."""
        self.options, self.folder = options, Path(options["inventory"])
        self.bmc = options["bmc"] or "new"
        self.servers = [
            NewServer(one["address"], one["name"], one["node"], one["server"]) for one in options["servers"]
        ]
        problems = Problems()
        for server in self.servers:
            proposal.check_words(server, problems)
        stop_at(problems)
        new = self.new = not inventory_folder.is_ours(self.folder)
        answer = self.propose() if new else None
        if answer == "check":
            return {}
        if answer == "edit":
            prompt(f"Edit {self.folder / inventory_folder.HOSTS} in another window, then press Enter:", UNATTENDED)
        passphrase = inventory_folder.unlock(self.folder, None if new else options["passphrase"])
        groups = inventory_folder.read_groups(self.folder, passphrase)
        self.check_spelling(groups)
        self.find_in(groups["nodes"], strict=not new)
        if answer != "yes" and not self.go_on(groups["nodes"]):
            return {}
        if new:
            for vm in (groups["manager"] | groups["storage_vms"]).values():
                laptop.forget_host_key(str(vm["ansible_host"]))
        return inventory_folder.handed_on(self.folder, passphrase, groups) | {
            "changed": new,
            "nodes": {server.address: server.name for server in self.servers},
            "fenced": [server.address for server in self.unfenced(groups["nodes"])],
        }

    def propose(self) -> str:
        """Show the servers and the plan. Return the answer, `yes` or `edit`, after writing the inventory."""
        servers, named, bmc = self.servers, self.options["disks"] or [], self.bmc != "none"
        self.possible = [storage for storage in OTHER_STORAGE if not self.problems_with(storage)]
        self.storage = self.first_storage()
        self.manager = self.check()
        self.offer = self.make_offer()
        self.stores = self.check_storage_vms()
        witness = mirrored.witness(servers, named) if self.storage == MIRRORED else None
        tell(*overview.comparison(servers, named, bmc=bmc))
        tell(*overview.remarks(servers, named, bmc=bmc, witness=witness))
        tell(*self.offer.lines())
        answer = None
        while answer is None:
            text = self.show()
            if self._task.check_mode:
                return "check"
            answer = "yes" if self.options["confirm"] else self.ask()
        if answer not in ("yes", "edit"):
            raise ResourceError(f'The answer was not "yes". {UNCHANGED}')
        keys = {server.address: server.facts["ssh"]["host_keys"] for server in servers}
        inventory_folder.create_folder(self.folder, text, keys, storage_vms=bool(self.stores))
        return answer

    def problems_with(self, storage: str) -> Problems:
        """Return what speaks against a cluster with Ceph, or with a mirrored pool."""
        problems = Problems()
        room = proposal.check_room_for_ceph if storage == CEPH else partial(mirrored.check, bmc=self.bmc != "none")
        proposal.check(self.servers, self.options["disks"] or [], problems, room)
        return problems

    def first_storage(self) -> str:
        """Return the storage to propose. Whoever agrees without seeing it gets Ceph, unless they name the other."""
        if (wanted := self.options["storage"]) not in (None, CEPH, MIRRORED):
            raise ResourceError(f"storage is {wanted}; choose {CEPH} or {MIRRORED}. {UNCHANGED}")
        if wanted == MIRRORED and self.options["storage_vms"]:
            raise ResourceError(f"storage_vms run Ceph; leave them out, or pass -e storage={CEPH}. {UNCHANGED}")
        free = not (self.options["confirm"] or self.options["storage_vms"]) and MIRRORED in self.possible
        return str(
            wanted or (MIRRORED if free and mirrored.reason(self.servers, self.options["disks"] or []) else CEPH)
        )

    def make_offer(self) -> Offer:
        """Return the nodes' variables for the storage, with the storage VMs that they can have."""
        variables = proposal.node_variables if self.storage == CEPH else mirrored.node_variables
        named, bmc = self.options["disks"] or [], self.bmc != "none"
        nodes = {server.name: variables(server, self.servers, named, bmc=bmc) for server in self.servers}
        return Offer(self.servers, nodes, self.options["image"])

    def show(self) -> str:
        """Show the inventory and what will happen. Return its text."""
        nodes, vms = self.offer.hosts(self.stores)
        image = self.offer.image_for(bool(vms))
        text = inventory_folder.compose(nodes, self.manager, bridge_name(self.servers[0]), image, vms)
        tell(f"This becomes {self.folder / inventory_folder.HOSTS}, with encrypted secrets beside it:", "", text)
        if MIRRORED in self.possible and (
            said := mirrored.lines(self.servers, self.options["disks"] or [], chosen=self.storage == MIRRORED)
        ):
            tell(*said)
        tell("This will happen:", *self.consequences(nodes))
        tell(
            f"The manager gets {self.manager}. Nobody answers there; make sure that no DHCP server hands it out.",
            *self.offer.describe(vms),
        )
        return text

    def ask(self) -> str | None:
        """Return the answer; None if it has changed the proposal."""
        problems = Problems()
        while True:
            other = [ON_NODES] if self.stores else [IN_VMS.format(some(self.offer.able))] * bool(self.offer.able)
            other += [OTHER_STORAGE[storage] for storage in self.possible if storage != self.storage]
            answer = prompt("\n".join([*problems.sentences(), QUESTION, *other, OTHERWISE]), self.unattended())
            problems, manager, chosen = Problems(), self.manager, list(self.stores)
            if ip.address(answer):
                manager = answer
                problems.extend("", filter(None, [proposal.address_problem(answer, self.servers)]))
            elif answer in self.possible:
                self.storage, chosen = answer, []
                self.offer = self.make_offer()
            elif answer in ("vm", "host") and self.offer.able:
                chosen = self.offer.able if answer == "vm" else []
            else:
                return answer
            named = self.options["storage_addresses"] or []
            stores = self.offer.addresses(chosen, manager, named if len(named) == len(chosen) else [], problems)
            if not problems:
                self.manager, self.stores = manager, stores
                return None

    def unattended(self) -> str:
        """The variables that agree to the proposal."""
        stores = f" -e storage_addresses={','.join(self.stores.values())}" if self.stores else ""
        storage = f" -e storage={MIRRORED}" if self.storage == MIRRORED else ""
        return f"{UNATTENDED} -e manager={self.manager}{storage}{stores}"

    def check_storage_vms(self) -> dict[str, str]:
        """Return the addresses of the storage VMs that the variables ask for, by node. Raise ResourceError if wrong."""
        problems, named = Problems(), self.options["storage_addresses"] or []
        chosen = self.offer.choose(self.options["storage_vms"] or [], problems)
        stop_at(problems)
        found = self.offer.addresses(chosen, self.manager, named, problems)
        if found and self.options["confirm"] and not named:
            example = ",".join(found.values())
            problems.add("", f"Choose free addresses for the storage VMs, as in -e storage_addresses={example}.")
        stop_at(problems)
        return found

    def check(self) -> str:
        """Raise ResourceError for all that speaks against a cluster. Return the manager's address."""
        problems, image = self.problems_with(self.storage), self.options["image"]
        if problems and self.storage == CEPH and MIRRORED in self.possible:
            problems.add("", f"A mirrored pool would do without Ceph; pass -e storage={MIRRORED} ({mirrored.PAGE}).")
        if os.path.isabs(image) and not os.path.isfile(image):
            problems.add("", f"image: there is no file {image}; correct it.")
        elif os.path.isabs(image):
            attempt(problems, "", controller.examine, "debian-13", {"path": image, "format": None, "sha256": None})
        stop_at(problems)
        manager = str(self.options["manager"] or proposal.free_address(self.servers) or "")
        if not manager or (self.options["confirm"] and not self.options["manager"]):
            problems.add("", f"Choose a free address for the manager, as in -e manager={manager or 'ADDRESS'}.")
        elif problem := proposal.address_problem(manager, self.servers):
            problems.add("", problem)
        stop_at(problems)
        return manager

    def check_spelling(self, groups: dict[str, dict[str, Object]]) -> None:
        """Catch the commonest mistake of an edit before the servers are touched. Preflight finds the others."""
        problems, schema = Problems(), controller.schema(self._loader)
        for name, variables in (groups["nodes"] | groups["manager"] | groups["storage_vms"]).items():
            schema.check_names(name, variables, problems)
        stop_at(problems)

    def find_in(self, nodes: dict[str, Object], *, strict: bool) -> None:
        """Give the servers their names from the inventory. Those that people have just removed are left out."""
        names = {str(variables["ansible_host"]): name for name, variables in nodes.items()}
        strangers = [server.address for server in self.servers if server.address not in names]
        if strangers and (strict or len(strangers) == len(self.servers)):
            raise ResourceError(
                f"{self.folder / inventory_folder.HOSTS} exists, and has no node with the address {some(strangers)}; "
                f"add it there, or start another cluster with -e inventory=FOLDER. {UNCHANGED}"
            )
        self.servers = [server for server in self.servers if server.address in names]
        for server in self.servers:
            server.name = names[server.address]

    def unfenced(self, nodes: dict[str, Object]) -> list[NewServer]:
        """The servers whose BMC is still to be tried."""
        return [
            server
            for server in self.servers
            if self.bmc != "none" and proposal.usable_bmc(server)
            if not {"ha_bmc", "ha_watchdog"} & nodes[server.name].keys()
        ]

    def consequences(self, nodes: dict[str, Object]) -> list[str]:
        """What a yes does."""
        return list(overview.consequences(nodes, self.servers, self.unfenced(nodes) if self.bmc == "new" else []))

    def go_on(self, nodes: dict[str, Object]) -> bool:
        """Ask for consent to an inventory that was there or was edited. False in check mode."""
        lines = self.consequences(nodes)
        if late := [name for name in FOR_NEW if self.options[name] and not self.new]:
            lines.insert(
                0, f"- The variable {' and '.join(late)} only counts for a new inventory; edit the file instead."
            )
        tell(f"{self.folder / inventory_folder.HOSTS} is used as it is. What is still missing will happen:", *lines)
        if self._task.check_mode:
            return False
        if not self.options["confirm"] and prompt('Type "yes" to go on:', UNATTENDED) != "yes":
            raise ResourceError('The answer was not "yes". Nothing was changed on the servers; the inventory stays.')
        return True
