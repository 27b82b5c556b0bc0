# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The VMs of the inventory: their interfaces and addresses, and the errors in them. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from ansible_collections.cairn.hci.plugins.module_utils.libvirt.from_xml import FOLLOWS_HOST
from ansible_collections.cairn.hci.plugins.module_utils.libvirt.options import derive_mac, overhead, own_tap
from ansible_collections.cairn.hci.plugins.module_utils.problem import mistake
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object, ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.units import natural, parse_size
from ansible_collections.cairn.hci.plugins.plugin_utils.capacity.placement import VmNeeds
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.addresses import (
    cluster_interface,
    node_addresses,
    storage_interface,
)
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.inventory import (
    Inventory,
    Machine,
    attempt,
    check_once,
    homes,
    or_none,
)
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.networks import VmNetwork, VmNetworks, listed
from ansible_collections.cairn.hci.plugins.plugin_utils.common import ip
from ansible_collections.cairn.hci.plugins.plugin_utils.common.notations import mac_address
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import Problems, nearest, some
from ansible_collections.cairn.hci.plugins.plugin_utils.ha.plan import protected
from ansible_collections.cairn.hci.plugins.plugin_utils.vm import cloud_init, copies, guest, macs, naming, trunks
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.disks import (
    check_disks,
    check_missing,
    check_pools,
    disk_pools,
    is_copied,
    known_images,
    written_disks,
)
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.origin import BACKUP, origin

LOGIN = ("ansible_host", "ansible_user")


def is_harmless(name: str, value: object) -> bool:
    """Whether a variable only describes a VM. A forged backup could have one that runs commands on the controller."""
    return name.startswith("vm_") or (name in LOGIN and re.fullmatch(r"[\w:][\w.:@-]*", str(value)) is not None)


def nic_names(nics: Iterable[Object]) -> list[str]:
    """The names of a VM's interfaces: as set, or else their networks', with a number if that is taken."""
    found: list[str] = []
    for nic in nics:
        name = nic.get("name") or nic["network"].replace(".", "-")
        if name in found:
            name = next(f"{name}-{count}" for count in range(2, len(found) + 3) if f"{name}-{count}" not in found)
        found.append(name)
    return found


def is_bound(nic: Object, inventory: Inventory) -> bool:
    """Whether a security group keeps a VM from using other addresses on an interface."""
    groups = (inventory.security_groups.get(name, {}) for name in nic.get("groups") or [])
    # With another MAC address, it would escape the rules for what it sends.
    return any(group.get("antispoofing") or group.get("send") is not None for group in groups)


def vm_nics(vm: Machine, networks: VmNetworks) -> list[Object]:
    """The interfaces of a VM with names, MAC and IP addresses. Raise ResourceError for an invalid one.

    In an isolated network, `lease` is the address that DHCP has to assign; None leaves the choice to OVN.
    """
    if vm.nics is None:
        vm.nics = _nics(vm, networks)
    return vm.nics


def _nics(vm: Machine, networks: VmNetworks) -> list[Object]:
    """Work out the interfaces of a VM."""
    found: list[Object] = []
    names = nic_names(vm.get("vm_nics"))
    unplugged = copies.starts_unplugged(vm, networks.inventory)
    for number, nic in enumerate(vm.get("vm_nics")):
        seen = _seen_by(nic, networks)
        unknown = seen.cidr is None and not nic.get("vlan") and not networks.inventory.answered()
        _check_mtu(nic, seen, f"vm_nics[{number}]")
        isolated = nic["network"] in networks.inventory.isolated
        # In an isolated network, Ansible may reach it by another address.
        own = number == 0 and vm.address and (not isolated or seen.has(vm.address))
        wanted = nic.get("address") or (str(vm.address) if own else "dhcp")
        address = _address(wanted, seen, f"vm_nics[{number}]", nic["network"], unknown=unknown)
        lease, address = (address, None) if isolated else (None, address)
        usual = seen.gateways if address and not any(one["gateways"] for one in found) else []
        given = nic.get("mac") or _spare_macs(networks.inventory).get((vm.name, names[number]))
        mac = mac_address(given) if given else derive_mac(vm.name, names[number])
        found.append(
            {
                "name": names[number],
                **{key: nic.get(key) for key in ("network", "vlan", "queues", "model", "floating")},
                "link": False if nic.get("link") is None and unplugged else nic.get("link"),
                "vlans": trunks.tagged(nic, f"vm_nics[{number}]"),
                "groups": nic.get("groups") or [],
                "mac": mac,
                # Firewall rules know a protected interface by its address, so it must have that one.
                "mac_given": bool(given or nic.get("groups")),
                "tap": own_tap(mac) if not isolated and is_bound(nic, networks.inventory) else None,
                "mtu": nic.get("mtu") or seen.mtu,
                "address": str(address) if address else None,
                "gateways": [nic["gateway"]] if nic.get("gateway") else usual,
                "dns": nic.get("dns") or seen.dns,
                "isolated": isolated,
                "lease": str(lease.ip) if lease else None,
            }
        )
    return found


def _seen_by(nic: Object, networks: VmNetworks) -> VmNetwork:
    """What is known of the network of an interface. The addresses of a bridge are not those of its VLANs."""
    seen = networks[nic["network"]]
    return VmNetwork(mtu=seen.mtu, most=seen.most, narrow=seen.narrow) if nic.get("vlan") else seen


def _spare_macs(inventory: Inventory) -> dict[tuple[str, str], str]:
    """The MAC addresses of the interfaces whose derived one is taken. Cached."""
    if inventory.spare_macs is None:
        written = {vm.name: [nic for nic in vm.get("vm_nics") if nic.get("network")] for vm in inventory.present()}
        named = ((vm, *one) for vm, nics in written.items() for one in zip(nic_names(nics), nics, strict=True))
        derived = [(vm, name) for vm, name, nic in named if not nic.get("mac")]
        inventory.spare_macs = macs.spare_macs(derived, macs.holders(inventory))
    return inventory.spare_macs


def _check_mtu(nic: Object, seen: VmNetwork, where: str) -> None:
    """Raise ResourceError if an interface can't have its MTU."""
    if nic.get("mtu") and seen.most and nic["mtu"] > seen.most:
        raise ResourceError(
            mistake(
                where,
                f"{where}.mtu {nic['mtu']} is too large: {nic['network']} supports at most {seen.most} "
                f"({seen.narrow}); lower it, or raise the mtu of the network.",
            )
        )


def _address(text: str, seen: VmNetwork, where: str, network: str, *, unknown: bool) -> ip.Interface | None:
    """The address of an interface; None for DHCP. If the range is `unknown`, as no node was asked, any will do."""
    if text == "dhcp":
        return None
    if unknown:
        return ip.interface(text, f"{where}.address")
    if seen.cidr is not None:
        # An address in the second range stands for the same number in the first one.
        second = seen.other is not None and seen.other.version == ip.interface(text, f"{where}.address").version
        return ip.place_in(seen.other if second and seen.other else seen.cidr, text, f"{where}.address")
    if "/" not in text:
        raise ResourceError(
            mistake(
                where,
                f"{where}.address: the address range of {network} is unknown, so {text} needs a prefix; write "
                f"{text}/24 or another, or set network_bridges.{network}.cidr.",
            )
        )
    return ip.interface(text, f"{where}.address")


def nodes_with_networks(vm: Machine, inventory: Inventory, problems: Problems) -> frozenset[str]:
    """The nodes that have all networks of a VM; none if there is an error."""
    nics = tuple(
        (nic["network"], "vlan" if nic.get("vlan") else "vlans" if nic.get("vlans") else "")
        for nic in vm.get("vm_nics")
    )
    by = "vm_node" if vm.get("vm_node") else "vm_nodes"
    chosen = (vm.get(by),) if by == "vm_node" else tuple(vm.get(by))
    nodes, wrong = inventory.once(_able, nics, by, chosen, protected(vm, inventory))
    problems.extend(vm.name, wrong)
    return nodes


def nodes_of_others(inventory: Inventory, problems: Problems) -> dict[str, frozenset[str]]:
    """The nodes that can run each VM that an excerpt leaves out."""
    present = [vm for vm in inventory.others.values() if vm.get("vm_state") == "present"]
    alike = {id(vm.vars): vm for vm in present}
    nodes = {key: nodes_with_networks(vm, inventory, problems) for key, vm in alike.items()}
    return {vm.name: found for vm in present if (found := nodes[id(vm.vars)])}


def _able(
    inventory: Inventory, nics: tuple[tuple[str, str], ...], by: str, chosen: tuple[str, ...], limits: bool
) -> tuple[frozenset[str], list[str]]:
    """The nodes for a VM with these networks and options for VLANs, or errors. Its variable `by` has `chosen` nodes."""
    servers = inventory.nodes.keys() - inventory.witnesses
    nodes, wrong = (servers.intersection(chosen) if limits else None) or servers, []
    for number, (network, option) in enumerate(nics):
        try:
            names = _having(inventory, network, option, f"vm_nics[{number}]")
        except ResourceError as error:
            wrong.append(error.sentence)
            continue
        nodes &= names
        if lacking := [node for node in chosen if node in inventory.nodes and node not in names]:
            wrong.append(
                mistake(
                    "vm_nics",
                    f"vm_nics[{number}].network: {lacking[0]}, set in {by}, does not have {network}; add it there, or "
                    f"choose from {some(sorted(names))}.",
                )
            )
    if not nodes and not wrong:
        wrong.append(
            mistake("vm_nics", "vm_nics: no single node has all of its networks; add them to network_bridges of one.")
        )
    return frozenset(() if wrong else nodes), wrong


def _having(inventory: Inventory, network: str, option: str, where: str) -> set[str]:
    """The nodes that have the network of an interface, and support its `option`. Raise ResourceError if none does."""
    having = inventory.having(network)
    if not inventory.answered() and network not in inventory.networks():
        return set(inventory.nodes)
    if not having:
        remedy = nearest(network, inventory.networks(), "add it to network_bridges of the nodes.")
        raise ResourceError(mistake(where, f"{where}.network: no node has {network}; {remedy}"))
    if option:
        if network in inventory.isolated:
            raise ResourceError(
                mistake(where, f"{where}.{option}: {network} is an isolated network, which has no VLANs; remove it.")
            )
        having = _with_vlans(having, network, f"{where}.{option}")
    return {node.name for node in having}


def _with_vlans(nodes: list[Machine], network: str, where: str) -> list[Machine]:
    """The nodes that support VLANs for a VM's interface."""
    aware = [node for node in nodes if _aware(node, network)]
    if not aware:
        raise ResourceError(
            mistake(where, f"{where}: {network} is not VLAN-aware; set vlan_aware: true for it in network_bridges.")
        )
    modern = [node for node in aware if (node.facts or {}).get("version") != "12"]
    if not modern:
        raise ResourceError(
            mistake(
                where,
                f"{where}: libvirt on Debian 12 does not support VLANs on a bridge; use Debian 13, or a separate "
                "bridge on a VLAN interface.",
            )
        )
    return modern


def _aware(node: Machine, network: str) -> bool:
    """Whether a bridge is or will be VLAN-aware."""
    if network in node.get("network_bridges"):
        return bool(node.get("network_bridges")[network].get("vlan_aware"))
    return any(link["name"] == network and link["vlan_aware"] for link in node.interfaces)


def check_home(vm: Machine, there: dict[str, Object]) -> Iterator[str]:
    """Check that a running VM is where it can stay."""
    running = [node for node, domain in there.items() if domain["active"]]
    if len([node for node in running if not there[node].get("paused")]) > 1:
        yield f"it runs on {some(running)} at once, which corrupts its disks; stop it on all but one of them."
    elif running and vm.get("vm_node") and running[0] != vm.get("vm_node"):
        yield f"it runs on {running[0]}, but vm_node is {vm.get('vm_node')}; stop it, and the next run moves it."


def needs_of(vm: Machine, there: dict[str, Object], nodes: frozenset[str], bound: bool = True) -> VmNeeds:
    """What the placement needs to know about a VM. A VM that is not `bound` to its node can migrate."""
    running = [node for node, domain in there.items() if domain["active"]]
    home = next(iter(running or there), None)
    memory, vcpus, node = parse_size(vm.get("vm_memory")), vm.get("vm_vcpus"), vm.get("vm_node") or None
    now = there.get(home) if home else None
    settled = bool(now and node in (None, home) and now["memory"] >= memory and now["vcpus"] >= vcpus)
    memory += overhead(len(written_disks(vm)))
    return VmNeeds(vm.name, memory, vcpus, node, home if bound or settled else None, nodes, settled)


def check(inventory: Inventory, networks: VmNetworks, problems: Problems, bad: set[str]) -> dict[str, frozenset[str]]:
    """Check all VMs; return the nodes that can run each."""
    among: dict[str, frozenset[str]] = {}
    check_pools(inventory, problems)
    check_missing(inventory, problems)
    places, used = homes(inventory), []
    for vm in inventory.present():
        if vm.name in bad:
            continue
        nodes = nodes_with_networks(vm, inventory, problems)
        if nodes:
            among[vm.name] = nodes
            used += [(vm.name, nic) for nic in attempt(problems, vm.name, vm_nics, vm, networks) or []]
        if copies.starts_unplugged(vm, inventory):
            problems.warn(vm.name, copies.UNPLUGGED)
        problems.extend(vm.name, _check_vm(vm, places[vm.name], nodes, inventory))
    _check_addresses(inventory, used, networks, problems)
    _check_name_servers(inventory, used, {name for name, there in places.items() if there}, problems)
    return among


def _check_vm(vm: Machine, there: dict[str, Object], nodes: frozenset[str], inventory: Inventory) -> Iterator[str]:
    """Check all but the networks of a VM. `there` are its domains, and `nodes` can run it."""
    yield from _check_origin(vm, inventory)
    if vm.name not in inventory.storage_vms:
        # The size of a line says nothing while it may mean another disk.
        yield from list(naming.check_disk_names(vm, inventory)) or check_disks(vm, inventory)
    yield from naming.check_nic_names(vm, nic_names(vm.get("vm_nics")), inventory)
    yield from check_home(vm, there)
    yield from _check_login(vm, inventory)
    yield from _check_cpu(vm, there, nodes, inventory)
    yield from guest.check(vm, there, nodes, inventory)
    yield from guest.check_tpm(vm, there, bool(disk_pools(vm, {"name": guest.TPM}, inventory)), inventory)


def _check_origin(vm: Machine, inventory: Inventory) -> Iterator[str]:
    """Check where the disks of a VM come from."""
    try:
        source = origin(vm)
    except ResourceError as error:
        yield error.sentence
        return
    if source is None or source.kind == BACKUP or not is_copied(vm, inventory) or not inventory.answered():
        return
    if source.vm not in inventory.once(_owners):
        yield mistake(
            "vm_from",
            f"vm_from: {source.vm} has no disks in the cluster; correct the name, or add {vm.name} after a run that "
            f"has created {source.vm}.",
        )


def _owners(inventory: Inventory) -> set[str]:
    """The names of the VMs to which the existing images may belong: all that stands before a dot."""
    names = (image.partition("/")[2].split(".") for image in known_images(inventory))
    return {".".join(parts[:count]) for parts in names for count in range(1, len(parts))}


def _cpu_models(node: Machine) -> set[str] | None:
    """The CPU models that guests can have on a node; None if they are unknown, as before libvirt is installed."""
    facts = node.facts or {}
    known = node.get("libvirt_domain_type") in ("auto", facts.get("domain_type"))
    return set(facts["cpu_models"]) if known and facts.get("cpu_models") is not None else None


def _check_cpu(vm: Machine, there: dict[str, Object], nodes: frozenset[str], inventory: Inventory) -> Iterator[str]:
    """Check that all nodes that may run a VM support its CPU model. It could not start on the others."""
    model = vm.get("vm_cpu_model")
    if not model or model in FOLLOWS_HOST:
        return
    if protected(vm, inventory):
        yield from inventory.once(_lacking_model, model, nodes, "vm_nodes")
    else:
        # It stays on its node.
        own = [vm.get("vm_node")] if vm.get("vm_node") in inventory.nodes else nodes.intersection(there)
        yield from inventory.once(_lacking_model, model, frozenset(own) or nodes, "vm_node")


def _lacking_model(inventory: Inventory, model: str, names: frozenset[str], option: str) -> list[str]:
    """The sentence about those of these nodes that lack a CPU model. The variable `option` chooses others."""
    asked = {name: _cpu_models(inventory.nodes[name]) for name in sorted(names, key=natural)}
    known = {name: models for name, models in asked.items() if models is not None}
    lacking = [name for name, models in known.items() if model not in models]
    remedy = f"remove it (the default suits all nodes), or choose other nodes with {option}."
    if lacking and len(lacking) == len(known) and (common := set.intersection(*known.values())):
        remedy = nearest(model, common)
    return (
        [mistake("vm_cpu_model", f"vm_cpu_model: {some(lacking)} can't provide {model}; {remedy}")] if lacking else []
    )


def login_keys(vm: Machine, inventory: Inventory) -> list[str]:
    """The SSH keys that can log in to a VM: its own, or else those of the controller."""
    return inventory.ssh_keys if vm.get("vm_ssh_keys") is None else list(vm.get("vm_ssh_keys"))


def _check_login(vm: Machine, inventory: Inventory) -> Iterator[str]:
    """Check that somebody can log in."""
    if vm.get("vm_image") and not login_keys(vm, inventory) and not cloud_init.LOGINS & vm.get("vm_user_data").keys():
        yield mistake(
            "vm_ssh_keys",
            "vm_ssh_keys is empty and the controller has no ~/.ssh/id_*.pub, so nobody could log in; add a public key.",
        )


def _outside_addresses(inventory: Inventory, used: list[tuple[str, Object]]) -> Iterator[tuple[str, ip.Address]]:
    """The addresses that isolated networks have outside: of VMs, routers and balancers, which may share one."""
    written = [(name, nic["floating"]) for name, nic in used if nic["floating"]]
    for name, options in inventory.routers.items():
        written += [(f"the router {name}", one) for one in listed(options["address"])]
    shared = {options["address"]: f"the balancer {name}" for name, options in reversed(inventory.balancers.items())}
    written += [(name, address) for address, name in shared.items()]
    for owner, text in written:
        found = ip.address(text.partition("/")[0])
        if found is not None:
            yield owner, found


def _server_addresses(inventory: Inventory) -> Iterator[tuple[ip.Address, str]]:
    """All addresses of the nodes and of their BMCs, each with its owner."""
    for node in inventory.nodes.values():
        written = [one for bridge in node.get("network_bridges").values() for one in listed(bridge.get("addresses"))]
        own = [*node_addresses(node), *written, or_none(cluster_interface, node) if node.facts else None]
        bmc = (node.get("ha_bmc") or {}).get("address")
        for text, owner in (*((one, node.name) for one in own), (bmc, f"the BMC of {node.name}")):
            if found := ip.address(str(text).partition("/")[0]):
                yield found, owner


def _check_name_servers(
    inventory: Inventory, used: list[tuple[str, Object]], existing: set[str], problems: Problems
) -> None:
    """Check that no VM takes the address of a name server by mistake. One that exists may be that server."""
    written = [one for node in inventory.nodes.values() for one in (node.facts or {}).get("name_servers", [])]
    for node in inventory.nodes.values():
        written += [one for bridge in node.get("network_bridges").values() for one in listed(bridge.get("dns"))]
    servers = {ip.address(one) for one in written} - {None}
    for name, nic in used:
        address = ip.address((nic["address"] or "").partition("/")[0])
        if address not in servers:
            continue
        own = [one for each in inventory.vms[name].get("vm_nics") for one in each.get("dns") or []]
        if address not in map(ip.address, own):
            text = (
                f"{address} is the address of a name server of the nodes; choose another one. If this VM is that "
                "server, list the address in dns of its interface in vm_nics."
            )
            if name in existing or not inventory.answered():
                problems.warn(name, text)
            else:
                problems.add(name, mistake("ansible_host", text))


def _addresses_of_others(inventory: Inventory) -> Iterator[tuple[str, ip.Address]]:
    """Those of the VMs that an excerpt leaves out, if some come from pools: no footprint can tell their conflicts."""
    records = inventory.leases["vms"] if inventory.leases else {}
    for name, vm in inventory.others.items() if records else ():
        if vm.get("vm_state") == "present":
            leased = (ip.address(one) for one in records.get(name, {}).values())
            yield from ((name, one) for one in (vm.address, *leased) if one)


def _check_addresses(
    inventory: Inventory, used: list[tuple[str, Object]], networks: VmNetworks, problems: Problems
) -> None:
    """Check that IP and MAC addresses are unique."""
    taken: dict[object, str] = {}
    if floating := ip.address(inventory.cluster("services_address")):
        taken[floating] = "services_address"
    for node in inventory.nodes.values():
        own = or_none(storage_interface, node) if node.facts else None
        taken |= {one: node.name for one in (node.address, own and own.ip) if one is not None}
    outsiders = [manager for name, manager in inventory.managers.items() if name not in inventory.vms]
    taken |= {manager.address: manager.name for manager in outsiders if manager.address}
    gateways = list(dict.fromkeys((gateway, nic["network"]) for _vm, nic in used for gateway in nic["gateways"]))
    # OVN must not answer for the gateway of an uplink, which may be a VM.
    outside = list(_outside_addresses(inventory, used))
    uplinks = {options["uplink"] for options in inventory.routers.values()}
    near = [(gateway, uplink) for uplink in sorted(uplinks) for gateway in networks[uplink].gateways]
    gateways += [
        (gateway, uplink) for gateway, uplink in near if ip.address(gateway) in {one for _name, one in outside}
    ]
    for gateway, network in gateways:
        taken.setdefault(ip.address(gateway), f"the gateway of {network}")
    addresses = [(vm.name, vm.address) for vm in inventory.present() if vm.address]
    addresses += [(name, ip.parse(nic["address"].partition("/")[0], name)) for name, nic in used if nic["address"]]
    addresses += [*outside, *_addresses_of_others(inventory)]
    # An isolated network may have the same range as one of the servers.
    inside = {ip.address(nic["lease"]) for _name, nic in used if nic["lease"]}
    taken = {**{one: owner for one, owner in _server_addresses(inventory) if one not in inside}, **taken}
    check_once(addresses, "address", problems, taken)
    links = [(node, link) for node in inventory.nodes.values() for link in node.interfaces]
    of_nodes = {link["mac"]: node.name for node, link in links if link["kind"] == "ether"}
    check_once(((name, nic["mac"]) for name, nic in used), "MAC address", problems, of_nodes)
