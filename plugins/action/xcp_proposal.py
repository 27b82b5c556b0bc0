# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Look at a pool of XCP-ng, propose storage VMs, ask for consent, and write the inventory."""

from __future__ import annotations

from contextlib import closing
from ipaddress import IPv4Address
from pathlib import Path

from ..module_utils.base.resource import Object, ResourceError
from ..module_utils.engines.image.xapi import digits_of, fingerprint_of
from ..plugin_utils.bootstrap import inventory_folder, laptop
from ..plugin_utils.bootstrap.dialog import UNCHANGED, Dialog, prompt, stop_at, tell
from ..plugin_utils.common import ip
from ..plugin_utils.common.schema import Problems, some
from ..plugin_utils.verbs.run import CUT_AT_SPACE, LOOSE_WORDS
from ..plugin_utils.xcp import client, dom0, facts, image, inventory, plan, trust
from ..plugin_utils.xcp.step import checked

LISTS = ("servers", "fingerprint", "addresses", "controllers")
OPTIONS = {
    **{name: {"type": "list", "elements": "str", "default": []} for name in LISTS},
    **{name: {"type": "bool", "default": False} for name in ("confirm", "reboot")},
    **{name: {"type": "str", "no_log": True} for name in ("password", "passphrase")},
    "port": {"type": "int", "default": 443},
    "inventory": {"type": "path", "required": True},
    "image": {"type": "path"},
}
PINS = "group_vars/nodes/xcp.yml"


def steps(pool: facts.Pool, cluster: plan.Cluster) -> Object:
    """The options of the modules that make the cluster."""
    return {
        "hosts": [{"host": vm["host"], "controllers": vm["controllers"]} for vm in cluster.vms if vm["controllers"]],
        "reboot": bool(plan.rebooted(pool, cluster)),
        "vms": cluster.vms,
        "needs_image": any(not (vm := pool.ours(one["name"])) or not vm.has_disks for one in cluster.vms),
        "repository": {"name": f"cairn-{plan.CLIENT}", "server": cluster.address, "path": f"/{plan.CLIENT}"},
    }


class ActionModule(Dialog):
    """Return what people have agreed to, as the options of the modules that do it."""

    def hold(self, options: Object) -> Object:
        """An inventory that exists counts more than what the pool shows, and only gets further hosts."""
        self.options = options = checked(OPTIONS, options)
        self.folder = Path(options["inventory"])
        self.wishes = plan.Wishes(list(dict.fromkeys(options["servers"])), options["addresses"], options["controllers"])
        self.check_input()
        old, pinned, passphrase, before = plan.Cluster(), [digits_of(one) for one in options["fingerprint"]], "", ""
        if inventory_folder.is_ours(self.folder):
            passphrase = inventory_folder.unlock(self.folder, options["passphrase"])
            old, before = inventory.declared(inventory_folder.read_groups(self.folder, passphrase)), self.written()
            pinned += next(iter(old.nodes.values())).get("xcp_fingerprints", [])
        session, login = trust.log_in(self.wishes.servers[0], options["port"], options["password"], pinned)
        with closing(session):
            pool = facts.read(session)
            cluster = self.propose(pool, old)
            chains = [session.call("host.get_server_certificate", host.reference) for host in pool.hosts.values()]
        text = inventory.extended(before, old, cluster) if old.nodes else inventory.compose(cluster)
        self.show(pool, old, cluster, text)
        work = {"changed": cluster != old, "xapi": login} | steps(pool, cluster)
        if self._task.check_mode:
            return work | {"ssh_keys": []}
        self.ask(pool, old, cluster)
        self.look_again(login, old, before)
        self.pin([fingerprint_of(chain) for chain in chains])
        if not old.nodes:
            inventory_folder.create_folder(self.folder, text, {})
            passphrase = inventory_folder.unlock(self.folder, None)
        elif cluster != old:
            laptop.write_safely(self.folder / inventory_folder.HOSTS, text)
        groups = inventory_folder.read_groups(self.folder, passphrase)
        handed = inventory_folder.handed_on(self.folder, passphrase, groups)
        return work | handed | {"ssh_keys": list(dict.fromkeys([handed["own_key"], *handed["declared_keys"]]))}

    def check_input(self) -> None:
        """Raise ResourceError for all that is wrong without a look at the pool."""
        problems = Problems()
        if LOOSE_WORDS in self.variables:
            problems.add("", CUT_AT_SPACE)
        if not self.wishes.servers:
            problems.add("", "Name the hosts of the pool, as in -e servers=192.0.2.11,192.0.2.12,192.0.2.13.")
        for one in (one for one in self.wishes.servers if not isinstance(ip.address(one), IPv4Address)):
            problems.add("", f"servers: {one} is not an IPv4 address; name each host by that of its management.")
        if not self.options["password"]:
            problems.add("", "Root's password is missing; type it, or pass the variable password in a file.")
        if not 0 < self.options["port"] < 65536:
            problems.add("", f"xapi_port is {self.options['port']}; choose a port from 1 to 65535.")
        stop_at(problems)
        client.library("pycdlib")
        laptop.own_key()
        if self.options["image"]:
            image.size_of(self.options["image"])

    def propose(self, pool: facts.Pool, old: plan.Cluster) -> plan.Cluster:
        """Return the cluster that the pool is to have. Raise ResourceError for all that speaks against it."""
        problems, password = Problems(), self.options["password"]
        problems.extend("", plan.check_wishes(pool, old, self.wishes))
        stop_at(problems)
        new = plan.new_hosts(pool, old, self.wishes)
        asked = {host.address: host for host in (*new, *plan.rebooted(pool, old))}
        for address, disks in dom0.survey(asked, password).items():
            asked[address].disks = disks
        answering = dom0.answering(new[0].address, password, plan.candidates(pool, self.wishes)) if new else set()
        cluster = plan.propose(pool, old, self.wishes, answering, problems)
        stop_at(problems)
        return cluster

    def show(self, pool: facts.Pool, old: plan.Cluster, cluster: plan.Cluster, text: str) -> None:
        """Show the inventory, if it changes, and what will happen."""
        file = self.folder / inventory_folder.HOSTS
        if keys := laptop.new_host_keys():
            tell("These SSH host keys are new. Compare them, if the network isn't yours:", *keys)
        if cluster == old:
            tell(f"{file} is used as it is.")
        else:
            tell(f"This becomes {file}, with encrypted secrets beside it:", "", text)
        tell("This will happen:", *plan.consequences(pool, cluster))
        if new := [one for one in cluster.addresses if one not in old.addresses]:
            tell(f"Nobody answers at {some(new, 8)}; make sure that no DHCP server hands them out.")

    def ask(self, pool: facts.Pool, old: plan.Cluster, cluster: plan.Cluster) -> None:
        """Raise ResourceError without consent. Whoever agrees without seeing the plan names addresses and reboots."""
        missing = [] if self.options["confirm"] else ["-e confirm=true"]
        if plan.rebooted(pool, cluster) and not self.options["reboot"]:
            missing.append("-e reboot=true")
        if (new := [one for one in cluster.addresses if one not in old.addresses]) and not self.wishes.addresses:
            missing.append(f"-e addresses={','.join(new)}")
        if self.options["confirm"] and missing:
            raise ResourceError(f"To agree to this plan, also pass {' '.join(missing)}. {UNCHANGED}")
        question = 'Type "yes" to do this. Anything else leaves everything as it is:'
        if missing and prompt(question, " ".join(missing)) != "yes":
            raise ResourceError(f'The answer was not "yes". {UNCHANGED}')

    def written(self) -> str:
        """The text of the inventory; empty if there is none."""
        file = self.folder / inventory_folder.HOSTS
        return file.read_text(encoding="utf-8") if file.exists() else ""

    def look_again(self, login: Object, old: plan.Cluster, before: str) -> None:
        """Raise ResourceError if somebody else has been at work while the question was waiting."""
        problems = Problems()
        with closing(client.Client(login | {"password": self.options["password"]})) as session:
            problems.extend("", plan.check_wishes(facts.read(session), old, self.wishes))
        if self.written() != before:
            problems.add("", f"{self.folder / inventory_folder.HOSTS} has changed since the plan; run this again.")
        stop_at(problems)

    def pin(self, fingerprints: list[str]) -> None:
        """Keep the fingerprints of all hosts, because each can become the coordinator."""
        listed = "".join(f'  - "{one}"\n' for one in fingerprints)
        text = f"# Written by playbooks/xcp.yml: the certificates of the pool's hosts.\nxcp_fingerprints:\n{listed}"
        if not (file := self.folder / PINS).exists() or file.read_text(encoding="utf-8") != text:
            laptop.write_safely(file, text)
