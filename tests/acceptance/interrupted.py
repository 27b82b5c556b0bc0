"""Kill ansible-playbook at random moments of a first run, and check that the result is the same as without kills.

    interrupted.py INVENTORY [--kills 10] [--seed 1] [--power-cut]

The lab of INVENTORY is recreated twice. The first run is undisturbed and yields the times of the tasks and the final
state. On the second lab, the whole process group gets SIGKILL at random moments, spread evenly over the run; after each
kill, site.yml is started again at once. --power-cut also cuts the power of a node while it unpacks packages. The exit
status is 1 if the final states differ.
"""

from __future__ import annotations

import argparse
import os
import queue
import random
import re
import signal
import subprocess
import sys
import threading
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

from host import read_inventory, run

from tests.lab.harness.basics import ROOT, Failure, command_line, lab_py, recreate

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


class Run:
    """A run of site.yml in its own process group; `lines` has its output with the seconds since the start."""

    def __init__(self, inventory: Path) -> None:
        """Start site.yml."""
        command = command_line(inventory, "site")
        self.start = time.monotonic()
        self.lines: list[tuple[float, str]] = []
        self.new: queue.Queue[str | None] = queue.Queue()
        environment = os.environ | {
            "PYTHONUNBUFFERED": "1",
            "ANSIBLE_NOCOLOR": "1",
            "ANSIBLE_STDOUT_CALLBACK": "default",
        }
        self.process = subprocess.Popen(
            command, cwd=ROOT, env=environment, text=True, stdout=-1, stderr=-2, start_new_session=True
        )
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self) -> None:
        """Read the output."""
        for line in self.process.stdout or ():
            self.lines.append((round(time.monotonic() - self.start, 2), line.rstrip()))
            self.new.put(task_of(line))
        self.new.put(None)

    def end(self) -> list[tuple[float, str]]:
        """Wait for the end and return the output. Raise Failure if site.yml failed."""
        self.process.wait()
        self.reader.join()
        if self.process.returncode:
            raise Failure("\n".join(line for _rest, line in self.lines[-40:]) + "\nsite.yml failed.")
        return self.lines

    def kill(self) -> None:
        """Kill the process group, and Ansible's workers, which have their own sessions."""
        groups = {self.process.pid}
        for stat in Path("/proc").glob("[0-9]*/stat"):
            with suppress(OSError):
                parent, own = stat.read_text().rpartition(")")[2].split()[1:3]
                groups |= {int(own)} if int(parent) == self.process.pid else set()
        for group in groups:
            with suppress(ProcessLookupError):
                os.killpg(group, signal.SIGKILL)
        self.process.wait()

    def kill_at(self, task: str, offset: float) -> str:
        """Kill the run `offset` seconds after a task began, or when the next one begins; return the current task."""
        deadline: float | None = None
        while True:
            try:
                seen = self.new.get(timeout=max(0.0, deadline - time.monotonic()) if deadline else None)
            except queue.Empty:
                break
            if seen is None or (deadline and seen):
                break
            if seen == task:
                deadline = time.monotonic() + offset
        self.process.poll()
        if self.process.returncode is not None:
            self.end()
            return "the run had ended"
        self.kill()
        hit = [name for _rest, line in self.lines if (name := task_of(line))]
        return hit[-1] if hit else "(before the first task)"


def task_of(line: str) -> str:
    """Return the name of the task that begins with this line, or an empty string."""
    found = re.match(r"(?:TASK|RUNNING HANDLER) \[(.*)\] \**$", line)
    return found[1] if found else ""


def nodes(inventory: Path) -> list[str]:
    """Return the names of the nodes."""
    return list(read_inventory(inventory)["nodes"]["hosts"])


def state(inventory: Path) -> dict[str, list[str]]:
    """Return the final state. Ids differ between clusters, so they are numbered in order of appearance."""
    names = nodes(inventory)
    texts = {"cluster": lab_py(inventory, "ssh", names[0], CLUSTER)}
    texts |= {name: lab_py(inventory, "ssh", name, NODE) for name in names}
    # site.yml only waits for VMs that it has started itself, not for those of an earlier run.
    run(
        "ansible", "vms", "-i", str(inventory), "-m", "ansible.builtin.wait_for_connection", "-a", "timeout=900 sleep=2"
    )
    ping = run("ansible", "vms", "-i", str(inventory), "-m", "ansible.builtin.ping")
    texts["vms"] = "\n".join(sorted(line.split(" => ")[0] for line in ping.splitlines() if " | " in line))
    again = [line for _rest, line in Run(inventory).end() if "changed=" in line]
    texts["changed by the next run"] = "\n".join(re.sub(r"ok=.*(changed=\d+).*", r"\1", line) for line in again)
    seen: dict[str, str] = {}
    pattern = re.compile(r"[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}")
    return {
        where: pattern.sub(lambda found: seen.setdefault(found[0], f"id{len(seen)}"), text).splitlines()
        for where, text in texts.items()
    }


def reference(inventory: Path) -> dict[str, Any]:
    """Return the times and the final state of an undisturbed run."""
    recreate(inventory)
    lines = Run(inventory).end()
    times = [(second, name) for second, line in lines if (name := task_of(line))]
    return {"seconds": lines[-1][0], "tasks": times, "state": state(inventory)}


def moments(times: list[tuple[float, str]], seconds: float, kills: int, draw: random.Random) -> list[tuple[str, float]]:
    """Return a task and an offset for each kill. The run is divided into equal parts with one kill each."""
    found = []
    for number in range(kills):
        moment = seconds * (number + draw.random()) / kills
        start, task = max((entry for entry in times if entry[0] <= moment), default=times[0])
        found.append((task, max(0.0, moment - start)))
    return found


def cut_power(inventory: Path, node: str) -> str:
    """Cut a node's power while dpkg is running there, then start it again."""
    run = Run(inventory)
    working = "ls /var/lib/dpkg/updates | grep '^[0-9]'"
    while not lab_py(inventory, "ssh", node, working, check=False):
        if run.process.poll() is not None:
            return "site.yml ended before dpkg was seen"
    lab_py(inventory, "kill", node)
    run.kill()
    lab_py(inventory, "start", node)
    return lab_py(inventory, "ssh", node, "dpkg --audit | grep -c '^ '; ls /var/lib/dpkg/updates | wc -l").replace(
        "\n", " "
    )


def disturbed(inventory: Path, options: argparse.Namespace, known: dict[str, Any]) -> None:
    """Run site.yml on a new lab with kills until it succeeds."""
    recreate(inventory)
    if options.power_cut:
        where = nodes(inventory)[1]
        left = cut_power(inventory, where)
        print(f"power cut of {where} during dpkg; broken packages and dpkg journal files: {left}", flush=True)
    plan = moments(known["tasks"], known["seconds"], options.kills, random.Random(options.seed))
    for number, (task, offset) in enumerate(plan, 1):
        run = Run(inventory)
        hit = run.kill_at(task, offset)
        after = time.monotonic() - run.start
        print(f"kill {number:2}  after {after:6.1f} s  aimed at {task} + {offset:.1f} s, hit: {hit}", flush=True)
    last = Run(inventory).end()
    print(f"last run: {last[-1][0]:.1f} s; undisturbed: {known['seconds']:.1f} s", flush=True)


def compare(before: dict[str, list[str]], after: dict[str, list[str]]) -> bool:
    """Print a table and all differences; return whether there are none."""
    same = True
    print(f"\n{'':28} {'undisturbed':>12} {'killed':>8} {'differ':>8}")
    for where in before.keys() | after.keys():
        one, other = before.get(where, []), after.get(where, [])
        wrong = [f"- {line}" for line in one if line not in other] + [f"+ {line}" for line in other if line not in one]
        wrong += ["the order differs"] if not wrong and one != other else []
        same = same and not wrong
        print(f"{where:28} {len(one):6} lines {len(other):8} {len(wrong):8}")
        print("".join(f"    {line}\n" for line in wrong), end="")
    return same


def main() -> int:
    """Run the test."""
    top = argparse.ArgumentParser(description=(__doc__ or "").partition("\n")[0])
    top.add_argument("inventory", type=Path)
    top.add_argument("--kills", type=int, default=10)
    top.add_argument("--seed", type=int, default=1)
    top.add_argument("--power-cut", action="store_true")
    options = top.parse_args()
    inventory = options.inventory.resolve()
    known = reference(inventory)
    disturbed(inventory, options, known)
    same = compare(known["state"], state(inventory))
    print("\nsame final state" if same else "\nDIFFERENT final states")
    return 0 if same else 1


if __name__ == "__main__":
    sys.exit(main())
