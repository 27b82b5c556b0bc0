# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The source file of an image: downloaded, verified, inspected.

Private to the collection.
"""

from __future__ import annotations

import hashlib
import importlib
import json
import os
import re
import time
from collections.abc import Container
from typing import TYPE_CHECKING

from ...base.command import PATIENCE, CommandFailed, run
from ...base.resource import NotInstalled, Object, ResourceError
from .format import HEAD, inspect
from .truncation import refuse_missing_end

# Ansible sees this import and ships the file. It is loaded only for a download, because its HTTP modules take longer to
# load than everything else.
if TYPE_CHECKING:
    from .download import Download

DIGITS = {"sha256": 64, "sha512": 128}


def is_url(source: str) -> bool:
    """Whether `source` is a URL, not a file on the node."""
    return source.startswith(("http://", "https://"))


def named(source: str) -> str:
    """Return a source for messages: a URL loses its login, and its query, which may be a token."""
    # A colon without a port begins a password, which may have a slash.
    login = r"(?<=://)(?:[^/:@\[]+:(?!\d*[/?#])[^@]*@)?(?:[^/]*@)?"
    return re.sub(rf"{login}|[?#].*", "", source) if re.match(r"\w+://", source) else source


def check_source(where: str, source: str, checksum: str | None) -> None:
    """Raise ResourceError for a malformed source or checksum."""
    if not is_url(source) and not source.startswith("/"):
        raise ResourceError(
            f"{where}: source {named(source)!r} is neither an absolute path on the node nor an http(s) URL."
        )
    if is_url(source) and not checksum:
        raise ResourceError(f"{where}: a URL needs a checksum, such as sha256:... from the download page.")
    algorithm, _colon, digits = (checksum or "").lower().partition(":")
    if checksum and not re.fullmatch(f"[0-9a-f]{{{DIGITS.get(algorithm, 0)}}}", digits or "?"):
        raise ResourceError(
            f"{where}: {checksum!r} is not a checksum; write sha256: and 64, or sha512: and 128 hex digits."
        )


def qemu_img(*arguments: str, seconds: float = PATIENCE, expected: Container[int] = (0,)) -> str:
    """Run qemu-img."""
    try:
        return run("qemu-img", *arguments, seconds=seconds, expected=expected)
    except NotInstalled as error:
        raise ResourceError("qemu-img is not installed; Debian's package is qemu-utils.") from error


def whole_size(kind: str) -> Object:
    """Return the options with which QEMU reads all of an image.

    For a VHD of a tool that it doesn't know, it would take the size from the geometry, which is rounded down.
    """
    return {"force_size_calc": "current_size"} if kind == "vpc" else {}


class Source:
    """The open source file of an image; :meth:`close` frees the space of a download.

    A download has no file name, so even a killed process leaves nothing behind.
    """

    def __init__(self, wanted: Object, directory: str, seconds: int) -> None:
        """Open `wanted["source"]`, downloaded to `directory` if it is a URL, and verify it, all within `seconds`."""
        self.name = named(wanted["source"])
        self.checksum: str | None = wanted["checksum"]
        self.deadline = time.monotonic() + seconds
        self.handle = self.download(wanted["source"], directory) if is_url(self.name) else self.local()
        try:
            self.length = os.fstat(self.handle).st_size
            head = os.pread(self.handle, HEAD, 0)
            self.verify(head)
            self.format, self.size = self.examine(head, wanted.get("format") or "auto")
        except ResourceError:
            self.close()
            raise

    def close(self) -> None:
        """Close the file."""
        os.close(self.handle)

    @property
    def path(self) -> str:
        """What qemu-img calls the open file."""
        file = f"/proc/{os.getpid()}/fd/{self.handle}"
        options = whole_size("vpc") if os.pread(self.handle, 8, 0) == b"conectix" else {}
        return f"json:{json.dumps(options | {'file': {'driver': 'file', 'filename': file}})}" if options else file

    def remaining(self) -> float:
        """Return the seconds left. Raise ResourceError if there are none."""
        left = self.deadline - time.monotonic()
        if left <= 0:
            raise ResourceError(f"{self.name}: the import did not finish within import_timeout; increase that.")
        return left

    def local(self) -> int:
        """Open a file on the node."""
        try:
            if not os.path.isfile(self.name):
                raise ResourceError(f"{self.name} is not a file on this node: copy the image here first.")
            return os.open(self.name, os.O_RDONLY)
        except OSError as error:
            raise ResourceError(f"{self.name} can't be read: {error.strerror}.") from error

    def download(self, url: str, directory: str) -> int:
        """Download the URL into a file without a name."""
        module = importlib.import_module(f"{__package__}.download")
        download: Download = module.Download(url, self.name, self.remaining)
        return download.fetch(directory)

    def verify(self, head: bytes) -> None:
        """Raise ResourceError if the content does not match the checksum."""
        if not self.checksum:
            return
        algorithm, digits = self.checksum.split(":")
        with open(f"/proc/self/fd/{self.handle}", "rb") as file:
            actual = hashlib.file_digest(file, algorithm).hexdigest()
        if actual != digits:
            raise ResourceError(
                f"{self.name} has the checksum {algorithm}:{actual}, not {self.checksum}{self.remark(head)}."
            )

    def remark(self, head: bytes) -> str:
        """Describe the file if that explains a wrong checksum."""
        try:
            inspect(head, self.length)
        except ResourceError as error:
            return f"; it {error}"
        return ""

    def examine(self, head: bytes, wanted: str) -> tuple[str, int]:
        """Return format and virtual size. Raise ResourceError if the file is not a complete image."""
        try:
            kind, size = inspect(head, self.length, wanted)
            if kind != "qcow2":
                refuse_missing_end(kind, lambda at, count: os.pread(self.handle, count, at), self.length)
        except ResourceError as error:
            raise ResourceError(f"{self.name} {error}.") from error
        if kind == "qcow2":
            report = json.loads(self.qemu_img("check", "--output=json", "-f", "qcow2", self.path, expected=(0, 2, 3)))
            if report.get("corruptions") or report.get("check-errors"):
                raise ResourceError(f"{self.name} is a damaged or truncated qcow2 image (qemu-img check).")
        elif kind != "raw":
            size = json.loads(self.qemu_img("info", "--output=json", "-f", kind, self.path))["virtual-size"]
        return kind, size

    def qemu_img(self, *arguments: str, expected: Container[int] = (0,)) -> str:
        """Run qemu-img in the time that is left. Raise ResourceError with its output if it fails."""
        try:
            return qemu_img(*arguments, seconds=self.remaining(), expected=expected)
        except CommandFailed as error:
            hint = " Debian's package is qemu-block-extra." if "protocol" in error.words else ""
            raise ResourceError(f"{self.name}: qemu-img {arguments[0]} failed: {error.words}{hint}") from error
        except ResourceError:
            # If the time is up, this raises an error that says what to do.
            self.remaining()
            raise
