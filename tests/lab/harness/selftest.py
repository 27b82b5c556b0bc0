"""Run the self-test, and look for what it could leave behind."""

from __future__ import annotations

import json
import tempfile
from dataclasses import dataclass
from pathlib import Path

from tests.lab.harness.basics import Played
from tests.lab.harness.cluster import ETCD, PYTHON
from tests.lab.harness.machines import Machines
from tests.lab.harness.site import Site

# Each prints a line with "selftest" for what is left.
IN_CLUSTER = f"""
rbd ls vms; rbd trash ls vms; rados -p vms ls | grep -v ^rbd_data
for object in cairn.vms cairn.ha cairn.backups cairn.restore; do rados -p vms listomapkeys $object; done
rados -p vms listxattr cairn.locks | grep -v '^lock.selftest$'
cibadmin --query --scope configuration
cairn-backup forget
test -e {ETCD} && {PYTHON} <<'END'
from ansible_collections.cairn.hci.plugins.module_utils.engines import etcd
print(*etcd.Client(60).read(etcd.get("/", prefix=True)), sep="\\n")
END
"""
ON_NODES = """
virsh list --all --name; ls /var/log/libvirt/qemu /etc/libvirt/qemu; ss -Hxl | grep cairn-selftest
ovn-nbctl --timeout=5 list Logical_Switch_Port
dmsetup ls; timeout 20 find /var/lib/cairn/pools
"""


@dataclass(frozen=True)
class Report:
    """A finished self-test."""

    played: Played
    results: list[dict]
    page: str
    shared: str

    def of(self, state: str) -> list[dict]:
        """Return the results in a state."""
        return [one for one in self.results if one["state"] == state]

    def checks(self, state: str) -> set[str]:
        """Return the checks that have a result in a state."""
        return {one["check"] for one in self.of(state)}

    def only_failure(self) -> dict:
        """Return the failure, which must be the only one, must have failed the run, and must be shown everywhere."""
        (failure,) = self.of("failed")
        assert self.played.status
        assert f"{failure['text']} {failure['remedy']}" in self.played.text
        assert "What to do" in self.page
        return failure


def run_selftest(site: Site, **answers: object) -> Report:
    """Run selftest.yml, which must get to its report."""
    with tempfile.TemporaryDirectory() as folder:
        data, page, shared = (Path(folder, name) for name in ("results.json", "page.html", "shared.md"))
        played = site.play("selftest", json_file=str(data), page=str(page), share=str(shared), **answers)
        results = json.loads(data.read_text())["results"]
        return Report(played, results, page.read_text() if page.exists() else "", shared.read_text())


def left_behind(machines: Machines) -> list[str]:
    """Return all that the nodes have of self-tests, except their image and the inventory's own VMs."""
    shown = [machines.ask(machines.nodes[0], IN_CLUSTER), *(machines.ask(node, ON_NODES) for node in machines.nodes)]
    lines = [line.strip() for text in shown for line in text.splitlines() if "selftest" in line]
    return [line for line in lines if not any(name in line for name in machines.guests)]


def nodes_with_image(machines: Machines) -> list[str]:
    """Return the nodes that have the image of the guests."""
    return [node for node in machines.nodes if machines.ask(node, "ls -d /var/cache/cairn-selftest")]
