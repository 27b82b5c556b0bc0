"""Ends what was begun with an upload, also after a restart: all of it follows from the runs, the inventory and Ceph."""

from __future__ import annotations

import asyncio
import logging
from datetime import UTC, datetime, timedelta
from typing import TYPE_CHECKING

from cairn.errors import Conflict, Missing, Refused
from cairn.models import UNDER_WAY, Role, Run, RunState, Upload, UploadState
from cairn.server.background import Background
from cairn.server.declaration import declare
from cairn.server.guests import images, imports
from cairn.server.guests.batches import Batches
from cairn.server.guests.departures import Departures
from cairn.server.guests.removed import RemovedImages

if TYPE_CHECKING:
    from cairn.server.manager import Manager

log = logging.getLogger(__name__)
LOOK = 3  # seconds between two looks
KEPT = timedelta(days=1)  # an upload that nobody uses


def names_of(parts: Manager, upload: Upload) -> list[str]:
    """Return the images that an upload is the file of."""
    return [name for name, image in images.entries(parts).items() if upload.path and image.get("path") == upload.path]


def discard(parts: Manager, identity: str) -> None:
    """Delete an upload, unless the inventory or a run needs it."""
    upload = parts.uploads.get(identity)
    if found := names_of(parts, upload):
        raise Conflict(f"{upload.name} is the file of the image {found[0]}; remove that first.")
    if any(run.state in UNDER_WAY for run in imports.runs_of(parts, upload)):
        raise Conflict(f"{upload.name} is being imported; wait for that run, or stop it.")
    parts.uploads.remove(identity)


class Housekeeper(Background):
    """Adds imported VMs to the inventory, and takes away the uploads and images that nothing needs any more."""

    def __init__(self, parts: Manager) -> None:
        self.parts = parts
        self.removed = RemovedImages(parts)
        self.batches = Batches(parts)
        self.departures = Departures(parts)

    async def _work(self) -> None:
        while True:
            await asyncio.sleep(LOOK)
            try:
                await asyncio.to_thread(self.look)
            except Exception:
                log.exception("The uploads can't be looked after; trying again")
                await asyncio.sleep(60)

    def look(self) -> None:
        """Look at each upload and each removed image once."""
        for upload in self.parts.uploads.list():
            # Without its record, nobody knows whether the cluster has it.
            damaged = upload.state == UploadState.FAILED and upload.path
            if upload.state != UploadState.ARRIVING and not damaged and self._is_over(upload):
                self.parts.uploads.remove(upload.id)
        self.removed.look()
        self.batches.look()
        self.departures.look()

    def _is_over(self, upload: Upload) -> bool:
        runs = imports.runs_of(self.parts, upload)
        if any(run.state in UNDER_WAY for run in runs):
            return False
        imported = bool(runs) and runs[0].state == RunState.DONE and self._adopt(runs[0])
        if found := names_of(self.parts, upload):
            return all(images.is_stored(self.parts, name, upload.checksum) for name in found)
        # The disks of an import that has failed may still read from a copy of it, and the next attempt needs it.
        return imported or max([upload.at, *(run.ended or run.queued for run in runs)]) + KEPT < datetime.now(UTC)

    def _adopt(self, run: Run) -> bool:
        """Add the VM of an import to the inventory, as its author. Return False if it is too early for that."""
        name, user = run.answers["vm"], self.parts.users.named(run.author)
        try:
            if user and self.parts.users.may(user, Role.CHANGE) and name not in self.parts.inventory.declared().vms:
                declare(self.parts, name, user)
        except Missing:  # No node has reported it yet.
            return False
        except Refused as error:  # Its page keeps the button for this.
            log.warning("%s is not added to the inventory: %s", name, error)
        return True
