"""Steps about backups: see data.py.

The repository is on the first node, on a file system of its own. The VMs are small ones that never run, except in the
first steps, which use the lab's guests.
"""

from __future__ import annotations

import json
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Any

from nodes import Site

from tests.lab.harness.basics import expect, wait
from tests.lab.harness.cluster import benchmark

PORT, FOLDER = 8000, "/srv/cairn-backup-test"
PASSWORD = "a secret of the lab"
SERVER = """
apt-get install -y -qq --no-install-recommends restic-rest-server >/dev/null 2>&1
mkdir -p {0}; mountpoint -q {0} || mount -t tmpfs -o size=3G cairn-backup-test {0}
systemctl reset-failed cairn-backup-test 2>/dev/null
systemd-run --quiet --unit=cairn-backup-test restic-rest-server --path {0} --listen :{1} --no-auth
"""
DOMAIN = """
<domain type='qemu'><name>{0}</name><memory>65536</memory><os><type>hvm</type></os><devices>
<disk type='network'><source protocol='rbd' name='vms/{0}.disk0'/><target dev='vda' bus='virtio'/></disk>
</devices></domain>
"""
# Runs the lines in the text of a backup.
JOIN = "sed -n 's/^    //p' RESTORE.txt | grep -v '[.]raw:' > join && sh -e join"
# Holds a node in the middle of its next backup.
CATCH = "until pkill -STOP -f '^restic backup . --json'; do sleep 0.1; done"
PROGRAM = Path(__file__).with_name("remote").joinpath("data_node.py").read_bytes()
NIGHT_SECONDS = 900.0


class Backups:
    """Backups of small VMs on the lab."""

    def __init__(self, site: Site) -> None:
        """Start the repository's server, and let the nodes use it."""
        self.site, self.cluster = site, site.cluster
        self.nodes = list(site.hosts)
        self.home = self.nodes[0]
        self.address = f"{site.hosts[self.home]['ansible_host']}:{PORT}"
        self.repository = f"rest:http://{self.address}/lab/"
        # The repository keeps the backups of earlier steps.
        self.name = f"small{time.time():.0f}"
        self.serve()

    def on(self, node: str, command: str) -> str:
        """Run a command that must succeed."""
        return self.cluster.run(node, command, seconds=NIGHT_SECONDS)

    def run(self, verb: str, *words: object, node: str = "") -> None:
        """Run a verb of data_node.py."""
        line = " ".join(("python3 -", verb, *map(str, words)))
        self.cluster.run(node or self.home, line, stdin=PROGRAM, seconds=NIGHT_SECONDS)

    @contextmanager
    def injected(self, fault: str) -> Iterator[None]:
        """Give the backup service a fault of data_node.py for a while."""
        try:
            self.run(fault, "yes")
            yield
        finally:
            self.run(fault, "no")

    def serve(self) -> None:
        """Start the server, unless it runs."""
        if not self.cluster.succeeds(self.home, "systemctl is-active -q cairn-backup-test"):
            self.on(self.home, SERVER.format(FOLDER, PORT))

    def set_up(self) -> None:
        """Let site.yml configure the nodes."""
        own = {"backup_repository": self.repository, "backup_password": PASSWORD, "backup_window": "00:00-23:59"}
        self.site.tree["nodes"]["vars"] |= own
        self.site.succeed("site")

    def restic(self, *words: str, node: str = "") -> str:
        """Run restic by itself, as somebody would who has nothing else."""
        secrets = f"RESTIC_REPOSITORY={self.repository} RESTIC_PASSWORD='{PASSWORD}'"
        return self.on(node or self.home, f"{secrets} restic {' '.join(words)}")

    def points(self, name: str) -> list[Any]:
        """Return restic's snapshots of a VM."""
        found: list[Any] = json.loads(self.restic("snapshots", "--no-lock", "--json", "--host", name))
        return found

    def record(self, name: str) -> Any:
        """Return what the cluster knows of a VM's backups."""
        read = f": > /tmp/r; rados -p vms getomapval cairn.backups {name} /tmp/r >/dev/null; cat /tmp/r"
        return json.loads(self.on(self.home, read) or "{}")

    def create(self, name: str, node: str = "", size: int = 24) -> None:
        """Create a small VM, with data in a third of its disk."""
        self.on(self.home, f"rbd create --size {size} vms/{name}.disk0")
        self.run("write", f"{name}.disk0", 0, size // 3)
        self.on(node or self.home, f'echo "{DOMAIN.format(name)}" > /tmp/d.xml; virsh -q define /tmp/d.xml')

    def remove(self, *names: str) -> None:
        """Remove small VMs with all that they have, and let the nodes back up the others again."""
        self.choose()
        for node in self.nodes:
            self.cluster.on(node, f"for name in {' '.join(names)}; do virsh -q undefine $name; done")
        for name in names:
            self.on(self.home, f"rbd snap purge --no-progress vms/{name}.disk0; rbd rm --no-progress vms/{name}.disk0")
            self.cluster.on(self.home, f"rados -p vms rmomapkey cairn.backups {name}")

    def choose(self, *names: str) -> None:
        """Let the nodes back up exactly these VMs."""
        for node in self.nodes:
            self.run("choose", *names, node=node)

    def back_up(self, name: str) -> str:
        """Back up a VM now; return the reason if that fails."""
        self.run("request", name)
        self.cluster.on(self.home, "systemctl start cairn-backup.service", seconds=NIGHT_SECONDS)
        return str(self.record(name).get("problem", ""))

    def equal(self, name: str) -> None:
        """Restore a VM's last backup with restic and the lines in its text, and compare it with the RBD snapshot."""
        point = json.loads(self.on(self.home, f"cairn-backup points {name} newest"))
        snapshot = point["snapshot"]
        self.on(self.home, "rm -rf /tmp/back; mkdir /tmp/back")
        self.restic("dump", point["id"], "/RESTORE.txt", "> /tmp/back/RESTORE.txt")
        secrets = f"export RESTIC_PASSWORD='{PASSWORD}'"
        self.on(self.home, f"cd /tmp/back && {secrets} && {JOIN}")
        source = f"rbd export --no-progress vms/{name}.disk0@{snapshot} -"
        sums = self.on(self.home, f"sha256sum < /tmp/back/disk0.raw; {source} | sha256sum; rm -r /tmp/back").split()
        expect(sums[0] == sums[2], f"{name}: the restored disk differs from snapshot {snapshot}")


@contextmanager
def small_vm(site: Site) -> Iterator[Backups]:
    """Let the nodes back up nothing but a new small VM, and remove that afterwards."""
    own = Backups(site)
    own.create(own.name)
    try:
        own.choose(own.name)
        yield own
    finally:
        own.remove(own.name)


# -- steps


def backup(site: Site) -> str:
    """Back up the lab's guests for the first time, and once more, when only what has changed is read."""
    own = Backups(site)
    own.set_up()
    names, figures = ",".join(site.cluster.guests), []
    for _time in range(2):
        start = time.monotonic()
        site.succeed("vm/backup", "-e", f"vms={names}")
        read = [own.points(name)[-1]["summary"] for name in site.cluster.guests]
        files = sum(one["files_new"] + one["files_changed"] for one in read)
        figures.append(f"{time.monotonic() - start:.0f} s, {files} files read")
    for name in site.cluster.guests:
        own.equal(name)
    site.unchanged()
    return "; again: ".join(figures)


def refusals(site: Site) -> str:
    """Give wrong input, a wrong password, and a repository that does not answer; each is said at once."""
    own = Backups(site)
    own.set_up()
    values = site.tree["nodes"]["vars"]
    for change, sentence in (
        ({"backup_repository": "nas:/backup"}, "is not a repository"),
        ({"backup_password": None}, "needs backup_password"),
        ({"backup_password": "another"}, "its password is not backup_password"),
        ({"backup_repository": own.repository.replace(str(PORT), "1")}, "it is unreachable"),
    ):
        before = {name: values[name] for name in change}
        values |= change
        done = site.play("site", "--tags", "backup")
        expect(done.status and sentence in done.text, f"site.yml with {list(change)} does not say {sentence!r}")
        values |= before
    site.succeed("site", "--tags", "backup")
    return "4 mistakes, each in a sentence"


def full(site: Site) -> str:
    """Fill the repository, and stop its server: the old backup stays good, and the next one succeeds."""
    with small_vm(site) as own:
        expect(not own.back_up(own.name), "the first backup failed")
        own.run("write", f"{own.name}.disk0", 8, 12)
        own.on(own.home, f"mount -o remount,size=$(($(du -sm {FOLDER} | cut -f1) + 2))M {FOLDER}")
        own.on(own.home, f"dd if=/dev/zero of={FOLDER}/filler bs=64k 2>/dev/null; true")
        problems = [own.back_up(own.name)]
        expect(len(own.points(own.name)) == 1, "there is a backup in a full repository")
        own.on(own.home, f"cairn-backup points {own.name} newest")
        own.on(own.home, f"rm {FOLDER}/filler; mount -o remount,size=3G {FOLDER}; systemctl stop cairn-backup-test")
        problems.append(own.back_up(own.name))
        own.serve()
        expect(all(problems), f"a failure was not noticed: {problems}")
        expect(not own.back_up(own.name), "it still fails")
        own.equal(own.name)
    return "; ".join(problems)


def unreadable(site: Site) -> str:
    """Make a chunk unreadable: there must be no new backup, and the old one stays."""
    with small_vm(site) as own:
        expect(not own.back_up(own.name), "the first backup failed")
        own.run("write", f"{own.name}.disk0", 0, 8)
        with own.injected("fail_reads"):
            problem = own.back_up(own.name)
        expect("can't be read" in problem, f"the unreadable chunk was not noticed: {problem!r}")
        expect(len(own.points(own.name)) == 1, "there is a backup without the unreadable chunk")
        expect(not own.back_up(own.name), "it still fails")
        own.equal(own.name)
    return problem


def changes(own: Backups) -> Iterator[str]:
    """Change the disk of the small VM in one way after another, and yield the name of each change when it is made."""
    disk = f"{own.name}.disk0"
    image, snapshot = f"vms/{disk}", f"vms/{disk}@old"
    yield "first"
    own.on(own.home, f"rbd resize --no-progress --size 41 {image}")
    own.run("write", disk, 22, 19)
    yield "grown"
    own.on(own.home, f"rbd snap create --no-progress {snapshot}")
    own.run("discard", disk, 0, 5)
    yield "discarded"
    own.run("write", disk, 0, 6)
    yield "written"
    # Ceph's fast difference doesn't see what this changes.
    own.on(own.home, f"rbd snap rollback --no-progress {snapshot}; rbd snap rm --no-progress {snapshot}")
    yield "rolled back"
    remove = f"rbd snap purge --no-progress {image}; rbd rm --no-progress {image}"
    own.on(own.home, f"{remove}; rbd create --size 13 {image}")
    own.run("write", disk, 0, 13)
    yield "recreated smaller"
    # Another disk takes its name, with the same size, and a snapshot of the same name as that of the last backup.
    last = json.loads(own.on(own.home, f"rbd snap ls --format json {image}"))[-1]["name"]
    own.on(own.home, f"rbd rename {image} {image}-old && rbd trash mv {image}-old && rbd create -s 13 {image}-new")
    own.run("write", f"{disk}-new", 0, 13)
    own.on(own.home, f"rbd snap create --no-progress {image}-new@{last} && rbd rename {image}-new {image}")
    yield "renamed"


def changed_disks(site: Site) -> str:
    """Grow, discard, roll back, recreate and rename a disk: each backup must equal it."""
    with small_vm(site) as own:
        done = []
        for what in changes(own):
            problem = own.back_up(own.name)
            expect(not problem, f"{what}: {problem}")
            own.equal(own.name)
            done.append(what)
    return f"{', '.join(done)}: each backup equals the disk"


def clock(site: Site) -> str:
    """Back up with a clock that is days ahead. Once it is corrected, backups go on, and the next one is the newest."""
    with small_vm(site) as own:
        own.on(own.home, "apt-get install -y -qq --no-install-recommends libfaketime")
        with own.injected("run_ahead"):
            expect(not own.back_up(own.name), "the first backup failed")
        own.run("write", f"{own.name}.disk0", 0, 8)
        own.on(own.home, "systemctl start cairn-backup.service")
        days = [one["at"][:10] for one in own.record(own.name)["points"]]
        expect(len(days) > 1 and days[-2] > days[-1], f"the days of the backups, oldest first: {days}")
        own.equal(own.name)
    return f"the backup of {days[-1]} was made unasked, and is restored instead of that of {days[-2]}"


def night(site: Site) -> str:
    """Back up thirty VMs in one night, and cut the power of a node in the middle of it."""
    own = Backups(site)
    names = [f"{own.name}-{number}" for number in range(1, 31)]
    for number, name in enumerate(names):
        # Not on the node that is lost: libvirt knows them only there.
        own.create(name, own.nodes[number % 2])
    own.choose(*names)
    lost, waiting = own.nodes[2], sorted(names)
    try:
        start = time.monotonic()
        for node in own.nodes:
            own.cluster.on(node, "systemctl start --no-block cairn-backup.service")
        wait(lambda: [] if own.record(waiting[5]).get("at") else ["no backup yet"], NIGHT_SECONDS)
        own.on(lost, CATCH)
        site.cluster.kill(lost)

        def missing() -> list[str]:
            for node in own.nodes[:2]:
                own.cluster.on(node, "systemctl start --no-block cairn-backup.service")
            while waiting and own.record(waiting[0]).get("at"):
                del waiting[0]
            return [f"{name} has no backup: {own.record(name).get('problem')}" for name in waiting[:1]]

        wait(missing, NIGHT_SECONDS)
        seconds = time.monotonic() - start
        numbers = [len(own.points(name)) for name in names]
        expect(set(numbers) == {1}, f"numbers of backups: {numbers}")
    finally:
        site.cluster.start(lost)
        own.remove(*names)
    return f"30 VMs in {seconds:.0f} s, each once, with {lost} lost in the middle of a backup"


def controllers(site: Site) -> str:
    """Ask for the same backup from two nodes at once; one of them makes it."""
    with small_vm(site) as own:
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda node: own.run("request", own.name, node=node), own.nodes[:2]))
            start = partial(own.cluster.on, command="systemctl start cairn-backup.service", seconds=NIGHT_SECONDS)
            list(pool.map(start, own.nodes))
        expect(own.record(own.name).get("at"), f"there is no backup: {own.record(own.name).get('problem')}")
        expect(len(own.points(own.name)) == 1, f"{len(own.points(own.name))} backups were made")
    return "one backup"


def foreign(site: Site) -> str:
    """The last backup of a VM is from another cluster, as in a drill or after a fire."""
    with small_vm(site) as own:
        expect(not own.back_up(own.name), "the first backup fails")
        # An earlier step has killed a node during a backup.
        own.restic("unlock", "--remove-all")
        own.restic("tag", "--host", own.name, "--remove cluster=$(ceph fsid) --add cluster=lost")
        refusal = own.back_up(own.name)
        expect("backup_replaces: lost" in refusal and len(own.points(own.name)) == 1, f"not refused: {refusal}")
        site.succeed("site", "--tags", "backup", "-e", "backup_replaces=lost")
        own.choose(own.name)
        expect(not own.back_up(own.name), "the backup fails in spite of backup_replaces")
    return "refused, until backup_replaces names that cluster"


def cost(site: Site) -> str:
    """What a second backup reads, and what a guest notices of the first one."""
    found = benchmark("backup", site.path)
    read = found["objects read for each that has changed"]
    slower = found["p99 of 4 KiB writes during the first backup"] / found["p99 of 4 KiB writes before"]
    figure = f"{read:g} objects read for each changed one; p99 of writes {slower:.2f} times as long"
    expect(read <= 2 and slower <= 1.2, figure)
    return figure


STEPS = (backup, refusals, full, unreadable, changed_disks, clock, night, controllers, foreign, cost)
