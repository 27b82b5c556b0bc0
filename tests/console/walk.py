"""Finds the console's forms by following its links."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from urllib.parse import parse_qs, urlsplit

import httpx
from cairn.server.web import pages

from tests.unit.manager.web.forms import Page

ROUTES = [route for router in pages.routers for route in router.routes]
# Manuals, lists and downloads. Their only buttons are those of a change, which the forms lead to.
WITHOUT_FORMS = re.compile(r"/(handbook|history|search|changes|runs|api|grafana|login)|.*/(console|shell|journal)")


@dataclass(frozen=True)
class Found:
    """A form, and the page that has it."""

    page: str
    action: str
    in_drawer: bool
    predicts: bool
    kinds: frozenset[str]  # of its fields


def route_of(address: str, method: str) -> str:
    """Return the route of an address, such as /vms/{name}/rename."""
    path = urlsplit(address).path
    return next((route.path for route in ROUTES if method in route.methods and route.path_regex.match(path)), "")


def forms_on(address: str, html: str) -> Iterator[Found]:
    """Yield the forms of a page that have fields, and the button of a drawer."""
    forms = Page(html).forms
    for name, form in forms.items():
        actions = [action for action in form.actions if route_of(action, "POST")]
        predicts = name == "fields" and "proposal" in form.values
        if actions and (form.kinds or predicts or (name == "act" and "fields" not in forms)):
            yield Found(
                address, actions[0], html.lstrip().startswith('<div class="scrim">'), predicts, frozenset(form.kinds)
            )


def find_forms(client: httpx.Client, start: list[str], others: set[str]) -> list[Found]:
    """Return the forms that links lead to. What names one of the `others` is the same again, for another object."""
    addresses, seen, found = list(start), set(), {}
    for address in addresses:
        url = urlsplit(address)
        key = url.path, frozenset(parse_qs(url.query))
        if key in seen or WITHOUT_FORMS.match(address) or not others.isdisjoint(re.split(r"[/?=&,@]", address)):
            continue
        seen.add(key)
        answer = client.get(address, headers={"HX-Request": "true"}, follow_redirects=True)
        if "<main" not in answer.text and 'class="drawer"' not in answer.text:  # Only a part of its page
            answer = client.get(address, follow_redirects=True)
        assert answer.status_code == 200, f"{address}: {answer.text}"
        addresses += [link.partition("#")[0] for link in Page(answer.text).links if link.startswith("/")]
        for form in forms_on(address, answer.text):
            found.setdefault((form.action, form.kinds), form)
    return list(found.values())
