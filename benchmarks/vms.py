"""Measure 200 highly available VMs: adding them in one run, a run without changes, and the cost of watching them.

Needs a converged lab. The VMs bench-* have 16 MiB and no disk, and all VMs that start meanwhile halt at once. For
comparison, ocf:heartbeat:VirtualDomain then monitors some of them, unmanaged; for all of them it would need more than
two processors. All VMs are removed at the end.
"""

from __future__ import annotations

import argparse
import time

from _bench import INVENTORY, Bench, Object, ansible, play, process, repeat, seconds

from tests.lab.harness.basics import HALTING, SEABIOS, lab_py, wait

MEMBERS = "{{ groups['nodes'] }}"
# VirtualDomain needs a domain's XML in a file on each node. If it only monitors, the name is enough.
PEERS = "/var/tmp/cairn-bench-peers"
PEER_COUNT = 30
SETTLE_SECONDS, WATCH_SECONDS, INTERVAL = 600.0, 60.0, 10
# The agents' processes are in the same control group as Pacemaker.
USAGE: Object = {"ansible.builtin.command": "systemctl show --property=CPUUsageNSec --value pacemaker cairn-migrate"}


def specs(count: int) -> list[Object]:
    """Return the options of the VMs."""
    small = {"vcpus": 1, "vcpus_max": 1, "memory": "16MiB", "memory_max": "16MiB"}
    # The firmware ignores a shutdown request.
    small |= {"power": "running", "shutdown_timeout": 5}
    devices = {"guest_agent": False, "rng": False, "vnc": False, "console_log": False}
    return [{"name": f"bench-{number}", **small, **devices} for number in range(count)]


def vms(state: str = "present") -> Object:
    """Return the task for all VMs."""
    options = {"vms": f"{{{{ {state} }}}}", "members": MEMBERS, "ceph_secret_uuid": "{{ secret | default(omit) }}"}
    return {"cairn.hci.vm": options}


def peer(name: str) -> str:
    """Return an unmanaged VirtualDomain resource for a running domain."""
    values = {"config": f"{PEERS}/{name}.xml", "hypervisor": "qemu:///system"}
    # By default, each monitor reads the whole CIB three times, which is too much for two cores.
    values |= {f"autoset_utilization_{what}": "false" for what in ("cpu", "host_memory", "hv_memory")}
    attributes = "".join(f'<nvpair id="peer-{name}-{key}" name="{key}" value="{values[key]}"/>' for key in values)
    meta = f'<nvpair id="peer-{name}-managed" name="is-managed" value="false"/>'
    return (
        f'<primitive id="peer-{name}" class="ocf" provider="heartbeat" type="VirtualDomain">'
        f'<instance_attributes id="peer-{name}-attributes">{attributes}</instance_attributes>'
        f'<meta_attributes id="peer-{name}-meta">{meta}</meta_attributes>'
        f'<operations><op id="peer-{name}-monitor" name="monitor" interval="10s" timeout="60s"/></operations>'
        "</primitive>"
    )


def on_nodes(command: str) -> None:
    """Run a command on all nodes."""
    for result in play([{"ansible.builtin.ping": {}}], "nodes"):
        lab_py(INVENTORY, "ssh", result["host"], command)


def usage() -> float:
    """Return the CPU seconds that Pacemaker and cairn-migrate have used so far on all nodes."""
    return sum(int(one) / 1e9 for result in play([USAGE], "nodes") for one in result["result"]["stdout"].split())


def wait_idle() -> None:
    """Wait until the cluster has nothing to do."""
    settle = {"cairn.hci.settle": {"timeout": 0}}
    wait(lambda: [] if play([settle])[-1]["result"]["settled"]["idle"] else ["the cluster is busy"], SETTLE_SECONDS)


def watched() -> float:
    """Return the share of a CPU core that an idle cluster uses, averaged over all nodes."""
    wait_idle()
    start, before = time.monotonic(), usage()
    time.sleep(WATCH_SECONDS)
    taken, passed = usage() - before, time.monotonic() - start
    return taken / passed / len(play([{"ansible.builtin.ping": {}}], "nodes"))


def cost(with_them: Object, without: Object, count: int) -> float:
    """Return the CPU milliseconds that each of `count` VMs costs in the INTERVAL of a monitor."""
    nodes = len(play([{"ansible.builtin.ping": {}}], "nodes"))
    return float((with_them["value"] - without["value"]) * nodes * INTERVAL * 1000 / count)


def measure(bench: Bench, count: int) -> None:
    """Measure all figures."""
    present = specs(count)
    idle = bench.add("CPU cores per node without VMs", [watched()], "cores")
    bench.add(f"{count} VMs added and started", [seconds(vms(), present=present)], "s")
    again = repeat(3, lambda: seconds(vms(), present=present))
    bench.add(f"{count} unchanged VMs", again, "s", target="10 s")
    run = process("vm", vms(), present=present)
    bench.add("peak memory of the module vm", [run.memory], "MiB", target="150 MiB")
    own = bench.add(f"CPU cores per node with {count} VMs", [watched()], "cores", against=idle)
    each = bench.add(f"CPU for watching one VM for {INTERVAL} s", [cost(own, idle, count)], "ms")
    names = [spec["name"] for spec in present[:PEER_COUNT]]
    # Each is monitored on the node that runs it; on the others, VirtualDomain's probe finds nothing.
    elements = [{"name": f"peer-{name}", "section": "resources", "xml": peer(name)} for name in names]
    play(
        [
            {"ansible.builtin.apt": {"name": "resource-agents", "install_recommends": False}},
            {"cairn.hci.config_file": {"files": "{{ files }}"}},
            {"cairn.hci.cib": {"elements": "{{ elements }}"}, "run_once": True},
        ],
        "nodes",
        elements=elements,
        files=[
            {"path": f"{PEERS}/{name}.xml", "content": f"<domain>\n<name>{name}</name>\n</domain>\n"} for name in names
        ],
    )
    both = bench.add(
        f"CPU cores per node, the same and VirtualDomain for {len(names)} VMs", [watched()], "cores", against=own
    )
    bench.add("CPU of one monitor, VirtualDomain", [cost(both, own, len(names))], "ms", against=each)


def clean(count: int) -> None:
    """Remove the VMs and their monitors."""
    absent = [{"name": f"bench-{number}", "state": "absent", "force_after": True} for number in range(count)]
    play([vms("absent")], absent=absent)
    # Pacemaker must know that the peers are off. It would stop removed ones without their parameters, fail, and fence.
    play([{"ansible.builtin.command": "crm_resource --refresh"}])
    wait_idle()
    gone = [{"name": f"peer-bench-{number}", "state": "absent"} for number in range(count)]
    play([{"cairn.hci.cib": {"elements": "{{ gone }}"}}], gone=gone)
    play([{"ansible.builtin.file": {"path": PEERS, "state": "absent"}}], "nodes")


def main() -> None:
    """Measure."""
    top = argparse.ArgumentParser(description=(__doc__ or "").partition("\n")[0])
    top.add_argument("--count", type=int, default=200)
    count = top.parse_args().count
    bench = Bench("vms")
    # Otherwise the cluster refuses to start that many virtual CPUs.
    ansible("playbooks/site.yml", "-e", f"libvirt_cpu_overcommit={count}")
    on_nodes(f"{HALTING} > /var/tmp/halting && mount --bind /var/tmp/halting {SEABIOS}")
    try:
        measure(bench, count)
    finally:
        on_nodes(f"umount {SEABIOS}")
        clean(count)
        ansible("playbooks/site.yml")
    bench.finish()


if __name__ == "__main__":
    main()
