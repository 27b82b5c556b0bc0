# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Installs a version of the library on a node, and removes those that nothing uses.

Private to the collection.
"""

from __future__ import annotations

import base64
import json
import os
import shutil
import zlib
from collections.abc import Iterable, Mapping
from contextlib import suppress
from pathlib import Path

from ...base import library
from ...base.command import run
from ...base.config_file import write_atomically
from ...base.resource import Object, ResourceError
from . import launchers

PROC = Path("/proc")
# The folder of 1.0.0, what that kept beside it, and the files that may still lead there.
FORMER, BESIDE = Path("/usr/local/lib/cairn/python"), ("python.sha256", "__pycache__")
USERS = ("usr/local/lib/cairn/*.py", "usr/local/sbin/cairn-*", "etc/systemd/system/cairn-*")
ROOT = Path("/")


def pack(folder: Path) -> str:
    """Return the code in a folder as a text, for the option `code`."""
    files = {name: content.decode() for name, content in library.sources(folder)}
    return base64.b64encode(zlib.compress(json.dumps(files).encode())).decode()


def unpack(code: str) -> dict[str, bytes]:
    """Return the files that `pack` has packed."""
    return {name: text.encode() for name, text in json.loads(zlib.decompress(base64.b64decode(code))).items()}


def text_of(path: Path) -> str:
    """Return the content of a file; empty if it can't be read, such as that of a process that has ended."""
    try:
        return path.read_bytes().decode(errors="replace")
    except OSError:
        return ""


def traces() -> list[str]:
    """Return a text for each process, with its arguments, environment and open files. A launcher opens its version."""
    found = []
    for process in PROC.glob("[0-9]*"):
        words = [text_of(process / "cmdline"), text_of(process / "environ")]
        with suppress(OSError):
            for handle in os.listdir(process / "fd"):
                with suppress(OSError):
                    words.append(os.readlink(process / "fd" / handle))
        found.append("\0".join(words))
    return found


def remove(paths: Iterable[Path]) -> None:
    """Remove files and folders. A folder loses its name first, so that nobody takes its rest for a version."""
    for path in paths:
        if path.is_dir() and not path.is_symlink():
            doomed = path.with_suffix(".old")
            if doomed != path:
                shutil.rmtree(doomed, ignore_errors=True)
                path.rename(doomed)
            shutil.rmtree(doomed)
        else:
            path.unlink(missing_ok=True)


def prune(wanted: str) -> None:
    """Remove what no process uses. The current version stays, because a program may be about to start from it."""
    running, kept = traces(), {wanted, library.CURRENT.name, library.CURRENT.resolve().name}
    unused = [one for one in library.VERSIONS.iterdir() if one.name not in kept]
    remove(one for one in unused if not any(str(one.resolve()) in trace or str(one) in trace for trace in running))
    # The cairn-backup of 1.0.0 shows nowhere which code it has loaded.
    backups = any("sbin/cairn-backup" in trace and str(library.VERSIONS.resolve()) not in trace for trace in running)
    texts = [*running, *(text_of(path) for pattern in USERS for path in ROOT.glob(pattern))]
    if not backups and not any(str(FORMER) in text for text in texts):
        remove([FORMER, *(FORMER.with_name(name) for name in BESIDE)])


def build(folder: Path, files: Mapping[str, bytes]) -> None:
    """Write a version that nothing uses yet."""
    inside = folder / library.INSIDE
    for name, content in files.items():
        (inside / name).parent.mkdir(parents=True, exist_ok=True)
        (inside / name).write_bytes(content)
    # Otherwise Python would merge them with any other copy of the collection on the node.
    for package in Path(library.INSIDE).parents[:-1]:
        (folder / package / "__init__.py").touch()


def repair(folder: Path, files: Mapping[str, bytes]) -> None:
    """Undo changes by hand, file by file, because programs may run from the folder."""
    inside = folder / library.INSIDE
    there = dict(library.sources(inside))
    remove(inside / name for name in there.keys() - files.keys())
    for name, content in files.items():
        if there.get(name) != content:
            (inside / name).parent.mkdir(parents=True, exist_ok=True)
            write_atomically(inside / name, content, 0o644)


def finish(folder: Path, wanted: str) -> None:
    """Check and compile a version, and write it to the disk: after a power cut, fencing needs it whole."""
    if library.digest(folder / library.INSIDE) != wanted:
        raise ResourceError(f"{folder} lacks the code that was sent; check the node's disk, and run this again.")
    run(library.PYTHON, "-BI", "-m", "compileall", "-qf", str(folder))
    library.compiled(folder).touch()
    run("sync", "--file-system", str(folder))


def switch(wanted: str, files: Mapping[str, bytes]) -> None:
    """Make a version the current one."""
    folder, new = library.VERSIONS / wanted, library.VERSIONS / f"{wanted}.new"
    library.VERSIONS.mkdir(parents=True, exist_ok=True)
    remove([new])
    prune(wanted)
    if folder.exists():
        repair(folder, files)
        finish(folder, wanted)
    else:
        build(new, files)
        finish(new, wanted)
        new.rename(folder)
    launchers.take_over(ROOT)
    new.symlink_to(wanted)
    new.replace(library.CURRENT)
    # The roles write launchers next, which must not reach the disk before the link.
    handle = os.open(library.VERSIONS, os.O_RDONLY)
    os.fsync(handle)
    os.close(handle)


def install(params: Object, check_mode: bool) -> Object:
    """Return the result of node_library."""
    before, wanted = library.installed(), params["digest"]
    if before != wanted and not check_mode:
        # The exporter of metrics is not root.
        mask = os.umask(0o022)
        try:
            switch(wanted, unpack(params["code"]))
        except OSError as error:
            raise ResourceError(f"The library can't be installed in {library.VERSIONS}: {error}.") from error
        finally:
            os.umask(mask)
    difference = {"before": {"library": before}, "after": {"library": wanted}}
    return {"changed": before != wanted, "library": wanted, "diff": difference}
