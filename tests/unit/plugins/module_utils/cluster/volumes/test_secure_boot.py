"""Microsoft's certificates of 2023, in a store of variables that is laid out like OVMF's."""

from __future__ import annotations

import struct
import uuid

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.volumes.secure_boot import (
    SecureBootCertificates,
    library,
    with_certificates,
)

edk2, certs, efivar, guids = map(library, ("varstore.edk2", "efi.certs", "efi.efivar", "efi.guids"))
NEW = (b"Microsoft Corporation KEK 2K CA 2023", b"Windows UEFI CA 2023", b"Microsoft UEFI CA 2023")
TAIL = b"what the firmware keeps after the variables"


def record(name, data, vendor, state=0x3F):
    text = f"{name}\0".encode("utf-16-le")
    whole = (
        struct.pack("<HBxI28xII", 0x55AA, state, 7, len(text), len(data)) + uuid.UUID(int=vendor).bytes + text + data
    )
    return whole + b"\xff" * (-len(whole) % 4)


def keys():
    found = efivar.EfiVarList()
    for name, certificate in (("PK", certs.MS_3RD_2011), ("KEK", certs.MS_KEK_2011), ("db", certs.MS_WIN_2011)):
        getattr(found, "add_cert_resource", found.add_cert)(name, guids.MicrosoftVendor, certificate)
    return [edk2.Edk2VarStore.bytes_var(one) for one in found.values()]


def store(records, size=16384):
    volume = bytes(16) + uuid.UUID(guids.NvData).bytes_le + struct.pack("<Q4sIH22x", size, b"_FVH", 0, 72)
    header = uuid.UUID(guids.AuthVars).bytes_le + struct.pack("<IBB6x", size, 0x5A, 0xFE)
    return volume + (header + b"".join(records)).ljust(size, b"\xff") + TAIL


def test_the_certificates_are_added_once_and_all_else_is_kept(tmp_path):
    others = [record("Same", b"one", 1), record("Same", b"other", 2), record("Half", b"written", 1, 0x3E)]
    before = store([*others, record("Gone", b"deleted", 1, 0x3C), *keys()])
    after = with_certificates(before, "Image")
    (tmp_path / "after").write_bytes(after)
    read = edk2.Edk2VarStore(tmp_path / "after").get_varlist()

    assert [len(read[name].sigdb) for name in ("PK", "KEK", "db")] == [1, 2, 3]
    assert NEW[0] in read["KEK"].data
    assert all(name in read["db"].data for name in NEW[1:])
    assert all(one in after for one in [*others, keys()[0]])
    assert (len(after), after.endswith(TAIL), b"deleted" in after) == (len(before), True, False)
    assert with_certificates(after, "Image") == after


@pytest.mark.parametrize("written", [2, 38, 60])
def test_variables_after_a_header_that_a_crash_has_torn_are_kept(written):
    torn, later = record("Torn", b"never written", 1, 0xFF)[:written].ljust(60, b"\xff"), record("Boot", b"entry", 1)
    assert later in with_certificates(store([*keys(), torn, later]), "Image")


def test_variables_without_keys_get_none():
    assert with_certificates(store([record("BootOrder", b"\0\0", 1)]), "Image") is None


@pytest.mark.parametrize(("data", "words"), [(bytes(4096), "has no variables"), (store(keys(), 6000), "has no room")])
def test_what_cannot_take_them_is_refused(data, words):
    with pytest.raises(ResourceError, match=f"Image vms/dc1.nvram {words}"):
        with_certificates(data, "Image vms/dc1.nvram")


@pytest.mark.parametrize(
    ("year", "in_use", "changes", "warnings"),
    [(2011, False, 1, 0), (2011, True, 0, 1), (2023, True, 0, 0), (None, False, 0, 1)],
)
def test_only_a_vm_that_is_off_is_changed(year, in_use, changes, warnings):
    resource = SecureBootCertificates({"conf": "", "client": "client.libvirt", "keyring": None, "timeout": 1})
    found = resource.plan({"certificates": year, "in_use": in_use}, {"pool": "vms", "name": "dc1.nvram"})
    assert (len(found), len(resource.warnings)) == (changes, warnings)
