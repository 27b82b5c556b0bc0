"""VMs of VMware arrive byte for byte, and boot. The vCenter is that of tests/vcenter, on the node that imports."""

from __future__ import annotations

import json
import os
import shlex
import signal
import subprocess
import time

import pytest

from tests.lab.harness import ROOT, life
from tests.lab.harness.basics import start, wait
from tests.lab.vmware import guest
from tests.lab.vmware.source import LARGE, MIB
from tests.vcenter.stand_in import PASSWORD, USER

pytestmark = pytest.mark.lab("data")

FOLDER, UNIT, SERVERS = "/var/tmp/vcenter", "cairn-vcenter", "/var/lib/cairn-import"
PROGRAM = ["tests/lab/vmware/source.py", "tests/vcenter/stand_in.py", "build/vcenter/vcenter"]
BATCH = [*(f"old{at:02}" for at in range(1, 20)), "tiny"]
READY = "tiny guest ready"
# Bytes per second: so slow that a copy can be interrupted, and what the lab's Ceph can still write.
SLOW, LINE = 2e6, 12e6
VMX = """config.version = "8"
guestOS = "debian12-64"
memsize = "128"
scsi0:0.present = "TRUE"
scsi0:0.fileName = "tiny.vmdk"
"""


class Old:
    """The vCenter. Calling it changes and returns its state."""

    def __init__(self, cluster, node, *guests):
        self.cluster, self.node = cluster, node
        self.run(f"mkdir -p {FOLDER}", folder="/")
        self.run("tar -x", stdin=subprocess.run(["tar", "-cC", ROOT, *PROGRAM], check=True, capture_output=True).stdout)
        for name, file in guests:
            self.run(f"cat > {name}.img", stdin=(ROOT / "build/lab" / file).read_bytes())
        self.run(f"systemd-run --quiet --collect --unit={UNIT} --same-dir python3 -m tests.lab.vmware.source")
        wait(lambda: [] if cluster.succeeds(node, f"test -s {FOLDER}/facts") else ["vCenter doesn't run"], 600)
        self.facts = json.loads(self.run("cat facts"))
        self.login = {key: self.facts[key] for key in ("source", "fingerprint")} | {"url_password": PASSWORD}

    def run(self, command, stdin=b"", folder=FOLDER):
        return self.cluster.run(self.node, f"cd {folder} && {command}", stdin=stdin, seconds=1800)

    def __call__(self, **changes):
        call = f"control({self.facts['port']}, **{changes!r})"
        program = f"import json; from tests.vcenter.stand_in import control; print(json.dumps({call}))"
        return json.loads(self.run(f"python3 -c {shlex.quote(program)}"))

    def uncopied(self):
        return self.run(f"ls {SERVERS} 2>/dev/null || :").split()

    def expect_same(self, *vms):
        sums = {image: one for image, one in self.facts["sums"].items() if image.partition(".")[0] in vms}
        assert len(sums) >= len(vms)
        for image, (length, digest) in sums.items():
            assert (
                self.run(f"rbd export --no-progress vms/{image} - | head -c {length} | sha256sum").split()[0] == digest
            )

    def speed(self, before):
        """Return the MiB per second with which the middle of the large disk was sent, after `before` bytes."""
        sent = [tuple(map(float, line.split())) for line in self.run("cat sent").splitlines()]
        first, last = (next(one for one in sent if one[1] >= before + share * LARGE) for share in (0.1, 0.9))
        return (last[1] - first[1]) / (last[0] - first[0]) / MIB


@pytest.fixture
def old(request, site, cluster):
    if debian := [("debian", "guest-for-virtio.qcow2")] if request.node.get_closest_marker("long") else []:
        guest.build(ROOT / "build/lab" / debian[0][1])
    found = Old(cluster, next(iter(site.hosts)), ("tiny", "guest-tiny.img"), *debian)
    yield found
    found.run(f"systemctl stop {UNIT}; rm -r {FOLDER}", folder="/")


def interrupted(site, old, answers):
    """Kill the playbook and its module when the first VMs are copied. Return the seconds from shutdown to start."""
    site.save()
    with start(site.path, "vm/import_vmware", "-e", json.dumps(answers)) as run:

        def until(done, what):
            def missing():
                assert run.poll() is None, f"import_vmware.yml has ended before {what}"
                return [] if done() else [f"not yet: {what}"]

            return wait(missing, 1800)

        try:
            until(lambda: old()["power"]["Tiny"] == "poweredOff", "the shutdown")
            seconds = until(lambda: set(BATCH) <= site.cluster.homes().keys(), "all VMs run")
            until(lambda: "old02" not in old.uncopied(), "the first copies")
        finally:
            if run.poll() is None:
                os.killpg(run.pid, signal.SIGKILL)
    holders = "find /proc/[0-9]*/fd -lname '/run/cairn-import-*.lock' 2>/dev/null | cut -d/ -f3"
    old.run(f"{holders} | xargs -r kill -KILL")
    return seconds


@pytest.mark.timeout(7200)
def test_twenty_vms_arrive_in_a_batch_that_is_interrupted(site, old, play, cluster, record_property):
    answers = old.login | {"folder": "DC0/Batch", "network": "lan"}
    # A lab's nodes may have only two processors.
    site.tree["nodes"]["vars"]["libvirt_cpu_overcommit"] = 8
    play("site")
    assert "saved: It has snapshots" in play("vm/list_vmware", **old.login)
    assert "The VMs in the table fit" in play("vm/import_vmware", "--check", **answers)
    assert old(rate=SLOW, cuts=10)["power"]["Tiny"] == "poweredOn"
    record_property("from the shutdown of 20 VMs until all run", f"{interrupted(site, old, answers):.0f} s")
    assert "tiny" in old.uncopied()
    life.shows(site, "tiny", READY)
    home = life.home(site, "tiny")
    process = cluster.run(home, "cat /run/libvirt/qemu/tiny.pid")
    old(rate=0, cuts=10, expire=True)
    play("vm/import_vmware", **answers)
    site.adopt()
    assert cluster.run(home, "cat /run/libvirt/qemu/tiny.pid") == process, "the guest was restarted"
    assert "00:50:56:00:00:14" in cluster.run(home, "virsh domiflist tiny")
    old.expect_same(*BATCH)
    state = old()
    assert [name for name, power in state["power"].items() if power != "poweredOff"] == ["saved"]
    assert (state["starting"], state["cuts"], old.uncopied()) == ([], 0, [])
    used = json.loads(old.run("rbd du --exact --format json vms/tiny.disk1"))["images"][0]["used_size"]
    assert used <= 8 * MIB, "its zeros take room"
    assert "<pass>" not in old.run("journalctl --since=-3h")
    # Later tests have the processors for themselves.
    for name in BATCH:
        site.tree["vms"]["hosts"][name] |= {"vm_state": "absent", "vm_delete_disks": True, "vm_shutdown_timeout": 1}
    play("vm/power", vms=",".join(BATCH), power="powered_off")
    play("site", "--tags", "vm")
    for name in BATCH:
        del site.tree["vms"]["hosts"][name]


def test_a_copy_into_ceph_is_nearly_as_fast_as_curl(old, play, record_property):
    url = f"https://127.0.0.1:{old.facts['port']}/folder/large/disk0-data.vmdk?dcPath=DC0&dsName=LocalDS_0"
    before = old(rate=LINE, delay=0.02)["bytes"]
    old.run("command -v curl || apt-get -o DPkg::Lock::Timeout=900 install -y -qq --no-install-recommends curl")
    old.run(f"curl -sSfk --noproxy '*' -K - -o /dev/null '{url}'", stdin=f'user = "{USER}:{PASSWORD}"'.encode())
    theirs = old.speed(before)
    before = old()["bytes"]
    play("vm/import_vmware", machines="large", network="lan", **old.login)
    ours = old.speed(before)
    record_property("a copy from vCenter into Ceph", f"{ours:.1f} MiB/s, {ours / theirs:.2f} of curl")
    assert old()["bytes"] - before < 1.1 * LARGE
    old.expect_same("large")
    assert ours >= 0.8 * theirs


def test_a_vmx_with_a_split_disk_boots(site, old, play):
    old.run(
        "qemu-img convert -O vmdk -o subformat=twoGbMaxExtentSparse tiny.raw tiny.vmdk && cat > a.vmx", VMX.encode()
    )
    play("vm/import", vm="vmx1", source=f"{old.node}:{FOLDER}/a.vmx")
    life.shows(site, "vmx1", READY)


@pytest.mark.long
@pytest.mark.timeout(7200)
def test_debian_gets_virtio(site, old, play, record_property):
    # The appliance of libguestfs needs a kernel, which a container lacks.
    install = "install -y -qq --no-install-recommends virt-v2v libnbd-bin linux-image-amd64"
    old.run(f"apt-get -o DPkg::Lock::Timeout=900 update -qq && INITRD=No apt-get -o DPkg::Lock::Timeout=900 {install}")
    began = time.monotonic()
    play("vm/import_vmware", machines="debian", network="lan", virtio=True, **old.login)
    life.shows(site, "debian")
    record_property("login after an import with virt-v2v", f"{time.monotonic() - began:.0f} s")
    assert "vda" in site.cluster.run(life.home(site, "debian"), "virsh domblklist debian")
