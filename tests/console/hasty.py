"""Somebody who fills in any form without knowing it, and doesn't wait before the click."""

from __future__ import annotations

import re
from dataclasses import dataclass

from selenium.webdriver.common.keys import Keys
from selenium.webdriver.remote.webelement import WebElement

from .steps import Console
from .walk import Found

# A form waits for a pause in the typing. The test says when that is, instead of sitting through it.
PAUSES = """
    const pauses = new Map(), later = setTimeout, cancel = clearTimeout;
    window.clearTimeout = (timer) => { pauses.delete(timer); cancel(timer); };
    window.endPauses = () => pauses.forEach((work, timer) => { clearTimeout(timer); work(); });
    window.setTimeout = (work, time, ...more) => {
      const timer = later(() => { pauses.delete(timer); work(...more); }, time);
      if (time === 400 || time === 700) pauses.set(timer, work);
      return timer;
    };
"""
AWAIT = """
    const [css, done] = arguments;
    const there = () => document.querySelector(css) && !document.querySelector(".htmx-settling");
    const observer = new MutationObserver(() => { if (there()) { observer.disconnect(); done(); } });
    endPauses();
    if (there()) done();
    else observer.observe(document, { subtree: true, childList: true, attributes: true });
"""
FORM = """
    const goes = (one) => ["formaction", "action"].some((name) => one.getAttribute(name) === arguments[0]);
    const sender = [...document.querySelectorAll("form, button")].find(goes), form = sender.form ?? sender;
"""
FIELDS = (
    FORM
    + """
    const usable = ({ name, type }) => name && !/hidden|file|submit|radio|checkbox/.test(type);
    const shown = (one) => one.checkVisibility({ visibilityProperty: true });
    return [...form.elements].filter(usable).map((one) => ({
      element: one, shown: shown(one), name: one.name, value: one.value,
      secret: one.type === "password", numeric: /numeric|decimal/.test(one.inputMode),
      choices: [...(one.options ?? [])].map(({ value }) => value),
      help: one.closest(".field")?.innerText ?? "",
      wrong: Boolean(one.closest(".field")?.querySelector(".bad:not(:empty)")),
    }));
"""
)
VALUES = FORM + "return Object.fromEntries([...new FormData(form)].filter(([, value]) => typeof value === 'string'));"
BUTTON = FORM + "return sender.form ? sender : [...form.elements].find(({ type }) => type === 'submit');"
CHOOSE = "arguments[0].value = arguments[1]; arguments[0].dispatchEvent(new Event('input', { bubbles: true }));"
UNFOLD = "arguments[0].closest('details').open = true;"
OPEN_DRAWER = """
    document.querySelector("main").id = "beneath";
    htmx.ajax("GET", arguments[0], { source: document.body, target: "#drawer" }).then(arguments[1]);
"""
TEXT = "return [...document.querySelectorAll(arguments[0])].map((one) => one.textContent.trim()).join(' ');"
TROUBLE = ".trouble:not([hidden])"
HIDDEN = ("csrf_token", "proposal", "seal", "shown_vm")
EXAMPLE = re.compile(r"(?:[Ss]uch as|available:) (\S+?)[,;.]?(?:\s|$)|(\w+:host:/\w+)")
LAST_NUMBER = re.compile(r"((?:\d+\.){3}|)(\d+)")  # of an address, or all there is
SECRET = "https://192.0.2.1/"  # does for a password and for a webhook


@dataclass
class Field:
    """A field as it is now."""

    element: WebElement
    shown: bool
    name: str
    value: str
    secret: bool
    numeric: bool
    choices: list[str]
    help: str
    wrong: bool

    def guesses(self, word: str) -> list[str]:
        """Return other values, the likeliest first. Its help and its error may have examples."""
        examples = [] if self.name.endswith("name") else ["".join(one) for one in EXAMPLE.findall(self.help)]
        if self.choices:
            found = sorted(self.choices, key=lambda choice: not choice)
        elif counted := LAST_NUMBER.fullmatch(self.value):
            found = [f"{counted[1]}{int(counted[2]) + 1}", *examples]
        elif self.secret or "not a URL" in self.help:
            found = [SECRET + word]
        else:
            found = [*examples, "7" if self.numeric else word]
        return [one for one in found if one != self.value]


class Hasty(Console):
    """Knows a form only by the address that it is sent to."""

    name = ""

    def log_in(self, name: str, password: str) -> None:
        """Log in, and remember as whom."""
        super().log_in(name, password)
        self.name = name

    def open_form(self, form: Found) -> None:
        """Open a page, or a drawer as its link does. The page beneath is a small one, which saves time."""
        if form.in_drawer and not self.has("main#beneath"):
            self.open("/search")
        if form.in_drawer:
            self.browser.execute_async_script(OPEN_DRAWER, form.page)
        else:
            self.open(form.page)

    def fields(self, action: str) -> list[Field]:
        """Return the fields, also those in a fold."""
        return [Field(**one) for one in self.browser.execute_script(FIELDS, action)]

    def values(self, action: str) -> dict[str, str]:
        """Return what all fields say."""
        found = self.browser.execute_script(VALUES, action)
        return {name: value for name, value in found.items() if name not in HIDDEN}

    def button(self, action: str) -> WebElement:
        """Return the button that sends a form."""
        return self.browser.execute_script(BUTTON, action)

    def enter(self, field: Field, value: str) -> None:
        """Replace what a field says. The driver's choice from a list would send no event `input`."""
        if not field.shown:
            self.browser.execute_script(UNFOLD, field.element)
        if field.choices:
            self.browser.execute_script(CHOOSE, field.element, value)
        else:
            field.element.send_keys(Keys.CONTROL, "a", Keys.NULL, value or Keys.DELETE)

    def has(self, css: str) -> bool:
        """Whether there is such an element."""
        return bool(self.browser.execute_script("return Boolean(document.querySelector(arguments[0]))", css))

    def await_element(self, css: str) -> None:
        """Pause until there is such an element. The page looks by itself, which is much cheaper than asking it."""
        self.browser.execute_async_script(AWAIT, css)

    def await_answers(self) -> None:
        """Wait until no request is on its way."""
        self.await_element("body:not(:has(.htmx-request))")

    def await_prediction(self) -> None:
        """Wait until the page shows what the fields would do."""
        self.await_element("#outcome[aria-busy=false]")

    def await_trouble(self) -> str:
        """Wait for an error beside the form, and return it."""
        self.await_element(TROUBLE)
        return self.text(TROUBLE)

    def text(self, css: str) -> str:
        """Return the text of all such elements."""
        return self.browser.execute_script(TEXT, css)
