"""Each kind of source brings its tags and notes along."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.image import ovf, vmx, xva_machine
from ansible_collections.cairn.hci.plugins.plugin_utils.vm import foreign, foreign_notes

from ...module_utils.engines.image import appliances, xvas
from .test_foreign_settings import conf, domain, machine

NOTES = "Büro: {{ 6 * 7 }}\n<b>100%</b>"
IN_XML = NOTES.replace("<", "&lt;")
TAGS = {"vm_tags": ["prod", "eu-1"]}


def from_ovf(_folder):
    system = appliances.system(
        after=f"<AnnotationSection><Info>x</Info><Annotation>{IN_XML}</Annotation></AnnotationSection>"
    )
    return ovf.parse_ovf(appliances.envelope(system), "")


def from_xva(_folder):
    records = xvas.records(xvas.MIB, name_description=NOTES, tags=TAGS["vm_tags"])
    described = xva_machine.Description(xvas.description(records))
    return described.machine(described.choose(""))


def from_vmx(folder):
    text = NOTES.replace("\n", "|0D|0A")
    (folder / "a.vmx").write_text(f'config.version = "8"\nmemSize = "64"\nannotation = "{text}"\n', encoding="utf-8")
    return vmx.read_vmx(str(folder / "a.vmx"))


def from_proxmox(_folder):
    return machine(conf("description: B%C3%BCro%3A {{ 6 * 7 }}%0A<b>100%25</b>%0A", "tags: prod;eu-1", "protection: 1"))


def from_libvirt(_folder):
    return machine(domain(top=f"<description>{IN_XML}</description>"))


def labels_of(old):
    found = foreign.host_variables(old | {"disks": [{"size": 1}]}, ["lan"], {"network": "lan"})
    return {name: found[name] for name in ("vm_tags", "vm_notes", "vm_protected") if name in found}


@pytest.mark.parametrize(
    ("source", "more"),
    [
        (from_ovf, {}),
        (from_xva, TAGS),
        (from_vmx, {}),
        (from_proxmox, TAGS | {"vm_protected": True}),
        (from_libvirt, {}),
    ],
)
def test_they_are_carried_over(tmp_path, source, more):
    assert labels_of(source(tmp_path)) == {"vm_notes": NOTES} | more


def test_what_does_not_fit_is_adapted_and_named():
    old = {
        "tags": ["Web Server", "!", "Web-Server"],
        "description": "\x1b" + "x" * 9000,
        "disks": [],
        "firmware": "bios",
    }
    assert labels_of(old) == {"vm_tags": ["Web-Server"], "vm_notes": "x" * 8192}
    assert foreign_notes.differences(old, {}, {}) == [
        "Its tag 'Web Server' becomes Web-Server.",
        "Its tag '!' is not carried over.",
        "Only the first 8,192 characters of its notes are carried over.",
    ]
    assert "doesn't get vm_notes from" in foreign_notes.differences(old, {}, {"vm_tags": []})[0]
