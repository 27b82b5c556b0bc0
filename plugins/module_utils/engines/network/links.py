# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The links of a node, as a resource: read, check, change them in a guarded transaction, and wait for the effect.

Private to the collection.
"""

from __future__ import annotations

import re
from dataclasses import asdict, replace

from ...base.calls import wanted_objects
from ...base.command import wait
from ...base.resource import Change, Object, Resource, ResourceError
from . import bridge, guard, takeover
from . import change as network_change
from . import checks as network_checks
from .state import NodeNetwork, Task

OPTIONS: Object = {
    "name": {"type": "str", "required": True},
    "type": {"type": "str", "choices": ["bridge", "bond", "vlan", "interface"], "default": "bridge"},
    "ports": {"type": "list", "elements": "str"},
    "bond": {
        "type": "dict",
        "options": {
            "mode": {"type": "str", "choices": list(network_checks.MODES), "default": network_checks.MODES[0]},
            "miimon": {"type": "int", "default": 100},
            "lacp_rate": {"type": "str", "choices": list(network_checks.LACP_RATES)},
            "hash_policy": {"type": "str", "choices": list(network_checks.HASH_POLICIES)},
            "primary": {"type": "str"},
        },
    },
    "vlan": {
        "type": "dict",
        "options": {"id": {"type": "int", "required": True}, "interface": {"type": "str", "required": True}},
    },
    "vlan_aware": {"type": "bool"},
    "mtu": {"type": "int"},
    "addresses": {"type": "list", "elements": "str"},
    "gateway": {"type": "list", "elements": "str"},
    "dns": {"type": "list", "elements": "str"},
    "routes": {
        "type": "list",
        "elements": "dict",
        "options": {"to": {"type": "str", "required": True}, "via": {"type": "str"}},
    },
    "vxlan": {
        "type": "dict",
        "options": {
            "id": {"type": "int", "required": True},
            "local": {"type": "str", "required": True},
            "remotes": {"type": "list", "elements": "str", "required": True},
            "port": {"type": "int", "default": network_checks.VXLAN_PORT},
            "evpn": {"type": "bool", "default": False},
        },
    },
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
    "only_unused": {"type": "bool", "default": False},
}
COMMON: Object = {
    "rollback_timeout": {"type": "int", "default": 60},
    "token": {"type": "str", "no_log": False},
    "phase": {"type": "str", "choices": ["apply", "settle", "confirm"], "default": "apply"},
}

# Options of ifupdown that may be secret, such as wpa-psk.
PRIVATE = re.compile(r"^\s*\S*(psk|password|key)\S*\s.*$", re.MULTILINE)


def report() -> Object | None:
    """Return the node's network as the resource needs it to plan, without secrets; None if it can't be read."""
    try:
        node = guard.read_node(vlan=False)
    except ResourceError:
        return None
    texts = {path: takeover.printable(PRIVATE.sub("", text)) for path, text in node.ifupdown.items()}
    return asdict(replace(node, ifupdown=texts))


class Bridge(Resource):
    """Bridges, bonds, VLANs and other interfaces in systemd-networkd."""

    plural = "bridges"
    node: NodeNetwork

    def items(self) -> list[Object]:
        """Return the links of the task."""
        return wanted_objects(self.params, self.plural, set(OPTIONS))

    def is_kept(self, item: Object) -> bool:
        """Whether a link stays although it should be absent, because others created it."""
        careful = item["state"] == "absent" and item.get("only_unused")
        return bool(careful) and not bridge.is_our_own(self.node, item["name"])

    def active(self) -> list[Object]:
        """Return the links of the task that it may change."""
        return [item for item in self.items() if not self.is_kept(item)]

    def task(self) -> Task:
        """Return how the links of the task depend on each other."""
        return Task.of(self.active())

    def open(self) -> None:
        """Check the task as a whole, and run the phases `settle` and `confirm`.

        The phase `apply` first rolls back what an earlier run left unconfirmed. Only check mode has no token.
        """
        if self.params["rollback_timeout"] < 20:
            raise ResourceError("rollback_timeout: a new connection can take longer; set at least 20 seconds.")
        network_checks.check_ports(self.items())
        if self.params["phase"] != "apply":
            self.settle()
        elif self.params["token"] and guard.PENDING.exists():
            guard.roll_back()
            guard.wait_quiet()
        if self.params["phase"] == "confirm":
            guard.confirm(self.params["token"])

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the links by name, from a single read of the node."""
        vlan = any(item.get("vlan_aware") or item.get("type") == "vlan" for item in wanted or [])
        names = {name for item in wanted or [] for name in (item["name"], *(item.get("ports") or []))}
        self.node = guard.read_node(vlan=vlan, wanted=names)
        return bridge.read(self.node, [item["name"] for item in wanted or []])

    def normalise(self, wanted: Object, current: Object | None) -> Object:
        """Check the options, and complete them from the present configuration."""
        if self.is_kept(wanted):
            if current is not None:
                self.warnings.append(
                    f"{self.node.host}: {wanted['name']} is kept, because cairn.hci did not create it."
                )
            return wanted
        items, task = self.active(), self.task()
        network_checks.check(self.node, wanted, task, network_checks.released(self.node, items))
        if wanted["state"] == "absent":
            return wanted
        full = bridge.complete(self.node, wanted, task)
        network_checks.check_complete(self.node, full)
        takeover.check(self.node, full, task)
        self.warnings += takeover.warnings(self.node, full, task)
        return full

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Compare the running state and the files with the options. Only the phase `apply` plans changes."""
        acts = self.params["phase"] == "apply" and not self.is_kept(wanted)
        changes = bridge.plan(self.node, current, wanted) if acts else []
        if changes:
            network_checks.policy(self.node, wanted)
        return changes

    def predict(self, current: Object | None, wanted: Object, changes: list[Change]) -> Object | None:
        """Return the future state of a link, and whether the change interrupts what uses it."""
        after = super().predict(current, wanted, changes)
        return after and after | {"interrupts": bridge.interrupts(self.node, wanted, changes)}

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """Make all changes in one guarded transaction. The names of network cards alone need none."""
        token = self.params["token"]
        if not token:
            raise ResourceError("The module bridge works only with its action plugin; call it as cairn.hci.bridge.")
        change = network_change.make_change(self.node, [item for _current, item, _changes in work], self.task())
        if all(bridge.harmless(self.node, item) for _current, item, _changes in work):
            guard.write(change, token)
        else:
            guard.begin(self.node, change, token, self.params["rollback_timeout"])

    def settle(self) -> None:
        """Wait until the change has taken effect, and roll it back if it does not."""
        token, timeout = self.params["token"], self.params["rollback_timeout"]
        if token == guard.token_of(guard.CONFIRMED):
            return
        if token != guard.token_of(guard.PENDING):
            raise ResourceError(guard.TOO_LATE)
        # A DHCP lease can take long, such as behind spanning tree. The other half is left for the confirmation.
        if not wait(lambda: not self.missing(), timeout / 2, pause=0.1) and (missing := self.missing()):
            with guard.lock():  # The timer's rollback may be under way.
                if token != guard.token_of(guard.PENDING):
                    raise ResourceError(f"the change took longer than the rollback timeout of {timeout} s")
            guard.roll_back()
            raise ResourceError(f"the change did not take effect ({missing})")

    def missing(self) -> str:
        """Return what still differs from the task."""
        if guard.applying():
            return "the change was still being applied"
        items = self.items()
        current = self.read(items)
        found = []
        for item in self.active():
            name = self.identity(item)
            full = self.normalise(item, current.get(name))
            changes = [
                change for change in bridge.plan(self.node, current.get(name), full) if change.field != "unconfirmed"
            ]
            found += [f"{name}: {change.field} is {change.before} instead of {change.after}" for change in changes]
        now = takeover.facts(self.node)
        return "; ".join(found + [f"{fact} is gone" for fact in guard.expected() if fact not in now])
