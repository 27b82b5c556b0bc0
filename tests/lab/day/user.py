"""Somebody who is new to the console, and goes by the words on its pages. Their clicks and seconds are counted."""

from __future__ import annotations

import re
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from selenium.common.exceptions import WebDriverException
from selenium.webdriver.remote.webelement import WebElement
from selenium.webdriver.support.ui import Select

from tests.console.steps import Console
from tests.lab.harness.basics import POLL_SECONDS, Failure, expect

PREDICTION_SECONDS, RUN_SECONDS, EFFECT_SECONDS = 180, 480, 60
# A form complains until its next check has seen what was typed since.
COMPLAINT_SECONDS = 10
CHANGE, CONFIRMING = "[data-live^='change/']", ":is(#buttons, .drawer footer)"
FIND = r"""
    const [css, title, row] = arguments;
    const words = (one) => {
      const copy = one.cloneNode(true);
      copy.querySelectorAll(".sr, small").forEach((each) => each.remove());
      return copy.textContent.replace(/\s+/g, " ").trim();
    };
    const found = [...document.querySelectorAll(css)].find((one) =>
      [words(one), one.ariaLabel, one.title].includes(title) && one.checkVisibility()
      && !one.closest("[inert], [aria-disabled], body:has(#outcome[aria-busy=true]) #buttons")
      && (!row || one.closest("li, tr")?.innerText.match(row)));
    return document.readyState === "complete" && (found?.control ?? found);
"""
COMPLAINTS = """
    const red = document.querySelectorAll(":is(.drawer, #outcome) p.bad, [role=alert], [role=alertdialog]");
    const texts = [...red].map((one) => one.innerText.trim());
    return [document.title.startsWith("Not possible") && document.title, ...texts].filter(Boolean).join(" ");
"""


class User(Console):
    """Also a stopwatch. A field counts as a click unless the cursor is in it already."""

    def __init__(self, browser, url: str, record: Callable[[str, str], None]) -> None:
        super().__init__(browser, url)
        self.record = record
        self.task, self.clicks, self.began = "", 0, 0.0
        self.marks: list[str] = []

    # -- look

    def wait(self, found: Callable[[], object], what: str, patience: float = 0) -> None:
        """Wait until something is true, but not for long while the page shows an error."""
        calm = start = time.monotonic()
        while True:
            trouble = complaints = ""
            try:
                if found():
                    return
            except WebDriverException as error:  # Parts of the page are replaced all the time.
                trouble = f" ({error.msg})".splitlines()[0]
            with suppress(WebDriverException):
                complaints = self.browser.execute_script(COMPLAINTS)
            now = time.monotonic()
            calm = calm if complaints else now
            if now - calm > COMPLAINT_SECONDS or now - start > (patience or self.patience):
                raise Failure(f"Waited {now - start:.0f} s for {what}{trouble}. {complaints}\n{self.page()}")
            time.sleep(POLL_SECONDS)

    def page(self) -> str:
        """Return the address and the text of the page."""
        return f"{self.browser.current_url}\n{self.browser.execute_script('return document.body.innerText')}"

    def read(self, pattern: str, within: str = "main", patience: float = 0) -> re.Match[str]:
        """Wait for a text, in which all space is one blank."""
        found = []

        def there() -> bool:
            text = self.browser.execute_script("return document.querySelector(arguments[0])?.innerText", within)
            found.append(re.search(pattern, " ".join((text or "").split())))
            return bool(found[-1])

        self.wait(there, f"{pattern!r} in {within}", patience)
        return found[-1]

    def find(self, css: str, title: str, row: str = "") -> WebElement | None:
        """Return what has a title and can be used now; for a label, its field. `row` is a pattern for its line."""
        return self.browser.execute_script(FIND, css, title, row)

    # -- act

    def _use(self, css: str, title: str, row: str, act: Callable[[WebElement], None]) -> None:
        def used() -> bool:
            if found := self.find(css, title, row):
                self.began = self.began or time.monotonic()
                act(found)
            return bool(found)

        self.wait(used, f"{title!r} in a line with {row!r}" if row else repr(title))
        self.clicks += 1

    def click(self, *titles: str, row: str = "", within: str = "body") -> None:
        """Click links, buttons or check boxes, one after the other."""
        for title in titles:
            self._use(f"{within} :is(a, button, summary, [type=checkbox])", title, row, WebElement.click)

    def type(self, label: str, text: str) -> None:
        """Replace the text of a field."""

        def replace(field: WebElement) -> None:
            self.clicks -= field == self.browser.switch_to.active_element
            field.clear()
            field.send_keys(text)

        self._use("label, input", label, "", replace)

    def pick(self, label: str, text: str) -> None:
        """Choose from a list, by keyboard: the driver's click sends no event `input`, as a person's does."""

        def choose(field: WebElement) -> None:
            if Select(field).first_selected_option.text == text:
                self.clicks -= 1
                return
            field.send_keys(text)
            expect(Select(field).first_selected_option.text == text, f"{label} does not offer {text}")

        self._use("label, select", label, "", choose)

    def upload(self, path: Path | str) -> None:
        """Choose a file."""
        self._use("label", "File on this machine", "", lambda field: field.send_keys(str(path)))

    # -- tasks

    def begin(self, task: str, *way: str) -> None:
        """Go to the page where a task begins, such as that of a VM. Counting starts with the next click."""
        self.click(*way)
        self.task, self.clicks, self.began, self.marks = task, 0, 0.0, []

    def mark(self, what: str) -> None:
        """Note the seconds since the first click."""
        self.marks.append(f"{what} after {time.monotonic() - self.began:.0f} s")

    def end(self, what: str = "done") -> None:
        """Record the figures of the task."""
        self.mark(what)
        self.record(self.task, ", ".join([f"{self.clicks} click{'s' * (self.clicks != 1)}", *self.marks]))

    def predict(self, pattern: str, button: str = "Apply") -> None:
        """Wait until the change that is shown has a text, and can be applied."""
        self.read("Written to the inventory", CHANGE)
        self.read(pattern, CHANGE, PREDICTION_SECONDS)
        self.wait(lambda: self.find(f"{CONFIRMING} button", button), "the prediction", PREDICTION_SECONDS)
        self.mark("predicted")

    def confirm(self, button: str, effect: Callable[[], object], verdict: str = "Done in") -> None:
        """Press the last button of a task, and follow its run."""
        self.click(button, within=CONFIRMING)
        self.follow(effect, verdict)

    def follow(self, effect: Callable[[], object], verdict: str = "Done in") -> None:
        """Wait until the drawer says that the run has worked, and the nodes agree. This ends the task."""
        self.read(".", ".drawer .progress")
        self.read("^Done|The VM has the change", CHANGE, RUN_SECONDS)
        self.check(effect)
        self.mark("in effect")
        said = self.read("^Done.*", ".drawer .progress", RUN_SECONDS)[0]
        expect(said.startswith(verdict), f"the run ends with {said!r}\n{self.page()}")
        self.end()

    def check(self, effect: Callable[[], object]) -> None:
        """Wait for something outside the browser."""
        self.wait(effect, f"the effect of {self.task!r}", EFFECT_SECONDS)
