"""Generated and damaged portals of iSCSI give the right portal or a sentence."""

from __future__ import annotations

import ipaddress
import random
import socket
from contextlib import suppress

from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.san import iscsi
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.san.settings import faults

TARGET = "iqn.2026-01.com.example:vms"


def generated(dice):
    """A portal, and one way to write it."""
    four, six = ipaddress.IPv4Address(dice.getrandbits(32)), ipaddress.IPv6Address(dice.getrandbits(64) << 64 | 5)
    host = str(dice.choice((four, six, six.exploded, "san", "3par-a.example.com", "san_1.example.")))
    port = dice.choice((None, 1, 3260, 65535, dice.randrange(1, 65536)))
    text = f"[{host}]" if ":" in host and (port or dice.randrange(2)) else host
    text += f":{port}" if port else ""
    own = dice.choice(("", f"{TARGET}.port{dice.randrange(4)}", "eui.02004567A425678D"))
    return iscsi.Portal(own or TARGET, host, port or 3260), f"{text}/{own}" if own else text


def test_generated_portals_are_read_as_they_were_meant():
    dice = random.Random(103)
    for _round in range(500):
        wanted, text = generated(dice)
        assert iscsi.portals({"portals": [text], "target": TARGET}) == [wanted], text


def test_a_damaged_portal_gives_a_sentence_or_means_what_it_says():
    dice, refused = random.Random(103), 0
    for _round in range(3000):
        text = generated(dice)[1]
        at = dice.randrange(len(text))
        text = text[:at] + dice.choice(("", ",1", "0x", *"0.:[]/%-* \n\u0663")) + text[at + dice.randrange(3) :]
        given = {"portals": [text], "target": TARGET}
        if found := list(faults({"wwids": ["36001405a1b2c3d4e5f60718293a4b5c6"], "iscsi": given})):
            (sentence,) = found
            assert sentence.startswith("iscsi.portals: "), text
            refused += 1
            continue
        (portal,) = iscsi.portals(given)
        assert iscsi.portals({"portals": [f"{portal}/{portal.target}"]}) == [portal], text
        assert (portal.host in text, text.isascii(), text.split(), "," in text) == (True, True, [text], False)
        # The resolver reads numbers as this function does.
        with suppress(OSError):
            assert socket.inet_ntoa(socket.inet_aton(portal.host)) == portal.host, text
    assert 500 < refused < 2500
