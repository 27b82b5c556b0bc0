"""The nodes tell with how many CPUs and how much memory a VM starts next, so that quotas know what exists."""

from __future__ import annotations

from contextlib import closing, nullcontext
from types import SimpleNamespace
from typing import Any
from xml.etree.ElementTree import fromstring

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.vms import registry
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt import report

libvirt = pytest.importorskip("libvirt")

URI = "test:///default"
GIB = 1024**3


def test_a_running_domain_tells_what_waits_for_its_restart(run_module: Any) -> None:
    with closing(libvirt.open(URI)) as connection:
        vm = {"uri": URI, "name": "sized1", "vcpus_max": 4, "memory_max": "1GiB"}
        run_module("domain", **vm, vcpus=2, memory="1GiB")
        domain = connection.lookupByName("sized1")
        try:
            if not domain.isActive():
                domain.create()
            text = domain.XMLDesc(libvirt.VIR_DOMAIN_XML_INACTIVE)
            connection.defineXML(text.replace("1048576", "2097152").replace("current='2'", "current='3'"))
            found = report.domain(domain)
        finally:
            domain.destroy()
            domain.undefine()
    assert (found["vcpus"], found["memory"], found["next_size"]) == (2, GIB, {"vcpus": 3, "memory": 2 * GIB})


def test_the_registry_has_the_sizes_of_stopped_vms() -> None:
    texts = {
        "web1": "<domain><memory unit='KiB'>1048576</memory><vcpu current='2'>4</vcpu></domain>",
        "db1": "<domain><memory>2097152</memory><vcpu>1</vcpu></domain>",
        "odd1": "<domain><memory unit='GiB'>1</memory><vcpu>1</vcpu></domain>",
    }
    store = SimpleNamespace(entries=lambda _name: dict(texts), read=lambda *_what: {})
    connection: Any = SimpleNamespace(store=lambda _pool: nullcontext(store))
    assert registry.interfaces(connection, {"vms"})["vm_sizes"] == {
        "web1": {"vcpus": 2, "memory": GIB},
        "db1": {"vcpus": 1, "memory": 2 * GIB},
        "odd1": None,
    }


def test_the_registry_has_the_volumes_that_a_vm_needs() -> None:
    rbd = "<source protocol='rbd' name='vms/web1.{}'/>".format
    text = f"""<domain><name>web1</name><os><nvram type='network'>{rbd("nvram")}</nvram></os><devices><tpm/>
      <disk type='network' device='disk'>{rbd("disk0")}</disk>
      <disk type='network' device='cdrom'>{rbd("seed")}<alias name='ua-cloud-init'/></disk>
      <disk type='file' device='disk'><source file='/srv/old.qcow2'/></disk></devices></domain>"""
    assert registry.needed_volumes(fromstring(text), "vms") == ["vms/web1.disk0", "vms/web1.nvram", "vms/web1.tpm"]
