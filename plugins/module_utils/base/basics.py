# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The one way to open Ceph, to read a node's settings, to ask Pacemaker and to count a majority.

Fencing depends on this file, and the guard restarts when it changes. So it imports little, and nothing of ours.

Private to the collection. Programs on the nodes use it without Ansible, so it can't call AnsibleModule.run_command().
"""

# pylint: disable=ansible-bad-function

from __future__ import annotations

import importlib
import json
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

CONF = "/etc/ceph/ceph.conf"
# Beside ceph.conf on the nodes of a cluster with ceph_external: its `pools`, and the clients of `nodes` and `guests`.
EXTERNAL = Path("/etc/ceph/ceph.external.json")
ADMIN, FENCE, GUESTS = "client.admin", "client.fence", "client.libvirt"
STANDS_FOR = {ADMIN: "nodes", FENCE: "nodes", GUESTS: "guests"}
TIMEOUTS = ("client_mount_timeout", "rados_mon_op_timeout", "rados_osd_op_timeout")
# Written by the role ha on every node before it starts Pacemaker.
SETTINGS = Path("/usr/local/lib/cairn/ha.json")


class Binding:
    """A module from a Debian package. It is imported when it is first used, because only nodes have it."""

    def __init__(self, name: str) -> None:
        self._name = name

    def load(self) -> Any:
        """Import the module."""
        return importlib.import_module(self._name)

    def __getattr__(self, attribute: str) -> Any:
        """Return an attribute of the module. Tools that inspect objects ask for private ones."""
        if attribute.startswith("_"):
            raise AttributeError(attribute)
        return getattr(self.load(), attribute)


libvirt: Any = Binding("libvirt")
rados: Any = Binding("rados")
rbd: Any = Binding("rbd")


def majority(voters: int) -> int:
    """The votes that a quorum needs, in Corosync and among Ceph's monitors."""
    return voters // 2 + 1


def say(text: object, *, problem: bool = False) -> None:
    """Print a line. Only for programs: the output of a module is its result."""
    output = sys.stderr if problem else sys.stdout
    output.write(f"{text}\n")
    output.flush()


def settings() -> dict[str, Any]:
    """Read what the role ha has written: the pool and object of the registry, and the nodes' addresses."""
    found: dict[str, Any] = json.loads(SETTINGS.read_bytes())
    return found


def running_domain(connection: Any, name: str) -> Any:
    """Return a domain of libvirt that has a process, or None."""
    try:
        domain = connection.lookupByName(name)
        return domain if domain.isActive() else None
    except libvirt.libvirtError as error:
        if error.get_error_code() == libvirt.VIR_ERR_NO_DOMAIN:
            return None
        raise


# -- Ceph


@contextmanager
def as_os_error(base: type[Exception], timeout: type[Exception]) -> Iterator[None]:
    """Turn the errors of a binding into OSError and TimeoutError, with their words and numbers."""
    try:
        yield
    except OSError:
        raise
    except base as error:
        failure = (TimeoutError if isinstance(error, timeout) else OSError)(str(error))
        failure.errno = getattr(error, "errno", None)
        raise failure from error


def read_only_image(binding: Any, ioctx: Any, name: str | None, **options: Any) -> Any:
    """Open an image for reading, so that it can be closed at once. `binding` is the module rbd.

    librbd reports an image as open, and then locks it once more (ImageState::complete_action_unlock). Closing such an
    image needs no answer from Ceph, so on a busy node it can be gone by then, and the process aborts. The answer to one
    more question comes after that lock.
    """
    image = binding.Image(ioctx, name, read_only=True, **options)
    try:
        image.metadata_list()
    except BaseException:
        image.close()
        raise
    return image


def lock_holders(image: Any) -> list[dict[str, Any]]:
    """Return who has the exclusive lock of an open image. The copy of a mirrored one has none, nor have some others."""
    try:
        return list(image.lock_get_owners())
    except rbd.InvalidArgument:
        return []


def external_settings(conf: str | Path | None = None) -> dict[str, Any] | None:
    """Return how this node uses an external cluster; None if the cluster is its own."""
    file = Path(conf).parent / EXTERNAL.name if conf else EXTERNAL
    return json.loads(file.read_bytes()) if file.exists() else None


def client_named(name: str, conf: str, seconds: float, options: dict[str, str]) -> Any:
    """Return a client of Ceph that is not connected yet. Nothing that it does takes longer than `seconds`."""
    return rados.Rados(name=name, conffile=conf, conf=dict.fromkeys(TIMEOUTS, str(seconds)) | options)


def ceph_client(kind: str, seconds: int, **options: str) -> Any:
    """Return the client ADMIN, FENCE or GUESTS, for a `with` statement. In an external cluster, it has another name."""
    external = external_settings()
    return client_named(external[STANDS_FOR[kind]] if external else kind, CONF, seconds, options)


def mon_command(ceph: Any, **command: Any) -> bytes:
    """Run a monitor command and return its output. Raise OSError if it fails."""
    number, output, text = ceph.mon_command(json.dumps(command), b"")
    if number:
        raise OSError(-number, text)
    return bytes(output)


def ask(ceph: Any, **command: Any) -> Any:
    """Run a monitor command and return its answer. Raise OSError if it fails."""
    output = mon_command(ceph, format="json", **command)
    return json.loads(output) if output.strip() else None


# -- Pacemaker and other tools


def execute(*command: str, **options: Any) -> subprocess.CompletedProcess[str]:
    """Run a command, whatever its exit status. `options` are those of subprocess.run()."""
    return subprocess.run(command, check=False, encoding="utf-8", errors="replace", **options)


def attempt(*command: str, seconds: float = 10) -> tuple[bool, str]:
    """Return whether a command has succeeded, and its output; that is empty if it is missing or hangs."""
    try:
        done = execute(*command, capture_output=True, timeout=seconds)
    except (OSError, subprocess.TimeoutExpired):
        return False, ""
    return not done.returncode, done.stdout


def answer(*command: str, seconds: float = 10) -> str:
    """Return the output of a command; empty if it fails or hangs."""
    succeeded, output = attempt(*command, seconds=seconds)
    return output if succeeded else ""


def answer_xml(*command: str, seconds: float = 10) -> ElementTree.Element:
    """Return the output of one of Pacemaker's tools; an empty element if Pacemaker doesn't answer."""
    try:
        return ElementTree.fromstring(attempt(*command, seconds=seconds)[1])
    except ElementTree.ParseError:
        return ElementTree.Element("none")


def pacemaker_status(seconds: float = 10) -> ElementTree.Element:
    """Return the nodes and what they run, as crm_mon shows them; an empty element if Pacemaker doesn't answer."""
    return answer_xml("crm_mon", "--one-shot", "--output-as=xml", seconds=seconds)
