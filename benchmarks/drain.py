"""Measure 60 VMs: removing them against adding them, and a drain of 30 against migrating as many with libvirt alone.

Needs a converged lab. The VMs are those of vms.py. All are removed at the end.
"""

from __future__ import annotations

import json
import shlex
import time

from _bench import INVENTORY, Bench, Object, ansible, play, seconds
from vms import on_nodes, specs, vms

from tests.lab.harness.basics import HALTING, SEABIOS, expect
from tests.lab.harness.cluster import PYTHON
from tests.lab.harness.machines import Machines

COUNT = 60
DRAINED = 30
# Starts copies of a domain, and prints the seconds in which libvirt migrates them, as many at a time as a drain.
ALONE = """
import concurrent.futures, itertools, json, re, sys, time, libvirt
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.members import read_members
from ansible_collections.cairn.hci.plugins.module_utils.verbs.migrate.settings import settings_for
model, count, nodes = json.load(sys.stdin)
here, limit = libvirt.open("qemu:///system"), read_members().migrations
text = here.lookupByName(model).XMLDesc(libvirt.VIR_DOMAIN_XML_MIGRATABLE)
text = re.sub("(?s)<uuid>.*?</uuid>|<metadata>.*</metadata>", "", text)
domains = [here.createXML(text.replace(model, f"alone-{number}")) for number in range(count)]
flags = libvirt.VIR_MIGRATE_LIVE | libvirt.VIR_MIGRATE_PEER2PEER | libvirt.VIR_MIGRATE_TLS
def migrate(domain, node):
    to = settings_for(node)
    domain.migrateToURI3(to["uri"], {"migrate_uri": f"tcp://{to['address']}"}, flags)
begin = time.monotonic()
list(concurrent.futures.ThreadPoolExecutor(limit or count).map(migrate, domains, itertools.cycle(nodes)))
print(time.monotonic() - begin)
"""
END_COPIES = "virsh list --name | grep ^alone- | xargs -r -n 1 virsh destroy"


def measure(bench: Bench, machines: Machines, absent: list[Object]) -> None:
    """Measure all figures."""
    *others, node = machines.nodes
    if own := [vm for vm, home in machines.where().items() if home == node]:
        machines.run(node, f"cairn vm migrate {' '.join(own)}")
    present = [
        spec | {"shutdown_timeout": 1, "prefer": [node if number < DRAINED else others[number % len(others)]]}
        for number, spec in enumerate(specs(COUNT))
    ]
    added = bench.add(f"{COUNT} VMs added and started", [seconds(vms(), present=present)], "s")
    expect(list(machines.where().values()).count(node) == DRAINED, f"{node} doesn't run {DRAINED} VMs")

    given = json.dumps([present[0]["name"], DRAINED, others])
    alone = float(machines.run(node, f"{PYTHON} -c {shlex.quote(ALONE)}", given))
    bench.add(f"{DRAINED} VMs migrated by libvirt alone", [alone], "s")
    on_nodes(END_COPIES)
    begin = time.monotonic()
    machines.run(node, f"cairn node drain {node}")
    drained = bench.add(f"{DRAINED} VMs drained", [time.monotonic() - begin], "s")
    metric = f"a drain of {DRAINED} VMs, against migrating them with libvirt alone"
    bench.add(metric, [drained["value"] / alone], "times as long", target="1.3")
    machines.run(node, f"cairn node undrain {node}")

    removed = bench.add(f"{COUNT} VMs removed", [seconds(vms("absent"), absent=absent)], "s")
    metric = f"removing {COUNT} VMs, against adding them"
    bench.add(metric, [removed["value"] / added["value"]], "times as long", target="1")


def main() -> None:
    """Run the benchmark."""
    bench = Bench("drain")
    absent = [{"name": spec["name"], "state": "absent", "force_after": True} for spec in specs(COUNT)]
    ansible("playbooks/site.yml", "-e", f"libvirt_cpu_overcommit={COUNT}")
    on_nodes(f"{HALTING} > /var/tmp/halting && mount --bind /var/tmp/halting {SEABIOS}")
    try:
        measure(bench, Machines(INVENTORY), absent)
    finally:
        on_nodes(f"{END_COPIES}; umount {SEABIOS}")
        play([vms("absent")], absent=absent)
        ansible("playbooks/site.yml")
    bench.finish()


if __name__ == "__main__":
    main()
