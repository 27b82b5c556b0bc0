"""Check that network cards keep their names at the next boot, even if nothing but cairn.hci's own files says so."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Callable

from tests.lab.harness.basics import wait

NODE, STORAGE_PEER = "theta", "iota"
# An emulated node takes minutes to boot.
SECONDS = 900.0
BOOT = "cat /proc/sys/kernel/random/boot_id"
# Without this file of the lab, udev would name the card by its PCI address.
FORGET = "rm /etc/systemd/network/10-eno3.link"


def test_a_card_keeps_its_name_and_the_network_returns(on: Callable[..., str]) -> None:
    def macs() -> dict[str, str]:
        links = json.loads(on(NODE, "ip -json -details link"))
        return {link["ifname"]: link.get("permaddr", link["address"]) for link in links if link["ifname"][0] == "e"}

    def away() -> list[str]:
        try:
            return [f"{NODE} has not booted"] if on(NODE, f"ping -c 1 {STORAGE_PEER} >&2 && {BOOT}") == boot else []
        except subprocess.CalledProcessError:
            return [f"{NODE} does not answer, or doesn't reach {STORAGE_PEER} over the storage network"]

    cards, boot = macs(), on(NODE, BOOT)
    assert cards.keys() == {"eno1", "eno3", "eno4"}
    on(NODE, f"{FORGET} && systemd-run --on-active=1 --timer-property=AccuracySec=1 systemctl reboot")
    wait(away, SECONDS)
    assert macs() == cards
    on(NODE, "systemctl is-system-running --wait || true")  # for the next test
