# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Disk images in files on this node, as a resource.

Private to the collection.
"""

from __future__ import annotations

import json
import os
from contextlib import suppress
from pathlib import Path

from ...base.command import CommandFailed
from ...base.resource import Change, Object, Resource, ResourceError, create
from ...base.units import format_size, parse_size
from .source import Source, check_source, qemu_img

# The suffix of an incomplete image. A killed run leaves it behind, and the next one recreates it.
UNFINISHED = ".unfinished"
IN_USE = "lock"
# Options that matter only when an image is created.
ORIGIN = ("source", "checksum", "format")


def to_dict(path: str) -> Object | None:
    """Describe an image; None if it does not exist. `in_use`: a running guest has it open."""
    if not os.path.exists(path):
        return None
    in_use = False
    try:
        report = qemu_img("info", "--output=json", path)
    except CommandFailed as error:
        if IN_USE not in error.words:
            raise ResourceError(f"{path} is not a disk image: {error.words}") from error
        in_use, report = True, qemu_img("info", "--output=json", "--force-share", path)
    found = json.loads(report)
    return {"path": path, "size": format_size(found["virtual-size"]), "kind": found["format"], "in_use": in_use}


class ImageFiles(Resource):
    """Images, each a qcow2 file."""

    plural = "images"
    key = "path"

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the images that exist."""
        found = {item["path"]: to_dict(item["path"]) for item in wanted or []}
        return {path: image for path, image in found.items() if image}

    def normalise(self, wanted: Object, current: Object | None) -> Object:
        """Spell the size as :func:`to_dict` does. Raise ResourceError for an invalid source."""
        if wanted.get("source"):
            check_source(wanted["path"], wanted["source"], wanted.get("checksum"))
        size = wanted.get("size") and format_size(parse_size(wanted["size"], f"{wanted['path']}: size"))
        return wanted | {"size": size}

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Create, grow or remove an image. Raise ResourceError if this would lose data or disturb a running guest."""
        path, size = wanted["path"], wanted.get("size")
        if current is not None and current["in_use"]:
            if wanted["state"] == "absent":
                raise ResourceError(f"{path} is in use by a running guest; shut the guest down first.")
            if size and parse_size(size) > parse_size(current["size"]):
                raise ResourceError(
                    f"{path} is in use by a running guest; grow it with the option size of the guest's disk."
                )
        if wanted["state"] == "absent":
            return super().plan(current, wanted)
        if current is None:
            if not size and not wanted.get("source"):
                raise ResourceError(f"{path} does not exist; set source, or size for an empty image.")
            return create({name: wanted[name] for name in ("path", "size", *ORIGIN) if wanted.get(name)})
        if size and parse_size(size) < parse_size(current["size"]):
            raise ResourceError(
                f"{path} can't be shrunk from {current['size']} to {size}, which would cut off data; set at least "
                f"{current['size']}."
            )
        return [Change("size", current["size"], size, "grow")] if size and size != current["size"] else []

    def predict(self, current: Object | None, wanted: Object, changes: list[Change]) -> Object | None:
        """Predict the image; without a size, a new one gets that of its source."""
        found = super().predict(current, wanted, changes)
        if current is None and found is not None:
            return {"path": wanted["path"], "size": wanted.get("size"), "kind": "qcow2", "in_use": False}
        return found

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Carry out the plan of one image."""
        path = wanted["path"]
        if wanted["state"] == "absent":
            Path(path).unlink(missing_ok=True)
        elif current is None:
            self.make(path, wanted)
        else:
            qemu_img("resize", "-q", "-f", current["kind"], path, str(parse_size(wanted["size"])))

    def make(self, path: str, wanted: Object) -> None:
        """Create an image under a temporary name, readable by root only, and rename it when complete."""
        unfinished = f"{path}{UNFINISHED}"
        try:
            Path(path).parent.mkdir(mode=0o711, parents=True, exist_ok=True)
            with suppress(FileNotFoundError):
                os.unlink(unfinished)
            os.close(os.open(unfinished, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600))
            self.fill(unfinished, wanted)
            with open(unfinished, "rb+") as file:
                os.fsync(file.fileno())
            os.replace(unfinished, path)
        except OSError as error:
            raise ResourceError(f"{path}: {error.strerror}.") from error

    def fill(self, target: str, wanted: Object) -> None:
        """Write the content of a new image. Raise ResourceError if the source is too large."""
        size = wanted.get("size") and parse_size(wanted["size"])
        if not wanted.get("source"):
            qemu_img("create", "-q", "-f", "qcow2", target, str(size))
            return
        source = Source(wanted, self.params["tmp_dir"], self.params["import_timeout"])
        try:
            if size and size < source.size:
                raise ResourceError(
                    f"{wanted['path']}: size {wanted['size']} is less than the {format_size(source.size)} of "
                    f"{source.name}; set at least that."
                )
            source.qemu_img("convert", "-f", source.format, "-O", "qcow2", source.path, target)
        finally:
            source.close()
        if size:
            qemu_img("resize", "-q", "-f", "qcow2", target, str(size))
