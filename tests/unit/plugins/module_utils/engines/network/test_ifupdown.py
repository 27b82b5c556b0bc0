"""Links are taken over from ifupdown, reversibly."""

from __future__ import annotations

import random

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.network import former, guard, hooks, ifupdown

STOCK = """\
source /etc/network/interfaces.d/*

# The loopback network interface
auto lo
iface lo inet loopback

# The primary network interface
allow-hotplug eno1
iface eno1 inet static
    address 192.0.2.11/24
    gateway 192.0.2.1
    # dns-* options are implemented by the resolvconf package
    dns-nameservers 192.0.2.53 192.0.2.54
iface eno1 inet6 auto

auto eno2 eno3
iface eno2 inet dhcp
iface eno3 inet static
    address 198.51.100.1/24
"""


def test_only_the_stanzas_of_the_link_become_comments() -> None:
    text = ifupdown.disable(STOCK, {"eno1"})
    lines = [line for line in text.splitlines() if line and not line.startswith("#")]
    assert not [line for line in lines if "eno1" in line or "192.0.2" in line]
    assert "iface lo inet loopback" in lines
    assert "auto eno2 eno3" in lines
    assert "iface eno3 inet static" in lines


def test_a_link_leaves_a_line_of_several() -> None:
    assert "#cairn.hci# auto eno2 eno3\nauto eno3\n" in ifupdown.disable(STOCK, {"eno2"})


@pytest.mark.parametrize("names", [set[str](), {"eno9"}])
def test_other_files_stay_as_they_are(names: set[str]) -> None:
    assert ifupdown.disable(STOCK, names) == STOCK


def test_twice_is_once() -> None:
    once = ifupdown.disable(STOCK, {"eno1", "eno2"})
    assert ifupdown.disable(once, {"eno1", "eno2"}) == once


def test_without_the_marks_it_is_the_original() -> None:
    text = ifupdown.disable(STOCK, {"eno1"})
    assert text.replace(ifupdown.MARK, "") == STOCK


@pytest.mark.parametrize(("name", "dhcp"), [("eno1", False), ("eno2", True), ("eno3", False), ("eno9", False)])
def test_who_uses_dhcp(name: str, dhcp: bool) -> None:
    assert ifupdown.uses_dhcp({"/etc/network/interfaces": STOCK}, name) is dhcp


def test_name_servers_of_a_link() -> None:
    assert ifupdown.resolvconf_servers({"f": STOCK}, "eno1") == ["192.0.2.53", "192.0.2.54"]


def test_tabs_line_ends_continuations_and_templates_are_read():
    text = "iface base inet static\r\n\tmtu 9000\r\n# note \\\niface\teno1 inet inherits base\r\n\tdns_search a \\\n b"
    assert ifupdown.stanza_options({"f": text}, "eno1") == [
        ("method", "inet static"),
        ("mtu", "9000"),
        ("dns-search", "a  b"),
    ]


def test_includes_are_followed_as_ifupdown_follows_them(tmp_path):
    files = {
        "interfaces": "source-directory d\nsource interfaces\n",
        "d/site": "source ../deep/*.conf\n",
        "d/site.bak": "",
        "d/site~": "",
        "deep/uplink.conf": "",
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    found = former.ifupdown_files(str(tmp_path / "interfaces"))
    assert list(found) == [str(tmp_path / name) for name in ("interfaces", "d/site", "deep/uplink.conf")]


def test_a_file_keeps_its_bytes_and_its_permissions(tmp_path):
    path = tmp_path / "interfaces"
    path.write_bytes(b"# B\xfcro\r\niface eno1 inet dhcp\r\n")
    path.chmod(0o600)
    guard.replace_file(str(path), ifupdown.disable(former.text_of(str(path)), {"eno1"}))
    assert path.read_bytes() == b"# B\xfcro\r\n#cairn.hci# iface eno1 inet dhcp\r\n"
    assert path.stat().st_mode & 0o777 == 0o600


STARTS = (
    "iface eno1",
    "iface eno1:0",
    "iface eno2",
    "iface",
    "auto",
    "allow-hotplug",
    "mapping",
    "source",
    "up",
    "#",
    "",
)
WORDS = (
    "eno1",
    "eno2",
    "inet",
    "inet dhcp",
    "inherits",
    "inherits eno1",
    "a=b",
    "/e*=",
    "'",
    "\udcfc",
    "\0",
    "ip r a",
    ";",
)
ENDS = ("\n", "\n", "\n", "\r\n", " \\\n", "\\\r\n", "\\", "\n\t", "\x0c")


@pytest.mark.parametrize("seed", range(10))
def test_any_text_is_read_and_only_the_link_is_disabled(seed):
    chance = random.Random(seed)
    for _round in range(200):
        rows = [[chance.choice(STARTS), *chance.choices(WORDS, k=chance.randrange(4))] for _row in range(8)]
        text = "".join(chance.choice(" \t").join(row) + chance.choice(ENDS) for row in rows)
        stanzas, after = ifupdown.stanzas(text), ifupdown.disable(text, {"eno1"})
        assert "".join(line.raw for one in stanzas for line in (one.head, *one.body)) == text
        assert ifupdown.stanza_options({"f": after}, "eno1") == []
        assert ifupdown.disable(after, {"eno1"}) == after
        assert all(
            pattern in text.replace("\\\n", "").replace("\\\r\n", "") for pattern, _folder in ifupdown.includes(text)
        )
        assert all(command for command in hooks.effect(text, {}).other)
        if not ifupdown.indirections({"f": text}, "eno1"):
            assert ifupdown.stanza_options({"f": after}, "eno2") == ifupdown.stanza_options({"f": text}, "eno2")
