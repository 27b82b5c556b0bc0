"""The lab of a test file: built once, and returned to its snapshot for each file and after each failure."""

from __future__ import annotations

import os
import shutil
import subprocess
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import pytest
import yaml
from host import CACHE, remove
from plan import lab_id

from tests.lab.harness import ROOT
from tests.lab.harness.basics import lab_py, recreate, succeed
from tests.lab.harness.cluster import ETCD
from tests.lab.harness.machines import Machines

SNAPSHOT = "converged"
READY_SECONDS = 600
JOURNALS = """
journalctl -o short-precise --since=-1h; tail -n 60 /var/log/libvirt/qemu/*.log; cat /proc/drbd; virsh domstats --nowait
"""


@dataclass(frozen=True)
class Lab:
    """A lab by the name of its inventory. Tests work with a copy of that, and may put more files beside it."""

    name: str

    @property
    def source(self) -> Path:
        """The inventory in the repository."""
        scenario = ROOT / "molecule" / self.name / "hosts"
        return scenario if scenario.exists() else ROOT / "tests/lab/inventories" / f"{self.name}.yml"

    @property
    def inventory(self) -> Path:
        """The copy."""
        return ROOT / "build" / f"lab-{self.name}" / "hosts"

    @property
    def variables(self) -> dict:
        """The variables of the inventory's group `lab`."""
        return yaml.safe_load(self.source.read_text())["lab"]["vars"]

    @property
    def environment(self) -> dict[str, str]:
        """The settings that the lab and Ansible need for it, unless the caller has chosen others."""
        wanted = {"LAB_PACKAGES": "roles", "LAB_MODULE_CACHE": 1} | self.variables.get("lab_environment", {})
        return {name: str(value) for name, value in wanted.items() if name not in os.environ}

    @property
    def _kept(self) -> Path:
        """The folder of the inventory as it was when the snapshot was taken."""
        return CACHE / "snapshots" / lab_id(self.variables["lab_name"]) / SNAPSHOT / ".inventory"

    def __call__(self, verb: str, *words: str, check: bool = True) -> str:
        """Run a command of lab.py, and return its output."""
        return lab_py(self.inventory, verb, *words, check=check)

    def copy_inventory(self) -> None:
        """Begin with the inventory of the repository, and nothing beside it."""
        remove(self.inventory.parent)
        self.inventory.parent.mkdir(parents=True)
        shutil.copy(self.source, self.inventory)

    def create(self) -> None:
        """Replace the lab with stock machines, and provide the images of its guests."""
        self.copy_inventory()
        recreate(self.inventory)
        self("guest-image")

    def has_snapshot(self) -> bool:
        """Whether `restore` is possible."""
        return self._kept.exists()

    def snapshot(self) -> None:
        """Keep the machines and the folder of the inventory, and start the cluster again."""
        machines = Machines(self.inventory)
        for name in (*machines.guests, *machines.nodes):
            if "ansible_host" in machines.variables[name]:
                machines.ask(name, "sync")
        self("snapshot", SNAPSHOT)
        shutil.copytree(self.inventory.parent, self._kept)
        self("start")
        self._await()

    def restore(self) -> None:
        """Return to the snapshot."""
        remove(self.inventory.parent)
        shutil.copytree(self._kept, self.inventory.parent)
        self("restore", SNAPSHOT)
        self._await()

    def _await(self) -> None:
        edited = self.inventory.with_name("hosts-now")
        machines = Machines(self.inventory)
        # A lab for networks alone has no cluster.
        if machines.ask(machines.nodes[0], f"ls /etc/ceph/*.conf {ETCD}"):
            succeed(edited if edited.exists() else self.inventory, "cluster_start", "-e", f"wait={READY_SECONDS}")

    def save_journals(self, folder: Path) -> None:
        """Save the journals of the nodes that answer, with the logs, consoles and counters of their guests."""
        machines = Machines(self.inventory)
        for node in machines.nodes:
            with (folder / f"{node}.log").open("wb") as file:
                command = ["timeout", "60", *machines.login(node), JOURNALS]
                subprocess.run(command, stdin=subprocess.DEVNULL, stdout=file, stderr=file, check=False)


class Labs:
    """Only one lab runs at a time, because two starve each other."""

    def __init__(self, *, keep: bool, as_is: bool) -> None:
        self.keep, self.as_is = keep, as_is
        self.lab: Lab | None = None
        # The file whose tests may go on with the lab as it is.
        self.user: Path | None = None
        self._seen: set[Lab] = set()
        self._environment = pytest.MonkeyPatch()

    def provide(self, lab: Lab, user: Path, start: str, converge: Callable[[Lab], None], *, again: bool) -> None:
        """Bring a lab into the state in which a file's tests start; `again` says that later tests need it, too."""
        if lab != self.lab:
            self.close()
            self.lab = lab
            for name, value in lab.environment.items():
                self._environment.setenv(name, value)
            if not (self.as_is and lab.inventory.exists()):
                lab.copy_inventory()
            if not (self.keep or self.as_is or lab in self._seen):
                lab("down")
            self._seen.add(lab)
        if user != self.user and not self.as_is:
            self.user = None
            self._begin(lab, start, converge, again=again)
        self.user = user

    def _begin(self, lab: Lab, start: str, converge: Callable[[Lab], None], *, again: bool) -> None:
        if start == "nothing":
            lab.copy_inventory()
        elif start == "stock":
            lab.create()
        elif lab.has_snapshot():
            lab.restore()
        else:
            lab.create()
            converge(lab)
            if again or self.keep:
                lab.snapshot()

    def close(self) -> None:
        """Remove the lab that runs."""
        if self.lab and not self.as_is:
            self.lab("down", *["--keep-snapshots"] * self.keep)
        self.lab = self.user = None
        self._environment.undo()
