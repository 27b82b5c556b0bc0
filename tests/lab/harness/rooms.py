"""A cluster in two rooms with a witness, on which a node writes records to an image."""

from __future__ import annotations

import json
import shlex
import subprocess
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from tests.lab.harness.basics import expect, wait
from tests.lab.harness.cluster import Cluster
from tests.lab.harness.site import Site

VM, ARBITER = "idle", "arbiter"
LONG = 600
RECORDS = Path(__file__).parent / "files/rbd_records.py"


class Rooms(Cluster):
    """A lab whose VMs have no system, because five nodes leave an emulated guest too little of two processors."""

    def __init__(self, inventory: Path) -> None:
        """Watch no guests. `writes` has the seconds that each record took."""
        super().__init__(inventory, group="none", slow=2)
        self.locks.close()
        self.writes: list[float] = []

    def ceph(self, words: str) -> Any:
        """Return Ceph's answer to a command."""
        return json.loads(self.ask(f"timeout 30 ceph {words} -f json"))

    def copies(self) -> set[tuple[int, int]]:
        """Return size and min_size of the pools."""
        return {(one["size"], one["min_size"]) for one in self.ceph("osd pool ls detail")}

    def unclean(self) -> list[str]:
        """Return a sentence while Ceph moves or copies data."""
        states = {one["state"] for one in self.ceph("pg ls")["pg_stats"]}
        return [f"data is {state}" for state in states if not state.startswith("active+clean") or "remapped" in state]

    def home(self) -> str:
        """Return the node that runs the VM."""
        wait(lambda: [] if len(self.sampler.nodes(VM)) == 1 else [f"{VM} does not run once"], LONG)
        return min(self.sampler.nodes(VM))

    def wait_records(self, more: int) -> None:
        """Wait until some more records are written."""
        goal = len(self.writes) + more
        wait(lambda: [] if len(self.writes) >= goal else ["writes hang"], LONG)

    @contextmanager
    def writing(self, node: str, pool: str = "vms") -> Iterator[None]:
        """Write records from a node meanwhile. Fail if one of them, or of the earlier ones, is missing at the end."""
        line = (*self._ssh(node), f"python3 -c {shlex.quote(RECORDS.read_text())} {pool} {len(self.writes)}")
        # ssh would make our own stderr non-blocking, which Ansible refuses.
        writer = subprocess.Popen(line, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        reader = threading.Thread(target=self.writes.extend, args=(map(float, writer.stdout or ()),), daemon=True)
        reader.start()
        try:
            self.wait_records(5)
            yield
            self.wait_records(30)
            if writer.stdin:
                writer.stdin.close()
            expect(not writer.wait(LONG), "records are lost")
            reader.join()
        finally:
            writer.kill()

    @contextmanager
    def without(self, *names: str) -> Iterator[float]:
        """Cut the power of nodes and their BMCs for a while. Yield the seconds until another server ran the VM."""
        others = self.nodes.keys() - {*names, ARBITER}
        with self.writing(min(others)):
            self.kill_bmc(*names)
            self.kill(*names)
            seconds = wait(lambda: [] if self.sampler.nodes(VM) & others else [f"no server runs {VM}"], LONG)
        yield seconds
        self.start(*names)
        wait(lambda: self.ill() or self.unclean(), LONG)

    def figure(self) -> str:
        """Return what the writer has seen."""
        return f"0 of {len(self.writes)} records lost, longest stall {max(self.writes):.0f} s"

    def lose_room(self, site: Site) -> str:
        """Lose the VM's room with its BMCs. site.yml must work without it, and move no data. Return the figures."""
        other = "west" if self.home().startswith("east") else "east"
        left = [ARBITER, *(name for name in self.nodes if name.startswith(other))]
        before = self.ceph("osd crush dump"), self.copies()
        with self.without(*(name for name in self.nodes if name not in left)) as seconds:
            site.keep(*left)
            site.succeed("site")
            # The lab numbers its nodes in the order of the inventory.
            site.hosts.clear()
            site.keep(*site.all)
            state = "crmadmin --status $(crmadmin --dc_lookup --quiet)"
            wait(lambda: [] if "S_IDLE" in self.ask(state) else ["the dead BMCs keep Pacemaker busy"], 120)
            expect((self.ceph("osd crush dump"), self.copies()) == before, "site.yml moves data")
        return f"{seconds:.0f} s; {self.figure()}"
