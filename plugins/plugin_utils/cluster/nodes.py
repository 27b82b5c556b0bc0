# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that need the nodes' facts: systems, clocks, links, package sources. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object
from ...module_utils.cluster.health.nodes import check_space
from ..common import silence
from ..common.schema import Problems, some
from . import networks
from .addresses import ceph_networks
from .checks import check_once
from .inventory import Inventory, Machine, cluster_exists

SUPPORTED = {("debian", "12"), ("debian", "13")}
# Seconds by which the clocks may differ before chrony is installed.
CLOCKS = 60


def explain_silence(node: Machine, message: str) -> str:
    """Explain why a node returned no facts."""
    return silence.explain(node.name, node.reached, node.user, message)


def check_system(node: Machine, facts: Object) -> Iterator[str]:
    """Check the distribution, the login, libvirt and the package sources."""
    if (facts["distribution"], facts["version"]) not in SUPPORTED:
        yield f"it runs {facts['distribution_name']}, which is not supported; install Debian 13 or 12."
    if facts["user"] != 0:
        yield "Ansible has no root privileges; set ansible_user: root, or ansible_become: true."
    # The run repairs other failures of libvirtd, such as an expired certificate.
    if facts["libvirt_hangs"]:
        yield "libvirtd hangs; run 'systemctl restart libvirtd', which keeps its guests running."
    if node.get("libvirt_domain_type") == "kvm" and facts["domain_type"] != "kvm":
        yield mistake(
            "libvirt_domain_type",
            "libvirt_domain_type is kvm, but the node has no hardware virtualization (vmx or svm, and /dev/kvm); "
            "enable it in the firmware, or use auto.",
        )
    yield from map(explain_source, facts["unreachable_sources"])


def explain_source(source: Object) -> str:
    """Explain why apt can't use a source. Without a suite, apt can't read its configuration."""
    name, reason = f"{source['uri']} {source['suite']}".strip(), source["reason"]
    if name.startswith("cdrom:"):
        return (
            f"the package source {name} is an installation medium, on which apt-get update fails; remove the cdrom "
            "line from /etc/apt/sources.list, and make sure that a mirror of Debian is listed."
        )
    if not source["suite"]:
        return f"apt-get update fails ({reason}), but packages must be installed; correct that in /etc/apt."
    return (
        f"the package source {name} can't be reached ({reason}), but packages must be installed; correct it in "
        "/etc/apt, or give the node access to it."
    )


def check_installed(inventory: Inventory, problems: Problems, *, installing: bool) -> None:
    """Check that no node runs from memory, unless this run is about to install it."""
    for node in inventory.nodes.values():
        if not (node.facts or {}).get("in_memory"):
            continue
        if not node.get("installer_disks"):
            problems.add(
                node.name, "it runs the installer from memory; name the disk for its system in installer_disks."
            )
        elif not installing:
            problems.add(node.name, "it runs the installer from memory; run all of site.yml, which installs it.")


def check_upgraded(inventory: Inventory, problems: Problems) -> None:
    """Check that no node is between two releases of Debian."""
    for node in inventory.nodes.values():
        if (node.facts or {}).get("upgrading"):
            problems.add(node.name, "its upgrade to Debian 13 is unfinished; run playbooks/upgrade.yml again.")


def check_links(node: Machine, facts: Object) -> Iterator[str]:
    """Check that the node supports the links, MTUs and VLANs of the inventory."""
    links = {link["name"]: link for link in facts["interfaces"]}
    ours = {name for variable in networks.KINDS for name in node.get(variable) or {}}
    uses = [
        (port, f"{variable}.{name}.ports", networks.mtu_of(node, name))
        for variable in ("network_bridges", "network_bonds")
        for name, options in (node.get(variable) or {}).items()
        for port in options.get("ports") or []
    ]
    uses += [
        (options["interface"], f"network_vlans.{name}.interface", networks.mtu_of(node, name))
        for name, options in (node.get("network_vlans") or {}).items()
    ]
    uses += [
        (options["interface"], f"{variable}.interface", options.get("mtu"))
        for variable, options in ceph_networks(node).items()
        if options.get("interface") and options["interface"] not in ours
    ]
    for link, where, mtu in uses:
        if link not in links and link not in ours:
            own = [name for name, found in links.items() if found["kind"] in ("ether", "bond", "vlan", "veth")]
            yield mistake(
                where, f"{where}: there is no interface {link}; the node has {', '.join(sorted(own)) or 'none'}."
            )
        elif mtu and mtu > ((links.get(link) or {}).get("max_mtu") or mtu):
            yield mistake(
                where, f"{where}: {link} does not support an MTU of {mtu}; set mtu to at most {links[link]['max_mtu']}."
            )
    for name, options in node.get("network_bridges").items():
        if options.get("vlan_aware") and facts["vlan_filtering"] is False:
            yield mistake(
                "network_bridges",
                f"network_bridges.{name}.vlan_aware: this kernel does not support VLAN filtering; use another kernel.",
            )


def leeway(inventory: Inventory, facts: Object) -> int:
    """The seconds by which the clock of a joining node may be off: it is about to get its time from the others."""
    return CLOCKS if "chrony" in facts["missing_packages"] and cluster_exists(inventory) else 0


def check_clocks(inventory: Inventory, problems: Problems) -> None:
    """Check that no two clocks differ by more than allowed, measurement error aside."""
    limit = inventory.cluster("preflight_max_clock_skew")
    clocks = [
        (node.name, node.facts["clock_offset"], node.facts["clock_error"] + leeway(inventory, node.facts))
        for node in inventory.nodes.values()
        if node.facts and node.facts.get("clock_offset") is not None
    ]
    if len(clocks) < 2:
        return
    worst = (extreme(clocks, key=lambda clock: clock[1]) for extreme in (min, max))
    (one, offset, error), (other, other_offset, other_error) = sorted(worst, key=clocks.index)
    apart = abs(offset - other_offset)
    if apart - error - other_error > limit:
        problems.add(
            "",
            f"The clocks of {one} and {other} are {apart:.1f} s apart, but preflight_max_clock_skew allows {limit:g} "
            "s; set the time on both, and make sure that they can reach a time server.",
        )


def check_macs(inventory: Inventory, problems: Problems) -> None:
    """Check that no two nodes have the same MAC address, as clones do.

    The network card that many BMCs show their server is the same everywhere, and nobody uses it.
    """
    hardware = ("ether", "veth")
    found = [
        (node.name, link["mac"])
        for node in inventory.nodes.values()
        for link in node.interfaces
        if link["kind"] in hardware and link["mac"] not in ("", "00:00:00:00:00:00") and not tap(link)
        if link["addresses"] or link["master"] or link["name"] in declared_links(node)
    ]
    check_once(found, "MAC address", problems)


def declared_links(node: Machine) -> set[str]:
    """The links that the inventory uses on a node."""
    joined = {**node.get("network_bridges"), **(node.get("network_bonds") or {})}
    found = {port for options in joined.values() for port in options.get("ports") or []}
    found |= {options["interface"] for options in (node.get("network_vlans") or {}).values()}
    return found | {str(options.get("interface")) for options in ceph_networks(node).values()}


def tap(link: Object) -> bool:
    """Whether a link is the tap device of a guest: libvirt gives those MAC addresses that begin with fe."""
    return bool(link["mac"].startswith("fe:"))


def check_keys(node: Machine, facts: Object) -> Iterator[str]:
    """Check that a deleted line doesn't take root's keys with it."""
    if facts.get("ssh", {}).get("declared_keys") and "base_ssh_keys" not in node.given:
        yield mistake(
            "base_ssh_keys",
            "base_ssh_keys is gone, which could lock you out; restore it, or set it to [] to remove those keys.",
        )


def check_virtualization(inventory: Inventory, problems: Problems, bad: set[str]) -> None:
    """Check that no node emulates the processor while others use KVM: it could neither start nor take their VMs."""
    types = {
        node.name: node.facts["domain_type"] if (kind := node.get("libvirt_domain_type")) == "auto" else kind
        for node in inventory.nodes.values()
        if node.facts and node.name not in bad and not node.get("ha_witness")
    }
    if not (fast := [name for name, kind in types.items() if kind == "kvm"]):
        return
    together = inventory.cluster("ha_enabled")
    for name in (name for name, kind in types.items() if kind == "qemu"):
        if inventory.nodes[name].get("libvirt_domain_type") == "auto":
            problems.add(
                name,
                f"it has no KVM (vmx or svm, and /dev/kvm), unlike {some(fast)}; enable hardware virtualization in the "
                f"firmware, or set libvirt_domain_type: qemu for {'all nodes' if together else 'it'}.",
            )
        elif together:
            problems.add(
                name,
                mistake(
                    "libvirt_domain_type",
                    f"libvirt_domain_type is qemu, so it can't take over VMs from {some(fast)} with KVM; give all "
                    "nodes the same type, or make it a witness with ha_witness.",
                ),
            )


def check(inventory: Inventory, problems: Problems, bad: set[str]) -> None:
    """Run all checks on the nodes that answered and are not in `bad`."""
    for node in inventory.nodes.values():
        if node.facts and node.name not in bad:
            problems.extend(node.name, check_system(node, node.facts))
            problems.extend(node.name, check_space(node.facts))
            problems.extend(node.name, check_keys(node, node.facts))
            problems.extend(node.name, check_links(node, node.facts))
    check_clocks(inventory, problems)
    check_macs(inventory, problems)
    check_virtualization(inventory, problems, bad)
