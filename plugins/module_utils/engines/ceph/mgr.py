# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node's Ceph manager, and a workaround for managers that can't load their modules.

Private to the collection.
"""

from __future__ import annotations

import sys
from pathlib import Path

from ...base import command
from ...base.config_file import write_file
from ...base.resource import Change, Object
from ..node.system import read_text
from .connection import CONNECTION, CephResource
from .key import CephKey

OPTIONS: Object = {
    "name": {"type": "str", "required": True},
    "substitutes": {"type": "dict"},
    "modules": {"type": "list", "elements": "str"},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}
COMMON: Object = {
    **CONNECTION,
    "client": {"type": "str", "default": "mon."},
    "timeout": {"type": "int", "default": 60},
}
CAPS = {"mon": "allow profile mgr", "osd": "allow *", "mds": "allow *"}
SUBSTITUTES = Path("/usr/local/lib/cairn/ceph-mgr")
DROP_IN = Path("/etc/systemd/system/ceph-mgr@.service.d/cairn.conf")
DROP_IN_TEXT = f"""\
# Written by cairn.hci: Python modules with which the packaged manager can load its own.
[Service]
Environment=PYTHONPATH={SUBSTITUTES}
"""
USER = Path("/usr/share/ceph/mgr/mgr_util.py")
# Like the manager, import it in a subinterpreter (Python 3.13 renamed the module that creates them).
PROBE = """
try:
    import _interpreters as i; n = i.create("legacy"); f = i.exec(n, "import bcrypt")
except ImportError:
    import _xxsubinterpreters as i; n = i.create(isolated=False); f = i.run_string(n, "import bcrypt")
raise SystemExit(f is not None)
"""


def bcrypt_fails() -> bool:
    """Whether the manager's modules need bcrypt but can't import it in a subinterpreter (PyO3/pyo3 issue 3451)."""
    needed = "import bcrypt" in read_text(USER)
    return needed and not command.succeeds(sys.executable or "/usr/bin/python3", "-c", PROBE)


def substitutes() -> dict[str, str]:
    """Return the installed substitutes by file name; empty if the manager does not use them."""
    if not DROP_IN.exists() or DROP_IN.read_text(encoding="utf-8") != DROP_IN_TEXT:
        return {}
    return {path.name: path.read_text(encoding="utf-8") for path in sorted(SUBSTITUTES.glob("*.py"))}


class CephMgr(CephResource):
    """A manager's key and unit, and substitutes for Python modules that it can't import."""

    plural = "mgrs"

    def keys(self) -> CephKey:
        """Return the resource for the managers' keys, on this connection."""
        keys = CephKey({**self.params, "with_secret": False})
        keys.cluster = self.cluster
        return keys

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the managers that have a directory on this node."""
        names = (
            [path.name.removeprefix("ceph-") for path in sorted(Path("/var/lib/ceph/mgr").glob("ceph-*"))]
            if wanted is None
            else [item["name"] for item in wanted]
        )
        items = [key_item(name) for name in names]
        known = self.keys().read(items)
        modules = sorted(self.cluster.command({"prefix": "mgr dump"})["modules"]) if names else []
        found = {}
        for name, item in zip(names, items, strict=True):
            key = known.get(item["name"])
            unit = command.unit_state(f"ceph-mgr@{name}")
            if key is not None or unit["running"]:
                found[name] = {
                    "name": name,
                    "caps": key["caps"] if key else None,
                    "keyring": key["file"] if key else None,
                    "substitutes": substitutes(),
                    "modules": modules,
                    **unit,
                }
        return found

    def normalise(self, wanted: Object, current: Object | None) -> Object:
        """Add the key and run state of every manager, and the substitutes if this node's packages need them."""
        name = wanted["name"]
        target: Object = {"name": name, "state": wanted["state"], "caps": CAPS, "keyring": key_item(name)["file"]}
        target |= {"enabled": True, "running": True}
        if wanted.get("substitutes") is not None:
            target["substitutes"] = wanted["substitutes"] if self.needs_substitutes(name) else {}
        # Others have enabled theirs.
        target["modules"] = sorted({*(current or {}).get("modules", []), *(wanted.get("modules") or [])})
        return target

    def needs_substitutes(self, _name: str) -> bool:
        """Whether a manager can't import the packaged modules."""
        return bcrypt_fails()

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Compare field by field."""
        return super().plan(current, {key: value for key, value in wanted.items() if key != "name"})

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Carry out the plan, then wait until the manager reports to the monitors."""
        name = wanted["name"]
        item, keys = key_item(name), self.keys()
        if wanted["state"] == "absent":
            command.stop_unit(f"ceph-mgr@{name}")
            # Otherwise, a standby would only take over after half a minute.
            self.cluster.command({"prefix": "mgr fail", "who": name})
            keys.apply({}, item | {"state": "absent"}, changes)
            return
        fields = {change.field for change in changes}
        if "substitutes" in fields:
            self.substitute(wanted["substitutes"])
        if fields & {"caps", "keyring"}:
            have = keys.read([item]).get(item["name"])
            keys.apply(have, item, keys.plan(have, item))
        command.start_unit(f"ceph-mgr@{name}", restart="substitutes" in fields)
        complaint = f"The manager {name} did not report to the monitors (see 'journalctl -u ceph-mgr@{name}')"
        command.wait(lambda: self.reports(name), self.params["timeout"], complaint)
        # Only now, because the monitors refuse a module that no manager has reported.
        for module in set(wanted["modules"]).difference((current or {}).get("modules", [])):
            self.cluster.command({"prefix": "mgr module enable", "module": module})

    def substitute(self, texts: dict[str, str]) -> None:
        """Install modules that take precedence over the packaged ones, or remove them."""
        owner = {"mode": "0644", "owner": "root", "group": "root"}
        for path in (DROP_IN, *SUBSTITUTES.glob("*.py")):
            path.unlink(missing_ok=True)
        for name, text in texts.items():
            write_file({"path": str(SUBSTITUTES / name), **owner}, text)
        if texts:
            write_file({"path": str(DROP_IN), **owner}, DROP_IN_TEXT)
        command.run("systemctl", "daemon-reload")

    def reports(self, name: str) -> bool:
        """Whether the manager is active and available, or a standby."""
        found = self.cluster.command({"prefix": "mgr dump"})
        active = found["active_name"] == name and found["available"]
        return bool(active or name in [standby["name"] for standby in found["standbys"]])


def key_item(name: str) -> Object:
    """Return a manager's key as an item of the module ceph_key."""
    file = f"/var/lib/ceph/mgr/ceph-{name}/keyring"
    return {"name": f"mgr.{name}", "caps": CAPS, "file": file, "owner": "ceph", "state": "present"}
