"""What one user sees at one moment, and the templates that show it."""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import UTC, datetime, tzinfo
from functools import cached_property
from pathlib import Path
from typing import Annotated, Any
from urllib.parse import urlencode
from zoneinfo import ZoneInfo

from fastapi import Depends
from fastapi.requests import HTTPConnection
from fastapi.responses import HTMLResponse
from jinja2 import Environment, FileSystemLoader, StrictUndefined
from markupsafe import Markup

from cairn import words
from cairn.errors import Missing, Refused
from cairn.models import Node, Problem, Role, State, User, Vm, VmState
from cairn.server.access import CurrentUser, check_role, csrf_token, declared_for, refusal_for, state_for
from cairn.server.access.rights import TENANTS
from cairn.server.audit import trail
from cairn.server.inventory import Declared
from cairn.server.labels import groups_for, labelled, tags_for
from cairn.server.manager import Manager, Parts
from cairn.server.overview import Overview
from cairn.server.peers.addresses import below
from cairn.server.people.tenant import tenancy_of
from cairn.server.web import diffs
from cairn.server.web.entry import Entry
from cairn.server.web.fields import label
from cairn.server.web.search import entries
from cairn.words import Clock

TEMPLATES = Environment(
    loader=FileSystemLoader(Path(__file__).parent / "templates"),
    autoescape=True,
    undefined=StrictUndefined,
    trim_blocks=True,
    lstrip_blocks=True,
)
TEMPLATES.globals["words"] = words
TEMPLATES.globals["diff_lines"] = diffs.lines
TEMPLATES.filters["label"] = label
TEMPLATES.filters["browser"] = words.browser
TEMPLATES.filters["image"] = lambda name: name[:1].upper() + name[1:].replace("-", " ")
TEMPLATES.filters["sentence"] = lambda text: text[:1].upper() + text[1:]


def opens(address: str) -> Markup:
    """Return the attributes of a link that opens in the drawer, or as a page of its own without JavaScript."""
    return Markup('href="{0}" hx-get="{0}" hx-target="#drawer"').format(address)


TEMPLATES.globals["opens"] = opens
PLACES = [
    ("Cluster", "/"),
    ("VMs", "/vms"),
    ("Storage", "/storage"),
    ("Networks", "/networks"),
    ("Maintenance", "/do"),
    ("Tasks", "/history"),
    ("Setup", "/setup"),
]


@dataclass(frozen=True)
class View:
    """A request's user, and the cluster as far as this user may see it."""

    request: HTTPConnection
    parts: Manager
    user: User
    now: datetime = field(default_factory=lambda: datetime.now(UTC))

    @cached_property
    def clock(self) -> Clock:
        """The user's clock. The browser's time zone comes with a cookie; without it, the server's counts."""
        return Clock(self.now, _zone(self.request.cookies.get("zone", "")))

    @cached_property
    def state(self) -> State:
        """The state of the cluster; a tenant's has only the tenant's VMs."""
        return state_for(self.user, self.parts.cluster.state())

    @cached_property
    def declared(self) -> Declared:
        """The inventory; a tenant's has only the tenant's VMs."""
        return declared_for(self.user, self.parts.inventory.declared())

    @cached_property
    def tags(self) -> dict[str, list[str]]:
        """The tags that the user may see, with their VMs."""
        return tags_for(self.user, self.parts.inventory.declared())

    @cached_property
    def groups(self) -> dict[str, list[str]]:
        """The same for groups."""
        return groups_for(self.user, self.parts.inventory.declared())

    @cached_property
    def history(self) -> list[Entry]:
        """The latest lines of the history, the last one first."""
        return list(entries(self.parts, self.user))

    @cached_property
    def overview(self) -> Overview:
        """All clusters that the user may see."""
        return Overview(self.parts, self.user, self.request.state.secret)

    def within(self, cluster: str, path: str) -> str:
        """Return the address of a page of one of them."""
        return below(self.overview.peer(cluster).prefix if cluster in self.overview.peers else "", path)

    @property
    def runs_vms(self) -> bool:
        """Whether the cluster may have VMs."""
        return self.parts.inventory.declared().runs_vms

    @property
    def creates(self) -> bool:
        """Whether the user may create VMs."""
        if not self.runs_vms:
            return False
        return self.may(Role.CHANGE) if self.whole else self.user.role == Role.CHANGE and bool(self.user.groups)

    @property
    def whole(self) -> bool:
        """Whether the user may see the whole cluster."""
        return self.user.vms is None

    def refusal(self, error: Refused) -> list[Problem]:
        """Return the reasons of a refusal, as far as the user may know them. The audit log learns of it."""
        trail().refusal = error
        return refusal_for(self.user, error)

    def may(self, role: Role | str, vm: str | None = None) -> bool:
        """Whether the user has a role, for one VM or for the whole cluster."""
        return self.parts.users.may(self.user, role, vm)

    def may_set(self, host: str, *names: str) -> bool:
        """Whether the user may change these settings of a VM or group."""
        return self.may(Role.CHANGE, host) and (self.whole or TENANTS.issuperset(names))

    def check(self, role: Role, *vms: str) -> None:
        """Refuse who doesn't have a role: for the whole cluster, or as a tenant for these VMs."""
        check_role(self.parts.users, self.user, role, () if self.whole else vms)

    def way(self, verb: str, vm: str, point: str = "") -> str:
        """Return the address of a verb's form for a VM and its snapshot or backup; empty if the user may not."""
        found = next((one for one in self.parts.catalogue.verbs() if one.name == verb), None)
        if not found or not self.may(found.role, vm):
            return ""
        answers: dict[str, str] = {}
        for question in found.questions:
            if question.type in ("vm", "vms") and not answers:
                answers[question.name] = vm
            elif question.type in ("snapshot", "point") and point:
                answers[question.name] = point
        return f"/do/{verb}?{urlencode(answers)}"

    def sees(self, vm: str) -> bool:
        """Whether the user may know of a VM."""
        return self.user.vms is None or vm in self.user.vms

    def vm(self, name: str) -> Vm:
        """Return a VM, also one that is declared but was never created."""
        found = next((vm for vm in self.state.vms if vm.name == name), None)
        if not found and name not in self.declared.vms:
            raise Missing(f"There is no VM {name}.")
        return labelled(found or Vm(name=name, state=VmState.UNKNOWN), self.declared)

    def node(self, name: str) -> Node:
        """Return a node."""
        for node in self.state.nodes:
            if node.name == name:
                return node
        raise Missing(f"There is no node {name}.")

    @property
    def helper(self) -> str:
        """Who can give the user another role."""
        people = self.parts.users.people.users
        names = [person.name for person in people if person.role == Role.CHANGE and person.vms is None]
        return f"{names[0]} can let you change it." if names else ""

    @property
    def token(self) -> str:
        """What each form must send back, so that no other site can send it."""
        return csrf_token(self.request)

    @property
    def places(self) -> list[tuple[str, str]]:
        """The main pages that the user may see."""
        if not self.whole:
            own = [place for place in PLACES if place[1] in ("/vms", "/history")]
            return [*own, ("Quotas", "/quotas")] if tenancy_of(self.user).quotas() else own
        places = [place for place in PLACES if self.runs_vms or place[1] not in ("/vms", "/networks")]
        return [*places, ("Grafana", "/grafana")] if self.parts.settings.grafana_port and not self.user.via else places

    def render(self, template: str, **context: Any) -> str:
        """Fill in a template."""
        context = {"view": self, "clock": self.clock, "may": self.may, "drawer": "", "here": "", **context}
        return TEMPLATES.get_template(template).render(context)

    def page(self, template: str, **context: Any) -> HTMLResponse:
        """Answer with a page."""
        return HTMLResponse(self.render(template, **context))


def _zone(name: str) -> tzinfo | None:
    """Return a time zone by its name; None is the server's."""
    try:
        return ZoneInfo(name)
    except (KeyError, OSError, ValueError):
        return None


def look(connection: HTTPConnection, parts: Parts, user: CurrentUser) -> View:
    """Give a request its view."""
    return View(connection, parts, user)


Look = Annotated[View, Depends(look)]
