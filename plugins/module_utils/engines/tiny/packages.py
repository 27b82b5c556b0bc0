# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Download and unpack Debian packages from the machine's own apt sources, without changing the machine.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from pathlib import Path

from ...base.command import CommandFailed, run
from ...base.resource import ResourceError

# The dependencies that matter: libraries, and the kernel behind its metapackage. The others install and start things.
FOLLOWED = re.compile(r"^ +(?:Pre)?Depends: ((?:lib|zlib|linux-(?:image|binary|modules)-)\S+)$", re.MULTILINE)
SETTINGS = """\
Dir::State::lists "{work}/lists";
Dir::State::status "/dev/null";
Dir::Cache "{work}";
Dir::Cache::pkgcache "pkgcache.bin";
Dir::Cache::srcpkgcache "";
Acquire::Languages "none";
Acquire::GzipIndexes "false";
Acquire::Retries "3";
#clear APT::Update::Pre-Invoke;
#clear APT::Update::Post-Invoke;
#clear APT::Update::Post-Invoke-Success;
"""
DOWNLOAD_SECONDS = 900.0


def unpack(names: Iterable[str], work: Path) -> Path:
    """Unpack packages and their libraries in an empty directory; return the root of their files.

    apt gets package lists of its own, because the machine's may be missing, outdated or locked.
    """
    (work / "lists/partial").mkdir(parents=True)
    settings = work / "apt.conf"
    settings.write_text(SETTINGS.format(work=work))
    try:
        run("apt-get", "-c", str(settings), "-q", "update", seconds=DOWNLOAD_SECONDS)
        wanted = with_libraries(set(names), settings)
        run("env", "-C", str(work), "apt-get", "-c", str(settings), "-q", "download", *wanted, seconds=DOWNLOAD_SECONDS)
    except CommandFailed as error:
        raise ResourceError(
            f"The packages of the tiny guest can't be downloaded: {' '.join(error.words.splitlines()[-3:])} "
            "Check that 'apt-get update' works on this machine, and that its sources include Debian's main component."
        ) from error
    for package in sorted(work.glob("*.deb")):
        run("dpkg-deb", "--extract", str(package), str(work / "root"))
    return work / "root"


def with_libraries(names: set[str], settings: Path) -> list[str]:
    """Return packages with the libraries that they need, directly or not."""
    found: set[str] = set()
    while names:
        found |= names
        names = set(FOLLOWED.findall(run("apt-cache", "-c", str(settings), "depends", *names))) - found
    return sorted(found)
