"""What a change means for the backups, snapshots and rules of VMs. No module of a VM sees that. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.networks import listed
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import some
from ansible_collections.cairn.hci.plugins.plugin_utils.reports.effects import expiring
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.backup import bare

from cairn.models import Effect, EffectCode
from cairn.server.inventory.declared import Declared
from cairn.server.inventory.networks.words import rule_text

# The kinds of these effects.
BACKUPS = "backups"
RULES = "rules"


def consequences(before: Declared, after: Declared) -> list[Effect]:
    """Return them for all VMs that both inventories have."""
    had, has = (any(node.get("backup_repository") for node in one.nodes.values()) for one in (before, after))
    found = [Effect(text="No VM is backed up any more.", kind=BACKUPS, warning=True)] if had and not has else []
    for name, new in after.vms.items():
        old = before.vms.get(name)
        if old is not None and old is not new and new["vm_state"] == "present":
            said = [(BACKUPS, text) for text in expiring(_kept(old), _kept(new), backed_up=had and has)]
            said += [(RULES, text) for text in _opened(old, new, after)]
            common: dict[str, Any] = {"code": EffectCode.CHANGED, "about": name, "item": name, "warning": True}
            found += [Effect(text=f"{name}: {text}", kind=kind, **common) for kind, text in said]
    return found


def _kept(vm: Mapping[str, Any]) -> dict[str, Any]:
    """Return the settings for backups and snapshots as the nodes have them."""
    return {"backup": vm.get("vm_backup"), "keep": bare(vm.get("vm_backup_keep")), "snapshots": vm.get("vm_snapshots")}


def _opened(old: Mapping[str, Any], new: Mapping[str, Any], after: Declared) -> Iterator[str]:
    """Yield what reaches a VM that didn't, because its network cards have other security groups."""
    was, now = ([set(listed(nic.get("groups"))) for nic in vm.get("vm_nics") or []] for vm in (old, new))
    had, has = set[str]().union(*was), set[str]().union(*now)
    if had and now.count(set()) > was.count(set()):
        yield "a network card has no security group, so everything reaches it there."
    groups = next(iter(after.nodes.values()), {}).get("network_security_groups") or {}
    for group in sorted(has - had):
        rules = [rule_text(rule, "allow") for rule in (groups.get(group) or {}).get("allow") or []]
        yield f"the security group {group} lets in {'; '.join(rules) or 'nothing'}."
    if gone := sorted(had - has):
        yield f"the rules of {some(gone)} no longer apply."
