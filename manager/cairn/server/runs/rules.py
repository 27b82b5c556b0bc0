"""Isolated networks and security groups as calls: OVN's rows, then the files that the roles write on each node."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence

from ansible_collections.cairn.hci.plugins.module_utils.base.resource import Object
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.plan_types import Plan
from ansible_collections.cairn.hci.plugins.plugin_utils.common.specs import ROLES
from ansible_collections.cairn.hci.plugins.plugin_utils.runs import library
from jinja2 import Environment, FileSystemLoader, StrictUndefined

from cairn.server.runs.task import Task

MODULES = ("guest_rules", "ovn_network")
# With the options of Ansible's lookup template.
ENGINE = Environment(
    loader=FileSystemLoader(ROLES), trim_blocks=True, keep_trailing_newline=True, undefined=StrictUndefined
)
PROTECTION = ENGINE.get_template("libvirt/templates/protection.nft.j2")
ROUTES = ENGINE.get_template("ovn/templates/uplink.conf.j2")
ROUTES_FILE = "/etc/systemd/network/05-cairn-{}.network.d/cairn-ovn.conf"
# OVN's databases refuse a change while they elect another leader.
ATTEMPTS = 3


def uplinks(plan: Plan) -> list[str]:
    """Return the bridges through which the routers reach the site."""
    return sorted({one["uplink"] for one in plan["ovn"]["routers"].values()}) if plan["ovn"] else []


def is_prepared(plan: Plan, facts: Sequence[Object], *, links: bool) -> bool:
    """Whether the nodes have OVN if the plan needs it, and only then; with `links` to just the routers' bridges."""
    switches = [one.get("ovn_switch") for one in facts]
    if not plan["ovn"]:
        return not any(switches)
    return all(one and (not links or one["uplinks"] == uplinks(plan)) for one in switches)


def files_of(plan: Plan) -> Object:
    """Return the options of the step guest_rules, with the texts that the roles libvirt and ovn write."""
    routes = {ROUTES_FILE.format(one): ROUTES.render(cairn_plan=plan, ovn_uplink=one) for one in uplinks(plan)}
    if not plan["protection"]["members"]:
        return {"routes": routes}
    interfaces = json.dumps(plan["protection"]["interfaces"])
    return {"routes": routes, "rules": PROTECTION.render(cairn_plan=plan), "interfaces": interfaces}


def configure_ovn(task: Task, plan: Plan, speaker: str) -> Mapping[str, list[str]]:
    """Write OVN's rows, and return the addresses at which the nodes reach the VMs."""
    task.begin("Configure the isolated networks")
    step = library.step("ovn_network", {"plan": plan["ovn"]})
    for _attempt in range(ATTEMPTS):
        node, result = task.call([speaker], [step])
        if not result.get("failed"):
            break
    return dict(task.record(node, result)["objects"]["ovn_network"])


def establish(task: Task, plan: Plan, speaker: str) -> None:
    """Give the cluster the isolated networks and security groups of a plan that has all VMs."""
    options = files_of(plan) | ({"addresses": configure_ovn(task, plan, speaker)} if plan["ovn"] else {})
    task.perform_on_all("Set up the security groups, routes and names", list(plan["nodes"]), "guest_rules", options)
