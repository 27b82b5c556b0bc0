# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Serve the installer by PXE, beside the network's own DHCP server.

dnsmasq hands out no addresses: as a proxy, it only tells the firmware to load iPXE by TFTP. iPXE then loads the kernel
and the initrd by HTTP. Servers that run the installer report their host keys here.
"""

from __future__ import annotations

import argparse
import base64
import ipaddress
import json
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
from contextlib import suppress
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

PORT = 8069
# iPXE for each kind of firmware, by dnsmasq's names. x86-64 UEFI is known under two of them.
LOADERS = {"x86PC": "undionly.kpxe", "X86-64_EFI": "snponly.efi", "BC_EFI": "snponly.efi"}
# Many servers try PXE before their disks. With a status of 1, all firmware goes on to the next device.
MEMBER = """\
:member
prompt --key i --timeout 10000 This node boots from its disk. Press i for the installer. && goto installer ||
exit 1
"""
LARGE = ("vmlinuz", "initrd.img")
REPORT = re.compile(r"/report/(AAAAC3NzaC1lZDI1NTE5AAAAI[A-Za-z0-9+/]{43})")


def dnsmasq_options(interface: str, network: ipaddress.IPv4Network, folder: Path) -> list[str]:
    """Return the options of a dnsmasq that answers only PXE clients, and only on one interface."""
    options = ["keep-in-foreground", "conf-file=/dev/null", "pid-file=", "log-facility=-", "port=0", "leasefile-ro"]
    options += [
        f"interface={interface}",
        "except-interface=lo",
        "bind-interfaces",
        "enable-tftp",
        f"tftp-root={folder}",
    ]
    options += [f"dhcp-range={network.network_address},proxy,{network.netmask}", "dhcp-userclass=set:ipxe,iPXE"]
    for kind, loader in LOADERS.items():
        options += [f"pxe-service=tag:!ipxe,{kind},cairn,{loader}", f"pxe-service=tag:ipxe,{kind},cairn,boot.ipxe"]
    return [f"--{option}" for option in (*options, "pxe-prompt=cairn installer,0")]


def boot_script(url: str, options: str, keys: list[bytes], members: list[str]) -> str:
    """Return the script for iPXE. `keys` may log in, too. `members` are the MAC addresses of the cluster's nodes."""
    ours = [f"cairn.report={url}/report", *(f"cairn.key={base64.b64encode(key).decode()}" for key in keys)]
    kernel = " ".join([f"kernel {url}/vmlinuz initrd=initrd.img quiet", *ours, options.strip()])
    known = "".join(f"iseq ${{netX/mac}} {mac} && goto member ||\n" for mac in members)
    return f"#!ipxe\n{known}:installer\n{kernel}\ninitrd {url}/initrd.img\nboot\n{MEMBER}"


class Server(ThreadingHTTPServer):
    """The HTTP server. The folder `reports` gets a file with the host key of each address."""

    def __init__(self, address: tuple[str, int], folder: Path, reports: Path) -> None:
        super().__init__(address, Handler)
        self.folder, self.reports = folder, reports

    def note(self, address: str, key: str) -> None:
        """Note that a server runs the installer now."""
        file = self.reports / address
        if not file.exists() or file.read_text(encoding="ascii") != key:
            file.write_text(key, encoding="ascii")
            sys.stderr.write(f"{address} runs the installer\n")
        file.touch()


class Handler(BaseHTTPRequestHandler):
    """Serves the two large files, takes reports, and does nothing else."""

    server: Server
    timeout = 120

    def do_GET(self) -> None:
        """Answer a request."""
        if self.path[1:] in LARGE:
            with (self.server.folder / self.path[1:]).open("rb") as file, suppress(OSError):
                self._begin(Path(file.name).stat().st_size)
                self.connection.sendfile(file)
        elif report := REPORT.fullmatch(self.path):
            self.server.note(self.client_address[0], report[1])
            self._begin(0)
        else:
            self.send_error(HTTPStatus.NOT_FOUND)

    def _begin(self, size: int) -> None:
        self.send_response_only(HTTPStatus.OK)
        self.send_header("Content-Length", str(size))
        self.end_headers()


def own_address(interface: str) -> ipaddress.IPv4Interface:
    """Return this machine's first address on an interface."""
    shown = subprocess.run(["ip", "-json", "-4", "address", "show", "dev", interface], capture_output=True, check=False)
    for link in json.loads(shown.stdout or "[]"):
        for entry in link["addr_info"]:
            return ipaddress.IPv4Interface(f"{entry['local']}/{entry['prefixlen']}")
    raise SystemExit(f"This machine has no IPv4 address on {interface!r}; name its interface in the servers' network.")


def serve(given: argparse.Namespace, reports: Path) -> int:
    """Serve until dnsmasq ends or a signal arrives."""
    folder, interface, port = given.folder, given.interface, given.port
    if not (folder / "initrd.img").exists():
        raise SystemExit(f"There is no installer in {folder}; run 'make installer'.")
    own = own_address(interface)
    server = Server((str(own.ip), port), folder, reports)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    options = (folder / "options").read_text(encoding="utf-8")
    script = boot_script(f"http://{own.ip}:{port}", options, [key.read_bytes() for key in given.key], given.member)
    # dnsmasq gives up its privileges, and could not read a home directory.
    with tempfile.TemporaryDirectory() as name:
        public = Path(name)
        for loader in set(LOADERS.values()):
            shutil.copyfile(folder / loader, public / loader)
        (public / "boot.ipxe").write_text(script, encoding="utf-8")
        for path in (public, *public.iterdir()):
            path.chmod(0o755)
        with subprocess.Popen(["dnsmasq", *dnsmasq_options(interface, own.network, public)]) as dnsmasq:
            for number in (signal.SIGINT, signal.SIGTERM):
                signal.signal(number, lambda _number, _frame: dnsmasq.terminate())
            return dnsmasq.wait()


def main() -> int:
    """Run the command line."""
    parser = argparse.ArgumentParser(description="Serve the installer by PXE, beside the network's own DHCP server.")
    parser.add_argument("folder", type=Path, help="the result of 'make installer'")
    parser.add_argument("interface", help="this machine's interface in the network of the servers")
    parser.add_argument("--port", type=int, default=PORT, help="the TCP port for HTTP")
    parser.add_argument("--key", type=Path, action="append", default=[], help="a further public SSH key for root")
    parser.add_argument("--member", action="append", default=[], help="a MAC address that boots from its disk")
    parser.add_argument("--reports", type=Path, help="a folder for the host keys of the servers that run the installer")
    given = parser.parse_args()
    try:
        with tempfile.TemporaryDirectory() as unread:
            return serve(given, given.reports or Path(unread))
    except OSError as error:
        raise SystemExit(f"The installer can't be served: {error}.") from error


if __name__ == "__main__":
    sys.exit(main())
