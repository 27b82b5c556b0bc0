"""The page of the networks, and the forms for networks and security groups."""

from __future__ import annotations

from collections.abc import Mapping
from itertools import count
from typing import Any

from ansible_collections.cairn.hci.plugins.plugin_utils.guest_networks.groups import ENDS
from fastapi import APIRouter
from fastapi.responses import Response

from cairn.errors import Missing, Refused
from cairn.models import Edit, NetworkEdit, NetworkKind, NetworkPart, Problem, Role
from cairn.server.cluster.picture.networks import networks as describe
from cairn.server.inventory import Declared
from cairn.server.inventory.networks import words
from cairn.server.inventory.networks.edits import checked_edits
from cairn.server.inventory.networks.kinds import KINDS, Kind
from cairn.server.inventory.networks.parts import Options, differences, part_of, parts_of, variants
from cairn.server.web.entries import change_of
from cairn.server.web.fields import Field
from cairn.server.web.live import part
from cairn.server.web.pages.drawer import drawer_over
from cairn.server.web.predicted import Answers
from cairn.server.web.proposals import propose
from cairn.server.web.rules import read_rules, rows
from cairn.server.web.view import Look, View

NAME = Field("name", "text", "Name", "It can't be changed later.")
LIMIT = Field(
    "limit",
    "choice",
    "Its VMs may send",
    default="all",
    choices=["all", "rules"],
    titles={"all": "Everything", "rules": "Only answers, and what rules allow"},
)
# The options that choose another part, and what no choice is called.
CHOSEN = {"router": (NetworkKind.ROUTER, "None"), "uplink": (NetworkKind.BRIDGE, "Choose one")}
router = APIRouter()


@router.get("/networks")
def networks(view: Look) -> Response:
    """Show the networks."""
    return view.page("pages/networks.html")


@part("networks")
def lans(view: View) -> dict[str, Any]:
    """Show each network with its nodes and VMs, and the security groups with their rules."""
    declared, state = view.parts.inventory.declared(), view.state
    every = parts_of(declared)
    links = [(node, link) for node in state.nodes for link in node.links]
    for one in (one for one in every if KINDS[one.kind].for_vms):
        there = (vm.name for vm in state.vms if any(nic.network == one.name for nic in vm.nics))
        one.vms = list(dict.fromkeys([*there, *one.vms]))
    return {
        "networks": [one for one in every if KINDS[one.kind].for_vms],
        "groups": [one for one in every if one.kind == NetworkKind.SECURITY_GROUP],
        "others": [one for one in every if not KINDS[one.kind].is_peer],
        "routed": {one.name: one for one in describe(declared, state).networks if one.outside},
        "links": {
            name: [pair for pair in links if pair[1].network == name] for name in [*declared.networks, "storage"]
        },
        "kinds": KINDS,
        "say": words,
    }


def _kind(view: View, kind: str) -> Kind:
    """Return a kind, for those who may change the networks."""
    view.check(Role.CHANGE)
    for one in KINDS.values():
        if one.name == kind:
            return one
    raise Missing(f"There are no networks of the kind {kind}.")


def _fields(declared: Declared, kind: Kind, differs: list[str]) -> dict[str, Field]:
    """Return the fields for the options of a kind, except for rules."""
    found = {}
    for key, option in kind.options.items():
        spec = declared.specs[kind.variable]["each"][key]
        choices = list(variants(declared, KINDS[CHOSEN[key][0]]) if key in CHOSEN else spec.get("choices", []))
        titles = {"": CHOSEN[key][1]} if key in CHOSEN else {}
        plain = {"int": "integer", "bool": "bool"}.get(spec.get("type"), "text")
        text = option.help + " The nodes differ in this; a new value is for all of them." * (key in differs)
        shape = "choice" if choices or titles else plain
        more: dict[str, Any] = {"default": spec.get("default"), "required": bool(spec.get("required"))}
        found[key] = Field(key, shape, option.label, text, choices=choices, titles=titles, **more)
    return {key: one for key, one in found.items() if key not in ENDS}


def _form(view: View, kind: Kind, name: str, options: Options, there: NetworkPart | None, **more: Any) -> Response:
    """Answer with the form for a part that is `there`, or for a new one."""
    declared = view.parts.inventory.declared()
    fields = _fields(declared, kind, there.differs if there else [])
    values = {key: words.value_text(options.get(key)) for key in fields}
    context = {
        "title": f"{name}: {kind.title}" if there else f"New {kind.title}",
        "action": f"/networks/{kind.name}/{name}" if there else f"/networks/new/{kind.name}",
        "kind": kind,
        "there": there,
        "first": [*([] if there else [NAME]), *(one for key, one in fields.items() if kind.options[key].first)],
        "more": [one for key, one in fields.items() if not kind.options[key].first],
        "values": values | {"name": name, "limit": "all" if options.get("send") is None else "rules"},
        "rules": {key: rows(options.get(key), key) for key in ENDS if key in kind.options},
        "limit": LIMIT,
        "protocols": words.PROTOCOLS,
        "peers": [one.name for one in parts_of(declared) if KINDS[one.kind].is_peer],
    }
    return drawer_over(view, "networks", "network", **context, **more)


def _typed(fields: dict[str, Field], kind: Kind, given: Mapping[str, str], before: Options) -> Options:
    """Return the options that a form has changed. Raise Refused with all that is wrong."""
    found: Options = {}
    problems: list[Problem] = []
    for key in kind.options:
        old = before.get(key)
        try:
            if key in ENDS and f"{key}.0.protocol" in given:
                rules = read_rules(given, key, old) if key == "allow" or given.get("limit") == "rules" else None
                found |= {key: rules} if rules != ((old or []) if key == "allow" else old) else {}
            elif key in fields and key in given:
                shown = words.value_text(old) or words.value_text(fields[key].default) * bool(given[key].strip())
                found |= {key: fields[key].read(given[key])} if given[key].strip() != shown else {}
        except Refused as error:
            problems += error.problems
    if problems:
        raise Refused(*problems)
    return found


def _propose(view: View, kind: Kind, name: str, given: Mapping[str, str], there: NetworkPart | None) -> Response:
    """Propose what a form asks for."""
    fields = _fields(view.parts.inventory.declared(), kind, [])
    places: dict[str, list[str]] = {}

    def make() -> list[Edit]:
        options = _typed(fields, kind, given, there.options if there else {})
        if not there and not name and not options:
            return []
        # What only the nodes know to be wrong, such as a port, shows at the first field that was changed.
        places[next(iter(options), "name")] = [kind.variable]
        return checked_edits(
            view.parts.inventory, NetworkEdit(kind=kind.name, name=name, options=options, new=not there)
        )

    known = [*([] if there else ["name"]), *kind.options]
    return propose(view, given, make, known, places=places, word="Apply" if there else "Create")


@router.get("/networks/new")
def choose(view: Look) -> Response:
    """Ask which kind of network to create."""
    view.check(Role.CHANGE)
    return drawer_over(view, "networks", "kinds", kinds=list(KINDS.values()))


@router.get("/networks/new/{kind}")
def ask_new(view: Look, kind: str) -> Response:
    """Ask for a new network or security group."""
    chosen = _kind(view, kind)
    options: Options = {}
    if chosen.name == NetworkKind.OVERLAY:
        used = {one.get("vni") for one in view.parts.inventory.declared().networks.values()}
        options["vni"] = next(number for number in count(100) if number not in used)
    return _form(view, chosen, "", options, None)


@router.post("/networks/new/{kind}")
def create(view: Look, kind: str, given: Answers) -> Response:
    """Propose a new network or security group."""
    return _propose(view, _kind(view, kind), given.get("name", "").strip(), given, None)


@router.get("/networks/again/{change}")
def again(view: Look, change: str) -> Response:
    """Show the form with what a change that was refused had asked for."""
    view.check(Role.CHANGE)
    inventory = view.parts.inventory
    record = inventory.history.get(change_of(view, change).id)
    for one in differences(inventory.declared(record.base), inventory.declared(record.commit)):
        there = part_of(inventory.declared(), one.kind, one.name) if one.before is not None else None
        options = one.after if one.after is not None else one.before
        return _form(view, one.kind, one.name, options or {}, there, at_once=True)
    return networks(view)


@router.get("/networks/{kind}/{name}")
def ask(view: Look, kind: str, name: str) -> Response:
    """Ask for new options."""
    chosen = _kind(view, kind)
    there = part_of(view.parts.inventory.declared(), chosen, name)
    return _form(view, chosen, name, there.options, there)


@router.post("/networks/{kind}/{name}")
def edit(view: Look, kind: str, name: str, given: Answers) -> Response:
    """Propose new options."""
    chosen = _kind(view, kind)
    return _propose(view, chosen, name, given, part_of(view.parts.inventory.declared(), chosen, name))


@router.get("/networks/{kind}/{name}/remove")
def ask_removal(view: Look, kind: str, name: str) -> Response:
    """Show what the removal would mean."""
    there = part_of(view.parts.inventory.declared(), _kind(view, kind), name)
    return drawer_over(view, "networks", "form", title=f"{there.name}: remove", at_once=True, first=[], values={})


@router.post("/networks/{kind}/{name}/remove")
def remove(view: Look, kind: str, name: str, given: Answers) -> Response:
    """Propose the removal."""
    wish = NetworkEdit(kind=_kind(view, kind).name, name=name, remove=True)
    return propose(view, given, lambda: checked_edits(view.parts.inventory, wish), [], word="Remove")
