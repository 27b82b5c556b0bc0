# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The certificate authority of etcd, and the certificate with which a node serves and asks it.

The store can't keep the keys that open it, so each node has a copy of the authority. That gives it no more power: its
certificate already reads every secret. One node changes the authority and raises its `serial`, and the others take it
from there, but never an older one or that of another cluster.

Private to the collection.
"""

from __future__ import annotations

import hashlib
import ipaddress
import json
from pathlib import Path

from ...base import certificates
from ...base.config_file import write_file
from ...base.resource import Change, Object, Resource, ResourceError
from .. import etcd
from ..node.system import read_text

AUTHORITY = Path("/etc/cairn/etcd/authority.json")
# User and group of the files. etcd runs in a group of its own, and reads the node's key.
OWNER = ("root", "root")
OWNER_OF_KEY = ("root", "etcd")

AUTHORITY_OPTIONS: Object = {
    "fsid": {"type": "str", "required": True},
    "replace": {"type": "str", "choices": ["announce", "sign", "finish"]},
    "replace_before": {"type": "int", "default": 0},
}
CERTIFICATE_OPTIONS: Object = {
    "name": {"type": "str", "required": True},
    "addresses": {"type": "list", "elements": "str", "required": True},
}
CERTIFICATE_COMMON: Object = {"authority": {"type": "str", "required": True, "no_log": True}}


def parsed(text: str) -> Object:
    """Return the authority in a text; empty if there is none."""
    try:
        found = json.loads(text)
    except ValueError:
        return {}
    return found if isinstance(found, dict) and found.keys() >= {"fsid", "serial", "certificate", "key"} else {}


def own_authority() -> Object:
    """Return this node's copy; empty if it has none. A damaged one counts as none, so another node's replaces it."""
    return parsed(read_text(AUTHORITY))


def write(path: Path, text: str, mode: str, owner: tuple[str, str] | None = None) -> None:
    """Replace a file at once."""
    user, group = owner or OWNER
    try:
        write_file({"path": str(path), "mode": mode, "owner": user, "group": group}, text)
    except KeyError as error:
        raise ResourceError(f"This node has no group {group}; install the package etcd-server.") from error
    except OSError as error:
        raise ResourceError(f"{path} can't be written: {error.strerror}.") from error


def refuse_foreign(own: Object, fsid: str) -> None:
    """Raise ResourceError if this node has the authority of another cluster."""
    if own and own["fsid"] != fsid:
        raise ResourceError(
            f"{AUTHORITY} belongs to the cluster {own['fsid']}, not to {fsid}; remove this node from that one first."
        )


class EtcdAuthority(Resource):
    """The authority, on the node that has its newest copy."""

    plural = "authorities"
    key = "fsid"

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return it as text for the other nodes, and a `token` from which other keys of the cluster can be derived."""
        own = own_authority()
        for item in wanted or []:
            refuse_foreign(own, item["fsid"])
        if not own:
            return {}
        token = hashlib.sha256(f"token {own['key']}".encode()).hexdigest()
        return {own["fsid"]: {"serial": own["serial"], "secret": json.dumps(own, sort_keys=True), "token": token}}

    @staticmethod
    def _next(current: Object | None, wanted: Object) -> Object:
        """Return the authority as it should be. Each call makes other keys."""
        if current is None:
            name = certificates.common_name(f"etcd of {wanted['fsid']}")
            return certificates.make_authority(name, certificates.new_key()) | {"fsid": wanted["fsid"], "serial": 1}
        old: Object = json.loads(current["secret"])
        new = certificates.renewed(certificates.replaced(old, wanted["replace"], wanted["replace_before"]))
        return old if new == old else new | {"fsid": old["fsid"], "serial": old["serial"] + 1}

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Create or renew it, or take a step of its replacement."""
        if current is None:
            return [Change("serial", None, 1, "create")]
        serial = self._next(current, wanted)["serial"]
        return [] if serial == current["serial"] else [Change("serial", current["serial"], serial)]

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Write this node's copy."""
        write(AUTHORITY, json.dumps(self._next(current, wanted), sort_keys=True), "0600")


class EtcdCertificate(Resource):
    """The files with which this node takes part: its copy of the authority, whom it trusts, and its certificate."""

    plural = "certificates"

    def open(self) -> None:
        """Check the authority. In check mode, there may be none yet."""
        self.authority = parsed(self.params["authority"])
        if not (self.authority or self.check_mode):
            raise ResourceError("authority must be the secret that etcd_authority returns.")
        own = own_authority()
        if self.authority:
            refuse_foreign(own, self.authority["fsid"])
            if own.get("serial", 0) > self.authority["serial"]:
                raise ResourceError(f"{AUTHORITY} is newer than that of the other nodes; run site.yml on all nodes.")

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Describe the certificate. A damaged one counts as none."""
        if not self.authority:
            return {}
        try:
            text = etcd.IDENTITY.read_text(encoding="ascii")
            certificates.load_key(text)
            found = certificates.to_dict("", {"certificate": text}, self.authority)
        except (FileNotFoundError, ValueError):
            return {}
        copied = own_authority() == self.authority and read_text(etcd.TRUSTED) == found["authority"]
        shown = {field: found[field] for field in ("addresses", "expires", "trusted")} | {"has_authority": copied}
        return dict.fromkeys(found["dns"], shown)

    def normalise(self, wanted: Object, current: Object | None) -> Object:
        """Spell the addresses as a certificate does."""
        try:
            return wanted | {"addresses": sorted({str(ipaddress.ip_address(one)) for one in wanted["addresses"]})}
        except ValueError as error:
            raise ResourceError(f"{wanted['name']}: addresses: {error}.") from error

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Compare the addresses and the authority; renew a certificate that expires within a year."""
        changes = super().plan(current, {"addresses": wanted["addresses"], "trusted": True, "has_authority": True})
        if current and certificates.is_due(current["expires"]):
            changes.append(Change("expires", current["expires"], certificates.new_expiry()))
        return changes

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Write the files. Key and certificate share one, so that no connection finds one without the other."""
        write(AUTHORITY, json.dumps(self.authority, sort_keys=True), "0600")
        write(etcd.TRUSTED, certificates.trusted(self.authority), "0644")
        names = wanted | {"dns": [wanted["name"]]}
        pair = certificates.make_certificate(self.authority, names, certificates.new_key())
        write(etcd.IDENTITY, pair["certificate"] + pair["key"], "0640", OWNER_OF_KEY)
