"""Check the promises of docs/handbook/security.md that need a cluster. This machine is in the network of the guests."""

from __future__ import annotations

import socket
from contextlib import suppress

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.network.firewall_rules import OWN_TAPS

from tests.lab.harness.machines import Machines

pytestmark = pytest.mark.lab("default")
NODES = {"alpha": "10.90.0.11", "beta": "10.90.0.12", "gamma": "10.90.0.13"}
SSH, LIBVIRT, EXPORTERS = 22, 16514, 9998
# These would ask for no key: the screens of VMs, the exporters behind their proxy, and libvirt without TLS.
UNGUARDED = (*range(5900, 5910), 9100, 9283, 9664, 16509)
OURS = (LIBVIRT, EXPORTERS)
SECONDS = 30
# With TLS 1.3, the server refuses a client only after the handshake.
WITHOUT_CERTIFICATE = f"""
import contextlib, socket, ssl, sys
context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
connection = context.wrap_socket(socket.create_connection((sys.argv[1], sys.argv[2]), {SECONDS}))
with contextlib.suppress(ssl.SSLError, ConnectionError):
    if sys.argv[2] == "{EXPORTERS}":
        connection.sendall(b"GET / HTTP/1.0\\r\\n\\r\\n")
    assert connection.recv(1) == b""
"""


def is_open(address: str, port: int) -> bool:
    """Whether something listens on a port."""
    with suppress(ConnectionRefusedError), socket.create_connection((address, port), SECONDS):
        return True
    return False


@pytest.mark.parametrize("node", NODES)
def test_guests_reach_no_screen_and_no_exporter(lab, node):
    assert [port for port in (SSH, *UNGUARDED) if is_open(NODES[node], port)] == [SSH]


@pytest.mark.parametrize("port", [LIBVIRT, EXPORTERS])
def test_a_node_answers_nobody_without_a_certificate(host, port):
    """Only another node gets that far. To a client that it accepts, libvirt sends a byte at once."""
    host("beta").run_expect([0], "python3 -c %s %s %s", WITHOUT_CERTIFICATE, NODES["alpha"], str(port))


def test_the_firewall_keeps_guests_from_our_ports(host):
    knocks = [f"timeout 5 bash -c ': < /dev/tcp/{NODES['alpha']}/{port}' && echo {port} &" for port in (SSH, *OURS)]
    assert host("web1").check_output(" ".join([*knocks, "wait"])).split() == [str(SSH)]


def test_the_firewall_finds_the_tap_of_a_vm_of_the_cluster(lab, host):
    """The lab's manager is no VM, so another VM takes its place for a moment."""
    node, settings = host(Machines(lab.inventory).where()["web2"]), "/etc/cairn/reserved.json"
    tap, _kind, _bridge, _model, mac = node.check_output("virsh -q domiflist web2").split()
    trusted, restart = f"ip -brief link show group {OWN_TAPS}", "systemctl restart cairn-protection"
    node.check_output(f"sed -i.kept %s {settings} && {restart}", f's/"own_macs": ./&"{mac}"/')
    try:
        assert [line.split()[0] for line in node.check_output(trusted).splitlines()] == [tap]
    finally:
        node.check_output(f"mv {settings}.kept {settings} && {restart}")
    assert node.check_output(trusted) == ""


def test_qemu_is_confined(host):
    guests = [(node, vm) for node in NODES for vm in host(node).check_output("virsh list --name").split()]
    assert guests
    for node, vm in guests:
        process = f"/proc/$(cat /run/libvirt/qemu/{vm}.pid)"
        status = host(node).check_output(f"cat {process}/status").splitlines()
        assert {"CapEff:\t0000000000000000", "Seccomp:\t2"} <= set(status)
        assert not any(line.startswith("Uid:\t0\t") for line in status)
        assert "spawn=deny" in host(node).check_output(f"cat {process}/cmdline")


def test_the_manager_refuses_an_impostor(host):
    def log_in(expected: str) -> str:
        ssh = f"ssh -n -o BatchMode=yes -o HostKeyAlias={NODES[expected]} root@{NODES['alpha']} echo welcome"
        return host("console").check_output(f"runuser -u cairn -- {ssh} 2>&1 || true")

    assert "welcome" in log_in("alpha")
    assert "Host key verification failed" in log_in("beta")
