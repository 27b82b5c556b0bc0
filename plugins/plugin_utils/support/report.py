# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Puts a bug report together, says what it lacks, and writes its archive.

Private to the collection.
"""

from __future__ import annotations

import io
import os
import tarfile
import tempfile
import time
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import quote

import yaml

from ...module_utils.verbs.support.collect import Share
from ...module_utils.verbs.support.masking import HIDDEN, Mask
from ..common.silence import complaint

# A node without one of these is only half installed, or has a reason.
OF_A_NODE = ("ceph", "libvirt", "pacemaker")
WARNING = "It has the names and addresses of your machines, networks, VMs and users. Read it before you pass it on."


def masked(value: Any, mask: Mask) -> Any:
    """Return data with the secrets hidden in each text. Hiding them afterwards would break its YAML."""
    if isinstance(value, dict):
        return {mask(key): masked(item, mask) for key, item in value.items()}
    if isinstance(value, list):
        return [masked(item, mask) for item in value]
    if value is None or isinstance(value, bool):
        return value
    text = mask(str(value))
    # Ansible has numbers of its own, which YAML can't write.
    kind = next((one for one in (int, float) if isinstance(value, one) and text == str(value)), str)
    return kind(text)


@dataclass
class Report:
    """Everything that is added passes the mask. `gaps` has the hosts for each thing that is missing."""

    mask: Mask
    files: dict[str, bytes] = field(default_factory=dict)
    gaps: dict[str, list[str]] = field(default_factory=dict)

    def add(self, name: str, text: str) -> None:
        """Add a text."""
        self.files[name] = self.mask(text).encode(errors="replace")

    def add_data(self, name: str, data: Any) -> None:
        """Add data as YAML."""
        self.files[name] = yaml.safe_dump(masked(data, self.mask), sort_keys=False).encode()

    def lacks(self, what: str, *hosts: str) -> None:
        """Note something that could not be collected."""
        self.gaps.setdefault(" ".join(self.mask(what).split()).rstrip("."), []).extend(hosts)

    def add_machine(self, host: str, result: Mapping[str, Any] | None, *, node: bool) -> None:
        """Add a result of support_info."""
        if not result or "share" not in result:
            self.lacks(f"everything: {complaint(result) if result else 'this run leaves it out'}", host)
            return
        share = Share.unpacked(result["share"])
        for name, text in share.files.items():
            self.add(f"machines/{host}/{name}", text)
        for gap in share.gaps:
            self.lacks(gap, host)
        # Either of the two stores will do.
        expected = [name for name in OF_A_NODE if name != "ceph" or "etcd" in share.absent]
        if absent := [name for name in expected if node and name in share.absent]:
            self.lacks(f"{', '.join(absent)}: not set up", host)

    def missing(self) -> list[str]:
        """Return a line for each gap."""
        lines = [f"  {', '.join(hosts)}{': ' * bool(hosts)}{what}." for what, hosts in self.gaps.items()]
        return ["Not collected:", *lines] if lines else ["Everything was collected."]

    def write(self, folder: Path, about: str) -> Path:
        """Write an archive that only its owner can read. It is whole or missing, and replaces no other."""
        summary = [about, f"Secrets are replaced with {HIDDEN}. {WARNING}", "", *self.missing(), ""]
        files = {"README.txt": "\n".join(summary).encode(errors="replace"), **dict(sorted(self.files.items()))}
        folder.mkdir(mode=0o700, parents=True, exist_ok=True)
        with tempfile.NamedTemporaryFile(dir=folder, prefix=".cairn-support-", delete=False) as draft:
            name = f"cairn-support-{time.strftime('%Y%m%d-%H%M%S', time.gmtime())}-{os.urandom(2).hex()}"
            try:
                with tarfile.open(name, "w:gz", draft, compresslevel=6) as tar:
                    for path, content in files.items():
                        entry = tarfile.TarInfo(f"{name}/{inside(path)}")
                        entry.size, entry.mode, entry.mtime = len(content), 0o600, int(time.time())
                        tar.addfile(entry, io.BytesIO(content))
                draft.flush()
                return Path(draft.name).rename(folder / f"{name}.tar.gz")
            finally:
                Path(draft.name).unlink(missing_ok=True)


def inside(path: str) -> str:
    """Return a path that stays in the folder where the archive is unpacked, whatever a machine has called it."""
    return "/".join(quote(part, safe="@+", errors="replace") for part in path.split("/") if part.strip("."))
