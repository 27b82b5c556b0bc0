"""Files that people bring, from their machine or a URL. They stay in `home/uploads` until the cluster has them.

Only what is complete, and is a CD, a disk or a machine, gets there. Until then, a file is in `home/uploads/arriving`.
"""

from __future__ import annotations

import asyncio
import errno
import hashlib
import json
import os
import re
import secrets
import shutil
from collections.abc import AsyncIterator
from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path, PurePosixPath
from typing import Any, BinaryIO

import httpx
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.image.appliance import read_machine

from cairn import words
from cairn.errors import Conflict, Missing, Refused, TooLarge
from cairn.limits import UPLOAD_BYTES
from cairn.models import Problem, Upload, UploadState, User
from cairn.private import write_private
from cairn.server.settings import Settings

BLOCK = 4 << 20  # bytes in memory for each upload
RESERVE = 1 << 30  # for the inventory, the runs and Prometheus
STALL = 60  # seconds without data after which the other side counts as gone
# A CD has one of these at the start of its first volume descriptor: ISO 9660, or UDF alone.
CD_AT, ISO, UDF = 32769, b"CD001", b"BEA01"
DISKS = (".img", ".qcow2", ".raw", ".vdi", ".vhd", ".vhdx", ".vmdk")
ENDINGS: dict[str, tuple[str, ...]] = {"cd": (".iso",), "disk": DISKS}
FULL = "The manager's disk is full; discard other uploads, or enlarge its disk."


def file_name(text: str) -> str:
    """Return a name that is harmless in a path, in YAML and in a template."""
    return re.sub(r"[^A-Za-z0-9._+-]+", "_", re.split(r"[/\\]", text)[-1])[-100:].lstrip("._+-") or "upload"


def sha256(text: str) -> str:
    """Return a checksum as the inventory writes it. It may be typed as sha256sum prints it."""
    found = re.fullmatch(r"(?:sha256:)?([0-9a-f]{64})(?:\s.*)?", text.strip().lower())
    if text.strip() and not found:
        text = "This is not a SHA-256 checksum, which has 64 hexadecimal digits."
        raise Refused(Problem(text=text, field="checksum"))
    return f"sha256:{found[1]}" if found else ""


def web_address(text: str) -> httpx.URL:
    """Return a URL. Raise Refused if it is none of a web server."""
    try:
        url = httpx.URL(text.strip())
        if url.scheme in ("http", "https") and url.host and (url.port or 0) < 65536:
            return url
    except (httpx.InvalidURL, ValueError):
        pass
    raise Refused(Problem(text="Give a URL that begins with https:// or http://.", field="url"))


def examine(file: Path) -> tuple[str, dict[str, Any]]:
    """Return the kind of a file, and the machine in it. Raise Refused if no VM could use it."""
    with file.open("rb") as content:
        mark = os.pread(content.fileno(), len(ISO), CD_AT)
    try:
        machine = read_machine(str(file), "raw" if mark == UDF else "auto")
    except ResourceError as error:
        raise Refused(str(error).replace(f"{file.parent}/", "")) from None
    if "firmware" in machine:
        return "appliance", machine
    return "cd" if mark in (ISO, UDF) and machine["disks"][0]["format"] == "raw" else "disk", machine


def recorded(record: Path) -> Upload:
    """Return the upload of a record. If that is damaged, it is a failed one, which still has its file."""
    try:
        return Upload.model_validate_json(record.read_bytes())
    except (OSError, ValueError):
        folder = record.parent
        file = next((one for one in folder.iterdir() if not one.name.startswith(".")), record)
        status = file.stat()
    return Upload(
        id=folder.name,
        name=file.name,
        author="unknown",
        at=datetime.fromtimestamp(status.st_mtime, UTC),
        state=UploadState.FAILED,
        size=status.st_size,
        path=str(file),
        problem=f"The record {record} is damaged, so this file can't be used. Discard it, and upload it again.",
    )


class Uploads:
    """Receives and keeps the files. Tests pass a `transport` in place of the network."""

    def __init__(self, settings: Settings, transport: httpx.AsyncBaseTransport | None = None) -> None:
        self.folder = settings.home / "uploads"
        self.transport = transport
        self._arriving = self.folder / "arriving"
        self._open: dict[str, Upload] = {}  # those that arrive, and downloads that have failed
        self._downloads: set[asyncio.Task[None]] = set()
        # What a server that was killed has left.
        shutil.rmtree(self._arriving, ignore_errors=True)
        self._arriving.mkdir(parents=True, exist_ok=True, mode=0o700)

    # -- look

    def list(self) -> list[Upload]:
        """Return all uploads, the last one first."""
        found = dict(self._open)
        for record in self.folder.glob("*/.upload"):
            with suppress(FileNotFoundError):  # It is being deleted.
                found[record.parent.name] = recorded(record)
        return sorted(found.values(), key=lambda one: one.at, reverse=True)

    def get(self, identity: str) -> Upload:
        """Return an upload. Raise Missing if there is none."""
        if found := next((one for one in self.list() if one.id == identity), None):
            return found
        raise Missing(f"There is no upload {identity}. The manager keeps one until the cluster has it, or for a day.")

    def ready(self, identity: str) -> Upload:
        """Return an upload that is complete."""
        found = self.get(identity)
        if found.state != UploadState.READY:
            raise Conflict(found.problem or f"{found.name} is still arriving; wait until it is complete.")
        return found

    def machine(self, upload: Upload) -> dict[str, Any]:
        """Return the machine in an upload, as the module appliance_info does."""
        return dict(json.loads((self.folder / upload.id / ".machine").read_bytes()))

    def room(self) -> int:
        """Return how large the next file may be."""
        return max(min(shutil.disk_usage(self.folder).free - RESERVE, UPLOAD_BYTES), 0)

    def check_room(self, size: int) -> None:
        """Raise TooLarge for a file beyond the limit or the free space."""
        if size > UPLOAD_BYTES:
            text = f"The file is larger than the limit of {words.size(UPLOAD_BYTES)}; put it on a node instead."
            raise TooLarge(Problem(text=text, field="file"))
        if size > (room := self.room()):
            text = (
                f"The file has {words.size(size)}, and the manager has room for {words.size(room)}; discard other "
                "uploads, or enlarge the manager's disk."
            )
            raise TooLarge(Problem(text=text, field="file"))

    # -- change

    def remove(self, identity: str) -> None:
        """Delete an upload. One that is arriving ends with its next block."""
        found = self.get(identity)
        self._open.pop(found.id, None)
        if found.path:
            # At once, so that nobody finds half of it.
            (self.folder / found.id).rename(self._arriving / found.id)
            shutil.rmtree(self._arriving / found.id, ignore_errors=True)

    async def receive(self, name: str, size: int, blocks: AsyncIterator[bytes], user: User) -> Upload:
        """Write a file as it comes. Raise Refused, and keep nothing, unless all of it comes and it can be used."""
        upload = self._begin(name, user)
        upload.size = size
        try:
            return await self._store(upload, blocks, "")
        finally:
            self._open.pop(upload.id, None)

    def download(self, url: str, checksum: str, user: User) -> Upload:
        """Begin to fetch a file. This needs the event loop."""
        address, wanted = web_address(url), sha256(checksum)
        upload = self._begin(address.path, user)
        task = asyncio.create_task(self._fetch(upload, address, wanted))
        self._downloads.add(task)
        task.add_done_callback(self._downloads.discard)
        return upload

    def _begin(self, name: str, user: User) -> Upload:
        upload = Upload(id=secrets.token_hex(6), name=file_name(name), author=user.name, at=datetime.now(UTC))
        self._open[upload.id] = upload
        return upload

    async def _fetch(self, upload: Upload, url: httpx.URL, checksum: str) -> None:
        # The URL may have a password, so no sentence has it.
        problem = "The manager made a mistake. Its log says more: journalctl -u cairn-manager."
        try:
            async with (
                httpx.AsyncClient(transport=self.transport, follow_redirects=True, timeout=STALL) as client,
                client.stream("GET", url, headers={"Accept-Encoding": "identity"}) as answer,
            ):
                if answer.status_code != 200:
                    raise Refused(f"{url.host} answers {answer.status_code} {answer.reason_phrase}; check the URL.")
                upload.size = int(answer.headers.get("content-length") or 0)
                await self._store(upload, answer.aiter_raw(), checksum)
            self._open.pop(upload.id, None)
        except Refused as error:
            problem = str(error)
        except (httpx.HTTPError, httpx.InvalidURL, ValueError) as error:
            problem = f"The download from {url.host} has failed: {str(error).rstrip('.') or 'no answer'}."
        finally:
            upload.state, upload.problem = UploadState.FAILED, problem  # Only one that is still open is shown.

    async def _store(self, upload: Upload, blocks: AsyncIterator[bytes], checksum: str) -> Upload:
        self.check_room(upload.size)
        folder = self._arriving / upload.id
        try:
            folder.mkdir(mode=0o700)
            with (folder / upload.name).open("wb") as file:
                if upload.size:  # The next upload then finds less room.
                    os.posix_fallocate(file.fileno(), 0, upload.size)
                upload.checksum = await self._write(upload, blocks, file)
            if checksum not in ("", upload.checksum):
                raise Refused(f"{upload.name} has the checksum {upload.checksum}, not {checksum}; check both.")
            return await asyncio.to_thread(self._finish, upload, folder)
        except TimeoutError:
            raise Refused(f"Nothing of {upload.name} has arrived for {STALL} s; try again.") from None
        except OSError as error:
            if error.errno in (errno.ENOSPC, errno.EDQUOT):
                raise TooLarge(FULL) from None
            raise
        finally:
            shutil.rmtree(folder, ignore_errors=True)

    async def _write(self, upload: Upload, blocks: AsyncIterator[bytes], file: BinaryIO) -> str:
        """Write all blocks, and return their checksum."""
        digest, gathered = hashlib.sha256(), bytearray()

        def write() -> None:
            if not upload.size and (len(gathered) > self.room() or upload.received > UPLOAD_BYTES):
                raise TooLarge(f"The manager has no room for more than {words.size(file.tell())} of {upload.name}.")
            digest.update(gathered)
            file.write(gathered)
            gathered.clear()

        while (block := await asyncio.wait_for(anext(blocks, None), STALL)) is not None:
            if upload.id not in self._open:
                raise Conflict(f"Somebody has discarded {upload.name}.")
            gathered.extend(block)
            upload.received += len(block)
            if len(gathered) >= BLOCK:
                await asyncio.to_thread(write)
        await asyncio.to_thread(write)
        if upload.size and upload.received != upload.size:
            raise Refused(
                f"Only {upload.received} of the {upload.size} bytes of {upload.name} have arrived; try again."
            )
        return f"sha256:{digest.hexdigest()}"

    def _finish(self, upload: Upload, folder: Path) -> Upload:
        """Examine a complete file, and move it to its place."""
        file = folder / upload.name
        kind, machine = examine(file)
        # The console tells CDs from disks by the names of their files.
        name, endings = upload.name, ENDINGS.get(kind)
        if endings and PurePosixPath(name).suffix.lower() not in endings:
            name += endings[0]
        with file.rename(folder / name).open("rb") as content:
            os.fsync(content.fileno())
        known = {"state": UploadState.READY, "size": upload.received, "kind": kind}
        done = upload.model_copy(update=known | {"path": str(self.folder / upload.id / name)})
        write_private(folder / ".machine", json.dumps(machine))
        write_private(folder / ".upload", done.model_dump_json())
        if upload.id not in self._open:
            raise Conflict(f"Somebody has discarded {upload.name}.")
        folder.rename(self.folder / upload.id)
        return done
