"""Stock servers in the lab: the variables, the DHCP server's leases, and the way to a node's own BMC."""

from __future__ import annotations

from ipaddress import IPv4Address
from pathlib import Path
from typing import Any

import dhcp
import plan
import pytest
import qemu
from stock.interface import Interface, encode

GATEWAY = IPv4Address("192.0.2.1")


def lab(**own: Any) -> plan.Plan:
    """Return a lab whose second node has some variables."""
    hostvars = {"a": {"ansible_host": "192.0.2.11"}, "b": {"ansible_host": "192.0.2.12", **own}}
    return plan.build({"nodes": {"hosts": ["a", "b"]}, "_meta": {"hostvars": hostvars}}, "x")


def test_a_node_is_stock_only_if_the_inventory_says_so() -> None:
    nodes = lab(lab_login="su", lab_dhcp=True, lab_ipmi="locked").nodes
    assert [(node.login, node.dhcp, node.ipmi) for node in nodes] == [("root", False, ""), ("su", True, "locked")]


def test_an_unknown_value_is_refused() -> None:
    with pytest.raises(plan.LabError, match="b: lab_ipmi is 'True'; use open or locked"):
        lab(lab_ipmi=True)


def test_only_nodes_that_ask_for_it_get_a_lease(tmp_path: Path) -> None:
    assert not dhcp.configuration(lab(), GATEWAY, tmp_path)
    lines = dhcp.configuration(lab(lab_dhcp=True), GATEWAY, tmp_path).splitlines()
    assert [line.rpartition(",")[2] for line in lines if line.startswith("dhcp-host=")] == ["192.0.2.12"]


def test_the_marks_of_the_codec_are_escaped() -> None:
    assert encode(bytes.fromhex("01a0aa")).hex() == "01aab0aabab5a0"


@pytest.mark.parametrize(
    ("command", "data", "answer"),
    [
        (0x45, b"\x03name", 0xD4),
        (0x47, b"\x03\x02secret", 0xD4),
        (0x47, b"\x03\x03a\\b\0\0", 0x00),
        (0x47, b"\x03\x03other", 0x80),
        # Reading is passed on, and nobody listens.
        (0x46, b"\x03", 0xC3),
    ],
)
def test_a_locked_bmc_refuses_only_changes(tmp_path: Path, command: int, data: bytes, answer: int) -> None:
    (tmp_path / "users").write_text("13.passwd:d:other\n3.passwd:d:a\\5cb\\00\\00\n")
    assert Interface(("127.0.0.1", 9), tmp_path / "users", locked=True).ask(6, command, data) == bytes([answer])


def test_a_virtual_machine_has_a_kcs_interface(tmp_path: Path) -> None:
    driver = qemu.QemuDriver(lab(lab_ipmi="open"), tmp_path, "trixie", "8G")
    assert ["isa-ipmi-kcs,bmc=bmc" in driver._command(node) for node in driver.plan.nodes] == [False, True]
