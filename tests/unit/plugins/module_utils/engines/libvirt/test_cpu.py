"""Which CPU guests get on nodes that differ, and where running ones can move."""

from __future__ import annotations

from xml.etree import ElementTree as ET

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import resource
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.cpu import (
    closed_to,
    cpu_models,
    cpu_text,
    follows_nodes,
    guest_cpus,
)

from .....processors import Node, cpu_with, features_of

OLD, NEW = ("aes",), ("aes", "avx")
CAPABILITIES = """
<domainCapabilities>
  <domain>{kind}</domain>
  <cpu>
    <mode name='host-passthrough' supported='yes'/>
    <mode name='host-model' supported='yes'>
      <model fallback='forbid'>EPYC-Rome</model>
      <vendor>AMD</vendor>
      <maxphysaddr mode='passthrough' limit='48'/>
      <feature policy='require' name='x2apic'/>
      <feature policy='disable' name='xsaves'/>
    </mode>
    <mode name='custom' supported='yes'>
      <model usable='yes' vendor='unknown'>qemu64</model>
      <model usable='no' vendor='AMD'>EPYC-Milan</model>
      <blockers model='EPYC-Milan'><feature name='erms'/></blockers>
      <model usable='unknown' vendor='AMD'>EPYC</model>
    </mode>
  </cpu>
</domainCapabilities>
"""


@pytest.mark.parametrize(
    ("nodes", "kept", "features"),
    [
        # Nodes that are alike give their own CPU.
        ({"a": Node(*NEW), "b": Node(*NEW)}, {}, {}),
        ({"a": Node(*NEW)}, {}, {}),
        ({}, {}, {}),
        # An older one counts for all.
        ({"a": Node(*NEW), "b": Node(*NEW), "c": Node(*OLD)}, {}, dict.fromkeys("abc", OLD)),
        ({"a": Node("aes", "avx"), "b": Node("aes", "sha")}, {}, dict.fromkeys("ab", OLD)),
        # It still counts while it is offline, also for a node that joins meanwhile, and until it has been removed.
        ({"a": Node(*NEW), "b": Node(*NEW)}, {"c": cpu_with(*OLD)}, dict.fromkeys("abc", OLD)),
        ({"a": Node(*NEW), "b": Node("avx")}, {"c": cpu_with(*NEW)}, dict.fromkeys("abc", ("avx",))),
        ({"c": Node(*OLD)}, {"a": cpu_with(*OLD), "b": cpu_with(*OLD)}, dict.fromkeys("abc", OLD)),
        # Each vendor has its own.
        ({"a": Node(*NEW), "b": Node(*NEW, vendor="AMD")}, {}, {}),
        ({"a": Node(*NEW), "b": Node(*OLD), "c": Node(*NEW, vendor="AMD")}, {}, {"a": OLD, "b": OLD}),
        ({"a": Node(*NEW)}, {"b": cpu_with(*OLD, vendor="AMD")}, {"b": OLD}),
        # A CPU that an old libvirt has no name for is of no use to it.
        ({"a": Node(*NEW, version=9), "b": Node(*NEW, "amx")}, {}, dict.fromkeys("ab", NEW)),
        ({"a": Node(*NEW, version=9), "b": Node("aes", "amx")}, {}, {"a": OLD, "b": OLD}),
        # Nothing in common.
        ({"a": Node("aes"), "b": Node("avx")}, {}, {}),
    ],
)
def test_the_cpu_that_guests_get(
    nodes: dict[str, Node], kept: dict[str, str], features: dict[str, tuple[str, ...]]
) -> None:
    found = guest_cpus(nodes, kept)
    assert {name: features_of(text) for name, text in found.items()} == {
        name: set(names) for name, names in features.items()
    }
    # The next run chooses the same.
    assert guest_cpus(nodes, {name: found[name] for name in kept if name in found}) == found


def test_the_oldest_processor_is_asked() -> None:
    """It switches off what QEMU's model has and it lacks, wherever the module runs."""
    asked: list[Node] = []

    class Asked(Node):
        def baseline(self, cpus: list[str]) -> str:
            asked.append(self)
            return super().baseline(cpus)

    new, old = Asked(*NEW), Asked(*OLD)
    for nodes in ({"a": new, "b": old}, {"b": old, "a": new}):
        guest_cpus(nodes, {})
    assert asked == [old, old]


def guest(*features: str, mode: str = "custom", topology: str = "sockets='1' cores='2' threads='1'") -> str:
    """A running domain."""
    names = "".join(f"<feature policy='require' name='{name}'/>" for name in features)
    text = f"<model>Nehalem</model><vendor>Intel</vendor>{names}" if mode == "custom" else ""
    return f"<domain><cpu mode='{mode}' check='full'>{topology and f'<topology {topology}/>'}{text}</cpu></domain>"


RELEASES = {"a": Node(*NEW, version=9), "b": Node(*NEW), "c": Node(*NEW, version=9)}


@pytest.mark.parametrize(
    ("running", "nodes", "closed"),
    [
        (guest(*NEW), {"a": Node(*NEW), "b": Node(*OLD), "c": Node(*NEW)}, {"b"}),
        (guest(*OLD), {"a": Node(*NEW), "b": Node(*OLD)}, set()),
        (guest(*NEW), {"a": Node(*NEW), "b": Node(*NEW, vendor="AMD")}, {"b"}),
        # The processor itself is only in nodes with the same model, but an update may have added features to it.
        (guest(mode="host-passthrough"), {"a": Node(*OLD), "b": Node(*NEW), "c": Node(*NEW, model="Skylake")}, {"c"}),
        (guest(mode="host-passthrough"), {"a": Node(*NEW), "b": Node(*OLD), "c": Node(*NEW)}, {"b"}),
        # From Debian 12 to 13.
        (guest(mode="host-passthrough"), {"a": Node(*OLD, version=9), "b": Node(*NEW, model="Nehalem-v1")}, set()),
        (guest(mode="host-passthrough"), {"a": Node(*OLD, version=9), "b": Node(*NEW, model="Skylake-v1")}, {"b"}),
        (guest(mode="maximum"), {"a": Node(*OLD, "pcommit", version=9), "b": Node(*NEW)}, set()),
        # A guest without a model has nothing that a node could lack.
        ("<domain/>", {"a": Node(*NEW), "b": Node(*OLD)}, set()),
        # Several vcpus in a socket have other flags there, although the processors are equal.
        (guest(*NEW), RELEASES, {"b"}),
        (guest(*NEW, topology="sockets='2' cores='1' threads='2'"), RELEASES, {"b"}),
        (guest(*NEW, "ht"), {"a": Node(*NEW), "b": Node(*NEW), "c": Node(*NEW, version=9)}, {"c"}),
        (guest(*NEW, topology="sockets='4' dies='1' cores='1' threads='1'"), RELEASES, set()),
        (guest(*NEW, topology=""), RELEASES, set()),
        # What its own node seems to lack says nothing, but its other features do.
        (guest(*NEW, "ht", "cmp_legacy"), {"a": Node(*NEW), "b": Node(*OLD), "c": Node(*NEW)}, {"b"}),
        (guest(*NEW, "topoext"), {"a": Node(*NEW), "b": Node(*OLD), "c": Node(*NEW)}, {"b"}),
        (guest("vmx"), {"a": Node(*NEW), "b": Node(*OLD)}, set()),
        (guest("vmx"), {"a": Node(*NEW), "b": Node(*NEW)}, set()),
    ],
)
def test_where_a_running_guest_can_t_move(running: str, nodes: dict[str, Node], closed: set[str]) -> None:
    assert closed_to(running, "a", nodes) == closed


def test_a_node_that_rejects_its_own_guest_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(resource, "WARNINGS", [])
    assert closed_to(guest(*NEW), "a", {"a": Node(*NEW, vendor="AMD"), "b": Node(*OLD, vendor="AMD")}) == set()
    assert [text.partition(" of VMs")[0] for text in resource.WARNINGS] == ["a: libvirt rejects the CPU Nehalem"]


@pytest.mark.parametrize(("kind", "models"), [("kvm", ["qemu64", "EPYC"]), ("qemu", ["qemu64", "EPYC-Milan", "EPYC"])])
def test_named_models(kind: str, models: list[str]) -> None:
    assert cpu_models(ET.fromstring(CAPABILITIES.format(kind=kind))) == models
    assert cpu_models(ET.Element("domainCapabilities")) is None


def test_equal_processors_are_equal_texts() -> None:
    mode = ET.fromstring(CAPABILITIES).find("cpu/mode[@name='host-model']")
    assert mode is not None
    text = cpu_text(mode)
    mode[:] = reversed(mode)
    assert cpu_text(mode) == text
    assert text.startswith('<cpu><model fallback="forbid">EPYC-Rome</model><vendor>AMD</vendor><feature name="x2apic"')
    assert cpu_text(None) == cpu_text(ET.fromstring("<cpu mode='host-model'/>")) == ""


@pytest.mark.parametrize(
    ("model", "kind", "follows"),
    [
        ("host-model", "kvm", True),
        ("maximum", "qemu", True),
        ("maximum", "kvm", False),
        ("host-passthrough", "kvm", False),
        ("EPYC", "qemu", False),
    ],
)
def test_a_chosen_cpu_stays(model: str, kind: str, follows: bool) -> None:
    assert follows_nodes(model, kind) == follows
