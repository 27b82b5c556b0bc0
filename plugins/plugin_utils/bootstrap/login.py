# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Becoming root on servers as Debian's installer leaves them, and what is clear about them from the first moment.

Private to the collection.
"""

from __future__ import annotations

import re
import shlex
import socket
from collections.abc import Iterator
from dataclasses import dataclass, field
from subprocess import CompletedProcess

from ...module_utils.base.resource import ResourceError
from ...module_utils.base.units import check_server
from ..cluster.checks import NODE_NAME
from ..common.schema import Problems, some
from .laptop import over_ssh

SSH_FAILED = 255
DENIED = re.compile(r"permission denied|too many authentication failures", re.IGNORECASE)
# Debian's corosync.conf comes with the package, but the key doesn't.
CLUSTERS = "/etc/ceph/ceph.conf /var/lib/ceph/mon/* /etc/corosync/authkey /etc/pve /etc/kubernetes/kubelet.conf"
GLANCE = f"""PATH=/usr/sbin:/usr/bin:/sbin:/bin
echo uid=$(id -u)
echo hostname=$(uname -n)
echo boot=$(cat /proc/sys/kernel/random/boot_id)
echo machine=$(cat /etc/machine-id)
echo python=$(command -v python3)
echo installer=$(ls /run/cairn-installer 2>/dev/null)
echo root_login=$(sshd -T 2>/dev/null | sed -n 's/^permitrootlogin //p')
echo cluster=$(ls -d {CLUSTERS} 2>/dev/null | head -n 1)"""
# With -v, sudo only asks those for a password who may use it.
MAY_SUDO = "env LC_ALL=C sudo -n -v 2>&1"


class Denied(ResourceError):
    """A server answers, but refuses the login."""


@dataclass
class Login:
    """How to become root on a server. Without a `password`, a key works. `options` are for ssh.

    `method` is that of Ansible's become, and `asks` whether sudo wants a password.
    """

    address: str
    user: str = "root"
    password: str | None = field(default=None, repr=False)
    method: str | None = None
    asks: bool = False
    options: tuple[str, ...] = ()
    become_password: str | None = field(default=None, repr=False)

    def shell(self, command: str, text: str = "") -> CompletedProcess[bytes]:
        """Run a command as the user. Raise ResourceError if ssh fails."""
        done = over_ssh(f"{self.user}@{self.address}", command, *self.options, password=self.password, text=text)
        if done.returncode == SSH_FAILED:
            raise self.explain(done.stderr.decode(errors="replace"))
        return done

    def enter(self) -> None:
        """Log in. Raise Denied also if a forced command turns us away, as cloud images do with root."""
        if self.shell("true").returncode:
            raise Denied(f"{self.user} can log in, but can't run commands; name another user.")

    def explain(self, errors: str) -> ResourceError:
        """Say why ssh has failed."""
        if "host key verification failed" in errors.lower():
            return ResourceError(
                f"it has another SSH host key than before; if it was reinstalled, run 'ssh-keygen -R {self.address}'."
            )
        if DENIED.search(errors):
            hint = "; Debian doesn't let root in with a password, so name the user from its installation"
            return Denied(
                f"{self.user} can't log in with this password{hint if self.user == 'root' else '; check both'}."
            )
        reason = errors.strip().rpartition("\n")[2].rpartition(": ")[2].rstrip(".\r") or "no answer"
        return ResourceError(f"it does not answer over SSH ({reason}); switch it on, or correct the address.")

    def choose_method(self) -> None:
        """Find out whether the user may use sudo, and whether that asks for the password."""
        if self.user != "root":
            allowed = self.shell(MAY_SUDO)
            self.method = "sudo" if not allowed.returncode or b"password is required" in allowed.stdout else "su"
            self.asks = self.method == "sudo" and bool(self.shell("sudo -n true").returncode)

    def glance(self) -> dict[str, str]:
        """Become root, and return the lines of GLANCE."""
        become = {None: "sh -c", "sudo": "sudo -S -p '' sh -c", "su": "su root -c"}[self.method]
        done = self.shell(f"{become} {shlex.quote(GLANCE)}", f"{self.become_password or ''}\n")
        found = dict(re.findall(r"^(\w+)=(.*)$", done.stdout.decode(errors="replace"), re.MULTILINE))
        if found.get("uid") != "0":
            whose = "root" if self.method == "su" else self.user
            raise ResourceError(f"{self.user} can't become root with {self.method}; check the password of {whose}.")
        return found


def addresses_of(servers: list[str], problems: Problems) -> list[str]:
    """The IPv4 addresses of the servers that people have named."""
    found = []
    for server in servers:
        try:
            check_server(server, "servers")
            found.append(socket.gethostbyname(server))
        except (OSError, UnicodeError, ResourceError):
            problems.add(server, "this is neither an IPv4 address nor a name that has one; correct servers.")
    for address in sorted({one for one in found if found.count(one) > 1}):
        problems.add(address, "this server is named twice; name each one once.")
    return found


def sharing(values: dict[str, str]) -> Iterator[tuple[str, list[str]]]:
    """Each value that several servers have, with them."""
    for value in dict.fromkeys(values.values()):
        servers = [address for address, own in values.items() if own == value]
        if value and len(servers) > 1:
            yield value, servers


def check_access(glances: dict[str, dict[str, str]], problems: Problems) -> None:
    """Check that these are different servers, and that Ansible will be able to work on them."""
    for _boot, same in sharing({address: found["boot"] for address, found in glances.items()}):
        problems.add("", f"{' and '.join(same)} are the same server; name each one once.")
    for address, found in glances.items():
        if not found["python"]:
            problems.add(address, "it has no Python; run 'apt-get install python3' there.")
        if found["root_login"] in ("no", "forced-commands-only"):
            problems.add(
                address,
                "root can't log in even with a key, as the manager must; set "
                "'PermitRootLogin prohibit-password' for sshd.",
            )


def check_newness(glances: dict[str, dict[str, str]], problems: Problems) -> None:
    """Check that the servers belong to no cluster, and are no copies of each other."""
    for address, found in glances.items():
        if found["cluster"]:
            problems.add(
                address,
                f"it is already part of a cluster (it has {found['cluster']}); use that cluster's inventory "
                "(-e inventory=FOLDER), or reinstall the server.",
            )
    for _machine, copies in sharing({address: found["machine"] for address, found in glances.items()}):
        problems.add(
            "",
            f"{some(copies)} have the same machine ID, as copies of one system do; on all but one, run "
            "'rm /etc/machine-id /var/lib/dbus/machine-id; systemd-machine-id-setup', and reboot.",
        )


def node_names(glances: dict[str, dict[str, str]], given: list[str], problems: Problems) -> dict[str, str]:
    """The name of each server: the given one, or its own. Those without a system yet are numbered."""
    if given and len(given) != len(glances):
        problems.add("", f"names has {len(given)} names for {len(glances)} servers; give one for each.")
        return {}
    own = [f"node{n}" if found["installer"] else found["hostname"] for n, found in enumerate(glances.values(), 1)]
    names = dict(zip(glances, given or own, strict=True))
    remedy = f"name them with -e names={','.join(f'node{n}' for n in range(1, len(names) + 1))}"
    for name, twins in sharing({address: name.partition(".")[0].lower() for address, name in names.items()}):
        problems.add("", f"{some(twins)} have the same host name, {name}; {remedy}.")
    for address, name in names.items():
        if not NODE_NAME.fullmatch(name) or name.partition(".")[0] in ("localhost", "console"):
            problems.add(address, f"a node can't be called {name!r}; {remedy}.")
    return names
