"""The cluster of the second year, and its administrator, who only knows the handbook."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from tests.lab.harness.basics import HALTING, SEABIOS, expect, wait
from tests.lab.harness.rooms import ARBITER, LONG, Rooms
from tests.lab.harness.sampler import ran_twice
from tests.lab.harness.site import Site

# The node that writes records, and the one that stands for the handbook's node2.
WRITER, NODE = "east1", "west2"
PLAYBOOK = "ansible-playbook playbooks/"


class Year(Rooms):
    """Two rooms with many small VMs."""

    def __init__(self, site: Site, count: int, record: Callable[[str, str], None]) -> None:
        """`count` is the number of VMs, and `record` takes figures."""
        super().__init__(site.path)
        self.site, self.count, self.record = site, count, record
        self.vms = site.tree["vms"]["hosts"]
        self.servers = self.nodes.keys() - {ARBITER}

    def enter(self, command: str, node: str = "") -> str:
        """Run a command that must succeed, by default on a monitor."""
        return self.run(node or self.leader(), command, seconds=LONG)

    def follow(self, page: str, *commands: str, node: str = "") -> None:
        """Run commands from a page of the handbook. A unit test checks that it has them."""
        for command in commands:
            print(f"{page}.md: {command}")
            if command.startswith(PLAYBOOK):
                playbook, *words = command.removeprefix(PLAYBOOK).replace("node2", NODE).split()
                self.site.succeed(playbook.removesuffix(".yml"), *words)
            else:
                self.enter(command, node)

    def replace_firmware(self) -> None:
        """Make VMs halt at once."""
        for node in self.servers:
            self.enter(f"{HALTING} > {SEABIOS}", node)

    def expect_status(self, *symptoms: str) -> None:
        """Fail unless status.yml says what is wrong."""
        text = self.site.succeed("status")
        for symptom in symptoms:
            expect(symptom in text, f"status.yml does not say {symptom!r}")

    @contextmanager
    def undisturbed(self, event: str) -> Iterator[None]:
        """Fail if a VM stops or runs twice meanwhile, if a record is lost, or if site.yml has work left afterwards."""
        with self.writing(WRITER):
            wait(lambda: [f"{vm} does not run" for vm in self.vms if not self.sampler.nodes(vm)], LONG)
            since = time.monotonic()
            yield
            seconds = time.monotonic() - since
            self.site.unchanged()
            for vm in self.vms:
                seen = self.sampler.seen[vm]
                expect(all(one.nodes for one in seen if one.time > since), f"{vm} was stopped")
                twice = ran_twice(seen, since)
                expect(not twice, f"{vm} {'; '.join(twice)}")
        self.record(f"{event}, with {self.count} VMs", f"{seconds:.0f} s; {self.figure()}")
