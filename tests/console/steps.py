"""What people do in the console, step by step: the same against the demo and against a real cluster."""

from __future__ import annotations

import os
import re
import time
from collections.abc import Callable
from dataclasses import dataclass

from selenium.common.exceptions import NoSuchElementException, StaleElementReferenceException, WebDriverException
from selenium.webdriver import Chrome, ChromeOptions
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.remote.webdriver import WebDriver
from selenium.webdriver.remote.webelement import WebElement
from selenium.webdriver.support.ui import Select

# Chromium without its tabs, menus and settings, which would take as much of the processor as the pages do.
# Its script in /usr/bin would leave it running when the driver quits.
BROWSER = "/usr/lib/chromium/chromium-headless-shell"
FLAGS = [
    "--disable-dev-shm-usage",  # A container has only 64 MiB there.
    "--disable-gpu",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--no-first-run",
]


def start_browser(*more: str) -> Chrome:
    """Start Debian's Chromium."""
    options = ChromeOptions()
    options.binary_location = BROWSER
    for flag in (*FLAGS, *more, *(["--no-sandbox"] if os.geteuid() == 0 else [])):
        options.add_argument(flag)
    options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
    return Chrome(options=options, service=Service("/usr/bin/chromedriver"))


@dataclass(frozen=True)
class Wanted:
    """The VM that the journey creates."""

    name: str = "web3"
    memory: int = 4  # GiB, or MiB if the unit says so
    more: int = 6
    unit: str = "GiB"
    disk: int = 20
    address: str = "192.0.2.203"


class Console:
    """A browser in which somebody is logged in."""

    def __init__(self, browser: WebDriver, url: str, patience: float = 30) -> None:
        self.browser = browser
        self.url = url
        self.patience = patience  # seconds that a step may take

    def log_in(self, name: str, password: str) -> None:
        """Log in, also as somebody else."""
        self.browser.delete_all_cookies()
        self.open("/login")
        self.fill("#name", name)
        self.fill("#password", password)
        self.press("Log in")
        self.see("nav[aria-label=Main]")

    # -- small steps

    def open(self, path: str) -> None:
        """Load a page."""
        self.browser.get(self.url + path)

    def wait(self, found: Callable[[], bool], what: str, patience: float = 0) -> None:
        """Wait until something is true; parts of the page may be replaced meanwhile."""
        end = time.monotonic() + (patience or self.patience)
        while time.monotonic() < end:
            try:
                if found():
                    return
            except (NoSuchElementException, StaleElementReferenceException):
                pass
            except WebDriverException as error:
                # What Chromium says of an element while the whole page is replaced.
                if "does not belong to the document" not in str(error):
                    raise
            time.sleep(0.1)
        text = self.browser.find_element(By.TAG_NAME, "body").text
        raise AssertionError(f"{what} did not appear at {self.browser.current_url}:\n{text}")

    def one(self, css: str) -> WebElement:
        """Return an element."""
        return self.browser.find_element(By.CSS_SELECTOR, css)

    def see(self, css: str, text: str = "", patience: float = 0) -> None:
        """Wait for an element with a text."""
        self.wait(lambda: re.search(text, self.one(css).text) is not None, f"{text or 'something'} in {css}", patience)

    def press(self, title: str, within: str = "body") -> None:
        """Press the button or link with a title, as soon as it can be pressed."""
        found: list[WebElement] = []

        def there() -> bool:
            all_ = self.browser.find_elements(
                By.CSS_SELECTOR, f"{within} :is(a, button, summary, label):not([aria-disabled], [inert] *)"
            )
            found[:] = [one for one in all_ if one.is_displayed() and one.text.split("\n")[0] == title]
            if found:
                found[0].click()
            return bool(found)

        self.wait(there, f"the button {title}")

    def fill(self, css: str, text: str) -> None:
        """Type into a field."""
        self.wait(lambda: self.one(css).is_displayed(), css)
        self.one(css).clear()
        self.one(css).send_keys(text)

    def choose(self, css: str, text: str) -> None:
        """Choose from a list, by keyboard: the driver's click sends no event `input`, as a person's does."""
        self.one(css).send_keys(text)
        assert Select(self.one(css)).first_selected_option.text == text

    # -- what people do

    def apply(self, word: str = "Apply", why: str = "") -> None:
        """Apply what the form proposes, and wait until it is done."""
        if why:
            self.fill("#why", why)
        self.press(word, "body:not(:has(#outcome[aria-busy=true])) :is(#buttons, .drawer footer)")
        self.see(".drawer .progress", "Done")

    def close(self) -> None:
        """Close the drawer."""
        self.press("Close", ".drawer")
        self.wait(lambda: not self.browser.find_elements(By.CSS_SELECTOR, ".drawer"), "the page without a drawer")

    def create(self, vm: Wanted) -> None:
        """Create a VM."""
        self.open("/new")
        self.fill("#name", vm.name)
        self.one('.sizes label:has([value=""])').click()
        self.fill("#vm-memory", str(vm.memory))
        self.choose('[name="vm_memory.unit"]', vm.unit)
        self.fill("#disk", str(vm.disk))
        self.fill("#address", vm.address)
        self.see("#outcome .diff", f"(?s){vm.name}:.*{vm.address}")
        self.apply("Create")
        self.close()
        self.see("main h1", vm.name)
        self.see(".lead p", "^Runs on")

    def confirm(self, link: str, host_key: str) -> None:
        """Accept the host key of a server that waits, and see what it would become."""
        self.press(link, "main")
        self.see(".drawer pre", f"^{re.escape(host_key)}$")
        self.press("It is the same", ".drawer footer")
        self.see("#outcome .diff ins", "installer_disks|node")

    def watch(self, vm: str) -> None:
        """See something on a VM's screen."""
        self.open(f"/vms/{vm}/console/screen")
        self.see_picture()

    def see_picture(self) -> None:
        """Wait until the screen that is open shows something."""
        self.see("#state", "^Connected")
        colours = """
            const canvas = document.querySelector("#console canvas");
            const { data } = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height);
            return new Set(new Uint32Array(data.buffer)).size;
        """
        self.wait(lambda: int(self.browser.execute_script(colours)) > 1, "a picture on the screen")

    def set_memory(self, vm: Wanted) -> None:
        """Give a VM more memory while it runs."""
        self.open(f"/vms/{vm.name}")
        self.press("Change", ".settings li:nth-child(2)")
        self.fill("#vm-memory", str(vm.more))
        self.see("#outcome .diff ins", f"vm_memory: {vm.more}{vm.unit}")
        self.apply(why="The console's test needs more")
        self.close()
        self.see(".lead p", f"{vm.more} {vm.unit}")

    def revert(self, title: str) -> None:
        """Take a change back."""
        self.open("/history")
        self.press(title, ".jobs")
        self.press("Revert", "aside.job")
        self.see(".drawer .diff ins")
        self.apply()
        self.close()

    def migrate(self, vm: str) -> str:
        """Move a VM to the first node that can take it. Return that node."""
        self.open(f"/vms/{vm}")
        self.press("Migrate", ".places")
        self.see("#to")
        goal = str(Select(self.one("#to")).first_selected_option.text)
        self.press("Move", ".drawer footer")
        self.see(".drawer .progress", "Done")
        self.close()
        self.see(".lead p", f"^Runs on {goal}")
        return goal


def terminal_text(console: Console) -> str:
    """Return the lines of the page's terminal, which draws them on a canvas."""
    script = """
        import("/static/terminal.js").then(({ terminal: { buffer: { active } } }) => arguments[0](
          Array.from({ length: active.length }, (_, row) => active.getLine(row).translateToString(true))));
    """
    return "\n".join(console.browser.execute_async_script(script))


def change_in_another_cluster(console: Console, cluster: str, vm: Wanted, author: str) -> None:
    """Find a VM in the list of all clusters, give it memory, and see who has done that in its cluster's history."""
    console.press("All VMs", ".switch")
    console.fill(".filter input", f"{cluster} {vm.name}")
    console.see("#list .pages", "^1 VM$")
    console.press(vm.name, "#list")
    console.see(".switch [aria-current]", f"^{cluster}$")
    there = Console(console.browser, f"{console.url}/clusters/{cluster}", console.patience)
    there.set_memory(vm)
    there.press("Tasks", ".bar")
    there.see(".jobs", f"(?s){vm.name}: memory.*{author}")


def move_to_cluster(console: Console, vm: str, cluster: str, **choices: str) -> None:
    """Move the VM whose page is open, with a new name for some networks and pools. End on its page there."""
    console.press("More", ".lead")
    console.press("Move to another cluster", ".lead")
    console.see("main h1", f"^Move {vm} from")
    if not console.one("main h1").text.endswith(f" {cluster}"):
        console.press(f"To {cluster} instead")
    for old, new in choices.items():
        console.choose(f'select[name$=".{old}"]', new)
    console.press("Move", "main form")
    console.see("#move .said")
    assert console.one("#move").text.endswith(f"{vm} has moved to {cluster}.\nOpen {vm}"), console.one("#move").text
    assert not console.browser.find_elements(By.CSS_SELECTOR, "#move .effects"), console.one("#move").text
    console.press(f"Open {vm}")
    console.see(".switch [aria-current]", f"^{cluster}$")
    console.see(".lead p", "^Runs on")


def journey(console: Console, vm: Wanted, lose: Callable[[str], None]) -> None:
    """Create a VM, see its screen, give it memory, move it, lose its node, and take a change back."""
    console.create(vm)
    console.watch(vm.name)
    console.set_memory(vm)
    goal = console.migrate(vm.name)
    console.open("/")
    lose(goal)
    console.see("h1", f"{goal} is lost")
    console.open(f"/vms/{vm.name}")
    console.see(".lead p", rf"^Runs on (?!{goal}\b)")
    console.revert(f"{vm.name}: memory {vm.memory} → {vm.more} {vm.unit}")
    console.open(f"/vms/{vm.name}")
    console.see(".lead p", f"{vm.memory} {vm.unit}")
