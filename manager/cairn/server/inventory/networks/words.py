"""Networks, security groups and their changes in the words of an administrator. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.networks import FOR_VMS, listed
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import some
from ansible_collections.cairn.hci.plugins.plugin_utils.guest_networks.groups import ENDS

from cairn.models import Edit, Effect, EffectCode, NetworkKind
from cairn.server.inventory.declared import Declared
from cairn.server.inventory.networks.kinds import ABSENT, KINDS, VARIABLES, Kind
from cairn.server.inventory.networks.parts import Difference, Options, differences, vms_of
from cairn.words import names

PROTOCOLS = {"tcp": "TCP", "udp": "UDP", "sctp": "SCTP", "icmp": "ICMP (ping)", "all": "everything"}
ONE_BY_ONE = (
    "the nodes change one at a time, and their VMs move away first. That takes minutes. A node that can't be reached "
    "afterwards undoes the change."
)
# What an option does to VMs when it changes.
CONSEQUENCES = {
    (NetworkKind.BRIDGE, "pool"): "VMs keep the addresses that they have.",
    (NetworkKind.ISOLATED, "cidr"): "Restart its VMs afterwards, or they may have no network for up to an hour.",
    (NetworkKind.SECURITY_GROUP, "antispoofing"): "For a VM that runs, that holds from its next start.",
}
# Without these options, a link stays as it is.
KEEPING, KEPT = (NetworkKind.BRIDGE, NetworkKind.BOND), ("addresses", "gateway", "dns", "mtu")
# What the modules call the objects that they change for networks.
LINK, OVN = "bridge", "ovn network"


def rule_parts(rule: Any, option: str) -> tuple[str, str, str]:
    """Return the protocol, the ports and the other end of a rule in `allow` or `send`."""
    written = rule if isinstance(rule, dict) else {"port": rule}
    protocol, _slash, ports = str(written.get("port", "all")).partition("/")
    return protocol, ports, str(written.get(ENDS[option]) or "")


def rule_text(rule: Any, option: str) -> str:
    """Return a rule in words: TCP port 22 from 192.0.2.0/24."""
    protocol, ports, peer = rule_parts(rule, option)
    which = f" port{'s' * ('-' in ports)} {ports}" if ports else ""
    return f"{PROTOCOLS.get(protocol, protocol)}{which} {ENDS[option]} {peer or 'anywhere'}"


def value_text(value: Any) -> str:
    """Return the value of an option as people write it; empty for the default."""
    if isinstance(value, bool):
        return "yes" if value else "no"
    return "none" if value == [] else ", ".join(listed(value))


def noun(label: str) -> str:
    """Return a label as it stands in a sentence."""
    return label if label[:2].isupper() else label[:1].lower() + label[1:]


def facts(kind: Kind, options: Options) -> list[str]:
    """Return the options of a part in words, without the rules of a security group."""
    return [
        f"{noun(option.label)}{':' * (isinstance(options[key], bool) or not options[key])} {value_text(options[key])}"
        for key, option in kind.options.items()
        if key in options and key not in ENDS
    ]


def network_title(edits: Sequence[Edit], before: Declared, after: Declared) -> str:
    """Return the title of edits that only concern networks; empty for others."""
    if not all(edit.settings and edit.settings.keys() <= VARIABLES for edit in edits):
        return ""
    found = []
    for one in differences(before, after):
        changed = some(noun(one.kind.options[key].label) + " rules" * (key in ENDS) for key in one.changed)
        what = f"new {one.kind.title}" if one.before is None else changed
        found.append(f"{one.name}: {f'{one.kind.title} removed' if one.after is None else what}")
    return some(dict.fromkeys(found))


def foretell(before: Declared, after: Declared) -> list[Effect]:
    """Return what the differences between two inventories mean for networks and VMs."""
    found: dict[str, Effect] = {}
    for one in differences(before, after):
        told = (
            _removed(one, after) if one.after is None else _created(one) if one.before is None else _altered(one, after)
        )
        found |= {effect.text: effect for effect in (*told, *_route(one), *_rules(one, after))}
    had, has = (any(node.get("network_isolated") for node in each.nodes.values()) for each in (before, after))
    if found and had != has:
        text = f"OVN, which connects isolated networks, is {'installed on' if has else 'removed from'} all nodes."
        found[text] = Effect(text=text)
    return list(found.values())


def _effect(one: Difference, text: str, code: EffectCode = EffectCode.MESSAGE, **more: Any) -> Effect:
    return Effect(code=code, text=text, kind=one.kind.title, item=one.name, **more)


def _created(one: Difference) -> Iterator[Effect]:
    options, kind = one.after or {}, one.kind
    where = f" on {names(one.nodes, 4)}" if kind.link else ""
    details = f": {'; '.join(found)}" if (found := facts(kind, options)) else ""
    yield _effect(one, f"The {kind.title} {one.name} is created{where}{details}.", EffectCode.CREATED)
    if kind.name == NetworkKind.BRIDGE and not options.get("ports"):
        yield _effect(one, "It has no port, so only VMs on the same node reach each other.", warning=True)
    if kind.name == NetworkKind.ISOLATED and not options.get("router"):
        yield _effect(one, "It has no router, so its VMs only reach each other.")
    if below := listed(options.get("ports") or options.get("interface")):
        yield _effect(one, f"If {' or '.join(below)} is in use, {ONE_BY_ONE}")


def _removed(one: Difference, after: Declared) -> Iterator[Effect]:
    what = f"The {one.kind.title} {one.name}"
    if not one.kind.link:
        yield _effect(one, f"{what} is removed.", EffectCode.REMOVED)
    elif all(one.name in (after.nodes[node].get(ABSENT) or []) for node in one.nodes):
        yield _effect(one, f"{what} is removed from {names(one.nodes, 4)}.", EffectCode.REMOVED)
        if one.kind.name == NetworkKind.VLAN:
            yield _effect(one, f"Because the link below it is configured again, {ONE_BY_ONE}", warning=True)
    else:
        yield _effect(one, f"{what} leaves the inventory.", EffectCode.REMOVED)
        yield _effect(one, f"The nodes keep it, with its ports. To remove it there, add it to {ABSENT}.", warning=True)


def _altered(one: Difference, after: Declared) -> Iterator[Effect]:
    keys, specs = [key for key in one.changed if key not in ENDS], after.specs[one.kind.variable]["each"]
    where = f" on {names(one.nodes, 4)}" if one.kind.link and len(one.nodes) < len(after.nodes) else ""
    for key in keys:
        old, new = ((each or {}).get(key, specs[key].get("default")) for each in (one.before, one.after))
        text = f"{noun(one.kind.options[key].label)} {value_text(old) or 'not set'} → {value_text(new) or 'not set'}"
        kept = "The nodes keep what they have." * (one.kind.name in KEEPING and key in KEPT and new is None)
        text = f"{one.name}{where}: {text}. {CONSEQUENCES.get((one.kind.name, key), kept)}".strip()
        yield _effect(one, text, EffectCode.CHANGED, field=key, before=old, after=new)
    if one.kind.link and set(keys) - set(FOR_VMS):
        yield _effect(one, f"If {one.name} is in use, {ONE_BY_ONE}", warning=True)


def _route(one: Difference) -> Iterator[Effect]:
    """Yield that the gateway of a bridge is more than one for its VMs."""
    if one.kind.name == NetworkKind.BRIDGE and (gateway := one.changed.get("gateway", (None, None))[1]):
        text = f"{value_text(gateway)} also becomes a default route of the nodes."
        yield _effect(one, f"{text} For VMs alone, set the gateway of their network cards.", warning=True)


def _rules(one: Difference, after: Declared) -> Iterator[Effect]:
    """Yield what a security group lets through that it didn't, and the reverse, and which VMs that concerns."""
    if one.after is None or not (keys := [key for key in one.changed if key in ENDS]):
        return
    for key in keys:
        old, new = ((each or {}).get(key) for each in (one.before, one.after))
        was, now = ([rule_text(rule, key) for rule in rules or []] for rules in (old, new))
        added, gone = [text for text in now if text not in was], [text for text in was if text not in now]
        way, more = "in" if key == "allow" else "out", {"code": EffectCode.CHANGED, "field": key}
        said = [(f"lets {way} {text}.", False) for text in added]
        if key == "send" and new is None:
            said = [("no longer limits what its VMs send.", True)]
        else:
            said += [(f"no longer lets {way} {text}. Open connections may go on.", True) for text in gone]
        if key == "send" and old is None:
            said += [
                (f"lets out nothing {'else ' * bool(added)}but answers, at the latest from a VM's next start.", True)
            ]
        yield from (
            _effect(one, f"{one.name} {text}").model_copy(update=more | {"warning": warns}) for text, warns in said
        )
    if vms := vms_of(after, one.kind, one.name):
        yield _effect(one, f"That applies to {names(vms, 6)} at once, without a restart.")
    else:
        yield _effect(one, f"No VM has {one.name} yet. Give it to a network card on the VM's page.")


def untold(told: Sequence[Effect], edits: Sequence[Edit], effects: Iterable[Effect]) -> Iterator[Effect]:
    """Yield the effects of a run, without those that say in the words of modules what was foretold."""
    links = {kind.title for kind in KINDS.values() if kind.link}
    known = {(one.item, one.field) for one in told if one.kind in links and one.code != EffectCode.MESSAGE}
    hosts = {edit.host for edit in edits if edit.settings.keys() & VARIABLES}
    tables = False
    for one in effects:
        if told and one.kind == OVN:
            tables = True
        elif one.kind == LINK and not known.isdisjoint({(one.item, ""), (one.item, one.field)}):
            continue
        elif not (told and one.code == EffectCode.UNCHANGED and one.about in hosts):
            yield one
    if tables:
        yield Effect(code=EffectCode.CHANGED, kind=OVN, text="OVN's switches, routers and rules follow the inventory.")
