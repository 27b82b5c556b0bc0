# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pools in somebody else's Ceph cluster: prove that a node can use them safely, and mark them as ours.

Private to the collection.
"""

from __future__ import annotations

import errno
import importlib
import ipaddress
import re
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

from ...base.basics import read_only_image
from ...base.resource import Change, Object, Resource, ResourceError
from ...base.units import in_brackets
from .connection import PRIVATE, Cluster, CommandError, librados, private_part, read_omap
from .health import fenced
from .keyring import keyring_secrets, secret_in

# The object with the addresses of the nodes that use a pool.
OWNERS = "nodes"
PAGE = "docs/handbook/setup/external-ceph.md"
RIGHTS = f"ask Ceph's administrator for the rights in {PAGE}."


def hosts_in(text: str) -> set[str]:
    """Return the IP addresses in Ceph's addresses of clients and daemons, such as v2:192.0.2.1:3300/0."""
    found = re.findall(r"(\d+(?:\.\d+){3}|\[[0-9a-f:]+]):\d+", text)
    return {str(ipaddress.ip_address(host.strip("[]"))) for host in found}


def address_problems(own: str, seen: set[str], daemons: set[str]) -> Iterator[str]:
    """Yield why blocklisting a node's address would not fence the node, or would hit others. Pure."""
    if seen != {own}:
        yield (
            f"Ceph sees this node as {', '.join(sorted(seen))}, not as {own}, so it could not be fenced; the route to "
            "Ceph must begin at the storage address, and have no NAT."
        )
    if own in daemons:
        yield f"{own} is the address of one of Ceph's servers, which fencing would cut off; use another server."


def _writers(ioctx: Any) -> set[str]:
    """Return the addresses of the clients that have an image of a pool open for writing."""
    rbd = importlib.import_module("rbd")
    found: set[str] = set()
    for name in rbd.RBD().list(ioctx):
        with suppress(rbd.ImageNotFound), read_only_image(rbd, ioctx, name) as image:
            found |= hosts_in(" ".join(one["addr"] for one in image.watchers_list()))
    return found


class Visitor(Cluster):
    """A connection with the settings of the inventory, before the node's files have them."""

    def __init__(self, params: Object, client: str) -> None:
        """Take the module's parameters, and the name of a client in the keyring."""
        super().__init__({"conf": "/dev/null", "client": client, "timeout": params["timeout"]})
        key = keyring_secrets(params["keyring"]).get(client, "")
        self.settings = {"mon_host": " ".join(params["monitors"]), "key": key, "keyring": "/dev/null"}

    def refusal(self, error: Exception) -> str:
        """Explain why the connection failed."""
        if getattr(error, "errno", None) in {errno.EACCES, errno.EPERM}:
            return super().refusal(error)
        return f"No monitor answers at {self.settings['mon_host']} ({error}); check ceph_external, and the network."

    def may_blocklist(self, verb: str, address: str) -> bool:
        """Ask for a port that can't exist: Ceph checks the rights first, and then refuses the address."""
        host = in_brackets(address)
        try:
            self.command({"prefix": "osd blocklist", "blocklistop": verb, "addr": f"{host}:99999/1000"})
        except CommandError as error:
            if error.number not in {errno.EACCES, errno.EINVAL}:
                raise
            return error.number == errno.EINVAL
        return True

    def may(self, call: str, pool: str, namespace: str = "") -> bool:
        """Whether this client may read (`stat`) or write (`remove_object`), tried on an object that doesn't exist."""
        rados = librados()
        with self.ioctx(pool) as ioctx:
            ioctx.set_namespace(namespace)
            try:
                with suppress(rados.ObjectNotFound):
                    getattr(ioctx, call)("cairn.nothing")
            except (rados.PermissionError, rados.PermissionDeniedError):
                return False
            except rados.Error as error:
                raise ResourceError(f"The pool {pool} does not answer ({error}); check the way to the OSDs.") from error
        return True


class ExternalPool(Resource):
    """The mark that says whose a pool is. Two clusters in one pool would run the same VMs, and break their locks."""

    plural = "pools"

    def __init__(self, params: Object) -> None:
        """Keep the parameters."""
        super().__init__(params)
        self.nodes, self.guests = (Visitor(params, params[name]) for name in ("client", "guest_client"))
        self.fenced = False

    def open(self) -> None:
        """Connect as both clients. Raise ResourceError with everything that they lack."""
        self.refuse_new_keys()
        self.nodes.open()
        self.guests.open()
        if self.nodes.fsid() != self.params["fsid"]:
            raise ResourceError(f"These are the monitors of {self.nodes.fsid()}; correct ceph_external.")
        dump, monitors = (self.nodes.command({"prefix": f"{kind} dump"}) for kind in ("osd", "mon"))
        daemons = hosts_in(" ".join(one["public_addr"] for one in (*dump["osds"], *monitors["mons"])))
        own = self.params["address"]
        # Such a node can't reach the pools until Pacemaker starts there.
        self.fenced = own in fenced(dump)
        problems = [*address_problems(own, hosts_in(self.nodes.rados.get_addrs()), daemons), *self.fence_problems()]
        there = {pool["pool_name"] for pool in dump["pools"] if "rbd" in pool["application_metadata"]}
        for name in (pool["name"] for pool in self.wanted):
            if name not in there:
                problems.append(f"Ceph has no RBD pool {name}; correct ceph_pools, or have it created ({PAGE}).")
            elif not self.fenced:
                problems += self.pool_problems(name)
        if problems:
            raise ResourceError("\n".join(problems))

    def close(self) -> None:
        """Disconnect."""
        self.nodes.close()
        self.guests.close()

    def refuse_new_keys(self) -> None:
        """Raise ResourceError for keys that the node doesn't have: a login with a pending key ends the old one."""
        for visitor in () if self.params["new_keys"] else (self.nodes, self.guests):
            if secret_in(Path(f"/etc/ceph/ceph.{visitor.client}.keyring")) not in {None, visitor.settings["key"]}:
                raise ResourceError(
                    f"ceph_external.keyring has another key of {visitor.client} than this node; restore the old one, "
                    "or run playbooks/rotate_secrets.yml, without --check."
                )

    def fence_problems(self) -> Iterator[str]:
        """Yield what is missing to fence this node, to lift its fence, and to break its locks."""
        own = self.params["address"]
        if self.fenced and self.params["new_cluster"]:
            yield f"{own} is blocklisted from earlier; have Ceph's administrator remove it ('ceph osd blocklist rm')."
        for visitor, verbs in ((self.nodes, ("add", "rm")), (self.guests, ("add",))):
            if denied := [verb for verb in verbs if not visitor.may_blocklist(verb, own)]:
                yield f"{visitor.client} may not run 'osd blocklist {denied[0]}' for {own}; {RIGHTS}"

    def pool_problems(self, pool: str) -> Iterator[str]:
        """Yield which rights in a pool are missing, or too many."""
        for visitor, namespace in ((self.nodes, PRIVATE), (self.guests, "")):
            if not visitor.may("remove_object", pool, namespace):
                yield f"{visitor.client} may not write to the pool {pool}; {RIGHTS}"
        if self.guests.may("stat", pool, PRIVATE):
            yield f"{self.guests.client} could read the nodes' certificates in the pool {pool}; {RIGHTS}"

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the pools, each with the addresses of its nodes, and whether it has images."""
        found = {}
        for name in [] if self.fenced else [pool["name"] for pool in wanted or []]:
            with private_part(self.nodes, name) as ioctx:
                owners = []
                with suppress(librados().ObjectNotFound):
                    owners = ioctx.read(OWNERS, 2**16).decode().split()
                ioctx.set_namespace("")
                used = bool(read_omap(ioctx, "rbd_directory", "name_"))
                replacing = self.params["new_cluster"] or not set(owners) & set(self.params["addresses"])
                lost = owners if replacing and self.params["replaces"] in owners else []
                if alive := ", ".join(sorted(_writers(ioctx) if lost else ())):
                    raise ResourceError(
                        f"Disks in the pool {name} are still in use at {alive}, so their VMs would run twice; switch "
                        "the old nodes off, and try again in a minute."
                    )
            # Their locks are still on the disks.
            if denied := [one for one in lost if not self.guests.may_blocklist("add", one)]:
                raise ResourceError(f"{self.guests.client} may not break the locks of {', '.join(denied)}; {RIGHTS}")
            found[name] = {"name": name, "addresses": owners, "used": used}
        return found

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Refuse a pool that others use."""
        if current is None:
            return []
        name, before, ours = wanted["name"], current["addresses"], sorted(self.params["addresses"])
        if current["used"] and not before:
            raise ResourceError(f"The pool {name} has images of others; ask Ceph's administrator for an empty one.")
        # An address proves nothing for a new cluster, whose inventory may be a copy.
        known = before == ours and not current["used"] if self.params["new_cluster"] else set(before) & set(ours)
        if before and not known and self.params["replaces"] not in before:
            raise ResourceError(
                f"The pool {name} belongs to the nodes at {', '.join(before)}; use another pool or, if all of them are "
                f"gone for good, set ceph_external.replaces: {before[0]}."
            )
        return [] if before == ours else [Change("addresses", before, ours)]

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Write the addresses."""
        with private_part(self.nodes, wanted["name"]) as ioctx:
            ioctx.write_full(OWNERS, " ".join(changes[0].after).encode())
