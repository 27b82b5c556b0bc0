# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cloud-init seed (data source NoCloud) as an ISO 9660 file system; the same content gives the same bytes.

Private to the collection.
"""

from __future__ import annotations

import hashlib
import importlib
import io
import json
import re
import time
import uuid
from threading import Lock
from types import ModuleType
from typing import Any

from ...base.resource import Object, import_library

NAMESPACE = uuid.uuid5(uuid.NAMESPACE_DNS, "seed.cairn.hci")
LAYOUT = "1"
# The application identifier of the primary volume descriptor (ECMA-119, 8.4): sector 16, from byte 574. In Joliet's
# descriptor it has room for 64 characters, exactly the length of a digest.
MARK_AT, MARK_LENGTH = 16 * 2048 + 574, 64
_DATED = ("dates", "dr", "headervd", "inode", "pycdlib", "rockridge", "udf", "utils")
_building = Lock()


class _FixedClock:
    """Replaces the module `time` in pycdlib, which timestamps everything: it is always 2000-01-01, UTC."""

    def __getattr__(self, name: str) -> Any:
        """Return a fixed time, and everything else as in `time`."""
        fixed: Object = {"time": lambda: 946684800.0, "localtime": time.gmtime}
        return fixed.get(name) or getattr(time, name)


def pycdlib() -> ModuleType:
    """Return the library, with its clock stopped. Raise MissingLibrary if it is not installed."""
    library = import_library("pycdlib", "python3-pycdlib")
    for name in _DATED:
        module: Any = importlib.import_module(f"pycdlib.{name}")
        if hasattr(module, "time"):
            module.time = _FixedClock()
    return library


def instance_id(name: str) -> str:
    """Return the instance-id of a VM; cloud-init repeats the steps of the first boot only if it changes."""
    return str(uuid.uuid5(NAMESPACE, name))


def yaml_text(document: Object) -> str:
    """Return a document as YAML: JSON is valid YAML, and needs no library on the node."""
    return json.dumps(document, indent=1, sort_keys=True, ensure_ascii=False) + "\n"


def seed_files(name: str, options: Object) -> dict[str, bytes]:
    """Return a seed's files; the instance-id depends on the name, so changes don't trigger another first boot."""
    if options.get("files"):
        return {file: str(text).encode() for file, text in options["files"].items()}
    meta = {"instance-id": instance_id(name)} | (options.get("meta_data") or {})
    found = {"user-data": "#cloud-config\n" + yaml_text(options.get("user_data") or {}), "meta-data": yaml_text(meta)}
    if options.get("network_config") is not None:
        found["network-config"] = yaml_text(options["network_config"])
    return {name: content.encode() for name, content in found.items()}


def seed_digest(content: dict[str, bytes]) -> str:
    """Return the SHA-256 of a seed's files; the rest of the seed differs between versions of pycdlib."""
    digests = {name: hashlib.sha256(data).hexdigest() for name, data in content.items()}
    return hashlib.sha256(json.dumps([LAYOUT, digests], sort_keys=True).encode()).hexdigest()


def image(content: dict[str, bytes]) -> bytes:
    """Return the file system `cidata`: ISO 9660 with Joliet and Rock Ridge names, marked with its digest."""
    library = pycdlib()
    with _building:
        disc = library.PyCdlib()
        mark = seed_digest(content).upper()
        disc.new(interchange_level=3, joliet=3, rock_ridge="1.09", vol_ident="cidata", app_ident_str=mark)
        for number, (name, data) in enumerate(sorted(content.items())):
            path = f"/FILE{number}.;1"
            disc.add_fp(io.BytesIO(data), len(data), path, rr_name=name, joliet_path=f"/{name}", file_mode=0o100444)
        output = io.BytesIO()
        disc.write_fp(output)
        disc.close()
    return output.getvalue()


def digest_in(data: bytes) -> str:
    """Return the digest that marks a file system, from its bytes at MARK_AT; empty if the file system is not ours."""
    mark = data[:MARK_LENGTH].decode("latin-1").lower()
    return mark if re.fullmatch(r"[0-9a-f]{64}", mark) else ""
