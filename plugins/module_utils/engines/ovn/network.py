# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The isolated networks as a resource, whose objects are rows of OVN's northbound database.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from contextlib import closing, suppress

from ...base.resource import Change, NotInstalled, Object, Resource, ResourceError, converge, warn
from .addresses import assign_addresses
from .database import GLOBAL, MARK, Northbound
from .port import port_name
from .rows import group_name, make_rows

NOTHING: Object = {"networks": {}, "routers": {}, "groups": {}, "balancers": {}, "ports": [], "undeclared": []}


def _refuse(lack: str, used: set[str]) -> None:
    """Raise ResourceError if VMs outside the inventory use something that it lacks."""
    if used:
        raise ResourceError(
            f"{lack} that VMs outside the inventory use: {', '.join(sorted(used))}; declare them again, or remove the "
            "VMs first."
        )


def undeclared_ports(plan: Object, there: dict[str, Object]) -> list[Object]:
    """The ports of VMs that exist without being in the inventory, with all that nobody else has got meanwhile.

    Raise ResourceError if their networks or security groups are to be removed.
    """
    found, lost, opened = [], set(), set()
    taken = {port[key] for port in plan["ports"] for key in ("mac", "floating")}
    names = {group_name(group): group for group in plan["groups"]}
    groups = [(row["name"], row["ports"]) for key, row in there.items() if key.startswith("Port_Group ")]
    for key, row in there.items():
        known = row.get("external_ids", {})
        if not key.startswith("Logical_Switch_Port ") or known.get("vm") not in plan["undeclared"]:
            continue
        mac, *addresses = row["addresses"][0].split()
        if mac in taken:
            continue
        if known["network"] not in plan["networks"]:
            lost.add(f"{known['network']} ({known['vm']})")
        else:
            own = [group for group, ports in groups if row["name"] in ports]
            opened |= {f"{group} ({known['vm']})" for group in own if group not in names}
            floating = floating_address(plan["networks"][known["network"]]["router"], addresses, there)
            found.append(
                {
                    "vm": known["vm"],
                    "mac": mac,
                    "network": known["network"],
                    "address": None,
                    "floating": None if floating in taken else floating,
                    "groups": [names[group] for group in own if group in names],
                }
            )
    _refuse("network_isolated lacks networks", lost)
    _refuse("network_security_groups lacks groups", opened)
    return found


def floating_address(router: str | None, addresses: list[str], there: dict[str, Object]) -> str | None:
    """The address with which a router translates one of these now."""
    marks = there.get(f"Logical_Router router-{router}", {"nat": []})["nat"]
    rows = [there[f"NAT {mark}"] for mark in marks if f"NAT {mark}" in there]
    translated = [row for row in rows if row["type"] == "dnat_and_snat" and row["logical_ip"] in addresses]
    return translated[0]["external_ip"] if translated else None


def without_floating(vms: Collection[str], there: dict[str, Object]) -> dict[str, Object | None]:
    """The changes of the routers that take the floating addresses from some VMs."""
    ports = [row for key, row in there.items() if key.startswith("Logical_Switch_Port ")]
    ports = [row for row in ports if row["external_ids"].get("vm") in vms]
    found: dict[str, Object | None] = {}
    for key, router in ((key, row) for key, row in there.items() if key.startswith("Logical_Router ")):
        behind = (row for row in ports if f"{router['name']}/{row['external_ids']['network']}" in router["ports"])
        inside = {address for row in behind for address in row["addresses"][0].split()}
        kept = [mark for mark in router["nat"] if there.get(f"NAT {mark}", {}).get("logical_ip") not in inside]
        if kept != router["nat"]:
            found[key] = {"nat": kept}
    return found


def withdraw_floating(vms: Collection[str]) -> None:
    """Stop answering for the floating addresses of VMs that another cluster gets. That must not hold them up."""
    try:
        with suppress(NotInstalled), closing(Northbound()) as database:
            database.write(without_floating(vms, database.read()))
    except ResourceError as error:
        warn(f"Run site.yml, or this cluster may still answer for floating addresses of {', '.join(vms)}: {error}")


class IsolatedNetworks(Resource):
    """The rows of a plan, by table and mark. Rows of ours that the plan doesn't have are removed."""

    plural = "rows"
    key = "row"
    database: Northbound | None = None
    there: dict[str, Object] | None = None

    def open(self) -> None:
        """Connect, once."""
        if self.database is None:
            self.database = Northbound()

    def close(self) -> None:
        """Disconnect."""
        if self.database is not None:
            self.database.idl.close()

    def expand(self, items: list[Object]) -> list[Object]:
        """The rows of the plan, and those to remove."""
        plan, there = NOTHING | (self.params["plan"] or {}), {}
        with suppress(NotInstalled):
            self.open()
            there = self.read(None)
        plan |= {"ports": plan["ports"] + undeclared_ports(plan, there)}
        found = {port["mac"]: there.get(f"Logical_Switch_Port {port_name(port['mac'])}") for port in plan["ports"]}
        rows = {mac: row for mac, row in found.items() if row}
        before = {mac: row["addresses"][0].split()[1] for mac, row in rows.items()}
        networks = {mac: row["external_ids"]["network"] for mac, row in rows.items()}
        # A port that moves to another network gets an address there, unless its network only has another name now.
        same = {port["mac"] for port in plan["ports"] if networks.get(port["mac"]) == port["network"]}
        self.addresses = assign_addresses(
            plan["networks"],
            plan["ports"],
            {mac: before[mac] for mac in same},
            {mac: before[mac] for mac, network in networks.items() if network not in plan["networks"]},
        )
        self.moved = {
            port["vm"]: f"{self.addresses[port['mac']][0]} instead of {before[port['mac']]}"
            for port in plan["ports"]
            if port["mac"] in before and before[port["mac"]] not in self.addresses[port["mac"]]
        }
        self.check_groups(plan["groups"])
        wanted = make_rows(plan, self.addresses, there.get(GLOBAL, {}).get("options", {}))
        return [
            *({"row": row, "columns": columns} for row, columns in wanted.items()),
            *({"row": row, "state": "absent"} for row in there if row not in wanted),
        ]

    def check_groups(self, groups: Iterable[str]) -> None:
        """Check that nobody else uses the name of a security group, which must be unique in OVN."""
        rows = self.database.idl.tables["Port_Group"].rows.values() if self.database else []
        taken = {row.name for row in rows if MARK not in row.external_ids}
        for group in groups:
            if group_name(group) in taken:
                raise ResourceError(
                    f"network_security_groups.{group}: OVN has a port group {group_name(group)} that is not from this "
                    "collection; rename yours, or remove that one."
                )

    def addresses_by_vm(self) -> dict[str, list[str]]:
        """The addresses at which the nodes reach each VM."""
        found: dict[str, list[str]] = {}
        plan = self.params["plan"] or NOTHING
        for port in plan["ports"]:
            if plan["networks"][port["network"]]["reached"]:
                found.setdefault(port["vm"], []).extend(self.addresses[port["mac"]])
        return found

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Our rows."""
        if self.there is None:
            self.there = self.database.read() if self.database else {}
        return self.there

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Compare the columns that the plan mentions."""
        return super().plan(current, wanted.get("columns") or wanted)

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """Make all changes in one transaction."""
        self.there = None
        if self.database is not None:
            self.database.write(
                {
                    item["row"]: {change.field: change.after for change in changes} if "columns" in item else None
                    for _current, item, changes in work
                }
            )


def establish(params: Object, check_mode: bool) -> Object:
    """Return the result of the module ovn_network."""
    with closing(IsolatedNetworks(params)) as networks:
        outcome = converge(networks, [], check_mode)
    for vm, addresses in networks.moved.items():
        warn(f"{vm} gets {addresses}. Restart it, or it may have no network for up to an hour.")
    return {"changed": outcome["changed"], "diff": outcome["diff"], "addresses": networks.addresses_by_vm()}
