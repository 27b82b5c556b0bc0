"""Use the manager of a lab as people do, and kill it while it works.

    PYTHONPATH=tests/faults:. python tests/acceptance/console.py INVENTORY STEP

The lab of INVENTORY must be converged.
"""

from __future__ import annotations

import os
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from itertools import cycle
from pathlib import Path

from cairn.client import Cairn
from cairn.errors import Refused, Unavailable
from cairn.models import Run, RunState
from login import Manager, find_manager

from lab import Lab
from tests.console.steps import Console, Wanted, journey, start_browser
from tests.lab.harness.basics import ROOT, expect, main, succeed, wait

# Guests are emulated, and need a minute or two to boot.
PATIENCE = 600.0
AWAY = 300.0
PICTURES = ROOT / "build/field"
VM = "web2"


def done(run: Run) -> None:
    """Check that a run has succeeded."""
    expect(run.state == RunState.DONE, f"{run.title} is {run.state}: {[each.text for each in run.problems]}")


@contextmanager
def browser(manager: Manager) -> Iterator[Console]:
    """Log in with a browser."""
    chrome = start_browser("--ignore-certificate-errors")
    try:
        console = Console(chrome, manager.url, PATIENCE)
        console.log_in("admin", manager.password)
        yield console
    finally:
        chrome.quit()


def life(inventory: Path) -> str:
    """Create a VM in the console, see it boot, give it memory, move it, kill its node, and revert the change."""
    lab, start = Lab(inventory), time.monotonic()
    vm = Wanted("web3", memory=384, more=512, unit="MiB", disk=4)
    with browser(find_manager(inventory)) as console:
        try:
            journey(console, vm, lambda node: lab.driver.kill(lab.select(node)))
        finally:
            console.browser.save_screenshot(str(PICTURES / "life.png"))
    return f"{time.monotonic() - start:.0f} s"


def killed(inventory: Path) -> str:
    """Kill the manager in the middle of a run, and run that again."""
    manager, lab = find_manager(inventory), Lab(inventory)
    with manager.log_in() as cairn:
        run = next(each for each in cairn.follow(cairn.start("site", {})) if len(each.steps) > 1)
        lab.driver.kill(lab.select(manager.name))
        lab.start(lab.select(manager.name))
        back = wait(lambda: away(cairn), AWAY)
        state = cairn.run(run.id).state
        expect(state == RunState.INTERRUPTED, f"the run is shown as {state}")
        done(cairn.wait(cairn.start("site", {})))
    return f"back after {back:.0f} s, and running it again finished it"


def away(cairn: Cairn) -> list[str]:
    """Return why the manager can't be used, if so."""
    try:
        cairn.me()
    except (Unavailable, Refused) as error:
        return [str(error)]
    return []


def elsewhere(cairn: Cairn, node: str) -> list[str]:
    """Return where the VM is, unless that is the node."""
    found = cairn.vm(VM).node
    return [] if found == node else [f"{VM} is on {found or 'no node'}, not on {node}"]


def ways(inventory: Path) -> str:
    """Move a VM by console, API, command line and ansible-playbook, with the same result."""
    manager = find_manager(inventory)
    with manager.log_in() as cairn, browser(manager) as console, tempfile.TemporaryDirectory() as home:
        trust = Path(home, "authority.pem")
        trust.write_text(manager.authority)
        token = cairn.http.headers["Authorization"].removeprefix("Bearer ")
        environment = os.environ | {"CAIRN_URL": manager.url, "CAIRN_TOKEN": token, "SSL_CERT_FILE": str(trust)}

        def command(*words: str) -> None:
            finished = subprocess.run(words, cwd=ROOT, env=environment, capture_output=True, text=True, check=False)
            expect(finished.returncode == 0, f"{' '.join(words)}: {finished.stdout[-500:]} {finished.stderr[-500:]}")

        by: dict[str, Callable[[str], object]] = {
            "API": lambda node: done(cairn.wait(cairn.start("migrate", {"vms": [VM], "to": node}))),
            "command line": lambda node: command("cairn", "vm", "migrate", VM, "--to", node),
            "ansible-playbook": lambda node: succeed(inventory, "vm/migrate", "-e", f"vms={VM} to={node}"),
        }
        nodes = cycle(sorted(node.name for node in cairn.nodes()))
        for way, migrate in by.items():
            goal = next(node for node in nodes if node != cairn.vm(VM).node)
            migrate(goal)
            wait(partial(elsewhere, cairn, goal), 10)
            print(f"{way}: {VM} is on {goal}", flush=True)
        wait(partial(elsewhere, cairn, console.migrate(VM)), 10)
    return f"{', '.join(by)} and console: each moved {VM}"


if __name__ == "__main__":
    main(life, killed, ways)
