"""VMs that start from their backups, while nodes and the repository fail, and on another cluster."""

from __future__ import annotations

import shutil
import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import data_snapshots
import yaml
from data_backup import PORT, Backups
from data_life import (
    BOOT_SECONDS,
    COPY_SECONDS,
    LOG,
    LOGIN,
    clear_console,
    end_witness,
    home,
    incomplete,
    move_and_kill,
    remove,
    shows,
)
from data_mirror import FOLDER
from nodes import Site

from lab import Lab
from tests.lab.harness.acks import lost
from tests.lab.harness.basics import ROOT, expect, wait
from tests.lab.harness.cluster import FILE

VM = "web1"
COPY = f"{VM}-restored"
AWAY_SECONDS = 120
# What a boot from a backup may take, compared with a normal one.
RATIO = 1.5
# As long as this exists, the nodes don't copy disks.
HOLD = "/var/tmp/cairn-acceptance"
HOLDING = f"""
mkdir -p /etc/systemd/system/cairn-restore-fetch.service.d
printf '[Unit]\\nConditionPathExists=!{HOLD}\\n' > /etc/systemd/system/cairn-restore-fetch.service.d/hold.conf
systemctl daemon-reload; touch {HOLD}"""
SILENCE = f"nft 'table inet away {{ chain input {{ type filter hook input priority 0; tcp dport {PORT} drop; }}; }}'"


@contextmanager
def restored_copy(site: Site) -> Iterator[None]:
    """Restore the VM as a new one, whose disks are not copied yet. Afterwards, let them be copied, and remove it."""
    for node in site.hosts:
        site.cluster.on(node, HOLDING)
    clear_console(site, COPY)
    try:
        site.succeed("vm/restore", "-e", f"vm={VM}", "-e", "connected=false")
        site.adopt()
        yield
    finally:
        release(site)
        wait(lambda: incomplete(site), COPY_SECONDS)
        remove(site, COPY)


def release(site: Site) -> None:
    """Let the nodes copy disks."""
    for node in site.hosts:
        site.cluster.on(node, f"rm -f {HOLD}; systemctl start --no-block cairn-restore-fetch.service")


def records(site: Site) -> str:
    """Every record that a guest had written when its backup began is in a file from the backup, which also boots."""
    site.cluster.install_witness()
    wait(lambda: [] if len(site.cluster.acks.of[VM]) > 100 else [f"{VM} writes nothing"], BOOT_SECONDS)
    before = list(site.cluster.acks.of[VM])
    end_witness(site)
    site.succeed("vm/backup", "-e", f"vms={VM}")
    own = Backups(site)
    read = f"cairn-backup files {VM} {FILE} --to {HOLD}.files >&2 && cat {HOLD}.files/witness && rm -r {HOLD}.files"
    wrong = lost(before, own.on(own.home, read).encode())
    expect(not wrong, f"{VM}: {'; '.join(wrong)}")
    own.on(own.home, f"cairn-backup proof {VM} >&2")
    return f"all {before[-1].record.number} records of {VM} are in its backup, and it boots"


def boot(site: Site) -> str:
    """A VM that was deleted starts from its backup almost as fast as from its disk, counted from the command."""

    def until_login(*words: str) -> float:
        clear_console(site, VM)
        start = time.time()
        site.succeed(*words)
        shows(site, VM)
        # The prompt is the last thing on the console, and may have come before the playbook ended.
        return float(site.cluster.on(home(site, VM), f"stat -c %.1Y {LOG.format(VM)}").stdout) - start

    site.cluster.locks.close()  # It would slow down the disk that is being copied.
    # As in any guest that wasn't made faster for the witness.
    site.cluster.on(VM, "sudo rm -f /etc/cloud/cloud-init.disabled")
    site.succeed("vm/power", "-e", f"vms={VM}", "-e", "power=stopped")
    normal = until_login("vm/power", "-e", f"vms={VM}", "-e", "power=running")
    site.succeed("vm/backup", "-e", f"vms={VM}")
    own = site.tree["vms"]["hosts"][VM]
    remove(site, VM)
    try:
        restored = until_login("vm/restore", "-e", f"vm={VM}", "-e", f"new_name={VM}")
    finally:
        site.tree["vms"]["hosts"][VM] = own
    wait(lambda: incomplete(site), COPY_SECONDS)
    site.succeed("site")
    figure = f"login {restored:.0f} s after 'restore', {normal:.0f} s after 'start': {restored / normal:.2f} times"
    expect(restored <= RATIO * normal, figure)
    return figure


def killed(site: Site) -> str:
    """The node of a VM fails while its disks are being copied: another one starts it, and the rest is copied."""
    with restored_copy(site):
        shows(site, COPY)
        expect(incomplete(site), "the disks were copied too early")
        moved = move_and_kill(site, COPY)
        shows(site, COPY)
        release(site)
        copied = wait(lambda: incomplete(site), COPY_SECONDS)
    return f"runs elsewhere after {moved:.0f} s; copied in {copied:.0f} s"


def away(site: Site) -> str:
    """The repository is silent for two minutes while a VM starts from it: the guest waits, and sees no error."""
    own = Backups(site)
    with restored_copy(site):
        node, read = home(site, COPY), f"virsh domblkstat {COPY} vda | grep rd_bytes"
        console = f"tr -cd '[:print:]' < {LOG.format(COPY)}"
        own.on(own.home, SILENCE)
        try:
            # The outage has a fixed length. Its first half is for what restic has read ahead.
            time.sleep(AWAY_SECONDS / 2)
            before = own.on(node, read)
            time.sleep(AWAY_SECONDS / 2)
            expect(own.on(node, read) == before, "the guest goes on reading without the repository")
            expect(LOGIN not in own.on(node, console), "the guest had booted before")
            # An error would pause it.
            expect(own.on(node, f"virsh domstate {COPY}").strip() == "running", "the guest's disk has failed")
        finally:
            own.on(own.home, "nft delete table inet away")
        seconds = shows(site, COPY)
    return f"login {seconds:.0f} s after its return, without an error"


def on_new_servers(tree: Any, vm: str) -> Any:
    """Return an inventory with the server and the addresses of the second lab, and with one of its VMs."""
    new = yaml.safe_load((FOLDER / "west").read_text())
    hardware = {name: value for name, value in new["nodes"]["vars"].items() if not name.startswith("mirror_")}
    backups = {name: value for name, value in tree["nodes"]["vars"].items() if name.startswith("backup_")}
    tree["nodes"] = new["nodes"] | {"vars": hardware | backups}
    tree["vms"]["hosts"] = {vm: tree["vms"]["hosts"][vm] | {"ansible_host": new["vms"]["hosts"][vm]["ansible_host"]}}
    del tree["vms"]["vars"]["vm_prefer"]
    # Images are not in the backup.
    tree["lab"]["vars"]["vm_images"]["debian-13"]["path"] = "/burnt/debian-13.qcow2"
    return tree


def elsewhere(site: Site) -> str:
    """Back up a VM while it writes to two disks, delete it, and build another cluster with it from the repository."""
    own, vm = Backups(site), data_snapshots.VM
    # The new site has other addresses.
    site.cluster.on(vm, "sudo rm -f /etc/cloud/cloud-init.disabled")
    least = data_snapshots.write(site)
    site.succeed("vm/backup", "-e", f"vms={vm}")
    most = min(data_snapshots.written(site))
    saved = own.restic("dump", "latest", "--host", "cluster", f"/inventory/{site.path.name}")
    remove(site, vm)
    inventory = ROOT / "build/elsewhere/hosts"
    shutil.rmtree(inventory.parent, ignore_errors=True)
    inventory.parent.mkdir()
    inventory.write_text(yaml.safe_dump(on_new_servers(yaml.safe_load(saved), vm)))
    Lab(inventory).up()
    other = Site(inventory)
    try:
        with other.cluster:
            other.succeed("site", "-e", "vm_from=backup")
            return data_snapshots.same_moment(other, least, most)
    finally:
        # The next steps need its addresses.
        other.cluster.lab.down()


STEPS = (records, boot, killed, away, elsewhere)
