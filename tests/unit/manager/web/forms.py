"""Reads pages as a browser does: their links, and what each form sends if nobody touches it."""

from __future__ import annotations

from dataclasses import dataclass, field
from html.parser import HTMLParser


@dataclass
class Form:
    """A form, with the addresses that its buttons send it to."""

    actions: list[str] = field(default_factory=list)
    values: dict[str, str] = field(default_factory=dict)
    choices: dict[str, list[str]] = field(default_factory=dict)
    kinds: set[str] = field(default_factory=set)  # of the fields that people fill in


class Page(HTMLParser):
    """The links and forms of a page; forms by their IDs."""

    def __init__(self, text: str) -> None:
        super().__init__()
        self.links: list[str] = []
        self.forms: dict[str, Form] = {}
        self._inside, self._text = "", ""
        self._field: tuple[Form, str] = Form(), ""
        self._option: dict[str, str | None] = {}
        self.feed(text)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        given, self._text = dict(attrs), ""
        if tag == "a":
            self.links.append(given.get("href") or "")
        elif tag == "option":
            self._option = given
        elif tag == "form":
            self._inside = given.get("id") or given.get("action") or ""
        if tag not in ("form", "button", "input", "select", "textarea"):
            return
        form, name = self.forms.setdefault(given.get("form") or self._inside, Form()), given.get("name") or ""
        self._field = form, name
        if name and tag != "button" and given.get("type") != "hidden":
            form.kinds.add(given.get("type") or given.get("inputmode") or tag)
        posts = given.get("method") == "post" and "hidden" not in given
        if action := given.get("formaction") or given.get("hx-post") or (posts and given.get("action")):
            form.actions.append(action)
        if tag == "input" and name and (given.get("type") not in ("radio", "checkbox") or "checked" in given):
            form.values[name] = given.get("value") or ""

    def handle_data(self, data: str) -> None:
        self._text += data

    def handle_endtag(self, tag: str) -> None:
        form, name = self._field
        if tag == "form":
            self._inside = ""
        elif tag == "textarea":
            form.values[name] = self._text
        elif tag == "option":
            value = self._option.get("value", self._text) or ""
            form.choices.setdefault(name, []).append(value)
            if "selected" in self._option or name not in form.values:
                form.values[name] = value
