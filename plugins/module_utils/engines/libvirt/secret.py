# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""libvirt's secrets, which hold the keys of Ceph clients.

Private to the collection.
"""

from __future__ import annotations

import base64
import hashlib
from typing import Any
from xml.etree import ElementTree

from ...base.basics import GUESTS, external_settings
from ...base.resource import Change, Object, ResourceError
from .connection import LibvirtResource, binding, explained


def secret_xml(wanted: Object) -> str:
    """The definition of a secret (https://libvirt.org/formatsecret.html), kept over reboots and readable by root."""
    root = ElementTree.Element("secret", {"ephemeral": "no", "private": "no"})
    ElementTree.SubElement(root, "uuid").text = wanted["uuid"]
    usage = ElementTree.SubElement(root, "usage", {"type": "ceph"})
    ElementTree.SubElement(usage, "name").text = wanted["usage"]
    return ElementTree.tostring(root, encoding="unicode")


def guests_key(connection: Any, user: str = "libvirt") -> Object:
    """Return the options with which domains on this node log in to Ceph; none if libvirt has no key of the user."""
    lib, client = binding(), f"client.{user}"
    with explained(f"secret of {client}"):
        try:
            secret = connection.secretLookupByUsage(lib.VIR_SECRET_USAGE_TYPE_CEPH, client)
        except lib.libvirtError as error:
            if error.get_error_code() not in (lib.VIR_ERR_NO_SECRET, lib.VIR_ERR_NO_SUPPORT):
                raise
            return {}
    if client == GUESTS:
        client = (external_settings() or {}).get("guests", GUESTS)
    return {"ceph_user": client.removeprefix("client."), "ceph_secret_uuid": secret.UUIDString()}


def fingerprint(value: bytes) -> str:
    """Shown instead of the value in plans and diffs."""
    return hashlib.sha256(value).hexdigest()


def key_bytes(wanted: Object) -> bytes:
    """Decode a key, which Ceph shows in base64."""
    try:
        return base64.b64decode(wanted["value"], validate=True)
    except ValueError as error:
        raise ResourceError(
            f"Secret {wanted['usage']}: the value is not base64; use the key that Ceph shows."
        ) from error


class LibvirtSecret(LibvirtResource):
    """Secrets of usage `ceph`."""

    plural = "secrets"
    key = "uuid"

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return all secrets of usage ceph; there are few."""
        with explained("secrets of libvirt"):
            return {
                secret.UUIDString(): {"uuid": secret.UUIDString(), "usage": secret.usageID()} | self.value(secret)
                for secret in self.connection.listAllSecrets()
                if secret.usageType() == self.libvirt.VIR_SECRET_USAGE_TYPE_CEPH
            }

    def value(self, secret: Any) -> Object:
        """The fingerprint of a secret's value; empty if the value isn't set yet."""
        try:
            return {"sha256": fingerprint(secret.value())}
        except self.libvirt.libvirtError as error:
            if error.get_error_code() == self.libvirt.VIR_ERR_NO_SECRET:
                return {}
            raise

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Compare usage and value; the value itself never enters the plan."""
        shown = {field: wanted[field] for field in ("uuid", "usage", "state")}
        if wanted["state"] == "present" and not (wanted["usage"] and wanted["value"]):
            raise ResourceError(f"Secret {wanted['uuid']}: set usage and value.")
        return super().plan(current, shown | ({"sha256": fingerprint(key_bytes(wanted))} if wanted["value"] else {}))

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Define the secret and set its value, or remove it."""
        absent = wanted["state"] == "absent"
        with explained(f"Secret {wanted['uuid']}"):
            if absent or (current and current["usage"] != wanted["usage"]):
                self.connection.secretLookupByUUIDString(wanted["uuid"]).undefine()
            if not absent:
                self.connection.secretDefineXML(secret_xml(wanted), 0).setValue(key_bytes(wanted), 0)
