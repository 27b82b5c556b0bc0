"""Grow, shrink and renew a cluster while its guests write to their disks, and check that none of them is disturbed.

    PYTHONPATH=tests/faults python tests/acceptance/nodes.py INVENTORY STEP

The lab of INVENTORY needs five nodes, as in the inventory beside this program. STEPS lists the steps, which build on
each other. INVENTORY-now has the members that the cluster has now.
"""

from __future__ import annotations

import json
import re
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import yaml

from tests.lab.harness.basics import Played, expect, expect_no_change, main, play, wait
from tests.lab.harness.cluster import Cluster
from tests.lab.harness.sampler import ran_twice

ANSWER_SECONDS = 600.0
FENCED_SECONDS = 120.0
# Seconds after which Ceph gives up a node in the step `lost`.
OUT_AFTER = 30
LOCK = "/run/cairn-lock"
# The guests of the step `crowd`, which wait in their firmware. With the others, they fill four nodes of two cores.
CROWD = 30
SMALL = {"vm_image": "", "vm_disks": [], "vm_nics": [], "vm_memory": "32MiB", "vm_shutdown_timeout": 1}
# What a cluster on one server needs; without it, the defaults for three or more apply.
SINGLE: dict[str, Any] = {
    "preflight_allow_few_nodes": True,
    "ha_enabled": False,
    "ceph_pools": {"vms": {"size": 1, "min_size": 1}},
    "ceph_config": {"global": {"mon_allow_pool_size_one": "true", "osd_pool_default_size": "1"}},
}
# Everything that a node knows of the others, apart from Pacemaker's history.
TRACES = (
    "{{ cat /etc/hosts /etc/corosync/corosync.conf /usr/local/lib/cairn/ha.json /etc/libvirt/libvirtd.conf; "
    "ls /etc/pacemaker/cairn; cibadmin --query --scope configuration; ceph osd tree; ceph mon dump; ceph auth ls; "
    "ceph config-key ls | grep cairn; }} 2>/dev/null | grep -w {0}"
)
# A pool whose data is lost with any node.
SINGLE_COPY = (
    "ceph config set mon mon_allow_pool_size_one true; ceph osd pool create single 32 32 --autoscale-mode=off"
    " && ceph osd pool set single size 1 --yes-i-really-mean-it"
)
NO_SINGLE_COPY = (
    "ceph config set mon mon_allow_pool_delete true"
    " && ceph osd pool delete single single --yes-i-really-really-mean-it; ceph config rm mon mon_allow_pool_delete"
)


class Site:
    """The lab, and the inventory of the cluster as it is now."""

    def __init__(self, inventory: Path) -> None:
        """Read the inventories."""
        self.cluster = Cluster(inventory)
        self.all: dict[str, Any] = yaml.safe_load(inventory.read_text())["nodes"]["hosts"]
        self.path = inventory.with_name(f"{inventory.name}-now")
        self.tree: Any = yaml.safe_load((self.path if self.path.exists() else inventory).read_text())
        self.hosts: dict[str, Any] = self.tree["nodes"]["hosts"]
        # What the last playbook has printed.
        self.shown = ""

    def keep(self, *names: str) -> None:
        """Set the members of the inventory."""
        for name in self.all.keys() - set(names):
            self.hosts.pop(name, None)
        for name in names:
            self.hosts.setdefault(name, self.all[name])

    def save(self) -> None:
        """Write the inventory, also for the next step."""
        self.path.write_text(yaml.safe_dump(self.tree, sort_keys=False))

    def play(self, playbook: str, *words: str) -> Played:
        """Run a playbook with the present inventory."""
        self.save()
        done = play(self.path, playbook, *words)
        self.shown = done.stdout + done.stderr
        return done

    def succeed(self, playbook: str, *words: str) -> str:
        """Run a playbook that must succeed; return its output in one line."""
        done = self.play(playbook, *words)
        expect(not done.status, f"{playbook}.yml {' '.join(words)} failed")
        return done.text

    def refuse(self, sentence: str, playbook: str, *words: str) -> None:
        """Run a playbook that must refuse with a sentence before it changes anything."""
        done, what = self.play(playbook, *words), f"{playbook}.yml {' '.join(words)}"
        expect(done.status and re.search(sentence, done.text), f"{what} does not say {sentence!r}")
        expect(not done.changed, f"{what} has changed something")

    def adopt(self) -> None:
        """Add the lines to the inventory that the last playbook has shown for it."""
        lines = "".join(re.findall(r"^vms:\n(?: .*\n)+", self.shown, re.MULTILINE))
        expect(lines, "the playbook does not show the lines for the inventory")
        self.tree["vms"]["hosts"] |= yaml.safe_load(lines)["vms"]["hosts"]

    def unchanged(self) -> None:
        """Check that site.yml has nothing to change."""
        self.save()
        expect_no_change(self.path, "site")

    def ask(self, command: str) -> Any:
        """Run a Ceph command on a member and return its parsed answer."""
        return json.loads(self.cluster.ask(f"ceph {command} -f json 2>/dev/null") or "{}")

    def monitors(self) -> list[str]:
        """Return the monitors in quorum."""
        return sorted(self.ask("quorum_status").get("quorum_names", []))

    def forgotten(self, name: str) -> None:
        """Check that nothing on the other nodes mentions a node."""
        for other in self.hosts:
            left = self.cluster.on(other, TRACES.format(name)).stdout.decode()
            expect(not left, f"{other} still knows {name}:\n{left}")

    def undisturbed(self, action: Callable[[], None]) -> str:
        """Do something while the guests write; no record may be lost, and no guest may stop. Return the figure."""
        cluster = self.cluster
        cluster.install_witness()
        wait(cluster.silent, ANSWER_SECONDS)
        runs, start = cluster.runs(), time.monotonic()
        action()
        end = time.monotonic()
        wait(cluster.silent, ANSWER_SECONDS)
        wrong = cluster.harmed(runs)
        wrong += [f"{guest} {one}" for guest in runs for one in ran_twice(cluster.sampler.seen[guest], start)]
        expect(not wrong, "; ".join(wrong))
        stall = max(cluster.acks.stall(guest, start, end) for guest in runs)
        return f"{end - start:.0f} s, and disks waited at most {stall:.1f} s"

    def lose(self, name: str) -> None:
        """Cut the power of a node and its BMC, and wait until it is fenced."""

        def unfenced() -> list[str]:
            node = self.cluster.crm_mon().find(f"nodes/node[@name='{name}']")
            off = node is not None and node.get("online") == node.get("unclean") == "false"
            return [] if off else [f"{name} is not fenced"]

        self.cluster.kill_bmc(name)
        self.cluster.kill(name)
        wait(unfenced, FENCED_SECONDS)


@contextmanager
def watched_site(inventory: Path) -> Iterator[Site]:
    """Watch the guests during a step, and keep its inventory for the next one."""
    site = Site(inventory)
    with site.cluster:
        try:
            yield site
        finally:
            site.save()


# -- steps


def one(site: Site) -> str:
    """Install a cluster on one server."""
    site.keep("node1")
    site.tree["nodes"]["vars"] |= SINGLE
    start = time.monotonic()
    site.succeed("site")
    return f"{time.monotonic() - start:.0f} s"


def three(site: Site) -> str:
    """Grow from one server to three."""
    for name in SINGLE:
        site.tree["nodes"]["vars"].pop(name, None)
    # As in the handbook: back to Ceph's defaults.
    site.tree["nodes"]["vars"]["ceph_config"] = {"global": dict.fromkeys(SINGLE["ceph_config"]["global"])}
    site.keep("node1", "node2", "node3")

    def grow() -> None:
        site.succeed("site", "-e", "verify_timeout=900")
        # If copying the data takes longer than the first run waits, this one raises min_size.
        site.succeed("site")
        site.unchanged()
        pools = {pool["pool_name"]: (pool["size"], pool["min_size"]) for pool in site.ask("osd pool ls detail")}
        expect(set(pools.values()) == {(3, 2)}, f"copies: {pools}")
        expect(site.monitors() == ["node1", "node2", "node3"], f"monitors: {site.monitors()}")
        left = {one["name"] for one in site.ask("config dump")} & SINGLE["ceph_config"]["global"].keys()
        expect(not left, f"Ceph still has {left}")

    return site.undisturbed(grow)


def five(site: Site) -> str:
    """Grow from three servers to five."""
    site.keep(*site.all)

    def grow() -> None:
        site.succeed("site")
        site.unchanged()
        expect(len(site.monitors()) == 5, f"monitors: {site.monitors()}")

    return site.undisturbed(grow)


def mixed(site: Site) -> str:
    """The last server is older. Guests can't move there before their next start, and then move everywhere and back."""
    guests, (first, *others) = sorted(site.cluster.guests), site.hosts
    vms = ("-e", f"vms={','.join(guests)}")
    warning = f"{', '.join(guests)} can't move to {others[-1]} until the next start"
    expect(warning in site.succeed("site"), f"site.yml does not say {warning!r}")
    site.refuse(f"CPU features that {others[-1]} can't provide", "vm/migrate", *vms, "-e", f"to={others[-1]}")
    site.succeed("vm/power", *vms, "-e", "power=restarted")
    expect("can't move" not in site.succeed("site"), "the guests still can't move everywhere")

    def travel() -> None:
        for guest in guests:
            features = site.cluster.on(guest, "cat /proc/cpuinfo").stdout.split()
            expect(b"avx" in features and b"avx2" not in features, f"{guest} does not have the best common CPU")
        for node in (*others, first):
            site.succeed("vm/migrate", *vms, "-e", f"to={node}")
            there = site.cluster.on(node, "virsh list --name").stdout.decode().split()
            expect(sorted(there) == guests, f"{node} runs {there}")

    return f"{len(guests)} guests on {len(site.hosts)} nodes in {site.undisturbed(travel)}"


def lost(site: Site) -> str:
    """Leave a node dead, until Ceph has copied its data to the others. Maintenance must not cause that."""
    name, own = "node5", site.tree["nodes"]["vars"]
    [osd] = [one["id"] for one in site.ask("osd metadata") if one["hostname"] == name]

    def left() -> list[str]:
        [found] = [one for one in site.ask("osd dump")["osds"] if one["osd"] == osd]
        return [] if not found["up"] and not found["in"] else [f"osd.{osd} still counts"]

    def incomplete() -> list[str]:
        states = [one["state_name"] for one in site.ask("status")["pgmap"]["pgs_by_state"]]
        return [] if states == ["active+clean"] else [f"data is {', '.join(states)}"]

    own["ceph_out_after"] = OUT_AFTER
    site.succeed("site")
    site.succeed("drain", "-e", f"node={name}")
    site.cluster.kill(name)
    # Something must not happen, so there is nothing to wait for.
    time.sleep(3 * OUT_AFTER)
    expect(left(), f"a drained node was given up after {OUT_AFTER} s")
    site.cluster.start(name)
    site.succeed("undrain", "-e", f"node={name}")
    site.lose(name)
    seconds = wait(lambda: left() or incomplete(), ANSWER_SECONDS)
    site.cluster.start(name)
    wait(site.cluster.ill, ANSWER_SECONDS)
    del own["ceph_out_after"]
    site.succeed("site")
    return f"all copies are back after {seconds:.0f} s, {OUT_AFTER} s of them to wait"


def refused(site: Site) -> str:
    """Try what would lose data, a VM or a node."""
    remove = ("remove_node", "-e", "node=node5")
    site.refuse("pass the node to remove, one at a time, such as -e node=node4", "remove_node")
    site.refuse("This cluster has node1, node2, .*the last one can only", "remove_node", "-e", "node=nodde5")
    own = site.hosts.pop("node5")
    site.refuse("node5 is a running node .* playbooks/remove_node.yml", "site")
    site.hosts["node5"] = own
    site.tree["vms"]["hosts"]["web1"]["vm_nodes"] = ["node5"]
    site.refuse("web1: vm_nodes: node5 is being removed", *remove)
    del site.tree["vms"]["hosts"]["web1"]["vm_nodes"]
    site.cluster.ask(SINGLE_COPY)
    site.lose("node5")
    try:
        site.refuse(r"osd\.\d+ may hold the last copy of some data", *remove)
    finally:
        site.cluster.start("node5")
        site.cluster.ask(NO_SINGLE_COPY)
    site.succeed("site")
    return "all refused"


def alive(site: Site) -> str:
    """Remove a living node with a monitor. Four nodes need only three monitors, so another one goes, too."""

    def remove() -> None:
        site.succeed("remove_node", "-e", "node=node5")
        site.keep("node1", "node2", "node3", "node4")
        site.forgotten("node5")
        site.unchanged()
        expect(len(site.monitors()) == 3, f"monitors: {site.monitors()}")

    return site.undisturbed(remove)


def minority(site: Site) -> str:
    """Try to remove the second of three monitors while one is down."""
    first, second, _third = site.monitors()
    site.cluster.on(first, "systemctl stop ceph-mon.target")
    try:
        site.refuse(f"{second} can't be removed while {first} is down", "remove_node", "-e", f"node={second}")
    finally:
        site.cluster.on(first, "systemctl start ceph-mon.target")
    return "refused"


def dead(site: Site) -> str:
    """Remove a dead node with a monitor, which another node gets."""
    name = next(name for name in site.monitors() if name != "node1")

    def remove() -> None:
        site.succeed("remove_node", "-e", f"node={name}")
        site.keep(*(other for other in site.hosts if other != name))
        site.forgotten(name)
        site.unchanged()
        expect(site.monitors() == sorted(site.hosts), f"monitors: {site.monitors()}")

    site.lose(name)
    figure = site.undisturbed(remove)
    site.refuse("Without node1, the group nodes has 2 of the three nodes", "remove_node", "-e", "node=node1")
    return figure


def added(site: Site) -> str:
    """Add a server that has left the cluster before."""
    site.keep(*site.hosts, "node5")

    def add() -> None:
        site.succeed("site")
        site.unchanged()

    return site.undisturbed(add)


def replaced(site: Site) -> str:
    """Replace a dead node with a monitor by a server with new disks and the same name."""
    name = site.monitors()[-1]
    site.lose(name)
    site.cluster.lab.reinstall([site.cluster.nodes[name]], keep_disks=False)

    def replace() -> None:
        site.succeed("replace_node", "-e", f"node={name}")
        site.unchanged()
        expect(name in site.monitors(), f"monitors: {site.monitors()}")

    return site.undisturbed(replace)


def address(site: Site) -> str:
    """Change the storage address of a monitor."""
    name, new = site.monitors()[0], "10.93.1.200"
    site.hosts[name] = site.hosts[name] | {"network_storage_address": new}
    site.refuse("its storage address is .* playbooks/replace_node.yml", "site")

    def change() -> None:
        site.succeed("replace_node", "-e", f"node={name}")
        site.unchanged()
        expect(new in json.dumps(site.ask("mon dump")), "the monitor has its old address")

    return site.undisturbed(change)


def together(site: Site) -> str:
    """Start a second run while site.yml is at work."""
    site.cluster.ask(f"rm -f {LOCK}")
    with ThreadPoolExecutor() as pool:
        first = pool.submit(site.succeed, "site")
        wait(lambda: [] if site.cluster.ask(f"cat {LOCK}") else ["site.yml takes no lock"], FENCED_SECONDS)
        site.refuse(r"Another run is changing this cluster: \S*site.yml, started by \w+ on", "rolling_reboot")
        first.result()
    return "the second one is refused, and names the first"


def crowd(site: Site) -> str:
    """Start many small guests, and shut down a node that is full of them: all migrate, and none restarts."""
    names, name = [f"small{number}" for number in range(CROWD)], list(site.hosts)[-1]
    hosts, cluster = site.tree["vms"]["hosts"], site.cluster
    hosts |= {vm: dict(SMALL) for vm in names}
    start = time.monotonic()
    site.succeed("site")
    started = time.monotonic()
    there = [vm for vm in names if name in cluster.sampler.nodes(vm)]
    cluster.on(name, "systemctl poweroff")
    cluster.wait_off(name)
    emptied = time.monotonic()
    stopped = [vm for vm in names if any(not one.nodes for one in cluster.sampler.seen[vm] if one.time > started)]
    expect(there and not stopped, f"{name} had {len(there)} guests, and these were stopped: {stopped}")
    cluster.start(name)
    for vm in names:
        hosts[vm]["vm_state"] = "absent"
    site.succeed("site")
    for vm in names:
        del hosts[vm]
    return f"{CROWD} started in {started - start:.0f} s; {len(there)} left a node in {emptied - started:.0f} s"


STEPS = (one, three, five, mixed, lost, together, crowd, refused, alive, minority, dead, added, replaced, address)

if __name__ == "__main__":
    main(*STEPS, given=watched_site)
