"""What tests do with any VM: read its console, move it, kill its node, restore it, remove it."""

from __future__ import annotations

import json
import time

from tests.lab.harness.basics import expect, wait
from tests.lab.harness.machines import Machines
from tests.lab.harness.site import FENCED_SECONDS, Site

# An emulated Debian takes minutes to start.
BOOT_SECONDS = 1200
COPY_SECONDS = 1800
BACK_SECONDS = 600
LOG = "/var/log/libvirt/qemu/{}-console.log"
LOGIN = "login:"
DEBIAN = "office1"
RESTORES = "timeout 60 rados --pool vms {} cairn.restore"


def declare_debian(site: Site) -> None:
    """Add a Debian guest with two disks to the inventory `data`."""
    site.tree["vms"]["hosts"][DEBIAN] = {
        "ansible_host": "10.94.0.104",
        "vm_image": "debian-13",
        "vm_memory": "384MiB",
        "vm_disks": [{"size": "4GiB"}, {"size": "2GiB"}],
        "vm_wait": BOOT_SECONDS,
    }


def await_cloud_init(site: Site) -> None:
    """Wait until the Debian guest has finished its first boot."""
    status = Machines(site.path).ask(DEBIAN, "sudo cloud-init status --wait")
    expect("status:" in status, f"cloud-init in {DEBIAN} says {status!r}")


def home(site: Site, vm: str) -> str:
    """Return the node that runs a VM; empty if none does."""
    return site.cluster.homes().get(vm, "")


def clear_console(site: Site, vm: str) -> None:
    """Forget what a VM has shown until now."""
    for node in site.hosts:
        site.cluster.on(node, f"truncate --no-create --size=0 {LOG.format(vm)}")


def shows(site: Site, vm: str, text: str = LOGIN) -> float:
    """Wait until the console of a VM shows a text; return the seconds."""
    log = LOG.format(vm)
    look = f"for _ in $(seq 40); do grep -aqs '{text}' {log} && exit; sleep 0.5; done; tail -n 1 {log}; false"

    def silent() -> list[str]:
        if not (node := home(site, vm)):
            return [f"{vm} does not run"]
        done = site.cluster.on(node, look)
        return [f"{vm} shows {done.stdout[-80:]!r}, not '{text}'"] if done.returncode else []

    return wait(silent, BOOT_SECONDS)


def incomplete(site: Site) -> list[str]:
    """Return the disks that are still being copied from a backup."""
    names = site.cluster.ask("rados -p vms listomapkeys cairn.restore").split()
    return [f"{name} is still being copied" for name in names]


def end_head_start(site: Site) -> None:
    """Let the copy of restored disks begin now, and not five minutes after their restore."""
    machines = Machines(site.path)
    node = machines.nodes[0]
    for image in machines.ask(node, f"{RESTORES.format('listomapkeys')} 2>/dev/null").split():
        if record := machines.ask(node, f"{RESTORES.format('getomapval')} {image} - 2>/dev/null"):
            early = json.loads(record) | {"at": "2026-01-01T00:00:00+00:00"}
            machines.run(node, f"{RESTORES.format('setomapval')} {image}", json.dumps(early))


def bring_back(site: Site) -> None:
    """Start the nodes that are off, and wait until Pacemaker and Ceph have them again."""

    def missing() -> list[str]:
        online = {node.get("name") for node in site.cluster.crm_mon().iterfind("nodes/node[@online='true']")}
        members, osds = online & set(site.monitors()), site.ask("osd stat")
        down = [] if osds and osds["num_up_osds"] == osds["num_osds"] else ["an OSD is down"]
        return [f"{node} is not back" for node in site.hosts if node not in members] + down

    site.cluster.heal()
    wait(missing, BACK_SECONDS)


def move_and_kill(site: Site, vm: str, text: str = LOGIN) -> float:
    """Migrate a VM, and cut the power of its new node; return the seconds until it shows a text on another one."""
    before = home(site, vm)
    # The first node has the repository.
    node = next(name for name in reversed(site.hosts) if name != before)
    site.succeed("vm/migrate", vms=vm, to=node)
    expect(home(site, vm) == node, f"{vm} has not moved to {node}")
    clear_console(site, vm)
    site.cluster.kill(node)
    seconds = wait(lambda: [f"{vm} does not run elsewhere"] if home(site, vm) in {"", node} else [], FENCED_SECONDS)
    seconds += shows(site, vm, text)
    bring_back(site)
    return seconds


def remove(site: Site, vm: str) -> None:
    """Remove a VM with its disks, also from the inventory."""
    hosts = site.tree["vms"]["hosts"]
    hosts[vm] = (hosts.get(vm) or {}) | {"vm_state": "absent", "vm_delete_disks": True}
    site.succeed("site", "--tags", "vm,backup")
    del hosts[vm]
    expect(f"{vm}.disk0" not in site.cluster.ask("rbd ls vms").split(), f"{vm} still has its disks")


def live_through(site: Site, vm: str, text: str) -> str:
    """Let a VM migrate, fail over, be deleted, and come back from its backup. It shows the text after each start."""
    failover = move_and_kill(site, vm, text)
    site.succeed("vm/backup", vms=vm)
    remove(site, vm)
    clear_console(site, vm)
    start = time.monotonic()
    site.succeed("vm/restore", vm=vm, new_name=vm)
    site.adopt()
    shows(site, vm, text)
    restore = time.monotonic() - start
    end_head_start(site)
    wait(lambda: incomplete(site), COPY_SECONDS)
    remove(site, vm)
    return f"up {failover:.0f} s after its node's loss, and {restore:.0f} s after 'restore'"
