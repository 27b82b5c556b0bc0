"""A VM that is far larger than the lab."""

from __future__ import annotations

import json
from xml.etree import ElementTree as ET

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.options import Capabilities, Normaliser
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.to_xml import domain_xml

from tests.lab.harness.machines import Machines

pytestmark = pytest.mark.lab("default")
NAME = "huge"
GIB = 1024**3


def definition(**options):
    """The XML that the modules make. Its memory is shared, because the kernel promises no more than it has."""
    host = Capabilities("qemu", "x86_64", frozenset({"q35"}), 0)
    root = domain_xml(Normaliser({"name": NAME, "hardware": 2, **options}, None, host, {}).options(), host)
    root.append(ET.fromstring("<memoryBacking><source type='memfd'/><access mode='shared'/></memoryBacking>"))
    return ET.tostring(root, "unicode")


@pytest.mark.parametrize("most", [None, "2TiB"])
def test_qemu_starts_a_vm_with_512_gib_and_64_vcpus(lab, most):
    machines = Machines(lab.inventory)
    node = machines.nodes[0]

    def ask(command):
        return json.loads(machines.run(node, f"virsh qemu-monitor-command {NAME} {command}"))["return"]

    try:
        machines.run(node, "virsh create --paused /dev/stdin", definition(vcpus=64, memory="512GiB", memory_max=most))
        assert ask("query-memory-size-summary")["base-memory"] == 512 * GIB
        assert [cpu["props"]["socket-id"] for cpu in ask("query-cpus-fast")] == [0] * 64
        resident = machines.run(node, f"ps -o rss= -p $(cat /run/libvirt/qemu/{NAME}.pid)")
        assert int(resident) * 1024 < GIB
    finally:
        machines.ask(node, f"virsh destroy {NAME}")
