"""VMs of XCP-ng arrive byte for byte, and boot. The pool is a server of the tests, on the node that imports."""

from __future__ import annotations

import json
import subprocess

import pytest

from tests.lab.harness import ROOT, life
from tests.lab.harness.basics import wait
from tests.unit.plugins.module_utils.engines.image.pool import PASSWORD

pytestmark = pytest.mark.lab("data")

FOLDER, UNIT = "/var/tmp/xen", "cairn-xen"
HELPERS = "tests/unit/plugins/module_utils/engines/image"
PROGRAM = ["tests/lab/disks/xen_source.py", f"{HELPERS}/pool.py", f"{HELPERS}/xvas.py"]


@pytest.fixture
def old(site, cluster):
    """The first node, which has the file and the pool, and what these are like."""
    node, *_others = site.hosts
    program = subprocess.run(["tar", "-cC", ROOT, *PROGRAM], check=True, capture_output=True).stdout
    cluster.run(node, f"mkdir -p {FOLDER} && tar -xC {FOLDER}", stdin=program)
    cluster.run(node, f"cat > {FOLDER}/tiny.img", stdin=(ROOT / "build/lab/guest-tiny.img").read_bytes(), seconds=300)
    start = f"systemd-run --quiet --collect --unit={UNIT} --working-directory={FOLDER}"
    cluster.run(node, f"{start} python3 -m tests.lab.disks.xen_source")
    wait(lambda: [] if cluster.succeeds(node, f"test -s {FOLDER}/facts") else ["the pool doesn't run"], 300)
    yield json.loads(cluster.run(node, f"cat {FOLDER}/facts")) | {"node": node}
    cluster.run(node, f"systemctl stop {UNIT}; rm -r {FOLDER}")


def expect_arrival(site, old, vm):
    site.adopt()
    life.shows(site, vm, "tiny guest ready")
    for number, (length, digest) in enumerate(old["sums"]):
        read = f"rbd export --no-progress vms/{vm}.disk{number} - | head -c {length} | sha256sum"
        assert site.cluster.run(old["node"], read, seconds=300).split()[0] == digest
    assert ".cairn-import" not in site.cluster.ask("rbd ls vms")


def test_an_xva_with_sparse_and_empty_pieces_arrives_and_boots(site, old, play):
    life.clear_console(site, "xva1")
    assert "Xen's devices are gone" in play(
        "vm/import", vm="xva1", source=f"{old['node']}:{FOLDER}/old.xva", network="lan"
    )
    expect_arrival(site, old, "xva1")
    life.remove(site, "xva1")


def test_a_running_vm_of_a_pool_arrives_after_an_export_that_broke_off(site, old, play, cluster):
    life.clear_console(site, "xcp1")
    answers = {"vm": "xcp1", "source": f"xcpng://127.0.0.1:{old['port']}/old web", "network": "lan"}
    answers |= {"url_password": PASSWORD, "fingerprint": old["fingerprint"]}
    assert "is truncated" in site.play("vm/import", **answers).text
    assert "xcp1" not in cluster.ask("rbd ls vms")
    play("vm/import", **answers)
    expect_arrival(site, old, "xcp1")
    assert "<pass>" not in cluster.run(old["node"], "journalctl --since=-1h", seconds=120)
    life.remove(site, "xcp1")
