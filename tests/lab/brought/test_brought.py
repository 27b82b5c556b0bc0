"""The main job on what people bring: servers that others set up, an INI inventory, an installed collection, an OVA."""

from __future__ import annotations

import gzip
import hashlib
import json
import os
import re
import shutil
import subprocess
import tarfile
from pathlib import Path

import pytest
from host import ssh_command

from tests.lab.harness.basics import ROOT, wait

pytestmark = [pytest.mark.lab("brought", start="stock"), pytest.mark.story]

WORK = ROOT / "build/brought"
HOSTS = WORK / "hosts"
# The newest ansible-core, as requirements.txt installs it.
ANSIBLE = ROOT / "build/newest/bin"
NODES = {"old1": "10.118.0.11", "old2": "10.118.0.12", "old3": "10.118.0.13"}
VMS = {"web1": "10.118.0.101", "web2": "10.118.0.102"}
GUEST_SECONDS = 900

IFUPDOWN2 = """\
auto lo
iface lo inet loopback

iface eno1 inet manual

auto br0
iface br0 inet static
    address 10.118.0.11/24
    gateway 10.118.0.1
    bridge-ports eno1
    bridge-stp off
    bridge-fd 0
"""
NETPLAN = """\
network:
  version: 2
  ethernets:
    eno1:
      mtu: 1400
      addresses: [10.118.0.12/24]
      routes:
        - {to: default, via: 10.118.0.1, metric: 100}
        - {to: default, via: 10.118.0.254, metric: 200}
"""
HOOKS = """\
\tpre-up touch /run/firewall-loaded
\tpost-up ip route add 198.51.100.0/24 via 10.118.0.254 metric 7
"""
# The packages of a node, and a command with its input.
SETUP = {
    "old1": ("ifupdown2", "cat > /etc/network/interfaces", IFUPDOWN2),
    "old2": (
        "netplan.io ifupdown-",
        "rm /etc/network/interfaces; systemctl enable systemd-networkd; umask 077; cat > /etc/netplan/50-own.yaml",
        NETPLAN,
    ),
    "old3": ("", "cat >> /etc/network/interfaces", HOOKS),
}
OVF = """\
<?xml version="1.0" encoding="UTF-8"?>
<Envelope xmlns="http://schemas.dmtf.org/ovf/envelope/1" xmlns:ovf="http://schemas.dmtf.org/ovf/envelope/1"
    xmlns:rasd="http://schemas.dmtf.org/wbem/wscim/1/cim-schema/2/CIM_ResourceAllocationSettingData"
    xmlns:vmw="http://www.vmware.com/schema/ovf">
  <References>
    <File ovf:id="data" ovf:href="data.vmdk"/>
    <File ovf:id="system" ovf:href="system.vmdk.gz" ovf:compression="gzip"/>
  </References>
  <DiskSection>
    <Disk ovf:diskId="data" ovf:fileRef="data" ovf:capacity="{data}"/>
    <Disk ovf:diskId="system" ovf:fileRef="system" ovf:capacity="{system}"/>
  </DiskSection>
  <VirtualSystem ovf:id="appliance">
    <VirtualHardwareSection>{items}</VirtualHardwareSection>
    <vmw:BootOrderSection vmw:instanceId="5" vmw:type="disk"><Info>Boot order</Info></vmw:BootOrderSection>
  </VirtualSystem>
</Envelope>
"""
ITEMS = (
    {"ResourceType": 3, "VirtualQuantity": 1},
    {"ResourceType": 4, "AllocationUnits": "byte * 2^20", "VirtualQuantity": 384},
    {"ResourceType": 6, "ResourceSubType": "lsilogic", "Address": 0},
    {"ResourceType": 17, "Parent": 3, "AddressOnParent": 0, "HostResource": "ovf:/disk/data"},
    {"ResourceType": 17, "Parent": 3, "AddressOnParent": 1, "HostResource": "ovf:/disk/system"},
    {"ResourceType": 10, "ResourceSubType": "VmxNet3", "Connection": "VM Network", "AutomaticAllocation": "true"},
)
# A boot sector that halts, so that a VM which boots from the data disk gets no further.
HALTS = b"\xfa\xf4\xeb\xfd".ljust(510, b"\0") + b"\x55\xaa"


def on(node, command, stdin=""):
    return subprocess.check_output([*ssh_command(NODES[node]), command], input=stdin, text=True, timeout=900)


def network(node):
    """What a node has on its management network, whether on the port or on the bridge."""
    links, routes = (json.loads(on(node, f"ip -json -4 {what}")) for what in ("address", "route"))
    (own,) = (link for link in links if any(one["local"] == NODES[node] for one in link["addr_info"]))
    return {
        # The port's, because a bridge follows its smallest port, which may be a VM's.
        "mtu": int(on(node, "cat /sys/class/net/eno1/mtu")),
        "addresses": sorted(f"{one['local']}/{one['prefixlen']}" for one in own["addr_info"]),
        "routes": sorted(
            (one["dst"], one.get("gateway", ""), one.get("metric", 0)) for one in routes if one["dev"] == own["ifname"]
        ),
        "rules": on(node, "ip -4 rule"),
        "resolver": on(node, "grep ^nameserver /etc/resolv.conf || true"),
        "hook": on(node, "ls /run/firewall-loaded 2>/dev/null || true"),
    }


def run(*words):
    """Run a command of Ansible as a user of the installed collection: in a folder that has only the inventory."""
    environment = {name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")}
    environment |= {"ANSIBLE_HOME": str(WORK / "home"), "PATH": f"{ANSIBLE}:/usr/bin:/bin"}
    pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    done = subprocess.run(words, cwd=WORK, env=environment, text=True, check=False, **pipes)
    print(done.stdout)
    assert done.returncode == 0
    return done.stdout


def play(name, *words):
    return run("ansible-playbook", "-i", "hosts", f"cairn.hci.{name}", *words)


def silent_vms():
    def answers(address):
        return not subprocess.run(
            [*ssh_command(address, "debian"), "true"], capture_output=True, check=False
        ).returncode

    return [f"{name} doesn't answer" for name, address in VMS.items() if not answers(address)]


def install_collection():
    """Make a folder with the inventory, and install the collection for it."""
    shutil.rmtree(WORK, ignore_errors=True)
    WORK.mkdir(parents=True)
    HOSTS.write_text((Path(__file__).parent / "hosts.ini").read_text(), newline="\r\n")
    run("ansible-galaxy", "collection", "build", str(ROOT))
    run("ansible-galaxy", "collection", "install", *(path.name for path in WORK.glob("*.tar.gz")))


@pytest.fixture(scope="module")
def before():
    """The network of each server, as the first test has found it."""
    return {}


def test_the_servers_differ(lab, before):
    for node, (packages, command, text) in SETUP.items():
        if packages:
            on(node, f"DEBIAN_FRONTEND=noninteractive apt-get -qq install --no-install-recommends {packages}")
        on(node, command, text)
    lab("restart")
    before.update({node: network(node) for node in NODES})
    assert on("old1", "ifquery --version").startswith("ifupdown2")
    assert on("old1", "ls /sys/class/net/br0/brif") == "eno1\n"
    assert before["old2"]["mtu"] == 1400
    assert ("default", "10.118.0.254", 200) in before["old2"]["routes"]
    assert ("198.51.100.0/24", "10.118.0.254", 7) in before["old3"]["routes"]
    assert before["old3"]["hook"]


@pytest.mark.usefixtures("lab")
def test_site_ends_with_running_vms(before):
    install_collection()
    output = play("site")
    wait(silent_vms, GUEST_SECONDS)
    assert {node: network(node) for node in NODES} == before
    # From here on, with the settings that the first run has asked for.
    (WORK / "ansible.cfg").write_text(re.search(r"(?s)\[defaults\]\n.*?\n\n", output)[0])


def test_the_networks_are_as_before_after_a_reboot(lab, before):
    play("cluster_stop")
    lab("restart")
    output = play("cluster_start")
    assert "add them to" not in output
    assert "fenced" not in output
    for node in NODES:
        assert "network" not in on(node, "systemctl --failed --plain --no-legend")
    assert {node: network(node) for node in NODES} == before
    wait(silent_vms, GUEST_SECONDS)
    assert re.findall(r"changed=[1-9]", play("site")) == []


def pack_appliance(folder):
    (folder / "data.raw").write_bytes(HALTS.ljust(8 << 20, b"\0"))
    sizes = {}
    for name, source in (("data", folder / "data.raw"), ("system", ROOT / "build/lab/guest-debian-13.qcow2")):
        convert = ("qemu-img", "convert", "-O", "vmdk", "-o", "subformat=streamOptimized")
        subprocess.run((*convert, source, folder / f"{name}.vmdk"), check=True)
        sizes[name] = json.loads(subprocess.check_output(("qemu-img", "info", "--output=json", source)))["virtual-size"]
    (folder / "system.vmdk.gz").write_bytes(gzip.compress((folder / "system.vmdk").read_bytes(), 1))
    items = (
        "".join(f"<rasd:{key}>{value}</rasd:{key}>" for key, value in ({"InstanceID": number} | item).items())
        for number, item in enumerate(ITEMS, 1)
    )
    (folder / "box.ovf").write_text(OVF.format(items="".join(f"<Item>{item}</Item>" for item in items), **sizes))
    names = ["box.ovf", "data.vmdk", "system.vmdk.gz"]
    sums = (f"SHA256({name})= {hashlib.sha256((folder / name).read_bytes()).hexdigest()}\n" for name in names)
    (folder / "box.mf").write_text("".join(sums))
    with tarfile.open(folder / "box.ova", "w", format=tarfile.USTAR_FORMAT) as archive:
        for name in (names[0], "box.mf", *names[1:]):
            archive.add(folder / name, name)
    return folder / "box.ova"


@pytest.mark.usefixtures("lab")
def test_an_appliance_boots_from_its_gzipped_second_disk(tmp_path):
    play("vm.import", "-e", "vm=box", "-e", f"source={pack_appliance(tmp_path)}")

    def no_login():
        shown = "".join(on(node, "cat /var/log/libvirt/qemu/box-console.log 2>/dev/null | strings") for node in NODES)
        return [] if "login:" in shown else ["the appliance shows no login"]

    wait(no_login, GUEST_SECONDS)
    sizes = [json.loads(on("old1", f"timeout 60 rbd info --format json vms/box.disk{n}"))["size"] for n in (0, 1)]
    assert sizes[0] > sizes[1] == 8 << 20
