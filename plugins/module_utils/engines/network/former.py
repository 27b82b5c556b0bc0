# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the configuration that a node had before: that of ifupdown, netplan, networkd and NetworkManager.

Private to the collection.
"""

from __future__ import annotations

import glob
import os
import re
import shutil
from pathlib import Path

from ...base.command import ANY, output, run
from ...base.resource import Object
from . import hooks, ifupdown, keepalived, networkd

INTERFACES = "/etc/network/interfaces"
NETWORKD = ("/usr/lib/systemd/network", "/run/systemd/network", networkd.DIRECTORY)
UP_SCRIPTS = ("/etc/network/if-pre-up.d", "/etc/network/if-up.d")
DISPATCHER = "/etc/networkd-dispatcher"
# Files with settings that take effect only on the link that has the addresses.
SETTINGS = [
    *("/etc/sysctl.conf", "/etc/sysctl.d/*.conf", "/etc/frr/*.conf", "/etc/bird/*.conf", "/etc/radvd.conf"),
    *("/etc/dnsmasq.conf", "/etc/dnsmasq.d/*", "/etc/default/isc-dhcp-server", "/etc/kea/*.conf"),
]
LARGEST_SCRIPT = 1 << 20


def text_of(path: str) -> str:
    """The text of a file, such that writing it restores every byte; empty if there is no such file."""
    return Path(path).read_bytes().decode(errors="surrogateescape") if os.path.isfile(path) else ""


def text_files(patterns: list[str]) -> dict[str, str]:
    """The text of the files that match, by path."""
    paths = sorted({path for pattern in patterns for path in glob.glob(pattern)})
    return {path: text_of(path) for path in paths if os.path.isfile(path)}


def parts(folder: str) -> list[str]:
    """The files of a folder that `source-directory` and run-parts use; they skip names such as `eno1.bak`."""
    return [path for path in sorted(glob.glob(f"{folder}/*")) if re.fullmatch(r"[\w-]+", Path(path).name, re.ASCII)]


def ifupdown_files(main: str = INTERFACES) -> dict[str, str]:
    """ifupdown's files, by their real paths: the main one, and all that it includes, also through others."""
    found: dict[str, str] = {}
    waiting = [main]
    while waiting:
        path = waiting.pop(0)
        if os.path.isfile(path) and (real := os.path.realpath(path)) not in found:
            found[real] = text_of(real)
            for pattern, folders in ifupdown.includes(found[real].replace("\0", "")):
                full = os.path.join(os.path.dirname(path), pattern)
                waiting += parts(full) if folders else sorted(glob.glob(full))
    return found


def has_ifupdown2() -> bool:
    """Whether ifup is that of ifupdown2."""
    return os.path.isdir("/usr/share/ifupdown2/addons")


def networkd_files(link: Object) -> dict[str, str]:
    """The file that networkd says it uses for a link, then its drop-ins; nothing if that file is ours."""
    used = re.search(r"(?m)^NETWORK_FILE=(.+)$", text_of(f"/run/systemd/netif/links/{link['ifindex']}"))
    if not used or used[1].startswith(f"{networkd.DIRECTORY}/05-cairn"):
        return {}
    paths = [path for folder in NETWORKD for path in glob.glob(f"{folder}/{Path(used[1]).name}.d/*.conf")]
    by_name = {Path(path).name: path for path in paths}
    return {path: text_of(path) for path in (used[1], *(by_name[name] for name in sorted(by_name)))}


def dormant_files() -> dict[str, str]:
    """The .network files of others that take effect only once a takeover has started networkd."""
    if output("systemctl", "is-active", "systemd-networkd.service").strip() == "active":
        return {}
    found = text_files([f"{folder}/*.network" for folder in NETWORKD[1:]])
    return {path: text for path, text in found.items() if text and not text.startswith(networkd.HEADER)}


def own_up_scripts() -> list[str]:
    """The scripts that ifupdown runs for every link, except those of packages."""
    paths = [path for folder in UP_SCRIPTS for path in parts(folder) if os.access(path, os.X_OK)]
    owned = run("dpkg-query", "--search", *paths, expected=ANY).split() if paths else []
    return [path for path in paths if path not in owned]


def scripts(texts: dict[str, str]) -> dict[str, str]:
    """The shell scripts that ifupdown's hooks run, by path."""
    options = [line for stanza in ifupdown.all_stanzas(texts) for line in stanza.options if line.key in hooks.OPTIONS]
    paths = {path for line in options for path in hooks.programs(line.value)}
    small = [path for path in paths if os.path.isfile(path) and os.path.getsize(path) < LARGEST_SCRIPT]
    found = {path: text_of(path) for path in small if not path.startswith(("/bin", "/sbin", "/usr/bin", "/usr/sbin"))}
    return {path: text for path, text in found.items() if "\0" not in text and not re.match(r"#!(?!.*sh\b)", text)}


def firewall_links() -> list[str]:
    """The links that the loaded firewall names for IP packets."""
    tables = re.split(r"(?m)^table ", output("nft", "--terse", "list", "ruleset"))
    rules = "".join(table for table in tables if table.startswith(("ip ", "ip6 ", "inet ")))
    given = re.findall(r'\b[io]if(?:name)? (?:!= )?("[^"]+"|\{[^}]*\})', rules)
    found = [name for one in given for name in re.findall(r'"([^"]+)"', one)]
    for program, loaded in (("iptables", "ip"), ("ip6tables", "ip6")):
        if os.path.exists(f"/proc/net/{loaded}_tables_names"):
            found += [name.replace("+", "*") for name in re.findall(r" -[io] (\S+)", output(f"{program}-legacy-save"))]
    return sorted(set(found))


def resolvconf() -> str | None:
    """The text of /etc/resolv.conf if the package resolvconf or openresolv writes it at each boot."""
    program, text = shutil.which("resolvconf"), text_of("/etc/resolv.conf")
    if not program or os.path.realpath(program).endswith("resolvectl"):
        return None
    return text if "resolvconf" in os.path.realpath("/etc/resolv.conf") + text.partition("\n")[0] else None


def read(links: dict[str, Object], texts: dict[str, str], taken: list[str]) -> Object:
    """What only the takeover of the links `taken` needs to know; `texts` are ifupdown's files."""
    return {
        "taken": taken,
        "settings": text_files(SETTINGS),
        "keepalived": text_files(keepalived.FILES),
        "filters_bridges": "docker0" in links
        and text_of("/proc/sys/net/bridge/bridge-nf-call-iptables").strip() == "1",
        "networkd": {name: found for name, link in links.items() if (found := networkd_files(link))},
        "dormant": dormant_files(),
        "scripts": scripts(texts),
        "up_scripts": {path: text_of(path) for path in own_up_scripts()},
        "dispatcher": text_files([f"{DISPATCHER}/*.d/*"]),
        "firewall": firewall_links(),
        "resolvconf": resolvconf(),
        "network_manager": output("systemctl", "is-enabled", "NetworkManager.service").strip() == "enabled",
    }
