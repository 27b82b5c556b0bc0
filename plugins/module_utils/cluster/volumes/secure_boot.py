# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Microsoft's certificates of 2023 in the variables of UEFI. Debian's template only has those of 2011.

A guest can't add them itself, because the update of its KEK would have to be signed with Debian's platform key.

Private to the collection.
"""

from __future__ import annotations

import struct
import tempfile
from collections.abc import Iterator
from types import ModuleType

from ...base.resource import Change, Object, ResourceError, import_library
from ...engines.pools.names import path_of
from ...engines.pools.storage import StorageResource

# The variables, each with the library's names of the certificates that it needs: for updates, Windows, and others.
CERTIFICATES = {"KEK": ("MS_KEK_2023",), "db": ("MS_WIN_2023", "MS_3RD_2023")}
# AUTHENTICATED_VARIABLE_HEADER in edk2's VariableFormat.h: start, state, the sizes of name and data, and the vendor.
HEADER = struct.Struct("<HB33xII16s")
START, VALID, BEING_REPLACED = 0x55AA, 0x3F, 0x3E
# The state of a header that was being written when the VM died. The firmware puts the next variable right after it
# (NameSizeOfVariable in edk2's VariableParsing.c).
TORN = 0xFF
# The variables of OVMF have 528 KiB.
LARGEST = 4 * 1024**2


def library(name: str) -> ModuleType:
    """Return a part of virt-firmware. Raise MissingLibrary if that is not installed."""
    return import_library(f"virt.firmware.{name}", "python3-virt-firmware")


def variable_records(area: bytes) -> Iterator[tuple[tuple[bytes, str], bytes]]:
    """Yield vendor and name of each variable that isn't deleted, and its record.

    The library tells variables apart by their names alone, and would lose those that two vendors have.
    """
    at = 0
    while at + HEADER.size <= len(area):
        start, state, name_size, data_size, vendor = HEADER.unpack_from(area, at)
        if start != START:
            return
        end = at + HEADER.size + (0 if state == TORN else (name_size + data_size + 3) // 4 * 4)
        if state in (VALID, BEING_REPLACED):
            name = area[at + HEADER.size :][:name_size].decode("utf-16-le", "replace").rstrip("\0")
            yield (vendor, name), area[at:end]
        at = end


def with_certificates(data: bytes, where: str) -> bytes | None:
    """Return the variables with the certificates; the same bytes if they have them, None if they have no keys at all.

    Raise ResourceError for anything but variables.
    """
    edk2, certs, guids = library("varstore.edk2"), library("efi.certs"), library("efi.guids")
    with tempfile.NamedTemporaryFile() as file:
        file.write(data)
        file.flush()
        try:
            store = edk2.Edk2VarStore(file.name)
            variables = store.get_varlist()
        except (SystemExit, struct.error, ValueError, RuntimeError) as error:
            raise ResourceError(
                f"{where} has no variables of UEFI, or damaged ones; restore it from a backup."
            ) from error
    if not {"PK", *CERTIFICATES} <= variables.keys():
        return None
    # In Debian 13, the library's certificates are files. Later versions have names for them.
    add, new = getattr(variables, "add_cert_resource", variables.add_cert), {}
    for name, wanted in CERTIFICATES.items():
        before = variables[name].data
        for certificate in wanted:
            add(name, guids.MicrosoftVendor, str(getattr(certs, certificate)))
        if variables[name].data != before:
            new[variables[name].guid.bytes_le, name] = store.bytes_var(variables[name])
    if not new:
        return data
    kept = [record for key, record in variable_records(data[store.start : store.end]) if key not in new]
    area = b"".join([*kept, *new.values()])
    if len(area) > store.end - store.start:
        raise ResourceError(
            f"{where} has no room for more certificates; delete variables or boot entries in the guest."
        )
    return data[: store.start] + area.ljust(store.end - store.start, b"\xff") + data[store.end :]


class SecureBootCertificates(StorageResource):
    """The images with the variables of VMs."""

    plural = "images"

    def __init__(self, params: Object) -> None:
        """Keep the parameters."""
        super().__init__(params)
        self.contents: dict[str, tuple[bytes, bytes | None]] = {}

    def expand(self, items: list[Object]) -> list[Object]:
        """Raise MissingLibrary at once for a caller that can't install it."""
        if self.params.get("needs_library"):
            library("varstore.edk2")
        return super().expand(items)

    def open(self) -> None:
        """Connect."""
        self.storage.open_pools()

    def identity(self, item: Object) -> str:
        """`pool/name`."""
        return path_of(item)

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the images that exist."""
        items = {path_of(item): item for item in wanted or []}
        return {path: self.look(items[path]) for path in self.storage.listed_parts(items)}

    def look(self, item: Object) -> Object:
        """Return the year of an image's newest certificates, and whether a VM has it. Keep what they would become."""
        path = path_of(item)
        with self.storage.volume(path, read_only=True) as volume:
            data, used = volume.read(0, min(volume.size(), LARGEST)), volume.is_used_by_others()
        after = with_certificates(data, f"Image {path}")
        self.contents[path] = data, after
        year = None if after is None else 2023 if after == data else 2011
        return {"pool": item["pool"], "name": item["name"], "certificates": year, "in_use": used}

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Add the certificates to variables that have keys, unless their VM runs: QEMU works on a copy."""
        if current is None:
            return [Change("certificates", None, 2023)]
        if current["certificates"] is None:
            self.warnings.append(f"{path_of(wanted)} has no keys, because its VM was created without Secure Boot.")
        elif current["certificates"] != 2023 and current["in_use"]:
            self.warnings.append(f"{path_of(wanted)} gets the certificates of 2023 in a run that finds its VM off.")
        elif current["certificates"] != 2023:
            return [Change("certificates", current["certificates"], 2023)]
        return []

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Write the variables."""
        path = path_of(wanted)
        if current is None:
            raise ResourceError(f"Image {path} does not exist; create it from the firmware's template first.")
        before, after = self.contents[path]
        if not (after and self.write(wanted, before, after)):
            raise ResourceError(f"Image {path} has come into use; stop its VM, and run this again.")

    def write(self, item: Object, before: bytes, after: bytes) -> bool:
        """Replace the variables, entirely or not at all. Return False if they have changed or are in use."""
        with self.storage.volume(path_of(item)) as volume:
            if volume.read(0, len(before)) != before or volume.is_used_by_others():
                return False
            volume.write(0, after)
            volume.flush()
        return True
