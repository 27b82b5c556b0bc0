"""Disturb daemons and certificates of a converged lab; the next run of site.yml must cope, or report the problem.

    python tests/faults/daemons.py INVENTORY [NAME...]

Prints a table. The exit status is 1 if a check failed.
"""

from __future__ import annotations

import argparse
import datetime
import json
import os
import time
from collections.abc import Callable
from pathlib import Path
from unittest.mock import patch

from ansible_collections.cairn.hci.plugins.module_utils.libvirt import certificate
from network import IN, OUT
from plan import LabError

from lab import Lab
from tests.lab.harness.basics import Failure, Outcome, expect, expect_no_change, play, report, succeed
from tests.lab.harness.machines import Machines

OFF = """<domain type="qemu"><name>cairn-off</name><memory>16384</memory><os><type>hvm</type></os></domain>"""
STORE = "cairn/tls"
FILES = {
    "authority": "CA/cacert.pem qemu/ca-cert.pem",
    "certificate": "libvirt/servercert.pem libvirt/clientcert.pem qemu/server-cert.pem qemu/client-cert.pem",
    "key": "libvirt/private/serverkey.pem libvirt/private/clientkey.pem qemu/server-key.pem qemu/client-key.pem",
}
OUTAGE_SECONDS = 4
HEALTHY_SECONDS = 120


def restarted(machines: Machines) -> str:
    """Restart libvirtd; a guest that was shut down must stay off."""
    node = machines.nodes[0]
    machines.run(node, "virsh define /dev/stdin && virsh autostart cairn-off", stdin=OFF)
    try:
        machines.run(node, "systemctl restart libvirtd.service && systemctl start cairn-guests.service")
        started = "cairn-off" in machines.run(node, "virsh list --name")
        expect(not started, f"the restart of libvirtd started a guest on {node} that was off")
    finally:
        machines.run(node, "virsh destroy cairn-off 2>/dev/null; virsh undefine cairn-off")
    return f"the guest on {node} stayed off"


def hangs(machines: Machines) -> str:
    """Suspend a libvirtd; site.yml and status.yml must report it."""
    node = machines.nodes[1]
    machines.run(node, "systemctl kill --signal=STOP libvirtd.service")
    try:
        done = play(machines.inventory, "site")
        table = play(machines.inventory, "status").stdout
    finally:
        machines.run(node, "systemctl kill --signal=CONT libvirtd.service")
    expect(done.status and f"{node}: libvirtd hangs" in done.stdout, f"site.yml does not report the hang on {node}")
    expect("hangs" in table, f"status.yml does not report the hang on {node}")
    return f"reported after {done.seconds:.0f} s"


def over(machines: Machines) -> str:
    """Cause an outage that ends, and a crash report in Ceph; the role verify must ignore both."""
    lab, first = Lab(machines.inventory), machines.nodes[0]
    for node in lab.plan.nodes:
        lab.driver.connect(node, set(lab.plan.segments), OUT)
    time.sleep(OUTAGE_SECONDS)
    for node in lab.plan.nodes:
        lab.driver.connect(node, set(lab.plan.segments), IN)
    crash = {"crash_id": f"{datetime.datetime.now(datetime.UTC):%Y-%m-%dT%H:%M:%S.%fZ}_{os.urandom(4).hex()}"}
    crash |= {"timestamp": crash["crash_id"].partition("_")[0], "entity_name": "osd.0"}
    machines.run(first, "crm_resource --fail --resource fence-storage --node $(hostname)")
    machines.run(first, "ceph crash post -i -", stdin=json.dumps(crash))
    try:
        seconds = succeed(machines.inventory, "site", "--tags", "verify").seconds
    finally:
        machines.run(first, f"ceph crash rm {crash['crash_id']}")
    expect(seconds <= HEALTHY_SECONDS, f"verify took {seconds:.0f} s")
    return f"verify succeeded after {seconds:.0f} s"


def grow_old(machines: Machines, left: datetime.timedelta) -> None:
    """Replace the cluster's certificates with ones whose authority expires after the time `left`."""
    first = machines.nodes[0]
    with patch.object(certificate, "LIFETIME", left):
        authority = certificate.make_authority(certificate.common_name("an old authority"), certificate.new_key())
    machines.run(first, f"ceph config-key set {STORE}/ca -i -", stdin=json.dumps(authority))
    for name in machines.nodes:
        old = json.loads(machines.run(first, f"ceph config-key get {STORE}/{name}"))
        known = certificate.to_dict(name, old, authority)
        pair = certificate.make_certificate(authority, known, certificate.load_key(old["key"]))
        machines.run(first, f"ceph config-key set {STORE}/{name} -i -", stdin=json.dumps(pair))
        for kind, text in {**pair, "authority": authority["certificate"]}.items():
            machines.run(name, f"cd /etc/pki && tee {FILES[kind]} > /dev/null", stdin=text)
        # As after a reboot. With an expired authority, libvirtd does not start.
        machines.run(name, "systemctl restart libvirtd.service || true")


def renewed(machines: Machines, left: datetime.timedelta) -> str:
    """Let site.yml renew an old authority; then guests must migrate in both directions."""
    grow_old(machines, left)
    seconds = succeed(machines.inventory, "site").seconds
    expect_no_change(machines.inventory, "site")
    resources = machines.run(machines.nodes[0], "crm_resource --list-raw").split()
    guest = next(name.removeprefix("vm-") for name in resources if name.startswith("vm-"))
    home = machines.where().get(guest, "")
    for target in (next(name for name in machines.nodes if name != home), home):
        succeed(machines.inventory, "vm/migrate", "-e", f"vms={guest} to={target}")
        expect(machines.where().get(guest) == target, f"{guest} did not migrate to {target}")
    return f"renewed in {seconds:.0f} s, a second run changed nothing, {guest} migrated there and back"


TRIALS: dict[str, Callable[[Machines], str]] = {
    "restart": restarted,
    "hang": hangs,
    "past": over,
    "soon": lambda machines: renewed(machines, datetime.timedelta(days=30)),
    "expired": lambda machines: renewed(machines, -datetime.timedelta(hours=1)),
}


def attempt(name: str, machines: Machines) -> Outcome:
    """Run a trial."""
    try:
        return f"{name}: {TRIALS[name](machines)}", []
    except (Failure, LabError) as error:
        return name, [str(error)]


def main() -> None:
    """Run the chosen trials."""
    top = argparse.ArgumentParser(description=(__doc__ or "").partition("\n")[0])
    top.add_argument("inventory", type=Path)
    top.add_argument("names", nargs="*", metavar="NAME", help=", ".join(TRIALS))
    options = top.parse_args()
    if unknown := set(options.names) - TRIALS.keys():
        top.error(f"unknown trial {', '.join(sorted(unknown))}; see --help")
    Lab(options.inventory).require_up()
    machines = Machines(options.inventory.resolve())
    report(attempt(name, machines) for name in options.names or TRIALS)


if __name__ == "__main__":
    main()
