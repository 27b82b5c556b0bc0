"""The forms of what is set up for the whole cluster. A page describes each, and they all work alike."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from fastapi import APIRouter
from fastapi.responses import Response

from cairn.errors import Refused
from cairn.models import Edit, Problem, Role
from cairn.server.inventory.setup import Keys, edits_for, value_at
from cairn.server.web.fields import Field
from cairn.server.web.pages.drawer import drawer_over
from cairn.server.web.predicted import Answers
from cairn.server.web.proposals import changed, propose, read
from cairn.server.web.view import Look, View

ENCRYPTED = "The inventory gets it encrypted."
PLAIN = "Whoever may clone the inventory can read it, because the manager has no manager_vault_password."


@dataclass(frozen=True)
class SetupForm:
    """Fields that lead into the inventory. Each is named as its key below `root`, unless `keys` has its way."""

    title: str
    root: Keys
    first: Sequence[Field] = ()
    more: Sequence[Field] = ()
    keys: Mapping[str, Keys] = field(default_factory=dict)
    name: Field | None = None  # asks for the key of a new entry of `root`
    taken: Sequence[str] = ()  # what that key can't be
    fixed: Mapping[Keys, Any] = field(default_factory=dict)  # is written in any case; a new entry's key is ""
    word: str = "Apply"
    remarks: Sequence[str] = ()

    @property
    def fields(self) -> dict[str, Field]:
        """All fields but that for the name."""
        return {one.name: one for one in (*self.first, *self.more)}

    def keys_of(self, name: str, entry: str = "") -> Keys:
        """Return where the value of a field is."""
        return (*self.root, *([entry] if self.name else []), *self.keys.get(name, (name,)))


def removal(title: str, keys: Keys, remark: str, value: Any = None) -> SetupForm:
    """Return a form without fields, which takes something away."""
    return SetupForm(f"{title}: remove", keys, fixed={keys: value}, word="Remove", remarks=[remark])


def setup_form(router: APIRouter, path: str) -> Callable[[Callable[..., SetupForm]], Callable[..., SetupForm]]:
    """Serve the form that a function makes from the view and the values in the path. The path begins with its page."""

    def register(describe: Callable[..., SetupForm]) -> Callable[..., SetupForm]:
        def described(view: View) -> SetupForm:
            view.check(Role.CHANGE)
            return describe(view, **view.request.path_params)

        @router.get(path)
        def ask(view: Look) -> Response:
            return _ask(view, described(view), path.split("/")[1])

        @router.post(path)
        def edit(view: Look, given: Answers) -> Response:
            form = described(view)
            names = ["name", *form.fields] if form.name else list(form.fields)
            return propose(view, given, lambda: _edits(view, form, given), names, word=form.word)

        return describe

    return register


def _values(view: View, form: SetupForm) -> tuple[dict[str, Any], dict[str, Any]]:
    """Return what the fields show, and apart from that those that are secret."""
    is_secret = view.parts.inventory.secrets.is_secret
    found = {name: value_at(view.declared, form.keys_of(name)) for name in form.fields if form.keys.get(name) != ()}
    secret = {name: value for name, value in found.items() if is_secret(name)}
    return {name: value for name, value in found.items() if name not in secret}, secret


def _ask(view: View, form: SetupForm, page: str) -> Response:
    values, secret = _values(view, form)
    kept = ENCRYPTED if view.parts.inventory.reader.has_vault else PLAIN

    def explained(one: Field) -> Field:
        stays = " Empty keeps the present one." if secret.get(one.name) else ""
        return replace(one, help=f"{one.help}{stays} {kept}".strip(), secret=True) if one.name in secret else one

    context = {
        "title": form.title,
        "first": [*filter(None, [form.name]), *map(explained, form.first)],
        "more": list(map(explained, form.more)),
        "values": values,
        "at_once": not (form.name or form.fields),
    }
    return drawer_over(view, page, "form", **context | ({"remarks": form.remarks} if form.remarks else {}))


def _edits(view: View, form: SetupForm, given: dict[str, str]) -> list[Edit]:
    """Return what a form asks for. Raise Refused with the field of each problem."""
    entry = given.get("name", "").strip() if form.name else ""
    typed = changed(read(form.fields, given), _values(view, form)[0], form.fields)
    if not typed and not entry and (form.name or form.fields):
        return []
    if form.name and (not entry or entry in form.taken):
        text = f"There is one for {entry} already; change that." if entry else f"{form.name.label}: this is missing."
        raise Refused(Problem(text=text, field="name"))
    fixed = {tuple(key or entry for key in keys): value for keys, value in form.fixed.items()}
    edits = edits_for(view.declared, fixed | {form.keys_of(name, entry): value for name, value in typed.items()})
    if problems := view.parts.inventory.draft(edits).problems:
        raise Refused(*{one.text: _at_field(one, form, entry) for one in problems}.values())
    return edits


def _at_field(problem: Problem, form: SetupForm, entry: str) -> Problem:
    """Return a problem of preflight at the first field whose place it names."""
    places = {name: problem.text.find(".".join(form.keys_of(name, entry))) for name in form.fields}
    named = [name for name, place in places.items() if place >= 0 and form.keys.get(name) != ()]
    return problem.model_copy(update={"field": min(named, key=places.__getitem__, default="")})
