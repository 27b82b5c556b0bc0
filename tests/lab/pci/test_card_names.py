"""Check that network cards keep their names at the next boot, even if nothing but cairn.hci's own files says so."""

from __future__ import annotations

import json

import pytest

from tests.lab.harness.basics import wait
from tests.lab.harness.machines import Machines

pytestmark = [pytest.mark.lab("vlans"), pytest.mark.number(35), pytest.mark.timeout(4 * 3600)]

NODE, STORAGE_PEER = "theta", "iota"
# An emulated node takes minutes to boot.
SECONDS = 900.0
BOOT = "cat /proc/sys/kernel/random/boot_id"
# Without this file of the lab, udev would name the card by its PCI address.
FORGET = "rm /etc/systemd/network/10-eno3.link"


def test_a_card_keeps_its_name_and_the_network_returns(lab):
    machines = Machines(lab.inventory)

    def macs() -> dict[str, str]:
        links = json.loads(machines.run(NODE, "ip -json -details link"))
        return {link["ifname"]: link.get("permaddr", link["address"]) for link in links if link["ifname"][0] == "e"}

    def away() -> list[str]:
        now = machines.ask(NODE, f"ping -c 1 {STORAGE_PEER} >&2 && {BOOT}")
        return [f"{NODE} is not back in the storage network"] if now in ("", boot) else []

    cards, boot = macs(), machines.run(NODE, BOOT).strip()
    assert cards.keys() == {"eno1", "eno3", "eno4"}
    machines.run(NODE, f"{FORGET} && systemd-run --on-active=1 --timer-property=AccuracySec=1 systemctl reboot")
    wait(away, SECONDS)
    assert macs() == cards
    machines.ask(NODE, "systemctl is-system-running --wait")  # for the next test
