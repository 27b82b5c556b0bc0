"""The console in a browser, with the demo's cluster."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

import httpx
from selenium.webdriver import ActionChains
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys

from tests.unit.plugins.module_utils.engines.image.appliances import drive, envelope, item, ova, raw, system

from .steps import Console, Wanted, journey

AXE = Path(__file__).parents[2] / "build/console/axe/axe_playwright_python/axe.min.js"
PAGES = [
    "/",
    "/?without=node1",
    "/vms",
    "/vms/erp1",
    "/vms/erp1/settings/vm_memory",
    "/vms/erp1/settings",
    "/vms/erp1/console/serial",
    "/vms/erp1/saved",
    "/vms/erp1/remove",
    "/vms/erp1/rename",
    "/vms/erp1/settings/vm_backup,vm_backup_keep,vm_backup_test",
    "/vms/web1,db1/power/powered_off",
    "/nodes/node1",
    "/nodes/node1/hardware",
    "/nodes/node1/journal",
    "/newcomers/192.0.2.14",
    "/storage",
    "/storage/confirm?verb=restore_from_trash&image=vms/ci9.disk0&identity=4d2290aa13fe",
    "/networks",
    "/networks/new/security-group",
    "/history",
    "/alerts",
    "/setup",
    "/backups",
    "/backups/repository",
    "/pools",
    "/quotas",
    "/new",
    "/new?source=erp1",
    "/images",
    "/images/debian-13",
    "/import",
    "/vmware",
    "/do",
    "/do/drain?node=node1",
    "/handbook/maintenance/drain",
    "/search?text=web",
    "/me",
    "/users",
    "/users/ops2",
]


def test_everybody_can_use_it(console: Console, resize: Callable[..., None]) -> None:
    """Labels, roles and contrast are right, in light and dark, and nothing scrolls sideways on a phone."""
    found = flaws(console, resize, PAGES)
    assert not found, "\n".join(found)


def flaws(console: Console, resize: Callable[..., None], pages: list[str]) -> list[str]:
    """Return what is wrong with some pages."""
    check = """
        const [rules, done] = arguments;
        const told = ({ help, nodes }) => `${help}: ${nodes.map(({ html }) => html).join(" ").slice(0, 400)}`;
        axe.run(rules.length ? { runOnly: rules } : {})
          .then(({ violations }) => violations.filter(({ impact }) => /serious|critical/.test(impact)).map(told))
          .then(done);
    """
    found = []
    for path in pages:
        resize(1440)
        console.open(path)
        # A prediction that is on its way is pale on purpose.
        console.wait(lambda: not console.browser.find_elements(By.CSS_SELECTOR, "[aria-busy=true]"), "the prediction")
        console.browser.execute_script(AXE.read_text(encoding="utf-8"))
        found += [f"{path}: {text}" for text in console.browser.execute_async_script(check, [])]
        ids = console.browser.execute_script("return [...document.querySelectorAll('[id]')].map(({ id }) => id)")
        found += [f"{path}: the ID {one} is there twice" for one in set(ids) if ids.count(one) > 1]
        resize(390, "dark")
        found += [f"{path}, dark: {text}" for text in console.browser.execute_async_script(check, ["color-contrast"])]
        wide = console.browser.execute_script("return document.documentElement.scrollWidth - innerWidth")
        found += [f"{path}: {wide} pixels too wide for a phone"] if wide > 0 else []
    return found


def test_keyboard(console: Console) -> None:
    """The slash finds, Escape and the browser's Back close the drawer."""
    body = console.one("body")
    body.send_keys("/")
    console.browser.switch_to.active_element.send_keys("erp1" + Keys.ENTER)
    console.see("h1", "erp1")
    for way in (lambda: console.one("body").send_keys(Keys.ESCAPE), console.browser.back):
        console.press("Stop", ".actions")
        console.see(".drawer h1", "erp1: stop")
        assert console.browser.current_url.endswith("/vms/erp1/power/stopped")
        way()
        console.wait(lambda: not console.browser.find_elements(By.CSS_SELECTOR, ".drawer"), "the page itself")
        assert console.browser.current_url.endswith("/vms/erp1")


def test_a_drawer_has_its_address_as_soon_as_it_shows(console: Console) -> None:
    """Otherwise a quick Back leaves the page."""
    console.open("/vms/erp1")
    console.browser.execute_script("""
        new MutationObserver(() => { window.shownAt ??= location.pathname; })
          .observe(document.querySelector("#drawer"), { childList: true });
    """)
    console.press("Stop", ".actions")
    console.see(".drawer h1", "erp1: stop")
    assert console.browser.execute_script("return window.shownAt") == "/vms/erp1/power/stopped"


def test_a_stop_is_seen_on_other_pages(console: Console) -> None:
    """What happens in the cluster appears on all open pages by itself."""
    console.open("/vms?text=proxy1")
    first = console.browser.current_window_handle
    console.browser.switch_to.new_window("tab")
    console.open("/vms/proxy1/power/stopped")
    console.press("Stop", ".drawer footer")
    console.see(".drawer .progress", "Done")
    console.see(".lead p", "^Off, on purpose")
    console.browser.close()
    console.browser.switch_to.window(first)
    console.see("table", "off, on purpose")


def test_a_selection_outlasts_news_and_is_stopped(console: Console) -> None:
    """What is ticked stays so, although the list follows the cluster."""
    console.open("/vms?text=db")
    console.press("All 2", ".selection")
    for power, text in (("Stop", "off, on purpose"), ("Start", "running")):
        console.see("[data-selected]", "2 selected")
        console.press(power, ".selection")
        console.see(".drawer h1", f"db1 and db2: {power.lower()}")
        console.press(power, ".drawer footer")
        console.see(".drawer .progress", "Done")
        console.close()
        console.see("table", f"(?s){text}.*{text}")


def test_a_snapshot_is_checked_while_its_name_is_typed(console: Console) -> None:
    console.open("/vms/erp1")
    console.press("Snapshot", ".actions")
    console.fill("#snapshot", "before upgrade")
    console.see("#problem-snapshot", "already")
    console.fill("#snapshot", "before update")
    console.press("Take snapshot", ".drawer footer")
    console.see(".drawer h1", "erp1: snapshot before-update")
    console.close()
    console.press("More", ".actions")
    console.press("Reset", ".menu")
    console.see(".drawer .warn", "is lost")


def test_a_typed_size_replaces_the_present_one(console: Console) -> None:
    """The drawer gives the field the focus, whether a click has opened it or its address."""
    for path, link in (("/vms/erp1", "Enlarge"), ("/vms/erp1/items/vm_disks/0", "")):
        console.open(path)
        if link:
            console.press(link, "main")
        console.wait(lambda: console.browser.switch_to.active_element == console.one("#size"), "the focus")
        ActionChains(console.browser).send_keys("50").perform()
        assert console.one("#size").get_attribute("value") == "50"


def test_a_phone_shows_the_chosen_line_of_the_history_first(console: Console, resize: Callable[..., None]) -> None:
    resize(390)
    for path, first in (("/history", False), ("/history/failover-1", True)):
        console.open(path)
        assert (console.one("aside.job").rect["y"] < console.one(".jobs").rect["y"]) == first


def test_two_people_change_the_same(console: Console) -> None:
    """The second one sees the first one's change before anything is applied."""
    console.open("/vms/web1/settings/vm_memory")
    console.fill("#vm-memory", "8")
    console.see("#outcome .diff ins", "vm_memory: 8GiB")
    with httpx.Client(base_url=f"{console.url}/api/v1", timeout=60) as other:
        token = other.post("/login", json={"name": "shop1", "password": "cairn"}).json()["token"]
        other.headers["Authorization"] = f"Bearer {token}"
        edit = {"host": "web1", "settings": {"vm_vcpus": 3}}
        change = other.post("/changes", json={"edits": [edit]}).json()["id"]
        assert other.post(f"/changes/{change}/apply").status_code == 202
    console.press("Apply", ".drawer footer")
    console.see(".drawer .trouble", "shop1 has changed web1 meanwhile")
    console.see(".drawer .diff", "vm_vcpus: 3")
    assert console.one("#vm-memory").get_attribute("value") == "8"
    console.apply()
    console.see(".lead p", "3 CPUs, 8 GiB")


def test_a_new_vm_from_a_backup(console: Console) -> None:
    """It has the settings of the original, but a name and an address of its own."""
    console.open("/vms/erp1")
    console.see(".points .snapshot", "before-upgrade")
    console.press("Restore or clone from one")
    console.see(".drawer h1", "erp1: restore or clone")
    console.press("New VM", ".drawer li:nth-child(3)")
    console.see("main h1", "New VM from erp1")
    console.see("#outcome .diff", "vm_from: ['\"]?backup:erp1@")
    console.apply("Create")
    console.close()
    console.see("main h1", "erp2")
    console.see(".lead p", "4 CPUs, 16 GiB")


def test_roles(console: Console) -> None:
    """What somebody may never do isn't shown, and a tenant only sees their VMs."""
    console.log_in("audit1", "cairn")
    console.open("/vms/erp1")
    assert not console.browser.find_elements(By.LINK_TEXT, "Stop")
    assert not console.browser.find_elements(By.LINK_TEXT, "New VM")
    console.log_in("shop1", "cairn")
    console.see("table", "web1")
    rows = console.browser.find_elements(By.CSS_SELECTOR, "tbody tr td:first-child")
    assert [row.text for row in rows] == ["web1", "web2"]


def test_from_a_new_vm_to_a_lost_node(console: Console, lose: Callable[[str], None]) -> None:
    journey(console, Wanted(), lose)


def test_a_waiting_server_is_offered_as_a_node(console: Console) -> None:
    console.confirm("Make it a node", "SHA256:g/ZdNCXjDue80Hj9urnVOu9lX+U3AaNRyy8jnI+e1aI")
    console.see("#outcome .effects", "node4 gets Debian on ata-A and ata-B")
    console.fill("#name", "web1")
    console.see("#outcome", "The inventory has web1 already")


def test_an_imported_vm_gets_into_the_inventory_with_one_click(console: Console) -> None:
    console.open("/do/import")
    console.fill("#vm", "appl")
    console.fill("#source", "/srv/appl.ova")
    console.press("Import", ".drawer footer")
    console.see(".drawer footer", "Add appl to the inventory")
    console.open("/vms/appl")
    console.see(".lead .warn", "The inventory does not have appl")
    console.press("Add appl to the inventory", ".actions")
    console.see(".drawer .progress", "Done")
    console.close()
    console.see(".settings", r"Memory\s+2 GiB")


def test_vms_of_vcenter_are_checked_and_imported_with_one_password(console: Console) -> None:
    console.open("/vmware")
    for field, text in {"#source": "vmware://root@esxi1", "#url-password": "S3cret", "#machines": "web*"}.items():
        console.fill(field, text)
    console.press("Check", "#fields")
    console.press("Shut down and import", "#outcome")
    console.see(".drawer", "imported from")


def test_an_upload_becomes_an_image(console: Console, tmp_path: Path) -> None:
    file = tmp_path / "rescue.iso"
    file.write_text("<html>")
    console.open("/images")
    console.one("#file").send_keys(str(file))
    console.see("#problem-file", "rescue.iso is a web page")
    console.browser.get_log("browser")  # It has noted the refusal.
    file.write_bytes((bytes(32769) + b"CD001").ljust(2 << 20, b"\0"))
    console.one("#file").send_keys(str(file))
    console.see("#outcome .diff", "rescue:")
    console.apply()
    console.close()
    console.see(".images", r"rescue\s+CD\s+an upload")


def test_an_uploaded_machine_ends_in_the_inventory(console: Console, tmp_path: Path) -> None:
    description = envelope(system(drive("a") + item(10, Connection="VM Network") + item(35, ElementName="sound")))
    console.open("/import")
    console.one("#file").send_keys(ova(tmp_path / "box.ova", {"box.ovf": description, "a.img": raw()}))
    console.see("#problem-network", "choose one")
    console.choose("#network", "lan")
    console.see("#outcome", "(?s)Not carried over.*sound")
    console.press("Import", "main")
    console.see(".drawer .progress", "Done")
    console.open("/history")
    console.see(".jobs", "box: added to the inventory")


def test_a_vm_to_install_from_a_cd(console: Console) -> None:
    console.open("/new")
    console.fill("#name", "win1")
    console.choose("#image", "Install from the CD windows-2025")
    console.one(".systems label:has([value=windows])").click()
    assert (console.one("#drivers").is_displayed(), console.one("#keys").is_displayed()) == (True, False)
    console.see("#outcome .diff", r"(?s)vm_image: ''.*vm_os: windows.*vm_cdroms: \[windows-2025\]")
    console.see("#note-network", "Its own system sets the address")


def test_the_serial_console_sends_only_what_is_typed(console: Console) -> None:
    """The terminal would answer the questions that the guest has asked while it booted."""
    spy = """
        window.traffic = { sent: "", heard: "" };
        const text = new TextDecoder();
        window.WebSocket = class extends WebSocket {
          constructor(address) {
            super(address);
            this.addEventListener("message", ({ data }) => { traffic.heard += text.decode(data); });
          }
          send(data) { traffic.sent += text.decode(data); super.send(data); }
        };
    """
    browser: Any = console.browser
    script = browser.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": spy})
    console.open("/vms/erp1/console/serial")
    browser.execute_cdp_cmd("Page.removeScriptToEvaluateOnNewDocument", script)
    for heard, typed in (("login: ", "root"), ("login: root", "!"), ("root!", "")):
        console.wait(partial(browser.execute_script, "return traffic.heard.endsWith(arguments[0])", heard), heard)
        console.one("#console textarea").send_keys(typed)
    assert browser.execute_script("return traffic.sent") == "root!"
