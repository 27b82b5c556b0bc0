# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The node's part of a guarded change: read the network, save it, arm the timer, write, confirm or roll back.

A change is pending while the directory `pending` exists. It ends with a single rename, under a lock that the rollback
also takes.

Private to the collection.
"""

from __future__ import annotations

import fcntl
import glob
import json
import os
import re
import shutil
import time
from collections.abc import Container, Iterable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path

from ...base.command import ANY, run, succeeds
from ...base.config_file import write_atomically
from ...base.resource import Object, ResourceError
from . import change as network_change
from . import dhcp, former, networkd, rollback
from .former import text_files
from .state import NodeNetwork

STATE = Path("/var/lib/cairn/network")
PENDING = STATE / "pending"
CONFIRMED = STATE / "confirmed"
LOCK = "/run/cairn-network.lock"
TABLES = [f"/{top}/iproute2/rt_tables{end}" for top in ("usr/share", "usr/lib", "etc") for end in ("", ".d/*.conf")]
TIMER = "cairn-network-rollback"
APPLY = "cairn-network-apply"
UNITS = Path("/etc/systemd/system")
BOOT_UNIT = UNITS / "cairn-network-rollback-boot.service"
BOOT_LINK = UNITS / "sysinit.target.wants" / BOOT_UNIT.name
SYSCTLS = ("disable_ipv6", "accept_ra", "addr_gen_mode")
TOO_LATE = "no new connection reached the node in time"
CLIENTS = ("dhclient", "dhcpcd", "udhcpc")
# The end of the label of an address that Pacemaker moves between the nodes.
FLOATING = ":ha"
RANDOM = "1"  # NET_ADDR_RANDOM in the kernel's netdevice.h

BOOT_TEXT = f"""{networkd.HEADER}[Unit]
Description=Roll back an unconfirmed network change
DefaultDependencies=no
RequiresMountsFor={STATE} /etc
After=systemd-remount-fs.service
Before=network-pre.target systemd-networkd.service networking.service shutdown.target
Wants=network-pre.target
Conflicts=shutdown.target
ConditionPathIsDirectory={PENDING}

[Service]
Type=oneshot
ExecStart=/bin/sh {PENDING}/restore boot

[Install]
WantedBy=sysinit.target
"""


def documents(*command: str, expected: Container[int] = (0,)) -> list[Object]:
    """The JSON list that a command prints."""
    text = run(*command, expected=expected).strip()
    found = json.loads(text) if text else []
    return [entry for entry in found if entry]


def routing(*words: str) -> list[Object]:
    """The routes or rules of both families, without those that the kernel keeps for itself.

    Tables have their numbers, because networkd doesn't know the names of iproute2.
    """
    lines = re.findall(r"(?m)^\s*(\d+|0x[\da-fA-F]+)\s+(\S+)", "\n".join(text_files(TABLES).values()))
    numbers = {name: str(int(number, 16 if "x" in number else 10)) for number, name in lines}
    found = []
    for family in (4, 6):
        for entry in documents(
            "ip", "-json", f"-{family}", *words, expected=ANY if family == 6 or "rule" in words else (0,)
        ):
            table = {"table": numbers.get(entry["table"], entry["table"])} if "table" in entry else {}
            own = entry.get("protocol") == "kernel" and ("priority" in entry or entry.get("table") == "local")
            found += [] if own else [entry | table | {"family": family}]
    return found


def is_active(unit: str) -> bool:
    """Whether a unit is running or starting."""
    return run("systemctl", "is-active", unit, expected=ANY).strip() in {"active", "activating", "reloading"}


def static_dns() -> dict[str, list[str]]:
    """The name servers in networkd's files, by link."""
    text = run("networkctl", "list", "--json=short", expected=ANY) if is_active("systemd-networkd.service") else ""
    try:
        links = json.loads(text or "{}").get("Interfaces", [])
    except ValueError:
        return {}
    return {link["Name"]: [ip for ip in map(static_server, link.get("DNS", [])) if ip] for link in links}


def static_server(entry: Object) -> str | None:
    """The address of a name server in networkd's JSON; None unless it is static."""
    address = entry.get("Address")
    if entry.get("ConfigSource") != "static" or not address:
        return None
    family = {4: ".".join(str(byte) for byte in address)}
    groups = [f"{address[i] << 8 | address[i + 1]:x}" for i in range(0, len(address) - 1, 2)]
    return family.get(len(address), ":".join(groups))


def client_ids(links: dict[str, Object]) -> dict[str, str]:
    """The identifier that each link's DHCP client sends, by link."""
    duid = text_files(["/var/lib/dhcpcd/duid"])
    found: dict[str, str | None] = {}
    for name, link in links.items():
        mac = str(link.get("address", ""))
        for text in text_files([f"/run/systemd/netif/leases/{link['ifindex']}"]).values():
            found[name] = dhcp.from_networkd(text)
        for text in text_files([f"/var/lib/dhcp/dhclient.{name}.leases"]).values():
            found.setdefault(name, dhcp.from_dhclient(text, mac))
        for text in duid.values() if glob.glob(f"/var/lib/dhcpcd/{name}*.lease") else []:
            found.setdefault(name, dhcp.from_dhcpcd(text, mac))
    return {name: entry for name, entry in found.items() if entry}


def can_filter_vlans() -> bool:
    """Whether the kernel supports VLAN-aware bridges; tried in a separate network namespace."""
    probe = ("unshare", "--net", "ip", "link", "add", "name", "probe", "type", "bridge")
    return succeeds(*probe, "vlan_filtering", "1") or not succeeds(*probe)


def can_have_vlans() -> bool:
    """Whether the kernel supports VLANs; tried on a bridge in a separate network namespace."""
    shell, below = ("unshare", "--net", "sh", "-c"), "ip link add name below type bridge"
    probe = f"{below} && ip link add link below name probe type vlan id 1"
    return succeeds(*shell, probe) or not succeeds(*shell, below)


def permanent_mac(link: Object) -> str | None:
    """The MAC address that an Ethernet card has after every boot; None for other links, and if it is random."""
    own = Path("/sys/class/net", link["ifname"])
    if link.get("link_type") != "ether" or not (own / "device").exists():
        return None
    if (own / "addr_assign_type").read_text(encoding="ascii").strip() == RANDOM:
        return None
    # `ip` shows the permanent address only if the present one differs.
    return link.get("permaddr", link.get("address"))


def is_floating(address: Object) -> bool:
    """Whether an address of `ip -json address` is Pacemaker's. No node may keep it as its own."""
    return str(address.get("label")).endswith(FLOATING)


def read_node(vlan: bool, wanted: Container[str] = ()) -> NodeNetwork:
    """Everything about the node's network.

    `vlan`: whether the kernel's support for VLANs matters. `wanted` are the links that may be taken over.
    """
    links = {link["ifname"]: link for link in documents("ip", "-json", "-details", "address")}
    for link in links.values():
        link["addr_info"] = [one for one in link.get("addr_info", []) if not is_floating(one)]
    macs = {name: permanent_mac(link) for name, link in links.items()}
    vxlans = [name for name, link in links.items() if (link.get("linkinfo") or {}).get("info_kind") == "vxlan"]
    flood = documents("bridge", "-json", "fdb", "show", expected=ANY) if vxlans else []
    files, interfaces = text_files(list(networkd.PATTERNS)), former.ifupdown_files()
    taken = [name for name in links if name in wanted and networkd.path(name, "network") not in files]
    return NodeNetwork(
        host=os.uname().nodename.partition(".")[0],
        links=links,
        routes=routing("route", "show", "table", "all"),
        rules=routing("-details", "rule"),
        former=former.read(links, interfaces, taken) if taken else {},
        files=files,
        ifupdown=interfaces,
        ifupdown2=former.has_ifupdown2(),
        dns=static_dns(),
        client_ids=client_ids(links),
        flood=[entry for entry in flood if entry.get("mac") == networkd.FLOOD and entry.get("ifname") in vxlans],
        cards={name: mac for name, mac in macs.items() if mac},
        vlan_filtering=can_filter_vlans() if vlan else True,
        vlans=can_have_vlans() if vlan else True,
        network_manager=is_active("NetworkManager.service"),
        pending=PENDING.is_dir(),
    )


@contextmanager
def lock() -> Iterator[None]:
    """Lock out the rollback and other runs."""
    with open(LOCK, "w", encoding="ascii") as handle:
        fcntl.flock(handle, fcntl.LOCK_EX)
        yield


def replace_file(path: str, text: str | None) -> None:
    """Write or remove a file atomically."""
    if text is None:
        Path(path).unlink(missing_ok=True)
        return
    folder = Path(path).parent
    if not folder.exists():
        folder.mkdir(parents=True)
        # networkd isn't root, and can't load any file if it can't read a folder of drop-ins (umask 027).
        folder.chmod(0o755)
    # ifupdown's files may have passwords, and be for root only.
    mode = 0o644 if text.startswith(networkd.HEADER) or not os.path.exists(path) else os.stat(path).st_mode & 0o777
    write_atomically(path, text.encode(errors="surrogateescape"), mode)


def save(paths: Iterable[str], token: str, live: list[str], lists: Mapping[str, list[str]]) -> None:
    """Create the directory `pending`: copies of the files, the script that restores them and runs `live`, and lists."""
    draft = STATE / "draft"
    shutil.rmtree(draft, ignore_errors=True)
    draft.mkdir(mode=0o700, parents=True)
    saved: dict[str, str | None] = {}
    for number, path in enumerate(sorted(paths)):
        exists = Path(path).is_file()
        saved[path] = f"{PENDING}/file.{number}" if exists else None
        if exists:
            shutil.copy2(path, draft / f"file.{number}")
    for name, lines in lists.items():
        (draft / name).write_text("".join(f"{line}\n" for line in lines), encoding="utf-8")
    (draft / "restore").write_text(rollback.restore_script(str(STATE), saved, live), encoding="utf-8")
    (draft / "token").write_text(token, encoding="ascii")
    os.sync()
    replace_file(str(BOOT_UNIT), BOOT_TEXT)
    BOOT_LINK.parent.mkdir(exist_ok=True)
    BOOT_LINK.unlink(missing_ok=True)
    BOOT_LINK.symlink_to(BOOT_UNIT)
    os.replace(draft, PENDING)


def arm(timeout: int) -> None:
    """Start the timer that rolls the change back unless it is stopped."""
    run("systemctl", "reset-failed", f"{TIMER}.timer", f"{TIMER}.service", expected=ANY)
    run(
        *("systemd-run", "--quiet", "--collect", f"--unit={TIMER}", f"--on-active={timeout}", "--service-type=oneshot"),
        *("--timer-property=AccuracySec=100ms", "/bin/sh", f"{PENDING}/restore"),
    )


def dhcp_clients(links: set[str]) -> list[int]:
    """The PIDs of ifupdown's DHCP clients on these links."""
    found = []
    for path in glob.glob("/proc/[0-9]*/cmdline"):
        try:
            words = Path(path).read_bytes().replace(b"\0", b" ").decode(errors="replace").split()
        except OSError:
            continue
        if words and os.path.basename(words[0]).rstrip(":") in CLIENTS and links & set(words[1:]):
            found.append(int(path.split("/")[2]))
    return sorted(found)


def begin_files(
    files: Mapping[str, str | None], token: str, timeout: int, live: list[str], lists: Mapping[str, list[str]]
) -> None:
    """Save the state, arm the timer, and write the files. The commands `live` undo the rest of the change."""
    with lock():
        if PENDING.exists():
            raise ResourceError("Another network change is waiting for confirmation; try again later.")
        save(files, token, live, lists)
        try:
            arm(timeout)
        except ResourceError:
            shutil.rmtree(PENDING, ignore_errors=True)
            BOOT_LINK.unlink(missing_ok=True)
            raise
    for path, text in files.items():
        replace_file(path, text)


def begin(node: NodeNetwork, change: network_change.NetworkChange, token: str, timeout: int) -> None:
    """Begin a guarded change of links, and start it in its own unit, without waiting for it."""
    links = sorted(change.links - change.created)
    keys = [f"/proc/sys/net/ipv6/conf/{link}/{key}" for link in links for key in SYSCTLS]
    sysctls = {key: Path(key).read_text(encoding="ascii").strip() for key in keys if Path(key).exists()}
    state = rollback.Saved(str(STATE), sysctls, is_active("systemd-networkd.service"))
    lists = {"live": rollback.live_batch(node, change), "layer3": rollback.layer3_batch(node, change)}
    live = rollback.restore_live(node, change, state)
    begin_files(change.files, token, timeout, live, lists | {"expected": change.expected})
    script = PENDING / "apply"
    script.write_text(network_change.apply_script(change, dhcp_clients(change.links), os.getpid()), encoding="utf-8")
    run("systemctl", "reset-failed", f"{APPLY}.service", expected=ANY)
    run("systemd-run", "--quiet", "--collect", "--no-block", f"--unit={APPLY}", "/bin/sh", str(script))


def write(change: network_change.NetworkChange, token: str) -> None:
    """Write files that change nothing before the next boot, so that there is nothing to roll back or to confirm."""
    for path, text in change.files.items():
        replace_file(path, text)
    CONFIRMED.mkdir(mode=0o700, parents=True, exist_ok=True)
    (CONFIRMED / "token").write_text(token, encoding="ascii")


def token_of(directory: Path) -> str | None:
    """The token of the change that a directory belongs to."""
    path = directory / "token"
    return path.read_text(encoding="ascii") if path.exists() else None


def expected() -> list[str]:
    """What the node must still have after the pending change."""
    return former.text_of(f"{PENDING}/expected").splitlines()


def applying() -> bool:
    """Whether the change is still being applied."""
    return is_active(f"{APPLY}.service")


def confirm(token: str) -> None:
    """Keep the change and cancel its rollback."""
    with lock():
        if token_of(CONFIRMED) == token:
            return
        if token_of(PENDING) != token:
            raise ResourceError(TOO_LATE)
        shutil.rmtree(CONFIRMED, ignore_errors=True)
        os.replace(PENDING, CONFIRMED)
        BOOT_LINK.unlink(missing_ok=True)
    run("systemctl", "stop", f"{TIMER}.timer", expected=ANY)


def roll_back() -> None:
    """Roll back now, in a unit, which finishes even if it cuts off this session."""
    if PENDING.exists():
        script = f"{PENDING}/restore"
        run("systemd-run", "--quiet", "--collect", "--wait", "--service-type=oneshot", "/bin/sh", script, expected=ANY)
    if PENDING.exists():
        raise ResourceError(f"the rollback failed; check journalctl and run `sh {PENDING}/restore` on the console.")


def wait_quiet() -> None:
    """Wait until networkd has finished after a rollback: half a second without a change, at most 10 s."""
    before = ""
    for _try in range(20):
        now = run("ip", "-br", "address")
        if now == before:
            return
        before = now
        time.sleep(0.5)
