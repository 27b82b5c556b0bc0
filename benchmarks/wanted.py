"""Measure tags, rules and new VMs through each interface, from the request until it is done, against Ansible's ping.

Needs a converged lab with a manager. Its new guests halt at once, so that their emulation is not measured.
Use a new lab without LAB_MODULE_CACHE, which only speeds up the ping. The tests of a day, and this, leave a push that
nobody has applied, after which rules need site.yml.
"""

from __future__ import annotations

import json
import os
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from functools import partial
from itertools import count
from pathlib import Path

from _bench import INVENTORY, ROOT, Bench, Object, repeat, without_lab
from _tasks import LOOK_SECONDS, ping
from cairn.client import Cairn
from cairn.models import Edit, Wanted
from vms import on_nodes

from tests.console.steps import Console, start_browser
from tests.lab.day.day import Day
from tests.lab.harness.basics import HALTING, SEABIOS

RUNS = int(os.environ.get("RUNS", "3"))
MANY, TEN = 100, 10
SMALL = {"vm_image": "template", "vm_memory": "64MiB", "vm_disks": [{}], "vm_wait": 0, "vm_shutdown_timeout": 1}
OFF: list[Object] = [{"name": f"off{number}", "settings": {"vm_power": "stopped"}} for number in range(MANY)]
GUARDED = SMALL | {"vm_nics": [{"network": "lan", "groups": ["bench"]}]}
EXPORTS = "/var/tmp/cairn-bench-exports"
OF_MANAGER = "cd /proc/$(systemctl show --property=MainPID --value cairn-manager) && "
NUMBERS = count(8000)
Interface = Callable[[Object], None]


def timed(do: Callable[[], object]) -> float:
    """Return the seconds that something takes."""
    start = time.monotonic()
    do()
    return time.monotonic() - start


def tag() -> Object:
    """Return the wish for another tag."""
    return {"vms": [{"name": "guarded", "settings": {"vm_tags": [f"tag{next(NUMBERS)}"]}}]}


def rule() -> Object:
    """Return the wish for another rule."""
    return {"networks": [{"kind": "security-group", "name": "bench", "options": {"allow": [f"tcp/{next(NUMBERS)}"]}}]}


def new(vms: int, network: str = "lan") -> Object:
    """Return the wish for new VMs."""
    settings = SMALL | {"vm_nics": [{"network": network}], "vm_tags": ["new"]}
    return {"vms": [{"name": f"new{next(NUMBERS)}", "settings": settings} for _vm in range(vms)]}


class Interfaces:
    """The ways to ask for a wanted state. Each returns when that is reached."""

    def __init__(self, day: Day, cairn: Cairn, folder: Path) -> None:
        """Work in a folder outside the checkout, with only a token."""
        self.day, self.cairn, self.folder = day, cairn, folder
        (folder / "ca.pem").write_text(cairn.http.get("login/authority").raise_for_status().text)
        self.environment = os.environ | {
            "ANSIBLE_COLLECTIONS_PATH": str(ROOT / "collections"),
            "CAIRN_CA": str(folder / "ca.pem"),
            "CAIRN_TOKEN": cairn.http.headers["Authorization"].removeprefix("Bearer "),
            "CAIRN_URL": day.manager.url,
        }

    def __iter__(self) -> Iterator[tuple[str, Interface]]:
        """Yield each with its name."""
        yield from {"API": self.api, "cairn apply": self.command, "playbook": self.playbook}.items()

    def api(self, wanted: Object) -> None:
        """Ask over HTTP."""
        for change in self.cairn.establish(Wanted.model_validate(wanted)).changes:
            *_earlier, run = self.cairn.follow(self.cairn.run(change.run), LOOK_SECONDS)
            self.day.finish(run)

    def command(self, wanted: Object) -> None:
        """Ask with a file."""
        self.run(wanted, "cairn", "apply", "--yes")

    def playbook(self, wanted: Object) -> None:
        """Ask with the module."""
        tasks = [{"cairn.hci.wanted": wanted}]
        self.run([{"hosts": "localhost", "gather_facts": False, "tasks": tasks}], "ansible-playbook")

    def run(self, content: object, *command: str) -> None:
        """Run a command with a file."""
        (self.folder / "file.yml").write_text(json.dumps(content))
        quiet: Object = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        quiet["text"] = True
        done = subprocess.run([*command, "file.yml"], cwd=self.folder, env=self.environment, check=False, **quiet)
        if done.returncode:
            raise RuntimeError(done.stdout)

    def in_pings(self, do: Callable[[], object]) -> float:
        """Return how many times as long as the ping something takes, on an idle cluster."""
        self.settle()
        return timed(do) / ping()

    def settle(self) -> None:
        """Wait for the manager's runs, and keep it from beginning its upkeep in the middle of the next figure."""
        self.day.machines.run(self.day.manager.name, "touch --no-create --date='9 minutes' /var/lib/cairn/upkeep")
        self.day.settle()

    def remove_new(self) -> None:
        """Remove the VMs of `new`."""
        self.api({"vms": [{"tags": ["new"], "state": "absent", "delete_disks": True}]})


def changes(bench: Bench, ask: Interfaces) -> None:
    """Measure what changes something."""
    for name, interface in ask:
        for title, wish, target in (("a tag", tag, "1"), ("a firewall rule", rule, "3")):
            ratios = [ask.in_pings(partial(interface, wish())) for _run in range(RUNS)]
            bench.add(f"{title}: {name}, against the ping", ratios, "times as long", target=target)
        ratio = ask.in_pings(partial(interface, new(TEN)))
        bench.add(f"{TEN} VMs from a template: {name}, against the ping", [ratio], "times as long", target="5")
        ask.remove_new()
    ratios = [timed(partial(ask.api, new(1, "blue"))) / timed(partial(ask.api, new(1))) for _run in range(RUNS)]
    bench.add("a VM in an isolated network, against a plain one", ratios, "times as long", target="1.5")
    ask.remove_new()


def in_the_console(bench: Bench, ask: Interfaces) -> None:
    """Measure from the first key until the drawer says "Done"."""
    forms = (
        ("a tag", "/vms/guarded/settings/vm_tags", "#vm-tags", "tag", "1"),
        ("a firewall rule", "/networks/security-group/bench", "[name='allow.0.ports']", "", "3"),
    )
    with start_browser("--ignore-certificate-errors", "--window-size=1440,1000") as browser:
        console = Console(browser, ask.day.manager.url)
        console.log_in("admin", ask.day.manager.password)

        def change(field: str, text: str) -> None:
            console.fill(field, text)
            console.apply()

        for title, page, field, word, target in forms:
            ratios = []
            for _run in range(RUNS):
                console.open(page)
                ratios.append(ask.in_pings(partial(change, field, f"{word}{next(NUMBERS)}")))
            bench.add(f"{title}: console, against the ping", ratios, "times as long", target=target)


def no_changes(bench: Bench, ask: Interfaces) -> None:
    """Measure what changes nothing, among many VMs."""
    settings = {"vm_image": "", "vm_memory": "32MiB", "vm_disks": [], "vm_nics": [], "vm_tags": ["new"]}
    wanted = {"vms": [one | {"settings": one["settings"] | settings} for one in OFF]}
    ask.api(wanted)

    def put() -> None:
        ask.cairn.http.put("vms/guarded", json={"settings": GUARDED}).raise_for_status()

    ratios = repeat(RUNS, partial(ask.in_pings, put))
    bench.add("a PUT that changes nothing, against the ping", ratios, "times as long", target="0.3")
    for name, interface in ask:
        ratios = repeat(RUNS, partial(ask.in_pings, partial(interface, wanted)))
        bench.add(f"{MANY} VMs that need no change: {name}, against the ping", ratios, "times as long", target="3")
    ask.remove_new()


def download(bench: Bench, ask: Interfaces) -> None:
    """Measure by how much the manager grows while it passes on a small and a large file."""
    day, node = ask.day, ask.day.machines.nodes[0]
    export = ask.cairn.wait(ask.cairn.start("export", {"vm": "guarded", "to": f"{node}:{EXPORTS}", "format": "raw"}))
    name = next(one.name for one in ask.cairn.exported(export.id) if ".disk0." in one.name)
    for size in (64, 1024):
        day.machines.run(node, f"truncate --size={size}M {EXPORTS}/{name}")
        peak = partial(day.machines.run, day.manager.name, OF_MANAGER + "awk '/VmHWM/ {print $2}' status")
        day.machines.run(day.manager.name, OF_MANAGER + "echo 5 > clear_refs")
        before = int(peak())
        ask.cairn.save_exported(export.id, name, ask.folder).unlink()
        bench.add(
            f"growth of the manager during a download of {size} MiB",
            [(int(peak()) - before) / 1024],
            "MiB",
            target="32 MiB",
        )
    day.machines.run(node, f"rm -r {EXPORTS}")


def main() -> None:
    """Run the benchmark."""
    bench, day = Bench("wanted"), Day(INVENTORY)
    few, many = (without_lab("by_tag.py", vms, 200) for vms in (300, 3000))
    ratio = (
        bench.add("a list by tag among 3,000 VMs", many, "ms")["value"]
        / bench.add("a list by tag among 300 VMs", few, "ms")["value"]
    )
    bench.add("a list by tag among 3,000 VMs, against 300", [ratio], "times as long", target="2")
    day.settle()
    with day.manager.log_in() as cairn, tempfile.TemporaryDirectory() as folder:
        ask = Interfaces(day, cairn, Path(folder))
        of_nodes = {"libvirt_cpu_overcommit": MANY, "network_isolated": {"blue": {"cidr": "10.1.0.0/24"}}}
        if not any(one.name == "blue" for one in cairn.network_parts()):
            day.finish(cairn.apply(cairn.propose(Edit(host="nodes", whole_group=True, settings=of_nodes)).id))
        if not any(one.name == "template" for one in cairn.images()):
            day.do("make_image", vm=day.machines.guests[0], image="template")
        on_nodes(f"{HALTING} > /var/tmp/halting && mount --bind /var/tmp/halting {SEABIOS}")
        try:
            ask.api(rule() | {"vms": [{"name": "guarded", "settings": GUARDED}]})
            ask.remove_new()
            for part in (changes, in_the_console, download, no_changes):
                part(bench, ask)
        finally:
            on_nodes(f"umount {SEABIOS}")
        day.tidy()
    bench.finish()


if __name__ == "__main__":
    main()
