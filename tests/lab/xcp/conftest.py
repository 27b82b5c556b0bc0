"""The stand-in of a pool, whose VMs are the lab's machines, and whose hosts mount the real NFS."""

from __future__ import annotations

import shutil
import subprocess

import pytest
from host import require, run
from network import bridge
from plan import MANAGEMENT

from lab import Lab
from tests.lab.harness.machines import Machines
from tests.lab.harness.person import Laptop
from tests.xcp import dom0, stand_in

# The first is this machine's own address in the lab, from which its NFS clients come.
HOSTS = ["10.141.0.1", "10.141.0.2", "10.141.0.3"]
# Containers share two cores.
SLOW = "ha_token_ms: 5000\nha_storage_timeout: 5\n"


class Pool(stand_in.Pool):
    """A node is off until its VM starts, and then gets the keys of its seed."""

    def __init__(self, lab):
        self.lab, self.machines, self.place = lab, Machines(lab.inventory), lab.inventory.parent
        require("libnfs-utils")
        for address in HOSTS[1:]:
            run("ip", "address", "replace", f"{address}/32", "dev", bridge(Lab(lab.inventory).plan, MANAGEMENT))
        # With so little memory, OSDs get their smallest target.
        super().__init__(self.place / "pool", [], memory=18 * stand_in.GIB)
        for number, address in enumerate(HOSTS, 1):
            disk = dom0.Drive("nvme0n1", f"nvme-LAB_xcp{number}", 8 * stand_in.GIB)
            self.add_host(address, dom0.usual_drives(number) | {dom0.SPARE: [disk]})
        self.laptop = Laptop(self.place / "laptop", new=True)
        programs = dom0.install_ssh(self.folder, f'exec {shutil.which("ssh")} "$@"')
        self.laptop.environment["PATH"] = f"{programs}:{self.laptop.environment['PATH']}"
        (self.laptop.inventory / "group_vars/nodes").mkdir(parents=True)
        (self.laptop.inventory / "group_vars/nodes/lab.yml").write_text(SLOW)
        (self.place / "image.raw").write_bytes((bytes(510) + b"\x55\xaa").ljust(1024**2, b"\0"))
        # The manager is still installing its packages, so it stays on.
        for node in self.machines.nodes:
            lab("stop", node)

    def boot(self, name, address, keys):
        assert self.machines.variables[name]["ansible_host"] == address
        if name in self.machines.nodes:
            self.lab("start", name)
        self.machines.run(name, "cat >> /root/.ssh/authorized_keys", "".join(f"\n{key}\n" for key in keys))

    def mount(self, address, config):
        url = f"nfs://{config['server']}{config['serverpath']}?version=4"
        return not subprocess.run(("timeout", "120", "nfs-ls", url), capture_output=True, check=False).returncode

    def play(self, *variables, **answers):
        """Start xcp.yml in a terminal, as a person does."""
        given = (f"servers={','.join(HOSTS)}", f"xapi_port={self.port}", f"image={self.place / 'image.raw'}")
        answers = {"hosts": stand_in.PASSWORD, "certificate": "yes"} | answers
        return self.laptop.play("xcp", *given, *variables, **answers)


@pytest.fixture(scope="module")
def made():
    """The pool lasts as long as the lab of its file."""
    pools = []
    yield pools
    for one in pools:
        one.close()


@pytest.fixture
def pool(lab, made):
    if not made:
        made.append(Pool(lab))
    yield made[0]
    assert made[0].violations == []
