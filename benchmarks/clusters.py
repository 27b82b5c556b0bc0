"""Measure the front page of all clusters and a search, with one simulated cluster and with eight.

Needs no lab. Each manager is a process with the real server, inventory and TLS; only its nodes are made up. The eight
have 100 nodes and 3,000 VMs together. A ninth has the same cluster as the first, and shows no other one.
"""

from __future__ import annotations

import ssl
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from multiprocessing import get_context
from multiprocessing.connection import Connection
from os import kill
from pathlib import Path
from signal import SIGCONT, SIGSTOP

from _bench import Bench
from cairn import client, models
from cairn.server.peers.link import network

from tests.unit.manager.demo import served
from tests.unit.manager.demo.manager import TOKEN, demo_manager

NODES = (13, 13, 13, 13, 12, 12, 12, 12)
VMS = 375  # of each
ROUNDS = 150
PAGES = {"the front page": "/clusters", "a search": "/search?text=m1", "the list of all VMs": "/clusters/vms"}
MOST = 2  # times as long as with one cluster


@dataclass(frozen=True)
class Running:
    """A manager's process."""

    pid: int
    url: str
    authority: str

    def connect(self) -> client.Cairn:
        """Return the client of its administrator."""
        return client.Cairn(self.url, TOKEN, self.authority)


def work(nodes: int, pipe: Connection) -> None:
    """Serve a manager until the pipe says something."""
    with tempfile.TemporaryDirectory() as folder:
        parts = demo_manager(Path(folder))
        parts.peers.transports = network
        state = parts.cluster.state()
        state.nodes = [state.nodes[0].model_copy(update={"name": f"node{one}"}) for one in range(nodes)]
        state.vms = [
            state.vms[one % 13].model_copy(update={"name": f"vm{one}", "node": f"node{one % nodes}"})
            for one in range(VMS)
        ]
        with served.serve(parts) as there:
            parts.inventory.reader.close()  # It needs more memory than the server, and starts again for a commit.
            pipe.send((there.url, there.authority))
            while pipe.recv():
                parts.inventory.reader.close()


@contextmanager
def manager(nodes: int) -> Iterator[tuple[Running, Connection]]:
    """Start a manager."""
    ours, theirs = get_context("fork").Pipe()
    process = get_context("fork").Process(target=work, args=(nodes, theirs))
    process.start()
    try:
        yield Running(process.pid or 0, *ours.recv()), ours
    finally:
        kill(process.pid or 0, SIGCONT)
        ours.send(False)
        process.join()


def join(home: Running, name: str, other: Running) -> None:
    """Do what `cairn cluster add` does."""
    fingerprint = client.fingerprint_of(ssl.PEM_cert_to_DER_cert(other.authority))
    with home.connect() as here, other.connect() as there:
        introduction = here.add_cluster(name, models.ClusterAddress(url=other.url, fingerprint=fingerprint))
        there.give_trust(models.Trust(name="home", hash=introduction.hash))


def await_answers(home: Running, wanted: int) -> None:
    """Wait until so many clusters answer."""
    end = time.monotonic() + 300
    with home.connect() as cairn:
        while sum(one.reach == "answers" for one in cairn.clusters()) != wanted:
            if time.monotonic() > end:
                raise TimeoutError(f"not {wanted} clusters answer: {cairn.clusters()}")
            time.sleep(0.2)
        if len(cairn.search()) != len(NODES) * VMS:
            raise LookupError("the search lacks VMs")


def compare(bench: Bench, alone: Running, home: Running, when: str) -> None:
    """Ask both managers in turn, so that whatever else the machine does slows down both."""
    with alone.connect() as one, home.connect() as eight:
        for title, path in PAGES.items():
            times: tuple[list[float], list[float]] = [], []
            for _round in range(ROUNDS):
                for found, cairn, there in zip(times, (one, eight), (alone, home), strict=True):
                    start = time.perf_counter()
                    cairn.http.get(there.url + path).raise_for_status()
                    found.append(1000 * (time.perf_counter() - start))
            base = bench.add(f"{title}, one cluster, {when}", times[0], "ms")
            figure = bench.add(f"{title}, eight clusters, {when}", times[1], "ms")
            bench.add(
                f"{title}, eight against one, {when}", [figure["value"] / base["value"]], "times", target=f"{MOST}"
            )


def main() -> None:
    """Run the benchmark."""
    bench = Bench("clusters")
    with ExitStack() as running:
        (alone, _pipe), (home, _pipe), *others = (running.enter_context(manager(one)) for one in (NODES[0], *NODES))
        for number, (other, pipe) in enumerate(others, 2):
            join(home, f"site{number}", other)
            pipe.send(True)
        await_answers(home, len(NODES))
        compare(bench, alone, home, "all answer")
        # Its port still takes connections. The first requests come before anybody has noticed.
        kill(others[-1][0].pid, SIGSTOP)
        compare(bench, alone, home, "one has just frozen")
        await_answers(home, len(NODES) - 1)
        compare(bench, alone, home, "one doesn't answer")
    bench.finish()


if __name__ == "__main__":
    main()
