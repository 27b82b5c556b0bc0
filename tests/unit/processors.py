"""Nodes with processors of different ages and vendors, in place of what libvirt says about real ones."""

from __future__ import annotations

from typing import Any
from xml.etree import ElementTree as ET

from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.cpu import Processor, cpu_text

# Features that libvirt 9 has no names for.
RECENT = {"amx", "avx10"}


def cpu_with(*features: str, vendor: str = "Intel", model: str = "Nehalem") -> str:
    """A CPU."""
    names = "".join(f"<feature policy='require' name='{name}'/>" for name in features)
    return cpu_text(ET.fromstring(f"<cpu><model>{model}</model><vendor>{vendor}</vendor>{names}</cpu>"))


def features_of(text: str) -> set[str]:
    """The features of a CPU."""
    return {one.get("name", "") for one in ET.fromstring(text).iterfind("feature")}


class Node(Processor):
    """A node. `version` is that of its libvirt."""

    def __init__(self, *features: str, version: int = 11, **more: Any) -> None:
        self.version = version
        self.reports_topology = version > 9
        self.cpu = cpu_with(*features, **more)
        self.answers = {}

    def names(self, texts: list[str]) -> bool:
        """Whether libvirt has names for all features, and there is only one vendor."""
        vendors = {ET.fromstring(text).findtext("vendor") for text in texts}
        return len(vendors) == 1 and (self.version > 9 or not RECENT & set().union(*map(features_of, texts)))

    def compare(self, cpu: str) -> bool:
        return self.names([self.cpu, cpu]) and features_of(cpu) <= features_of(self.cpu)

    def baseline(self, cpus: list[str]) -> str:
        common = set.intersection(*map(features_of, [*cpus, self.cpu]))
        vendor = ET.fromstring(self.cpu).findtext("vendor", "")
        return cpu_with(*sorted(common), vendor=vendor) if common and self.names(cpus) else ""
