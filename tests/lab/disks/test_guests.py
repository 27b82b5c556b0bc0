"""Guests without cloud-init.

One is like Windows: UEFI, Secure Boot, TPM, started from a CD. Its system tells on the console whether it finds what it
wrote to the firmware's variables and to the TPM before. The others only have a boot sector, which says where it is.
"""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.lab.disks.boot_sector import SETTINGS, boots, saying
from tests.lab.harness import ROOT
from tests.lab.harness.basics import wait
from tests.lab.harness.life import (
    COPY_SECONDS,
    clear_console,
    end_head_start,
    home,
    incomplete,
    live_through,
    remove,
    shows,
)
from tests.lab.harness.repository import Repository

pytestmark = pytest.mark.lab("data")

WINDOWS, SMALL, RENAMED, PLAIN, ADOPTED = "cd1", "small1", "small2", "plain1", "adopted1"
FILE = f"/var/lib/libvirt/images/{PLAIN}.qcow2"
DOMAIN = f"""<domain type='qemu'><name>{PLAIN}</name><memory>65536</memory><os><type>hvm</type></os><devices>
<disk type='file'><driver type='qcow2'/><source file='{FILE}'/><target dev='vda' bus='virtio'/></disk>
</devices></domain>"""
BIOS_CD = """
apt-get install -y -qq --no-install-recommends xorriso >/dev/null 2>&1
cd "$(mktemp -d)" && cat > sector && xorriso -as mkisofs -quiet -b sector -no-emul-boot . 2>/dev/null
"""


def build(site, command, stdin):
    """Return the CD that a command builds on a node."""
    done = site.cluster.on("node1", command, stdin=stdin, seconds=600)
    assert done.returncode == 0, done.stderr.decode()[-500:]
    return done.stdout


def add_image(site, name, content):
    path = site.path.with_name(name)
    path.write_bytes(content)
    site.tree["lab"]["vars"]["vm_images"][path.stem] = {"path": str(path)}


@pytest.fixture
def small(site):
    """Start a VM that has one boot sector on its disk, and another one on its CD."""
    if SMALL not in site.tree["vms"]["hosts"]:
        add_image(site, "small-disk", saying("from disk", 8 << 20))
        add_image(site, "small-cd", build(site, BIOS_CD, saying("from CD", 2048)))
        own = {"vm_image": "small-disk", "vm_cdroms": ["small-cd"], "vm_disks": [{"size": "8MiB"}]}
        site.tree["vms"]["hosts"][SMALL] = own | SETTINGS
        boots(site, SMALL, "from disk", "site", "--tags", "vm,backup")


@pytest.mark.number(59)
def test_a_vm_like_windows_keeps_its_variables_and_its_tpm_whatever_happens(site, record_property):
    add_image(site, "cairn-cd.iso", build(site, "bash -s", Path(__file__).with_name("cd.sh").read_bytes()))
    own = {"vm_os": "windows", "vm_image": "", "vm_cdroms": ["cairn-cd"], "vm_disks": [{"size": "1GiB"}]}
    site.tree["vms"]["hosts"][WINDOWS] = own | {"vm_memory": "512MiB", "vm_shutdown_timeout": 5}
    clear_console(site, WINDOWS)
    site.succeed("site")
    # While it boots.
    Repository(site)
    shows(site, WINDOWS, "secure boot 1, variable new, tpm new")
    record_property("a VM like Windows", live_through(site, WINDOWS, "secure boot 1, variable kept, tpm kept"))


@pytest.mark.number(66)
@pytest.mark.usefixtures("small")
def test_a_vm_starts_from_its_cd_only_once(site, cluster):
    site.refuse("only VMs with vm_cdroms", "vm/power", vms="web1", power="from_cd")
    boots(site, SMALL, "from CD", "vm/power", vms=SMALL, power="from_cd")
    clear_console(site, SMALL)
    cluster.run(home(site, SMALL), f"virsh reset {SMALL}")
    shows(site, SMALL, "from disk")


@pytest.mark.usefixtures("small")
def test_a_vm_is_reset_and_powered_off(site, cluster):
    boots(site, SMALL, "from disk", "vm/power", vms=SMALL, power="reset")
    node = home(site, SMALL)
    site.succeed("vm/power", vms=SMALL, power="powered_off")
    assert SMALL not in cluster.run(node, "virsh list --name").split()
    boots(site, SMALL, "from disk", "vm/power", vms=SMALL, power="running")


@pytest.mark.number(67)
@pytest.mark.usefixtures("small")
def test_a_renamed_vm_returns_to_its_backup_in_another_pool(site, cluster, play):
    repository, hosts = Repository(site), site.tree["vms"]["hosts"]
    hosts[RENAMED] = hosts.pop(SMALL)
    boots(site, RENAMED, "from disk", "vm/rename", vm=SMALL, new_name=RENAMED)
    play("vm/backup", vms=RENAMED)
    # This destroys its boot sector.
    repository.on(f"rbd bench --io-type write --io-size 4K --io-total 4K vms/{RENAMED}.disk0")
    assert "Together they hold" in play("vm/snapshots", vms=RENAMED)

    hosts[SMALL] = dict(hosts[RENAMED])
    hosts[RENAMED] |= {"vm_disks": [{"size": "8MiB", "pool": "bulk"}]}
    site.tree["nodes"]["vars"]["ceph_pools"] = {"vms": {}, "bulk": {}}
    boots(site, SMALL, "from disk", "site")
    uuids = {cluster.run(home(site, vm), f"virsh domuuid {vm}") for vm in (SMALL, RENAMED)}
    assert len(uuids) == 2, "a new VM with the old name has the same UUID"
    remove(site, SMALL)

    site.refuse("would keep its network", "vm/restore", vm=RENAMED, over=RENAMED, connected="false")
    boots(site, RENAMED, "from disk", "vm/restore", vm=RENAMED, over=RENAMED)
    end_head_start(site)
    wait(lambda: incomplete(site), COPY_SECONDS)
    remove(site, RENAMED)


@pytest.mark.number(68)
def test_a_machine_of_plain_libvirt_is_imported_and_boots_without_its_file(site, cluster):
    create = f"""cat > {FILE}.raw && qemu-img convert -O qcow2 {FILE}.raw {FILE} && rm {FILE}.raw
        echo "{DOMAIN}" | virsh -q define /dev/stdin"""
    cluster.run("node3", create, stdin=saying("from file", 8 << 20))
    source = f"libvirt://root@{site.hosts['node3']['ansible_host']}/{PLAIN}"
    key = "--private-key", str(ROOT / "build/lab/id_ed25519")
    options = "--ssh-common-args", site.tree["lab"]["vars"]["ansible_ssh_common_args"]
    boots(site, ADOPTED, "from file", "vm/import", *key, *options, vm=ADOPTED, source=source)
    site.adopt()
    cluster.run("node3", f"virsh -q undefine {PLAIN}; rm {FILE}")
    site.tree["vms"]["hosts"][ADOPTED] |= SETTINGS
    site.succeed("site", "--tags", "vm")
    boots(site, ADOPTED, "from file", "vm/power", vms=ADOPTED, power="restarted")
    remove(site, ADOPTED)
