"""Measure the manager: from a click to the guest, from the cluster to the page, and what watching costs the nodes.

Needs a converged lab with a manager. VMs are created, changed and removed, also during a rolling reboot. Another one is
stopped and started a few times. For comparison, site.yml stops it, too.
"""

from __future__ import annotations

import os
import subprocess
import time
from collections.abc import Callable

from _bench import INVENTORY, ROOT, Bench, play, repeat, without_lab
from _tasks import Tasks
from cairn.client import Cairn
from cairn.models import Edit, Run, RunState, VmState
from login import find_manager

from tests.lab.harness.basics import command_line, extra_inventory, wait
from tests.lab.harness.machines import Machines

VM, RUNS, REQUESTS = "web2", int(os.environ.get("RUNS", "3")), 20
NODES, VMS = 20, 1000
WATCHED_SECONDS = 60.0
BOOT_SECONDS = 900.0
# The CPU ticks of the manager's programs on a node, with those of their children.
TICKS = "for p in $(pgrep -f '[.]watch[.]watch'); do cut -d' ' -f14-17 /proc/$p/stat; done; getconf CLK_TCK"
Wait = Callable[[], None]


class Site(Machines):
    """The lab and its manager."""

    def __init__(self, cairn: Cairn) -> None:
        """Read the inventory."""
        super().__init__(INVENTORY)
        self.cairn = cairn

    def shutdown_signal(self) -> Wait:
        """Begin to watch the VM; return what waits until its power button is pressed.

        A guest with an agent is asked by that instead, which stops as one of the first programs.
        """
        monitor = f"timeout 300 virsh qemu-monitor-event {VM} --regex --event '^(POWERDOWN|VSERPORT_CHANGE)$'"
        command = [*self.login(self.cairn.vm(VM).node), monitor]
        # ssh would make our stderr non-blocking, which ansible-playbook refuses.
        watching = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        time.sleep(3)  # virsh doesn't say when it has begun.

        def signalled() -> None:
            if watching.wait():
                raise RuntimeError(f"{VM} got no shutdown signal")

        return signalled

    def power(self, state: str) -> Run:
        """Switch the VM as the console's buttons do."""
        return self.cairn.apply(self.cairn.propose(Edit(host=VM, settings={"vm_power": state})).id)

    def start(self) -> None:
        """Start the VM and wait until it can react."""
        self.done(self.power("running"))
        wait(lambda: [] if self.boot(VM) else [f"{VM} has not booted"], BOOT_SECONDS)

    def done(self, run: Run) -> None:
        """Wait until a run has succeeded."""
        ended = self.cairn.wait(run)
        if ended.state != RunState.DONE:
            raise RuntimeError(f"{ended.title}: {ended.state}, {[each.text for each in ended.problems]}")

    def stop(self) -> float:
        """Return the seconds from the click on "Stop" to the guest's shutdown signal."""
        signalled, start = self.shutdown_signal(), time.monotonic()
        run = self.power("stopped")
        signalled()
        taken = time.monotonic() - start
        self.done(run)
        self.start()
        return taken

    def stop_with_site(self) -> float:
        """Return the seconds of the same change through site.yml."""
        # The runs before have changed the manager's inventory.
        command = command_line(INVENTORY, "site", "-e", "manager_ignored=true")
        with extra_inventory({"vms": {"hosts": {VM: {"vm_power": "stopped"}}}}) as changed:
            signalled, start = self.shutdown_signal(), time.monotonic()
            with subprocess.Popen([*command, "-i", changed], cwd=ROOT, stdout=subprocess.DEVNULL) as run:
                signalled()
                taken = time.monotonic() - start
                run.wait()
        subprocess.run(command, cwd=ROOT, stdout=subprocess.DEVNULL, check=True)
        return taken

    def news(self) -> float:
        """Return the seconds from an event in the cluster to the open page."""
        node = self.cairn.vm(VM).node
        with self.cairn.http.stream("GET", f"{self.cairn.http.base_url.copy_with(path='/live')}?part=vms") as page:
            lines = (line for line in page.iter_lines() if line.startswith("data:"))
            # The page may still show the pause of the last round.
            next(line for line in lines if VmState.PAUSED not in line)
            start = time.monotonic()
            self.run(node, f"virsh -q suspend {VM}")
            try:
                next(line for line in lines if VmState.PAUSED in line)
                return time.monotonic() - start
            finally:
                self.run(node, f"virsh -q resume {VM}")

    def ticks(self) -> float:
        """Return the CPU seconds that watching has cost the nodes so far, on average."""
        shown = [result["result"]["stdout"].split() for result in play([{"ansible.builtin.shell": TICKS}], "nodes")]
        return sum(sum(map(int, words[:-1])) / int(words[-1]) for words in shown) / len(shown)

    def watching(self) -> float:
        """Return the share of a core, in percent, that watching costs a node while a page is open."""
        with self.cairn.http.stream("GET", "events"):
            start, before = time.monotonic(), self.ticks()
            time.sleep(WATCHED_SECONDS)
            return 100 * (self.ticks() - before) / (time.monotonic() - start)


def one_change(bench: Bench) -> None:
    """Measure what the change of one VM costs among many."""
    small, *larger = (without_lab("one_change.py", *size) for size in ((10, 300), (10, 3000), (100, 3000)))
    for one in larger:
        title = f"processor time of one change with {one['nodes']} nodes and 3,000 VMs, against 10 and 300"
        bench.add(title, [one["seconds"]["all"] / small["seconds"]["all"]], "times as much", target="2")
    bench.add("memory that a proposal keeps with 3,000 VMs", [larger[-1]["kept_mib"]], "MiB")


def main() -> None:
    """Run the benchmark."""
    bench = Bench("manager")
    bench.add(f"cluster page with {VMS} VMs", without_lab("many_vms.py", NODES, VMS, REQUESTS), "ms", target="200 ms")
    one_change(bench)
    with find_manager(INVENTORY).log_in() as cairn:
        site = Site(cairn)
        bench.add("load on a node that the manager watches", [site.watching()], "% of a core", target="2 %")
        bench.add("an event shows on an open page", repeat(RUNS, site.news), "s", target="2 s")
        tasks = Tasks(cairn)
        alone = tasks.alone(bench, RUNS)
        click = bench.add("from a click on Stop to the shutdown signal", repeat(RUNS, site.stop), "s", target="3 s")
        bench.add("stopping a VM through site.yml", [site.stop_with_site()], "s", against=click)
        tasks.beside_reboot(bench, alone)
    bench.finish()


if __name__ == "__main__":
    main()
