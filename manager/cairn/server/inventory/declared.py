"""What one commit of the inventory declares, without its secrets."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.capabilities import (
    CAPABILITIES,
    CEPH,
    Capabilities,
)
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster import flavours
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.inventory import Inventory, Machine, default_pool
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.networks import listed
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.store import StoreKind, store_kind
from ansible_collections.cairn.hci.plugins.plugin_utils.common.renamed import new_name
from ansible_collections.cairn.hci.plugins.plugin_utils.vm import guest
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.disks import written_disks
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.labels import labels_of

from cairn.errors import Missing
from cairn.models import Edit, Setting
from cairn.server.inventory.files.layout import Layout, Place
from cairn.server.inventory.findings import Finding
from cairn.server.inventory.outline import Outline, narrowed, updated
from cairn.server.inventory.secrets import Secrets
from cairn.server.texts import HIDDEN

CONNECTION = ("ansible_host", "ansible_user")
# What VMs choose from. It is no setting of a single one.
SHARED = {"vm_images": "Images", "vm_flavours": "Flavours"}
IMPLYING = {"vm_flavour", "vm_os"}  # They choose the values of other variables.


@dataclass(frozen=True)
class Declared:
    """Hosts with their variables, in the types of the collection and with its defaults."""

    commit: str
    vms: dict[str, dict[str, Any]]
    nodes: dict[str, dict[str, Any]]
    groups: dict[str, list[str]]
    findings: list[Finding]
    layout: Layout = field(repr=False)
    given: dict[str, set[str]] = field(repr=False)  # which variables the inventory sets
    order: dict[str, list[str]] = field(repr=False)  # the groups of each host; the last one overrides the others
    specs: Mapping[str, Any] = field(repr=False)
    # The only secrets here: manager_users with its hashes, which nobody may be shown. None if it can't be read.
    users: list[dict[str, Any]] | None = field(default=None, repr=False)
    clusters: list[dict[str, Any]] | None = field(default=None, repr=False)  # manager_clusters, likewise
    trusts: list[dict[str, Any]] | None = field(default=None, repr=False)  # manager_trusts
    manager_groups: list[str] = field(default_factory=list, repr=False)
    manager_given: list[str] = field(default_factory=list, repr=False)  # which variables the manager has
    shown: Callable[[dict[str, Any]], dict[str, Any]] = field(default=dict, repr=False)  # of a group's variables
    outline: Outline | None = field(default=None, repr=False)  # None if each change needs the whole inventory

    @property
    def monitored(self) -> dict[str, str]:
        """The addresses of the VMs that Prometheus watches from inside."""
        return {name: vm.get("ansible_host", name) for name, vm in self.vms.items() if vm.get("vm_monitoring")}

    @property
    def store(self) -> StoreKind:
        """The kind of the cluster's store."""
        return store_kind([node.get for node in self.nodes.values()])

    @property
    def runs_vms(self) -> bool:
        """Whether the cluster may have VMs, and doesn't only serve storage."""
        return all(node.get("libvirt_guests") is not False for node in self.nodes.values())

    def can(self, pool: str) -> Capabilities:
        """Return what a pool can do."""
        declared = ((node.get("storage_pools") or {}).get(pool) or {} for node in self.nodes.values())
        return CAPABILITIES[next((one["kind"] for one in declared if one.get("kind") in CAPABILITIES), CEPH)]

    def has_pair(self, vm: str) -> bool:
        """Whether a VM has a disk in a mirrored pool."""
        nodes = {name: Machine(name, values, name, None) for name, values in self.nodes.items()}
        usual = default_pool(Inventory(nodes, {}))
        return any(self.can(disk.get("pool") or usual).paired for disk in disks_of(self.vms[vm]))

    def variables(self, host: str) -> dict[str, Any]:
        """Return the variables of a VM or node. Raise Missing if the inventory has none with this name."""
        found = self.find(host)
        if found is not None:
            return found
        raise Missing(f"The inventory has no VM or node {host}.")

    def find(self, host: str) -> dict[str, Any] | None:
        """Return the variables of a VM or node, or those that a group sets itself, if there is one."""
        return self.vms.get(host) or self.nodes.get(host) or self._of_group(host)

    def _of_group(self, name: str) -> dict[str, Any] | None:
        """Return what a group sets, as it is written: with templates, and without secrets."""
        if name not in self.groups:
            return None
        places = self.layout.own(name)
        values = {new_name(key): value for place in places for key, value in self.layout.values(place).items()}
        return self.shown(Secrets(self.specs).hide(values))

    def lean(self, name: str, value: Any) -> Any:
        """Return the value of a variable as people write it."""
        return _lean(self.specs.get(name, {}), value)

    def is_power(self, edit: Edit) -> bool:
        """Whether an edit only starts, stops or pauses a VM."""
        states, there = self.specs.get("vm_power", {}).get("choices", []), self.given.get(edit.host, set())
        if not (edit.host in self.vms and edit.is_power() and edit.settings["vm_power"] in states):
            return False
        return "vm_power" not in there or "vm_power" in self.places(edit.host)

    def layout_of(self, hosts: Collection[str]) -> Layout:
        """Return a layout that may lack all other hosts, which saves parsing them."""
        return narrowed(self.layout, self.outline.shortened(hosts)) if self.outline else self.layout

    def places(self, host: str) -> dict[str, tuple[Place, int]]:
        """Return where each variable of a host or group is set."""
        return self.layout_of([host]).settings(host, self.order.get(host, []))

    def with_power(self, edits: Iterable[Edit], layout: Layout, outline: Outline | None) -> Declared:
        """Return the same with other states of some VMs."""
        wanted = {edit.host: self.vms[edit.host] | edit.settings for edit in edits}
        vms = {name: variables for name, variables in wanted.items() if variables != self.vms[name]}
        given = updated(self.given, {name: {*self.given[name], "vm_power"} for name in vms}, vms)
        return replace(self, vms=self.vms | vms, given=given, layout=layout, outline=outline)

    def with_vms(self, names: Collection[str], excerpt: Declared, outline: Outline) -> Declared:
        """Return the same with some VMs as an excerpt has them, or lacks them. The others are shared, not copied."""
        order = updated(self.order, excerpt.order, names)
        groups = self.groups
        if order is not self.order:
            moved = {name for name in names if self.order.get(name) != order.get(name)}
            touched = {group for name in moved for one in (self.order, order) for group in one.get(name, [])}
            groups = groups | {
                group: [host for host in groups.get(group, []) if host not in moved]
                + [host for host in excerpt.groups.get(group, []) if host in moved]
                for group in touched
            }
        vms, given = updated(self.vms, excerpt.vms, names), updated(self.given, excerpt.given, names)
        return replace(excerpt, vms=vms, nodes=self.nodes, groups=groups, given=given, order=order, outline=outline)

    def sharing(self, other: Declared) -> Declared:
        """Return the same without a copy of the hosts that another commit declares alike."""

        def shared(own: dict[str, Any], known: Mapping[str, Any]) -> dict[str, Any]:
            return {name: known[name] if known.get(name) == value else value for name, value in own.items()}

        vms, nodes = shared(self.vms, other.vms), shared(self.nodes, other.nodes)
        given, order = shared(self.given, other.given), shared(self.order, other.order)
        outline = self.outline
        if outline and other.outline:
            outline = replace(outline, vms=shared(outline.vms, other.outline.vms))
        return replace(self, vms=vms, nodes=nodes, given=given, order=order, outline=outline)

    @cached_property
    def tags(self) -> dict[str, list[str]]:
        """The VMs that have each tag."""
        found: dict[str, list[str]] = {}
        for name, variables in self.vms.items():
            for tag in dict.fromkeys(variables.get("vm_tags") or ()):
                found.setdefault(tag, []).append(name)
        return found

    def labels(self, vm: str) -> dict[str, Any]:
        """Return the tags, groups and protection of a VM, as its record has them."""
        return labels_of(self.vms[vm], self.order.get(vm, ()))

    @cached_property
    def networks(self) -> dict[str, dict[str, Any]]:
        """The networks that VMs can use, with the nodes that have them."""
        found: dict[str, dict[str, Any]] = {}
        for node, variables in self.nodes.items():
            for kind in ("network_bridges", "network_overlays", "network_isolated"):
                for name, options in (variables.get(kind) or {}).items():
                    more = {"nodes": [], "isolated": kind == "network_isolated"}
                    found.setdefault(name, {**(options or {}), **more})["nodes"].append(node)
        return found

    def pool_of(self, nic: Mapping[str, Any]) -> list[str]:
        """Return the ranges from which an interface can get its address; none if its network has no pool."""
        bridges = (node.get("network_bridges") or {} for node in self.nodes.values() if not nic.get("vlan"))
        return next(filter(None, (listed((one.get(nic.get("network")) or {}).get("pool")) for one in bridges)), [])

    @cached_property
    def images(self) -> dict[str, dict[str, Any]]:
        """The images from which VMs can be created."""
        return {
            name: options for variables in self.vms.values() for name, options in (variables["vm_images"] or {}).items()
        }

    def settings(self, host: str) -> list[Setting]:
        """Return the variables of a VM, node or group, where each is set, and whether it can be edited."""
        places = {new_name(name): at for name, at in self.places(host).items()}
        found = []
        for name, value in self.variables(host).items():
            place, line = places.get(name, (None, 0))
            setting = Setting(name=name, value=value, default=name not in self.given.get(host, {name}), line=line)
            if place:
                setting.file, setting.group = place.file, place.group
            setting.reason = self._why_not(host, setting)
            setting.editable = not setting.reason
            found.append(setting)
        return found

    def _why_not(self, host: str, setting: Setting) -> str:
        """Return why a setting can't be edited, if so."""
        if setting.value == HIDDEN:
            return f"It is a secret; change it in {setting.file or 'the inventory'}."
        if setting.name in SHARED and host not in self.groups:
            return f"{SHARED[setting.name]} are the same for all VMs; change them for their group."
        if not setting.default and not setting.file:
            return "It is set in an encrypted or generated part of the inventory; change it there."
        return ""


def implied(values: Mapping[str, Any], given: Iterable[str]) -> dict[str, Any]:
    """Return the variables of a VM with what vm_os and vm_flavour choose for those that aren't `given`."""
    vm = Machine("", dict(values), "", None, given=frozenset(given))
    system = {name: guest.setting(vm, name) for name in guest.SYSTEMS.get(vm.get("vm_os"), {})}
    return vm.vars | system | flavours.sizes_of(values, vm.given)


def disks_of(values: Mapping[str, Any]) -> list[dict[str, Any]]:
    """Return the disks of a VM; vm_image alone is one, too."""
    return written_disks(Machine("", dict(values), "", None))


def first_cd(values: Mapping[str, Any]) -> str:
    """Return the CD that a VM can start from, if it has one."""
    return str(next(iter(values.get("vm_cdroms") or []), ""))


def _lean(spec: Mapping[str, Any], value: Any) -> Any:
    """Return a value without the suboptions that have their defaults, and the others in the spec's order."""
    options = spec.get("options")
    if isinstance(value, list):
        return [_lean({"options": options}, item) for item in value]
    if isinstance(value, dict) and spec.get("each"):
        return {name: _lean({"options": spec["each"]}, item) for name, item in value.items()}
    if isinstance(value, dict) and options:
        pairs = ((name, options.get(name, {}), value.get(name)) for name in {**options, **value})
        return {name: _lean(own, item) for name, own, item in pairs if item is not None and item != own.get("default")}
    return value


def understand(
    answer: Mapping[str, Any], commit: str, layout: Layout, specs: Mapping[str, Any], findings: list[Finding]
) -> Declared:
    """Return what the reader has found."""
    secrets = Secrets(specs)
    defaults = {name: spec.get("default") for name, spec in specs.items()}
    hosts = {name: secrets.hide(host["values"]) for name, host in answer["hosts"].items()}

    def complete(group: str, *, vm: bool) -> dict[str, dict[str, Any]]:
        own = {name: value for name, value in defaults.items() if name.startswith("vm_") == vm}
        return {
            name: own | {key: value for key, value in hosts[name].items() if key in own or key in CONNECTION}
            for name in answer["groups"].get(group, [])
            if name in hosts
        }

    def of_manager(name: str, default: Any) -> Any:
        wrong = any(f"manager_{name}" in one.text for one in findings)
        return None if wrong else answer.get("manager", {}).get(name, default)

    return Declared(
        commit=commit,
        vms={name: implied(values, hosts[name]) for name, values in complete("vms", vm=True).items()},
        nodes=complete("nodes", vm=False),
        groups=answer["groups"],
        findings=findings,
        layout=layout,
        given={name: set(host["values"]) for name, host in answer["hosts"].items()},
        order={name: host["groups"] for name, host in answer["hosts"].items()},
        specs=specs,
        users=of_manager("users", None),
        clusters=of_manager("clusters", []),
        trusts=of_manager("trusts", []),
        manager_groups=answer.get("manager", {}).get("groups", []),
        manager_given=answer.get("manager", {}).get("given", []),
    )
