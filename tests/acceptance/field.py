"""Test what happens to clusters in real machine rooms, from switch restarts to hasty edits, and print a table.

    python tests/acceptance/field.py INVENTORY [--KIND] [NUMBER...]

--help lists the kinds. --bootstrap, --installer, --fourth and --second make their own lab. So does --years, for which
INVENTORY is the folder of its labs.

The lab of INVENTORY must be converged, but for --nodes it must have five nodes without a cluster. Afterwards it has
another cluster. Each line of the table is a program that can also be run on its own. The table shows the last line of
its output; all of it is in build/field.
"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "faults"))
from tests.lab.harness.basics import record

ROOT = Path(__file__).resolve().parents[2]
FAULTS, ACCEPTANCE = "tests/faults", "tests/acceptance"
OUTAGES = "switch_1 switch_4 switch_10 switch_60 switch_300 switch_mgmt switch_storage switch_flaps late lossy"
SLOW = "slow_bmc slow_bmc_cut slow_disks slow_monitors clock"
Lines = dict[int, tuple[str, tuple[str, ...]]]
# The last one destroys all monitors.
ROOM: Lines = {
    1: ("all nodes lose each other", (f"{FAULTS}/run.py", "cut_bmc_dead", *OUTAGES.split())),
    2: ("a node loses its storage link", (f"{FAULTS}/run.py", "link_storage")),
    3: ("the network of a live cluster changes", (f"{FAULTS}/field_network.py",)),
    4: ("nodes reordered or omitted in the inventory", (f"{FAULTS}/field_members.py",)),
    5: ("slow BMCs, disks and clocks", (f"{FAULTS}/run.py", *SLOW.split())),
    6: ("verify after an outage and a crash report", (f"{FAULTS}/daemons.py", "past")),
    7: ("a hanging libvirtd, and expired certificates", (f"{FAULTS}/daemons.py", "restart", "hang", "soon", "expired")),
    9: ("no leaked secrets", (f"{FAULTS}/leaks.py",)),
    10: ("secrets are rotated", (f"{FAULTS}/rotate.py",)),
    17: ("the UPSs run low", (f"{FAULTS}/field_power.py",)),
    8: ("stale ceph_osd_wipe after the loss of all monitors", (f"{ACCEPTANCE}/consent.py",)),
}
# The last one rebuilds the lab, and the one before it edits a copy of the inventory.
WORK: Lines = {
    11: ("bad input changes nothing", (f"{ACCEPTANCE}/bad_input.py",)),
    12: ("the operator's playbooks", (f"{ACCEPTANCE}/operations.py",)),
    16: ("changes made by hand on a node", (f"{FAULTS}/drift.py",)),
    13: ("a second cluster by accident", (f"{ACCEPTANCE}/one_cluster.py",)),
    14: ("edits in the inventory", (f"{ACCEPTANCE}/edits.py",)),
    15: ("first runs that are killed", (f"{ACCEPTANCE}/interrupted.py",)),
}
# Each one continues with the cluster of the one before.
NODES: Lines = {
    21: ("a cluster on one server", (f"{ACCEPTANCE}/nodes.py", "one")),
    22: ("from one server to three", (f"{ACCEPTANCE}/nodes.py", "three")),
    23: ("from three servers to five", (f"{ACCEPTANCE}/nodes.py", "five")),
    38: ("processors that differ", (f"{ACCEPTANCE}/nodes.py", "mixed")),
    34: ("a node that stays lost", (f"{ACCEPTANCE}/nodes.py", "lost")),
    36: ("two runs at once", (f"{ACCEPTANCE}/nodes.py", "together")),
    37: ("as many guests as the lab holds", (f"{ACCEPTANCE}/nodes.py", "crowd")),
    24: ("removing a node that is needed", (f"{ACCEPTANCE}/nodes.py", "refused")),
    25: ("a living node removed", (f"{ACCEPTANCE}/nodes.py", "alive")),
    26: ("removing the second of three monitors while one is down", (f"{ACCEPTANCE}/nodes.py", "minority")),
    27: ("a dead node removed", (f"{ACCEPTANCE}/nodes.py", "dead")),
    28: ("a node added", (f"{ACCEPTANCE}/nodes.py", "added")),
    29: ("a node replaced, with new disks", (f"{ACCEPTANCE}/nodes.py", "replaced")),
    30: ("the address of a monitor changed", (f"{ACCEPTANCE}/nodes.py", "address")),
    35: ("VLANs, a single network card, and a CPU model that one node lacks", (f"{ACCEPTANCE}/scenario.py", "vlans")),
}
MANAGER: Lines = {
    31: ("a VM's life in a browser", (f"{ACCEPTANCE}/console.py", "life")),
    32: ("the manager killed during a run", (f"{ACCEPTANCE}/console.py", "killed")),
    33: ("one task, done in four ways", (f"{ACCEPTANCE}/console.py", "ways")),
}
DATA: Lines = {
    41: ("a VM rolled back", (f"{ACCEPTANCE}/data.py", "rolled_back")),
    42: ("a rollback that is killed", (f"{ACCEPTANCE}/data.py", "rollback_killed")),
    43: ("a VM cloned", (f"{ACCEPTANCE}/data.py", "cloned")),
    44: ("first and second backup of all VMs", (f"{ACCEPTANCE}/data.py", "backup")),
    45: ("wrong repository, wrong password", (f"{ACCEPTANCE}/data.py", "refusals")),
    46: ("the repository full, and unreachable", (f"{ACCEPTANCE}/data.py", "full")),
    47: ("an unreadable chunk", (f"{ACCEPTANCE}/data.py", "unreadable")),
    48: ("disks that grow, roll back, and are recreated or renamed", (f"{ACCEPTANCE}/data.py", "changed_disks")),
    64: ("a clock that goes back", (f"{ACCEPTANCE}/data.py", "clock")),
    49: ("thirty VMs in one night, and a node lost", (f"{ACCEPTANCE}/data.py", "night")),
    50: ("two controllers at once", (f"{ACCEPTANCE}/data.py", "controllers")),
    70: ("the backups of another cluster", (f"{ACCEPTANCE}/data.py", "foreign")),
    65: ("what a backup costs", (f"{ACCEPTANCE}/data.py", "cost")),
    51: ("all records after a restore", (f"{ACCEPTANCE}/data.py", "records")),
    52: ("a VM that starts from its backup", (f"{ACCEPTANCE}/data.py", "boot")),
    53: ("a node killed during a restore", (f"{ACCEPTANCE}/data.py", "killed")),
    54: ("the repository gone during a restore", (f"{ACCEPTANCE}/data.py", "away")),
    56: ("an OVA exported and imported", (f"{ACCEPTANCE}/data.py", "ova")),
    57: ("an OVA that was cut off", (f"{ACCEPTANCE}/data.py", "broken")),
    58: ("disks that move while their VM runs", (f"{ACCEPTANCE}/data.py", "disks")),
    59: ("a VM like Windows", (f"{ACCEPTANCE}/data.py", "guests")),
    66: ("a VM started from its CD once", (f"{ACCEPTANCE}/data.py", "rescued")),
    67: ("a VM renamed, and returned to a backup", (f"{ACCEPTANCE}/data.py", "renamed")),
    68: ("a machine of plain libvirt imported", (f"{ACCEPTANCE}/data.py", "adopted")),
    69: ("a disk grown while its guest runs", (f"{ACCEPTANCE}/data.py", "grown")),
    55: ("a deleted VM restored on another cluster", (f"{ACCEPTANCE}/data.py", "elsewhere")),
    60: ("a second cluster as a mirror", (f"{ACCEPTANCE}/data.py", "mirrored")),
    61: ("a VM moved to the second cluster and back", (f"{ACCEPTANCE}/data.py", "moved_over")),
    62: ("a whole cluster lost", (f"{ACCEPTANCE}/data.py", "cluster_lost")),
    63: ("the lost cluster comes back", (f"{ACCEPTANCE}/data.py", "cluster_back")),
}
# Line 82 removes the networks.
ISOLATED = f"{ACCEPTANCE}/networks/networks.py"
NETWORKS: Lines = {
    71: ("addresses, names and isolation", (ISOLATED, "isolated")),
    72: ("security groups", (ISOLATED, "groups")),
    73: ("the way out, and floating addresses", (ISOLATED, "outside")),
    74: ("a balancer with a dead member", (ISOLATED, "balanced")),
    75: ("what stops a packet, in words", (ISOLATED, "traced")),
    76: ("the zone of all VMs", (ISOLATED, "named")),
    86: ("routes by BGP, and IPv6 to the outside", (ISOLATED, "announced")),
    77: ("a second run", (ISOLATED, "repeated")),
    84: ("50 networks and 1,000 ports", (ISOLATED, "many")),
    78: ("OVN's daemons restarted everywhere", (ISOLATED, "controllers_restarted")),
    79: ("all of OVN's databases stopped", (ISOLATED, "no_databases")),
    80: ("the node of a router killed", (ISOLATED, "router_lost")),
    83: ("what real guests see, also with IPv6", (ISOLATED, "real")),
    87: ("guests that forge addresses", (ISOLATED, "forged")),
    81: ("a live migration, also on a bridge", (ISOLATED, "migrated")),
    82: ("isolated networks removed", (ISOLATED, "removed")),
    88: ("a run without isolated networks", (ISOLATED, "unused")),
    85: ("the kernel's datapath, a VLAN as uplink, and jumbo frames", (f"{ACCEPTANCE}/scenario.py", "ovn")),
}
# The first and the last two recreate the lab.
TURNKEY = f"{ACCEPTANCE}/bootstrap/turnkey.py"
BOOTSTRAP: Lines = {
    91: ("bad input", (TURNKEY, "refused")),
    92: ("from the command to the console", (TURNKEY, "first_run")),
    93: ("the same command again", (TURNKEY, "again")),
    94: ("servers of another cluster", (TURNKEY, "taken")),
    95: ("the manager restored from node2", (TURNKEY, "restored")),
    96: ("ten interruptions", (TURNKEY, "interrupted")),
    99: ("all answers from a file", (TURNKEY, "unattended")),
}
METAL: Lines = {
    97: ("three empty machines, booted by PXE", (f"{ACCEPTANCE}/bootstrap/metal.py", "booted")),
    98: ("from the command to the console", (f"{ACCEPTANCE}/bootstrap/metal.py", "installed")),
}
FOURTH: Lines = {
    101: ("a server that boots from the manager", (f"{ACCEPTANCE}/bootstrap/fourth.py", "served")),
    102: ("confirmed in the console as the fourth node", (f"{ACCEPTANCE}/bootstrap/fourth.py", "added")),
    103: ("replaced in the same way", (f"{ACCEPTANCE}/bootstrap/fourth.py", "replaced")),
}
# Each of these programs has a lab of its own, which its first test creates.
YEARS_FOLDER = f"{ACCEPTANCE}/years"
YEARS_TESTS = {
    "upgrade": "released adopted refused trial back finished",
    "night": "built balanced placed scheduled asleep morning needed wanted",
    "external": "foreign refused used taken failover cut_off operated saved left",
    "services": "built handed block s3 files killed crashed fenced changed paused",
    "rooms": "pair each_lost grown room_lost pools",
    "reports": "built usage full healthy slowed blocked unfit",
    "hundred": "scheduled planned grown remote spread",
    "release": "inherited finished",
}
YEARS: Lines = {
    20 * place + number: (f"{name}, {test}", (f"{YEARS_FOLDER}/{name}.py", test))
    for place, (name, tests) in enumerate(YEARS_TESTS.items(), 10)
    for number, test in enumerate(tests.split(), 1)
}
# Each one continues with the cluster of the one before.
SECOND = f"{YEARS_FOLDER}/second.py"
SECOND_YEAR: Lines = {
    401: ("many small VMs in two rooms", (SECOND, "built")),
    412: ("Pacemaker's coordinator lost", (SECOND, "coordinator_lost")),
    402: ("an update of libvirt", (SECOND, "libvirt_updated")),
    403: ("a node replaced", (SECOND, "replaced")),
    404: ("a room lost", (SECOND, "room_lost")),
    405: ("the room gets VMs again", (SECOND, "balanced")),
    406: ("expired certificates", (SECOND, "expired")),
    407: ("an update of Ceph", (SECOND, "ceph_updated")),
    408: ("Ceph full", (SECOND, "ceph_full")),
    409: ("a system disk full", (SECOND, "root_full")),
    410: ("changes by hand", (SECOND, "by_hand")),
    411: ("an update that needs reboots", (SECOND, "systemd_updated")),
}
KINDS = {
    "work": ("what administrators do", WORK),
    "nodes": ("servers that come and go", NODES),
    "manager": ("the console and its API", MANAGER),
    "data": ("snapshots, backups and restores", DATA),
    "networks": ("isolated networks and security groups", NETWORKS),
    "bootstrap": ("the way from three addresses to a cluster", BOOTSTRAP),
    "installer": ("servers without an operating system", METAL),
    "fourth": ("a server that boots the installer from the manager", FOURTH),
    "years": ("upgrades, balance, growth and other storage", YEARS),
    "second": ("the second year of one cluster", SECOND_YEAR),
}
LINES = ROOM | {number: line for _title, lines in KINDS.values() for number, line in lines.items()}
# Hours after which a line counts as hanging. Emulated nodes, upgrades of Debian and 100 nodes need longer.
HOURS = dict.fromkeys(LINES, 3) | dict.fromkeys((35, 85, *YEARS), 6) | dict.fromkeys((*METAL, *FOURTH), 12)
# SIGINT lets the program clean up, and its traceback shows where it hung.
TIMEOUT = ("timeout", "--foreground", "--verbose", "--signal=INT", "--kill-after=5m")


def labs_of(number: int, inventory: Path) -> list[Path]:
    """Return the inventory of a line, and those of further labs that it uses."""
    if number not in YEARS:
        return [inventory]
    name = Path(YEARS[number][1][0]).stem
    return [ROOT / "build/growth/hosts"] if name == "hundred" else sorted(inventory.glob(f"{name}*"))


def attempt(number: int, inventory: Path) -> tuple[bool, str]:
    """Run the program of a line; return whether it succeeded, and its row of the table."""
    title, (program, *words) = LINES[number]
    log = ROOT / "build/field" / f"{number}.log"
    log.parent.mkdir(parents=True, exist_ok=True)
    start = time.monotonic()
    with log.open("w", encoding="utf-8") as output:
        command = (*TIMEOUT, f"{HOURS[number]}h", sys.executable, "-u", program, str(inventory), *words)
        environment = os.environ | {"PYTHONPATH": f"{ROOT / FAULTS}{os.pathsep}{ROOT}"}
        done = subprocess.run(command, cwd=ROOT, env=environment, stdout=output, stderr=subprocess.STDOUT, check=False)
        good = not done.returncode
    seen = ([line.strip() for line in log.read_text(encoding="utf-8").splitlines() if line.strip()] or ["nothing"])[-1]
    record(title, round(time.monotonic() - start), "s", note=seen if good else "failed")
    return good, f"{number:4} {'ok' if good else 'FAIL':5} {time.monotonic() - start:6.0f} s  {title}: {seen[:110]}"


def main() -> int:
    """Run the chosen lines."""
    top = argparse.ArgumentParser(description=(__doc__ or "").partition("\n")[0])
    top.add_argument("inventory", type=Path)
    kind = top.add_mutually_exclusive_group()
    for name, (title, _lines) in KINDS.items():
        kind.add_argument(f"--{name}", action="store_true", help=f"test {title}")
    top.add_argument(
        "numbers", nargs="*", type=int, choices=[[], *LINES], metavar="NUMBER", help="run only these lines"
    )
    options = top.parse_args()
    rows = []
    chosen = next((lines for name, (_title, lines) in KINDS.items() if getattr(options, name)), ROOM)
    for number in options.numbers or chosen:
        labs = labs_of(number, options.inventory.resolve())
        rows.append(attempt(number, labs[0]))
        print(rows[-1][1], flush=True)
        # Labs that run side by side starve each other.
        for lab in labs if number in YEARS and number + 1 not in YEARS else ():
            subprocess.run((sys.executable, "lab/lab.py", "down", "-i", lab), cwd=ROOT, check=False)
    print("\n".join(["", "line", *(row for _good, row in rows)]))
    return int(not all(good for good, _row in rows))


if __name__ == "__main__":
    sys.exit(main())
