"""VMs that leave and arrive as files."""

from __future__ import annotations

import time

import pytest

from tests.lab.data.boot_sector import SETTINGS, boots, saying
from tests.lab.harness import ROOT
from tests.lab.harness.life import LOGIN, clear_console, live_through, remove, shows
from tests.lab.harness.repository import Repository

pytestmark = pytest.mark.lab("data")

FOLDER = "/var/tmp/exports"
OLD, NEW, PLAIN, ADOPTED = "web1", "ova1", "plain1", "adopted1"
OVA = f"{FOLDER}/{OLD}.ova"
FILE = f"/var/lib/libvirt/images/{PLAIN}.qcow2"
DOMAIN = f"""<domain type='qemu'><name>{PLAIN}</name><memory>65536</memory><os><type>hvm</type></os><devices>
<disk type='file'><driver type='qcow2'/><source file='{FILE}'/><target dev='vda' bus='virtio'/></disk>
</devices></domain>"""


@pytest.mark.number(56)
def test_an_exported_vm_is_imported_and_takes_the_place_of_the_original(site, cluster, play, record_property):
    Repository(site)
    play("vm/export", vm=OLD, to=f"node1:{FOLDER}")
    hosts = site.tree["vms"]["hosts"]
    own, hosts[OLD] = hosts[OLD], hosts[OLD] | {"vm_state": "absent"}
    clear_console(site, NEW)
    start = time.monotonic()
    play("vm/import", vm=NEW, source=f"node1:{OVA}", network="lan")
    site.adopt()
    shows(site, NEW)
    record_property("login after the import of an OVA", f"{time.monotonic() - start:.0f} s")
    cluster.run("node1", f"rm -r {FOLDER}")
    play("site", "--tags", "backup")
    record_property("an imported VM", live_through(site, NEW, LOGIN))
    hosts[OLD] = own
    play("site")


@pytest.mark.number(57)
def test_a_truncated_ova_is_refused(site, cluster):
    site.succeed("vm/export", vm=OLD, to=f"node1:{FOLDER}")
    cluster.run("node1", f"truncate -s 1M {OVA}")
    site.refuse("is truncated: .* copy the file again", "vm/import", vm="ova2", source=f"node1:{OVA}")
    cluster.run("node1", f"rm -r {FOLDER}")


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
