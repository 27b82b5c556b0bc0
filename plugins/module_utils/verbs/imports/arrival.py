# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Volumes that come from the disks of another system. In Ceph, they can be used before they are copied.

Ceph fetches what is read from a server on this node, and copies the rest: see "Image Live-Migration" in its manual.

Private to the collection.
"""

from __future__ import annotations

import json
import secrets
import shutil
from contextlib import AbstractContextManager, suppress
from pathlib import Path
from urllib.parse import urlsplit

from ...base.command import run, start_unit, stop_unit, unit_state, wait
from ...base.resource import Change, Object, ResourceError
from ...base.units import in_brackets
from ...cluster.operations.claiming import ClaimsChanged
from ...cluster.operations.work import Job
from ...cluster.volumes import base_images
from ...cluster.volumes.creation import creating
from ...engines.image import packed, serve
from ...engines.pools.copying import fill, measure
from ...engines.pools.filling import Filled
from ...engines.pools.names import path_of
from ...engines.pools.pool import QemuImage
from ...engines.pools.storage import StorageResource
from ..trash.contents import is_image_file
from .xva import XvaCopy

FOLDER = Path("/var/lib/cairn-import")
UNITS = Path("/etc/systemd/system")
# The metadata key with the source of an image, so that another one of the same name isn't taken for it.
SOURCE = "cairn.imported_from"
# It has to survive a restart of the node: without it, nobody can open the images.
UNIT = """\
[Unit]
Description=Disks of {machine}, until they are imported
After=network-online.target
Wants=network-online.target
[Service]
ExecStart=/usr/bin/python3 {folder}/start.py {folder}
PrivateMounts=yes
Restart=on-failure
RestartSec=2
UMask=0077
[Install]
WantedBy=multi-user.target
"""
START = "import sys\nsys.path[:0] = [{code!r}]\nfrom {module} import main\nmain()\n"


def code_place() -> str:
    """Return the archive or folder from which this code was loaded."""
    loader = serve.__spec__.loader
    archive: str | None = getattr(loader, "archive", None)
    return archive or str(Path(serve.__file__).parents[len(serve.__name__.split(".")) - 1])


def source_name(disk: Object) -> str:
    """Return what identifies a disk of another system."""
    place = f"{disk['host']}/{disk['export']}" if disk.get("host") else f"{disk['path']}@{disk['offset']}"
    inside = f"/{disk['export']}" if disk.get("format") == "xva" and not disk.get("host") else ""
    return f"{place}{inside}:{disk['length']}"


class ArrivingImages(ClaimsChanged, StorageResource):
    """The disks of one machine."""

    plural = "disks"
    # The module of the server, and the file with what it needs to reach another host.
    program, secret = serve.__name__, "keys.psk"

    def __init__(self, params: Object) -> None:
        """Keep the parameters."""
        super().__init__(params)
        self.folder = FOLDER / params["machine"]
        self.unit = f"cairn-import-{params['machine']}.service"
        self.file = UNITS / self.unit
        # Where Ceph fetches each image that isn't copied yet. Whoever knows the address can read the disks.
        self.urls: dict[str, str] = {}

    def identity(self, item: Object) -> str:
        """`pool/name`."""
        return path_of(item)

    def vm_of(self, item: Object) -> str:
        """All disks are the machine's."""
        return str(self.params["machine"])

    def reserve(self, unsettled: dict[str, list[Change]]) -> bool:
        """Only new images need the claim: the VM runs while the others are copied."""
        return super().reserve({path: own for path, own in unsettled.items() if own and own[0].action == "create"})

    def noted(self, new: list[Object]) -> AbstractContextManager[None]:
        """Have a note while images are created."""
        paths = [path_of(item) for item in new if not is_image_file(self.storage.can(item["pool"]), item["name"])]
        return creating(self.storage, self.params["machine"], Job.IMPORT, paths)

    # -- reading

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the images that exist; `copied` is false while Ceph still needs the source."""
        return {path_of(item): found for item in wanted or [] if (found := self.look(item))}

    def look(self, item: Object) -> Object | None:
        """Describe an image, also while the server is down."""
        pool, found = self.storage[item["pool"]], None
        if pool.can.instant_restore:
            found = pool.filling.describe(item["name"])
        elif is_image_file(pool.can, item["name"]):
            # Its name has its checksum.
            found = Filled(0, {SOURCE: source_name(item)}, "") if item["name"] in base_images.names_here() else None
        elif item["name"] in pool.volumes():
            with pool.open(item["name"], read_only=True) as volume:
                found = Filled(volume.size(), volume.notes(), "")
        if found is None:
            return None
        self.urls.pop(path_of(item), None)
        if found.url:
            self.urls[path_of(item)] = found.url
        return {
            "pool": item["pool"],
            "name": item["name"],
            "size": found.size,
            "source": found.notes.get(SOURCE, ""),
            "copied": path_of(item) not in self.urls,
        }

    # -- planning

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Create the image, or copy it completely. Raise ResourceError if it is something else."""
        source = source_name(wanted)
        if current is None:
            changes = [Change("source", None, source, "create")]
            return changes + ([Change("copied", False, True, "copy")] if wanted["copied"] else [])
        if current["source"] != source and (current["copied"] or current["source"]):
            raise ResourceError(
                f"Image {path_of(wanted)} exists, and does not come from {source}: choose another name for the VM, or "
                "remove the image first."
            )
        return [Change("copied", False, True, "copy")] if wanted["copied"] and not current["copied"] else []

    def predict(self, current: Object | None, wanted: Object, changes: list[Change]) -> Object | None:
        """Raise ResourceError if the `data` of the new images wouldn't fit. A real run measures it instead."""
        if current is None and wanted.get("data") and self.storage.is_open:
            new = [item for item in self.wanted if self.look(item) is None]
            self.refuse_overfill(new, {item["name"]: item["data"] or 0 for item in new})
        return super().predict(current, wanted, changes)

    # -- acting

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """Show the disks, create all images, then copy them one after the other."""
        if any(wanted.get("format") == "xva" for _current, wanted, _changes in work):
            self.copy_xva([wanted for _current, wanted, _changes in work])
            return
        if not all(self.storage.can(item["pool"]).instant_restore for item in self.wanted) and not self.urls:
            self.copy_whole([wanted for _current, wanted, _changes in work])
            return
        self.show(next(iter(self.urls.values()), ""))
        ready = json.loads((self.folder / serve.READY).read_text())
        new = [wanted for current, wanted, _changes in work if current is None]
        self.check_room(new, ready["disks"])
        with self.noted(new):
            for wanted in new:
                self.create_linked(wanted, ready["port"])
        for _current, wanted, changes in work:
            if any(change.action == "copy" for change in changes):
                self.copy(wanted)
        if all(image["copied"] for image in self.read(self.wanted).values()):
            self.hide()

    def copy_xva(self, new: list[Object]) -> None:
        """Create complete images, without a server."""
        if any(item["format"] != "xva" for item in new):
            raise ResourceError(f"{self.params['machine']}: either all of its disks have the format xva, or none.")
        self.refuse_overfill(new, {item["name"]: item["data"] or 0 for item in new})
        disks = [item | {"metadata": {SOURCE: source_name(item)}} for item in new]
        with self.noted(new):
            XvaCopy(self.storage, self.params["machine"], disks).run(self.params["xapi"])

    def copy_whole(self, new: list[Object]) -> None:
        """Create complete volumes with QEMU's tool, without a server."""
        self.hide()
        self.folder.mkdir(mode=0o700, parents=True)
        try:
            options: tuple[str, ...] = ()
            if key := self.key_file():
                (self.folder / "keys.psk").write_text(key)
                options = ("--object", serve.credentials(self.folder))
            self.unpack()
            devices = {item["name"]: serve.daemon_device(self.folder, item["name"], item) for item in new}
            sources = {
                name: QemuImage(f"json:{json.dumps(one)}", one["driver"], options) for name, one in devices.items()
            }
            self.refuse_overfill(new, {name: measure(image)[1] for name, image in sources.items()})
            with self.noted(new):
                for item in new:
                    pool, name = self.storage[item["pool"]], item["name"]
                    if is_image_file(pool.can, name):
                        base_images.add(name, sources[name])
                    else:
                        fill(pool, name, sources[name], notes={SOURCE: source_name(item)})
        finally:
            self.hide()

    def show(self, url: str) -> None:
        """Start the server, at the address that images already know."""
        if self.is_needed():
            return
        here, known = self.storage[self.wanted[0]["pool"]].filling.address(), urlsplit(url) if url else None
        if known and known.hostname != here:
            raise ResourceError(
                f"{self.params['machine']}: its disks are being copied from {known.hostname}; run this on that node."
            )
        self.hide()
        self.folder.mkdir(mode=0o700, parents=True)
        settings = {
            "address": here,
            "port": known.port if known else 0,
            "word": known.path.split("/")[1] if known else secrets.token_urlsafe(32),
            "disks": self.sources(),
        }
        (self.folder / serve.SETTINGS).write_text(json.dumps(settings))
        if key := self.key_file():
            (self.folder / self.secret).write_text(key)
        self.unpack()
        self.start()

    def unpack(self) -> None:
        """Write the disks that QEMU can't read where they are into the server's folder."""
        try:
            for item in self.wanted:
                if packed.is_packed(item):
                    packed.unpack(item, serve.unpacked_file(self.folder, item["name"]))
        except ResourceError:
            self.hide()
            raise

    def sources(self) -> dict[str, Object]:
        """Return where the data of each disk is, without the key."""
        aside = {"key", "copied", "data"}
        return {
            item["name"]: {key: item[key] for key in item if key not in aside and (item[key] or key != "pieces")}
            for item in self.wanted
        }

    def key_file(self) -> str:
        """Return the file with the key of the old machine's host; empty if it needs none."""
        return next((f"cairn:{item['key']}\n" for item in self.wanted if item.get("key")), "")

    def is_needed(self) -> bool:
        """Whether the server runs, and images depend on it. An interrupted import may have left one for others.

        After a reboot, the host of the old machine has another key, and maybe other ports.
        """
        if not unit_state(self.unit)["running"] or not (self.folder / serve.READY).exists():
            return False
        shown = json.loads((self.folder / serve.SETTINGS).read_text())["disks"]
        keys = self.folder / self.secret
        if (keys.read_text() if keys.exists() else "") != self.key_file():
            return False
        if any(shown.get(name) != source for name, source in self.sources().items()):
            return False
        return any(not image["copied"] for image in self.read(list(shown.values())).values())

    def start(self) -> None:
        """Start the unit with a copy of this code, because Ansible removes its own."""
        code = Path(code_place())
        if code.is_file():
            code = Path(shutil.copy(code, self.folder / "code.zip"))
        (self.folder / "start.py").write_text(START.format(code=str(code), module=self.program))
        self.file.write_text(UNIT.format(machine=self.params["machine"], folder=self.folder))
        run("systemctl", "daemon-reload")
        start_unit(self.unit)
        if not wait((self.folder / serve.READY).exists, serve.PATIENCE):
            self.hide()
            raise ResourceError(
                f"{self.params['machine']}: QEMU can't read its disks; 'journalctl -u {self.unit}' has the reason."
            )

    def hide(self) -> None:
        """Stop the server, and forget its settings."""
        with suppress(ResourceError):
            stop_unit(self.unit)
        self.file.unlink(missing_ok=True)
        run("systemctl", "daemon-reload")
        shutil.rmtree(self.folder, ignore_errors=True)

    def refuse_overfill(self, new: list[Object], data: dict[str, int]) -> None:
        """Raise ResourceError if the disks, with these bytes of data, wouldn't fit into their pools."""
        for pool in {item["pool"] for item in new if not is_image_file(self.storage.can(item["pool"]), item["name"])}:
            need = sum(data[item["name"]] for item in new if item["pool"] == pool)
            self.storage[pool].refuse_overfill(need, f"Importing {self.params['machine']}")

    def check_room(self, new: list[Object], sizes: dict[str, Object]) -> None:
        """The same for what the server has measured; it is stopped if they don't fit."""
        try:
            self.refuse_overfill(new, {name: size["data"] for name, size in sizes.items()})
        except ResourceError:
            self.hide()
            raise

    def create_linked(self, wanted: Object, port: int, notes: dict[str, str] | None = None) -> None:
        """Create an image that gets its data from the server."""
        settings = json.loads((self.folder / serve.SETTINGS).read_text())
        url = f"http://{in_brackets(settings['address'])}:{port}/{settings['word']}/{wanted['name']}"
        self.storage[wanted["pool"]].filling.begin(wanted["name"], url, (notes or {}) | {SOURCE: source_name(wanted)})

    def copy(self, wanted: Object) -> None:
        """Copy what Ceph hasn't fetched yet; then the image no longer needs its source."""
        self.storage[wanted["pool"]].filling.finish(wanted["name"])
        if not self.storage.exists(path_of(wanted)):
            raise ResourceError(f"Image {path_of(wanted)}: its creation had been interrupted; run this again.")
