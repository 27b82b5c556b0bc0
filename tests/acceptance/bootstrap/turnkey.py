"""Test playbooks/bootstrap.yml on stock servers: from one command to the console, again, interrupted, and restored.

    turnkey.py INVENTORY STEP

INVENTORY only describes the lab. The steps `refused`, `interrupted` and `unattended` recreate that.
"""

from __future__ import annotations

import json
import os
import random
import re
import shlex
import signal
import time
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from pathlib import Path

from cairn.client import Cairn
from cairn.models import Edit, RunState
from container import MANAGER
from guest_image import NAME_WITH_PACKAGES, ensure
from host import BUILD, read_variables, require, run, ssh_command
from login import Manager
from network import link
from person import Laptop, Session

from lab import Lab
from tests.lab.harness.basics import ROOT, expect, main, wait

PLACE = ROOT / "build/bootstrap"
# In the middle of a disk that has no signature.
DATA, MIDDLE = "/dev/disk/by-id/nvme-LAB_data", "seek=40000"
FINGERPRINT = f"dd if={DATA} bs=1M count=32 | sha256sum; dd if={DATA} bs=1M count=640 skip=39990 | sha256sum"
# All that somebody could notice on a server, except what sudo and the DHCP client note for themselves.
TRACES = r"""
find /etc /home /root /usr/local /var/lib/dpkg /tmp -xdev -mindepth 1 \
  -type d -print -o -printf '%p %T@\n' | grep -v -e ^/etc/resolv.conf -e /.sudo_as_admin -e ^/tmp/systemd
ip -o link | sed 's/qdisc [a-z_]*//'; ip -brief -4 address; grep . /proc/sys/net/ipv6/conf/*/disable_ipv6
"""
# An emulated manager can spend the minute that it gives the nodes on packing the module for them.
PATIENT = """
set -e; sudo systemctl set-environment ANSIBLE_TIMEOUT=60; sudo systemctl restart cairn-manager
timeout 600 sh -c 'until ss -Hltn sport = 443 | grep .; do sleep 2; done'
"""
# Where the run is interrupted: after this text, and up to so many seconds.
MOMENTS = (
    *(("Inspect the servers", 12), ("everything as it is:", 0.5), ("Authorize the SSH keys", 4)),
    *(("Set up fencing", 3), ("Set up fencing", 6), ("Prepare the nodes", 40), ("Set up Ceph", 60)),
    *(("Run the VMs", 50), ("Set up the manager", 30), ("Install the collection|Configure the manager", 30)),
)


class Room:
    """The servers, and the laptop of their administrator."""

    def __init__(self, inventory: Path) -> None:
        """The manager's image has its packages, because an emulated VM would take half an hour to install them."""
        packages = [*read_variables(MANAGER)["manager_packages"], "prometheus", "prometheus-alertmanager"]
        os.environ.update(LAB_OSD_SIZE="120G", LAB_GUEST_PACKAGES=",".join(packages))
        self.lab, self.laptop = Lab(inventory), Laptop(PLACE / "laptop")
        self.addresses = {node.name: node.address.partition("/")[0] for node in self.lab.plan.nodes}
        self.servers = f"servers={','.join(self.addresses.values())}"
        self.image = f"image={BUILD / NAME_WITH_PACKAGES}"

    def renew(self) -> None:
        """Start over with stock servers and a new laptop."""
        require("ipmitool")
        ensure()
        self.lab.down()
        self.lab.up()
        self.laptop = Laptop(self.laptop.home, new=True)
        self.on("node2", f"dd if=/dev/urandom of={DATA} bs=1M count=600 {MIDDLE} conv=fsync")
        (PLACE / "before.json").write_text(json.dumps(self.precious()))

    def on(self, node: str, command: str) -> str:
        """Run a command on a node, by the lab's own way in."""
        return run(*ssh_command(self.addresses[node]), command).strip()

    @contextmanager
    def meanwhile(self, node: str, command: str, undo: str) -> Iterator[None]:
        """Change a node for a while."""
        self.on(node, command)
        try:
            yield
        finally:
            self.on(node, undo)

    def bmc(self, node: str, *words: str) -> str:
        """Ask a BMC as its administrator, whose password must still work."""
        bmc = next(one.bmc for one in self.lab.plan.nodes if one.name == node)
        return run("ipmitool", "-Ilanplus", "-C3", "-H", str(bmc.address), "-U", bmc.user, "-P", bmc.password, *words)

    def precious(self) -> dict[str, str]:
        """The data on the disk, and the BMCs' users other than ours."""
        users = {node: self.bmc(node, "-c", "user", "list", "1").splitlines() for node in self.addresses}
        named = {
            node: [one for one in lines if one.split(",")[1] not in ("", "cairn-fence")]
            for node, lines in users.items()
        }
        return {DATA: self.on("node2", FINGERPRINT), **{node: " ".join(lines) for node, lines in named.items()}}

    def check_precious(self) -> None:
        """Raise Failure if any of that has changed."""
        before, now = json.loads((PLACE / "before.json").read_text()), self.precious()
        expect(before == now, f"changed: {[name for name in before if before[name] != now[name]]}")

    def bootstrap(self, *variables: str, **answers: str) -> Session:
        """Start the playbook with the three addresses."""
        return self.laptop.bootstrap(self.servers, self.image, *variables, **answers)

    def manager(self, laptop: Laptop) -> str:
        """The manager's address."""
        return str(re.findall(r"console: \{ansible_host: ([\d.]+)", (laptop.inventory / "hosts").read_text())[0])

    def console(self, laptop: Laptop) -> Cairn:
        """Log in to the console with its first password."""
        address, files = self.manager(laptop), ("first-password", "certificate.pem")
        password, authority = (laptop.run("ssh", f"debian@{address}", f"sudo cat /etc/cairn/{name}") for name in files)
        return Manager("console", address, password, authority).log_in()

    def check_cluster(self, laptop: Laptop) -> None:
        """Raise Failure unless the console shows a running cluster that can fence its nodes."""
        with self.console(laptop) as cairn:
            wait(lambda: [] if [vm for vm in cairn.vms() if vm.node] else ["the console shows no running VM"], 300)
        expect(self.on("node1", "ceph osd ls").split() == ["0", "1", "2"], "there are not three OSDs")
        devices = sorted(re.findall(r"fence-bmc-\w+", self.on("node3", "stonith_admin --list-registered")))
        expect(devices == ["fence-bmc-node1", "fence-bmc-node2"], f"node3 has the fence devices {devices}")
        self.on("node3", "stonith_admin --query fence-bmc-node1 && stonith_admin --query fence-bmc-node2")
        expect("dynamic" not in self.on("node1", "ip -4 address"), "node1 still has a lease")
        expect(laptop.run("git", "ls-remote", f"cairn@{self.manager(laptop)}:inventory.git"), "git shows no inventory")
        self.check_precious()


def refuses(room: Room, sentence: str, *variables: str, **answers: str) -> None:
    """Check that a run on a new laptop fails with a sentence, and leaves no trace."""
    laptop = Laptop(PLACE / "other", new=True)
    before = {node: room.on(node, TRACES) for node in room.addresses}
    session = laptop.bootstrap(room.servers, room.image, *variables, **answers)
    expect(session.finish() != 0, f"the run has succeeded, instead of saying: {sentence}")
    expect(sentence in session.text and "Nothing was changed." in session.text, f"the run doesn't say: {sentence}")
    expect(laptop.files() == [], f"{sentence}: the laptop has got {laptop.files()}")
    for node, old in before.items():
        changed = set(old.splitlines()) ^ set(room.on(node, TRACES).splitlines())
        expect(not changed, f"{sentence}: {node} has changed: {sorted(changed)[:6]}")


def refused(room: Room) -> str:
    """Give bad input, and say no to a good plan."""
    room.renew()
    first, second, third = room.addresses.values()
    refuses(room, "10.92.0.99: it does not answer over SSH", f"servers={first},{second},10.92.0.99")
    refuses(room, f"{first}: this server is named twice", f"servers={first},{second},{first}")
    with room.meanwhile("node2", "ip address add 10.92.0.98/32 dev eno1", "ip address del 10.92.0.98/32 dev eno1"):
        refuses(room, f"{second} and 10.92.0.98 are the same server", f"servers={first},{second},10.92.0.98")
    refuses(room, "admin can't log in with this password", password="wrong")
    refuses(room, f"{first}, {third}: admin can't become root with su; check the password of root", root="wrong")
    with room.meanwhile("node2", "hostname node1", "hostname node2"):
        refuses(room, f"{first}, {second} have the same host name, node1")
    copy = f"echo {room.on('node1', 'cat /etc/machine-id')} > /run/id; mount --bind /run/id /etc/machine-id"
    with room.meanwhile("node2", copy, "umount /etc/machine-id"):
        refuses(room, f"{first}, {second} have the same machine ID")
    disk = "/dev/disk/by-id/nvme-LAB_node3_1"
    with room.meanwhile("node3", f"mkswap {disk}", f"dd if=/dev/zero of={disk} bs=1M count=1 conv=fsync"):
        refuses(room, "node3: no empty disk is left for Ceph (nvme-LAB_node3_1 is not empty (swap))")
    # Isolated ports of a switch reach the router, but not each other.
    ports = [link(room.lab.plan, number, 0) for number in range(3)]
    for state in ("on", "off"):
        for port in ports:
            run("bridge", "link", "set", "dev", port, "isolated", state)
        refuses(room, "shares no network with" if state == "on" else 'The answer was not "yes".', consent="no")
    room.check_precious()
    return "9 mistakes and a no: one sentence each, nothing written"


def first_run(room: Room) -> str:
    """From the command to the console."""
    start = time.monotonic()
    session = room.bootstrap().succeed()
    minutes = (time.monotonic() - start) / 60
    room.check_cluster(room.laptop)
    expect("nvme-LAB_data has data without a signature" in session.text, "the disk with data isn't mentioned")
    expect("node3 is fenced only at the storage, not by its BMC" in session.text, "the locked BMC isn't mentioned")
    files = "".join(path.read_text() for path in room.laptop.inventory.rglob("*") if path.is_file())
    secrets = (room.laptop.passphrase(), "admin-of-lab", room.on("node3", "/etc/pacemaker/cairn/bmc-node1"))
    expect(not [one for one in secrets if one in files + session.text], "a secret is in the inventory or the output")
    lines = [line for line in (room.laptop.inventory / "hosts").read_text().splitlines() if "# " not in line]
    return f"{minutes:.1f} min, {len(session.asked)} questions ({', '.join(session.asked)}), {len(lines)} lines"


def again(room: Room) -> str:
    """The same command finds everything in place."""
    files, start = room.laptop.files(), time.monotonic()
    session = room.bootstrap().succeed()
    changed = re.findall(r"changed=([1-9]\d*)", session.text)
    expect(not changed and room.laptop.files() == files, f"the second run has changed something: {changed}")
    room.check_precious()
    return f"changed=0 in {time.monotonic() - start:.0f} s, {len(session.asked)} question"


def taken(room: Room) -> str:
    """Somebody else tries to make a cluster of the same servers."""
    laptop = Laptop(PLACE / "other", new=True)
    session = laptop.bootstrap(room.servers, room.image, consent="no")
    expect(session.finish() and "it is already part of a cluster" in session.text, "the run doesn't say so")
    expect(laptop.files() == [], f"the laptop has got {laptop.files()}")
    return "one sentence, nothing written"


def restored(room: Room) -> str:
    """Create a VM in the console, destroy the manager with its disk, and restore it with another laptop."""
    settings = {"vm_memory": "384MiB", "vm_disks": [{"size": "4GiB"}], "ansible_host": "10.92.0.101"}
    room.laptop.run("ssh", f"debian@{room.manager(room.laptop)}", PATIENT)
    with room.console(room.laptop) as cairn:
        change = cairn.propose(Edit(host="web1", settings=settings, new=True))
        # Asking more often would take half of the emulated manager's time.
        *_before, done = cairn.follow(cairn.apply(change.id), every=10)
        expect(done.state == RunState.DONE, f"web1 was not created: {[problem.text for problem in done.problems]}")
        node = str(cairn.vm("web1").node)
    process = room.on(node, "cat /run/libvirt/qemu/web1.pid")
    room.on("node1", "crm_resource -r vm-console --meta -p target-role -v Stopped")
    for name in room.addresses:
        room.on(name, "virsh destroy console; true")
    room.on("node1", "crm_resource --wait; for image in $(rbd ls vms | grep ^console); do rbd rm vms/$image; done")
    laptop, start = Laptop(PLACE / "other", new=True), time.monotonic()
    variables = (f"restore={room.addresses['node2']}", f"recovery={room.laptop.inventory}/cairn-recovery.vault")
    session = laptop.bootstrap(*variables, passphrase=room.laptop.passphrase()).succeed()
    minutes = (time.monotonic() - start) / 60
    room.check_cluster(laptop)
    laptop.run("git", "-C", str(laptop.inventory), "fetch", f"cairn@{room.manager(laptop)}:inventory.git", "main")
    history = laptop.run("git", "-C", str(laptop.inventory), "log", "--format=%s", "FETCH_HEAD")
    expect("web1: new VM" in history, "the new manager lacks the old one's history")
    expect(room.on(node, "cat /run/libvirt/qemu/web1.pid") == process, "web1 was restarted")
    return (
        f"{minutes:.1f} min, {len(session.asked)} questions; web1 from the console kept running, the history is there"
    )


def interrupted(room: Room) -> str:
    """Interrupt ten runs, by SIGKILL, Ctrl-C or closing the terminal."""
    room.renew()
    seed = int(os.environ.get("SEED") or time.time())
    chance = random.Random(seed)
    for text, most in MOMENTS:
        session = room.bootstrap()
        # What is finished may not show up again.
        expect(
            session.until(f"{text}|Prepare the nodes" if "fencing" in text else text), f"the run ended before {text}"
        )
        if text.endswith(":"):
            session.type("yes")
        session.watch(chance.uniform(0, most))
        expect(session.terminal.isalive(), f"the run ended by itself after {text}")
        how = chance.choice([signal.SIGKILL, signal.SIGINT, signal.SIGHUP])
        session.terminal.kill(how)
        session.finish()
        print(f"\n---- {how.name} after {text}", flush=True)
        room.check_precious()
    room.bootstrap().succeed()
    room.check_cluster(room.laptop)
    return f"{len(MOMENTS)} interruptions (seed {seed}), then finished; the data and the other BMC users are as before"


def unattended(room: Room) -> str:
    """Give all answers in a file, with awkward passwords and the BMCs' own account, until site.yml changes nodes."""
    room.renew()
    password, bmc = """it's "a" $HOME\\ 100%""", room.lab.plan.nodes[0].bmc
    for node in room.addresses:
        room.on(node, f"printf '%s\\n' {shlex.join([f'admin:{password}', f'root:{password[::-1]}'])} | chpasswd")
    answers = {"user": "admin", "password": password, "root_password": password[::-1], "confirm": True}
    answers |= {"manager": "10.92.0.10", "bmc_user": bmc.user, "bmc_password": bmc.password}
    (PLACE / "answers.json").write_text(json.dumps(answers))
    session = room.bootstrap(f"@{PLACE / 'answers.json'}")
    expect(session.until("Prepare the nodes"), f"bootstrap.yml has failed: {session.text[-600:]}")
    session.terminal.kill(signal.SIGINT)
    session.finish()
    expect(not session.asked, f"it has asked for {session.asked}")
    fenced = [path for path in room.laptop.inventory.glob("host_vars/*/fencing.yml") if "ha_bmc:" in path.read_text()]
    expect(len(fenced) == len(room.addresses), f"only these have a BMC: {fenced}")
    expect("cairn-fence" not in room.bmc("node1", "user", "list", "1"), "the BMC has got a user")
    return "no question; all BMCs with the given account; preflight accepts the inventory"


if __name__ == "__main__":
    main(refused, first_run, again, taken, restored, interrupted, unattended, given=lambda lab: nullcontext(Room(lab)))
