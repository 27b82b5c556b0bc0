"""A live migration that lasts long enough to be disturbed, and the faults that only hit migrations."""

from __future__ import annotations

import re
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.lab.harness.basics import expect, wait
from tests.lab.harness.cluster import Cluster
from tests.lab.harness.sampler import overlaps

PORTS, LIBVIRT = "49152-49215", "16514"
TABLE = "inet lab_migration"
# libvirt's value for no limit, in MiB/s.
UNLIMITED = 2**43 - 1
SECONDS = 120.0
CGROUPS, STARVED = Path("/sys/fs/cgroup"), "cairn-lab-starved"


def block(cluster: Cluster, node: str, *rules: str, hook: str = "input") -> None:
    """Give a node firewall rules until the cluster is healed."""
    text = f"table {TABLE} {{\nchain {hook} {{\ntype filter hook {hook} priority -10\n" + "\n".join(rules) + "\n}\n}\n"
    cluster.run(node, "nft -f -", stdin=text.encode())
    cluster.repairs.callback(cluster.on, node, f"nft delete table {TABLE}")


def refuse_migrations(cluster: Cluster, *nodes: str) -> None:
    """Let nodes refuse connections to the ports for live migration."""
    for node in nodes:
        # Only new ones: a connection from before the ports were reserved may have one of them, too.
        block(cluster, node, f"tcp dport {PORTS} tcp flags syn / syn,ack reject with tcp reset")


def process(cluster: Cluster, node: str, guest: str) -> str:
    """Return the ID of a guest's QEMU on a node; empty if there is none."""
    return str(cluster.on(node, f"cat /run/libvirt/qemu/{guest}.pid").stdout.decode().strip())


def starve(cluster: Cluster, node: str, guest: str) -> None:
    """Leave a guest's QEMU on a node no more memory. That takes a cgroup outside, because nodes can't limit memory."""
    scopes = (cluster.lab.driver.cgroup / node).rglob("cgroup.procs")
    commands = {pid: Path(f"/proc/{pid}/cmdline") for scope in scopes for pid in _text(scope).split()}
    (pid,) = (pid for pid, command in commands.items() if f"\0guest={guest}," in _text(command))
    if own := re.search(r":memory:/(.*)", _text(Path("/proc/self/cgroup"))):
        group, limits = CGROUPS / "memory" / own[1] / STARVED, {"swappiness": "0", "limit_in_bytes": "1M"}
    else:
        group, limits = CGROUPS / STARVED, {"swap.max": "0", "max": "1M"}
    group.mkdir(exist_ok=True)
    cluster.repairs.callback(_remove, group)
    for name, value in limits.items():
        (group / f"memory.{name}").write_text(value)
    (group / "cgroup.procs").write_text(pid)


def _text(path: Path) -> str:
    """Return a file of a process, which may have ended."""
    try:
        return path.read_text(errors="replace")
    except OSError:
        return ""


def _remove(group: Path) -> None:
    wait(lambda: (group / "cgroup.procs").read_text().split(), SECONDS)
    group.rmdir()


def unfinished(cluster: Cluster) -> list[str]:
    """Return what migrations have left in the table, in Pacemaker and on the nodes."""
    view = cluster.view()
    found, homes = view.get("unfinished", []) + cluster.failures(), view.get("homes", {})
    places = cluster.places()
    return found + [f"{vm} is on {set(places[vm])}" for vm in cluster.guests if places[vm] != {homes.get(vm)}]


@contextmanager
def unharmed(cluster: Cluster, *lost: str) -> Iterator[set[str]]:
    """Check that no guest runs twice or loses a record, and that only `lost` ones restart; more can be added."""
    wait(cluster.ill, 5 * SECONDS)
    runs, start, expected = cluster.runs(), time.monotonic(), set(lost)
    try:
        yield expected
    finally:
        cluster.heal()
    wait(cluster.ill, 5 * SECONDS)
    wait(lambda: unfinished(cluster), SECONDS)
    wrong = [one for one in cluster.harmed(runs) if one.removesuffix(" was restarted") not in expected]
    wrong += [f"{guest} {one}" for guest in runs for one in overlaps(cluster.sampler.seen[guest], start)]
    expect(not wrong, "; ".join(wrong))


class SlowCopy:
    """The copy of a guest at 1 MiB/s."""

    def __init__(self, cluster: Cluster, guest: str, target: str) -> None:
        """Limit the speed of the guest's next migration."""
        self.cluster, self.guest, self.source, self.target = cluster, guest, cluster.homes()[guest], target
        self.virsh("migrate-setspeed", 1)
        cluster.repairs.callback(cluster.on, self.source, f"virsh migrate-setspeed {guest} {UNLIMITED}")

    def virsh(self, command: str, *words: object) -> str:
        """Run a command of virsh for the guest on the source."""
        return self.cluster.run(self.source, " ".join(map(str, ("virsh", command, self.guest, *words))))

    def await_begin(self) -> None:
        """Wait until memory is being sent."""

        def idle() -> list[str]:
            sent = re.search(r"data_processed: [1-9]", self.virsh("domjobinfo", "--rawstats"))
            return [] if sent else [f"{self.guest} is not being copied"]

        wait(idle, SECONDS)

    def hurry(self) -> None:
        """Let the copy finish."""
        self.virsh("migrate-setspeed", UNLIMITED)

    def signal_copy(self, name: str) -> None:
        """Send a signal to the QEMU on the target, if there is one."""
        self.cluster.on(self.target, f"kill -{name} $(cat /run/libvirt/qemu/{self.guest}.pid)")

    def hold_in_last_phase(self) -> None:
        """Allow a pause for all that is left, over a slow link: the source pauses the guest, and sends on."""
        block(self.cluster, self.target, f"tcp dport {PORTS} limit rate over 1 mbytes/second drop")
        self.virsh("migrate-setmaxdowntime", 2_000_000)
        paused = f"grep -q \"<domstatus state='paused'\" /run/libvirt/qemu/{self.guest}.xml"
        wait(lambda: [] if self.cluster.succeeds(self.source, paused) else [f"{self.guest} is not paused"], 15)
