"""What the kernel does to a pool when its limits are reached. One node is enough for that; alone.py runs on it."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.nfs.settings import MARKER, options_of, source_of
from host import ssh_command

from tests.lab.harness import ROOT
from tests.lab.harness.machines import Machines
from tests.lab.pools.kinds import LIBRARY
from tests.lab.pools.test_life import CONTRACT, FOR_ONE_POOL

pytestmark = pytest.mark.lab("alone", start="stock")

NODE = "node1"
SUITE = Path(__file__).with_name("alone.py").read_text()
PLUGINS = f"{LIBRARY}/ansible_collections/cairn/hci/plugins"
SET_UP = """set -e
mkdir -p {plugins} /etc/cairn /var/lib/cairn/pools/nas
tar -xC {plugins}
echo '{pools}' > /etc/cairn/pools.json
mountpoint -q /var/lib/cairn/pools/nas && exit
export DEBIAN_FRONTEND=noninteractive
apt-get -qq update
apt-get -qqy -o DPkg::Lock::Timeout=600 --no-install-recommends install \\
    nfs-common thin-provisioning-tools python3-pytest
mount -t nfs4 -o {options} {share} /var/lib/cairn/pools/nas
touch /var/lib/cairn/pools/nas/{marker}
"""
# As a NAS does when a lease has ended. See client_ctl_write in Linux's fs/nfsd/nfs4state.c.
DROP_CLIENTS = 'set -e; for file in /proc/fs/nfsd/clients/*/ctl; do echo expire > "$file"; done'


@pytest.fixture
def node(lab):
    """Give the node the library and its pools. Return a function that runs a test there."""
    machines = Machines(lab.inventory)
    login, pools = machines.login(NODE), machines.variables[NODE]["storage_pools"]
    pack = ["tar", "-cC", ROOT / "plugins", "--exclude=__pycache__", "module_utils"]
    share = {"options": options_of(pools["nas"]), "share": source_of(pools["nas"]), "marker": MARKER}
    script = SET_UP.format(plugins=PLUGINS, pools=json.dumps(pools), **share)
    subprocess.run([*login, script], input=subprocess.check_output(pack), check=True)

    def run(test, suite=SUITE):
        command = f"cd /var/tmp && cat > suite.py && PYTHONPATH={LIBRARY} python3 -Bm pytest -q suite.py -k {test}"
        subprocess.run([*login, command], input=suite, text=True, check=True)

    return run


def test_a_vm_is_ended_with_a_reason_when_the_nfs_server_drops_its_node(lab, node):
    node("test_before_the_drop")
    subprocess.run([*ssh_command(lab.variables["lab_storage_server"]), DROP_CLIENTS], check=True)
    node("test_after_the_drop")


def test_thin_metadata_ends_the_snapshots_and_grows_when_it_is_full(node):
    node("test_metadata")


def test_sparse_volumes_keep_the_contract(node):
    node("test_both_disks")
    for pool in ("fast", "nas"):
        node("4_tib", CONTRACT.read_text() + FOR_ONE_POOL.format(pool=pool))
