# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster's certificate authority and the certificates of its nodes, kept among the store's secrets.

The store is replicated and readable only with administrative rights, so the authority survives the loss of any node,
and the controller holds no secrets.

Private to the collection.
"""

from __future__ import annotations

from ...base import certificates
from ...base.resource import Change, Object, Resource
from ..store.opener import connection


class TlsCertificate(Resource):
    """Certificates of hosts, signed by the cluster's own authority."""

    plural = "certificates"

    def __init__(self, params: Object) -> None:
        """Keep the parameters."""
        super().__init__(params)
        self.connection = connection(params, encrypted=True)
        self.stored: dict[str, Object] = {}
        self.old: Object = {}

    def open(self) -> None:
        """Connect."""
        self.connection.open()

    def close(self) -> None:
        """Disconnect."""
        self.connection.close()

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the stored certificates; one command for all."""
        self.stored = self.connection.secrets(f"{self.params['prefix']}/")
        names = set(self.stored) - {"ca"} if wanted is None else {item["name"] for item in wanted}
        if "ca" not in self.stored:
            return {}
        self.old = self.stored["ca"]
        self.stored["ca"] = certificates.replaced(
            self.old, self.params.get("replace"), self.params.get("replace_before") or 0
        )
        return {
            name: certificates.to_dict(name, self.stored[name], self.stored["ca"]) | self.secret(name)
            for name in names & set(self.stored)
        }

    def secret(self, name: str) -> Object:
        """The private key, if the task asks for it."""
        return {"key": self.stored[name]["key"]} if self.params.get("with_key") else {}

    def normalise(self, wanted: Object, current: Object | None) -> Object:
        """Sort the names, whose order doesn't matter."""
        return wanted | {"dns": sorted(wanted["dns"]), "addresses": sorted(wanted["addresses"])}

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Compare the names; renew certificates that expire within a year or were signed by another authority."""
        changes = super().plan(current, wanted)
        if current and wanted["state"] == "present":
            if self.stored["ca"] != self.old:
                changes.append(
                    Change("authority", certificates.trusted(self.old), certificates.trusted(self.stored["ca"]))
                )
            if certificates.is_due(current["expires"]):
                changes.append(Change("expires", current["expires"], certificates.new_expiry()))
            if not current["trusted"]:
                changes.append(Change("trusted", False, True))
        return changes

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Issue a certificate for the host's key, or remove both."""
        name = wanted["name"]
        if wanted["state"] == "absent":
            self.connection.save_secret(f"{self.params['prefix']}/{name}", None)
            return
        # With another authority, the old keys are no longer trusted.
        key = (
            certificates.load_key(self.stored[name]["key"])
            if current and current["trusted"]
            else certificates.new_key()
        )
        self.store(name, certificates.make_certificate(self.authority(), wanted, key))

    def authority(self) -> Object:
        """Return the authority. Create or renew it first if necessary."""
        if "ca" not in self.stored:
            name = certificates.common_name(f"{self.params['prefix']} certificate authority")
            self.store("ca", certificates.make_authority(name, certificates.new_key()))
        elif self.stored["ca"] != self.old:
            self.store("ca", self.stored["ca"])
            self.old = self.stored["ca"]
        if (authority := certificates.renewed(self.stored["ca"])) != self.stored["ca"]:
            self.store("ca", authority)
        return self.stored["ca"]

    def store(self, name: str, pair: Object) -> None:
        """Store a certificate and its key."""
        self.connection.save_secret(f"{self.params['prefix']}/{name}", pair)
        self.stored[name] = pair
