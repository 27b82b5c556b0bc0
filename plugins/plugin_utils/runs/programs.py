# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The programs in the library: which files each of them needs, and the launchers that start them on a node.

Private to the collection.
"""

from __future__ import annotations

import hashlib
import re
from pathlib import Path

from ...module_utils.base import library

FOLDER, PACKAGE = library.FOLDER, library.INSIDE.replace("/", ".")
# Much faster than parsing the files, which each run would do for each node.
IMPORT = re.compile(r"^ *from (\.+)([\w.]*) import (\([^)]*\)|.*)", re.MULTILINE)
LAUNCHER = """\
#!/usr/bin/python3 -{flags}
# Written by cairn.hci.{version}
import os, sys

# The program keeps the version with which it has started. That is not removed while its folder is open.
folder = os.path.realpath("{link}")
os.open(folder, os.O_RDONLY)
sys.path.insert(0, folder)
from {package}.{program} import main

if __name__ == "__main__":
    sys.exit(main())
"""


def needed(*programs: str) -> dict[str, bytes]:
    """Return the files of programs such as `programs.agent.guard`, and all of ours that they import, by their names."""
    found: dict[str, bytes] = {}
    left = [Path(*program.split(".")) for program in programs]
    while left:
        file = left.pop()
        if (name := f"{file}.py") not in found:
            found[name] = (FOLDER / name).read_bytes()
            for dots, module, names in IMPORT.findall(found[name].decode()):
                source = file.parents[len(dots) - 1].joinpath(*module.split("."))
                if (FOLDER / source).is_dir():
                    left += [source / one for one in re.findall(r"(\w+)(?: as \w+)?", names)]
                else:
                    left.append(source)
    return dict(sorted(found.items()))


def launcher(program: str, *, daemon: bool = False, flags: str = "BP") -> str:
    """Return a script that starts a program. That of a `daemon` changes with its code, which restarts its unit."""
    code = hashlib.sha256(b"".join(needed(program).values())).hexdigest()[:16] if daemon else ""
    version = f" The daemon restarts when this digest of its code changes: {code}" if daemon else ""
    return LAUNCHER.format(flags=flags, version=version, link=library.CURRENT, package=PACKAGE, program=program)
