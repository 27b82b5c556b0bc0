"""A first run of site.yml that is killed again and again ends with the same cluster as an undisturbed one."""

from __future__ import annotations

import random
import re

import pytest

from tests.lab.harness.basics import wait
from tests.lab.harness.machines import Machines
from tests.lab.interrupted.runs import Run, task_of

pytestmark = [pytest.mark.lab("acceptance", start="nothing"), pytest.mark.number(15), pytest.mark.timeout(3 * 3600)]

KILLS, SEED = 10, 1
# Files and their permissions, packages, daemons, open ports, guests, and leftovers of interrupted runs.
NODE = r"""
find /etc/ceph /etc/pki /etc/systemd/network /etc/libvirt/qemu /etc/sysctl.d /etc/chrony -type f \
  -printf '%p %m %u %g\n' |
  sort
dpkg-query -W -f '${binary:Package} ${Status}\n'
systemctl list-units --failed --plain --no-legend
systemctl list-units --state=running --type=service,socket --plain --no-legend | cut -d' ' -f1 |
  grep -E '^(ceph|libvirt|virt|cairn|chrony|ssh|systemd-networkd)' | sed 's/ceph-osd@.*/ceph-osd/' | sort
ss -ltnH | awk '{print $4}' | grep -E ':(16514|22|3300|6789)$' | sort -u
stat -c '%n %U' /var/lib/ceph/crash/posted
for d in $(virsh list --all --name | sort); do
  virsh domstate $d; virsh dominfo $d | grep Autostart; virsh dumpxml --inactive $d; done
virsh secret-list | awk 'NR > 2 {print $2, $3}'
ls -d /var/tmp/cairn.hci /var/lib/ceph/mon/.* /etc/*/.cairn.* 2>/dev/null
grep -h fsid /etc/ceph/ceph.conf | sort -u
"""
# The state of the cluster according to Ceph.
CLUSTER = r"""
for i in $(seq 60); do ceph health | grep -q HEALTH_OK && break; sleep 2; done; ceph health detail
ceph fsid
ceph quorum_status | python3 -c 'import json, sys
q = json.load(sys.stdin); print(sorted(q["quorum_names"]), q["monmap"]["fsid"])'
ceph mon dump -f json | python3 -c 'import json, sys
print([(m["name"], m["addr"]) for m in json.load(sys.stdin)["mons"]])'
ceph mgr metadata | python3 -c 'import json, sys; print(sorted(m["name"] for m in json.load(sys.stdin)))'
ceph osd dump -f json | python3 -c 'import json, sys; print([(o["up"], o["in"]) for o in json.load(sys.stdin)["osds"]])'
ceph osd tree -f json | python3 -c 'import json, sys
print(sorted((n["name"], len(n["children"])) for n in json.load(sys.stdin)["nodes"] if n["type"] == "host"))'
ceph osd pool ls detail | sed -E 's/^pool [0-9]+//; s/(last_change|lfor|removed_snaps_queue|read_balance_score) \S*//g'
ceph auth ls -f json | python3 -c 'import json, sys
for e in json.load(sys.stdin)["auth_dump"]: print(e["entity"], sorted(e["caps"].items()))'
ceph config dump -f json | python3 -c 'import json, sys
for o in json.load(sys.stdin): print(o["section"], o["name"], o["value"])'
for i in $(rbd ls vms); do echo $i
  rbd info vms/$i | grep -E 'size|parent|features'; rbd snap ls vms/$i | awk '{print $2}'; done
rbd trash ls vms
"""


def state(lab):
    """Return the final state. Ids differ between clusters, so they are numbered in order of appearance."""
    machines = Machines(lab.inventory)
    texts = {"cluster": machines.run("node1", CLUSTER)} | {name: machines.run(name, NODE) for name in machines.nodes}
    # A guest has its address and its name from its seed.
    wait(lambda: [f"{vm} does not answer" for vm in machines.guests if machines.ask(vm, "hostname") != vm], 900)
    again = [line for _second, line in Run(lab.inventory).end() if "changed=" in line]
    texts["changed by the next run"] = "\n".join(re.sub(r"ok=.*(changed=\d+).*", r"\1", line) for line in again)
    seen = {}
    pattern = re.compile(r"[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}")
    return {
        where: pattern.sub(lambda found: seen.setdefault(found[0], f"id{len(seen)}"), text).splitlines()
        for where, text in texts.items()
    }


def moments(lines):
    """Return a task, an offset and the later tasks for each kill. Each equal part of the undisturbed run has one."""
    times = [(second, name) for second, line in lines if (name := task_of(line))]
    draw, found = random.Random(SEED), []
    for number in range(KILLS):
        moment = lines[-1][0] * (number + draw.random()) / KILLS
        start, task = max((entry for entry in times if entry[0] <= moment), default=times[0])
        later = {name for _second, name in times} - {name for second, name in times if second <= start}
        found.append((task, max(0.0, moment - start), later))
    return found


def cut_power(lab, node):
    """Cut a node's power while dpkg is running there, then start it again."""
    machines, run = Machines(lab.inventory), Run(lab.inventory)
    try:
        while not machines.ask(node, "ls /var/lib/dpkg/updates | grep '^[0-9]'"):
            assert run.process.poll() is None, "site.yml has ended before dpkg was seen"
        lab("kill", node)
    finally:
        run.kill()
    lab("start", node)


@pytest.mark.parametrize("power_cut", [False, pytest.param(True, marks=pytest.mark.long)], ids=["killed", "power_cut"])
def test_a_killed_first_run_is_finished_by_the_next(lab, monkeypatch, power_cut):
    # Kills must also hit apt and dpkg.
    monkeypatch.setenv("LAB_PACKAGES", "")
    lab.create()
    lines = Run(lab.inventory).end()
    undisturbed = state(lab)
    lab.create()
    if power_cut:
        cut_power(lab, "node2")
    for task, offset, later in moments(lines):
        print(f"aimed at {task} + {offset:.1f} s, hit: {Run(lab.inventory).kill_at(task, offset, later)}", flush=True)
    Run(lab.inventory).end()
    assert state(lab) == undisturbed
