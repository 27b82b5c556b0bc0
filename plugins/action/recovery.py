# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Get the inventory of a lost manager back from the nodes, with the recovery file."""

from __future__ import annotations

import json
import shlex
import socket
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from ..module_utils.base.formats import understood
from ..module_utils.base.resource import Object, ResourceError
from ..plugin_utils.bootstrap import copies, inventory_folder, laptop, login
from ..plugin_utils.bootstrap.dialog import UNCHANGED, Dialog, prompt, stop_at, tell
from ..plugin_utils.bootstrap.login import Denied, Login
from ..plugin_utils.common.schema import Problems, some

AUTHORIZE = 'read -r key; grep -qxF "$key" .ssh/authorized_keys || printf "\\n%s\\n" "$key" >> .ssh/authorized_keys'


def answers_ssh(address: str) -> bool:
    """Whether something listens on a host's SSH port."""
    with suppress(OSError), socket.create_connection((address, 22), 3):
        return True
    return False


class ActionModule(Dialog):
    """Return what the modules first_login and proposal return for a new cluster."""

    # `node` is the address of any node, and `file` the recovery file. Nothing in `inventory` is overwritten.
    _VALID_ARGS = frozenset(("node", "file", "inventory", "passphrase", "confirm"))

    def hold(self, options: Object) -> Object:
        """Nothing but a scratch folder is written before the answer."""
        folder, draft, problems = Path(options["inventory"]), laptop.scratch("inventory"), Problems()
        first = login.addresses_of([options["node"]], problems)
        stop_at(problems)
        laptop.own_key()
        passphrase = self.open_file(Path(options["file"]), options["passphrase"])
        if not self.is_known(first[0]):
            raise ResourceError(
                f"Neither the recovery file nor this machine knows the SSH host key of {first[0]}; name one of the "
                f"first nodes, or compare and accept its key with 'ssh root@{first[0]}'. {UNCHANGED}"
            )
        found = self.ask_all(first, insist=True)
        copies.check_out(self.login(found[0].address), found[0], draft)
        # That node may have been away when the inventory last changed.
        nodes = inventory_folder.read_groups(draft, passphrase)["nodes"].values()
        addresses = [str(node["ansible_host"]) for node in nodes]
        strangers = [address for address in addresses if not self.is_known(address)]
        newest = max([*found, *self.ask_all([address for address in addresses if address not in strangers])])
        if strangers and self.ask_all(strangers):
            keys = [line for line in laptop.new_host_keys() if line.split()[0] in strangers]
            tell("These SSH host keys are new. Compare them, if the network isn't yours:", *keys)
        commit = copies.check_out(self.login(newest.address), newest, laptop.scratch("newest"))
        tell(f"The newest copy of the inventory is on {newest.address}. Last change: {commit}")
        tell(f"It is written to {folder} and applied, which recreates the manager. Your SSH key may log in as root.")
        if self._task.check_mode:
            return {}
        if not options["confirm"] and prompt('Type "yes" to do this:', "-e confirm=true") != "yes":
            raise ResourceError(f'The answer was not "yes". {UNCHANGED}')
        copies.check_out(self.login(newest.address), newest, folder)
        groups = inventory_folder.read_groups(folder, passphrase)
        manager = str(next(iter(groups["manager"].values()))["ansible_host"])
        if not answers_ssh(manager):
            laptop.forget_host_key(manager)
        self.enter_storage_vms(groups["storage_vms"])
        reached = self.ask_all([str(node["ansible_host"]) for node in groups["nodes"].values()])
        ssh = shlex.join([*self.login("").options, *laptop.host_key_options()])
        logins = [{"address": copy.address, "user": "root", "ssh": ssh} for copy in reached]
        return inventory_folder.handed_on(folder, passphrase, groups) | {"changed": True, "logins": logins}

    def open_file(self, file: Path, given: str | None) -> str:
        """Let ssh use the keys in the recovery file. Return the passphrase."""
        text = file.read_text(encoding="utf-8", errors="replace") if file.is_file() else ""
        if not text.startswith("$ANSIBLE_VAULT"):
            raise ResourceError(f"{file} is not a recovery file; name yours with -e recovery=FILE. {UNCHANGED}")
        passphrase = inventory_folder.passphrase_for(text, file.parent, given)
        content = understood("recovery", json.loads(str(inventory_folder.decrypted(text, passphrase))), str(file))
        laptop.write_safely(laptop.scratch("recovery_key"), content["ssh_key"], 0o600)
        lines = [f"{address} {key}\n" for address, keys in content["host_keys"].items() for key in keys]
        # A node may have been reinstalled since. Then only this machine can know its key.
        unknown = [line for line in lines if not laptop.knows_host(line.split()[0])]
        laptop.write_safely(laptop.scratch("known_hosts"), "".join(unknown))
        self.pinned = set(content["host_keys"])
        return passphrase

    def is_known(self, address: str) -> bool:
        """Whether ssh can tell a node from a stranger, whose inventory would run on this machine."""
        return address in self.pinned or laptop.knows_host(address)

    def login(self, address: str) -> Login:
        """The way into a node."""
        return Login(address, options=("-o", f"IdentityFile={laptop.scratch('recovery_key')}"))

    def enter_storage_vms(self, vms: dict[str, Object]) -> None:
        """Let this machine log in to the storage VMs, without which site.yml doesn't get to the manager."""
        for name, vm in vms.items():
            way = replace(self.login(str(vm["ansible_host"])), user=str(vm.get("ansible_user", "debian")))
            try:
                way.shell(AUTHORIZE, f"{laptop.ensure_own_key()}\n")
            except Denied:
                tell(f"{name} doesn't accept the key in this recovery file; add yours to it from another machine.")
            except ResourceError as error:
                tell(f"{name}: {error}")

    def ask_all(self, addresses: list[str], *, insist: bool = False) -> list[copies.Bundle]:
        """Return the newest copy of each node that lets us in. With `insist`, all must, and have one."""

        def ask(address: str) -> copies.Bundle | str:
            try:
                return copies.newest_copy(self.login(address))
            except Denied:
                return f"{address} doesn't accept the key in this recovery file; name another node."
            except ResourceError as error:
                return f"{address}: {error}"

        answers = laptop.at_once(ask, addresses).values()
        found = [one for one in answers if isinstance(one, copies.Bundle)]
        errors = [one for one in answers if isinstance(one, str)]
        if insist and not any(copy.name for copy in found):
            reason = " ".join(errors) or f"{some(addresses)} has no copy of the inventory; name another node."
            raise ResourceError(f"{reason} {UNCHANGED}")
        if errors:
            tell(*errors)
        return found
