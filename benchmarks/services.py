"""Measure the time from Pacemaker's verdict on a node to the last start of its VMs, in a large cluster. Needs no lab.

Each of NODES=100 nodes is a process with the real service, and the store is three members of the real etcd, all on
loopback. The VMS=3000 guests are stand-ins, which start at once. RUNS=5 nodes are lost, one after the other.
"""

from __future__ import annotations

import json
import multiprocessing
import os
import socket
import sys
import tempfile
import time
from collections.abc import Iterable
from contextlib import ExitStack
from itertools import count
from pathlib import Path

import pytest
from _bench import Bench
from _table import TERM, members_without, spread
from ansible_collections.cairn.hci.plugins.module_utils.base import basics, library
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import bell, stored
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.members import Members
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.table import Table
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.view import RUNNING, reported
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import roster
from ansible_collections.cairn.hci.plugins.module_utils.programs.vms import service, verdicts
from ansible_collections.cairn.hci.plugins.module_utils.programs.vms.machine import Machine

from tests.lab.harness.basics import wait
from tests.unit.etcd import Cluster

NODES = [f"node{number}" for number in range(1, int(os.environ.get("NODES", "100")) + 1)]
VMS = int(os.environ.get("VMS", "3000"))
RUNS = int(os.environ.get("RUNS", "5"))
WAIT_SECONDS = 300
FORKED = multiprocessing.get_context("fork")
# How many of the last nodes are lost, and each start with its time.
LOST = FORKED.Value("i", 0, lock=False)
STARTS: multiprocessing.Queue[tuple[str, float]] = FORKED.Queue()


def members() -> Members:
    """Return what Pacemaker would say."""
    return members_without(NODES, NODES[len(NODES) - LOST.value :])


def stand_in(node: str, names: Iterable[str], patch: pytest.MonkeyPatch) -> Machine:
    """Return a machine that runs these guests, and touches nothing of this one."""
    machine, pids = Machine(), count(1)
    guests = {name: roster.Guest(next(pids), "running", "", is_marked=False, is_defined=False) for name in names}

    def start(name: str, _entry: roster.Entry) -> str:
        guests[name] = roster.Guest(next(pids), "running", "", is_marked=False, is_defined=False)
        STARTS.put((name, time.monotonic()))
        return ""

    parts = {"node": node, "members": members, "guests": guests.copy, "start": start, "entries": dict}
    parts |= {"permit": lambda: str(TERM), "wake": lambda: bell.ring([node]), "start_seconds": lambda: WAIT_SECONDS}
    parts |= {"ended_owners": set, "failed_resources": set, "unfinished_transfers": list}
    parts |= dict.fromkeys(("say", "save", "ignore", "retire_former_agent", "power_fails"), lambda *_given: None)
    for name, part in parts.items():
        patch.setattr(machine, name, part)
    return machine


def serve(node: str, names: list[str]) -> None:
    """Be a node."""
    patch, own = pytest.MonkeyPatch(), socket.socket(type=socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
    own.bind(bell.address_of(node, basics.settings()["nodes"])[1])
    machine = stand_in(node, names, patch)
    patch.setattr(service, "Machine", lambda: machine)
    patch.setattr(service, "tidy", lambda: None)
    patch.setattr(bell, "listen", lambda _node: [own])
    patch.setattr(roster, "write", lambda _path, _text: None)
    patch.setattr(library, "is_current", lambda: True)
    service.main()


def calm() -> Table:
    """Wait until the nodes report that all VMs run, and return the table."""
    with stored.opened() as store:

        def off() -> list[str]:
            reports = stored.reports(store)
            left = [name for name, vm in table.vms.items() if reported(reports, name, vm) != RUNNING]
            return [f"{len(left)} VMs don't run"] if left else []

        table = stored.read(store)
        wait(off, WAIT_SECONDS)
        return table


def lose(node: str, process: multiprocessing.process.BaseProcess) -> float:
    """Return the seconds from the verdict on a node to the last start. Fail unless each of its VMs starts once."""
    names = calm().on(node)
    process.kill()
    process.join()
    LOST.value += 1
    begin = time.monotonic()
    if why := verdicts.replace(node):
        sys.exit(why)
    starts = [STARTS.get(timeout=WAIT_SECONDS) for _name in names]
    calm()
    if sorted(name for name, _time in starts) != names or not STARTS.empty():
        sys.exit(f"The loss of {node} has not started exactly its VMs.")
    return max(moment for _name, moment in starts) - begin


def main() -> None:
    """Run the benchmark."""
    bench, first = Bench("services"), spread(NODES, VMS)
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        patch = stack.enter_context(pytest.MonkeyPatch.context())
        (folder / "etcd").mkdir()
        etcd = Cluster(folder / "etcd", patch, 3)
        stack.callback(etcd.close)
        etcd.start(etcd.nodes)
        network = etcd.nodes[0].address.rpartition(".")[0]
        nodes = {name: {"storage": f"{network}.{number}"} for number, name in enumerate(NODES, 1)}
        (folder / "ha.json").write_text(json.dumps({"pool": "vms", "nodes": nodes}))
        patch.setattr(basics, "SETTINGS", folder / "ha.json")
        patch.setattr(verdicts, "read_members", members)
        with stored.opened() as store:
            stored.amend(store, lambda table: vars(table).update(vars(first)))
        processes = {node: FORKED.Process(target=serve, args=(node, first.on(node))) for node in NODES}
        for process in processes.values():
            process.start()
            stack.callback(process.kill)
        seconds = [lose(node, processes[node]) for node in reversed(NODES[-RUNS:])]
    metric = f"from the verdict to the last start, with {len(NODES)} services and {VMS:,} stand-in guests"
    bench.add(metric, seconds, "s", target="2 s", note=f"longest {max(seconds):.2f} s")
    bench.finish()


if __name__ == "__main__":
    main()
